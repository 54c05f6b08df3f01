/**
 * Holds the token buckets of one rule. Either all callers share one bucket, or each user or address has its own bucket
 * in a table of bounded size.
 */
import { Bucket, type Clock } from "./bucket.ts";
import type { Demand } from "./demand.ts";
import type { Rate } from "./rules.ts";

/** When the table has this many buckets and none is idle, new clients share one bucket. */
export const MAX_BUCKETS = 10_000;
const SWEEP_INTERVAL_MS = 1_000;

export class RuleBuckets {
  /** Counts the calls that the rule has applied to. */
  matched = 0;
  #rate: Rate;
  readonly #clock: Clock;
  readonly #shared: Bucket;
  readonly #byClient = new Map<string, Bucket>();
  #sweptMs = Number.NEGATIVE_INFINITY;

  constructor(rate: Rate, clock: Clock) {
    this.#rate = rate;
    this.#clock = clock;
    this.#shared = new Bucket(rate, clock);
  }

  get queuedCalls(): number {
    let sum = this.#shared.queuedCalls;
    for (const bucket of this.#byClient.values()) sum += bucket.queuedCalls;
    return sum;
  }

  /** Changes the rate of all buckets. They keep their balances unless `per` changes. No call may be waiting. */
  setRate(rate: Rate): void {
    if (rate.per !== this.#rate.per) this.#byClient.clear();
    this.#rate = rate;
    this.#shared.setRate(rate);
    for (const bucket of this.#byClient.values()) bucket.setRate(rate);
  }

  /**
   * Returns the caller's token bucket. Callers without a user are told apart by address, so that one of them cannot
   * delay all the others.
   */
  of({ user, address }: Demand): Bucket {
    const { per } = this.#rate;
    if (per === undefined) return this.#shared;
    const client = per === "user" && user !== "" ? `user ${user}` : address;
    return this.#byClient.get(client) ?? this.#add(client);
  }

  #add(client: string): Bucket {
    if (this.#byClient.size >= MAX_BUCKETS) this.#sweep();
    if (this.#byClient.size >= MAX_BUCKETS) return this.#shared;
    const bucket = new Bucket(this.#rate, this.#clock);
    this.#byClient.set(client, bucket);
    return bucket;
  }

  #sweep(): void {
    const nowMs = this.#clock.now();
    if (nowMs - this.#sweptMs < SWEEP_INTERVAL_MS) return;
    this.#sweptMs = nowMs;
    for (const [client, bucket] of this.#byClient) if (bucket.isIdle) this.#byClient.delete(client);
  }
}
