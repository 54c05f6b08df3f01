/**
 * Reads the pages of one commit of an LMDB file. The caller selects the commit by passing its header. Each page is
 * validated, so a damaged page causes an error here, whereas it could crash LMDB. If the file is being written to, the
 * caller must keep the commit's pages from being reused.
 */
import { BUCKETS, type BucketName } from "@quorate/base";
import type { ImageSource } from "../../bbolt/source.ts";
import type { StorageError } from "../../errors.ts";
import { type Digest, decodeDigest, digestName } from "../bucket-digest.ts";
import { damagedFile } from "../damage-errors.ts";
import type { LmdbHeader } from "./lmdb-header.ts";
import {
  NodeFlag,
  overflowPages,
  PAGE_HEADER_BYTES,
  PAGE_KIND_AT,
  PAGE_TRANSACTION_AT,
  PageKind,
  PLACE_BYTES,
  PLACES_END_AT,
  RUN_PAGES_AT,
  shapeOf,
  TREE_BYTES,
  type TreeShape,
} from "./lmdb-layout.ts";
import { nodesProblem, type Page, type TreeKind } from "./lmdb-page.ts";
import { LmdbWalk } from "./lmdb-walk.ts";

/** A row of LMDB's main tree, which describes a bucket or holds its digest. `at` is the file offset of `record`. */
export type TreeRecord = { readonly at: number; readonly record: Uint8Array; readonly shape: TreeShape };

export type PagesOptions = {
  /** Called for the pages that are read. Returns false if they cannot be part of this tree. */
  readonly mayUse?: (first: number, count: number, transaction: bigint, tree: TreeKind) => boolean;
  /** How many validated branch pages to cache. This helps a caller that seeks often. */
  readonly cachedBranches?: number;
};

export class LmdbPages {
  readonly header: LmdbHeader;
  readonly file: string;
  readonly #source: ImageSource;
  readonly #options: PagesOptions;
  readonly #branches = new Map<number, Page>();
  readonly #records: ReadonlyMap<string, TreeRecord>;

  /** @throws StorageError `Corrupt` */
  constructor(file: string, source: ImageSource, header: LmdbHeader, options: PagesOptions = {}) {
    this.file = file;
    this.#source = source;
    this.header = header;
    this.#options = options;
    this.#records = this.#readRecords();
  }

  /**
   * Returns the record that holds the root page, depth and counts of a bucket's tree.
   * @throws StorageError where there is no such bucket
   */
  tree(bucket: BucketName): TreeRecord {
    const place = this.#records.get(bucket);
    if (place === undefined) throw this.damaged(`it has no bucket "${bucket}"`);
    return place;
  }

  digestRecord(bucket: BucketName): TreeRecord | undefined {
    return this.#records.get(digestName(bucket));
  }

  /** Returns the row count and hash sum that this commit stored for a bucket, or undefined if it stored none. */
  digest(bucket: BucketName): Digest | undefined {
    const stored = this.digestRecord(bucket);
    const digest = stored === undefined ? "stale" : decodeDigest(stored.record, this.header.transaction);
    if (digest === "damaged") throw this.damaged(`the digest of bucket "${bucket}" does not match its checksum`);
    return digest === "stale" ? undefined : digest;
  }

  /**
   * Throws if `found`, which was computed from a bucket's rows, differs from the stored digest or from LMDB's own row
   * count. If no digest is stored, only the count is checked.
   */
  checkDigest(bucket: BucketName, found: Digest): void {
    const stored = this.digest(bucket);
    for (const rows of [stored?.rows ?? found.rows, this.tree(bucket).shape.rows])
      if (rows !== found.rows) throw this.damaged(`bucket "${bucket}" has ${found.rows} of its ${rows} rows`);
    if (stored !== undefined && stored.sum !== found.sum)
      throw this.damaged(`the rows of bucket "${bucket}" do not match their digest`);
  }

  /** Returns a cursor whose first `next` moves to the bucket's first row, or to the first key >= `from`. */
  walk(bucket: BucketName, from?: Uint8Array): LmdbWalk {
    return new LmdbWalk(this, "bucket", this.tree(bucket).shape, from);
  }

  /** Reads a branch or leaf page, and validates its header and nodes. */
  page(number: number, tree: TreeKind = "bucket"): Page {
    const cached = this.#branches.get(number);
    if (cached !== undefined) return cached;
    const { pageBytes } = this.header;
    const offset = number * pageBytes;
    const bytes = this.read(offset, pageBytes);
    const view = new DataView(bytes.buffer, bytes.byteOffset, pageBytes);
    const isLeaf = view.getUint16(PAGE_KIND_AT, true) === PageKind.Leaf;
    this.#checkHeader(view, number, isLeaf ? PageKind.Leaf : PageKind.Branch, 1, tree);
    const count = view.getUint16(PLACES_END_AT, true) / PLACE_BYTES;
    const page = { number, offset, bytes, buffer: bytes.buffer, view, isLeaf, count };
    const problem = nodesProblem(page, tree);
    if (problem !== undefined) throw this.damaged(`page ${number} ${problem}`);
    if (!isLeaf && this.#branches.size < (this.#options.cachedBranches ?? 0)) this.#branches.set(number, page);
    return page;
  }

  /**
   * Reads the first `length` bytes of a value on overflow pages.
   * @param placeAt the offset, in the leaf page, of the reference to the overflow pages.
   */
  longValue({ view }: Page, placeAt: number, length: number): Uint8Array {
    const { pageBytes, usedBytes } = this.header;
    const first = Number(view.getBigUint64(placeAt, true));
    const count = Number(view.getBigUint64(placeAt + 16, true));
    if (count < overflowPages(length, pageBytes) || (first + count) * pageBytes > usedBytes)
      throw this.damaged("a long value has a wrong count of pages");
    const bytes = this.read(first * pageBytes, PAGE_HEADER_BYTES + length);
    const head = new DataView(bytes.buffer, bytes.byteOffset, PAGE_HEADER_BYTES);
    if (head.getUint32(RUN_PAGES_AT, true) !== count) throw this.damaged("a long value has a wrong count of pages");
    this.#checkHeader(head, first, PageKind.Overflow, count, "bucket");
    return bytes.subarray(PAGE_HEADER_BYTES);
  }

  /** @throws StorageError if the range extends beyond the commit's last page, or beyond the file. */
  read(offset: number, length: number): Uint8Array {
    const isThere = offset + length <= Math.min(this.#source.size, this.header.usedBytes);
    const bytes = isThere ? this.#source.read(offset, length) : undefined;
    if (bytes?.length !== length) throw this.damaged(`it ends before ${offset} + ${length}`);
    return bytes;
  }

  damaged(problem: string): StorageError {
    return damagedFile(this.file, problem);
  }

  #checkHeader(view: DataView, number: number, kind: number, count: number, tree: TreeKind): void {
    if (Number(view.getBigUint64(0, true)) !== number || view.getUint16(PAGE_KIND_AT, true) !== kind)
      throw this.damaged(`page ${number} is not part of a tree`);
    const transaction = view.getBigUint64(PAGE_TRANSACTION_AT, true);
    if (transaction > this.header.transaction) throw this.damaged(`page ${number} is of a later commit than its tree`);
    if (this.#options.mayUse?.(number, count, transaction, tree) === false)
      throw this.damaged(`page ${number} is part of a tree, but is also free or part of another`);
  }

  /** Reads the rows of LMDB's main tree, by name. Each key is a bucket's or digest's name and a zero byte. */
  #readRecords(): Map<string, TreeRecord> {
    const records = new Map<string, TreeRecord>();
    const walk = new LmdbWalk(this, "main", shapeOf(this.header.mainTree));
    while (walk.next()) {
      const name = String.fromCharCode(...walk.key.subarray(0, -1));
      const isTree = walk.flags === NodeFlag.Tree;
      if (walk.valueBytes !== TREE_BYTES || walk.key.at(-1) !== 0 || isTree !== BUCKETS.includes(name as BucketName))
        throw this.damaged("its main tree has a row that is neither a bucket nor a digest");
      const record = walk.value();
      records.set(name, { at: walk.valueAt, record, shape: shapeOf(record) });
    }
    return records;
  }
}
