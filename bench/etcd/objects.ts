/**
 * A set of objects that is written and watched the way the Kubernetes API server does it. Each object belongs to one worker, which knows its
 * mod_revision, so every compare must succeed. Nothing else may write to the cluster meanwhile.
 */
import { setTimeout as delay } from "node:timers/promises";
import { decodeUtf8, Prng } from "@quorate/base";
import { decodeRangeResponse, decodeTxnResponse, encodeRangeRequest, newRangeRequest } from "@quorate/proto";
import { GuardedPuts, PutBatches, succeededAt, watchAll } from "./messages.ts";
import { WatchStream } from "./watch-stream.ts";
import { checkUpdates } from "./watch-tally.ts";
import { Connections, RANGE, runEach, runWorkers, secondsSince, type Target, TXN } from "./workloads/connections.ts";
import { ALL_KEYS, keyOf } from "./workloads/keys.ts";

/** Concurrent writes. */
const WORKERS = 200;
const FILL_WORKERS = 16;
const FILL_BATCH_PUTS = 20;

export type ObjectsOptions = Target & {
  readonly objects: number;
  /** Sizes are spread evenly between these two. */
  readonly valueBytes: readonly [least: number, most: number];
  /** Values compress to about half, instead of to almost nothing. */
  readonly hasRandomValues?: boolean;
  /** Each watches all objects with prev_kv. */
  readonly watchers: number;
};

/** Returns the size of the values of each worker. */
function valueSizes({ objects, valueBytes: [least, most] }: ObjectsOptions): number[] {
  const length = Math.min(WORKERS, objects);
  return Array.from({ length }, (_, i) => least + Math.round(((most - least) * i) / length));
}

/** Writes the objects for `Objects.open`, many in each transaction. */
export async function fillObjects(job: ObjectsOptions): Promise<{ refused: number }> {
  const connections = new Connections(job);
  const sizes = valueSizes(job);
  await runEach(sizes.length, FILL_WORKERS, async (worker) => {
    const requests = new PutBatches(sizes[worker] as number);
    const keys: number[] = [];
    for (let key = worker; key < job.objects; key += sizes.length) keys.push(key);
    while (keys.length > 0) await connections.call(worker, TXN, requests.request(keys.splice(0, FILL_BATCH_PUTS)));
  });
  return { refused: connections.refused };
}

export class Objects {
  readonly connections: Connections;
  /** Acknowledged updates, without the creations. */
  updates = 0;
  readonly #modRevisions: Float64Array;
  /** One for each worker. */
  readonly #requests: readonly GuardedPuts[];
  readonly #watchers: WatchStream[] = [];
  /** A fixed seed: both systems get the same load. */
  readonly #random = new Prng(1);
  /** The watchers receive the revisions after this one. */
  #watchedFrom = 0;
  /** The latest call of `updateNext` for each worker. */
  readonly #latest: Promise<void>[] = [];
  #nextWorker = 0;

  private constructor(options: ObjectsOptions) {
    this.connections = new Connections(options);
    this.#modRevisions = new Float64Array(options.objects);
    const random = options.hasRandomValues ? this.#random : undefined;
    this.#requests = valueSizes(options).map((bytes) => new GuardedPuts(bytes, random));
  }

  /** Creates the objects, then starts the watchers. */
  static async create(options: ObjectsOptions): Promise<Objects> {
    const objects = new Objects(options);
    const workers = objects.#requests.length;
    await runWorkers(workers, async (worker) => {
      for (let key = worker; key < options.objects; key += workers) await objects.#write(worker, key);
    });
    await objects.#watch(options);
    return objects;
  }

  /** Reads the revisions of objects that exist already, then starts the watchers. */
  static async open(options: ObjectsOptions): Promise<Objects> {
    const objects = new Objects(options);
    const request = encodeRangeRequest(newRangeRequest({ ...ALL_KEYS, keysOnly: true }));
    const { kvs } = decodeRangeResponse(await objects.connections.call(0, RANGE, request));
    if (kvs.length !== options.objects) throw new Error(`the store has ${kvs.length} of ${options.objects} objects`);
    const revisions = new Map(kvs.map(({ key, modRevision }) => [decodeUtf8(key), modRevision]));
    for (let key = 0; key < kvs.length; key++) objects.#modRevisions[key] = revisions.get(decodeUtf8(keyOf(key))) ?? 0;
    await objects.#watch(options);
    return objects;
  }

  async #watch({ port, watchers }: ObjectsOptions): Promise<void> {
    this.#watchedFrom = this.#modRevisions.reduce((a, b) => Math.max(a, b));
    for (let i = 0; i < watchers; i++) {
      const stream = new WatchStream(port, checkUpdates(this.#watchedFrom));
      // The watched member may not yet have applied the writes that other members have acknowledged.
      stream.send(watchAll({ prevKv: true, startRevision: this.#watchedFrom + 1 }));
      await stream.until("created", 1);
      this.#watchers.push(stream);
    }
  }

  /** The newest revision that all watchers have received. */
  get watchedRevision(): number {
    return this.#watchedFrom + Math.min(...this.#watchers.map(({ tally }) => tally.events));
  }

  /** Returns updates per second. The clock stops when the watchers have received all of them. */
  async updateAtFullSpeed(seconds: number): Promise<number> {
    const [startedAt, before] = [performance.now(), this.updates];
    await runWorkers(this.#requests.length, async (worker) => {
      while (secondsSince(startedAt) < seconds) await this.#update(worker);
    });
    await this.allWatched();
    return (this.updates - before) / secondsSince(startedAt);
  }

  /** Waits until the watchers have received every acknowledged update. */
  async allWatched(): Promise<void> {
    for (const stream of this.#watchers) await stream.until("events", this.updates);
  }

  /** One update, by the workers in turn. It waits only if that worker's previous one has not returned. */
  updateNext(): Promise<void> {
    const worker = this.#nextWorker++ % this.#requests.length;
    const update = Promise.resolve(this.#latest[worker]).then(() => this.#update(worker));
    this.#latest[worker] = update;
    return update;
  }

  /** Returns the latency of each update in milliseconds, counted from the time it was due. */
  async updateAtRate(perSecond: number, seconds: number): Promise<number[]> {
    const startedAt = performance.now();
    const workers = this.#requests.length;
    const latencies: number[] = [];
    await runWorkers(workers, async (worker) => {
      for (let i = worker; i < perSecond * seconds; i += workers) {
        const dueAt = startedAt + (i * 1_000) / perSecond;
        for (let now = performance.now(); now < dueAt; now = performance.now()) await delay(dueAt - now);
        await this.#update(worker);
        latencies.push(performance.now() - dueAt);
      }
    });
    return latencies;
  }

  /** Updates one of the worker's objects, chosen at random. */
  async #update(worker: number): Promise<void> {
    const workers = this.#requests.length;
    const owned = Math.ceil((this.#modRevisions.length - worker) / workers);
    await this.#write(worker, worker + workers * this.#random.below(owned));
    this.updates++;
  }

  async #write(worker: number, key: number): Promise<void> {
    const request = (this.#requests[worker] as GuardedPuts).request(key, this.#modRevisions[key] as number);
    const outcome = await this.connections.attempt(worker, TXN, request);
    const revision = outcome instanceof Uint8Array ? succeededAt(outcome) : await this.#retry(worker, request);
    if (revision === undefined) throw new Error(`the compare of object ${key} failed`);
    this.#modRevisions[key] = revision;
  }

  /** A call that timed out may have been applied. Then the compare of the retry fails, and its get returns the new revision. */
  async #retry(worker: number, request: Uint8Array): Promise<number | undefined> {
    const { header, responses } = decodeTxnResponse(await this.connections.call(worker, TXN, request));
    const response = responses[0]?.response;
    return response?.kind === "responseRange" ? response.value.kvs[0]?.modRevision : header?.revision;
  }
}
