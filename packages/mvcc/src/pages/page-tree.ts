/**
 * An ordered map from byte strings to byte strings, implemented as a B+ tree. The contents of the pages are outside the
 * JavaScript heap, which holds only one small object per page.
 *
 * The caller gives each record a weight of 0 or 1. For example, the key index gives weight 0 to deleted keys. Each page
 * stores the total weight of its subtree, so the tree can count the records of weight 1 in a range without visiting
 * them.
 *
 * The tree has one cursor. `seek` moves it to a key; `insert`, `growValue`, `setWeight` and `remove` act on the record
 * at the cursor.
 * Invariants: the root is a branch, and no leaf is empty unless it is the only one.
 */
import { assert } from "@quorate/base";
import { copySpan, KeyBuffer } from "./key-buffer.ts";
import { copyRecords, makeSpace, separate, splitPoint, tryMerge } from "./packing.ts";
import { Page } from "./page.ts";
import { PAGE_BYTES, type PagePool } from "./page-pool.ts";

/** A leaf that uses fewer bytes than this is merged with a sibling if possible. */
const UNDERFULL_BYTES = PAGE_BYTES / 3;
const SCRATCH = new KeyBuffer();
const MOVED_VALUE = new DataView(new ArrayBuffer(PAGE_BYTES));

export class PageTree {
  readonly #pool: PagePool;
  #root: Page;
  #size = 0;
  #weightedKeyBytes = 0;
  /**
   * The cursor is the position of the last `seek`. It consists of a key, the pages on the path from the root to its
   * leaf, and a position in each page.
   */
  readonly #key = new KeyBuffer();
  readonly #path: Page[] = [];
  readonly #slots: number[] = [];
  #leafLevel = 1;
  #state: "found" | "missing" | "stale" = "stale";

  constructor(pool: PagePool) {
    this.#pool = pool;
    this.#root = this.#newRoot(new Page(pool));
  }

  get size(): number {
    return this.#size;
  }

  get weight(): number {
    return this.#root.weight;
  }

  /** The total length of all keys of weight 1. Each key counts in full, including the prefix that its page shares. */
  get weightedKeyBytes(): number {
    return this.#weightedKeyBytes;
  }

  get leaf(): Page {
    return this.#path[this.#leafLevel]!;
  }

  get slot(): number {
    return this.#slots[this.#leafLevel]!;
  }

  /**
   * Moves the cursor to the key `bytes[start, end)`. Returns true if the key exists. Seeking the same key again costs
   * no search.
   */
  seek(bytes: Uint8Array, start: number, end: number): boolean {
    if (this.#key.setBytes(bytes, start, end) || this.#state === "stale") this.#descend();
    return this.#state === "found";
  }

  seekLatin1(key: string): boolean {
    return this.seek(SCRATCH.setLatin1(key).bytes, 0, key.length);
  }

  /**
   * Inserts the key of the last `seek`, which must not exist yet. The caller then writes the value. The record starts
   * with weight 0, so `weightOf` does not count it.
   */
  insert(valueLength: number): void {
    assert(this.#state === "missing", "the cursor is at a missing key");
    while (!makeSpace(this.#pool, this.leaf, this.#key, valueLength)) this.#split(this.#leafLevel);
    this.leaf.insert(this.slot, this.#key, valueLength);
    this.#size++;
    this.#state = "found";
  }

  /** Lengthens the value that the last `seek` found, and keeps its contents. The record may move to another page. */
  growValue(valueLength: number): void {
    const { leaf, slot } = this;
    if (leaf.growValue(slot, valueLength)) return;
    const weight = leaf.weightAt(slot);
    const length = leaf.valueLength(slot);
    let { view } = leaf;
    let at = leaf.valueAt(slot);
    // The insert below may move the page's records and free its old memory for reuse, so save the value first. An
    // oversized page needs no copy, because its memory is never reused.
    if (leaf.size === PAGE_BYTES) {
      copySpan(view, at, MOVED_VALUE, 0, length);
      [view, at] = [MOVED_VALUE, 0];
    }
    this.#removeRecord();
    this.insert(valueLength);
    this.setWeight(weight);
    copySpan(view, at, this.leaf.view, this.leaf.valueAt(this.slot), length);
  }

  setWeight(weight: number): void {
    assert(this.#state === "found", "the cursor is at a key");
    const gain = weight - this.leaf.weightAt(this.slot);
    if (gain === 0) return;
    this.leaf.setWeightAt(this.slot, weight);
    this.#weightedKeyBytes += gain * this.#key.length;
    this.#addWeight(gain, this.#leafLevel);
  }

  remove(): void {
    this.#removeRecord();
    this.#rebalance();
  }

  /** Counts the records in [from, to) that have weight 1. In the key index, these are the undeleted keys. */
  weightOf(from: string, to: string | undefined): number {
    return (to === undefined ? this.weight : this.#weightBelow(to)) - this.#weightBelow(from);
  }

  /**
   * Visits the records in [from, to) until `visit` returns false. Returns the key at which it stopped, or undefined if
   * it reached the end. The tree must not change during the walk.
   */
  walk(from: string, to: string | undefined, visit: (leaf: Page, slot: number) => boolean): string | undefined {
    if (to !== undefined && from >= to) return undefined;
    if (to !== undefined) this.seekLatin1(to);
    const lastLeaf = to === undefined ? undefined : this.leaf;
    const lastEnd = this.slot;
    this.seekLatin1(from);
    let { slot } = this;
    for (let leaf: Page | undefined = this.leaf; leaf !== undefined; leaf = leaf.next, slot = 0) {
      const end = leaf === lastLeaf ? lastEnd : leaf.count;
      for (; slot < end; slot++) if (!visit(leaf, slot)) return keyAt(leaf, slot);
      if (leaf === lastLeaf) break;
    }
    return undefined;
  }

  /** Like `walk`, but visits only records of weight 1. It skips whole subtrees whose total weight is 0. */
  walkWeighted(from: string, to: string | undefined, visit: (leaf: Page, slot: number) => boolean): string | undefined {
    let rank = this.#weightBelow(from);
    let { leaf, slot } = this;
    for (const end = to === undefined ? this.weight : this.#weightBelow(to); rank < end; slot++) {
      if (slot === leaf.count || leaf.weight === 0) {
        leaf = leaf.next!.weight > 0 ? leaf.next! : this.#leafAtRank(rank);
        slot = 0;
      }
      if (leaf.weightAt(slot) === 0) continue;
      if (!visit(leaf, slot)) return keyAt(leaf, slot);
      rank++;
    }
    return undefined;
  }

  /**
   * Visits up to `limit` records. `keep` may shrink a value, or return false to remove the record. Only a record of
   * weight 0 (a deleted key, in the key index) may be removed. Returns the key at which to continue.
   */
  prune(from: string, limit: number, keep: (leaf: Page, slot: number) => boolean): string | undefined {
    let next: string | undefined = from;
    for (let left = limit; next !== undefined && left > 0;) {
      this.seekLatin1(next);
      const { leaf } = this;
      let { slot } = this;
      for (; slot < leaf.count && left > 0; left--) {
        if (keep(leaf, slot)) slot++;
        else {
          leaf.remove(slot);
          this.#size--;
        }
      }
      next = slot < leaf.count ? keyAt(leaf, slot) : leaf.next && keyAt(leaf.next, 0);
      this.#rebalance();
    }
    return next;
  }

  /** Appends a whole leaf to the tree. Its keys must sort after all existing keys. */
  appendLeaf(leaf: Page): void {
    for (let slot = 0; slot < leaf.count; slot++) this.#weightedKeyBytes += leaf.weightAt(slot) * leaf.keyLength(slot);
    leaf.readKey(0, this.#key);
    this.#descend();
    const last = this.leaf;
    assert(last.next === undefined && this.slot === last.count, "leaves are appended in key order");
    if (last.count === 0) {
      last.replaceWith(this.#pool, leaf);
      last.weight = leaf.weight;
    } else {
      do separate(last, last.count - 1, leaf, 0, SCRATCH);
      while (!this.#makeSpaceForSeparator(this.#leafLevel - 1));
      this.#addSibling(this.#leafLevel, leaf);
    }
    this.#addWeight(leaf.weight, this.#leafLevel - 1);
    this.#size += leaf.count;
    this.#state = "stale";
  }

  #descend(): void {
    let page = this.#root;
    for (let level = 0; ; level++) {
      const found = page.search(this.#key);
      this.#path[level] = page;
      if (page.children === undefined) {
        this.#slots[level] = found < 0 ? ~found : found;
        this.#state = found < 0 ? "missing" : "found";
        this.#leafLevel = level;
        return;
      }
      const child = found < 0 ? ~found : found + 1;
      this.#slots[level] = child;
      page = page.children[child]!;
    }
  }

  #weightBelow(key: string): number {
    this.seekLatin1(key);
    let sum = 0;
    for (let level = 0; level <= this.#leafLevel; level++) sum += this.#path[level]!.weightBefore(this.#slots[level]!);
    return sum;
  }

  /** Returns the leaf that holds record number `rank`. Only records of weight 1 are numbered, from 0 in key order. */
  #leafAtRank(rank: number): Page {
    let page = this.#root;
    for (let left = rank; page.children !== undefined;) {
      let child = 0;
      while (left >= page.children[child]!.weight) left -= page.children[child++]!.weight;
      page = page.children[child]!;
    }
    return page;
  }

  #addWeight(gain: number, lastLevel: number): void {
    for (let level = 0; level <= lastLevel; level++) this.#path[level]!.weight += gain;
  }

  #removeRecord(): void {
    this.setWeight(0);
    this.leaf.remove(this.slot);
    this.#size--;
    this.#state = "missing";
  }

  #newRoot(child: Page): Page {
    const root = new Page(this.#pool);
    root.children = [child];
    root.weight = child.weight;
    return root;
  }

  /**
   * Splits the page at depth `level` on the path from the root to the cursor. If the parent has no space for another
   * separator, an ancestor is split instead, so the caller must check again whether its record fits.
   */
  #split(level: number): void {
    const page = this.#path[level]!;
    if (level === 0) {
      this.#root = this.#newRoot(page);
      return this.#descend();
    }
    const { children, count } = page;
    const point = splitPoint(page, this.#slots[level] === count);
    if (children === undefined) separate(page, point - 1, page, point, SCRATCH);
    else page.readKey(point, SCRATCH);
    if (!this.#makeSpaceForSeparator(level - 1)) return;
    // When a branch page splits, the key at the split point moves up to the parent, so neither half keeps it.
    const rightFrom = children === undefined ? point : point + 1;
    const right = copyRecords(this.#pool, page, rightFrom, count);
    right.weight = page.weight - page.weightBefore(rightFrom);
    right.children = children?.splice(rightFrom);
    right.isMarked = page.isMarked;
    page.replaceWith(this.#pool, copyRecords(this.#pool, page, 0, point));
    page.weight -= right.weight;
    this.#addSibling(level, right);
    this.#descend();
  }

  /**
   * Makes space for the separator key in `SCRATCH`, in the page at depth `level` on the path to the cursor. Returns
   * false if a page had to be split. A split overwrites `SCRATCH`, so the caller must compute the separator again and
   * retry.
   */
  #makeSpaceForSeparator(level: number): boolean {
    if (makeSpace(this.#pool, this.#path[level]!, SCRATCH, 0)) return true;
    this.#split(level);
    return false;
  }

  /**
   * Inserts `right` as the next sibling of the page at depth `level` on the path to the cursor. `SCRATCH` must hold the
   * key that separates the two pages.
   */
  #addSibling(level: number, right: Page): void {
    const parent = this.#path[level - 1]!;
    const child = this.#slots[level - 1]!;
    parent.insert(child, SCRATCH, 0);
    parent.children!.splice(child + 1, 0, right);
    if (right.children !== undefined) return;
    link(right, this.leaf.next);
    link(this.leaf, right);
  }

  /**
   * Removes, shrinks or merges the cursor's leaf after records were removed from it. Branches are removed when they are
   * empty, but never merged.
   */
  #rebalance(): void {
    const { leaf } = this;
    const child = this.#slots[this.#leafLevel - 1]!;
    this.#state = "stale";
    if (leaf.count === 0 && (leaf.previous ?? leaf.next) !== undefined)
      return this.#removeChild(this.#leafLevel - 1, child);
    if (leaf.size > PAGE_BYTES && leaf.usedBytes < leaf.size / 2)
      leaf.replaceWith(this.#pool, copyRecords(this.#pool, leaf, 0, leaf.count));
    if (leaf.usedBytes < UNDERFULL_BYTES && !this.#mergeLeaves(child)) this.#mergeLeaves(child + 1);
  }

  /** Tries to merge two sibling leaves: the children `child - 1` and `child` of the page above the cursor's leaf. */
  #mergeLeaves(child: number): boolean {
    const siblings = this.#path[this.#leafLevel - 1]!.children!;
    if (child === 0 || child === siblings.length) return false;
    const left = siblings[child - 1]!;
    const right = siblings[child]!;
    if (!tryMerge(this.#pool, left, right)) return false;
    left.weight += right.weight;
    left.isMarked ||= right.isMarked;
    this.#removeChild(this.#leafLevel - 1, child);
    return true;
  }

  #removeChild(level: number, child: number): void {
    const parent = this.#path[level]!;
    const page = parent.children!.splice(child, 1)[0]!;
    link(page.previous, page.next);
    page.release(this.#pool);
    if (parent.count === 0) return this.#removeChild(level - 1, this.#slots[level - 1]!);
    parent.remove(Math.max(0, child - 1));
    while (this.#root.count === 0 && this.#root.children![0]!.children !== undefined) {
      this.#root.release(this.#pool);
      this.#root = this.#root.children![0]!;
    }
  }
}

/** A record's key as a latin1 string. */
export function keyAt(leaf: Page, slot: number): string {
  return leaf.readKey(slot, SCRATCH).toLatin1();
}

function link(left: Page | undefined, right: Page | undefined): void {
  if (left !== undefined) left.next = right;
  if (right !== undefined) right.previous = left;
}
