/** The last few leases that one client was granted. Some have expired since, which is intended. */
import type { Prng } from "@quorate/base";
import { type LeaseGrantRequest, newLeaseGrantRequest } from "@quorate/proto";
import type { Answer } from "../../history/history.ts";

const MAX_KEPT = 6;
/** More than etcd grants (9,000,000,000 s). */
const TOO_LONG_TTL = 9_000_000_001;
/** The high bits of a lease id are the client's number. */
const ID_BITS = 32n;

export class Leases {
  readonly #clientId: bigint;
  #granted: bigint[] = [];
  #count = 0n;

  constructor(clientId: number) {
    this.#clientId = BigInt(clientId);
  }

  /** Oldest first. */
  get ids(): readonly bigint[] {
    return this.#granted;
  }

  /** An id that no client has requested before. */
  nextId(): bigint {
    this.#count++;
    return (this.#clientId << ID_BITS) | this.#count;
  }

  /** A grant with a server-chosen or a client-chosen id. A few are invalid on purpose. */
  randomGrant(random: Prng, ttl: { readonly min: number; readonly max: number }): LeaseGrantRequest {
    const TTL = random.chance(0.01) ? TOO_LONG_TTL : ttl.min + random.below(ttl.max - ttl.min + 1);
    const dice = random.below(100);
    if (dice < 10) return newLeaseGrantRequest({ TTL });
    if (dice < 13 && this.#granted.length > 0) return newLeaseGrantRequest({ ID: random.pick(this.#granted), TTL });
    const ID = this.nextId();
    return newLeaseGrantRequest({ ID: dice < 16 ? -ID : ID, TTL });
  }

  learn(answer: Answer): void {
    if (answer.kind === "leaseGrant") this.add(answer.response.ID);
  }

  add(id: bigint): void {
    this.#granted.push(id);
    if (this.#granted.length > MAX_KEPT) this.#granted.shift();
  }

  /** Picks a recent lease, or rarely an id that was never granted. */
  pick(random: Prng): bigint | undefined {
    if (random.chance(0.05)) return (this.#clientId << ID_BITS) | 0xffffffffn;
    return this.#granted.length === 0 ? undefined : random.pick(this.#granted);
  }
}
