/**
 * Reads all rows of an LMDB file from its pages, in the order of their keys: many times faster than by the library, which is asked for
 * each row. It sees the commit of the header that it is given. Where the file is in use, a read transaction of the library must keep that
 * commit's pages from being used again.
 */
import { type BucketName, compareBytes, EMPTY_BYTES } from "@quorate/base";
import type { ImageSource } from "../bbolt/source.ts";
import { StorageError } from "../errors.ts";
import type { LmdbHeader } from "./lmdb-header.ts";
import {
  NO_PAGE,
  NODE_HEADER_BYTES,
  NodeFlag,
  PAGE_HEADER_BYTES,
  PAGE_KIND_AT,
  PAGE_TRANSACTION_AT,
  PageKind,
  PLACE_BYTES,
  PLACES_END_AT,
  TREE_BYTES,
  TREE_ROOT_AT,
} from "./lmdb-layout.ts";

/** As LMDB's own cursors. */
const MAX_DEPTH = 32;

/** The record of a bucket's tree, and where it lies in the file. */
export type TreeRecord = { readonly at: number; readonly record: Uint8Array };

export class LmdbPages {
  readonly header: LmdbHeader;
  readonly #file: string;
  readonly #source: ImageSource;
  readonly #trees: ReadonlyMap<string, TreeRecord>;

  /** @throws StorageError `Corrupt` */
  constructor(file: string, source: ImageSource, header: LmdbHeader) {
    this.#file = file;
    this.#source = source;
    this.header = header;
    this.#trees = this.#readTrees();
  }

  /** The record of a bucket's tree. @throws StorageError where there is no such bucket */
  tree(bucket: BucketName): TreeRecord {
    const place = this.#trees.get(bucket);
    if (place === undefined) throw this.damaged(`it has no bucket "${bucket}"`);
    return place;
  }

  /** A cursor before the first row of a bucket, or before the first whose key is not below `from`. */
  walk(bucket: BucketName, from?: Uint8Array): LmdbWalk {
    return new LmdbWalk(this, rootOf(this.tree(bucket).record), from);
  }

  /** A page of a tree, checked to be what a parent takes it for. */
  page(number: number): Page {
    const { pageBytes, transaction } = this.header;
    const offset = number * pageBytes;
    const bytes = this.read(offset, pageBytes);
    const view = new DataView(bytes.buffer, bytes.byteOffset, pageBytes);
    const kind = view.getUint16(PAGE_KIND_AT, true);
    if (Number(view.getBigUint64(0, true)) !== number || (kind !== PageKind.Leaf && kind !== PageKind.Branch))
      throw this.damaged(`page ${number} is not part of a tree`);
    if (view.getBigUint64(PAGE_TRANSACTION_AT, true) > transaction)
      throw this.damaged(`page ${number} is of a later commit than its tree`);
    const count = view.getUint16(PLACES_END_AT, true) / PLACE_BYTES;
    if (PAGE_HEADER_BYTES + count * PLACE_BYTES > pageBytes) throw this.damaged(`page ${number} has no end`);
    return { offset, bytes, buffer: bytes.buffer, view, isLeaf: kind === PageKind.Leaf, count };
  }

  /** Where in its page a node starts. */
  nodeAt({ view, bytes }: Page, at: number): number {
    const node = PAGE_HEADER_BYTES + view.getUint16(PAGE_HEADER_BYTES + at * PLACE_BYTES, true);
    if (node + NODE_HEADER_BYTES > bytes.length) throw this.damaged("a row lies outside its page");
    return node;
  }

  /** @throws StorageError where the file ends before */
  read(offset: number, length: number): Uint8Array {
    const isThere = offset + length <= this.#source.size;
    const bytes = isThere ? this.#source.read(offset, length) : undefined;
    if (bytes?.length !== length) throw this.damaged(`it ends before ${offset} + ${length}`);
    return bytes;
  }

  damaged(problem: string): StorageError {
    const path = this.#file;
    return new StorageError("Corrupt", `${path} is damaged: ${problem}; replace this member from a healthy one`, {
      path,
    });
  }

  /** The main tree has the record of each bucket's, under its name and a zero byte. */
  #readTrees(): Map<string, TreeRecord> {
    const trees = new Map<string, TreeRecord>();
    const walk = new LmdbWalk(this, rootOf(this.header.mainTree));
    while (walk.next()) {
      if (walk.valueBytes !== TREE_BYTES) throw this.damaged("its main tree holds what is no bucket");
      const name = String.fromCharCode(...walk.key.subarray(0, walk.key.length - 1));
      trees.set(name, { at: walk.valueAt, record: walk.value() });
    }
    return trees;
  }
}

/** Undefined where the tree is empty. */
export function rootOf(record: Uint8Array): number | undefined {
  const root = new DataView(record.buffer, record.byteOffset, record.byteLength).getBigUint64(TREE_ROOT_AT, true);
  return root === NO_PAGE ? undefined : Number(root);
}

export type Page = {
  readonly offset: number;
  readonly bytes: Uint8Array;
  /** Of `bytes`: to ask an array for it costs as much as to make a view. */
  readonly buffer: ArrayBufferLike;
  readonly view: DataView;
  readonly isLeaf: boolean;
  readonly count: number;
};

/** One row after the other. What it gives out stays as it is. */
export class LmdbWalk {
  /** Of the current row. */
  key: Uint8Array = EMPTY_BYTES;
  valueBytes = 0;
  /** Where in the file the value begins. */
  valueAt = 0;
  readonly #pages: LmdbPages;
  /** From the root to the leaf, and which node of each is the current one. */
  readonly #path: Page[] = [];
  readonly #at: number[] = [];

  constructor(pages: LmdbPages, root: number | undefined, from?: Uint8Array) {
    this.#pages = pages;
    if (root === undefined) return;
    this.#descend(root);
    if (from !== undefined) this.#seek(from);
  }

  /** Steps to the next row; false behind the last. */
  next(): boolean {
    for (;;) {
      const depth = this.#path.length - 1;
      if (depth < 0) return false;
      const page = this.#path[depth]!;
      const at = ++this.#at[depth]!;
      if (at >= page.count) {
        this.#path.pop();
        this.#at.pop();
      } else if (page.isLeaf) {
        this.#take(page, at);
        return true;
      } else this.#descend(childOf(page, this.#pages.nodeAt(page, at)));
    }
  }

  /** The current row's value, as it is stored. */
  value(): Uint8Array {
    const page = this.#path[this.#path.length - 1]!;
    const start = this.valueAt - page.offset;
    const { valueBytes } = this;
    // A plain view costs a third of what `subarray` does.
    if (start >= 0 && start + valueBytes <= page.bytes.length)
      return new Uint8Array(page.buffer, page.bytes.byteOffset + start, valueBytes);
    return this.#pages.read(this.valueAt, valueBytes);
  }

  #seek(from: Uint8Array): void {
    for (let depth = 0; ; depth++) {
      const page = this.#path[depth]!;
      const at = this.#lastBelow(page, from);
      this.#at[depth] = at;
      if (page.isLeaf) return;
      this.#descend(childOf(page, this.#pages.nodeAt(page, at)));
    }
  }

  /** The last node whose key is below `key`, or -1. The first node of a branch counts as below every key. */
  #lastBelow(page: Page, key: Uint8Array): number {
    let low = page.isLeaf ? 0 : 1;
    let high = page.count;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const node = this.#pages.nodeAt(page, middle);
      const start = node + NODE_HEADER_BYTES;
      const own = page.bytes.subarray(start, start + page.view.getUint16(node + 6, true));
      if (compareBytes(own, key) < 0) low = middle + 1;
      else high = middle;
    }
    return low - 1;
  }

  #descend(number: number): void {
    if (this.#path.length === MAX_DEPTH) throw this.#pages.damaged("a tree is too deep");
    this.#path.push(this.#pages.page(number));
    this.#at.push(-1);
  }

  #take(page: Page, at: number): void {
    const { view, bytes, offset } = page;
    const node = this.#pages.nodeAt(page, at);
    const flags = view.getUint16(node + 4, true);
    const keyBytes = view.getUint16(node + 6, true);
    const valueAt = node + NODE_HEADER_BYTES + keyBytes;
    const valueBytes = view.getUint32(node, true);
    const isElsewhere = (flags & NodeFlag.Overflow) !== 0;
    if (valueAt + (isElsewhere ? 8 : valueBytes) > bytes.length)
      throw this.#pages.damaged("a row lies outside its page");
    this.key = new Uint8Array(page.buffer, bytes.byteOffset + node + NODE_HEADER_BYTES, keyBytes);
    this.valueBytes = valueBytes;
    this.valueAt = isElsewhere
      ? Number(view.getBigUint64(valueAt, true)) * this.#pages.header.pageBytes + PAGE_HEADER_BYTES
      : offset + valueAt;
  }
}

/** Two bytes of the number stand where a leaf's node has its flags. */
export function childOf({ view }: Page, node: number): number {
  return view.getUint32(node, true) + view.getUint16(node + 4, true) * 2 ** 32;
}
