/** Finds the granted TTLs of leases. Events have only a lease's id, and a restore must grant the lease again. */
import type { Client } from "@quorate/client";
import type { Change, ChangeEvent } from "../folder/block.ts";

/** Beyond this, a lease is not looked up, so that a burst of leases does not overload the cluster. */
const MAX_PENDING = 5_000;
const MAX_CACHED = 100_000;

export class LeaseTtls {
  readonly #client: Client;
  readonly #pending = new Map<bigint, Promise<void>>();
  /** Undefined for a lease that has ended. */
  readonly #known = new Map<bigint, number | undefined>();

  constructor(client: Client) {
    this.#client = client;
  }

  /** Starts to look up a lease, unless that has been done. */
  request(lease: bigint): void {
    if (this.#known.has(lease) || this.#pending.has(lease) || this.#pending.size >= MAX_PENDING) return;
    const lookUp = this.#client.leases
      .get(lease)
      .then((info) => void this.#known.set(lease, info?.grantedTtl))
      // The next put with this lease tries again.
      .catch(() => {})
      .finally(() => this.#pending.delete(lease));
    this.#pending.set(lease, lookUp);
  }

  /** The changes with the TTLs that are known within `limitMs`. */
  async addTo(changes: readonly Change[], limitMs: number): Promise<readonly Change[]> {
    if (this.#pending.size > 0) {
      let timer: ReturnType<typeof setTimeout> | undefined;
      const limit = new Promise((resolve) => {
        timer = setTimeout(resolve, limitMs);
      });
      await Promise.race([Promise.all(this.#pending.values()), limit]);
      clearTimeout(timer);
    }
    if (this.#known.size === 0) return changes;
    const withTtl = (event: ChangeEvent): ChangeEvent =>
      event.type === "put" && event.kv.lease !== 0n ? { ...event, ttl: this.#known.get(event.kv.lease) } : event;
    const result = changes.map((change) => ({ ...change, events: change.events.map(withTtl) }));
    for (const lease of this.#known.keys()) {
      if (this.#known.size <= MAX_CACHED) break;
      this.#known.delete(lease);
    }
    return result;
  }
}
