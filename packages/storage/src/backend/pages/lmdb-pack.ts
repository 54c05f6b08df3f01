/**
 * Copies one commit of an LMDB file page by page, and streams the copy as a complete, compact LMDB file. Pages are
 * renumbered so that children come before their parent. The root is therefore the last page. Its number is known in
 * advance, so the header can be sent first.
 *
 * The receiver uses the copy directly as its backend. So this code validates all pages, rows, key order and counts.
 */
import { BUCKETS, type BucketName, compareBytes, EMPTY_BYTES, latin1FromBytes, viewOf } from "@quorate/base";
import { PageRun, TreeFill } from "./lmdb-fill.ts";
import { type LmdbHeader, packedHeaderPages } from "./lmdb-header.ts";
import {
  HEADER_PAGES,
  NODE_HEADER_BYTES,
  NodeFlag,
  OVERFLOW_PLACE_BYTES,
  PAGE_HEADER_BYTES,
  RUN_PAGES_AT,
  shapeOf,
  TREE_BYTES,
  TREE_ROOT_AT,
} from "./lmdb-layout.ts";
import { childOf, keyOf, nodeAt, type Page } from "./lmdb-page.ts";
import type { LmdbPages } from "./lmdb-pages.ts";

/** The number of the copy's only free page. It follows the header pages and the page of the free list. */
const FREE_PAGE = HEADER_PAGES + 1;
const CHUNK_BYTES = 1024 * 1024;

/** Throws if a stored value does not match its checksum. */
type RowCheck = (bucket: BucketName, key: Uint8Array, stored: Uint8Array) => void;
/** Yields chunks; each has its own memory. */
type Chunks<T> = Generator<Uint8Array, T, void>;
/** The tree that is being copied. `bucket` is undefined for LMDB's main tree, which lists the buckets. */
type Tree = { readonly bucket: BucketName | undefined; lastKey: Uint8Array; rows: number };

export class PagePacker {
  readonly byteLength: number;
  readonly #pages: LmdbPages;
  readonly #check: RowCheck;
  readonly #lastPage: number;
  /** The new root page of each bucket that has rows. */
  readonly #roots = new Map<string, number>();
  #next = 0;
  #chunk = new Uint8Array(CHUNK_BYTES);
  #used = 0;
  /** Filled chunks, yielded after each page of a tree and each long value. */
  readonly #full: Uint8Array[] = [];

  /** The packer modifies the pages that it reads in memory, so `pages` must not be read again afterwards. */
  constructor(pages: LmdbPages, check: RowCheck) {
    this.#pages = pages;
    this.#check = check;
    const records = [pages.header.mainTree, ...BUCKETS.map((bucket) => pages.tree(bucket).record)];
    const count = records.reduce((sum, record) => sum + shapeOf(record).pages, FREE_PAGE + 1);
    this.#lastPage = count - 1;
    this.byteLength = count * pages.header.pageBytes;
  }

  /** @throws StorageError `Corrupt` */
  *chunks(): Chunks<void> {
    const { header } = this.#pages;
    const free = freeListOf(header);
    this.#append(packedHeaderPages(header, this.#lastPage, free.record));
    this.#append(free.leaf);
    this.#append(new Uint8Array(header.pageBytes));
    for (const bucket of BUCKETS) yield* this.#copyTree(bucket, this.#pages.tree(bucket).record);
    yield* this.#copyTree(undefined, header.mainTree);
    if (this.#next - 1 !== this.#lastPage) throw this.#pages.damaged("its count of pages is wrong");
    yield this.#chunk.subarray(0, this.#used);
  }

  *#copyTree(bucket: BucketName | undefined, record: Uint8Array): Chunks<void> {
    const { root, depth, rows } = shapeOf(record);
    const tree: Tree = { bucket, lastKey: EMPTY_BYTES, rows: 0 };
    if (root !== undefined) {
      const copied = yield* this.#copyPage(tree, root, depth, EMPTY_BYTES);
      if (bucket !== undefined) this.#roots.set(bucket, copied);
    }
    if (tree.rows !== rows) throw this.#pages.damaged(`a tree has ${tree.rows} of its ${rows} rows`);
  }

  /**
   * Copies a page's descendants and then the page itself. Returns the page's new number.
   * @param floor the lowest key that the page may contain.
   */
  *#copyPage(tree: Tree, number: number, height: number, floor: Uint8Array): Chunks<number> {
    const page = this.#pages.page(number, tree.bucket === undefined ? "main" : "bucket");
    if (page.isLeaf !== (height === 1)) throw this.#pages.damaged(`page ${number} is misplaced`);
    for (let at = 0; at < page.count; at++) {
      const node = nodeAt(page, at);
      const isOpen = at === 0 && !page.isLeaf;
      const key = isOpen ? floor : keyOf(page, node);
      if (!isOpen && (compareBytes(tree.lastKey, key) >= 0 || (at === 0 && compareBytes(key, floor) < 0)))
        throw this.#pages.damaged(`the keys of page ${number} are out of order`);
      if (page.isLeaf) this.#copyRow(tree, page, node, key);
      else setChild(page, node, yield* this.#copyPage(tree, childOf(page, node), height - 1, key));
      if (this.#full.length > 0) yield* this.#full.splice(0);
    }
    const copied = this.#append(page.bytes);
    if (this.#full.length > 0) yield* this.#full.splice(0);
    return copied;
  }

  #copyRow(tree: Tree, page: Page, node: number, key: Uint8Array): void {
    const { view } = page;
    const valueAt = node + NODE_HEADER_BYTES + key.length;
    const length = view.getUint32(node, true);
    const flags = view.getUint16(node + 4, true);
    tree.lastKey = key;
    tree.rows++;
    if (tree.bucket === undefined) {
      const root = this.#roots.get(latin1FromBytes(key.subarray(0, -1)));
      if (root !== undefined) view.setBigUint64(valueAt + TREE_ROOT_AT, BigInt(root), true);
    } else if (flags === NodeFlag.Overflow) {
      const run = this.#copyOverflow(viewOf(sliceOf(page, valueAt, OVERFLOW_PLACE_BYTES)));
      this.#check(tree.bucket, key, run.subarray(PAGE_HEADER_BYTES, PAGE_HEADER_BYTES + length));
    } else this.#check(tree.bucket, key, sliceOf(page, valueAt, length));
  }

  /** Copies the overflow pages that `place` refers to, and points `place` at the copies. Returns the pages' bytes. */
  #copyOverflow(place: DataView): Uint8Array {
    const { pageBytes } = this.#pages.header;
    const count = Number(place.getBigUint64(16, true));
    const run = this.#pages.read(Number(place.getBigUint64(0, true)) * pageBytes, count * pageBytes);
    if (count === 0 || viewOf(run).getUint32(RUN_PAGES_AT, true) !== count)
      throw this.#pages.damaged("a long value has a wrong count of pages");
    place.setBigUint64(0, BigInt(this.#append(run)), true);
    return run;
  }

  /** Appends whole pages. Returns the number that the first one gets. */
  #append(pages: Uint8Array): number {
    if (this.#used + pages.length > this.#chunk.length) {
      this.#full.push(this.#chunk.subarray(0, this.#used));
      this.#chunk = new Uint8Array(Math.max(CHUNK_BYTES, pages.length));
      this.#used = 0;
    }
    const number = this.#next;
    this.#chunk.set(pages, this.#used);
    viewOf(this.#chunk).setBigUint64(this.#used, BigInt(number), true);
    this.#used += pages.length;
    this.#next += pages.length / this.#pages.header.pageBytes;
    return number;
  }
}

/**
 * Builds the copy's free list, which holds a single page. An empty list would trigger a bug: lmdb 3.5 crashes if it
 * adds a record with overflow pages to an empty free list. A record is `transaction (8) -> count (8) | pages (8 each)`.
 */
function freeListOf({ pageBytes, transaction }: LmdbHeader): {
  readonly record: Uint8Array;
  readonly leaf: Uint8Array;
} {
  const leaf = new Uint8Array(pageBytes);
  const record = new Uint8Array(TREE_BYTES);
  const run = new PageRun({ firstPage: HEADER_PAGES, pageBytes, transaction }, (_offset, bytes) => leaf.set(bytes));
  const row = new Uint8Array(BigUint64Array.of(transaction, 1n, BigInt(FREE_PAGE)).buffer);
  const tree = new TreeFill(run);
  // `add` appends a four-byte checksum, which this row must not have. So pass the value's last four bytes, which are
  // zero, as the checksum.
  tree.add(row.subarray(0, 8), row.subarray(8, -4), 0);
  tree.finish(viewOf(record));
  run.flush();
  return { record, leaf };
}

function setChild({ view }: Page, node: number, child: number): void {
  view.setUint32(node, child, true);
  view.setUint16(node + 4, Math.floor(child / 2 ** 32), true);
}

function sliceOf({ bytes, buffer }: Page, start: number, length: number): Uint8Array {
  return new Uint8Array(buffer, bytes.byteOffset + start, length);
}
