/**
 * Maps each lease of a backup to the lease that its restored keys get in the cluster. A lease that still exists is
 * kept. A lease that has ended gets a replacement with a new ID. If the old ID were reused, its owner could renew the
 * lease, and believe that it still holds its locks.
 */
import type { Client } from "@quorate/client";
import { hasCode } from "../../ctl/failure.ts";
import type { Step } from "./node-plan.ts";
import type { KeyRecord } from "./node-spool.ts";

/** A replacement lease is renewed after this fraction of its TTL, until all its keys are written. */
const RENEW_SHARE = 1 / 3;
/** The number of concurrent lease calls. */
const MAX_CALLS = 128;

type Group = {
  /** The number of this lease's keys that are still to be written. */
  pending: number;
  /**
   * A lease in the cluster that may serve as the replacement. A key of this group is already attached to that lease,
   * which suggests that an earlier, interrupted restore granted it.
   */
  candidate: bigint | undefined;
  /** The lease in the cluster that the keys are written with. Undefined if a new lease must be granted. */
  target: bigint | undefined;
};

export class PrefixLeases {
  /** The number of unchanged keys whose lease in the cluster differs from their lease in the backup. */
  movedKeys = 0;
  /** Leases that ended while their keys were being written. */
  lost = 0;
  readonly #db: Client;
  readonly #ttlOf: (lease: bigint) => number;
  readonly #now: () => number;
  /** The keys of one lease form a group. The map is keyed by the lease's ID in the backup. */
  readonly #groups = new Map<bigint, Group>();
  /** The next renewal time of each replacement lease that has unwritten keys, keyed by the lease ID in the backup. */
  readonly #renewalsMs = new Map<bigint, number>();
  #nextRenewalMs = Number.POSITIVE_INFINITY;

  constructor(db: Client, ttlOf: (lease: bigint) => number, now: () => number = () => performance.now()) {
    this.#now = now;
    this.#db = db;
    this.#ttlOf = ttlOf;
  }

  /** Records the planned action for one key. Call it for every key before `plan`. */
  add({ action, lease, currentLease }: Step): void {
    if (lease === 0n || action === "keep") return;
    const group = this.#groups.get(lease) ?? { pending: 0, candidate: undefined, target: undefined };
    this.#groups.set(lease, group);
    if (action !== "unchanged") group.pending++;
    else if (currentLease !== lease) {
      this.movedKeys++;
      group.candidate ??= currentLease;
    }
  }

  /** Looks up the leases of the keys to write, and returns the leases that need a replacement. It writes nothing. */
  async plan(): Promise<bigint[]> {
    const needed = [...this.#groups.keys()].filter((lease) => this.#group(lease).pending > 0);
    const taken = new Set<bigint>();
    await inBatches(needed, async (lease) => {
      const group = this.#group(lease);
      if (await this.#db.leases.get(lease)) group.target = lease;
      else if (group.candidate !== undefined) await this.#adopt(lease, group.candidate, taken);
    });
    return needed.filter((lease) => this.#group(lease).target === undefined);
  }

  /** Grants or renews the leases of a batch. Returns a function that maps backup lease IDs to cluster lease IDs. */
  async prepare(batch: readonly KeyRecord[]): Promise<(lease: bigint) => bigint | undefined> {
    await this.#renewDue();
    await inBatches(leasesOf(batch), async (lease) => {
      const group = this.#group(lease);
      if (group.target !== undefined) return;
      const sentMs = this.#now();
      group.target = (await this.#db.leases.grant(this.#ttlOf(lease))).lease;
      this.#schedule(lease, sentMs);
    });
    return (lease) => this.#groups.get(lease)?.target;
  }

  /** Forgets the batch's leases that have expired or were revoked, so that the next `prepare` grants new leases. */
  async dropEnded(batch: readonly KeyRecord[]): Promise<void> {
    await inBatches(leasesOf(batch), async (lease) => {
      const { target } = this.#group(lease);
      if (target !== undefined && (await this.#db.leases.get(target)) === undefined) this.#drop(lease);
    });
  }

  /** Records that a key was written or skipped. After a lease's last key, that lease is no longer renewed. */
  done({ lease }: KeyRecord): void {
    if (lease !== 0n && --this.#group(lease).pending === 0) this.#renewalsMs.delete(lease);
  }

  /**
   * Reuses `candidate`, which exists in the cluster, as the replacement for `lease`, which has ended. Does nothing if
   * their TTLs differ, or if `candidate` is already in use for another lease of the backup.
   */
  async #adopt(lease: bigint, candidate: bigint, taken: Set<bigint>): Promise<void> {
    const ttl = (await this.#db.leases.get(candidate))?.grantedTtl;
    if (ttl !== this.#ttlOf(lease) || taken.has(candidate) || this.#groups.has(candidate)) return;
    taken.add(candidate);
    this.#group(lease).target = candidate;
    this.#schedule(lease, Number.NEGATIVE_INFINITY);
  }

  async #renewDue(): Promise<void> {
    const nowMs = this.#now();
    if (nowMs < this.#nextRenewalMs) return;
    this.#nextRenewalMs = Number.POSITIVE_INFINITY;
    const due: bigint[] = [];
    for (const [lease, dueMs] of this.#renewalsMs) {
      if (dueMs <= nowMs) due.push(lease);
      else this.#nextRenewalMs = Math.min(this.#nextRenewalMs, dueMs);
    }
    await inBatches(due, async (lease) => {
      try {
        await this.#db.leases.renew(this.#group(lease).target!);
        this.#schedule(lease, nowMs);
      } catch (error) {
        if (!hasCode(error, "LeaseNotFound")) throw error;
        this.#drop(lease);
      }
    });
  }

  #schedule(lease: bigint, renewedMs: number): void {
    const dueMs = renewedMs + RENEW_SHARE * 1000 * this.#ttlOf(lease);
    this.#renewalsMs.set(lease, dueMs);
    this.#nextRenewalMs = Math.min(this.#nextRenewalMs, dueMs);
  }

  #drop(lease: bigint): void {
    this.#group(lease).target = undefined;
    this.#renewalsMs.delete(lease);
    this.lost++;
  }

  #group(lease: bigint): Group {
    return this.#groups.get(lease)!;
  }
}

function leasesOf(batch: readonly KeyRecord[]): bigint[] {
  return [...new Set(batch.flatMap(({ lease }) => lease || []))];
}

async function inBatches(leases: readonly bigint[], call: (lease: bigint) => Promise<void>): Promise<void> {
  for (let at = 0; at < leases.length; at += MAX_CALLS) await Promise.all(leases.slice(at, at + MAX_CALLS).map(call));
}
