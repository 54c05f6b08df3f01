/**
 * Keeps compaction from removing rows that a long read still needs. When a read begins, it registers under the revision
 * of the latest compaction. Only later compactions wait for that read. So a steady stream of new reads cannot delay a
 * compaction forever.
 */
import { assert } from "@quorate/base";

export class ReadHolds {
  /** The number of reads in progress, by the compaction revision that was current when they began. */
  readonly #counts: Map<number, number> = new Map<number, number>();

  /** Registers a read, so that later compactions wait for it. Returns a function to call when the read has ended. */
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

  /** Returns true while a read that began before the compaction at `rev` is in progress. */
  isAnyBefore(rev: number): boolean {
    for (const compactRev of this.#counts.keys()) if (compactRev < rev) return true;
    return false;
  }
}
