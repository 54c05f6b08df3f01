/**
 * A set of objects that is written and watched the way the Kubernetes API server does it. Each object belongs to one worker, which knows its
 * mod_revision, so every compare must succeed. Nothing else may write to the cluster meanwhile.
 */
import { setTimeout as delay } from "node:timers/promises";
import { Prng } from "@quorate/base";
import { decodeTxnResponse } from "@quorate/proto";
import { Connections, runWorkers, secondsSince, type Target, TXN } from "./connections.ts";
import { GuardedPuts, succeededAt, watchAll } from "./messages.ts";
import { WatchStream } from "./watch-stream.ts";
import { checkUpdates } from "./watch-tally.ts";

/** Concurrent writes. */
const WORKERS = 200;

export type ObjectsOptions = Target & {
  readonly objects: number;
  /** Sizes are spread evenly between these two. */
  readonly valueBytes: readonly [least: number, most: number];
  /** Values compress to about half, instead of to almost nothing. */
  readonly hasRandomValues?: boolean;
  /** Each watches all objects with prev_kv. */
  readonly watchers: number;
};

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
  /** The revision of the last creation. */
  #createdAt = 0;
  /** The latest call of `updateNext` for each worker. */
  readonly #latest: Promise<void>[] = [];
  #nextWorker = 0;

  private constructor(options: ObjectsOptions) {
    const [least, most] = options.valueBytes;
    const length = Math.min(WORKERS, options.objects);
    this.connections = new Connections(options);
    this.#modRevisions = new Float64Array(options.objects);
    const random = options.hasRandomValues ? this.#random : undefined;
    this.#requests = Array.from(
      { length },
      (_, i) => new GuardedPuts(least + Math.round(((most - least) * i) / length), random),
    );
  }

  /** Creates the objects, then starts the watchers. */
  static async create(options: ObjectsOptions): Promise<Objects> {
    const objects = new Objects(options);
    const workers = objects.#requests.length;
    await runWorkers(workers, async (worker) => {
      for (let key = worker; key < options.objects; key += workers) await objects.#write(worker, key);
    });
    objects.#createdAt = objects.#modRevisions.reduce((a, b) => Math.max(a, b));
    for (let i = 0; i < options.watchers; i++) {
      const stream = new WatchStream(options.port, checkUpdates(objects.#createdAt));
      stream.send(watchAll(true));
      await stream.until("created", 1);
      objects.#watchers.push(stream);
    }
    return objects;
  }

  /** The newest revision that all watchers have received. */
  get watchedRevision(): number {
    return this.#createdAt + Math.min(...this.#watchers.map(({ tally }) => tally.events));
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
