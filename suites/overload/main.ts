/**
 * `npm run suite -- overload [--minutes N]`: sends three members more writes and reads than they can serve, and counts
 * the changes of leader. Fails above two automatic transfers in ten minutes, or if a member exits.
 */
import { setTimeout as delay } from "node:timers/promises";
import { parseArgs } from "node:util";
import type { LabMember } from "@quorate/harness";
import { type Answered, automaticTransfers, getPrefix, LabClient, LabCluster, put } from "@quorate/harness";
import { KVService } from "@quorate/proto";

const MAX_TRANSFERS = 2;
const WINDOW_MINUTES = 10;
const MINUTE_MS = 60_000;
/** For each member: connections, and open calls on each. */
const CONNECTIONS = 8;
const WRITERS = 250;
const READERS = 4;
const KEYS = 10_000;
const VALUE = "v".repeat(256);
const REST_AFTER_FAILURE_MS = 100;
const FLAGS = ["--auto-compaction-mode=periodic", "--auto-compaction-retention=20s"];

const { values } = parseArgs({ options: { minutes: { type: "string", default: `${WINDOW_MINUTES}` } } });
const minutes = Number(values.minutes);
if (!Number.isFinite(minutes) || minutes <= 0) {
  process.stderr.write("--minutes must be a number above 0\n");
  process.exit(2);
}
const print = (line: string): void => void process.stdout.write(`${line}\n`);
const calls = { served: 0, failed: 0 };

async function repeat(isOver: () => boolean, call: () => Promise<Answered<unknown>>): Promise<void> {
  while (!isOver()) {
    const { response } = await call();
    calls[response === undefined ? "failed" : "served"]++;
    if (response === undefined) await delay(REST_AFTER_FAILURE_MS);
  }
}

/** A count walks all keys, so it costs the member far more than this process. */
function overload(member: LabMember, untilMs: number): Promise<unknown> {
  let key = 0;
  const count = getPrefix("k", { countOnly: true, minModRevision: 1 });
  return LabClient.with(member.place.clientPort, (client) => {
    const write = (): Promise<Answered<unknown>> => client.call(KVService.put, put(`k${key++ % KEYS}`, VALUE));
    const read = (): Promise<Answered<unknown>> => client.call(KVService.range, count);
    const isOver = (): boolean => client.isClosing || performance.now() >= untilMs;
    return Promise.all(Array.from({ length: WRITERS + READERS }, (_, i) => repeat(isOver, i < WRITERS ? write : read)));
  });
}

/** A member that falls far behind closes its connections, and must get the load again when it opens. */
async function keepOverloading(member: LabMember, untilMs: number): Promise<void> {
  while (performance.now() < untilMs) {
    await overload(member, untilMs);
    while (performance.now() < untilMs && (await member.status()) === undefined) await delay(REST_AFTER_FAILURE_MS);
  }
}

const cluster = await LabCluster.start({ mode: "spawned", size: 3, flags: FLAGS });
try {
  const termNow = async (): Promise<number> => (await (await cluster.leader()).ready()).raftTerm;
  const firstTerm = await termNow();
  const untilMs = performance.now() + minutes * MINUTE_MS;
  const connections = cluster.members.flatMap((member) => Array<LabMember>(CONNECTIONS).fill(member));
  await Promise.all(connections.map((member) => keepOverloading(member, untilMs)));
  const terms = (await termNow()) - firstTerm;
  const transfers = await automaticTransfers(cluster.members);
  print(`${calls.served} calls served and ${calls.failed} failed in ${minutes} min`);
  print(`${transfers} automatic transfers, ${terms - transfers} other elections`);
  const closings = cluster.members.flatMap(({ log }) => log.match(/far behind the leader/g) ?? []).length;
  print(`${closings} times a member sent its clients away`);
  if (transfers > MAX_TRANSFERS * Math.ceil(minutes / WINDOW_MINUTES) || calls.served === 0) process.exitCode = 1;
} finally {
  await cluster.stop();
}
