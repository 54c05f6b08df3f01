/**
 * `npm run bench -- queue [--rounds N --seconds N --redis PATH]`: jobs per second of `quorate/client` on one member, and
 * of BullMQ on one Redis that syncs every write. It installs BullMQ in a temporary folder. The two take turns.
 */
import { createRequire } from "node:module";
import { join } from "node:path";
import { parseArgs } from "node:util";
import type * as Library from "@quorate/client";
import { LabCluster } from "@quorate/harness";
import { commandOutput, findProgram, freePort, spawnLogged, tempFolder, until } from "@quorate/testkit";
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

const { values } = parseArgs({
  options: {
    rounds: { type: "string", default: "3" },
    seconds: { type: "string", default: "3" },
    redis: { type: "string", default: findProgram("redis-server") ?? "" },
  },
});
const [rounds, limitMs] = [Number(values.rounds), Number(values.seconds) * 1_000];
if (!(rounds >= 1 && limitMs > 0)) throw new Error("--rounds and --seconds must be positive");
if (values.redis === "") throw new Error("install redis-server, or name it with --redis");

async function quorate(endpoint: string, name: string): Promise<Subject> {
  // This is the bundle that users install.
  const { connect } = (await import(new URL("../../dist/client.js", import.meta.url).href)) as typeof Library;
  const db = await connect({ endpoints: [endpoint] });
  const queue = db.queue(name);
  return {
    push: () => queue.push(VALUE),
    work: (concurrency, handler) => queue.work(handler, { concurrency }),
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

/** Pushes until the time is up, and then works until it is up again or the queue is empty. Returns both rates. */
async function measure(subject: Subject, atOnce: number): Promise<number[]> {
  let [pushed, worked, startMs] = [0, 0, performance.now()];
  const elapsedMs = (): number => performance.now() - startMs;
  const lane = async (): Promise<void> => {
    for (; elapsedMs() < limitMs; pushed++) await subject.push();
  };
  await Promise.all(Array.from({ length: atOnce }, lane));
  const pushRate = (pushed * 1_000) / elapsedMs();
  startMs = performance.now();
  const worker = await new Promise<Closable>((resolve) => {
    const started = subject.work(atOnce, async () => {
      if (++worked === pushed || elapsedMs() >= limitMs) resolve(started);
    });
  });
  const workRate = (worked * 1_000) / elapsedMs();
  await worker.close();
  await subject.close();
  return [pushRate, workRate];
}

/** Round 0 warms up both sides. */
async function compare(
  opens: readonly ((name: string) => Subject | Promise<Subject>)[],
  atOnce: number,
): Promise<string[]> {
  const sides = opens.map((open) => ({ open, rates: [] as number[][] }));
  for (let round = 0; round <= rounds; round++)
    for (const { open, rates } of round % 2 === 0 ? sides : sides.toReversed())
      rates.push(await measure(await open(`queue-${atOnce}-${round}`), atOnce));
  return ["push", "work"].map((load, i) => {
    const [ours = 0, theirs = 0] = sides.map(({ rates }) => median(rates.slice(1).map((round) => round[i]!)));
    const cells = [ours, theirs].map((rate) => Math.round(rate).toLocaleString("en"));
    return `| ${load}, ${atOnce} at a time | ${cells.join(" | ")} | ${(ours / theirs).toFixed(2)} |`;
  });
}

const [folder, port] = [tempFolder(), await freePort()];
await commandOutput("npm", ["install", "--prefix", folder, "--no-audit", "--ignore-scripts", ...BULLMQ]);
const library = createRequire(join(folder, "package.json"))("bullmq") as BullMq;
const cluster = await LabCluster.start({ mode: "spawned", size: 1 });
const durable = ["--dir", cluster.root, "--save", "", "--appendonly", "yes", "--appendfsync", "always"];
const redis = spawnLogged([values.redis, "--bind", "127.0.0.1", "--port", `${port}`, ...durable], join(folder, "log"));
try {
  await until(() => redis.output().includes("Ready to accept connections"), redis.output);
  const version = /Redis version=([\d.]+)/.exec(redis.output())?.[1];
  const opens = [
    (name: string) => quorate(cluster.clientUrls[0]!, name),
    (name: string) => bullMq(library, port, name),
  ];
  const lines = [`Node.js ${process.versions.node}, ${BULLMQ[0]}, Redis ${version}, ${rounds} rounds`];
  lines.push("| jobs per second | Quorate | BullMQ | ratio |", "|---|---|---|---|");
  for (const atOnce of AT_ONCE) lines.push(...(await compare(opens, atOnce)));
  process.stdout.write(`${lines.join("\n")}\n`);
} finally {
  await redis.stop("SIGKILL");
  await cluster.stop();
}
