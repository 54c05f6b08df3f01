/** A cursor over the rows of one LMDB tree, in key order. It checks the depth and the key range of each page. */
import { compareBytes, EMPTY_BYTES } from "@quorate/base";
import { NODE_HEADER_BYTES, NodeFlag, type TreeShape } from "./lmdb-layout.ts";
import { childOf, compareNodes, keyOf, nodeAt, type Page, type TreeKind } from "./lmdb-page.ts";

/** The part of `LmdbPages` that the cursor uses to read validated pages. */
type PageSource = {
  page(number: number, tree: TreeKind): Page;
  longValue(page: Page, placeAt: number, length: number): Uint8Array;
  damaged(problem: string): Error;
};

/** The same depth limit as LMDB's own cursors have. */
const MAX_DEPTH = 32;

/** The keys and values that the cursor returns stay valid after it moves. */
export class LmdbWalk {
  /** Holds the key of the current row. */
  key: Uint8Array = EMPTY_BYTES;
  flags = 0;
  valueBytes = 0;
  /** The file offset of the current value or, for a long value, of the reference to its overflow pages. */
  valueAt = 0;
  readonly #pages: PageSource;
  readonly #tree: TreeKind;
  readonly #depth: number;
  /** The pages from the root to the current leaf. `#at` has the index of the current node in each page. */
  readonly #path: Page[] = [];
  readonly #at: number[] = [];

  /** @throws StorageError `Corrupt`, as all methods do */
  constructor(pages: PageSource, tree: TreeKind, { root, depth, flags }: TreeShape, from?: Uint8Array) {
    this.#pages = pages;
    this.#tree = tree;
    this.#depth = depth;
    if (depth > MAX_DEPTH || (root === undefined) !== (depth === 0) || (flags !== 0 && tree !== "free"))
      throw pages.damaged("the record of a tree is impossible");
    if (root === undefined) return;
    this.#push(this.#pageAt(0, root));
    if (from !== undefined) this.#seek(from);
  }

  /** Steps to the next row; false after the last. */
  next(): boolean {
    for (;;) {
      const level = this.#path.length - 1;
      if (level < 0) return false;
      const page = this.#path[level]!;
      const at = ++this.#at[level]!;
      if (at >= page.count) {
        this.#path.pop();
        this.#at.pop();
      } else if (page.isLeaf) {
        this.#take(page, nodeAt(page, at));
        return true;
      } else this.#push(this.#child(level, at));
    }
  }

  /** The current row's value, as it is stored. */
  value(): Uint8Array {
    const page = this.#path[this.#path.length - 1]!;
    const start = this.valueAt - page.offset;
    if (this.flags === NodeFlag.Overflow) return this.#pages.longValue(page, start, this.valueBytes);
    // Creating the view directly is three times as fast as `subarray`.
    return new Uint8Array(page.buffer, page.bytes.byteOffset + start, this.valueBytes);
  }

  /**
   * Validates the other pages that LMDB may touch when it changes the cursor's leaf. These are the siblings of each
   * page on the path from the root, and the leaf's overflow pages. Call it before the first `next`.
   * @returns the leaf's last key.
   */
  checkNeighbours(): Uint8Array | undefined {
    for (const [level, page] of this.#path.entries()) {
      if (page.isLeaf) return this.#checkLongValues(page);
      const at = this.#at[level]!;
      if (at > 0) this.#child(level, at - 1);
      if (at + 1 < page.count) this.#child(level, at + 1);
    }
    return undefined;
  }

  #checkLongValues(leaf: Page): Uint8Array {
    for (let at = 0; at < leaf.count; at++) {
      this.#take(leaf, nodeAt(leaf, at));
      if (this.flags === NodeFlag.Overflow) this.#pages.longValue(leaf, this.valueAt - leaf.offset, 0);
    }
    return this.key;
  }

  #seek(from: Uint8Array): void {
    for (let level = 0; ; level++) {
      const page = this.#path[level]!;
      const at = seekIn(page, from);
      this.#at[level] = at;
      if (page.isLeaf) return;
      this.#push(this.#child(level, at));
    }
  }

  #push(page: Page): void {
    this.#path.push(page);
    this.#at.push(-1);
  }

  #pageAt(level: number, number: number): Page {
    const page = this.#pages.page(number, this.#tree);
    if (page.isLeaf !== (level === this.#depth - 1)) throw this.#pages.damaged(`page ${number} is misplaced`);
    return page;
  }

  /** Reads child `index` of the page `#path[level]`, and checks that its keys are in the range of each ancestor. */
  #child(level: number, index: number): Page {
    const parent = this.#path[level]!;
    const child = this.#pageAt(level + 1, childOf(parent, nodeAt(parent, index)));
    const first = child.isLeaf ? 0 : 1;
    for (let up = level; up >= 0 && first < child.count; up--) {
      const above = this.#path[up]!;
      const at = up === level ? index : this.#at[up]!;
      const isBelow = at > 0 && this.#compare(child, first, above, at) < 0;
      if (isBelow || (at + 1 < above.count && this.#compare(child, child.count - 1, above, at + 1) >= 0))
        throw this.#pages.damaged(`page ${child.number} has keys out of order`);
    }
    return child;
  }

  #compare(left: Page, leftAt: number, right: Page, rightAt: number): number {
    return compareNodes(this.#tree, left, nodeAt(left, leftAt), right, nodeAt(right, rightAt));
  }

  #take(page: Page, node: number): void {
    this.key = keyOf(page, node);
    this.flags = page.view.getUint16(node + 4, true);
    this.valueBytes = page.view.getUint32(node, true);
    this.valueAt = page.offset + node + NODE_HEADER_BYTES + this.key.length;
  }
}

/**
 * In a branch, returns the index of the child that covers `key`. In a leaf, returns the index of the last key below
 * `key`, or -1 if there is no such key.
 */
function seekIn(page: Page, key: Uint8Array): number {
  let low = page.isLeaf ? 0 : 1;
  let high = page.count;
  while (low < high) {
    const middle = (low + high) >>> 1;
    const order = compareBytes(keyOf(page, nodeAt(page, middle)), key);
    if (order < 0 || (order === 0 && !page.isLeaf)) low = middle + 1;
    else high = middle;
  }
  return low - 1;
}
