/**
 * The constants of bbolt's file format, and helpers for the fields that pages and buckets share. Every integer is
 * little-endian. docs/internals/storage.md has the layout. In this folder, only node-file-source.ts does I/O.
 */
import { assert, safeFromHalves } from "@quorate/base";

/** Page header: u64 id, u16 flags, u16 count, u32 overflow. */
export const PAGE_HEADER_BYTES = 16;
/** An element of a leaf (u32 flags, pos, ksize, vsize) or of a branch (u32 pos, ksize, u64 child). */
export const ELEMENT_BYTES = 16;
/** What a bucket's value starts with: u64 root page, u64 sequence. */
export const BUCKET_HEADER_BYTES = 16;

/** The page types. bbolt never combines these flags. */
export const PageFlag = { Branch: 1, Leaf: 2, Meta: 4, Freelist: 0x10 } as const;
/** Flag of a leaf element whose value is a bucket. */
export const BUCKET_ELEMENT = 1;

/** Pages 0 and 1 are the meta pages, so trees start at page 2. */
export const FIRST_TREE_PAGE = 2;

/** etcd uses the operating system's page size, which is usually 4096. */
export const DEFAULT_PAGE_BYTES = 4096;
/** The smallest page size that bbolt tries when it searches for the second meta page. */
export const MIN_PAGE_BYTES = 1024;
/** The largest page of any system that etcd runs on. */
export const MAX_PAGE_BYTES = 65_536;
/** bbolt's limits. */
export const MAX_KEY_BYTES = 32_768;
export const MAX_VALUE_BYTES: number = 2 ** 31 - 2;

/** True for a page size that is written and read here. */
export function isPageSize(bytes: number): boolean {
  return bytes >= MIN_PAGE_BYTES && bytes <= MAX_PAGE_BYTES && (bytes & (bytes - 1)) === 0;
}

/**
 * Returns the size limit of an inline bucket, as in bbolt. An inline bucket has no pages of its own. Its only leaf is
 * stored in the bucket's value in the parent tree.
 */
export function inlineLimit(pageSize: number): number {
  return pageSize / 4;
}

const TWO_32 = 2 ** 32;

export function putU64(view: DataView, at: number, value: number): void {
  assert(Number.isSafeInteger(value), "a u64 of the image is a safe integer");
  view.setUint32(at, value % TWO_32, true);
  view.setUint32(at + 4, Math.floor(value / TWO_32), true);
}

/** Reads the u64 at `at`. Returns undefined if it is not a safe integer, which never happens in a valid image. */
export function getU64(view: DataView, at: number): number | undefined {
  return safeFromHalves(view.getUint32(at + 4, true), view.getUint32(at, true));
}

export function putPageHeader(
  view: DataView,
  at: number,
  header: { readonly id: number; readonly flags: number; readonly count: number; readonly overflow: number },
): void {
  assert(header.count < 0xffff, "the elements of a page can be counted in its header");
  putU64(view, at, header.id);
  view.setUint16(at + 8, header.flags, true);
  view.setUint16(at + 10, header.count, true);
  view.setUint32(at + 12, header.overflow, true);
}
