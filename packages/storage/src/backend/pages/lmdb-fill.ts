/**
 * Bulk-loads LMDB trees from rows in key order, which is many times faster than inserting the rows through LMDB. Pages
 * are filled completely, and are written in file order. Memory holds only the current leaf and, for each level above
 * the leaves, the keys for about two branch pages.
 *
 *     pages     L L L B  L L L B  L L B  R          L leaf, B branch, R root
 *
 * LMDB's later writes require that a branch has an empty first key and at least two children.
 */
import { assert, EMPTY_BYTES } from "@quorate/base";
import {
  even,
  maxNodeBytes,
  NO_PAGE,
  NODE_HEADER_BYTES,
  NODES_START_AT,
  NodeFlag,
  OVERFLOW_PLACE_BYTES,
  overflowPages,
  PAGE_HEADER_BYTES,
  PAGE_KIND_AT,
  PAGE_TRANSACTION_AT,
  PageKind,
  PLACE_BYTES,
  PLACES_END_AT,
  RUN_PAGES_AT,
  TREE_BRANCHES_AT,
  TREE_DEPTH_AT,
  TREE_LEAVES_AT,
  TREE_OVERFLOW_AT,
  TREE_ROOT_AT,
  TREE_ROWS_AT,
} from "./lmdb-layout.ts";

/** Pages are written in batches of this size. The buffer grows if a single value is longer. */
const BUFFER_BYTES = 1024 * 1024;

/** Writes `bytes` at an offset of the file. The array is reused after the call returns. */
export type PageSink = (offset: number, bytes: Uint8Array) => void;

/** Buffers consecutive pages for the file. */
export class PageRun {
  readonly pageBytes: number;
  readonly transaction: bigint;
  readonly #sink: PageSink;
  #buffer: Uint8Array = new Uint8Array(BUFFER_BYTES);
  #view: DataView = new DataView(this.#buffer.buffer);
  #used = 0;
  /** The number of the next page. */
  #next: number;

  constructor(
    at: { readonly firstPage: number; readonly pageBytes: number; readonly transaction: bigint },
    sink: PageSink,
  ) {
    this.#next = at.firstPage;
    this.pageBytes = at.pageBytes;
    this.transaction = at.transaction;
    this.#sink = sink;
  }

  get lastPage(): number {
    return this.#next - 1;
  }

  /** Appends a copy of a page under the next page number, and returns that number. */
  add(page: Uint8Array): number {
    const at = this.#reserve(1);
    this.#buffer.set(page, at);
    return this.#number(at, 1);
  }

  /** Writes a value and its checksum to overflow pages. Returns the first page's number and the page count. */
  addValue(value: Uint8Array, sum: number): { readonly first: number; readonly pages: number } {
    const bytes = value.length + SUM_BYTES;
    const pages = overflowPages(bytes, this.pageBytes);
    const at = this.#reserve(pages);
    const end = at + PAGE_HEADER_BYTES + bytes;
    const view = this.#view;
    view.setUint16(at + PAGE_KIND_AT - 2, 0, true);
    view.setUint16(at + PAGE_KIND_AT, PageKind.Overflow, true);
    view.setUint32(at + RUN_PAGES_AT, pages, true);
    this.#buffer.set(value, at + PAGE_HEADER_BYTES);
    view.setUint32(end - SUM_BYTES, sum, true);
    this.#buffer.fill(0, end, at + pages * this.pageBytes);
    return { first: this.#number(at, pages), pages };
  }

  /** Writes the buffered pages to the sink. */
  flush(): void {
    if (this.#used === 0) return;
    const pages = this.#used / this.pageBytes;
    this.#sink((this.#next - pages) * this.pageBytes, this.#buffer.subarray(0, this.#used));
    this.#used = 0;
  }

  #reserve(pages: number): number {
    const bytes = pages * this.pageBytes;
    if (this.#used + bytes > this.#buffer.length) this.flush();
    if (bytes > this.#buffer.length) {
      this.#buffer = new Uint8Array(bytes);
      this.#view = new DataView(this.#buffer.buffer);
    }
    const at = this.#used;
    this.#used += bytes;
    return at;
  }

  #number(at: number, pages: number): number {
    const number = this.#next;
    this.#next += pages;
    this.#view.setBigUint64(at, BigInt(number), true);
    this.#view.setBigUint64(at + PAGE_TRANSACTION_AT, this.transaction, true);
    return number;
  }
}

/** The checksum after every value. */
const SUM_BYTES = 4;

type Child = { readonly key: Uint8Array; readonly page: number };
/** The pages of one level that have no parent yet, and the bytes that their nodes will take in a branch page. */
type Level = { children: Child[]; bytes: number };

/** Builds one tree. */
export class TreeFill {
  readonly #run: PageRun;
  readonly #leaf: NodePage;
  readonly #maxNodeBytes: number;
  readonly #levels: Level[] = [];
  /** The first key of the current leaf. */
  #firstKey: Uint8Array = EMPTY_BYTES;
  #branches = 0;
  #leaves = 0;
  #overflow = 0;
  #rows = 0;

  constructor(run: PageRun) {
    this.#run = run;
    this.#leaf = new NodePage(run.pageBytes, PageKind.Leaf);
    this.#maxNodeBytes = maxNodeBytes(run.pageBytes);
  }

  /** Adds a row: its value, then its checksum. Keys must ascend; key and value are copied. */
  add(key: Uint8Array, value: Uint8Array, sum: number): void {
    const valueBytes = value.length + SUM_BYTES;
    const isLong = NODE_HEADER_BYTES + key.length + valueBytes > this.#maxNodeBytes;
    const room = isLong ? OVERFLOW_PLACE_BYTES : valueBytes;
    if (!this.#leaf.fits(key.length + room)) this.#writeLeaf();
    if (this.#leaf.count === 0) this.#firstKey = key.slice();
    const { view, bytes } = this.#leaf;
    const at = this.#leaf.add(key, room);
    const data = at + NODE_HEADER_BYTES + key.length;
    view.setUint32(at, valueBytes, true);
    view.setUint16(at + 4, isLong ? NodeFlag.Overflow : 0, true);
    if (isLong) {
      const { first, pages } = this.#run.addValue(value, sum);
      view.setBigUint64(data, BigInt(first), true);
      view.setBigUint64(data + 8, this.#run.transaction, true);
      view.setBigUint64(data + 16, BigInt(pages), true);
      this.#overflow += pages;
    } else {
      bytes.set(value, data);
      view.setUint32(data + value.length, sum, true);
    }
    this.#rows++;
  }

  /** Writes the pending pages, and stores the tree's root, depth and counts in `record`. */
  finish(record: DataView): void {
    if (this.#leaf.count > 0) this.#writeLeaf();
    let root = NO_PAGE;
    let depth = this.#rows === 0 ? 0 : 1;
    for (let at = 0; at < this.#levels.length; at++) {
      const level = this.#levels[at]!;
      if (level.children.length === 1) {
        root = BigInt(level.children[0]!.page);
        break;
      }
      depth++;
      for (let count = this.#fitting(level); count < level.children.length; count = this.#fitting(level))
        this.#writeBranch(at, Math.min(count, level.children.length - 2));
      this.#writeBranch(at, level.children.length);
    }
    record.setUint16(TREE_DEPTH_AT, depth, true);
    record.setBigUint64(TREE_BRANCHES_AT, BigInt(this.#branches), true);
    record.setBigUint64(TREE_LEAVES_AT, BigInt(this.#leaves), true);
    record.setBigUint64(TREE_OVERFLOW_AT, BigInt(this.#overflow), true);
    record.setBigUint64(TREE_ROWS_AT, BigInt(this.#rows), true);
    record.setBigUint64(TREE_ROOT_AT, root, true);
  }

  #writeLeaf(): void {
    const page = this.#run.add(this.#leaf.bytes);
    this.#leaves++;
    this.#leaf.clear();
    this.#push(0, { key: this.#firstKey, page });
  }

  /**
   * Adds a child at level `at`. A branch page is written only once the pending children would fill two pages. That way,
   * enough children always remain for the level's last page, which needs at least two.
   */
  #push(at: number, child: Child): void {
    this.#levels[at] ??= { children: [], bytes: 0 };
    const level = this.#levels[at];
    level.children.push(child);
    level.bytes += nodeBytes(child.key.length);
    if (level.bytes > 2 * this.#run.pageBytes) this.#writeBranch(at, this.#fitting(level));
  }

  /** How many of the pending children fit into one branch. */
  #fitting({ children }: Level): number {
    let free = this.#run.pageBytes - PAGE_HEADER_BYTES - nodeBytes(0);
    let count = 1;
    while (count < children.length) {
      free -= nodeBytes(children[count]!.key.length);
      if (free < 0) break;
      count++;
    }
    return count;
  }

  #writeBranch(at: number, count: number): void {
    assert(count > 1, "a branch has two children at least");
    const level = this.#levels[at]!;
    const page = new NodePage(this.#run.pageBytes, PageKind.Branch);
    const children = level.children.splice(0, count);
    for (let i = 0; i < children.length; i++) {
      const child = children[i]!;
      level.bytes -= nodeBytes(child.key.length);
      const node = page.add(i === 0 ? EMPTY_BYTES : child.key, 0);
      page.view.setUint32(node, child.page, true);
      page.view.setUint16(node + 4, Math.floor(child.page / 2 ** 32), true);
    }
    this.#branches++;
    this.#push(at + 1, { key: children[0]!.key, page: this.#run.add(page.bytes) });
  }
}

/** Returns the space that a node needs in a page, including its entry in the page's table of offsets. */
function nodeBytes(bytes: number): number {
  return even(NODE_HEADER_BYTES + bytes) + PLACE_BYTES;
}

/** A leaf or branch being built: offsets grow from the start, nodes from the end. */
class NodePage {
  readonly bytes: Uint8Array;
  readonly view: DataView;
  count = 0;
  readonly #kind: number;
  /** Where the last node begins. */
  #start: number;

  constructor(pageBytes: number, kind: number) {
    this.bytes = new Uint8Array(pageBytes);
    this.view = new DataView(this.bytes.buffer);
    this.#kind = kind;
    this.#start = pageBytes;
    this.#setHeader();
  }

  /** Whether a node with this many bytes after its header fits. */
  fits(bytes: number): boolean {
    return PAGE_HEADER_BYTES + this.count * PLACE_BYTES + nodeBytes(bytes) <= this.#start;
  }

  /**
   * Adds a node with this key, and reserves `room` bytes for its value. Returns the node's offset. The caller writes
   * the node's first six bytes: the value's length and flags in a leaf, or the child's page number in a branch.
   */
  add(key: Uint8Array, room: number): number {
    this.#start -= even(NODE_HEADER_BYTES + key.length + room);
    const at = this.#start;
    this.view.setUint16(PAGE_HEADER_BYTES + this.count * PLACE_BYTES, at - PAGE_HEADER_BYTES, true);
    this.view.setUint16(at + 6, key.length, true);
    for (let i = 0; i < key.length; i++) this.bytes[at + NODE_HEADER_BYTES + i] = key[i]!;
    this.count++;
    this.#setHeader();
    return at;
  }

  clear(): void {
    this.bytes.fill(0);
    this.count = 0;
    this.#start = this.bytes.length;
    this.#setHeader();
  }

  #setHeader(): void {
    const { view } = this;
    view.setUint16(PAGE_KIND_AT, this.#kind, true);
    view.setUint16(PLACES_END_AT, this.count * PLACE_BYTES, true);
    view.setUint16(NODES_START_AT, this.#start - PAGE_HEADER_BYTES, true);
  }
}
