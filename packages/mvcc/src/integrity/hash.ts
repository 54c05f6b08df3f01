/**
 * Computes etcd's HashKV, a CRC-32C over the rows of the `key` bucket up to the revision `rev`. Members remove
 * compacted rows at different speeds, but must get the same hash. So the hash skips compacted rows even if they are
 * still stored. The hash is computed in short steps. Writes continue between the steps, but compaction waits.
 *
 * A row is skipped if:
 * - its revision is above `rev`;
 * - its revision is at or below the compacted revision, and a read at `rev` does not see the row; or
 * - it is a tombstone at the compacted revision.
 */
import { assert } from "@quorate/base";
import type { TreeIndex } from "../indexes/tree-index.ts";
import { isTombstone, mainOf, subOf } from "../rows/revision.ts";
import { RowWalk, revisionsOfRow } from "../rows/row-walk.ts";
import type { StoreState } from "../store-state.ts";
import { BatchedCrc } from "./batched-crc.ts";

const BUCKET_NAME = Uint8Array.of(0x6b, 0x65, 0x79);

export type HashResult = {
  readonly hash: number;
  /** The hash leaves out the rows that were compacted up to this revision. It is -1 if there was no compaction. */
  readonly compactRevision: number;
  /** The revision that was hashed. */
  readonly revision: number;
  /**
   * False if the store was compacted and no key exists at the revision. In that case etcd also hashes the compacted
   * rows that it has not removed yet, so healthy members can have different hashes while they compact.
   */
  readonly isComparable: boolean;
};

/** Selects the rows that a hash covers. */
export type HashScope = {
  readonly rev: number;
  /** The hash treats the store as compacted up to this revision, or as never compacted if this is -1. */
  readonly compactRev: number;
  /** True if the hash is computed during a compaction at `rev`, which keeps the tombstones of that revision. */
  readonly forCompaction: boolean;
};

/** How many hashes of recent compactions are kept. etcd also keeps 10. */
const MAX_REMEMBERED = 10;

/**
 * The hashes that recent compactions computed. A compaction at revision R hashes the store at R before it removes any
 * rows. Like etcd, we return that saved hash when HashKV asks for exactly R. Members can then be compared even if they
 * ran the compaction at different times.
 */
export class CompactionHashes {
  readonly #newestLast: HashResult[] = [];

  add(result: HashResult): void {
    this.#newestLast.push(result);
    if (this.#newestLast.length > MAX_REMEMBERED) this.#newestLast.shift();
  }

  /** Returns the hashes in ascending order of revision. */
  list(): readonly HashResult[] {
    return this.#newestLast;
  }

  at(rev: number): HashResult | undefined {
    return this.#newestLast.find(({ revision }) => revision === rev);
  }
}

export class HashRun {
  readonly #state: StoreState;
  readonly #hasher: RowHasher;
  #result: HashResult | undefined = undefined;
  #open = true;

  constructor(state: StoreState, scope: HashScope) {
    this.#state = state;
    this.#hasher = new RowHasher(state, scope);
    state.holds++;
  }

  /** Returns a HashRun that is already complete, with the given result. */
  static known(state: StoreState, result: HashResult): HashRun {
    const run = new HashRun(state, { rev: result.revision, compactRev: result.compactRevision, forCompaction: false });
    run.#result = result;
    run.close();
    return run;
  }

  /** Looks at up to `budget` rows. Returns true when the hash is complete. */
  step(budget: number): boolean {
    assert(budget > 0, "a slice does something");
    if (this.#result !== undefined) return true;
    assert(this.#open, "the run is not closed");
    if (!this.#hasher.step(budget)) return false;
    this.#result = this.#hasher.result();
    this.close();
    return true;
  }

  /** Returns the hash. Call this only after `step` has returned true. */
  result(): HashResult {
    assert(this.#result !== undefined, "the run is complete");
    return this.#result;
  }

  /** Computes the whole hash without pausing. It is meant for tests and small stores. */
  finish(): HashResult {
    while (!this.step(Number.MAX_SAFE_INTEGER));
    return this.result();
  }

  /**
   * Abandons the hash, so that compaction need not wait for it any longer. It does nothing once the hash is complete.
   */
  close(): void {
    if (!this.#open) return;
    this.#open = false;
    this.#state.holds--;
  }
}

/** Computes the hash a few rows at a time. The caller must keep compaction from removing rows meanwhile. */
export class RowHasher {
  readonly #index: TreeIndex;
  readonly #rows: RowWalk;
  readonly #scope: HashScope;
  readonly #crc = new BatchedCrc();
  /** True once a key has been found that exists at the hashed revision. */
  #anySeen = false;
  /** True if a key was deleted at exactly the hashed revision, so that the compaction keeps its tombstone. */
  #keepsDeletion = false;
  /**
   * The key at which `#prepare` resumes its search of the index, or undefined once the search has finished.
   */
  #keyCursor: string | undefined = "";

  constructor({ backend, index }: StoreState, scope: HashScope) {
    this.#rows = new RowWalk(backend, scope.rev);
    this.#index = index;
    this.#scope = scope;
    this.#crc.add(BUCKET_NAME);
  }

  /** Reads up to `budget` keys or rows. Returns true when the hash is complete. */
  step(budget: number): boolean {
    if (!this.#prepare(budget)) return false;
    return this.#rows.step(budget, (key, row) => {
      if (!this.#counts(key, row)) return;
      this.#crc.add(key);
      this.#crc.add(row);
    });
  }

  /**
   * Searches the index for a key that exists at the hashed revision. The search must come first, because etcd hashes
   * different rows if no such key exists. Returns true if an earlier call finished the search. A call that does any
   * searching uses up the budget, and returns false.
   */
  #prepare(budget: number): boolean {
    if (this.#keyCursor === undefined) return true;
    const { rev, forCompaction } = this.#scope;
    let left = budget;
    const stoppedAt = this.#index.walk(this.#keyCursor, undefined, (key) => {
      this.#anySeen = key.find(rev) >= 0;
      if (forCompaction && key.deletedAt(rev)) this.#keepsDeletion = true;
      return !this.#anySeen && left-- > 0;
    });
    this.#keyCursor = this.#anySeen ? undefined : stoppedAt;
    return false;
  }

  result(): HashResult {
    const { rev, compactRev } = this.#scope;
    const isComparable = this.#anySeen || compactRev < 0;
    return { hash: this.#crc.value(), compactRevision: compactRev, revision: rev, isComparable };
  }

  #counts(key: Uint8Array, row: Uint8Array): boolean {
    const main = mainOf(key);
    const { rev, compactRev } = this.#scope;
    if (main > compactRev) return true;
    const tombstone = isTombstone(key);
    if (main === compactRev && tombstone) return false;
    // If a compaction at `rev` would keep no row at all, etcd hashes every row. Our hash must match.
    if (!this.#anySeen && !this.#keepsDeletion) return true;
    if (tombstone) return false;
    const revisions = revisionsOfRow(this.#index, row);
    if (revisions === undefined) return false;
    const visible = revisions.find(rev);
    return visible >= 0 && visible === revisions.indexOf(main, subOf(key));
  }
}
