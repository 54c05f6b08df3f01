/**
 * Does the part of a compaction that concerns the index. It first lists the obsolete rows. After the caller has removed
 * those rows from the backend, it drops their revisions from the index.
 *
 * A key can have obsolete rows only if it has several revisions or a tombstone. Every B+ tree leaf with such a key has
 * `isMarked` set, so both passes skip the unmarked leaves.
 *
 * In this file a budget is measured in rows, and each operation on the index costs a fraction of a row.
 */
import type { Budget } from "../budget.ts";
import { KeyIndex } from "../indexes/key-index.ts";
import { dropRevisions, hasHistory } from "../indexes/revision-list.ts";
import type { TreeIndex } from "../indexes/tree-index.ts";
import type { Page } from "../pages/page.ts";
import { keyAt, type PageTree } from "../pages/page-tree.ts";
import { RevisionHeap } from "./revision-heap.ts";

const COST = { leaf: 1 / 128, key: 1 / 256, history: 1 / 16, revision: 1 / 64 } as const;
/** Finding a leaf by a long key costs a row for every so many bytes of that key. */
const KEY_BYTES_PER_ROW = 256;
/**
 * Limit on the length of the list of obsolete rows. A full list takes 16 MiB. A larger compaction lists and removes its
 * rows in several rounds.
 */
const MAX_LISTED_ROWS = 1 << 20;

export class ObsoleteRows {
  /** The revisions of the obsolete rows that were found and are not yet removed. A key's oldest row is added first. */
  readonly listed: RevisionHeap = new RevisionHeap();
  readonly #pages: PageTree;
  readonly #rev: number;
  readonly #maxListed: number;
  /** The keys at which `list` and `drop` continue. Each is undefined once its pass over the index is finished. */
  #listFrom: string | undefined = "";
  #dropFrom: string | undefined = "";
  /** `list` can stop partway through a key's revisions. This is the number of that key's revisions listed so far. */
  #listedOfKey = 0;

  constructor(index: TreeIndex, rev: number, maxListed: number = MAX_LISTED_ROWS) {
    this.#pages = index.pages;
    this.#rev = rev;
    this.#maxListed = maxListed;
  }

  get isAllListed(): boolean {
    return this.#listFrom === undefined;
  }

  /** Adds obsolete rows to `listed`. Returns true once the list is full or all obsolete rows are listed. */
  list(budget: Budget): boolean {
    if (this.#listFrom === undefined) return true;
    this.#pages.seekLatin1(this.#listFrom);
    let { slot } = this.#pages;
    for (let leaf: Page | undefined = this.#pages.leaf; leaf !== undefined; leaf = leaf.next, slot = 0) {
      const end = budget.left > 0 ? this.#listLeaf(leaf, slot, budget) : slot;
      if (end === leaf.count) continue;
      this.#listFrom = keyAt(leaf, end);
      return this.listed.size === this.#maxListed;
    }
    this.#listFrom = undefined;
    return true;
  }

  /** Drops the revisions of the removed rows from the index. Returns true once all are dropped. */
  drop(budget: Budget): boolean {
    while (this.#dropFrom !== undefined && budget.left > 0) this.#dropFrom = this.#dropInLeaf(this.#dropFrom, budget);
    return this.#dropFrom === undefined;
  }

  /**
   * Adds the obsolete rows of one B+ tree leaf to `listed`. `from` is the position in the leaf of the first key to
   * examine. Returns the position at which to continue.
   */
  #listLeaf(leaf: Page, from: number, budget: Budget): number {
    budget.left -= COST.leaf;
    if (!leaf.isMarked) return leaf.count;
    if (from === 0) leaf.isMarked = false;
    for (let slot = from; slot < leaf.count; slot++) {
      budget.left -= COST.key;
      if (!hasHistory(leaf, slot)) continue;
      leaf.isMarked = true;
      if (!this.#listKey(new KeyIndex(leaf, slot), budget)) return slot;
    }
    return leaf.count;
  }

  /**
   * Adds one key's obsolete revisions to `listed`. Returns false if the budget or the list's capacity ran out first.
   */
  #listKey(key: KeyIndex, budget: Budget): boolean {
    budget.left -= COST.history;
    const dropped = key.droppedBy(this.#rev);
    const allowed = Math.min(Math.max(1, budget.left / COST.revision), this.#maxListed - this.listed.size);
    const end = Math.min(dropped, this.#listedOfKey + Math.floor(allowed));
    for (let at = this.#listedOfKey; at < end; at++)
      this.listed.push(key.mainAt(at), key.subAt(at), key.tombstoneAt(at));
    budget.left -= (end - this.#listedOfKey) * COST.revision;
    this.#listedOfKey = end === dropped ? 0 : end;
    return end === dropped;
  }

  /** Drops the obsolete revisions from the next index leaf that may have any. Returns the key at which to continue. */
  #dropInLeaf(from: string, budget: Budget): string | undefined {
    this.#pages.seekLatin1(from);
    let { leaf, slot } = this.#pages;
    while (!leaf.isMarked || slot === leaf.count) {
      if (leaf.next === undefined) return undefined;
      leaf = leaf.next;
      slot = 0;
      budget.left -= COST.leaf;
      if (budget.left <= 0) return keyAt(leaf, 0);
    }
    if (slot === 0) leaf.isMarked = false;
    const first = keyAt(leaf, slot);
    budget.left -= Math.floor(Math.max(from.length, first.length) / KEY_BYTES_PER_ROW);
    return this.#pages.prune(first, leaf.count - slot, (page, at) => this.#dropOfKey(page, at, budget));
  }

  /** Drops the obsolete revisions of one key. Returns false if all are obsolete, so that the caller removes the key. */
  #dropOfKey(leaf: Page, slot: number, budget: Budget): boolean {
    budget.left -= COST.key;
    if (!hasHistory(leaf, slot)) return true;
    budget.left -= COST.history;
    const key = new KeyIndex(leaf, slot);
    const dropped = key.droppedBy(this.#rev);
    if (dropped === key.length) return false;
    if (dropped > 0) dropRevisions(leaf, slot, dropped);
    leaf.isMarked ||= hasHistory(leaf, slot);
    return true;
  }
}
