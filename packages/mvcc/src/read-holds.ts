/**
 * Tracks long reads by the last compaction before they began. A later compaction waits for them before it removes
 * anything. Reads that begin after it do not delay it, so it cannot starve.
 */
import { assert } from "@quorate/base";

export class ReadHolds {
  /** How many began after which compaction. */
  readonly #counts: Map<number, number> = new Map<number, number>();

  /** @returns a function that releases the hold. */
  add(compactRev: number): () => void {
    this.#counts.set(compactRev, (this.#counts.get(compactRev) ?? 0) + 1);
    let isOpen = true;
    return () => {
      assert(isOpen, "a hold ends once");
      isOpen = false;
      const left = this.#counts.get(compactRev)! - 1;
      if (left > 0) this.#counts.set(compactRev, left);
      else this.#counts.delete(compactRev);
    };
  }

  /** True while a read that began before the compaction at `rev` is in progress. */
  isAnyBefore(rev: number): boolean {
    for (const compactRev of this.#counts.keys()) if (compactRev < rev) return true;
    return false;
  }
}
