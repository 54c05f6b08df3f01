/**
 * Refuses writes that would take a prefix beyond its quota. It checks before the proposal and never on apply, where
 * members with different rules would diverge. This member's writes in flight count as stored; those of others cannot.
 */
import type { Cancel } from "@quorate/base";
import type { RangeUsage, Store } from "@quorate/mvcc";
import type { Account } from "../account/account.ts";
import type { KeyOp } from "../account/action.ts";
import { stopOnDamage } from "../call/checks.ts";
import { type Status, statusOf } from "../call/statuses.ts";
import type { EtcdServer } from "../etcd-server.ts";
import { type Growth, growthOf, keyOfPut } from "./growth.ts";
import type { OnLimited } from "./rates.ts";
import { type LimitRule, overQuota, type Quota } from "./rules.ts";

/** The work of counting in one turn, about a millisecond. */
const SLICE_UNITS = 10_000;

/** What is stored in a range, and what is on its way there. It outlasts a change of the rules. */
type Ledger = { usage: RangeUsage; readonly inFlight: { keys: number; bytes: number } };
type QuotaRule = { readonly rule: LimitRule; readonly quota: Quota; readonly ledger: Ledger };
type Reservation = Growth & { readonly ledger: Ledger };

export class Quotas {
  readonly #server: EtcdServer;
  readonly #onLimited: OnLimited;
  #rules: readonly QuotaRule[] = [];
  /** The store that the ledgers follow. */
  #store: Store | undefined = undefined;
  readonly #reservations = new Map<Account, readonly Reservation[]>();
  /** Reserving calls of locks and campaigns, which stay open after their key is stored. */
  readonly #entering = new Set<Account>();
  #cancelCount: Cancel | undefined = undefined;

  constructor(server: EtcdServer, onLimited: OnLimited) {
    this.#server = server;
    this.#onLimited = onLimited;
  }

  usageOf(name: string): RangeUsage | undefined {
    return this.#rules.find(({ rule }) => rule.name === name)?.ledger.usage;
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
      return { rule, quota, ledger };
    });
    for (const { usage } of unused) store.untrackUsage(usage);
    this.#store = this.#rules.length > 0 ? store : undefined;
    this.#count();
  }

  /** Counts again if a snapshot has replaced the store. */
  followStore(): void {
    if (this.#store === undefined) return;
    const { store } = this.#server.machine.parts;
    if (store === this.#store) return;
    this.#store = store;
    for (const { ledger } of this.#rules) ledger.usage = store.trackUsage(ledger.usage.range, ledger.usage.countsBytes);
    this.#count();
  }

  /** Reserves what a request adds until `release`, or returns its refusal. */
  reserve(account: Account): Status | undefined {
    const { kind, op } = account.action;
    if (this.#rules.length === 0 || kind !== "write" || op === undefined) return undefined;
    this.followStore();
    try {
      return this.#reserve(account, op);
    } catch (error) {
      stopOnDamage(this.#server, error);
      return statusOf("Stopped");
    }
  }

  release(account: Account): void {
    const reservations = this.#reservations.get(account);
    if (reservations === undefined) return;
    this.#reservations.delete(account);
    this.#entering.delete(account);
    for (const reservation of reservations) book(reservation, -1);
  }

  stop(): void {
    this.#cancelCount?.();
    this.#rules = [];
    this.#store = undefined;
  }

  #reserve(account: Account, op: KeyOp): Status | undefined {
    const { store } = this.#server.machine.parts;
    const reservations: Reservation[] = [];
    for (const entry of this.#rules) {
      const { rule, ledger } = entry;
      let growth = growthOf(op, store, ledger.usage, false);
      if (excessOf(entry, growth) !== undefined) {
        this.#releaseEntered(store);
        if (op.op === "txn") growth = growthOf(op, store, ledger.usage, true);
      }
      const excess = excessOf(entry, growth);
      if (excess !== undefined) this.#onLimited(rule, "over_quota", account);
      if (excess !== undefined && rule.isEnforced) return overQuota(rule, excess);
      if (growth.keys > 0 || growth.bytes > 0)
        reservations.push({ ledger, keys: Math.max(0, growth.keys), bytes: Math.max(0, growth.bytes) });
    }
    if (reservations.length === 0) return undefined;
    for (const reservation of reservations) book(reservation, 1);
    this.#reservations.set(account, reservations);
    if (op.op === "put" && !op.range.single) this.#entering.add(account);
    return undefined;
  }

  /** A waiter's key must not count twice. */
  #releaseEntered({ index }: Store): void {
    for (const account of this.#entering) {
      const { op } = account.action;
      if (op?.op === "put" && (index.get(keyOfPut(op))?.version ?? 0) > 0) this.release(account);
    }
  }

  /** Counts one slice now, which is all that a small prefix needs, and the rest in later turns. */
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

/** The maximum that this growth would exceed, as text. */
function excessOf({ quota, ledger: { usage, inFlight } }: QuotaRule, { keys, bytes }: Growth): string | undefined {
  if (keys > 0 && usage.keys + inFlight.keys + keys > quota.maxKeys) return `max-keys ${quota.maxKeys}`;
  if (bytes > 0 && usage.bytes + inFlight.bytes + bytes > quota.maxBytes) return `max-bytes ${quota.maxBytes}`;
  return undefined;
}

function book({ ledger: { inFlight }, keys, bytes }: Reservation, sign: 1 | -1): void {
  inFlight.keys += sign * keys;
  inFlight.bytes += sign * bytes;
}
