/** The basic loads that h2load cannot generate: many keys, a fixed rate, pages and watches. Each runs in its own process (loader-main.ts). */
import { compareBytes, freeBytes } from "@quorate/base";
import { percentile } from "../measure.ts";
import { PutBatches, Puts, pageOf, singleGet, singlePut, VALUE_BYTES, watchAll } from "./messages.ts";
import { startPacer } from "./pacer-main.ts";
import { WatchStream } from "./watch-stream.ts";
import { Connections, PUT, RANGE, runWorkers, secondsSince, type Target, TXN } from "./workloads/connections.ts";
import { KEY_BYTES, keyOf } from "./workloads/keys.ts";

/** etcd accepts 128 operations in a transaction by default. */
const FILL_BATCH_PUTS = 100;
const FILL_BATCH_BYTES = 200_000;
const FILL_STREAMS = 2;
/** A prime above any number of keys, so steps of this size visit each key once. */
const STRIDE = 2 ** 31 - 1;
/** Enough concurrent puts to keep a member busy, and few enough that its batches have only a few events. */
const WATCH_PUTS = 16;
/** The latency that a refused call counts as: more than that of any served call, because its client must retry. */
const REFUSED_MICROS = 10_000_000;

type Rate = { readonly perSecond: number; readonly refused: number };

/** Makes `count` puts over `keys` keys, in a closed loop. */
export async function put(job: Target & { streams: number; count: number; keys: number }): Promise<Rate> {
  const connections = new Connections(job);
  let sent = 0;
  const seconds = await runWorkers(job.connections * job.streams, async (worker) => {
    const puts = new Puts();
    while (sent < job.count) await connections.call(worker, PUT, puts.request(sent++ % job.keys));
  });
  return { perSecond: job.count / seconds, refused: connections.refused };
}

/** Keys 0 to `keys` - 1, each written `passes` times. */
export type DataSet = { readonly keys: number; readonly valueBytes: number; readonly passes: number };

/** The key numbers of each transaction of a fill. A pass has a different order than the previous one. */
export function* fillBatches({ keys, valueBytes, passes }: DataSet): Generator<number[]> {
  const size = Math.min(FILL_BATCH_PUTS, Math.ceil(FILL_BATCH_BYTES / valueBytes));
  for (let pass = 0, key = 0; pass < passes; pass++) {
    const step = pass % 2 === 0 ? 1 : STRIDE % keys;
    for (let left = keys; left > 0; left -= size) {
      const batch: number[] = [];
      for (; batch.length < Math.min(size, left); key = (key + step) % keys) batch.push(key);
      yield batch;
    }
  }
}

export async function fill(job: Target & DataSet): Promise<{ seconds: number; refused: number }> {
  const connections = new Connections(job);
  const batches = fillBatches(job);
  const seconds = await runWorkers(job.connections * FILL_STREAMS, async (worker) => {
    const requests = new PutBatches(job.valueBytes);
    for (const batch of batches) await connections.call(worker, TXN, requests.request(batch));
  });
  return { seconds, refused: connections.refused };
}

/**
 * An open loop: a burst every millisecond, whether or not earlier calls have returned. Latency counts from the time a burst was due, so a
 * stall counts for every call that it delayed. `lateMicros` is the p99 of this process's own delay.
 */
export async function putAtRate(
  job: Target & { perSecond: number; warmUpSeconds: number; seconds: number; keys: number },
): Promise<{ p50Micros: number; p99Micros: number; lateMicros: number; refused: number }> {
  const connections = new Connections(job);
  await runWorkers(job.connections, (worker) => connections.call(worker, PUT, singlePut()));
  const puts = new Puts();
  const warmUp = Math.floor(job.warmUpSeconds * job.perSecond);
  const calls = warmUp + Math.floor(job.seconds * job.perSecond);
  const latency = async (call: number, dueAt: number): Promise<number> => {
    const outcome = await connections.attempt(call, PUT, puts.request(call % job.keys).slice());
    return outcome instanceof Uint8Array ? (performance.now() - dueAt) * 1_000 : REFUSED_MICROS;
  };
  const sent: Promise<number>[] = [];
  const late: number[] = [];
  await new Promise<void>((resolve) => {
    const stop = startPacer((dueAt, elapsedMs) => {
      late.push((performance.now() - dueAt) * 1_000);
      const due = Math.min(calls, Math.floor((elapsedMs * job.perSecond) / 1_000));
      while (sent.length < due) sent.push(latency(sent.length, dueAt));
      if (due < calls) return;
      stop();
      resolve();
    });
  });
  const micros = await Promise.all(sent.slice(warmUp));
  const [p50Micros, p99Micros] = [percentile(micros, 0.5), percentile(micros, 0.99)];
  return { p50Micros, p99Micros, lateMicros: percentile(late, 0.99), refused: connections.refused };
}

/** Alternates a put and a linearizable get of one small key. */
export async function oneAtATime(
  job: Target & { warmUpSeconds: number; seconds: number },
): Promise<{ p50Micros: number; p99Micros: number; calls: number; refused: number }> {
  const connections = new Connections(job);
  const [put, get] = [singlePut(), singleGet(false)];
  const micros: number[] = [];
  const startedAt = performance.now();
  for (let i = 0; secondsSince(startedAt) < job.warmUpSeconds + job.seconds; i++) {
    const sentAt = performance.now();
    await (i % 2 === 0 ? connections.call(0, PUT, put) : connections.call(0, RANGE, get));
    if (secondsSince(startedAt) >= job.warmUpSeconds) micros.push((performance.now() - sentAt) * 1_000);
  }
  const [p50Micros, p99Micros] = [percentile(micros, 0.5), percentile(micros, 0.99)];
  return { p50Micros, p99Micros, calls: micros.length, refused: connections.refused };
}

/** Each connection reads all `keys` repeatedly, page by page. The rate is in keys. */
export async function scan(
  job: Target & { keys: number; page: number; warmUpSeconds: number; seconds: number },
): Promise<Rate> {
  const sorted = Array.from({ length: job.keys }, (_, i) => keyOf(i)).sort(compareBytes);
  const pages = sorted.filter((_, i) => i % job.page === 0).map((key) => pageOf(key, job.page));
  const connections = new Connections(job);
  const rateDuring = async (seconds: number): Promise<number> => {
    const startedAt = performance.now();
    let read = 0;
    await runWorkers(job.connections, async (worker) => {
      for (let i = 0; secondsSince(startedAt) < seconds; i++, read += job.page) {
        const response = await connections.call(worker, RANGE, pages[i % pages.length] as Uint8Array);
        if (response.length < job.page * (KEY_BYTES + VALUE_BYTES)) throw new Error("a page is incomplete");
        // Left to the collector, long responses cost this process as much as they cost the server.
        freeBytes(response);
      }
    });
    return read / secondsSince(startedAt);
  };
  await rateDuring(job.warmUpSeconds);
  return { perSecond: await rateDuring(job.seconds), refused: connections.refused };
}

/** Every watcher sees every put. The rate is in events, from the first put to the last event. */
export async function watch(job: Target & { watchersEach: number; puts: number }): Promise<Rate> {
  const { port, connections, watchersEach, puts } = job;
  const streams = Array.from({ length: connections }, () => new WatchStream(port));
  for (const stream of streams) for (let i = 0; i < watchersEach; i++) stream.send(watchAll());
  for (const stream of streams) await stream.until("created", watchersEach);
  const startedAt = performance.now();
  const { refused } = await put({ port, connections: 1, streams: WATCH_PUTS, count: puts, keys: puts });
  for (const stream of streams) await stream.until("events", watchersEach * puts);
  return { perSecond: (connections * watchersEach * puts) / secondsSince(startedAt), refused };
}
