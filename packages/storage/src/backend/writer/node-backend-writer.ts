/**
 * The only writer of a backend's file. It runs off the event loop, because a commit blocks until it is durable. One
 * batch is one transaction, including the buckets' digests. No commit follows a failed one.
 */
import { statSync, truncateSync } from "node:fs";
import { BUCKETS, compareBytes, EMPTY_BYTES } from "@quorate/base";
import type { Digest } from "../bucket-digest.ts";
import { type Chunk, readChanges } from "../buffer/change-log.ts";
import { type MapPlan, mapBudget } from "../lmdb/map-size.ts";
import { checkAddressSpace, freeAddressBytes } from "../lmdb/node-address-space.ts";
import type { LmdbTable, PageCounts } from "../lmdb/node-lmdb.ts";
import {
  createLmdbFile,
  inspectLmdbFile,
  type LmdbFile,
  openLmdbFile,
  putDigests,
  readHeader,
  storedRows,
  unusable,
} from "../lmdb/node-lmdb-file.ts";
import { rowHash, sealRow } from "../node-row-checksum.ts";
import { checkedValue } from "../pages/node-row-scan.ts";
import { KEY_BUCKET } from "../row-layout.ts";
import type { BackendStats } from "./backend-protocol.ts";
import { type KeyScan, type Verified, verifyAtOpen } from "./node-verification.ts";

/**
 * LMDB may leave free pages at the end of the file unwritten, and an intact file would then look truncated. So before
 * each commit, the file is extended beyond its used part. The margin is at least this many bytes plus twice the size of
 * the changes. The extension is sparse, so it takes no disk space.
 */
const SLACK_BYTES = 16 * 1024 * 1024;
/**
 * The reported size excludes up to this many free pages, which would otherwise exhaust a small quota at once. Even a
 * small file has free pages, because LMDB copies each changed page and reuses the original only two commits later.
 */
const SPARE_PAGES = 10;
const APPEND = { append: true } as const;

export class BackendWriter {
  #file: string;
  readonly #mapPlan: MapPlan;
  /** The current size of LMDB's memory map. */
  #mappedBytes = 0;
  /** The file's size when it was opened, or the highest size in use since then if that is more. */
  #peakBytes: number;
  readonly #lmdb: LmdbFile;
  readonly #tables: readonly LmdbTable[];
  /** The last key of each bucket. A greater key is written in LMDB's append mode, which is faster and fills pages. */
  readonly #lastKeys: (Uint8Array | undefined)[];
  /** The page count of each bucket, or undefined if the bucket has changed since it was counted. */
  readonly #pages: (number | undefined)[] = BUCKETS.map(() => undefined);
  readonly #digests: (Digest | undefined)[];
  /** The background verification of bucket `key`. Undefined once the whole file is verified. */
  #scan: KeyScan | undefined;
  #stats: BackendStats;
  #fileBytes: number;

  private constructor(file: string, mapPlan: MapPlan, lmdb: LmdbFile, { digests, rest }: Verified) {
    this.#digests = digests;
    this.#scan = rest;
    this.#file = file;
    this.#mapPlan = mapPlan;
    this.#peakBytes = readHeader(file).usedBytes;
    this.#lmdb = lmdb;
    this.#tables = BUCKETS.map((bucket) => lmdb.tables[bucket]);
    this.#lastKeys = this.#tables.map(lastKeyOf);
    this.#fileBytes = statSync(file).size;
    this.#stats = this.#measure();
  }

  /**
   * Opens the file, creating it if it does not exist.
   * @throws StorageError
   */
  static async open(file: string, mapSizeBytes: number, skipsSyncs = false): Promise<BackendWriter> {
    if (!inspectLmdbFile(file)) await createLmdbFile(file, mapSizeBytes, skipsSyncs);
    const verified = verifyAtOpen(file);
    const mapPlan = { wantedBytes: mapSizeBytes, freeAddressBytes: freeAddressBytes() };
    const lmdb = openLmdbFile({ file, mapSizeBytes, readOnly: false, rows: storedRows, skipsSyncs });
    try {
      lmdb.root.readerCheck();
      return new BackendWriter(file, mapPlan, lmdb, verified);
    } catch (error) {
      await lmdb.root.close();
      throw error;
    }
  }

  get stats(): BackendStats {
    return this.#stats;
  }

  get isVerified(): boolean {
    return this.#scan === undefined;
  }

  /**
   * Continues to verify the file, until it is done or `isOver` returns true.
   * @throws StorageError `Corrupt`
   */
  verify(isOver: () => boolean): void {
    const digest = this.#scan?.step(isOver);
    if (digest === undefined) return;
    this.#digests[KEY_BUCKET] = digest;
    this.#scan = undefined;
  }

  /** Marks the file as verified. Use it only for a file that this thread has just written. */
  skipVerification(): void {
    this.#scan = undefined;
  }

  /** Writes all changes in one transaction; when it returns they are on the disk. */
  commit(chunks: readonly Chunk[]): void {
    const batchBytes = chunks.reduce((sum, { length }) => sum + length, 0);
    this.#checkMapCanGrow(batchBytes);
    this.#keepSlack(batchBytes);
    const { root } = this.#lmdb;
    try {
      root.transactionSync(() => {
        for (const chunk of chunks) readChanges(chunk, (bucket, key, room) => this.#write(bucket, key, room));
        putDigests(root, this.#digests);
      });
    } finally {
      this.#scan?.release();
    }
    this.#stats = this.#measure();
  }

  /** The file has been renamed. */
  renamed(file: string): void {
    this.#file = file;
  }

  close(): Promise<void> {
    return this.#lmdb.root.close();
  }

  #write(bucket: number, key: Uint8Array, room: Uint8Array | undefined): void {
    const table = this.#tables[bucket]!;
    this.#pages[bucket] = undefined;
    const last = this.#lastKeys[bucket];
    const isAbove = last === undefined || compareBytes(key, last) > 0;
    if (!isAbove) this.#replace(bucket, key, room);
    else if (room !== undefined) {
      this.#count(bucket, key, sealRow(bucket, key, room), 1);
      if (!table.putSync(key, room, APPEND)) throw new Error("a key above the last one was not accepted at the end");
      // Copy the key, because it points into a chunk that will be reused.
      if (last !== undefined && last.length === key.length) last.set(key);
      else this.#lastKeys[bucket] = key.slice();
    }
  }

  /**
   * Overwrites, inserts or removes a row that is not above the bucket's last key. If the last key itself is removed,
   * `#lastKeys` needs no update, because any key above it can still be appended.
   */
  #replace(bucket: number, key: Uint8Array, room: Uint8Array | undefined): void {
    const table = this.#tables[bucket]!;
    if (bucket === KEY_BUCKET) {
      this.#scan?.beforeChange(key);
      const existed = room === undefined ? table.removeSync(key) : table.doesExist(key);
      if (existed) this.#count(bucket, key, rowHash(bucket, key, EMPTY_BYTES), -1);
    } else {
      const stored = table.get(key);
      const old = stored && checkedValue(this.#file, BUCKETS[bucket]!, key, stored);
      if (old !== undefined) this.#count(bucket, key, rowHash(bucket, key, old), -1);
      if (room === undefined) table.removeSync(key);
    }
    if (room === undefined) return;
    this.#count(bucket, key, sealRow(bucket, key, room), 1);
    table.putSync(key, room);
  }

  #count(bucket: number, key: Uint8Array, hash: number, sign: 1 | -1): void {
    this.#digests[bucket]?.update(hash, sign);
    if (bucket === KEY_BUCKET) this.#scan?.changed(key, hash, sign);
  }

  /**
   * LMDB doubles its memory map when the data outgrows it, and crashes if the process lacks the address space. This
   * check throws an error first if the batch could cause that crash.
   */
  #checkMapCanGrow(batchBytes: number): void {
    const neededBytes = this.#stats.sizeInUseBytes + 2 * batchBytes + SLACK_BYTES;
    if (neededBytes > this.#mappedBytes) checkAddressSpace(this.#file, 2 * neededBytes);
  }

  #keepSlack(batchBytes: number): void {
    const wanted = this.#stats.sizeBytes + 2 * batchBytes + SLACK_BYTES;
    if (this.#fileBytes >= wanted) return;
    this.#fileBytes = wanted + SLACK_BYTES;
    // Check the real size first. On Windows, LMDB may already have extended the file further, and shortening a mapped
    // file would fail.
    if (statSync(this.#file).size < this.#fileBytes) truncateSync(this.#file, this.#fileBytes);
  }

  #measure(): BackendStats {
    const { root } = this.#lmdb;
    const stats = root.getStats();
    let pages = 2 + pagesOf(stats) + pagesOf(stats.free);
    for (const [bucket, table] of this.#tables.entries()) {
      this.#pages[bucket] ??= pagesOf(table.getStats());
      pages += this.#pages[bucket];
    }
    const filePages = stats.lastPageNumber + 1;
    if (pages > filePages) throw unusable(this.#file, "it counts more pages in use than it has");
    root.resetReadTxn();
    const sizeBytes = Math.max(pages, filePages - SPARE_PAGES) * stats.pageSize;
    const sizeInUseBytes = pages * stats.pageSize;
    this.#mappedBytes = stats.mapSize;
    this.#peakBytes = Math.max(this.#peakBytes, sizeInUseBytes);
    return { sizeBytes, sizeInUseBytes, mapSizeBytes: mapBudget(this.#mapPlan, this.#peakBytes) };
  }
}

function pagesOf(counts: PageCounts): number {
  return counts.treeBranchPageCount + counts.treeLeafPageCount + counts.overflowPages;
}

/** Returns a table's last key. Without the explicit `end: undefined`, the library would skip the key "\0". */
function lastKeyOf(table: LmdbTable): Uint8Array | undefined {
  for (const key of table.getKeys({ reverse: true, limit: 1, end: undefined })) return new Uint8Array(key);
  return undefined;
}
