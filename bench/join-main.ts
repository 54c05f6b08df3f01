/**
 * `npm run bench -- join [MB]`: a fourth replica joins three under load, each in a process of its own, with a state of
 * 1,024 MB. Fails if that causes an election, or if a process needs 200 MB beyond its state.
 */
import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileStorage, httpTransport, startReplica } from "@quorate/replicate";
import { endWithTest, freePort, tempFolder } from "@quorate/testkit";

const MB = 1024 * 1024;
const MAX_EXTRA_MB = 200;
const CLIENTS = 16;
const SNAPSHOT_EVERY = 200_000;

type Setup = { id: number; members: Record<number, string>; folder: string; stateMb: number };
type Request = "load" | "add" | "begin" | "report";
type Report = { term: number; learners: number; commands: number; extraMb: number; restores: number };

async function serve({ id, members, folder, stateMb }: Setup): Promise<void> {
  let blocks: Uint8Array[] = id > 3 ? [] : Array.from({ length: stateMb }, (_, i) => new Uint8Array(MB).fill(i | 1));
  let [commands, restores, peak] = [0, 0, 0];
  const restoreStream = async (chunks: AsyncIterable<Uint8Array>): Promise<void> => {
    restores++;
    blocks = [];
    for await (const chunk of chunks) blocks.push(chunk);
  };
  const { 4: joiner = "", ...first } = members;
  const replica = await startReplica({
    id,
    members: id > 3 ? members : first,
    join: id > 3,
    machine: { apply: () => void commands++, snapshot: () => blocks.slice(), restoreStream },
    storage: fileStorage(folder),
    transport: httpTransport(),
    snapshotEvery: SNAPSHOT_EVERY,
  });
  // Whatever a replica needs under this load is no cost of the join. For the joiner everything but the state counts.
  let before = process.memoryUsage.rss() + stateMb * MB;
  setInterval(() => {
    peak = Math.max(peak, process.memoryUsage.rss());
  }, 20);
  const client = async (): Promise<void> => {
    for (;;) await replica.propose(new Uint8Array(64));
  };
  const handle = async (request: Request): Promise<Report> => {
    if (request === "load") for (let n = 0; n < CLIENTS; n++) void client();
    if (request === "add") await replica.addMember(4, joiner);
    if (request === "begin") before = peak = process.memoryUsage.rss();
    const { term = 0, learners = [] } = replica.status() ?? {};
    return { term, learners: learners.length, commands, restores, extraMb: Math.round((peak - before) / MB) };
  };
  process.on("message", (request: Request) => void handle(request).then((report) => process.send?.(report)));
  process.on("disconnect", () => process.exit(0));
  process.send?.("started");
}

async function ask(child: ChildProcess, request: Request): Promise<Report> {
  child.send(request);
  return (await once(child, "message"))[0] as Report;
}

async function measure(root: string, stateMb: number): Promise<boolean> {
  const children: ChildProcess[] = [];
  const members: Record<number, string> = {};
  for (const id of [1, 2, 3, 4]) members[id] = `http://127.0.0.1:${await freePort()}`;
  const start = async (id: number): Promise<ChildProcess> => {
    const setup: Setup = { id, members, stateMb, folder: join(root, `${id}`) };
    const child = fork(import.meta.filename, ["serve", JSON.stringify(setup)]);
    endWithTest(child);
    children.push(child.on("exit", (code) => code && process.exit(code)));
    await once(child, "message");
    return child;
  };
  const askAll = (request: Request): Promise<Report[]> => Promise.all(children.map((child) => ask(child, request)));
  const hasSnapshot = (id: number): boolean =>
    readdirSync(join(root, `${id}/member/snap`)).some((name) => name.endsWith(".snap"));
  const [first] = await Promise.all([start(1), start(2), start(3)]);
  await ask(first, "load");
  while (![1, 2, 3].every(hasSnapshot)) await sleep(100);
  const [before] = await askAll("begin");
  const startedMs = performance.now();
  await ask(first, "add");
  await start(4);
  while ((await ask(first, "report")).learners > 0) await sleep(100);
  const seconds = (performance.now() - startedMs) / 1000;
  const reports = await askAll("report");
  const elections = Math.max(...reports.map(({ term }) => term)) - (before?.term ?? 0);
  const extraMb = reports.map((report) => report.extraMb);
  const commandsPerSecond = Math.round(((reports[0]?.commands ?? 0) - (before?.commands ?? 0)) / seconds);
  const figures = { stateMb, seconds: Number(seconds.toFixed(1)), commandsPerSecond, elections, extraMb };
  console.log(JSON.stringify({ ...figures, snapshotsReceived: reports[3]?.restores }));
  return elections === 0 && Math.max(...extraMb) < MAX_EXTRA_MB;
}

const [first = "1024", setup = ""] = process.argv.slice(2);
if (first === "serve") await serve(JSON.parse(setup) as Setup);
else process.exit((await measure(tempFolder(), Number(first))) ? 0 : 1);
