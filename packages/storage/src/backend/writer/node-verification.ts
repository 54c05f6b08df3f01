/**
 * Verifies a backend's file on the writer's thread. The free list, the small buckets and the end of bucket `key` are
 * checked before LMDB opens the file. The rest of bucket `key` is scanned in steps between commits.
 *
 * One read transaction for the whole scan would keep LMDB from reusing free pages. So each step reads the newest
 * commit. The writer reports its changes to the scan, which corrects its digest for rows that it has already passed.
 */
import { rmSync, statSync, writeFileSync } from "node:fs";
import { BUCKETS, type BucketName, compareBytes, EMPTY_BYTES } from "@quorate/base";
import { pathExists } from "@quorate/files";
import { type FileSource, openFileSource } from "../../bbolt/node-file-source.ts";
import { Digest } from "../bucket-digest.ts";
import { successor } from "../export/image-content.ts";
import { MAX_KEY_BYTES, readHeader } from "../lmdb/node-lmdb-file.ts";
import { claimFreePages, PageClaims } from "../pages/lmdb-free-list.ts";
import { HEADER_PAGES } from "../pages/lmdb-layout.ts";
import { LmdbPages, type PagesOptions } from "../pages/lmdb-pages.ts";
import { scanRows } from "../pages/node-row-scan.ts";

/** If bucket `key` is at most this large, all of it is verified at opening, which takes some milliseconds. */
const VERIFY_AT_OPEN_BYTES = 4 * 1024 * 1024;
const CACHED_BRANCHES = 64;
/** Rows between two checks of the clock. */
const STEP_ROWS = 8;
const ABOVE_ALL_KEYS = new Uint8Array(MAX_KEY_BYTES + 1).fill(0xff);

export type Verified = {
  /** The digests by bucket number. If the file stores none for bucket `key`, that element is undefined. */
  readonly digests: (Digest | undefined)[];
  /** The scan that verifies the rest of bucket `key`, or undefined if everything is verified. */
  readonly rest: KeyScan | undefined;
};

/** Makes the next open verify the whole file before it returns. */
export function markSuspect(file: string): void {
  try {
    writeFileSync(suspectMarker(file), "");
  } catch {
    // The marker is optional. Without it, the background scan finds the damage again after the next start.
  }
}

function suspectMarker(file: string): string {
  return `${file}.suspect`;
}

/**
 * Verifies a file that nobody writes to.
 * @throws StorageError `Corrupt`
 */
export function verifyAtOpen(file: string): Verified {
  const header = readHeader(file);
  const source = openFileSource(file);
  try {
    const filePages = header.usedBytes / header.pageBytes;
    const claims = new PageClaims(filePages);
    const pages = new LmdbPages(file, source, header, { mayUse: (first, count) => claims.claim(first, count) });
    claimFreePages(pages, claims);
    const digests = BUCKETS.map((bucket) => (bucket === "key" ? pages.digest(bucket) : verifyBucket(pages, bucket)));
    const keys = pages.tree("key").shape;
    if (HEADER_PAGES + claims.claimed + keys.pages > filePages) throw pages.damaged("it counts more pages than it has");
    if (keys.pages * header.pageBytes <= VERIFY_AT_OPEN_BYTES || pathExists(suspectMarker(file))) {
      digests[BUCKETS.indexOf("key")] = verifyBucket(pages, "key");
      rmSync(suspectMarker(file), { force: true });
      return { digests, rest: undefined };
    }
    // `claims` now holds the free pages and the pages of the other trees, so the scan of bucket `key` must not reach
    // any of them. There are two exceptions: the scan rereads the main tree, and a later commit may reuse a free page.
    const rest = new KeyScan(
      file,
      (first, count, transaction, tree) =>
        tree === "main" || transaction > header.transaction || claims.isUnclaimed(first, count),
    );
    return { digests, rest };
  } finally {
    source.close();
  }
}

function verifyBucket(pages: LmdbPages, bucket: BucketName): Digest {
  const digest = new Digest();
  scanRows(pages, bucket, undefined, digest)(Number.POSITIVE_INFINITY, () => {});
  return digest;
}

/** Verifies bucket `key` in steps, between commits. Its methods throw StorageError `Corrupt`. */
export class KeyScan {
  readonly #file: string;
  readonly #inode: bigint;
  readonly #options: PagesOptions;
  /** The digest of the rows scanned so far (up to the key `#last`), including later changes to them. */
  readonly #scanned = new Digest();
  #last: Uint8Array = EMPTY_BYTES;
  /** The keys of the leaf that `beforeChange` checked last. */
  #checked = { from: EMPTY_BYTES, to: EMPTY_BYTES };
  #view: { readonly source: FileSource; readonly pages: LmdbPages } | undefined;

  constructor(file: string, mayUse: NonNullable<PagesOptions["mayUse"]>) {
    this.#file = file;
    this.#inode = inodeOf(file);
    this.#options = { mayUse, cachedBranches: CACHED_BRANCHES };
    try {
      // Check the end of the bucket now, because new revisions are appended there.
      this.beforeChange(ABOVE_ALL_KEYS);
    } finally {
      this.release();
    }
  }

  /** Checks the pages that LMDB will touch to change this key, unless the scan has passed them. */
  beforeChange(key: Uint8Array): void {
    if (this.#hasPassed(key)) return;
    if (compareBytes(this.#checked.from, key) <= 0 && compareBytes(key, this.#checked.to) <= 0) return;
    const to = this.#pages()?.walk("key", key).checkNeighbours() ?? EMPTY_BYTES;
    this.#checked = { from: key.slice(), to };
  }

  /** Reports that a row was added (1) or removed (-1). If the scan is already beyond it, the digest is corrected. */
  changed(key: Uint8Array, hash: number, sign: 1 | -1): void {
    if (this.#hasPassed(key)) this.#scanned.update(hash, sign);
  }

  /** Scans rows until `isOver` returns true, but at least one. Returns the bucket's digest if the scan is complete. */
  step(isOver: () => boolean): Digest | undefined {
    try {
      const pages = this.#pages();
      if (pages === undefined) return undefined;
      const scan = scanRows(pages, "key", successor(this.#last), this.#scanned);
      const visit = (key: Uint8Array): void => {
        this.#last = key;
      };
      while (!scan(STEP_ROWS, visit)) if (isOver()) return undefined;
      pages.checkDigest("key", this.#scanned);
      return this.#scanned;
    } finally {
      this.release();
    }
  }

  /** Closes the file, so that the scan next reads the newest commit. Call it after every commit. */
  release(): void {
    this.#view?.source.close();
    this.#view = undefined;
  }

  #hasPassed(key: Uint8Array): boolean {
    return compareBytes(key, this.#last) <= 0;
  }

  /** Returns the pages of the newest commit, or undefined if a defragmentation has replaced the file. */
  #pages(): LmdbPages | undefined {
    if (this.#view !== undefined) return this.#view.pages;
    const source = openFileSource(this.#file);
    try {
      const header = readHeader(this.#file);
      if (inodeOf(this.#file) !== this.#inode) return undefined;
      this.#view = { source, pages: new LmdbPages(this.#file, source, header, this.#options) };
      return this.#view.pages;
    } finally {
      if (this.#view === undefined) source.close();
    }
  }
}

function inodeOf(file: string): bigint {
  return statSync(file, { bigint: true }).ino;
}
