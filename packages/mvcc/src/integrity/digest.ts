/**
 * Quorate members compare their data by a digest. The digest is the sum of the hashes of all rows, modulo 2^32. A write
 * adds the hashes of its new rows, and a compaction subtracts the hashes of the rows that it removes. Neither needs to
 * read any other row.
 *
 *   digest of a compaction = rows that existed when the store was opened
 *                          + rows written before the compaction was requested
 *                          - rows removed before the compaction finished
 *
 * A background scan of the rows supplies the first term. The digest is never saved to disk, so it cannot become stale
 * if another program changes the backend.
 *
 * All members must compute the digest in the same way. If you change `rowDigest`, exchange the new digests through a
 * new peer endpoint, so that they are never compared with digests from older releases.
 */
import { crc32c, crc32cOfView, mixHash } from "@quorate/base";

/**
 * A checksum that members compare to detect corruption. It covers the rows that survive a compaction, except for rows
 * written after the compaction was requested.
 */
export type CompactionDigest = { readonly compactRevision: number; readonly digest: number };

const MAX_REMEMBERED = 10;

/**
 * Returns the hash of one row. The store's digest is the sum of these hashes.
 * @param view An optional DataView that starts at the row's first byte. Passing it makes hashing faster.
 */
export function rowDigest(main: number, sub: number, row: Uint8Array, view?: DataView): number {
  const seed = mixHash(main | 0) ^ sub;
  return mixHash(view === undefined ? crc32c(row, seed) : crc32cOfView(view, seed, 0, row.length));
}

/**
 * A recomputation of the digest from the stored rows, up to revision `lastRev`. `main` and `sub` are the revision of
 * the last row read so far.
 */
type Recount = { readonly lastRev: number; sum: number; main: number; sub: number };

export class StoreDigest {
  /** The digest of the rows that existed when the store was opened. It is undefined until a scan has read them. */
  #opened: number | undefined;
  #written = 0;
  #removed = 0;
  #recount: Recount | undefined = undefined;
  /**
   * The digests of recent compactions, without the term `#opened`. That term may still be unknown when a compaction
   * finishes, so `list` adds it later.
   */
  readonly #compactions: CompactionDigest[] = [];

  constructor(isEmpty: boolean) {
    this.#opened = isEmpty ? 0 : undefined;
  }

  /** The digest of the rows written since the store was opened. */
  get written(): number {
    return this.#written;
  }

  /**
   * Returns the digests of recent compactions, oldest first. The list is empty until the background scan has read all
   * rows that existed when the store was opened.
   */
  list(): CompactionDigest[] {
    const opened = this.#opened;
    if (opened === undefined) return [];
    return this.#compactions.map(({ compactRevision, digest }) => ({
      compactRevision,
      digest: (opened + digest) >>> 0,
    }));
  }

  add(digest: number): void {
    this.#written = (this.#written + digest) | 0;
  }

  remove(main: number, sub: number, row: Uint8Array): void {
    const digest = rowDigest(main, sub, row);
    this.#removed = (this.#removed + digest) | 0;
    const recount = this.#recount;
    if (recount === undefined || main > recount.lastRev) return;
    const isUnread = main > recount.main || (main === recount.main && sub > recount.sub);
    if (isUnread) recount.sum = (recount.sum + digest) | 0;
  }

  /**
   * Records that a compaction has removed its last row.
   * @param written The value of `this.written` when the compaction was requested.
   */
  compacted(compactRevision: number, written: number): void {
    this.#compactions.push({ compactRevision, digest: written - this.#removed });
    if (this.#compactions.length > MAX_REMEMBERED) this.#compactions.shift();
  }

  /**
   * Begins to recompute the digest from the rows in the backend.
   * @param lastRev the store's revision. No transaction may be open.
   */
  beginRecount(lastRev: number): void {
    this.#recount = { lastRev, sum: (this.#removed - this.#written) | 0, main: -1, sub: 0 };
  }

  /** Adds a stored row to the digest that is being recomputed. Rows must be passed in revision order. */
  recount(main: number, sub: number, row: Uint8Array): void {
    const recount = this.#recount!;
    recount.sum = (recount.sum + rowDigest(main, sub, row)) | 0;
    recount.main = main;
    recount.sub = sub;
  }

  /**
   * Finishes recomputing the digest, and adopts the result. Returns false if the result differs from the running
   * digest, which means that the backend no longer has the rows that were written.
   */
  endRecount(): boolean {
    const { sum } = this.#recount!;
    const isSame = (this.#opened ?? sum) === sum;
    this.#opened = sum;
    this.#recount = undefined;
    return isSame;
  }
}
