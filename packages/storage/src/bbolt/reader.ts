/**
 * Reads a bbolt image: buckets in name order, and pairs in key order. Each page is read once. Memory holds only the
 * pages from the root to the current leaf, one bit per page, and one value. Any structural damage throws a BboltError.
 * Keys and values have no checksum in bbolt, so only the SHA-256 of a snapshot file protects them (snapshot-save.ts).
 */
import { assert, compareBytes, viewOf } from "@quorate/base";
import { BboltError } from "./errors.ts";
import { BUCKET_HEADER_BYTES, FIRST_TREE_PAGE, getU64, MAX_PAGE_BYTES, MIN_PAGE_BYTES } from "./format.ts";
import { chooseMeta, META_PAGE_BYTES, type Meta, type MetaRead, readMetaPage } from "./meta.ts";
import { type PageReader, type PageSpace, takeFreelist } from "./page-reader.ts";
import { PageSet } from "./page-set.ts";
import { type ImageSource, readExactly } from "./source.ts";
import { TreeWalk } from "./tree-walk.ts";
import { type Pair, WRITTEN_TXID } from "./writer.ts";

/** The default size limit of a value. It is etcd's limit for a raft message, so no request can have been longer. */
const DEFAULT_MAX_VALUE_BYTES = 512 * 1024 * 1024;

export type ReadOptions = {
  /** The size limit of a value, which bounds the reader's memory. A value that fits in one page is always accepted. */
  readonly maxValueBytes?: number;
};

/** An opened image. The constructor validates the meta pages; other pages are read on demand. */
export class BboltImage {
  readonly pageSize: number;
  /** Pages in use or free; the file may be longer. */
  readonly pageCount: number;
  readonly txid: number;
  readonly #source: ImageSource;
  readonly #meta: Meta;
  readonly #maxValueBytes: number;

  /** @throws BboltError if the source is not a bbolt image, or is truncated. */
  constructor(source: ImageSource, options: ReadOptions = {}) {
    const meta = readMeta(source);
    this.pageSize = meta.pageSize;
    this.pageCount = meta.pageCount;
    this.txid = meta.txid;
    this.#source = source;
    this.#meta = meta;
    this.#maxValueBytes = options.maxValueBytes ?? DEFAULT_MAX_VALUE_BYTES;
  }

  /** Bytes of the image. */
  get byteLength(): number {
    return this.pageSize * this.pageCount;
  }

  /** True if bbolt has committed to the file, as etcd does at every start. False for a file as Quorate exported it. */
  get isModified(): boolean {
    return this.txid > WRITTEN_TXID;
  }

  /** Yields the buckets in name order. No page is read twice in one iteration, even if the buckets' pairs are read. */
  *buckets(): Generator<BucketReader, void, void> {
    const pages = new PageSet(this.pageCount);
    const maxValueBytes = this.#maxValueBytes;
    const space: PageSpace = { source: this.#source, pageSize: this.pageSize, maxValueBytes, pages };
    if (this.#meta.freelist !== undefined) takeFreelist(space, this.#meta.freelist);
    const root = TreeWalk.ofPage(space, this.#meta.root);
    for (let leaf = root.next(); leaf !== undefined; leaf = root.next()) yield bucketOf(space, leaf);
  }

  /** Returns the bucket of this name, or undefined. It searches the buckets in order. */
  bucket(name: Uint8Array): BucketReader | undefined {
    for (const bucket of this.buckets()) if (compareBytes(bucket.name, name) === 0) return bucket;
    return undefined;
  }
}

/** One bucket of an image. */
export class BucketReader {
  readonly name: Uint8Array;
  readonly sequence: number;
  #open: (() => TreeWalk) | undefined;

  /** @param open starts the walk over the bucket's pages. It can be called only once. */
  constructor(name: Uint8Array, sequence: number, open: () => TreeWalk) {
    this.name = name;
    this.sequence = sequence;
    this.#open = open;
  }

  /**
   * Yields the pairs in key order, as views of the source's memory. It can be called only once. To read the pairs
   * again, get a new `BucketReader` from the image.
   */
  *pairs(): Generator<Pair, void, void> {
    const walk = this.#walk();
    for (let leaf = walk.next(); leaf !== undefined; leaf = walk.next()) {
      if (leaf.isBucket) throw new BboltError("Unsupported", "holds a bucket inside a bucket", leaf.id);
      yield { key: leaf.key, value: leaf.value };
    }
  }

  /** Returns the greatest key without scanning the bucket. Call either this or `pairs`, but not both. */
  lastKey(): Uint8Array | undefined {
    return this.#walk().lastKey();
  }

  #walk(): TreeWalk {
    assert(this.#open !== undefined, "a bucket that was taken from an image is read once");
    const walk = this.#open();
    this.#open = undefined;
    return walk;
  }
}

function bucketOf(space: PageSpace, { id, isBucket, key, value }: PageReader): BucketReader {
  if (!isBucket) throw new BboltError("Unsupported", "holds a pair outside any bucket", id);
  if (value.length < BUCKET_HEADER_BYTES) throw new BboltError("BadElement", "holds a bucket without a header", id);
  const view = viewOf(value);
  const root = getU64(view, 0);
  const sequence = getU64(view, 8);
  if (root === undefined) throw new BboltError("PageOutOfRange", "holds a bucket beyond any image", id);
  if (sequence === undefined) throw new BboltError("BadElement", "holds a bucket with an impossible sequence", id);
  if (root !== 0 && value.length !== BUCKET_HEADER_BYTES)
    throw new BboltError("BadElement", "holds a bucket with both a root and a page", id);
  const open = (): TreeWalk =>
    root === 0 ? TreeWalk.ofInline(value.subarray(BUCKET_HEADER_BYTES), id) : TreeWalk.ofPage(space, root);
  return new BucketReader(key, sequence, open);
}

/** The valid meta page, with its numbers checked against the file. */
function readMeta(source: ImageSource): Meta {
  const first = readMetaPage(readExactly(source, 0, META_PAGE_BYTES));
  const meta = chooseMeta(first, first.kind === "meta" ? metaAt(source, first.meta.pageSize) : searchMeta(source));
  const { pageSize, pageCount, root } = meta;
  if (root < FIRST_TREE_PAGE || root >= pageCount)
    throw new BboltError("BadMeta", `root page ${root} of ${pageCount} pages`);
  if (pageCount * pageSize > source.size)
    throw new BboltError("Truncated", `${pageCount} pages of ${pageSize} bytes in ${source.size} bytes`);
  return meta;
}

/** Reads meta page 1, assuming the given page size. */
function metaAt(source: ImageSource, pageSize: number): MetaRead {
  if (pageSize + META_PAGE_BYTES > source.size)
    return { kind: "bad", code: "Truncated", problem: "there is no second meta page" };
  const read = readMetaPage(readExactly(source, pageSize, META_PAGE_BYTES));
  if (read.kind === "meta" && read.meta.pageSize !== pageSize)
    return { kind: "bad", code: "BadMeta", problem: "a meta page of another page size" };
  return read;
}

/**
 * Finds meta page 1 when meta page 0 is damaged. The page size is then unknown, so it tries every size, as bbolt does.
 */
function searchMeta(source: ImageSource): MetaRead {
  let found: MetaRead = metaAt(source, MIN_PAGE_BYTES);
  for (let size = 2 * MIN_PAGE_BYTES; size <= MAX_PAGE_BYTES && found.kind === "bad"; size *= 2)
    found = metaAt(source, size);
  return found;
}
