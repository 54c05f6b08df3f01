/**
 * Finds, grants and renews the leases of saved keys that are written again. `core/lease-rules.ts` has the rules. The
 * commands `load` and `backup restore --prefix` use this, and so does the dashboard.
 */
import { hasCode } from "@quorate/base";
import { ClusterService } from "@quorate/proto";
import type { Client } from "./client.ts";
import { differ, type Identity, identityOf } from "./core/endpoints/identity.ts";
import {
  groupOf,
  isReplacement,
  isUnchanged,
  renamedId,
  replacementId,
  restartsTtl,
  type SavedKey,
  type SavedLease,
  UNKNOWN_TTL_SECONDS,
} from "./core/lease-rules.ts";
import { grantLease, randomId } from "./core/session.ts";
import { operationOf } from "./core/task.ts";
import type { Entry } from "./entry.ts";
import { promiseOf } from "./scope.ts";
import { realHost } from "./transport/host.ts";

/** A replacement is renewed after this fraction of its TTL, until all its keys are written. */
const RENEW_SHARE = 1 / 3;
/** The number of concurrent calls. */
const MAX_CALLS = 128;
/** A write is tried at most this many times if one of its leases has ended. */
const MAX_ATTEMPTS = 5;

/** The lease for one key. An unchanged key already has that lease and its value, so it need not be written. */
export type LeaseChoice = { readonly lease: bigint | undefined; readonly isUnchanged: boolean };

/** The number of leases that are replaced, and the old IDs of those among them whose TTL is unknown. */
type Replacements = { readonly count: number; readonly unknownTtls: readonly bigint[] };

/** The keys that shared a lease. */
type Group = {
  readonly saved: SavedLease;
  /** The number of expected keys that are still to be written. */
  pending: number;
  /** The granted TTL of the cluster's lease with the old ID. It is 0 if there is none, and at first undefined. */
  oldTtl?: number | undefined;
  replacement?: bigint | undefined;
  /** When the replacement must be renewed. */
  dueMs: number;
};

type Options = { readonly unknownTtl?: number | undefined; readonly now?: () => number };

const NO_LEASE: LeaseChoice = { lease: undefined, isUnchanged: false };

export class RestoredLeases {
  /** The number of leases that ended while their keys were being written. */
  lost = 0;
  readonly #db: Client;
  readonly #unknownTtl: number;
  readonly #now: () => number;
  readonly #groups = new Map<string, Group>();
  /** The groups for which this object has granted a replacement. */
  readonly #replaced = new Set<Group>();
  /** The groups that have a replacement and unwritten keys, and a time before which none of them is due. */
  readonly #renewed = new Set<Group>();
  #nextRenewalMs = Number.POSITIVE_INFINITY;
  #history: Promise<Identity> | undefined;

  constructor(db: Client, { unknownTtl = UNKNOWN_TTL_SECONDS, now = realHost.now }: Options = {}) {
    this.#db = db;
    this.#unknownTtl = unknownTtl;
    this.#now = now;
  }

  /** The replacements that have been granted so far. */
  get replacements(): Replacements {
    return describe([...this.#replaced]);
  }

  /**
   * Announces a key that will be written. A replacement is kept alive until all its announced keys are written. Without
   * an announcement, it is renewed only when another of its keys is written.
   */
  expect(saved: SavedLease | undefined): void {
    if (saved !== undefined) this.#group(saved).pending++;
  }

  /** Records the lease that a key has in the cluster. If an earlier run has granted that lease, it is used again. */
  notice(saved: SavedLease, current: bigint | undefined): void {
    if (current !== undefined && isReplacement(saved, current)) this.#group(saved).replacement ??= current;
  }

  /** Predicts the replacements for the announced keys. It writes nothing. */
  async plan(): Promise<Replacements> {
    const groups = [...this.#groups.values()].filter(({ pending, replacement }) => pending > 0 && !replacement);
    await inBatches(groups, (group) => this.#lookUp(group));
    const areOwn = await inBatches(groups, ({ saved }) => this.#isThisHistory(saved));
    return describe(groups.filter(({ oldTtl }, i) => !(oldTtl && areOwn[i])));
  }

  /** Chooses a lease for each key, and calls `write`. If one of these leases has ended, it does both again. */
  async attach<T>(keys: readonly SavedKey[], write: (choices: readonly LeaseChoice[]) => Promise<T>): Promise<T> {
    const groups = keys.flatMap(({ lease }) => (lease === undefined ? [] : [this.#group(lease)]));
    const distinct = [...new Set(groups)];
    for (let attempt = 1; ; attempt++) {
      try {
        const result = await write(await this.#choose(keys, distinct));
        for (const group of groups) if (--group.pending <= 0) this.#renewed.delete(group);
        return result;
      } catch (error) {
        if (!hasCode(error, "LeaseNotFound") || attempt === MAX_ATTEMPTS) throw error;
        await inBatches(distinct, (group) => this.#forgetEnded(group));
      }
    }
  }

  async #choose(keys: readonly SavedKey[], groups: readonly Group[]): Promise<LeaseChoice[]> {
    const leased = keys.filter(({ lease }) => lease !== undefined);
    const [entries] = await Promise.all([this.#read(leased), inBatches(groups, (group) => this.#lookUp(group))]);
    const existing = new Map<SavedKey, LeaseChoice | undefined>();
    await inBatches([...leased.entries()], async ([i, key]) =>
      existing.set(key, await this.#existing(key, entries[i])),
    );
    const needy = new Set(leased.filter((key) => !existing.get(key)).map(({ lease }) => this.#group(lease!)));
    await this.#renewDue(needy);
    await inBatches([...needy], (group) => this.#grant(group));
    return keys.map((key) => {
      if (key.lease === undefined) return NO_LEASE;
      return existing.get(key) ?? { lease: this.#group(key.lease).replacement, isUnchanged: false };
    });
  }

  /** Returns the existing lease that a key keeps or joins, or undefined if it gets the replacement. */
  async #existing({ key, value, lease }: SavedKey, current: Entry | undefined): Promise<LeaseChoice | undefined> {
    const saved = lease!;
    if (saved.id !== undefined) this.notice(saved, current?.lease);
    if (isUnchanged(current, value, true) && !(await this.#restartsTtl(saved, current!.lease!)))
      return { lease: current!.lease, isUnchanged: true };
    if (!this.#group(saved).oldTtl) return undefined;
    const isOwn = current?.lease === saved.id || (await this.#isThisHistory(saved)) || (await this.#had(key, saved));
    return isOwn ? { lease: saved.id, isUnchanged: false } : undefined;
  }

  async #restartsTtl({ id, ttl }: SavedLease, current: bigint): Promise<boolean> {
    return id === undefined && restartsTtl(ttl!, await this.#grantedTtl(current));
  }

  async #isThisHistory({ history }: SavedLease): Promise<boolean> {
    if (history === undefined) return false;
    this.#history ??= askHistory(this.#db);
    return !differ(history, await this.#history);
  }

  /** Whether the cluster's own old revisions show that the key had the lease. */
  async #had(key: Uint8Array, { id, revision }: SavedLease): Promise<boolean> {
    if (revision === undefined) return false;
    try {
      return (await this.#db.get(key, { revision }))?.lease === id;
    } catch (error) {
      if (["Compacted", "FutureRevision", "PermissionDenied"].some((code) => hasCode(error, code))) return false;
      throw error;
    }
  }

  /** Reads the current state of keys. A key that the user may only write counts as missing. */
  async #read(keys: readonly SavedKey[]): Promise<(Entry | undefined)[]> {
    if (keys.length === 0) return [];
    try {
      return await this.#db.getMany(keys.map(({ key }) => key));
    } catch (error) {
      if (!hasCode(error, "PermissionDenied")) throw error;
      return keys.length === 1 ? [undefined] : (await inBatches(keys, (key) => this.#read([key]))).flat();
    }
  }

  async #lookUp(group: Group): Promise<void> {
    if (group.oldTtl !== undefined) return;
    const earlier = renamedId(group.saved);
    if (await this.#grantedTtl(earlier)) group.replacement = earlier;
    group.oldTtl = await this.#grantedTtl(group.saved.id);
  }

  /** Resolves to 0 if there is no such lease. */
  async #grantedTtl(lease: bigint | undefined): Promise<number> {
    return lease === undefined ? 0 : ((await this.#db.leases.get(lease))?.grantedTtl ?? 0);
  }

  async #grant(group: Group): Promise<void> {
    if (group.replacement !== undefined) return;
    const id = renamedId(group.saved) ?? replacementId(group.saved, randomId(realHost));
    const sentMs = this.#now();
    const task = grantLease(this.#db.core, ttlOf(group) ?? this.#unknownTtl, undefined, id);
    const { ttl } = await promiseOf(operationOf(task));
    group.replacement = id;
    this.#replaced.add(group);
    this.#schedule(group, sentMs, ttl);
  }

  /** Renews the replacements that are due, among those of `needed` and those that have unwritten keys. */
  async #renewDue(needed: ReadonlySet<Group>): Promise<void> {
    const nowMs = this.#now();
    const candidates = nowMs < this.#nextRenewalMs ? needed : needed.union(this.#renewed);
    const due = [...candidates].filter(({ replacement, dueMs }) => replacement !== undefined && dueMs <= nowMs);
    await inBatches(due, async (group) => {
      try {
        this.#schedule(group, nowMs, (await this.#db.leases.renew(group.replacement!)).ttl);
      } catch (error) {
        if (!hasCode(error, "LeaseNotFound")) throw error;
        this.#dropReplacement(group);
      }
    });
    if (candidates !== needed)
      this.#nextRenewalMs = [...this.#renewed].reduce((ms, { dueMs }) => Math.min(ms, dueMs), Number.POSITIVE_INFINITY);
  }

  #schedule(group: Group, renewedMs: number, ttl: number): void {
    group.dueMs = renewedMs + RENEW_SHARE * 1000 * ttl;
    this.#renewed.add(group);
    this.#nextRenewalMs = Math.min(this.#nextRenewalMs, group.dueMs);
  }

  /** Forgets the group's leases that have expired or were revoked, so that its next keys get a new replacement. */
  async #forgetEnded(group: Group): Promise<void> {
    if (group.oldTtl && !(await this.#grantedTtl(group.saved.id))) {
      group.oldTtl = 0;
      this.lost++;
    }
    if (group.replacement !== undefined && !(await this.#grantedTtl(group.replacement))) this.#dropReplacement(group);
  }

  #dropReplacement(group: Group): void {
    group.replacement = undefined;
    this.#renewed.delete(group);
    this.lost++;
  }

  #group(saved: SavedLease): Group {
    const name = groupOf(saved);
    const group = this.#groups.get(name) ?? { saved, pending: 0, dueMs: Number.NEGATIVE_INFINITY };
    this.#groups.set(name, group);
    return group;
  }
}

/** Asks a member for its cluster ID and history ID. The client's probes have no token, so they may not learn both. */
export async function askHistory(db: Client): Promise<Identity> {
  return identityOf(await db.call(ClusterService.memberList, { linearizable: false, history: { knownId: 0n } }));
}

function ttlOf({ saved, oldTtl }: Group): number | undefined {
  return saved.ttl ?? (oldTtl || undefined);
}

function describe(groups: readonly Group[]): Replacements {
  const unknown = groups.filter((group) => ttlOf(group) === undefined);
  return { count: groups.length, unknownTtls: unknown.map(({ saved }) => saved.id!) };
}

async function inBatches<T, R>(items: readonly T[], call: (item: T) => Promise<R>): Promise<R[]> {
  const results: R[] = [];
  for (let at = 0; at < items.length; at += MAX_CALLS)
    results.push(...(await Promise.all(items.slice(at, at + MAX_CALLS).map(call))));
  return results;
}
