/**
 * Delays the calls that exceed a rate. A call pays tokens to one bucket for each matching rule.
 *
 * A delayed call waits at one bucket at a time, starting at the bucket with the longest delay. It pays the other
 * buckets only after that wait. So while a client waits for its own bucket, it takes neither tokens nor queue space
 * from a shared bucket.
 */
import type { KeyRange } from "@quorate/mvcc";
import { type Status, statusOf } from "../call/statuses.ts";
import type { CallRecord } from "../call-record/account.ts";
import { ADMITTED, type Admission, type Delay, type LimitStage } from "../call-record/ports.ts";
import { Bucket, type Clock, type Queued } from "./bucket.ts";
import { type Cost, type Demand, demandOf } from "./demand.ts";
import { KeyTally } from "./key-tally.ts";
import { type Due, duesOf, type RateGroup, RateTable } from "./rate-table.ts";
import { type LimitOutcome, type LimitRule, newRate, queueFull } from "./rules.ts";

/** The bounds of all queues together. */
export const MAX_DELAYED_CALLS = 50_000;
export const MAX_DELAYED_BYTES: number = 256 * 1024 * 1024;

const FAILED_LOGINS: readonly string[] = [statusOf("AuthFailed").message, statusOf("NoPasswordUser").message];

export type OnLimited = (rule: LimitRule, outcome: LimitOutcome, account: CallRecord) => void;

/**
 * Tokens that were taken from a bucket and may be given back. A read prepays its expected response size, and a login
 * prepays one call in case it fails. If failures were charged afterwards, thousands of guesses could start together.
 */
type Advance = Due & { readonly calls: number; readonly bytes: number };

type Waiter = Queued & {
  readonly account: CallRecord;
  readonly demand: Demand;
  readonly group: RateGroup;
  readonly delay: Delay;
  /** The token buckets that the call has not been charged to yet, each with its cost. */
  dues: readonly Due[];
  queue: Bucket;
  cost: Cost;
};

export class Rates {
  readonly #clock: Clock;
  readonly #onLimited: OnLimited;
  #table: RateTable;
  /** All delayed calls, in order of arrival. */
  readonly #waiters = new Set<Waiter>();
  #waitingBytes = 0;
  /**
   * A reload of the rules can leave waiting calls that no longer match any rule. Those calls move to this unlimited
   * bucket, which releases them over several turns of the event loop.
   */
  readonly #released: Bucket;
  readonly #advances = new WeakMap<CallRecord, Advance[]>();

  constructor(clock: Clock, onLimited: OnLimited) {
    this.#clock = clock;
    this.#onLimited = onLimited;
    this.#table = new RateTable([], clock);
    this.#released = new Bucket(newRate({}), clock);
  }

  statsOf(name: string): ReturnType<RateTable["statsOf"]> {
    return this.#table.statsOf(name);
  }

  /**
   * Replaces the rules. A rule with an unchanged name keeps its buckets. Waiting calls keep their order, and are not
   * refused even if the new queue limit is lower.
   */
  setRules(rules: readonly LimitRule[]): void {
    // Remove the newest calls first, so that each queue resets its timer only once.
    for (const waiter of [...this.#waiters].reverse()) waiter.queue.remove(waiter);
    this.#table = new RateTable(rules, this.#clock, this.#table);
    for (const waiter of this.#waiters) {
      waiter.dues = this.#enforcedDues(waiter.group, waiter.demand);
      enqueue(waiter, slowest(waiter.dues) ?? waiter.dues[0] ?? { bucket: this.#released, cost: waiter.demand });
    }
  }

  admit(stage: Exclude<LimitStage, "quota">, account: CallRecord): Admission {
    const isLogin = account.action.kind === "login";
    if (isLogin && stage !== "general") return ADMITTED;
    const group = isLogin ? "login" : stage;
    const { groups, bounds } = this.#table;
    account.keyBounds = bounds;
    // This equals `groups[group]`, but avoids the slow computed lookup for the two common groups.
    const rules = group === "general" ? groups.general : group === "specific" ? groups.specific : groups[group];
    if (rules.length === 0) return ADMITTED;
    const demand = demandOf(account);
    const dues = duesOf(rules, demand, true);
    const blocker = slowest(dues);
    for (const due of dues) {
      if (!due.rule.isEnforced) this.#report(due, account);
      else if (blocker === undefined) this.#pay(due, account);
    }
    return blocker === undefined ? ADMITTED : this.#holdBack(account, demand, group, blocker);
  }

  /**
   * Charges a response's bytes to the matching token buckets. Returns the milliseconds until all those buckets are out
   * of debt.
   */
  sent(account: CallRecord, bytes: number, watched: KeyRange | undefined, message?: Uint8Array): number {
    const rules = this.#table.groups.bytes;
    if (rules.length === 0 || account.action.kind === "login") return 0;
    const demand = demandOf(account, watched);
    // A response without events may belong to any watch of the stream, even a denied watch, so no prefix is charged.
    if (watched === undefined && account.method === "Watch.Watch") demand.ranges.length = 0;
    const advances = this.#takeAdvances(account);
    let tally: KeyTally | undefined;
    let waitMs = 0;
    for (const { rule, bucket, cost } of duesOf(rules, demand)) {
      let own = bytes;
      if (cost !== demand && bytes > 0) {
        tally ??= this.#tallyOf(account, watched, message);
        own = tally.bytesIn(rule.prefixes);
      }
      if (cost.shape !== undefined && bytes > 0) bucket.noteResponse(cost.shape, own);
      if (rule.isEnforced) {
        bucket.pay(0, own - (advances?.find((advance) => advance.bucket === bucket)?.bytes ?? 0));
        if (own > 0 || bytes === 0) waitMs = Math.max(waitMs, bucket.debtMs);
      }
      // A report-only rule delays nothing, so its debt could grow without bound. Skip the charge if it is in debt.
      else if (bucket.debtMs === 0) bucket.pay(0, own);
      else if (watched !== undefined && own > 0) this.#onLimited(rule, "delayed", account);
    }
    return Math.ceil(waitMs);
  }

  /**
   * Refunds the tokens that a finished call has prepaid. A read gets its estimated bytes back if it sent no data. A
   * login gets its token back unless the credentials were rejected.
   */
  ended(account: CallRecord, status: Status): void {
    const advances = this.#takeAdvances(account);
    if (advances === undefined || FAILED_LOGINS.includes(status.message)) return;
    for (const { bucket, cost, calls, bytes } of advances) {
      if (cost.shape !== undefined) bucket.noteResponse(cost.shape, 0);
      bucket.pay(-calls, -bytes);
    }
  }

  /** Refuses the waiting calls, and delays no more. */
  stop(): void {
    this.#table = new RateTable([], this.#clock);
    for (const waiter of this.#waiters) this.#finish(waiter, statusOf("Stopped"));
  }

  #enforcedDues(group: RateGroup, demand: Demand): Due[] {
    return duesOf(this.#table.groups[group], demand).filter(({ rule }) => rule.isEnforced);
  }

  #tallyOf({ outcome, method }: CallRecord, watched: KeyRange | undefined, message: Uint8Array | undefined): KeyTally {
    const tally = new KeyTally(this.#table.bounds);
    if (outcome !== undefined) tally.addOutcome(outcome);
    else if (message !== undefined && watched !== undefined) tally.add("events", message);
    else if (message !== undefined && method === "KV.RangeStream") tally.add("rangeStream", message);
    return tally;
  }

  #report(due: Due, account: CallRecord): void {
    if (due.bucket.delayMs(due.cost) > 0) this.#onLimited(due.rule, "delayed", account);
    else this.#pay(due, account);
  }

  #pay(due: Due, account: CallRecord): void {
    const { rule, bucket, cost } = due;
    const calls = account.action.kind === "login" ? 1 : 0;
    const bytes = rule.isEnforced ? bucket.advanceFor(cost) : 0;
    bucket.pay(1, cost.writtenBytes + bytes);
    if (calls + bytes === 0) return;
    this.#advances.set(account, [...(this.#advances.get(account) ?? []), { rule, bucket, cost, calls, bytes }]);
  }

  #takeAdvances(account: CallRecord): Advance[] | undefined {
    const advances = this.#advances.get(account);
    if (advances !== undefined) this.#advances.delete(account);
    return advances;
  }

  /**
   * Delays or refuses a call. If the call has reached the `specific` rules, it has already paid the `general` rules.
   * Those tokens are refunded now, and are taken again when the call continues.
   */
  #holdBack(account: CallRecord, demand: Demand, arrivedIn: RateGroup, blocker: Due): Admission {
    if (arrivedIn === "specific") this.#refundGeneral(account, demand);
    const { rule, bucket: queue, cost } = blocker;
    const isFull = this.#waiters.size >= MAX_DELAYED_CALLS || this.#waitingBytes >= MAX_DELAYED_BYTES;
    if (isFull || !queue.hasCapacityFor(cost)) return { kind: "refused", status: this.#refusal(rule, account) };
    const group = arrivedIn === "specific" ? "permitted" : arrivedIn;
    const dues = this.#enforcedDues(group, demand);
    const delay: Delay = { kind: "delayed", cancel: () => this.#forget(waiter), onResume: undefined };
    const waiter: Waiter = { account, demand, group, delay, dues, queue, cost, onTurn: () => this.#move(waiter) };
    this.#waiters.add(waiter);
    this.#waitingBytes += demand.heldBytes;
    this.#delay(waiter, blocker);
    return delay;
  }

  #refundGeneral(account: CallRecord, demand: Demand): void {
    for (const { bucket, bytes } of this.#takeAdvances(account) ?? []) bucket.pay(0, -bytes);
    for (const { bucket, cost } of this.#enforcedDues("general", demand)) bucket.pay(-1, -cost.writtenBytes);
  }

  /**
   * Called when a waiting call is released from a bucket's queue. Charges that bucket, and then either resumes the call
   * or queues it at the next bucket that lacks tokens.
   */
  #move(waiter: Waiter): void {
    const { account, queue } = waiter;
    for (const due of waiter.dues) if (due.bucket === queue) this.#pay(due, account);
    waiter.dues = waiter.dues.filter(({ bucket }) => bucket !== queue);
    const blocker = slowest(waiter.dues);
    if (blocker === undefined) {
      for (const due of waiter.dues) this.#pay(due, account);
      this.#finish(waiter, undefined);
    } else if (blocker.bucket.hasCapacityFor(blocker.cost)) this.#delay(waiter, blocker);
    else this.#finish(waiter, this.#refusal(blocker.rule, account));
  }

  #delay(waiter: Waiter, due: Due): void {
    enqueue(waiter, due);
    this.#onLimited(due.rule, "delayed", waiter.account);
  }

  #refusal(rule: LimitRule, account: CallRecord): Status {
    this.#onLimited(rule, "queue_full", account);
    return queueFull(rule);
  }

  #finish(waiter: Waiter, refusal: Status | undefined): void {
    this.#forget(waiter);
    waiter.delay.onResume?.(refusal);
  }

  #forget(waiter: Waiter): void {
    if (!this.#waiters.delete(waiter)) return;
    this.#waitingBytes -= waiter.demand.heldBytes;
    waiter.queue.remove(waiter);
  }
}

function enqueue(waiter: Waiter, { bucket, cost }: Pick<Due, "bucket" | "cost">): void {
  waiter.queue = bucket;
  waiter.cost = cost;
  bucket.add(waiter);
}

/** Returns the entry whose bucket would delay the call longest, or undefined if no enforced rule delays it. */
function slowest(dues: readonly Due[]): Due | undefined {
  let found: Due | undefined;
  let longestMs = 0;
  for (const due of dues) {
    const delayMs = due.rule.isEnforced ? due.bucket.delayMs(due.cost) : 0;
    if (delayMs <= longestMs) continue;
    found = due;
    longestMs = delayMs;
  }
  return found;
}
