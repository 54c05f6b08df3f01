/**
 * Reads every row of a backend that is being written to, and verifies each checksum. Each step of the scan opens its
 * own short read transaction, so LMDB can keep reusing free pages. The result is therefore not a consistent snapshot.
 * The scan misses any change to a key that it has already passed.
 */
import { BUCKETS, type BucketName, compareBytes, EMPTY_BYTES } from "@quorate/base";
import { successor } from "../export/image-content.ts";
import { LmdbReader } from "../lmdb/node-lmdb-reader.ts";
import { PinnedPages } from "../pages/node-pinned-pages.ts";

/** Bytes of keys and values in one step. */
const STEP_BYTES = 2 * 1024 * 1024;
/** Bucket `key` is last, so that the rows which are appended to it stay ahead of the scan. */
const ORDER: readonly BucketName[] = [...BUCKETS.filter((bucket) => bucket !== "key"), "key"];

type RowVisitor = (bucket: BucketName, key: Uint8Array, value: Uint8Array) => void;

export class LiveScan {
  readonly #file: string;
  readonly #lmdb: LmdbReader | undefined;
  /** Where the next step starts: an index into ORDER, and a key. */
  #bucket = 0;
  #from: Uint8Array = EMPTY_BYTES;

  /**
   * The file must keep its name until `close`.
   * @param mapSizeBytes undefined if this thread is also the file's writer. No commit can then run during a step, so
   *   the scan needs no read transaction.
   */
  constructor(file: string, mapSizeBytes: number | undefined) {
    this.#file = file;
    this.#lmdb = mapSizeBytes === undefined ? undefined : new LmdbReader(file, mapSizeBytes);
  }

  get isDone(): boolean {
    return this.#bucket === ORDER.length;
  }

  /** Returns true if the scan is already beyond this key, and so will not see a change to it. */
  hasPassed(bucket: BucketName, key: Uint8Array): boolean {
    const at = ORDER.indexOf(bucket);
    return at < this.#bucket || (at === this.#bucket && compareBytes(key, this.#from) < 0);
  }

  /**
   * Visits the next batch of rows synchronously. Only the cleanup is asynchronous.
   * @throws StorageError `Corrupt`
   */
  async step(visit: RowVisitor): Promise<void> {
    const transaction = this.#lmdb?.pin();
    let view: PinnedPages | undefined;
    try {
      view = new PinnedPages(this.#file, undefined);
      for (let left = STEP_BYTES; left > 0 && !this.isDone;) left -= this.#read(view, left, visit);
    } finally {
      if (transaction !== undefined) this.#lmdb?.unpin(transaction);
      await view?.close();
    }
  }

  async close(): Promise<void> {
    await this.#lmdb?.close();
  }

  /** Reads about `limit` bytes, or to the end of the current bucket. Returns the bytes read. */
  #read(view: PinnedPages, limit: number, visit: RowVisitor): number {
    const bucket = ORDER[this.#bucket]!;
    const scan = view.scan(bucket, this.#from);
    let bytes = 0;
    let last: Uint8Array = EMPTY_BYTES;
    const take = (key: Uint8Array, value: Uint8Array): void => {
      visit(bucket, key, value);
      bytes += key.length + value.length;
      last = key;
    };
    let isAtEnd = false;
    while (bytes < limit && !isAtEnd) isAtEnd = scan(1, take);
    this.#from = isAtEnd ? EMPTY_BYTES : successor(last);
    if (isAtEnd) this.#bucket++;
    return bytes;
  }
}
