/**
 * Manages leases, their TTLs and their keys. Grants, revocations, checkpoints and attached keys are replicated, and are
 * the same on every member. TTLs count down only on the leader, whose lessor is called the primary.
 *
 * The primary never deletes an expired lease itself. It reports the lease, and the member proposes the revocation
 * through the log. If the lease still exists 3 s later, the primary reports it again, in case the proposal was lost.
 *
 * A new primary cannot know which leases the old primary has renewed. So it gives every lease its full TTL, or the
 * remaining TTL from the last checkpoint, plus one election timeout.
 */
import { assert, type Backend, compareIds } from "@quorate/base";
import { type Budget, endless, type LeaseAttachments, LeaseIndex, Selection, type SortedKeys } from "@quorate/mvcc";
import { decodeLease, encodeLease, type LeaseCheckpoint } from "@quorate/proto";
import { MachineError } from "../errors.ts";
import { finish, type Work } from "../kv/work.ts";
import { leaseKey } from "../schema.ts";
import { type LeaseRecord, newLeaseRecord } from "./lease.ts";
import { LeaseClock } from "./lease-clock.ts";
import { LeaseHeap } from "./lease-heap.ts";

/** The longest TTL, in seconds (etcd's MaxLeaseTTL). */
export const MAX_LEASE_TTL_SECONDS = 9_000_000_000;
/** If an expired lease is still not revoked after this time, `expired` returns it again. */
const OFFER_AGAIN_MS = 3_000;
const MS = 1000;
/** The cost of adding a lease to a sort, or of taking one out. */
const SORT_UNITS = 3;

/** Counters for metrics. The member owns them, so they keep their values when a snapshot replaces the lessor. */
export type LeaseCounts = {
  grantedTotal: number;
  revokedTotal: number;
  /** Renewals that this member handled as the leader. */
  renewedTotal: number;
  /** How often this member, as the leader, has reported a lease as expired. */
  expiredTotal: number;
  /** Effective TTLs of leases that were granted, in seconds. */
  readonly ttlSeconds: { observe(seconds: number): void };
};

export function newLeaseCounts(): LeaseCounts {
  return { grantedTotal: 0, revokedTotal: 0, renewedTotal: 0, expiredTotal: 0, ttlSeconds: { observe() {} } };
}

export type LessorOptions = {
  /** Shorter TTLs are raised to this. */
  readonly minTtlSeconds: number;
  /** If the process pauses, at most this much of the pause counts against TTLs. It is three heartbeat intervals. */
  readonly maxClockStepMs: number;
  /**
   * How often the leader writes the remaining TTLs of long leases to the log. If undefined, it never does, which is
   * etcd's default.
   */
  readonly checkpointIntervalMs: number | undefined;
  /**
   * If true, checkpoints of remaining TTLs are written to the backend whatever the cluster's version is. Must be the
   * same on all members.
   */
  readonly persistsCheckpoints?: boolean;
  readonly counts?: LeaseCounts;
};

/** Returns etcd's minimum lease TTL: one and a half election timeouts, rounded up to whole seconds. */
export function minLeaseTtlSeconds(electionTicks: number, heartbeatMs: number): number {
  return Math.ceil((Math.floor((3 * electionTicks) / 2) * heartbeatMs) / MS);
}

export type Renewal = {
  readonly ttlSeconds: number;
  /**
   * True if the log may contain an older checkpoint of the lease's remaining TTL. The caller should then propose a new
   * checkpoint that restores the full TTL.
   */
  readonly clearsCheckpoint: boolean;
};

export type TimeToLive = { readonly ttlSeconds: number; readonly grantedSeconds: number };

export class Lessor implements LeaseAttachments {
  /**
   * The keys attached to each lease. It is public so that it can be saved to disk, but only the lessor may change it.
   */
  readonly attachments: LeaseIndex;
  readonly #backend: Backend;
  readonly #options: LessorOptions;
  readonly #counts: LeaseCounts;
  readonly #clock: LeaseClock;
  readonly #leases: Map<bigint, LeaseRecord> = new Map<bigint, LeaseRecord>();
  readonly #expiries: LeaseHeap = new LeaseHeap();
  readonly #checkpoints: LeaseHeap = new LeaseHeap();
  #primary = false;

  /** Loads the leases from the backend. Their keys are attached later, while the key-value store is restored. */
  constructor(backend: Backend, options: LessorOptions, attachments: LeaseIndex = new LeaseIndex()) {
    this.attachments = attachments;
    this.#backend = backend;
    this.#options = options;
    this.#counts = options.counts ?? newLeaseCounts();
    this.#clock = new LeaseClock(options.maxClockStepMs);
    backend.range("lease", new Uint8Array(0), undefined, (_key, value) => {
      const { ID, TTL, RemainingTTL } = decodeLease(value);
      this.#leases.set(ID, newLeaseRecord(ID, Math.max(TTL, options.minTtlSeconds), RemainingTTL));
      return true;
    });
  }

  get size(): number {
    return this.#leases.size;
  }

  /** True if this member is the leader. Only then do TTLs count down. */
  get isPrimary(): boolean {
    return this.#primary;
  }

  has(id: bigint): boolean {
    return this.#leases.has(id);
  }

  /**
   * Grants a lease and returns its effective TTL.
   * @param id Must not be 0n. If the client gave no id, the proposing member has chosen one.
   * @throws MachineError `LeaseNotFound` for id 0, `LeaseTTLTooLarge`, `LeaseExist`.
   */
  grant(id: bigint, ttlSeconds: number): number {
    if (id === 0n) throw new MachineError("LeaseNotFound");
    if (ttlSeconds > MAX_LEASE_TTL_SECONDS) throw new MachineError("LeaseTTLTooLarge");
    if (this.#leases.has(id)) throw new MachineError("LeaseExist");
    const lease = newLeaseRecord(id, Math.max(ttlSeconds, this.#options.minTtlSeconds), 0);
    this.#leases.set(id, lease);
    this.#save(lease);
    if (this.#primary) this.#run(lease);
    this.#counts.grantedTotal++;
    this.#counts.ttlSeconds.observe(lease.ttlSeconds);
    return lease.ttlSeconds;
  }

  /**
   * Forgets a lease. Its keys must have been deleted, which detached them.
   * @throws MachineError `LeaseNotFound`.
   */
  remove(id: bigint): void {
    const lease = this.#find(id);
    assert(this.attachments.keysOf(id).size === 0, "the keys of a lease go before it");
    lease.alive = false;
    this.#leases.delete(id);
    this.#backend.delete("lease", leaseKey(id));
    this.#counts.revokedTotal++;
    this.#expiries.sweep(this.#leases.size);
    this.#checkpoints.sweep(this.#leases.size);
  }

  /**
   * The keys of a lease in byte order.
   * @throws MachineError `LeaseNotFound`.
   */
  keysOf(id: bigint): Uint8Array[] {
    return this.attachments.copyKeysOf(this.#find(id).id);
  }

  /**
   * A live view of the keys of a lease, as latin1 strings in byte order.
   * @throws MachineError `LeaseNotFound`.
   */
  attachedTo(id: bigint): SortedKeys {
    return this.attachments.keysOf(this.#find(id).id);
  }

  /** The lease of a key, 0n for none. */
  leaseOf(key: string): bigint {
    return this.attachments.leaseOf(key);
  }

  setLease(key: string, id: bigint): void {
    this.attachments.setLease(key, this.#ifKnown(id));
  }

  setLeaseOfBytes(bytes: Uint8Array, start: number, end: number, id: bigint): void {
    this.attachments.setLeaseOfBytes(bytes, start, end, this.#ifKnown(id));
  }

  /**
   * Applies a checkpoint of a lease's remaining TTL; an unknown lease is ignored.
   * @param persist Also write the checkpoint to the backend. etcd does so from cluster version 3.6 on, and before that
   * only if it is configured to.
   */
  checkpoint({ ID, remainingTTL }: LeaseCheckpoint, persist: boolean): void {
    const lease = this.#leases.get(ID);
    if (lease === undefined) return;
    lease.remainingSeconds = remainingTTL;
    if (remainingTTL === 0) lease.mayBeCheckpointed = false;
    if (persist || this.#options.persistsCheckpoints) this.#save(lease);
  }

  /**
   * Starts the countdown of all leases. Call this when the member becomes the leader.
   * @param extendMs Extra time for every lease, normally one election timeout.
   */
  promote(extendMs: number): void {
    this.#primary = true;
    const interval = this.#options.checkpointIntervalMs;
    const now = this.#clock.nowMs;
    const running = [...this.#leases.values()];
    for (const lease of running) startLease(lease, now + extendMs);
    this.#expiries.refill(running, ({ expiryMs }) => expiryMs);
    const long = interval === undefined ? [] : running.filter(({ ttlSeconds }) => ttlSeconds * MS > interval);
    // Checkpoints are not always persisted, so another member may have a checkpoint that this member lost in a restart.
    // Assume that every long lease has a checkpoint, so that the next renewal resets the checkpoint on all members.
    for (const lease of long) lease.mayBeCheckpointed = true;
    this.#checkpoints.refill(long, () => now + (interval ?? 0));
  }

  /** Stops the countdown of all leases. Call this when the member is no longer the leader. */
  demote(): void {
    this.#primary = false;
    this.#expiries.clear();
    this.#checkpoints.clear();
  }

  /**
   * Advances to the given monotonic time. Returns false if the last call was too long ago. Such a pause does not count
   * in full against TTLs.
   */
  advance(hostMs: number): boolean {
    return this.#clock.advance(hostMs);
  }

  /**
   * Renews a lease on the leader. The caller must have confirmed that this member is still the leader. Returns
   * undefined if the lease does not exist or has expired. An expired lease cannot be renewed, because its revocation
   * may already be proposed.
   */
  renew(id: bigint): Renewal | undefined {
    assert(this.#primary, "only the primary renews");
    const lease = this.#leases.get(id);
    if (lease === undefined || lease.expiryMs <= this.#clock.nowMs) return undefined;
    this.#counts.renewedTotal++;
    // A renewal must reset any checkpoint of the remaining TTL, even if that checkpoint is not applied yet. Otherwise
    // the next leader would use it and shorten the renewed lease.
    const clearsCheckpoint = lease.remainingSeconds > 0 || lease.mayBeCheckpointed;
    lease.mayBeCheckpointed = clearsCheckpoint;
    lease.remainingSeconds = 0;
    // `promote` gives each lease extra time, so a renewal could otherwise move the expiry earlier. The heap would still
    // have the later time, and the lessor would notice the expiry too late.
    lease.expiryMs = Math.max(lease.expiryMs, this.#clock.nowMs + lease.ttlSeconds * MS);
    return { ttlSeconds: lease.ttlSeconds, clearsCheckpoint };
  }

  /**
   * Returns a lease's remaining and granted TTL in seconds, or undefined if it does not exist. Call it only on the
   * leader.
   */
  timeToLive(id: bigint): TimeToLive | undefined {
    assert(this.#primary, "only the primary knows what is left");
    const lease = this.#leases.get(id);
    if (lease === undefined) return undefined;
    const left = Math.floor((lease.expiryMs - this.#clock.nowMs) / MS);
    return { ttlSeconds: Math.max(0, left), grantedSeconds: lease.ttlSeconds };
  }

  /** Returns the ids of all leases. They are sorted by expiry on the leader, and by id on other members. */
  list(): bigint[] {
    return finish(this.listing(endless()));
  }

  /** Like `list`, but yields whenever the budget is used up. It returns the leases that existed when it began. */
  *listing(budget: Budget): Work<bigint[]> {
    const sorted = new Selection(Number.POSITIVE_INFINITY, this.#primary ? byExpiry : byId);
    for (const lease of [...this.#leases.values()]) {
      sorted.add(lease, 0, 0);
      budget.left -= SORT_UNITS;
      if (budget.left <= 0) yield;
    }
    const ids: bigint[] = [];
    for (let next = sorted.next(); next !== undefined; next = sorted.next()) {
      ids.push(next.order.id);
      budget.left -= SORT_UNITS;
      if (budget.left <= 0) yield;
    }
    return ids;
  }

  /** Returns up to `limit` expired leases, to be revoked through the log. It examines at most `2 * limit` leases. */
  expired(limit: number): bigint[] {
    const found: bigint[] = [];
    if (!this.#primary) return found;
    const now = this.#clock.nowMs;
    for (let looks = 2 * limit; looks > 0 && found.length < limit; looks--) {
      const lease = this.#expiries.pop(now);
      if (lease === undefined) break;
      if (!lease.alive) continue;
      const due = Math.max(lease.expiryMs, lease.offeredMs);
      if (due > now) {
        this.#expiries.push(lease, due);
        continue;
      }
      found.push(lease.id);
      this.#counts.expiredTotal++;
      lease.offeredMs = now + OFFER_AGAIN_MS;
      this.#expiries.push(lease, lease.offeredMs);
    }
    return found;
  }

  /** Returns up to `limit` checkpoints to propose. Each records the remaining TTL of a long-lived lease. */
  checkpointsDue(limit: number): LeaseCheckpoint[] {
    const found: LeaseCheckpoint[] = [];
    const interval = this.#options.checkpointIntervalMs;
    if (!this.#primary || interval === undefined) return found;
    const now = this.#clock.nowMs;
    for (let looks = 2 * limit; looks > 0 && found.length < limit; looks--) {
      const lease = this.#checkpoints.pop(now);
      if (lease === undefined) break;
      if (!lease.alive || lease.expiryMs <= now) continue;
      const remainingTTL = Math.ceil((lease.expiryMs - now) / MS);
      // A lease that still has its full TTL, because it was just renewed, needs no checkpoint.
      if (remainingTTL < lease.ttlSeconds) {
        found.push({ ID: lease.id, remainingTTL });
        lease.mayBeCheckpointed = true;
      }
      this.#checkpoints.push(lease, now + interval);
    }
    return found;
  }

  #run(lease: LeaseRecord): void {
    const now = this.#clock.nowMs;
    startLease(lease, now);
    this.#expiries.push(lease, lease.expiryMs);
    const interval = this.#options.checkpointIntervalMs;
    if (interval !== undefined && lease.ttlSeconds * MS > interval) this.#checkpoints.push(lease, now + interval);
  }

  /**
   * Returns `id` if that lease exists, and otherwise 0n. An old row, or a row from a damaged snapshot, may name an
   * unknown lease. As in etcd, the key then has no lease.
   */
  #ifKnown(id: bigint): bigint {
    return id !== 0n && this.#leases.has(id) ? id : 0n;
  }

  #find(id: bigint): LeaseRecord {
    const lease = this.#leases.get(id);
    if (lease === undefined) throw new MachineError("LeaseNotFound");
    return lease;
  }

  #save({ id, ttlSeconds, remainingSeconds }: LeaseRecord): void {
    this.#backend.put("lease", leaseKey(id), encodeLease({ ID: id, TTL: ttlSeconds, RemainingTTL: remainingSeconds }));
  }
}

/** Starts a lease's countdown at `fromMs`, with its checkpointed remaining TTL or otherwise its full TTL. */
function startLease(lease: LeaseRecord, fromMs: number): void {
  const seconds = lease.remainingSeconds > 0 ? lease.remainingSeconds : lease.ttlSeconds;
  lease.expiryMs = fromMs + seconds * MS;
  lease.offeredMs = 0;
  lease.mayBeCheckpointed = lease.remainingSeconds > 0;
}

function byId(a: LeaseRecord, b: LeaseRecord): number {
  return compareIds(a.id, b.id);
}

function byExpiry(a: LeaseRecord, b: LeaseRecord): number {
  return a.expiryMs === b.expiryMs ? byId(a, b) : a.expiryMs < b.expiryMs ? -1 : 1;
}
