/**
 * The recent digests of this replica's state, and their comparison with the peers'. Replicas take snapshots at
 * different indexes, so digests have indexes of their own: the multiples of a number that all replicas share.
 */
import { crc32c } from "@quorate/base";
import { toJson } from "../json.ts";

/** A peer that lags by more digests than this is compared again when it has caught up. */
const MAX_DIGESTS = 64;

/** The checksum of what the machine's `digest` returned after the entry at `index`. */
export type Digest = { readonly index: number; readonly checksum: number };

export class Digests {
  /** For each peer whose state differs, the first index at which that was noticed. */
  readonly differences: Map<bigint, number> = new Map();
  /** Ordered by index. */
  readonly #recent: Digest[] = [];

  add(index: number, digest: string | Uint8Array): void {
    const checksum = crc32c(typeof digest === "string" ? toJson(digest) : digest);
    if (this.#recent.push({ index, checksum }) > MAX_DIGESTS) this.#recent.shift();
  }

  newestUpTo(applied: number): Digest | undefined {
    return this.#recent.findLast(({ index }) => index <= applied);
  }

  /** Returns true for a new difference. A known one remains until the digests agree at its index or a later one. */
  compare(peer: bigint, { index, checksum }: Digest): boolean {
    const own = this.newestUpTo(index);
    if (own?.index !== index) return false;
    const known = this.differences.get(peer);
    if (own.checksum === checksum) {
      if (known !== undefined && index >= known) this.differences.delete(peer);
      return false;
    }
    if (known === undefined) this.differences.set(peer, index);
    return known === undefined;
  }
}
