/**
 * Finds the granted TTLs of leases. Events have only a lease's id, and a restore must grant the lease again. A put is
 * left without a TTL only if the cluster has said that its lease has ended.
 *
 * A lookup for each put would repeat the cluster's write load, and a late one may find the lease gone. So a lookup
 * starts when the change arrives, and later puts with the same lease share it.
 */
import { crc32c } from "@quorate/base";
import type { Change, ChangeEvent } from "../folder/block.ts";

/** Resolves to undefined if the lease has ended. */
export type GrantedTtl = (lease: bigint) => Promise<number | undefined>;

/** The changes before the first one whose lease could not be looked up, and the reason for that. */
export type WithTtls = { readonly changes: readonly Change[]; readonly error: Error | undefined };

/** Never rejects. */
type Lookup = Promise<number | undefined | Error>;

/** Below the client's limit, which leaves some for probes. The others wait, as many as the unwritten changes have. */
const MAX_IN_FLIGHT = 800;
const MAX_CACHED = 100_000;

export class LeaseTtls {
  readonly #grantedTtl: GrantedTtl;
  /** The lookup of each lease. There are at most `MAX_CACHED`. */
  readonly #cached = new Map<bigint, Lookup>();
  /**
   * A client may grant an id again with another TTL, but the revocation deletes the keys first. So a lease stays cached
   * only while one key, given by its checksum, is known to be attached to it.
   */
  readonly #leaseOfKey = new Map<number, bigint>();
  /** The lookup for each requested put with a lease. It outlasts the lease's entry in `#cached`. */
  readonly #ofEvent = new WeakMap<ChangeEvent, Lookup>();
  /** The last lookup of each of `MAX_IN_FLIGHT` sequences. */
  readonly #lanes: Lookup[] = [];
  /** The number of lookups so far, which selects the next one's sequence in `#lanes`. */
  #started = 0;
  /** The first failure. All lookups that have not been sent by then end with it. */
  #error: Error | undefined;

  constructor(grantedTtl: GrantedTtl) {
    this.#grantedTtl = grantedTtl;
  }

  /** Starts the lookups that a change needs. It must get all changes, in order. */
  request({ events }: Change): void {
    for (const event of events) {
      const [key, lease] = event.type === "put" ? [event.kv.key, event.kv.lease] : [event.key, 0n];
      if (lease === 0n && this.#cached.size === 0) continue;
      const checksum = crc32c(key);
      if (this.#leaseOfKey.get(checksum) !== lease) this.#forget(checksum);
      if (lease !== 0n) this.#ofEvent.set(event, this.#cached.get(lease) ?? this.#start(lease, checksum));
    }
  }

  /** Waits for the lookups of changes that `request` has got. */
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
    // Evicting one at a time would make each search for the oldest entry pass all evicted ones.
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
