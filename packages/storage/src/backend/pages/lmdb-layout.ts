/**
 * LMDB's page layout. Reading or writing a whole file page by page is faster than going through LMDB row by row. This
 * is data format 2, as defined in `dependencies/lmdb` of the `lmdb` package.
 *
 * The table gives each field's size in bytes, and "-" marks a field that is not used here. Numbers are little-endian. A
 * node is one entry of a page, and its offset counts from the end of the page header.
 *
 *     page      number (8) | transaction (8) | - (2) | kind (2) | end of offsets (2) | start of nodes (2)
 *               | offsets (2 each) ... nodes
 *     overflow  number (8) | transaction (8) | - (2) | kind (2) | pages (4) | bytes of one value
 *     node      length of the value (4) | flags (2) | length of the key (2) | key | value          of a leaf
 *               page below (6)                      | length of the key (2) | key                  of a branch
 *     tree      - (4) | flags (2) | depth (2) | branches (8) | leaves (8) | overflow pages (8) | rows (8) | root (8)
 */

export const HEADER_PAGES = 2;
export const PAGE_HEADER_BYTES = 24;
export const NODE_HEADER_BYTES = 8;
export const PLACE_BYTES = 2;

/** Fields of a page's header. */
export const PAGE_TRANSACTION_AT = 8;
export const PAGE_KIND_AT = 18;
export const PLACES_END_AT = 20;
export const NODES_START_AT = 22;
/** The offset, in an overflow page, of the number of consecutive pages that the value takes. */
export const RUN_PAGES_AT = 20;

export const PageKind = { Branch: 1, Leaf: 2, Overflow: 4, Header: 8 } as const;

/** Flags of a leaf node. `Overflow`: the value is on overflow pages. `Tree`: the value describes another tree. */
export const NodeFlag = { Overflow: 1, Tree: 2 } as const;

/** The size of a node's reference to overflow pages: the first page, the transaction and the number of pages. */
export const OVERFLOW_PLACE_BYTES = 24;

export const TREE_BYTES = 48;
export const TREE_FLAGS_AT = 4;
export const TREE_DEPTH_AT = 6;
export const TREE_BRANCHES_AT = 8;
export const TREE_LEAVES_AT = 16;
export const TREE_OVERFLOW_AT = 24;
export const TREE_ROWS_AT = 32;
export const TREE_ROOT_AT = 40;
/** The root of a tree without rows. */
export const NO_PAGE: bigint = 2n ** 64n - 1n;

/** The decoded form of the 48-byte record with which LMDB describes a tree. An empty tree has no root. */
export type TreeShape = {
  readonly root: number | undefined;
  readonly flags: number;
  readonly depth: number;
  readonly pages: number;
  readonly rows: number;
};

export function shapeOf(record: Uint8Array): TreeShape {
  const view = new DataView(record.buffer, record.byteOffset, TREE_BYTES);
  const count = (at: number): number => Number(view.getBigUint64(at, true));
  return {
    root: view.getBigUint64(TREE_ROOT_AT, true) === NO_PAGE ? undefined : count(TREE_ROOT_AT),
    flags: view.getUint16(TREE_FLAGS_AT, true),
    depth: view.getUint16(TREE_DEPTH_AT, true),
    pages: count(TREE_BRANCHES_AT) + count(TREE_LEAVES_AT) + count(TREE_OVERFLOW_AT),
    rows: count(TREE_ROWS_AT),
  };
}

/** The largest node that fits a leaf of this page size; a longer value goes to overflow pages. */
export function maxNodeBytes(pageBytes: number): number {
  return (((pageBytes - PAGE_HEADER_BYTES) / 2) & -2) - PLACE_BYTES;
}

/** The number of overflow pages that a value of this size takes. */
export function overflowPages(valueBytes: number, pageBytes: number): number {
  return Math.floor((PAGE_HEADER_BYTES - 1 + valueBytes) / pageBytes) + 1;
}

/** Rounds up to an even number, because nodes begin at even offsets. */
export function even(bytes: number): number {
  return (bytes + 1) & -2;
}
