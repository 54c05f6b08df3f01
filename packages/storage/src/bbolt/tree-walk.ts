/**
 * Walks one bbolt tree from left to right. It checks that keys ascend across all leaves, and that each key is within
 * the bounds set by the branches above it. Only the pages from the root to the current leaf are kept in memory.
 */
import { compareBytes } from "@quorate/base";
import { BboltError } from "./errors.ts";
import { PageReader, type PageSpace } from "./page-reader.ts";

/** No valid tree is deeper. Even with only two children per branch, it would have more pages than fit on a disk. */
const MAX_DEPTH = 64;

export class TreeWalk {
  /** Undefined for an inline bucket, which refers to no other pages. */
  readonly #space: PageSpace | undefined;
  readonly #branches: PageReader[] = [];
  #leaf: PageReader | undefined;
  /** The key of the previous element. */
  #last: Uint8Array | undefined;
  /** The lower bound for the first key of the next page: the key that its parent branch has for it. */
  #floor: Uint8Array | undefined;

  private constructor(space: PageSpace | undefined) {
    this.#space = space;
  }

  /** The tree below a root page. */
  static ofPage(space: PageSpace, root: number): TreeWalk {
    const walk = new TreeWalk(space);
    walk.#enter(PageReader.open(space, root));
    return walk;
  }

  /** Walks a small bucket, whose only leaf is stored inside its value. `owner` is the page that holds the value. */
  static ofInline(bytes: Uint8Array, owner: number): TreeWalk {
    const walk = new TreeWalk(undefined);
    walk.#enter(PageReader.inline(bytes, owner));
    return walk;
  }

  /** Advances to the next element. Returns the leaf's reader, positioned on that element, or undefined at the end. */
  next(): PageReader | undefined {
    for (;;) {
      const leaf = this.#leaf;
      if (leaf?.next() === true) {
        this.#checkOrder(leaf);
        return leaf;
      }
      const branch = this.#branches.at(-1);
      if (branch === undefined) {
        this.#leaf = undefined;
        return undefined;
      }
      if (branch.next()) this.#descend(branch);
      else this.#branches.pop();
    }
  }

  /** Returns the last key of the tree, reading one page of each level. `next` must not have been called. */
  lastKey(): Uint8Array | undefined {
    for (let branch = this.#branches.at(-1); this.#leaf === undefined; branch = this.#branches.at(-1)) {
      while (branch!.next());
      this.#descend(branch!);
    }
    while (this.#leaf.next()) this.#checkOrder(this.#leaf);
    return this.#last;
  }

  #descend(branch: PageReader): void {
    if (this.#last !== undefined && compareBytes(this.#last, branch.key) >= 0)
      throw new BboltError("UnsortedKeys", "a branch has a key that an earlier leaf reaches", branch.id);
    if (this.#floor !== undefined && compareBytes(this.#floor, branch.key) > 0)
      throw new BboltError("UnsortedKeys", "a branch has a key below its own", branch.id);
    this.#floor = branch.key;
    const page = PageReader.open(this.#space!, branch.child);
    if (page.count === 0) throw new BboltError("BadElement", "is empty, and not the root", page.id);
    this.#enter(page);
  }

  #enter(page: PageReader): void {
    if (!page.isBranch) {
      this.#leaf = page;
      return;
    }
    if (page.count === 0) throw new BboltError("BadElement", "is a branch without children", page.id);
    if (this.#branches.length === MAX_DEPTH) throw new BboltError("TooDeep", "is below too many branches", page.id);
    this.#branches.push(page);
    this.#leaf = undefined;
  }

  #checkOrder(leaf: PageReader): void {
    const key = leaf.key;
    if (this.#floor !== undefined) {
      if (compareBytes(this.#floor, key) > 0)
        throw new BboltError("UnsortedKeys", "its first key is before its branch's", leaf.id);
      this.#floor = undefined;
    }
    if (this.#last !== undefined && compareBytes(this.#last, key) >= 0)
      throw new BboltError("UnsortedKeys", "keys do not ascend", leaf.id);
    this.#last = key;
  }
}
