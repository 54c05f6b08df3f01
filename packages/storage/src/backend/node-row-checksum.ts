/**
 * The checksum after every stored value. LMDB has none: a flipped bit comes back as a wrong value. It covers bucket,
 * key and value, so that an intact value under the wrong key is found too. A row that has vanished is found by its
 * bucket's digest.
 *
 *     stored = value | CRC-32 (as in gzip) of the value, seeded with the CRC-32C of the key, little-endian (4 bytes)
 *
 * Every read waits for it. Values are long, so they use Node's native checksum; for a key the call would cost too much.
 */
import { crc32c } from "@quorate/base";
import { crc32 } from "../node-crc32.ts";
import { CHECKSUM_BYTES, KEY_BUCKET } from "./row-layout.ts";

/** Bucket and key length seed the key's checksum in turn, so that no byte can move between key and value. */
function seedOf(bucket: number, key: Uint8Array): number {
  return crc32c(key, ((bucket << 16) | key.length) >>> 0);
}

export function rowChecksum(bucket: number, key: Uint8Array, value: Uint8Array): number {
  return crc32(value, seedOf(bucket, key));
}

/**
 * What a row adds to its bucket's digest. A revision's value never changes, so in bucket `key` the key identifies the
 * row, and the writer need not read what it removes. Elsewhere an older value of the same key must be told from the
 * newest.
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

/** The value of a row as it is stored, a view on the same memory; undefined where it is not what was written. */
export function intactValue(bucket: number, key: Uint8Array, stored: Uint8Array): Uint8Array | undefined {
  const end = stored.length - CHECKSUM_BYTES;
  if (end < 0) return undefined;
  // A plain view: `subarray` of the library's buffer costs three times as much.
  const value = new Uint8Array(stored.buffer, stored.byteOffset, end);
  const sum = (stored[end]! | (stored[end + 1]! << 8) | (stored[end + 2]! << 16) | (stored[end + 3]! << 24)) >>> 0;
  const seed = seedOf(bucket, key);
  // Rows from before 2026-12-18 have a CRC-32C throughout.
  return crc32(value, seed) === sum || crc32c(value, seed) === sum ? value : undefined;
}
