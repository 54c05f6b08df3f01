/**
 * Keeps the recent digests of this replica's state, and compares them with the peers' digests. All replicas take
 * digests at the same indexes, the multiples of `digestEvery`. Comparing snapshots would not work, because replicas
 * take snapshots at different indexes.
 */

import { crc32c } from "@quorate/base";
import { toJson } from "../../json.ts";
import { LIMITS, type Limits } from "../../limits.ts";

/** The checksum of what the machine's `digest` returned after the entry at `index`. */
export type Digest = { readonly index: number; readonly checksum: number };

export function checksumOf(digest: string | Uint8Array): number {
  return crc32c(typeof digest === "string" ? toJson(digest) : digest);
}

export class Digests {
  /** For each peer whose state differs, its first digest that showed that. */
  readonly differences: Map<bigint, Digest> = new Map();
  /** Ordered by index. */
  readonly recent: Digest[] = [];
  readonly #limits: Limits;

  constructor(limits: Limits = LIMITS) {
    this.#limits = limits;
  }

  add(index: number, digest: string | Uint8Array): void {
    const checksum = checksumOf(digest);
    if (this.recent.push({ index, checksum }) > this.#limits.digests) this.recent.shift();
  }

  newestUpTo(applied: number): Digest | undefined {
    return this.recent.findLast(({ index }) => index <= applied);
  }

  /**
   * Compares a peer's digest, and returns true if it shows a new difference. A recorded difference is cleared when the
   * digests agree at the same index or later.
   */
  compare(peer: bigint, { index, checksum }: Digest): boolean {
    const own = this.newestUpTo(index);
    if (own?.index !== index) return false;
    const known = this.differences.get(peer);
    if (own.checksum === checksum) {
      if (known !== undefined && index >= known.index) this.differences.delete(peer);
      return false;
    }
    if (known === undefined) this.differences.set(peer, { index, checksum });
    return known === undefined;
  }
}
