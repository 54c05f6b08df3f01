/**
 * `npm run bench -- queue [--rounds N --seconds N --finished N --redis PATH]`: jobs per second of `quorate/client` on
 * one member, and of BullMQ on one Redis that syncs every write. It installs BullMQ in a temporary folder. Then it
 * compares a queue that has finished many jobs with a new one, on Quorate and on etcd. The sides take turns.
 * `--baseline DIR` adds the member and the client of another built version to the comparison with BullMQ.
 *
 * One process pushes jobs of 256 bytes, and then runs them with an empty handler. Finished jobs are deleted. Each side
 * warms up with 5,000 jobs, one at a time, and with one round that is left out. In the row of eight producers, each has
 * its own client in that process, and pushes one job at a time to the same queue. The member that holds the finished
 * jobs never compacts.
 */
import { createRequire } from "node:module";
import { join, resolve } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import type * as Library from "@quorate/client";
import { LabCluster } from "@quorate/harness";
import { commandOutput, etcdRelease, findProgram, freePort, spawnLogged, tempFolder, until } from "@quorate/testkit";
import { median } from "./etcd/figures.ts";

type Closable = { close(): Promise<unknown> };
/** A worker's `close` waits until its jobs are finished. */
type Subject = Closable & {
  push(): Promise<unknown>;
  work(concurrency: number, handler: () => Promise<void>): Closable;
};
type BullMq = {
  readonly Queue: new (
    name: string,
    options: object,
  ) => Closable & { add(name: string, data: string, options: object): Promise<unknown> };
  readonly Worker: new (name: string, handler: () => Promise<void>, options: object) => Closable;
};

const BULLMQ = ["bullmq@6.9.0", "ioredis@5"];
const VALUE = "v".repeat(256);
const AT_ONCE = [1, 64];
const PRODUCERS = 8;
/** A member reaches its full speed after about 4,000 requests of a kind. */
const WARM_UP_JOBS = 5_000;
const ROOT = fileURLToPath(new URL("..", import.meta.url));

const { values } = parseArgs({
  options: {
    rounds: { type: "string", default: "3" },
    seconds: { type: "string", default: "3" },
    finished: { type: "string", default: "100000" },
    baseline: { type: "string" },
    redis: { type: "string", default: findProgram("redis-server") ?? "" },
  },
});
const [rounds, limitMs] = [Number(values.rounds), Number(values.seconds) * 1_000];
if (!(rounds >= 1 && limitMs > 0)) throw new Error("--rounds and --seconds must be positive");
if (values.redis === "") throw new Error("install redis-server, or name it with --redis");

async function quorate(endpoint: string, name: string, sharedLease = false, root = ROOT): Promise<Subject> {
  // This is the bundle that users install.
  const { connect } = (await import(pathToFileURL(join(root, "dist/client.js")).href)) as typeof Library;
  const db = await connect({ endpoints: [endpoint] });
  const queue = db.queue(name);
  return {
    push: () => queue.push(VALUE),
    work: (concurrency, handler) => queue.work(handler, { concurrency, sharedLease }),
    close: () => db.close(),
  };
}

function bullMq({ Queue, Worker }: BullMq, port: number, name: string): Subject {
  const connection = { host: "127.0.0.1", port };
  const queue = new Queue(name, { connection });
  return {
    push: () => queue.add("job", VALUE, { removeOnComplete: true }),
    work: (concurrency, handler) => new Worker(name, handler, { connection, concurrency }),
    close: () => queue.close(),
  };
}

async function warmUp(subject: Subject): Promise<void> {
  let worked = 0;
  for (let i = 0; i < WARM_UP_JOBS; i++) await subject.push();
  await (await workUntil(subject, 1, () => ++worked === WARM_UP_JOBS)).close();
  await subject.close();
}

/** Each lane pushes one job at a time until the time is up. */
async function pushInLanes(lanes: readonly Subject[]): Promise<{ pushed: number; pushRate: number }> {
  const startMs = performance.now();
  let pushed = 0;
  const run = async (subject: Subject): Promise<void> => {
    for (; performance.now() - startMs < limitMs; pushed++) await subject.push();
  };
  await Promise.all(lanes.map(run));
  return { pushed, pushRate: (pushed * 1_000) / (performance.now() - startMs) };
}

/** Several clients push to one queue, each on a connection of its own. Returns their total rate. */
async function measureProducers(open: () => Subject | Promise<Subject>): Promise<number[]> {
  const producers = await Promise.all(Array.from({ length: PRODUCERS }, async () => open()));
  // BullMQ connects at the first push.
  await Promise.all(producers.map((producer) => producer.push()));
  const { pushRate } = await pushInLanes(producers);
  await Promise.all(producers.map((producer) => producer.close()));
  return [pushRate];
}

/** Pushes until the time is up, and then works until it is up again or the queue is empty. Returns both rates. */
async function measure(subject: Subject, atOnce: number): Promise<number[]> {
  const { pushed, pushRate } = await pushInLanes(Array.from({ length: atOnce }, () => subject));
  const startMs = performance.now();
  const elapsedMs = (): number => performance.now() - startMs;
  let worked = 0;
  const worker = await workUntil(subject, atOnce, () => ++worked === pushed || elapsedMs() >= limitMs);
  const workRate = (worked * 1_000) / elapsedMs();
  await worker.close();
  await subject.close();
  return [pushRate, workRate];
}

/** Returns each side's rates, by round. A first round warms up all sides, and is left out. */
async function takeTurns(runs: readonly ((round: number) => Promise<number[]>)[]): Promise<number[][][]> {
  const sides = runs.map((run) => ({ run, rates: [] as number[][] }));
  for (let round = 0; round <= rounds; round++)
    for (const { run, rates } of round % 2 === 0 ? sides : sides.toReversed()) rates.push(await run(round));
  return sides.map(({ rates }) => rates.slice(1));
}

function rowOf(name: string, column: number, ours: readonly number[][] = [], theirs: readonly number[][] = []): string {
  const cells = [ours, theirs].map((side) =>
    Math.round(median(side.map((rates) => rates[column]!)) ?? 0).toLocaleString("en"),
  );
  const ratio = median(ours.map((rates, round) => rates[column]! / theirs[round]![column]!));
  return `| ${name} | ${cells.join(" | ")} | ${ratio?.toFixed(2)} |`;
}

/** Pushes this many jobs, and finishes all of them with a new client. Returns the rate of that. */
async function finish(endpoint: string, name: string, count: number, atOnce: number): Promise<number[]> {
  const subject = await quorate(endpoint, name);
  let [pushed, worked] = [0, 0];
  const lane = async (): Promise<void> => {
    while (pushed++ < count) await subject.push();
  };
  await Promise.all(Array.from({ length: 64 }, lane));
  const startMs = performance.now();
  const worker = await workUntil(subject, atOnce, () => ++worked === count);
  const rate = (count * 1_000) / (performance.now() - startMs);
  await worker.close();
  await subject.close();
  return [rate];
}

function workUntil(subject: Subject, atOnce: number, isLast: () => boolean): Promise<Closable> {
  return new Promise((resolve) => {
    const worker = subject.work(atOnce, async () => void (isLast() && resolve(worker)));
  });
}

/** Both queues are on one member, which never compacts. */
async function compareAges(server: string, program?: readonly string[]): Promise<void> {
  const own = await LabCluster.start({ mode: "spawned", size: 1, ...(program && { program }) });
  try {
    const endpoint = own.clientUrls[0]!;
    await finish(endpoint, "old", Number(values.finished), 64);
    for (const atOnce of AT_ONCE) {
      const run = (name: string): Promise<number[]> => finish(endpoint, name, atOnce === 1 ? 2_000 : 10_000, atOnce);
      const [old, fresh] = await takeTurns([() => run("old"), (round) => run(`new-${atOnce}-${round}`)]);
      print(rowOf(`${server}, ${atOnce} at a time`, 0, old, fresh));
    }
  } finally {
    await own.stop();
  }
}

function labelOf(rootIndex: number): string {
  return rootIndex === 0 ? "" : "baseline: ";
}

function print(...lines: readonly string[]): void {
  process.stdout.write(`${lines.join("\n")}\n`);
}

const [folder, port] = [tempFolder(), await freePort()];
await commandOutput("npm", ["install", "--prefix", folder, "--no-audit", "--ignore-scripts", ...BULLMQ]);
const library = createRequire(join(folder, "package.json"))("bullmq") as BullMq;
const roots = values.baseline === undefined ? [ROOT] : [ROOT, resolve(values.baseline)];
const clusters: LabCluster[] = [];
for (const root of roots) {
  const program = [process.execPath, join(root, "dist/quorate.js")];
  clusters.push(await LabCluster.start({ mode: "spawned", size: 1, program }));
}
const durable = ["--dir", clusters[0]!.root, "--save", "", "--appendonly", "yes", "--appendfsync", "always"];
const redis = spawnLogged([values.redis, "--bind", "127.0.0.1", "--port", `${port}`, ...durable], join(folder, "log"));
try {
  await until(() => redis.output().includes("Ready to accept connections"), redis.output);
  const version = /Redis version=([\d.]+)/.exec(redis.output())?.[1];
  const sides = (sharedLease: boolean) =>
    roots.map(
      (root, i) => (name: string) => quorate(clusters[i]!.clientUrls[0]!, `${name}-${sharedLease}`, sharedLease, root),
    );
  const opens = [(name: string) => bullMq(library, port, name), ...sides(false), ...sides(true)];
  for (const open of opens) await warmUp(await open("warm-up"));
  print(`Node.js ${process.versions.node}, ${BULLMQ[0]}, Redis ${version}, ${rounds} rounds`);
  print("| jobs per second | Quorate | BullMQ | ratio |", "|---|---|---|---|");
  for (const atOnce of AT_ONCE) {
    const [theirs, ...ours] = await takeTurns(
      opens.map((open) => async (round) => measure(await open(`queue-${atOnce}-${round}`), atOnce)),
    );
    for (const i of roots.keys()) {
      const label = labelOf(i);
      print(rowOf(`${label}push, ${atOnce} at a time`, 0, ours[i], theirs));
      print(rowOf(`${label}work, ${atOnce} at a time`, 1, ours[i], theirs));
      print(rowOf(`${label}the same with \`sharedLease\``, 1, ours[roots.length + i], theirs));
    }
  }
  const [theirs, ...ours] = await takeTurns(
    opens.slice(0, 1 + roots.length).map((open) => (round) => measureProducers(() => open(`producers-${round}`))),
  );
  for (const [i, rates] of ours.entries()) print(rowOf(`${labelOf(i)}push, ${PRODUCERS} producers`, 0, rates, theirs));
} finally {
  await redis.stop("SIGKILL");
  for (const cluster of clusters) await cluster.stop();
}
if (Number(values.finished) > 0) {
  print("", `| jobs per second | after ${values.finished} jobs | new queue | ratio |`, "|---|---|---|---|");
  await compareAges("Quorate");
  const etcd = etcdRelease("3.7");
  if (etcd.skip === false) await compareAges("etcd 3.7", etcd.program);
  else print(etcd.skip);
}
