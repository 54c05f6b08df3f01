/**
 * Lays out one B+tree from left to right: groups its elements into pages, and assigns the page ids. The layout depends
 * only on the sizes of the elements. So the first pass, which plans the image, gets the same layout as the second pass,
 * which writes the pages.
 *
 * Pages are written as they fill up, and a branch is written after its children. Page ids therefore ascend in file
 * order, and every child has an id before its parent needs it. Only about one page per level is pending at any time:
 *
 *     pages of a tree    L L L B  L L L B  L L B  R          L leaf, B branch, R root
 *
 * The layout follows bbolt's rules:
 * - An element that does not fit into the current page starts the next page.
 * - An element that is larger than a page continues on consecutive overflow pages.
 * - A leaf holds at least one element.
 * - A branch holds at least two children, because bbolt rebalances a child by merging it with a sibling.
 *
 * Because of the last rule, a full branch is written only once two children exist for the next branch. If the tree ends
 * with a single child left over, the full branch gives up its last child, so that the final branch has two.
 *
 * Pages are filled completely. Free space would be wasted, because later writes mostly append to the end of the tree.
 */
import { assert } from "@quorate/base";
import { ELEMENT_BYTES, FIRST_TREE_PAGE, inlineLimit, PAGE_HEADER_BYTES } from "./format.ts";

/** Hands out page ids in the order of the file. Shared by all trees of an image. */
export class PageIds {
  readonly pageSize: number;
  #next = FIRST_TREE_PAGE;

  constructor(pageSize: number) {
    this.pageSize = pageSize;
  }

  /** Allocates enough consecutive pages for `bytes`, and returns the id of the first page. */
  allocate(bytes: number): number {
    const id = this.#next;
    this.#next += Math.ceil(bytes / this.pageSize);
    return id;
  }

  /** Pages so far, the two metas included. */
  get count(): number {
    return this.#next;
  }
}

/**
 * Called for each finished page. The page takes the first `count` pending elements of `level`, where level 0 is the
 * leaves. `bytes` is its size, including the header.
 */
export type PageSink = (level: number, id: number, count: number, bytes: number) => void;

/**
 * The elements of one tree level that are not in a page yet. `bytes` is their size plus a page header. Invariant: `cut`
 * is less than `count`, or both are 0.
 */
class Level {
  /** The minimum number of elements in a page. */
  readonly min: number;
  count = 0;
  bytes: number = PAGE_HEADER_BYTES;
  /** The length of the first key, which also becomes the page's key in its parent. */
  firstKey = 0;
  lastKey = 0;
  lastBytes = 0;
  /**
   * The number of pending elements that make up a full page, or 0 if the page is not full yet. The full page is written
   * once `min` further elements have been added.
   */
  cut = 0;
  cutBytes = 0;
  /** The key length of the first element that does not fit the full page. */
  cutKey = 0;
  /** The key length and size of the last element that fits the full page. */
  beforeKey = 0;
  beforeBytes = 0;
  /** True once a page of this level is written. */
  written = false;

  constructor(min: number) {
    this.min = min;
  }
}

export class TreeLayout {
  readonly #ids: PageIds;
  readonly #sink: PageSink;
  readonly #levels: Level[] = [new Level(1)];
  /** The page written last. */
  #last = 0;

  constructor(ids: PageIds, sink: PageSink) {
    this.#ids = ids;
    this.#sink = sink;
  }

  /** Adds a leaf element. This may call the sink, so the caller must already have buffered the element's bytes. */
  add(keyBytes: number, valueBytes: number): void {
    this.#push(0, keyBytes, ELEMENT_BYTES + keyBytes + valueBytes);
  }

  /**
   * Returns the size of the tree's only leaf, if that is small enough to be stored inside the bucket's value. Otherwise
   * it returns undefined, and the caller must call `finish` to write the tree to pages.
   */
  inlineBytes(): number | undefined {
    const leaves = this.#levels[0]!;
    return !leaves.written && leaves.bytes <= inlineLimit(this.#ids.pageSize) ? leaves.bytes : undefined;
  }

  /** Writes the pending elements, and returns the id of the root page. */
  finish(): number {
    for (let at = 0; ; at++) {
      const level = this.#levels[at]!;
      if (at > 0 && level.count === 1 && !level.written) return this.#last;
      if (level.cut > level.min) this.#giveSibling(at, level);
      this.#write(at, level, level.count, level.bytes);
    }
  }

  #push(at: number, keyBytes: number, bytes: number): void {
    const level = this.#levels[at] ?? this.#grow();
    if (level.cut === 0 && level.count >= level.min && level.bytes + bytes > this.#ids.pageSize) {
      level.cut = level.count;
      level.cutBytes = level.bytes;
      level.cutKey = keyBytes;
      level.beforeKey = level.lastKey;
      level.beforeBytes = level.lastBytes;
    }
    if (level.count === 0) level.firstKey = keyBytes;
    level.count++;
    level.bytes += bytes;
    level.lastKey = keyBytes;
    level.lastBytes = bytes;
    if (level.cut > 0 && level.count - level.cut === level.min) this.#write(at, level, level.cut, level.cutBytes);
  }

  #grow(): Level {
    const level = new Level(2);
    this.#levels.push(level);
    return level;
  }

  /**
   * Handles a level that ends with a full branch page and one extra child. The extra child cannot form a branch alone.
   * So this method writes the full page without its last child, which leaves two children for the final page.
   */
  #giveSibling(at: number, level: Level): void {
    assert(level.count - level.cut === 1, "a full page waits only until the next one has its fewest elements");
    level.cutKey = level.beforeKey;
    this.#write(at, level, level.cut - 1, level.cutBytes - level.beforeBytes);
  }

  /**
   * Makes a page of the first `count` elements of a level, and adds it as a child to the level above. `bytes` is the
   * size of the page, including its header.
   */
  #write(at: number, level: Level, count: number, bytes: number): void {
    const id = this.#ids.allocate(bytes);
    const key = level.firstKey;
    this.#sink(at, id, count, bytes);
    this.#last = id;
    level.written = true;
    level.count -= count;
    level.bytes -= bytes - PAGE_HEADER_BYTES;
    level.firstKey = level.cutKey;
    level.cut = 0;
    this.#push(at + 1, key, ELEMENT_BYTES + key);
  }
}
