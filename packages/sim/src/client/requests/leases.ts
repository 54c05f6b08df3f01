/** Leases that one client was granted, a few of the last ones: some have expired since, which is as it should be. */
import type { Prng } from "@quorate/base";
import { type LeaseGrantRequest, newLeaseGrantRequest } from "@quorate/proto";
import type { Answer } from "../../history/history.ts";

const MAX_KEPT = 6;
/** More than etcd grants (9,000,000,000 s). */
const TOO_LONG_TTL = 9_000_000_001;
/** Ids of one client begin with its number. */
const ID_BITS = 32n;

export class Leases {
  readonly #home: bigint;
  #granted: bigint[] = [];
  #count = 0n;

  constructor(home: number) {
    this.#home = BigInt(home);
  }

  /** The last ones that were granted, oldest first. */
  get ids(): readonly bigint[] {
    return this.#granted;
  }

  /** An id that no client has asked for. */
  nextId(): bigint {
    this.#count++;
    return (this.#home << ID_BITS) | this.#count;
  }

  /** A request for a lease, with an id of the server's choice or of ours, seldom one that is refused. */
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

  /** A lease to work with: seldom one of which nobody has heard. */
  pick(random: Prng): bigint | undefined {
    if (random.chance(0.05)) return (this.#home << ID_BITS) | 0xffffffffn;
    return this.#granted.length === 0 ? undefined : random.pick(this.#granted);
  }
}
