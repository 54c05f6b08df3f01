/**
 * Delays the calls that exceed a rate. A call pays the bucket of every rule that it matches, but waits in one queue at
 * a time, the slowest, and pays the other buckets only afterwards. So a client that its own rule holds back neither
 * blocks nor drains a bucket that it shares with others.
 */
import type { KeyRange } from "@quorate/mvcc";
import type { Account } from "../account/account.ts";
import type { Admission } from "../account/ports.ts";
import { type Status, statusOf } from "../call/statuses.ts";
import { Bucket, type Clock, type Queued } from "./bucket.ts";
import { type Demand, demandOf } from "./demand.ts";
import { RuleBuckets } from "./rule-buckets.ts";
import { type LimitOutcome, type LimitRule, matches, newRate, queueFull } from "./rules.ts";

/** The bounds of all queues together. */
const MAX_DELAYED_CALLS = 50_000;
const MAX_DELAYED_BYTES = 256 * 1024 * 1024;

const NOW: Admission = { kind: "now" };

export type OnLimited = (rule: LimitRule, outcome: LimitOutcome, account: Account) => void;

type RatedRule = { readonly rule: LimitRule; readonly buckets: RuleBuckets };
type Due = { readonly rule: LimitRule; readonly bucket: Bucket };
type Advance = { readonly bucket: Bucket; readonly bytes: number };

type Waiter = Queued & {
  readonly account: Account;
  readonly resume: (refusal: Status | undefined) => void;
  /** The buckets that it has yet to pay. */
  dues: readonly Due[];
  queue: Bucket;
};

export class Rates {
  readonly #clock: Clock;
  readonly #onLimited: OnLimited;
  #rules: readonly RatedRule[] = [];
  /** In order of arrival. */
  readonly #waiters = new Set<Waiter>();
  #waitingBytes = 0;
  /** Has no limit. It spreads the calls that new rules release over several turns. */
  readonly #released: Bucket;
  readonly #advances = new WeakMap<Account, Advance[]>();

  constructor(clock: Clock, onLimited: OnLimited) {
    this.#clock = clock;
    this.#onLimited = onLimited;
    this.#released = new Bucket(newRate({}), clock);
  }

  queuedCalls(name: string): number | undefined {
    return this.#rules.find(({ rule }) => rule.name === name)?.buckets.queuedCalls;
  }

  /** A rule keeps the buckets of its name. Waiting calls keep their order, and none is refused for a shorter queue. */
  setRules(rules: readonly LimitRule[]): void {
    // From the back, so that each queue resets its timer only once.
    for (const waiter of [...this.#waiters].reverse()) waiter.queue.remove(waiter);
    const before = new Map(this.#rules.map(({ rule, buckets }) => [rule.name, buckets]));
    this.#rules = rules.flatMap((rule) => {
      if (rule.rate === undefined) return [];
      const buckets = before.get(rule.name) ?? new RuleBuckets(rule.rate, this.#clock);
      buckets.setRate(rule.rate);
      return { rule, buckets };
    });
    for (const waiter of this.#waiters) {
      waiter.dues = this.#duesOf(waiter.demand).filter(({ rule }) => rule.isEnforced);
      enqueue(waiter, (slowest(waiter.dues, waiter.demand) ?? waiter.dues[0])?.bucket ?? this.#released);
    }
  }

  admit(account: Account, resume: Waiter["resume"]): Admission {
    if (this.#rules.length === 0) return NOW;
    const demand = demandOf(account);
    const dues: Due[] = [];
    for (const due of this.#duesOf(demand)) {
      if (due.rule.isEnforced) dues.push(due);
      else if (due.bucket.delayMs(demand) > 0) this.#onLimited(due.rule, "delayed", account);
      else due.bucket.pay(1, demand.writtenBytes);
    }
    const blocker = slowest(dues, demand);
    if (blocker === undefined) {
      for (const { bucket } of dues) this.#pay(bucket, account, demand);
      return NOW;
    }
    const isFull = this.#waiters.size >= MAX_DELAYED_CALLS || this.#waitingBytes >= MAX_DELAYED_BYTES;
    if (isFull || !blocker.bucket.hasCapacityFor(demand))
      return { kind: "refused", status: this.#refusal(blocker.rule, account) };
    const waiter: Waiter = { account, demand, resume, dues, queue: blocker.bucket, onTurn: () => this.#move(waiter) };
    this.#waiters.add(waiter);
    this.#waitingBytes += demand.heldBytes;
    this.#delay(waiter, blocker);
    return { kind: "delayed", cancel: () => this.#forget(waiter) };
  }

  /** Returns the time until the buckets that the response was charged to are out of debt. */
  sent(account: Account, bytes: number, watched: KeyRange | undefined): number {
    if (this.#rules.length === 0) return 0;
    const demand = demandOf(account, watched);
    const advances = this.#advances.get(account);
    this.#advances.delete(account);
    let waitMs = 0;
    for (const { rule, bucket } of this.#duesOf(demand)) {
      if (demand.shape !== undefined && bytes > 0) bucket.noteResponse(demand.shape, bytes);
      if (rule.isEnforced) {
        bucket.pay(0, bytes - (advances?.find((advance) => advance.bucket === bucket)?.bytes ?? 0));
        waitMs = Math.max(waitMs, bucket.debtMs);
      }
      // What a reporting rule would have held back is not charged, or its debt would grow without bound.
      else if (bucket.debtMs === 0) bucket.pay(0, bytes);
      else if (watched !== undefined && bytes > 0) this.#onLimited(rule, "delayed", account);
    }
    return Math.ceil(waitMs);
  }

  /** Refunds the advances of a call that had no response, or an empty one. */
  ended(account: Account): void {
    const advances = this.#advances.get(account);
    if (advances === undefined) return;
    this.#advances.delete(account);
    const { shape } = demandOf(account);
    for (const { bucket, bytes } of advances) {
      if (shape !== undefined) bucket.noteResponse(shape, 0);
      bucket.pay(0, -bytes);
    }
  }

  /** Refuses the waiting calls, and delays no more. */
  stop(): void {
    this.#rules = [];
    for (const waiter of this.#waiters) this.#finish(waiter, statusOf("Stopped"));
  }

  #duesOf(demand: Demand): Due[] {
    const dues: Due[] = [];
    for (const { rule, buckets } of this.#rules)
      if (matches(rule, demand)) dues.push({ rule, bucket: buckets.of(demand) });
    return dues;
  }

  #pay(bucket: Bucket, account: Account, demand: Demand): void {
    const bytes = bucket.advanceFor(demand);
    bucket.pay(1, demand.writtenBytes + bytes);
    if (bytes > 0) this.#advances.set(account, [...(this.#advances.get(account) ?? []), { bucket, bytes }]);
  }

  /** The waiter's turn has come in its queue. */
  #move(waiter: Waiter): void {
    const { account, demand, queue } = waiter;
    this.#pay(queue, account, demand);
    waiter.dues = waiter.dues.filter(({ bucket }) => bucket !== queue);
    const blocker = slowest(waiter.dues, demand);
    if (blocker === undefined) {
      for (const { bucket } of waiter.dues) this.#pay(bucket, account, demand);
      this.#finish(waiter, undefined);
    } else if (blocker.bucket.hasCapacityFor(demand)) this.#delay(waiter, blocker);
    else this.#finish(waiter, this.#refusal(blocker.rule, account));
  }

  #delay(waiter: Waiter, { rule, bucket }: Due): void {
    enqueue(waiter, bucket);
    this.#onLimited(rule, "delayed", waiter.account);
  }

  #refusal(rule: LimitRule, account: Account): Status {
    this.#onLimited(rule, "queue_full", account);
    return queueFull(rule);
  }

  #finish(waiter: Waiter, refusal: Status | undefined): void {
    this.#forget(waiter);
    waiter.resume(refusal);
  }

  #forget(waiter: Waiter): void {
    if (!this.#waiters.delete(waiter)) return;
    this.#waitingBytes -= waiter.demand.heldBytes;
    waiter.queue.remove(waiter);
  }
}

function enqueue(waiter: Waiter, queue: Bucket): void {
  waiter.queue = queue;
  queue.add(waiter);
}

/** Undefined if no bucket makes the call wait. */
function slowest(dues: readonly Due[], demand: Demand): Due | undefined {
  let found: Due | undefined;
  let longestMs = 0;
  for (const due of dues) {
    const delayMs = due.bucket.delayMs(demand);
    if (delayMs <= longestMs) continue;
    found = due;
    longestMs = delayMs;
  }
  return found;
}
