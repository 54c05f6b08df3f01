/**
 * Refuses writes that would take a prefix beyond its quota. The check runs before the write is proposed. It cannot run
 * when the write is applied, because members with different rules would then diverge.
 *
 * The check counts this member's writes in flight as if they were already stored. It cannot see the writes in flight on
 * other members. A write that fails the check waits (quota-waits.ts), and then gets a second, more exact check.
 */
import type { Cancel } from "@quorate/base";
import type { RangeUsage, Store } from "@quorate/mvcc";
import { stopOnDamage } from "../call/checks.ts";
import { type Status, statusOf } from "../call/statuses.ts";
import type { CallRecord } from "../call-record/account.ts";
import { type KeyOp, rangeOfPut } from "../call-record/action.ts";
import { ADMITTED, type Admission } from "../call-record/ports.ts";
import type { EtcdServer } from "../etcd-server.ts";
import { type Growth, growthOf, hasDeletion, JointGrowth, leastOf, sumOf, writesTo } from "./growth.ts";
import { type QuotaWaiter, QuotaWaits } from "./quota-waits.ts";
import type { OnLimited } from "./rates.ts";
import { type LimitRule, overQuota, type Quota } from "./rules.ts";
import { appended } from "./short-lists.ts";

/** The budget for counting a prefix's usage in one turn: about a millisecond. */
const SLICE_UNITS = 10_000;

/**
 * The stored usage of a range, and the growth that writes in flight have reserved. It survives a reload of the rules.
 */
type Ledger = { usage: RangeUsage; readonly inFlight: { keys: number; bytes: number } };
type QuotaRule = { readonly rule: LimitRule; readonly quota: Quota; readonly ledger: Ledger; matched: number };
type Reservation = Growth & { readonly ledger: Ledger };
/** A write in flight. A write that can only free space has no reservations, but later writes still wait for it. */
type InFlight = { readonly serial: number; readonly reservations: readonly Reservation[] };
type Excess = { readonly rule: LimitRule; readonly maximum: string };
/**
 * Caches the combined growth of the writes in flight, for each quota. The cache is valid only while one group of
 * waiting writes is checked.
 */
type Joints = Map<Ledger, JointGrowth>;

export class Quotas {
  readonly #server: EtcdServer;
  readonly #onLimited: OnLimited;
  #rules: readonly QuotaRule[] = [];
  /** The store in which quota usage is being counted, or undefined if there are no quotas. */
  #store: Store | undefined = undefined;
  /** The writes that were admitted and have not finished, oldest first. */
  readonly #inFlight = new Map<CallRecord, InFlight>();
  #serial = 0;
  readonly #waits: QuotaWaits;
  /**
   * The Lock and Campaign calls that have reserved quota. Unlike other writes, they stay open after their key is
   * stored.
   */
  readonly #entering = new Set<CallRecord>();
  #cancelCount: Cancel | undefined = undefined;

  constructor(server: EtcdServer, onLimited: OnLimited) {
    this.#server = server;
    this.#onLimited = onLimited;
    this.#waits = new QuotaWaits(server, {
      oldestInFlight: () => this.#oldestInFlight(),
      decide: (waiters) => this.#decide(waiters),
    });
  }

  /** Returns undefined if the rule has no quota. */
  statsOf(name: string): { readonly usage: RangeUsage; readonly matched: number } | undefined {
    const entry = this.#rules.find(({ rule }) => rule.name === name);
    return entry && { usage: entry.ledger.usage, matched: entry.matched };
  }

  setRules(rules: readonly LimitRule[]): void {
    this.followStore();
    const { store } = this.#server.machine.parts;
    const unused = new Set(this.#rules.map(({ ledger }) => ledger));
    this.#rules = rules.flatMap((rule) => {
      const { quota } = rule;
      if (quota === undefined) return [];
      const { range } = quota;
      const countsBytes = Number.isFinite(quota.maxBytes);
      const kept = [...unused].find(
        ({ usage }) => usage.range.from === range.from && usage.countsBytes === countsBytes,
      );
      const ledger = kept ?? { usage: store.trackUsage(range, countsBytes), inFlight: { keys: 0, bytes: 0 } };
      unused.delete(ledger);
      return { rule, quota, ledger, matched: this.statsOf(rule.name)?.matched ?? 0 };
    });
    for (const { usage } of unused) store.untrackUsage(usage);
    this.#store = this.#rules.length > 0 ? store : undefined;
    this.#waits.keepOnly(new Set(this.#rules.flatMap(({ rule }) => (rule.isEnforced ? rule.name : []))));
    this.#count();
  }

  /** Recounts the usage of all quotas if a snapshot has replaced the store. */
  followStore(): void {
    if (this.#store === undefined) return;
    const { store } = this.#server.machine.parts;
    if (store === this.#store) return;
    this.#store = store;
    for (const { ledger } of this.#rules) ledger.usage = store.trackUsage(ledger.usage.range, ledger.usage.countsBytes);
    this.#count();
  }

  /** Checks a write against the quotas. If it is admitted, its growth stays reserved until `release`. */
  admit(account: CallRecord): Admission {
    const { kind, op, isExempt } = account.action;
    if (this.#rules.length === 0 || kind !== "write") return ADMITTED;
    if (isExempt) this.#inFlight.set(account, { serial: ++this.#serial, reservations: [] });
    if (isExempt || op === undefined) return ADMITTED;
    const rules = this.#rulesFor(op);
    if (rules.length === 0) return ADMITTED;
    for (const entry of rules) entry.matched++;
    try {
      const excess = this.#reserve(account, op, rules, undefined);
      if (excess === undefined) return ADMITTED;
      const delay = this.#waits.add(account, excess.rule.name, ++this.#serial);
      return delay ?? { kind: "refused", status: this.#refusal(account, excess) };
    } catch (error) {
      return { kind: "refused", status: this.#damaged(error) };
    }
  }

  release(account: CallRecord): void {
    const write = this.#inFlight.get(account);
    if (write === undefined) return;
    this.#inFlight.delete(account);
    this.#entering.delete(account);
    for (const reservation of write.reservations) book(reservation, -1);
    this.#waits.wake();
  }

  stop(): void {
    this.#cancelCount?.();
    this.#rules = [];
    this.#store = undefined;
    this.#waits.stop();
  }

  #rulesFor(op: KeyOp): QuotaRule[] {
    let rules: QuotaRule[] | undefined;
    for (const entry of this.#rules) if (writesTo(entry.quota.range, op)) rules = appended(rules, entry);
    return rules ?? [];
  }

  /**
   * Returns the serial number of the oldest write in flight. It skips locks and campaigns, which may stay open forever.
   */
  #oldestInFlight(): number {
    for (const [account, { serial }] of this.#inFlight) if (!this.#entering.has(account)) return serial;
    return Number.POSITIVE_INFINITY;
  }

  /** Decides all waiting writes before resuming any, because a resumed call can change the writes in flight. */
  #decide(waiters: readonly QuotaWaiter[]): void {
    const joints: Joints = new Map();
    const refusals = waiters.map(({ account }) => {
      const op = account.action.op!;
      try {
        const excess = this.#reserve(account, op, this.#rulesFor(op), joints);
        return excess && this.#refusal(account, excess);
      } catch (error) {
        return this.#damaged(error);
      }
    });
    for (const [i, { delay }] of waiters.entries()) delay.onResume?.(refusals[i]);
  }

  /**
   * Reserves quota for the keys and bytes that a write adds, or returns the quota that the write exceeds.
   * @param joints set only for the second check, after the write has waited.
   */
  #reserve(
    account: CallRecord,
    op: KeyOp,
    rules: readonly QuotaRule[],
    joints: Joints | undefined,
  ): Excess | undefined {
    this.followStore();
    let reservations: Reservation[] = [];
    let mayFree = hasDeletion(op);
    for (const entry of rules) {
      const { rule, ledger } = entry;
      const growth = this.#growthOf(op, entry);
      let maximum = excessOf(entry, growth, growth);
      // The growth of the writes in flight is only an estimate. An enforced rule can use the estimate, because it
      // delays this write and checks again. A report-only rule cannot delay the write, so it ignores the estimate.
      if (rule.isEnforced) maximum ??= this.#excessInFlight(op, entry, growth, joints);
      if (maximum !== undefined && rule.isEnforced) return { rule, maximum };
      if (maximum !== undefined && joints === undefined) this.#onLimited(rule, "over_quota", account);
      const keys = Math.max(0, growth.keys);
      const bytes = Math.max(0, growth.bytes);
      if (keys > 0 || bytes > 0) reservations = appended(reservations, { ledger, keys, bytes });
      mayFree ||= growth.bytes < 0;
    }
    if (reservations.length === 0 && !mayFree) return undefined;
    for (const reservation of reservations) {
      book(reservation, 1);
      joints?.get(reservation.ledger)?.add(op);
    }
    this.#inFlight.set(account, { serial: ++this.#serial, reservations });
    if (op.op === "put" && !op.range.single) this.#entering.add(account);
    return undefined;
  }

  /**
   * Returns how much a write adds to a quota's prefix. A transaction's deletions may free space, but measuring that
   * space takes a scan. So deletions are counted only if the write would not fit without them.
   */
  #growthOf(op: KeyOp, entry: QuotaRule): Growth {
    const { store } = this.#server.machine.parts;
    const { usage, inFlight } = entry.ledger;
    const growth = growthOf(op, store, usage, false);
    if (excessOf(entry, growth, sumOf(inFlight, growth)) === undefined) return growth;
    this.#releaseEntered(store);
    return op.op === "txn" ? growthOf(op, store, usage, true) : growth;
  }

  /**
   * Checks whether this write and the writes in flight fit the quota together. Returns the exceeded maximum if they do
   * not. The check uses the smaller of two upper bounds on their growth. One bound is the sum of their reservations.
   * The other is `JointGrowth`, which counts each key only once.
   */
  #excessInFlight(op: KeyOp, entry: QuotaRule, growth: Growth, joints: Joints | undefined): string | undefined {
    const { ledger } = entry;
    const sum = sumOf(ledger.inFlight, growth);
    const maximum = excessOf(entry, growth, sum);
    if (maximum === undefined || joints === undefined) return maximum;
    const joint = joints.getOrInsertComputed(ledger, () => this.#jointGrowthOf(ledger));
    return excessOf(entry, growth, leastOf(sum, joint.with(op, growth)));
  }

  #jointGrowthOf(ledger: Ledger): JointGrowth {
    const joint = new JointGrowth(this.#server.machine.parts.store, ledger.usage);
    for (const [{ action }, { reservations }] of this.#inFlight)
      if (reservations.some((reservation) => reservation.ledger === ledger)) joint.add(action.op!);
    return joint;
  }

  #refusal(account: CallRecord, { rule, maximum }: Excess): Status {
    this.#onLimited(rule, "over_quota", account);
    return overQuota(rule, maximum);
  }

  #damaged(error: unknown): Status {
    stopOnDamage(this.#server, error);
    return statusOf("Stopped");
  }

  /** Releases the reservations of locks and campaigns whose keys are stored by now, so that no key counts twice. */
  #releaseEntered({ index }: Store): void {
    for (const account of this.#entering) {
      const { op } = account.action;
      if (op?.op === "put" && (index.get(rangeOfPut(op).from)?.version ?? 0) > 0) this.release(account);
    }
  }

  /** Counts the keys and bytes under each quota's prefix. Large prefixes take several turns of the event loop. */
  #count(): void {
    this.#cancelCount?.();
    const budget = { left: this.#server.limits.readPace?.sliceUnits ?? SLICE_UNITS };
    try {
      if (this.#rules.every(({ ledger }) => ledger.usage.step(budget))) return;
    } catch (error) {
      this.stop();
      return stopOnDamage(this.#server, error);
    }
    this.#cancelCount = this.#server.timers.nextTurn(() => {
      if (this.#store === this.#server.machine.parts.store) this.#count();
      else this.followStore();
    });
  }
}

/**
 * Returns the maximum that a write would exceed, as text.
 * @param total the write's growth plus the growth of the other writes in flight.
 */
function excessOf({ quota, ledger: { usage } }: QuotaRule, growth: Growth, total: Growth): string | undefined {
  if (growth.keys > 0 && usage.keys + total.keys > quota.maxKeys) return `max-keys ${quota.maxKeys}`;
  if (growth.bytes > 0 && usage.bytes + total.bytes > quota.maxBytes) return `max-bytes ${quota.maxBytes}`;
  return undefined;
}

function book({ ledger: { inFlight }, keys, bytes }: Reservation, sign: 1 | -1): void {
  inFlight.keys += sign * keys;
  inFlight.bytes += sign * bytes;
}
