/**
 * Fills a new backend file with all its rows, for imports and defragmentation. LMDB creates the file with empty
 * buckets, this class writes the buckets' pages directly, and LMDB then reopens the file. The work blocks its thread.
 * The file has a temporary name, and the caller must either rename or discard it.
 */
import { closeSync, fdatasync, fsyncSync, openSync, writeSync } from "node:fs";
import { promisify } from "node:util";
import { assert, type BucketName, compareBytes, EMPTY_BYTES } from "@quorate/base";
import { Digest, encodeDigest } from "../bucket-digest.ts";
import { createLmdbFile, MAX_KEY_BYTES, readRecords, removeLmdbFile } from "../lmdb/node-lmdb-file.ts";
import { rowChecksum, rowHash } from "../node-row-checksum.ts";
import { PageRun, TreeFill } from "../pages/lmdb-fill.ts";
import { TREE_BYTES } from "../pages/lmdb-layout.ts";
import type { LmdbPages } from "../pages/lmdb-pages.ts";
import { BUCKET_NUMBER } from "../row-layout.ts";
import { BackendWriter } from "../writer/node-backend-writer.ts";

/** Bytes written between two background syncs, which keep the last sync short. */
const SYNC_BYTES = 32 * 1024 * 1024;
const sync = promisify(fdatasync);

/** The bucket that is being filled. */
type Open = { readonly name: BucketName; readonly tree: TreeFill; readonly digest: Digest; last: Uint8Array };

export class BackendFiller {
  readonly #file: string;
  readonly #mapSizeBytes: number;
  /** The header and bucket records of the empty file, as LMDB created it. */
  readonly #template: LmdbPages;
  readonly #run: PageRun;
  #fd: number | undefined;
  #open: Open | undefined;
  readonly #filled = new Set<BucketName>();
  #rows = 0;
  #unsynced = 0;
  #syncing: Promise<void> = Promise.resolve();
  #writer: BackendWriter | undefined;

  private constructor(file: string, mapSizeBytes: number) {
    this.#file = file;
    this.#mapSizeBytes = mapSizeBytes;
    this.#template = readRecords(file);
    const { pageBytes, usedBytes, transaction } = this.#template.header;
    const firstPage = usedBytes / pageBytes;
    this.#run = new PageRun({ firstPage, pageBytes, transaction }, (offset, bytes) => this.#write(offset, bytes));
    this.#fd = openSync(file, "r+");
  }

  /** Starts over, replacing what an earlier attempt left under this name. */
  static async create(file: string, mapSizeBytes: number): Promise<BackendFiller> {
    removeLmdbFile(file);
    // The empty file needs no syncs. `finish` syncs all of its pages, and the caller syncs its final name.
    await createLmdbFile(file, mapSizeBytes, true);
    return new BackendFiller(file, mapSizeBytes);
  }

  /** Rows put so far. */
  get rows(): number {
    return this.#rows;
  }

  /**
   * Adds a row. The rows of a bucket must be added consecutively, in key order.
   * @throws the file system's error if a write fails.
   */
  put(bucket: BucketName, key: Uint8Array, value: Uint8Array): void {
    assert(key.length > 0 && key.length <= MAX_KEY_BYTES, "a key has a length that LMDB accepts");
    const open = this.#open?.name === bucket ? this.#open : this.#startBucket(bucket);
    assert(compareBytes(open.last, key) < 0, "rows come in the order of their keys");
    const number = BUCKET_NUMBER[bucket];
    open.tree.add(key, value, rowChecksum(number, key, value));
    open.digest.update(rowHash(number, key, value), 1);
    // Copy the key, because the caller may reuse its memory.
    if (open.last.length === key.length) open.last.set(key);
    else open.last = key.slice();
    this.#rows++;
  }

  /** Whether enough unsynced data has been written that the caller should await `pace`. */
  get isDue(): boolean {
    return this.#unsynced >= SYNC_BYTES;
  }

  /**
   * Syncs in the background while more rows are put.
   * @throws the error of the previous sync
   */
  async pace(): Promise<void> {
    await this.#syncing;
    this.#unsynced = 0;
    this.#syncing = sync(this.#descriptor);
    // The error is reported to the next caller that awaits it.
    this.#syncing.catch(() => {});
  }

  /** Makes all rows durable, and reopens the file through LMDB. Returns the writer for all further changes. */
  async finish(): Promise<BackendWriter> {
    this.#finishBucket();
    this.#run.flush();
    const { lastPageAt } = this.#template.header;
    writeAll(this.#descriptor, uint64(this.#run.lastPage), lastPageAt);
    await this.#syncing;
    fsyncSync(this.#descriptor);
    this.#closeFile();
    this.#writer = await BackendWriter.open(this.#file, this.#mapSizeBytes);
    this.#writer.skipVerification();
    return this.#writer;
  }

  /** Closes and removes the file. */
  async discard(): Promise<void> {
    await this.#syncing.catch(() => {});
    this.#closeFile();
    await this.#writer?.close();
    removeLmdbFile(this.#file);
  }

  get #descriptor(): number {
    assert(this.#fd !== undefined, "the file is being filled");
    return this.#fd;
  }

  #startBucket(name: BucketName): Open {
    this.#finishBucket();
    assert(!this.#filled.has(name), "the rows of a bucket follow one another");
    this.#filled.add(name);
    this.#open = { name, tree: new TreeFill(this.#run), digest: new Digest(), last: EMPTY_BYTES };
    return this.#open;
  }

  /** Finishes the current bucket, and overwrites its tree record and its digest in place in the main tree. */
  #finishBucket(): void {
    const open = this.#open;
    if (open === undefined) return;
    const { at, record } = this.#template.tree(open.name);
    const changed = record.slice();
    open.tree.finish(new DataView(changed.buffer, 0, TREE_BYTES));
    writeAll(this.#descriptor, changed, at);
    const digestAt = this.#template.digestRecord(open.name)?.at;
    assert(digestAt !== undefined, "a new file has digests");
    writeAll(this.#descriptor, encodeDigest(open.digest, this.#template.header.transaction), digestAt);
    this.#open = undefined;
  }

  #write(offset: number, bytes: Uint8Array): void {
    writeAll(this.#descriptor, bytes, offset);
    this.#unsynced += bytes.length;
  }

  #closeFile(): void {
    if (this.#fd !== undefined) closeSync(this.#fd);
    this.#fd = undefined;
  }
}

function uint64(value: number): Uint8Array {
  const bytes = new Uint8Array(8);
  new DataView(bytes.buffer).setBigUint64(0, BigInt(value), true);
  return bytes;
}

function writeAll(fd: number, bytes: Uint8Array, offset: number): void {
  for (let done = 0; done < bytes.length;) done += writeSync(fd, bytes, done, bytes.length - done, offset + done);
}
