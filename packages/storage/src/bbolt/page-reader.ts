/**
 * Reads the elements of one leaf or branch page in order, and validates every length before using it. A page starts
 * with a header and a table of elements. Every version of bbolt stores the keys and values right after that table, in
 * order and without gaps. So any other layout is reported as damage.
 */
import { EMPTY_BYTES, viewOf } from "@quorate/base";
import { BboltError } from "./errors.ts";
import { BUCKET_ELEMENT, ELEMENT_BYTES, getU64, MAX_KEY_BYTES, PAGE_HEADER_BYTES, PageFlag } from "./format.ts";
import type { PageSet } from "./page-set.ts";
import { type ImageSource, readExactly } from "./source.ts";

/** A page's header. */
type PageHeader = {
  readonly id: number | undefined;
  readonly flags: number;
  readonly count: number;
  readonly overflow: number;
};

function readPageHeader(view: DataView): PageHeader {
  return {
    id: getU64(view, 0),
    flags: view.getUint16(8, true),
    count: view.getUint16(10, true),
    overflow: view.getUint32(12, true),
  };
}

/** The state that the readers of one image's trees share. */
export type PageSpace = {
  readonly source: ImageSource;
  readonly pageSize: number;
  /** The limit for a value on overflow pages. Without it, an image could make the reader allocate any amount. */
  readonly maxValueBytes: number;
  /** Pages reached so far. */
  readonly pages: PageSet;
};

/** A page together with its overflow pages. It may be large, so it is read element by element. */
type Run = {
  readonly source: ImageSource;
  readonly offset: number;
  /**
   * The offset at which the last overflow page starts. The data must reach this offset, or the page would be needless.
   * The data may end exactly here, because some versions of bbolt add an empty page when the data ends on a page
   * boundary.
   */
  readonly endMin: number;
  readonly maxValueBytes: number;
};

/** A cursor over the elements of one page. It starts before the first element, so call `next` first. */
export class PageReader {
  readonly id: number;
  readonly isBranch: boolean;
  readonly count: number;
  /** The key of the current element. */
  key: Uint8Array = EMPTY_BYTES;
  /** Only an element of a leaf page has a value. */
  value: Uint8Array = EMPTY_BYTES;
  /** Says whether the value of a leaf's element is a bucket. */
  isBucket = false;
  /** A branch's element points to this page. The number has not been checked yet. */
  child = 0;
  /** The page's header and element table. For a page without overflow, it is the whole page. */
  readonly #head: Uint8Array;
  readonly #view: DataView;
  readonly #runBytes: number;
  /** Where to read the keys and values of a page with overflow. Undefined if `#head` is the whole page. */
  readonly #run: Run | undefined;
  #index = -1;
  /** Where the data of the next element must start. */
  #dataAt: number;

  private constructor(header: PageHeader, id: number, head: Uint8Array, runBytes: number, run: Run | undefined) {
    this.id = id;
    this.isBranch = header.flags === PageFlag.Branch;
    this.count = header.count;
    this.#head = head;
    this.#view = viewOf(head);
    this.#runBytes = runBytes;
    this.#run = run;
    this.#dataAt = PAGE_HEADER_BYTES + header.count * ELEMENT_BYTES;
  }

  /** Opens page `id` of an image, and marks it and its overflow pages as visited. */
  static open(space: PageSpace, id: number): PageReader {
    const { source, pageSize, pages } = space;
    pages.check(id);
    const offset = id * pageSize;
    const first = readExactly(source, offset, pageSize);
    const header = readPageHeader(viewOf(first));
    checkHeader(header, id);
    pages.take(id, header.overflow);
    const runBytes = (header.overflow + 1) * pageSize;
    const tableEnd = checkTable(header, id, runBytes);
    if (header.overflow === 0) return new PageReader(header, id, first, runBytes, undefined);
    // A page with overflow may be very large, so read only the element table now, and each element on demand.
    const head = tableEnd <= pageSize ? first : readExactly(source, offset, tableEnd);
    const endMin = runBytes - pageSize;
    return new PageReader(header, id, head, runBytes, { source, offset, endMin, maxValueBytes: space.maxValueBytes });
  }

  /** Opens the leaf of a small bucket, which is stored inside the bucket's value on page `owner`. */
  static inline(bytes: Uint8Array, owner: number): PageReader {
    if (bytes.length < PAGE_HEADER_BYTES) throw new BboltError("BadElement", "a bucket without a page", owner);
    const header = readPageHeader(viewOf(bytes));
    if (header.id !== 0 || header.flags !== PageFlag.Leaf || header.overflow !== 0)
      throw new BboltError("WrongPage", "an inline bucket is not a leaf", owner);
    checkTable(header, owner, bytes.length);
    return new PageReader(header, owner, bytes, bytes.length, undefined);
  }

  /** Steps to the next element; false after the last. */
  next(): boolean {
    if (this.#index + 1 >= this.count) return false;
    this.#index++;
    const view = this.#view;
    const element = PAGE_HEADER_BYTES + this.#index * ELEMENT_BYTES;
    if (this.isBranch) {
      const child = getU64(view, element + 8);
      if (child === undefined) throw new BboltError("PageOutOfRange", "a child beyond any image", this.id);
      this.child = child;
      this.#take(element + view.getUint32(element, true), view.getUint32(element + 4, true), 0);
    } else {
      const flags = view.getUint32(element, true);
      if (flags !== 0 && flags !== BUCKET_ELEMENT) throw new BboltError("BadElement", `flags ${flags}`, this.id);
      this.isBucket = flags === BUCKET_ELEMENT;
      const keyBytes = view.getUint32(element + 8, true);
      this.#take(element + view.getUint32(element + 4, true), keyBytes, view.getUint32(element + 12, true));
    }
    return true;
  }

  #take(start: number, keyBytes: number, valueBytes: number): void {
    if (start !== this.#dataAt) throw this.#bad(`starts at ${start}, not at ${this.#dataAt}`);
    if (keyBytes === 0 || keyBytes > MAX_KEY_BYTES) throw this.#bad(`has a key of ${keyBytes} bytes`);
    const end = start + keyBytes + valueBytes;
    const isLast = this.#index + 1 === this.count;
    const run = this.#run;
    if (end > this.#runBytes || (run !== undefined && isLast && end < run.endMin))
      throw this.#bad(`ends at ${end} of ${this.#runBytes}`);
    this.#dataAt = end;
    const keyEnd = start + keyBytes;
    if (run === undefined) {
      this.key = this.#head.subarray(start, keyEnd);
      this.value = this.#head.subarray(keyEnd, end);
      return;
    }
    if (valueBytes > run.maxValueBytes)
      throw new BboltError("ValueTooLarge", `a value of ${valueBytes} bytes, limit ${run.maxValueBytes}`, this.id);
    const both = readExactly(run.source, run.offset + start, end - start);
    this.key = both.subarray(0, keyBytes);
    this.value = both.subarray(keyBytes);
  }

  #bad(problem: string): BboltError {
    return new BboltError("BadElement", `element ${this.#index} ${problem}`, this.id);
  }
}

function checkHeader(header: PageHeader, id: number): void {
  if (header.id !== id) throw new BboltError("WrongPage", `says it is page ${header.id}`, id);
  if (header.flags !== PageFlag.Branch && header.flags !== PageFlag.Leaf)
    throw new BboltError("WrongPage", `is neither branch nor leaf: flags ${header.flags}`, id);
}

/** Returns where the table of elements ends. */
function checkTable({ count }: PageHeader, id: number, bytes: number): number {
  const end = PAGE_HEADER_BYTES + count * ELEMENT_BYTES;
  if (end > bytes) throw new BboltError("BadElement", `${count} elements do not fit ${bytes} bytes`, id);
  return end;
}

/** Marks the freelist's pages as visited, so that a tree that refers to them is rejected. */
export function takeFreelist(space: PageSpace, id: number): void {
  space.pages.check(id);
  const {
    id: own,
    flags,
    overflow,
  } = readPageHeader(viewOf(readExactly(space.source, id * space.pageSize, PAGE_HEADER_BYTES)));
  if (own !== id || flags !== PageFlag.Freelist) throw new BboltError("WrongPage", "is not a freelist", id);
  space.pages.take(id, overflow);
}
