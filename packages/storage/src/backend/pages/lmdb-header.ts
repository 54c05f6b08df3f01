/**
 * Parses the two header pages of an LMDB file before LMDB opens it. LMDB does not check the file's length (a read
 * beyond the end kills the process with SIGBUS), and gives no clear error for a foreign file.
 *
 *     page header (24) | magic (4) | version (4) | address (8) | map size (8) | free tree (48, its first 4: page size)
 *     | main tree (48) | last page (8) | transaction (8) | ...     little-endian; the second header is one page later
 */
import { equalBytes, viewOf } from "@quorate/base";
import { PAGE_KIND_AT, PageKind, TREE_DEPTH_AT, TREE_FLAGS_AT, TREE_ROOT_AT } from "./lmdb-layout.ts";

const META_AT = 24;
const FREE_TREE_AT = META_AT + 24;
const MAIN_TREE_AT = META_AT + 72;
const MAGIC = 0xbeefc0de;
const DATA_VERSION = 2;
const PAGE_SIZE_AT = FREE_TREE_AT;
const LAST_PAGE_AT = META_AT + 120;
const TRANSACTION_AT = LAST_PAGE_AT + 8;
const HEADER_BYTES = TRANSACTION_AT + 8;
/**
 * One header field holds both the flags of the file and the flags of the free list. This mask selects the flags that
 * affect how the file is read. In a valid file, the masked value is exactly `INTEGER_KEYS`.
 */
const LAYOUT_FLAGS = 0x207f;
const INTEGER_KEYS = 0x08;
const MIN_PAGE_BYTES = 512;
const MAX_PAGE_BYTES = 65_536;

/** How much of the start of a file `parseLmdbHeader` needs. */
export const HEADER_AREA_BYTES: number = MAX_PAGE_BYTES + HEADER_BYTES;

export type LmdbHeader = {
  readonly pageBytes: number;
  /** The minimum length of the file. A shorter file is truncated. */
  readonly usedBytes: number;
  /** The id of the transaction that wrote this header. */
  readonly transaction: bigint;
  /** The encoded root page, depth and counts of LMDB's main tree, which lists the buckets. */
  readonly mainTree: Uint8Array;
  /** The encoded root page, depth and counts of the tree that lists the free pages. */
  readonly freeTree: Uint8Array;
  /** The file offset of the header field that holds the number of the last used page. */
  readonly lastPageAt: number;
  /** The header as it is stored. */
  readonly bytes: Uint8Array;
};

/** Returns the newer of the two headers. If the headers are invalid, returns a phrase for an error message. */
export function parseLmdbHeader(start: Uint8Array): LmdbHeader | string {
  const view = viewOf(start);
  const first = parseMeta(view, 0);
  if (typeof first === "string") return first;
  const second = parseMeta(view, first.pageBytes);
  if (typeof second === "string") return second;
  if (!arePair(start, first, second)) return "its two headers disagree";
  const newest = second.transaction > first.transaction ? second : first;
  const { pageBytes, lastPage, transaction } = newest;
  const at = newest === second ? pageBytes : 0;
  const mainTree = start.slice(at + MAIN_TREE_AT, at + LAST_PAGE_AT);
  const bytes = start.slice(at, at + HEADER_BYTES);
  return {
    bytes,
    pageBytes,
    usedBytes: (lastPage + 1) * pageBytes,
    transaction,
    mainTree,
    freeTree: start.slice(at + FREE_TREE_AT, at + MAIN_TREE_AT),
    lastPageAt: at + LAST_PAGE_AT,
  };
}

/**
 * Builds both header pages for a compact copy, in which the last page is the root of the main tree.
 * @param freeTree the tree record of the copy's free list.
 */
export function packedHeaderPages(
  { bytes, pageBytes }: LmdbHeader,
  lastPage: number,
  freeTree: Uint8Array,
): Uint8Array {
  const pages = new Uint8Array(2 * pageBytes);
  const view = new DataView(pages.buffer);
  for (const number of [0, 1]) {
    const at = number * pageBytes;
    pages.set(bytes, at);
    view.setBigUint64(at, BigInt(number), true);
    pages.set(freeTree.subarray(TREE_DEPTH_AT), at + FREE_TREE_AT + TREE_DEPTH_AT);
    view.setBigUint64(at + MAIN_TREE_AT + TREE_ROOT_AT, BigInt(lastPage), true);
    view.setBigUint64(at + LAST_PAGE_AT, BigInt(lastPage), true);
  }
  return pages;
}

/**
 * Returns the name of the file's format. Two members can exchange LMDB files only if their format names are equal, so
 * the name must change whenever the layout of rows does.
 */
export function nativeFormatOf({ pageBytes }: LmdbHeader): string {
  return `lmdb${DATA_VERSION}-${pageBytes}`;
}

type Meta = { readonly pageBytes: number; readonly lastPage: number; readonly transaction: bigint };

/**
 * Returns true if the two headers are consistent with each other. Commit N writes header N % 2. So the headers must
 * hold consecutive commits, and the first header must hold the even one. The exception is a newly received snapshot,
 * whose headers both hold the same commit.
 */
function arePair(start: Uint8Array, first: Meta, second: Meta): boolean {
  if (first.pageBytes !== second.pageBytes) return false;
  const lead = second.transaction - first.transaction;
  if (lead !== 0n) return (lead === 1n || lead === -1n) && first.transaction % 2n === 0n;
  const trees = (at: number): Uint8Array => start.subarray(at + FREE_TREE_AT, at + HEADER_BYTES);
  return equalBytes(trees(0), trees(first.pageBytes));
}

function parseMeta(view: DataView, at: number): Meta | string {
  if (view.byteLength < at + HEADER_BYTES) return "it is shorter than its header";
  if (view.getUint32(at + META_AT, true) !== MAGIC) return "it is not an LMDB file";
  if (view.getUint16(at + PAGE_KIND_AT, true) !== PageKind.Header) return "its header page has a wrong type";
  const version = view.getUint32(at + META_AT + 4, true) & 0xffff;
  if (version !== DATA_VERSION) return `it has LMDB's data format ${version} instead of ${DATA_VERSION}`;
  if ((view.getUint16(at + FREE_TREE_AT + TREE_FLAGS_AT, true) & LAYOUT_FLAGS) !== INTEGER_KEYS)
    return "its header has unknown flags";
  const pageBytes = view.getUint32(at + PAGE_SIZE_AT, true);
  if (pageBytes < MIN_PAGE_BYTES || pageBytes > MAX_PAGE_BYTES) return "its page size is impossible";
  const lastPage = Number(view.getBigUint64(at + LAST_PAGE_AT, true));
  if (!Number.isSafeInteger(lastPage * pageBytes)) return "its size is impossible";
  return { pageBytes, lastPage, transaction: view.getBigUint64(at + TRANSACTION_AT, true) };
}
