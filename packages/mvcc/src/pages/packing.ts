/**
 * Repacks pages. Repacking rewrites a page to close the gaps between its records, and recomputes the prefix that its
 * keys share. The tree uses repacking to make space in a page, to split a page and to merge two pages. The caller must
 * update the parent page.
 */
import { KeyBuffer } from "./key-buffer.ts";
import { entryBytes, Page } from "./page.ts";
import { PAGE_BYTES, type PagePool } from "./page-pool.ts";

/** A page that is rewritten to reclaim space gets at least this much free space, so that the next insert fits too. */
const SLACK_BYTES = PAGE_BYTES / 16;
const MAX_MERGED_BYTES = (3 * PAGE_BYTES) / 4;
/** The minimum number of records for a split. A full page with fewer records grows beyond `PAGE_BYTES` instead. */
const MIN_SPLIT_LEAF = 2;
const MIN_SPLIT_BRANCH = 4;
/** The share of a page that a split leaves in the left page, if keys are being inserted in ascending order. */
const ASCENDING_SHARE = 7 / 8;

const FIRST = new KeyBuffer();
const LAST = new KeyBuffer();

/** Makes space in `page` for a new record, by rewriting the page if needed. Returns false if it must be split first. */
export function makeSpace(pool: PagePool, page: Page, key: KeyBuffer, valueLength: number): boolean {
  if (page.fits(key, valueLength)) return true;
  const { count } = page;
  const prefixLength = count === 0 ? 0 : Math.min(sharedPrefix(page, 0, page, count - 1), key.sharedWith(FIRST));
  const added = entryBytes(key.length - prefixLength, valueLength);
  const bytes = prefixLength + page.packedBytes(0, count, prefixLength) + added;
  const canSplit = count >= (page.children === undefined ? MIN_SPLIT_LEAF : MIN_SPLIT_BRANCH);
  if (canSplit && bytes + SLACK_BYTES > PAGE_BYTES) return false;
  const packed = newPage(pool, bytes, prefixLength);
  packed.appendFrom(page, 0, count);
  page.replaceWith(pool, packed);
  return true;
}

/** Returns a new page with the records [from, to) of `page`. */
export function copyRecords(pool: PagePool, page: Page, from: number, to: number): Page {
  const prefixLength = from === to ? 0 : sharedPrefix(page, from, page, to - 1);
  const copy = newPage(pool, prefixLength + page.packedBytes(from, to, prefixLength), prefixLength);
  copy.appendFrom(page, from, to);
  return copy;
}

/**
 * Copies the records of the leaf `right` into `left`. Returns false, and does nothing, if the merged leaf would be
 * nearly full. Neither leaf may be empty.
 */
export function tryMerge(pool: PagePool, left: Page, right: Page): boolean {
  if (left.usedBytes + right.usedBytes > MAX_MERGED_BYTES) return false;
  const prefixLength = sharedPrefix(left, 0, right, right.count - 1);
  const bytes = left.packedBytes(0, left.count, prefixLength) + right.packedBytes(0, right.count, prefixLength);
  if (prefixLength + bytes > MAX_MERGED_BYTES) return false;
  const merged = newPage(pool, prefixLength + bytes, prefixLength);
  merged.appendFrom(left, 0, left.count);
  merged.appendFrom(right, 0, right.count);
  left.replaceWith(pool, merged);
  return true;
}

/** Returns the number of records that a split leaves on the left. */
export function splitPoint(page: Page, isAscending: boolean): number {
  const share = isAscending ? ASCENDING_SHARE : 1 / 2;
  if (page.children !== undefined) return Math.min(page.count - 2, Math.floor(page.count * share));
  let total = 0;
  for (let slot = 0; slot < page.count; slot++) total += page.bytesAt(slot);
  let point = 1;
  for (let bytes = page.bytesAt(0); point < page.count - 1 && bytes < total * share; point++)
    bytes += page.bytesAt(point);
  return point;
}

/**
 * Computes the key that separates two pages in their parent, and stores it in the buffer `into`. It is the shortest key
 * that is greater than the left key and at most the right key.
 */
export function separate(left: Page, leftSlot: number, right: Page, rightSlot: number, into: KeyBuffer): void {
  into.resize(right.readKey(rightSlot, into).sharedWith(left.readKey(leftSlot, FIRST)) + 1);
}

/**
 * Returns the length of the common prefix of two records' keys. As a side effect, the scratch buffer `FIRST` then holds
 * the left key.
 */
function sharedPrefix(left: Page, leftSlot: number, right: Page, rightSlot: number): number {
  return left.readKey(leftSlot, FIRST).sharedWith(right.readKey(rightSlot, LAST));
}

/** Allocates a page for keys that all start with the first `prefixLength` bytes of the scratch buffer `FIRST`. */
function newPage(pool: PagePool, bytes: number, prefixLength: number): Page {
  const page = new Page(pool, Math.max(PAGE_BYTES, bytes + SLACK_BYTES));
  page.setPrefix(FIRST, prefixLength);
  return page;
}
