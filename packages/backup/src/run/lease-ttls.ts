/**
 * Looks up the granted TTLs of leases. A restore must grant each lease again, but watch events carry only the lease's
 * ID. A put with a lease is saved without a TTL only if the cluster reports that the lease has ended.
 *
 * Looking up the lease for every put would send the cluster as many lookups as writes. Postponing the lookup risks that
 * the lease ends first. So the first put with a lease starts a lookup at once, and later puts share the result.
 */
import { crc32c } from "@quorate/base";
import type { Change, ChangeEvent } from "../folder/block.ts";

/** Resolves to undefined if the lease has ended. */
export type GrantedTtl = (lease: bigint) => Promise<number | undefined>;

/** The changes with their TTLs. If a lookup failed, `changes` ends before the affected change, and `error` is set. */
export type WithTtls = { readonly changes: readonly Change[]; readonly error: Error | undefined };

/** The lookup of a lease's TTL. On failure it resolves to the error, so it never rejects. */
type Lookup = Promise<number | undefined | Error>;

/**
 * The limit on concurrent TTL lookups. It is below the client's limit on concurrent calls, so that the backup can still
 * poll the cluster's revision. Further lookups are queued, at most one for each put that is not yet saved.
 */
const MAX_IN_FLIGHT = 800;
const MAX_CACHED = 100_000;

export class LeaseTtls {
  readonly #grantedTtl: GrantedTtl;
  /** Maps lease IDs to their pending or finished TTL lookups. It has at most `MAX_CACHED` entries. */
  readonly #cached = new Map<bigint, Lookup>();
  /**
   * Maps the checksum of a key to the key's lease, for one key of each cached lease.
   *
   * A revoked lease ID can be granted again with another TTL, which would make `#cached` stale. A watch shows a
   * revocation only as the deletion of the lease's keys. So when the tracked key is deleted or detached, its lease is
   * dropped from the cache.
   */
  readonly #leaseOfKey = new Map<number, bigint>();
  /** Maps each put event with a lease to its TTL lookup, even after the lease has been dropped from `#cached`. */
  readonly #ofEvent = new WeakMap<ChangeEvent, Lookup>();
  /** Lookups run in `MAX_IN_FLIGHT` sequential queues. This holds the last lookup of each queue. */
  readonly #lanes: Lookup[] = [];
  /** The number of lookups so far. It assigns lookups to `#lanes` in round-robin order. */
  #started = 0;
  /** The first failure. Lookups that have not been sent yet fail with the same error. */
  #error: Error | undefined;

  constructor(grantedTtl: GrantedTtl) {
    this.#grantedTtl = grantedTtl;
  }

  /** Starts the lookups that a change needs. Call it for every change, in order. */
  request({ events }: Change): void {
    for (const event of events) {
      const [key, lease] = event.type === "put" ? [event.kv.key, event.kv.lease] : [event.key, 0n];
      if (lease === 0n && this.#cached.size === 0) continue;
      const checksum = crc32c(key);
      if (this.#leaseOfKey.get(checksum) !== lease) this.#forget(checksum);
      if (lease !== 0n) this.#ofEvent.set(event, this.#cached.get(lease) ?? this.#start(lease, checksum));
    }
  }

  /** Adds the TTLs to changes that were passed to `request`, waiting for their lookups. */
  async addTo(requested: readonly Change[]): Promise<WithTtls> {
    const changes: Change[] = [];
    for (const change of requested) {
      const events: ChangeEvent[] = [];
      for (const event of change.events) {
        const lookup = this.#ofEvent.get(event);
        const ttl = lookup && (await lookup);
        if (ttl instanceof Error) return { changes, error: ttl };
        events.push(event.type === "put" && ttl !== undefined ? { ...event, ttl } : event);
      }
      changes.push({ ...change, events });
    }
    return { changes, error: undefined };
  }

  #start(lease: bigint, checksum: number): Lookup {
    const lane = this.#started++ % MAX_IN_FLIGHT;
    const lookup = Promise.resolve(this.#lanes[lane]).then(() => this.#error ?? this.#lookUp(lease));
    this.#lanes[lane] = lookup;
    // Clear the whole cache. Evicting single entries is slow, because finding a Map's oldest entry scans deleted slots.
    if (this.#cached.size >= MAX_CACHED) for (const map of [this.#cached, this.#leaseOfKey]) map.clear();
    this.#cached.set(lease, lookup);
    this.#leaseOfKey.set(checksum, lease);
    return lookup;
  }

  #lookUp(lease: bigint): Lookup {
    return this.#grantedTtl(lease).catch((error: Error) => {
      this.#error ??= error;
      return error;
    });
  }

  #forget(checksum: number): void {
    this.#cached.delete(this.#leaseOfKey.get(checksum) ?? 0n);
    this.#leaseOfKey.delete(checksum);
  }
}
