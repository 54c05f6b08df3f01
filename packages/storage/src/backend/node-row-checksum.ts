/**
 * Computes the checksum that follows every stored value. LMDB has no checksums, so it would return a value with a
 * flipped bit as if it were correct. The checksum covers the bucket, the key and the value, so it also detects an
 * intact value under the wrong key. It cannot detect a missing row, but the bucket's digest does.
 *
 *     stored = value | CRC-32 (as in gzip) of the value, seeded with the CRC-32C of the key, little-endian (4 bytes)
 *
 * Every read verifies the checksum, so speed matters. Values can be long, so their CRC is computed in native code. Keys
 * are too short to justify a native call, so their CRC is computed in JavaScript.
 */
import { crc32c } from "@quorate/base";
import { crc32 } from "../node-crc32.ts";
import { CHECKSUM_BYTES, KEY_BUCKET } from "./row-layout.ts";

/**
 * Returns the checksum of the key, the bucket and the key's length. Including the length detects a shifted boundary
 * between key and value.
 */
function seedOf(bucket: number, key: Uint8Array): number {
  return crc32c(key, ((bucket << 16) | key.length) >>> 0);
}

export function rowChecksum(bucket: number, key: Uint8Array, value: Uint8Array): number {
  return crc32(value, seedOf(bucket, key));
}

/**
 * Returns the hash that a row adds to its bucket's digest. In bucket `key` a row's value never changes, so only the key
 * is hashed, and the writer can remove a row without reading it. In other buckets the value is hashed too, so that an
 * outdated value is detected.
 */
export function rowHash(bucket: number, key: Uint8Array, value: Uint8Array): number {
  return bucket === KEY_BUCKET ? seedOf(bucket, key) : rowChecksum(bucket, key, value);
}

/** Writes the checksum into the last four bytes of a stored value. Returns the row's `rowHash`. */
export function sealRow(bucket: number, key: Uint8Array, stored: Uint8Array): number {
  const end = stored.length - CHECKSUM_BYTES;
  const seed = seedOf(bucket, key);
  const sum = crc32(new Uint8Array(stored.buffer, stored.byteOffset, end), seed);
  writeChecksum(stored, end, sum);
  return bucket === KEY_BUCKET ? seed : sum;
}

export function writeChecksum(target: Uint8Array, at: number, sum: number): void {
  target[at] = sum;
  target[at + 1] = sum >>> 8;
  target[at + 2] = sum >>> 16;
  target[at + 3] = sum >>> 24;
}

/** Returns a view of a stored value without its checksum, or undefined if the checksum does not match. */
export function intactValue(bucket: number, key: Uint8Array, stored: Uint8Array): Uint8Array | undefined {
  const end = stored.length - CHECKSUM_BYTES;
  if (end < 0) return undefined;
  // Creating the view directly is three times as fast as `subarray`.
  const value = new Uint8Array(stored.buffer, stored.byteOffset, end);
  const sum = (stored[end]! | (stored[end + 1]! << 8) | (stored[end + 2]! << 16) | (stored[end + 3]! << 24)) >>> 0;
  const seed = seedOf(bucket, key);
  // Rows that were written before 2026-12-18 use CRC-32C for the value too.
  return crc32(value, seed) === sum || crc32c(value, seed) === sum ? value : undefined;
}
