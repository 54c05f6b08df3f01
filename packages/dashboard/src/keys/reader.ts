/**
 * Reads keys for one task of the Keys view, within the user's permissions. It also estimates how much work the reads
 * cause on the member.
 *
 * The reads are serializable, so they work without a leader. Counts always use the current revision, because a member
 * can count the current keys in logarithmic time. At an older revision, the member would have to visit every key.
 */
import { hasCode } from "@quorate/base";
import { type Client, type Op, op, type RangeOptions, type RangeResult } from "@quorate/client";
import { clip, type Interval, rangeOf } from "./intervals.ts";

/** The number of reads in one transaction: half of the default `--max-txn-ops`. */
export const BATCH = 64;
/** The estimated costs of reads to the member, where returning one key (a "row") costs 1. */
const COST = { request: 20, operation: 2, bytesPerRow: 1024 } as const;
/** The limit on concurrent requests. A browser opens at most six connections to a member, shared by all tabs. */
const PARALLEL = 3;

export class Reader {
  readonly db: Client;
  readonly readable: readonly Interval[];
  readonly signal: AbortSignal;
  /** The estimated work that these reads have caused on the member, where returning one key costs 1. */
  cost = 0;
  /** The duration of the slowest request. It reveals work that `cost` misses, such as skipping deleted keys. */
  slowestMs = 0;

  constructor(db: Client, readable: readonly Interval[], signal: AbortSignal) {
    this.db = db;
    this.readable = readable;
    this.signal = signal;
  }

  async range(interval: Interval, options: RangeOptions): Promise<RangeResult> {
    const result = await this.#timed(
      this.db.range({ ...rangeOf(interval), ...options, serializable: true, signal: this.signal }),
    );
    let bytes = 0;
    for (const { keyBytes, value } of result.entries) bytes += keyBytes.length + value.length;
    this.charge(result.entries.length + bytes / COST.bytesPerRow);
    return result;
  }

  /** The first keys of each interval, without values. */
  async firstKeys(probes: readonly (Interval & { readonly limit: number })[]): Promise<RangeResult[]> {
    if (probes.length === 1 || this.#isAtLearner)
      return mapFew(probes, (probe) => this.range(probe, { limit: probe.limit, keysOnly: true }));
    const results = await this.#batch(
      probes.map((probe) => op.range({ ...rangeOf(probe), limit: probe.limit, keysOnly: true, serializable: true })),
    );
    for (const { entries } of results) this.cost += entries.length;
    return results;
  }

  /** The lease that each key had at an old revision. */
  async pastLeases(probes: readonly (Interval & { readonly revision: number })[]): Promise<(bigint | undefined)[]> {
    // etcd 3.7 omits the lease from a read without values, unless that read is sorted by value.
    const options = { keysOnly: true, sortBy: "value", serializable: true } as const;
    const results = await this.#batch(
      probes.map((one) => op.range({ ...rangeOf(one), revision: one.revision, ...options })),
    );
    return results.map(({ entries }) => entries[0]?.lease);
  }

  /** The number of readable keys in each interval. */
  async counts(intervals: readonly Interval[]): Promise<number[]> {
    const parts = intervals.map((interval) => clip(this.readable, interval));
    const counts = this.#isAtLearner
      ? await mapFew(parts.flat(), async (part) => (await this.range(part, { limit: 1, keysOnly: true })).count)
      : await this.#batch(parts.flat().map((part) => op.count({ ...rangeOf(part), serializable: true })));
    return parts.map(({ length }) => counts.splice(0, length).reduce((sum, count) => sum + count, 0));
  }

  /** Adds to `cost` for one request whose response was as large as `rows` keys. */
  charge(rows: number): void {
    this.cost += COST.request + rows;
  }

  /** True if the page talks to a learner, which serves Range requests but no transactions. */
  get #isAtLearner(): boolean {
    return this.db.endpoints.every(({ isLearner }) => isLearner);
  }

  async #timed<T>(call: Promise<T>): Promise<T> {
    const startMs = performance.now();
    const result = await call;
    this.slowestMs = Math.max(this.slowestMs, performance.now() - startMs);
    return result;
  }

  async #batch<T>(ops: readonly Op<T>[], size = BATCH): Promise<T[]> {
    const results: T[] = [];
    for (let at = 0; at < ops.length; at += size) {
      const success = ops.slice(at, at + size);
      this.charge(success.length * COST.operation);
      try {
        results.push(...((await this.#timed(this.db.txn({ success }, { signal: this.signal }))).results as T[]));
      } catch (error) {
        // If the transaction exceeds the member's limit on operations or bytes, retry with batches of half the size.
        const isTooLarge = hasCode(error, "InvalidArgument") || hasCode(error, "RequestTooLarge");
        if (!isTooLarge || success.length === 1) throw error;
        return [...results, ...(await this.#batch(ops.slice(at), Math.ceil(success.length / 2)))];
      }
    }
    return results;
  }
}

/** `Promise.all` of `items.map(work)`, with few calls at a time. */
export async function mapFew<T, R>(items: readonly T[], work: (item: T) => Promise<R>): Promise<R[]> {
  const results: R[] = [];
  let next = 0;
  const run = async (): Promise<void> => {
    for (let i = next++; i < items.length; i = next++) results[i] = await work(items[i]!);
  };
  await Promise.all(Array.from({ length: PARALLEL }, run));
  return results;
}
