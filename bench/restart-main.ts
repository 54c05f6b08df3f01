/**
 * `npm run bench -- restart [MB]`: one of three replicas runs the SQLite example's machine in a process of its own,
 * with 1,024 MB of rows and 400,000 commands since its snapshot. Fails if a stop takes 5 s, or the start after it 2 s.
 *
 * That follower is stopped and started three times, and then killed. A start lasts from the new process until its first
 * `read()`, with the files in the page cache.
 */
import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { fileStorage, httpTransport, jsonCodec, memoryStorage, startReplica } from "@quorate/replicate";
import { endWithTest, freePort, tempFolder } from "@quorate/testkit";

const COMMANDS = 400_000;
const CLIENTS = 256;
const ROUNDS = 3;
const MAX_STOP_MS = 5_000;
const MAX_START_MS = 2_000;
const FILL = `WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ?)
  INSERT INTO seats SELECT printf('row-%08d', i), hex(zeroblob(450)), NULL FROM n`;
const ROWS_PER_MB = 1_000;

type Setup = { members: Record<number, string>; folder: string; rows: number };

/** Reports the rows of the last command once it serves. Its first start fills the database, and takes the snapshot. */
async function serve({ members, folder, rows }: Setup): Promise<void> {
  const { Database } = await import(`${new URL("../examples/sqlite/database.mjs", import.meta.url)}`);
  const machine = new Database(join(folder, "work"));
  if (rows > 0) machine.query(FILL, rows);
  const ports = { storage: fileStorage(join(folder, "data")), transport: httpTransport(), timeoutMs: 120_000 };
  const replica = await startReplica({ id: 3, members, machine, quickRestart: machine, codec: jsonCodec(), ...ports });
  await replica.read();
  if (rows > 0) await replica.snapshot();
  process.on("SIGTERM", () => void replica.stop().then(() => machine.close().then(() => process.exit(0))));
  process.on("message", () => void replica.read().then(() => process.send?.(replica.status()?.snapshot)));
  process.send?.(machine.query("SELECT seat FROM seats WHERE seat = ?", `seat-${COMMANDS - 1}`).length);
}

async function timed(work: () => Promise<unknown>): Promise<number> {
  const startedMs = performance.now();
  await work();
  return Math.round(performance.now() - startedMs);
}

async function measure(folder: string, stateMb: number): Promise<boolean> {
  const members: Record<number, string> = {};
  for (const id of [1, 2, 3]) members[id] = `http://127.0.0.1:${await freePort()}`;
  const machine = { version: 1, apply: () => undefined, snapshot: () => new Uint8Array(0), restore: () => undefined };
  const shared = { members, machine, codec: jsonCodec(), snapshotEvery: 10 * COMMANDS, timeoutMs: 120_000 };
  const [leader] = await Promise.all(
    [1, 2].map((id) => startReplica({ id, ...shared, storage: memoryStorage(), transport: httpTransport() })),
  );
  await leader!.transferLeadership(1);
  let child!: ChildProcess;
  const start = async (rows = 0): Promise<void> => {
    child = fork(import.meta.filename, ["--replica", JSON.stringify({ members, folder, rows })]);
    endWithTest(child);
    const [found] = await once(child, "message");
    if (rows === 0 && found !== 1) throw new Error("the replica lacks the last command");
  };
  const end = (signal: NodeJS.Signals): Promise<unknown> => {
    child.kill(signal);
    return once(child, "exit");
  };
  await start(stateMb * ROWS_PER_MB);
  let next = 0;
  const client = async (): Promise<void> => {
    for (let n = next++; n < COMMANDS; n = next++)
      await leader!.propose({ name: "hold", seat: `seat-${n}`, guest: "ann", now: n }, { id: `order-${n}` });
  };
  await Promise.all(Array.from({ length: CLIENTS }, client));
  child.send("read");
  console.log("the snapshot before the commands:", (await once(child, "message"))[0]);
  let isQuick = true;
  for (let round = 0; round < ROUNDS; round++) {
    const [stopMs, startMs] = [await timed(() => end("SIGTERM")), await timed(start)];
    console.log(`a clean stop took ${stopMs} ms, and the replica served ${startMs} ms after its start`);
    isQuick &&= stopMs <= MAX_STOP_MS && startMs <= MAX_START_MS;
  }
  await end("SIGKILL");
  console.log(`after a crash, it served ${await timed(start)} ms after its start`);
  await end("SIGKILL");
  return isQuick;
}

const [first = "1024", setup = ""] = process.argv.slice(2);
if (first === "--replica") await serve(JSON.parse(setup) as Setup);
else process.exit((await measure(tempFolder(), Number(first))) ? 0 : 1);
