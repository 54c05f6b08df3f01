/** The scenarios with small values and small stores, and the loads that other scenarios and the profiler share with them. */
import { LabClient } from "@quorate/harness";
import type { Cluster } from "./cluster.ts";
import { type H2loadJob, h2loadLatency, h2loadThroughput, type Latency } from "./h2load.ts";
import { runLoad } from "./loader.ts";
import type { DataSet } from "./loads.ts";
import { isNodeProgram, recordLoopDelay, withLoopSampler } from "./loop-delay.ts";
import { singleGet, singlePut, VALUE_BYTES } from "./messages.ts";
import type { RowName } from "./rows.ts";
import { leadInSeconds } from "./scale.ts";
import { type LoadTurn, settle, type Turn, withCluster } from "./turn.ts";
import { PUT, RANGE } from "./workloads/connections.ts";
import { BRIEF, revisionOf } from "./workloads/queries.ts";

export const CONNECTIONS = 100;
export const STREAMS = 10;
const WATCHERS = 1_000;
const WATCH_CONNECTIONS = 10;
const SCAN_CONNECTIONS = 10;
const RANGE_KEYS = 10_000;
const RANGE_PAGE = 100;
const LONG_PAGE = 1_000;
const EARLY_PUTS = 100_000;
const FILL_CONNECTIONS = 8;
/** What a latency run adds to the seconds of a throughput run: a tail needs a larger sample. */
const TAIL_EXTRA_SECONDS = 2;
/** A thousandth needs some thousands of samples. */
const LOOP_LOADS = 2;
/** h2load counts bytes and responses at slightly different times. */
const LEAST_ANSWERED = 0.99;
export const PUT_PATH = "/etcdserverpb.KV/Put";
export const RANGE_PATH = "/etcdserverpb.KV/Range";

export function three(turn: Turn): Promise<void> {
  const { record, wants } = turn;
  return withCluster(turn, { members: 3 }, async (cluster) => {
    // The cold row is the first part of the warm-up.
    if (wants("cold3")) record("cold3", (await putLoad(turn, cluster)).perSecond);
    if (!wants("put3", "cpu3", "p99", "get3", "sget3", "lone3", "lat3")) return;
    await warmUp(turn, cluster, { spentSeconds: wants("cold3") ? leadInSeconds(turn.scale) + turn.scale.seconds : 0 });
    if (wants("put3", "cpu3", "p99")) {
      const { perSecond, cpuMicros } = await putLoad(turn, cluster);
      record("put3", perSecond);
      record("cpu3", cpuMicros);
    }
    if (wants("get3")) record("get3", await getLoad(turn, cluster, false));
    if (wants("sget3")) record("sget3", await getLoad(turn, cluster, true));
    if (wants("lone3", "lat3")) {
      const { perSecond, p50Micros } = await lonePuts(turn, cluster);
      record("lone3", perSecond);
      record("lat3", p50Micros);
    }
    if (wants("p99")) await tailLatency(turn, cluster);
  });
}

/** The puts always run, because they warm the members up and write the key that the gets read. */
export function timeouts(turn: Turn): Promise<void> {
  const { scale } = turn;
  return withCluster(turn, { members: 3 }, async ({ leaderPort: port }) => {
    const measure = async (call: "put" | "get", warmUpSeconds: number): Promise<void> => {
      const job = { call, port, connections: CONNECTIONS, streams: STREAMS, warmUpSeconds, seconds: scale.seconds };
      const { perSecond, cpuPercent } = await runLoad(turn, "changingTimeouts", job);
      turn.record(`${call}3-go`, perSecond);
      turn.record(`${call}3-go-gen`, cpuPercent);
    };
    await measure("put", scale.warmUpSeconds);
    if (turn.wants("get3-go", "get3-go-gen")) await measure("get", leadInSeconds(scale));
  });
}

async function tailLatency(turn: Turn, cluster: Cluster): Promise<void> {
  const [peak] = turn.figures.values("etcd-3.7", "put3");
  if (peak === undefined) return;
  const perSecond = Math.floor(peak / 2);
  const { p50Micros, p99Micros, lateMicros } = await runLoad(turn, "putAtRate", {
    port: cluster.leaderPort,
    connections: CONNECTIONS,
    keys: turn.scale.memoryKeys,
    perSecond,
    warmUpSeconds: leadInSeconds(turn.scale),
    seconds: turn.scale.seconds + TAIL_EXTRA_SECONDS,
  });
  turn.record("p99", p99Micros);
  turn.log(
    `    at ${perSecond}/s: p50 ${p50Micros.toFixed(0)} us, the load's own delay p99 ${lateMicros.toFixed(0)} us`,
  );
}

export function one(turn: Turn): Promise<void> {
  const { record, wants, scale } = turn;
  return withCluster(turn, { members: 1 }, async (cluster) => {
    await warmUp(turn, cluster);
    if (wants("put1")) record("put1", (await putLoad(turn, cluster)).perSecond);
    if (wants("range")) record("range", await scanLoad(turn, cluster, scale.seconds));
    if (wants("range1k")) record("range1k", await scanLoad(turn, cluster, scale.seconds / 2, LONG_PAGE));
    if (!wants("watch")) return;
    const watch = (): Promise<number> => watchLoad(turn, cluster.leaderPort, scale.watchedEvents);
    if (scale.warmUpSeconds > 0) await watch();
    record("watch", await watch());
  });
}

export function memory(turn: Turn): Promise<void> {
  return withCluster(turn, { members: 3 }, async (cluster) => {
    await putAndWeigh(turn, cluster, "rss100k", EARLY_PUTS);
    if (turn.wants("rss", "keys3"))
      turn.record("keys3", await putAndWeigh(turn, cluster, "rss", turn.scale.memoryPuts - EARLY_PUTS));
  });
}

/**
 * Records the leader's memory after so many more puts.
 * @returns their rate.
 */
async function putAndWeigh(turn: Turn, cluster: Cluster, row: RowName, count: number): Promise<number> {
  const load = { port: cluster.leaderPort, connections: CONNECTIONS, streams: STREAMS, keys: turn.scale.memoryKeys };
  const { perSecond } = await runLoad(turn, "put", { ...load, count });
  await settle();
  const { residentMb, anonymousMb, peakMb } = cluster.leaderMemory();
  turn.record(row, residentMb);
  const parts = `${anonymousMb.toFixed(0)} MiB without pages of files, at most ${peakMb.toFixed(0)} MiB`;
  turn.log(`    of these ${parts}`);
  return perSecond;
}

/** The delay of the leader's event loop under the load of put3. */
export async function loop(turn: Turn): Promise<void> {
  if (!isNodeProgram(turn)) return turn.log("    not a Node program");
  await withCluster(withLoopSampler(turn), { members: 3 }, async (cluster) => {
    await warmUp(turn, cluster);
    const longer = { ...turn, scale: { ...turn.scale, seconds: turn.scale.seconds * LOOP_LOADS } };
    await recordLoopDelay(turn, cluster, "loop", () => putLoad(longer, cluster));
  });
}

/** Sends puts until only the lead-in of the next load is left of the warm-up. */
export async function warmUp(
  turn: LoadTurn,
  cluster: Cluster,
  { shape, spentSeconds = 0 }: { shape?: PutShape; spentSeconds?: number } = {},
): Promise<void> {
  const seconds = turn.scale.warmUpSeconds - leadInSeconds(turn.scale) - spentSeconds;
  if (seconds > 0) await putLoad({ ...turn, scale: { ...turn.scale, warmUpSeconds: 0, seconds } }, cluster, shape);
}

export function h2loadJob({ scale, h2load, folder }: LoadTurn, cluster: Cluster): Omit<H2loadJob, "path" | "request"> {
  const [warmUpSeconds, seconds] = [leadInSeconds(scale), scale.seconds];
  const port = cluster.leaderPort;
  return { h2load, folder, port, connections: CONNECTIONS, streams: STREAMS, warmUpSeconds, seconds };
}

export function lonePuts(turn: LoadTurn, cluster: Cluster): Promise<Latency> {
  return h2loadLatency({
    ...h2loadJob(turn, cluster),
    path: PUT_PATH,
    request: singlePut(),
    connections: 1,
    streams: 1,
  });
}

/** What is put, and how many at a time. */
export type PutShape = Pick<H2loadJob, "request" | "connections" | "streams">;

/** Throughput of puts, and the CPU of all members for one. The puts are counted by the store's revision, warm-up included. */
export async function putLoad(
  turn: LoadTurn,
  cluster: Cluster,
  shape?: PutShape,
): Promise<{ perSecond: number; cpuMicros: number }> {
  const client = new LabClient(cluster.leaderPort);
  const before = { revision: await revisionOf(client), cpu: cluster.cpuSeconds() };
  const { perSecond, answers } = await h2loadThroughput({
    ...h2loadJob(turn, cluster),
    path: PUT_PATH,
    request: singlePut(),
    ...shape,
  });
  const cpu = cluster.cpuSeconds() - before.cpu;
  const puts = (await revisionOf(client)) - before.revision;
  client.close();
  if (puts < answers) throw new Error(`${answers} puts were answered, ${puts} were made`);
  return { perSecond, cpuMicros: (cpu * 1e6) / puts };
}

/** Throughput of gets of one key of 256 bytes. */
export async function getLoad(turn: LoadTurn, cluster: Cluster, isSerializable: boolean): Promise<number> {
  const client = new LabClient(cluster.leaderPort);
  await client.ok(PUT, singlePut(), BRIEF);
  const request = singleGet(isSerializable);
  const right = (await client.ok(RANGE, request, BRIEF)).length;
  client.close();
  const { perSecond, answerBytes } = await h2loadThroughput({ ...h2loadJob(turn, cluster), path: RANGE_PATH, request });
  // An error response has no body, so even a few would lower the average size.
  if (answerBytes < right * LEAST_ANSWERED) throw new Error(`an answer has ${answerBytes} bytes instead of ${right}`);
  return perSecond;
}

export function writtenOnce(keys: number): DataSet {
  return { keys, valueBytes: VALUE_BYTES, passes: 1 };
}

/** Returns the seconds that it took. */
export async function fillLoad(turn: Pick<Turn, "log">, cluster: Cluster, data: DataSet): Promise<number> {
  const before = cluster.cpuSeconds();
  const { seconds } = await runLoad(turn, "fill", { port: cluster.leaderPort, connections: FILL_CONNECTIONS, ...data });
  const cpuMicros = ((cluster.cpuSeconds() - before) * 1e6) / (data.keys * data.passes);
  turn.log(`    ${data.keys} keys in ${seconds.toFixed(1)} s, ${cpuMicros.toFixed(1)} us of CPU per put`);
  return seconds;
}

export async function scanLoad(
  turn: LoadTurn,
  cluster: Cluster,
  seconds: number,
  page: number = RANGE_PAGE,
): Promise<number> {
  await fillLoad(turn, cluster, writtenOnce(RANGE_KEYS));
  const scan = { keys: RANGE_KEYS, page, warmUpSeconds: leadInSeconds(turn.scale), seconds };
  return (await runLoad(turn, "scan", { port: cluster.leaderPort, connections: SCAN_CONNECTIONS, ...scan })).perSecond;
}

export async function watchLoad(turn: LoadTurn, port: number, puts: number): Promise<number> {
  const job = { port, connections: WATCH_CONNECTIONS, watchersEach: WATCHERS / WATCH_CONNECTIONS, puts };
  return (await runLoad(turn, "watch", job)).perSecond;
}
