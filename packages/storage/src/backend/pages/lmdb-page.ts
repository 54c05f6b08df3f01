/** Parses and validates a branch or leaf page of an LMDB tree. LMDB itself can crash on an invalid page. */
import {
  even,
  NODE_HEADER_BYTES,
  NODES_START_AT,
  NodeFlag,
  OVERFLOW_PLACE_BYTES,
  PAGE_HEADER_BYTES,
  PLACE_BYTES,
} from "./lmdb-layout.ts";

export type Page = {
  readonly number: number;
  readonly offset: number;
  readonly bytes: Uint8Array;
  /** Caches `bytes.buffer`, because that getter costs as much as creating a view. */
  readonly buffer: ArrayBufferLike;
  readonly view: DataView;
  readonly isLeaf: boolean;
  readonly count: number;
};

/**
 * The kinds of tree in an LMDB file. "main" lists the buckets, and "bucket" holds one bucket's rows. "free" lists the
 * free pages, and its keys are little-endian transaction ids.
 */
export type TreeKind = "main" | "free" | "bucket";

/** Returns the offset, within the page, of the node with index `at`. */
export function nodeAt({ view }: Page, at: number): number {
  return PAGE_HEADER_BYTES + view.getUint16(PAGE_HEADER_BYTES + at * PLACE_BYTES, true);
}

export function keyOf({ buffer, bytes, view }: Page, node: number): Uint8Array {
  return new Uint8Array(buffer, bytes.byteOffset + node + NODE_HEADER_BYTES, view.getUint16(node + 6, true));
}

/** Returns the child's 48-bit page number from a branch node. The top two bytes are stored in the flags field. */
export function childOf({ view }: Page, node: number): number {
  return view.getUint32(node, true) + view.getUint16(node + 4, true) * 2 ** 32;
}

/** Compares the keys of two nodes, without making a view of either. */
export function compareNodes(tree: TreeKind, left: Page, leftNode: number, right: Page, rightNode: number): number {
  const leftBytes = left.view.getUint16(leftNode + 6, true);
  const rightBytes = right.view.getUint16(rightNode + 6, true);
  const common = Math.min(leftBytes, rightBytes);
  for (let i = 0; i < common; i++) {
    const at = NODE_HEADER_BYTES + (tree === "free" ? common - 1 - i : i);
    const difference = left.bytes[leftNode + at]! - right.bytes[rightNode + at]!;
    if (difference !== 0) return difference;
  }
  return leftBytes - rightBytes;
}

/**
 * Checks that a page's nodes are in key order, and exactly fill the end of the page. Returns a phrase for an error
 * message, or undefined if they are valid.
 */
export function nodesProblem(page: Page, tree: TreeKind): string | undefined {
  const { view, bytes, count, isLeaf } = page;
  const start = PAGE_HEADER_BYTES + view.getUint16(NODES_START_AT, true);
  const isSized = Number.isInteger(count) && count >= (isLeaf || tree === "free" ? 1 : 2);
  if (!isSized || PAGE_HEADER_BYTES + count * PLACE_BYTES > start || start > bytes.length) return "has a wrong header";
  const knownFlag = tree === "main" ? NodeFlag.Tree : NodeFlag.Overflow;
  let end = start;
  for (let at = 0, previous = 0; at < count; at++) {
    const node = nodeAt(page, at);
    if (node < start || node + NODE_HEADER_BYTES > bytes.length) return "has a row outside of it";
    if (isLeaf && (view.getUint16(node + 4, true) & ~knownFlag) !== 0) return "has a row with unknown flags";
    const size = nodeBytes(page, node);
    if (node + size > bytes.length) return "has a row outside of it";
    // The first key of a branch is not used.
    if (at > (isLeaf ? 0 : 1) && compareNodes(tree, page, previous, page, node) >= 0) return "has keys out of order";
    end += size;
    previous = node;
  }
  return end === bytes.length ? undefined : "has rows that do not add up to its size";
}

function nodeBytes({ view, isLeaf }: Page, node: number): number {
  const head = NODE_HEADER_BYTES + view.getUint16(node + 6, true);
  if (!isLeaf) return even(head);
  if (view.getUint16(node + 4, true) === NodeFlag.Overflow) return even(head + OVERFLOW_PLACE_BYTES);
  // Round up without `even`, whose 32-bit arithmetic would overflow on a damaged length.
  const size = head + view.getUint32(node, true);
  return size + (size % 2);
}
