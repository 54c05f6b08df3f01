/** The pages visited so far, one bit each. Visiting a page twice is an error, so a cycle cannot hang the reader. */
import { BboltError } from "./errors.ts";
import { FIRST_TREE_PAGE } from "./format.ts";

export class PageSet {
  readonly #pageCount: number;
  readonly #bits: Uint8Array;

  constructor(pageCount: number) {
    this.#pageCount = pageCount;
    this.#bits = new Uint8Array(Math.ceil(pageCount / 8));
  }

  /** @throws BboltError `PageOutOfRange` if `id` is a meta page, or is beyond the image. */
  check(id: number): void {
    if (id < FIRST_TREE_PAGE || id >= this.#pageCount)
      throw new BboltError("PageOutOfRange", `is not one of the ${this.#pageCount} pages of the image`, id);
  }

  /** Marks page `id` and the `overflow` pages after it as visited. Throws if any of them was visited before. */
  take(id: number, overflow: number): void {
    this.check(id);
    if (overflow >= this.#pageCount - id)
      throw new BboltError("PageOutOfRange", `and ${overflow} pages after it leave the image`, id);
    for (let page = id; page <= id + overflow; page++) {
      const bit = 1 << (page & 7);
      const byte = this.#bits[page >>> 3]!;
      if ((byte & bit) !== 0) throw new BboltError("PageReused", "is reached twice", page);
      this.#bits[page >>> 3] = byte | bit;
    }
  }
}
