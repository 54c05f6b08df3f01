/**
 * Quorate appends a stamp to the bbolt file that it writes as `member/snap/db`. The stamp holds the time of writing,
 * and a checksum, because bbolt has no checksum for its data. bbolt ignores the stamp, and overwrites it on the first
 * commit. A file that etcd or an earlier release wrote has no stamp. The layout is:
 *
 *     "quorate-copy" | format: u32 | Unix time in ms: u64 | CRC-32C of the file up to here: u32 | zeros
 */
import { bytesFromLatin1, crc32c, equalBytes } from "@quorate/base";
import type { BboltImage, ImageSource } from "@quorate/storage";

/** The stamp fills a page. etcd's tools assume that a file with a partial page is truncated or ends in a SHA-256. */
export const STAMP_BYTES = 4096;
const MAGIC = bytesFromLatin1("quorate-copy");
const FORMAT = 1;
const FORMAT_AT = 12;
const TIME_AT = 16;
const CHECKSUM_AT = 24;
const READ_BYTES = 1024 * 1024;

/** @param imageChecksum the CRC-32C of everything before the stamp */
export function encodeStamp(imageChecksum: number, writtenMs: number): Uint8Array {
  const bytes = new Uint8Array(STAMP_BYTES);
  const view = new DataView(bytes.buffer);
  bytes.set(MAGIC);
  view.setUint32(FORMAT_AT, FORMAT);
  view.setBigUint64(TIME_AT, BigInt(writtenMs));
  view.setUint32(CHECKSUM_AT, crc32c(bytes.subarray(0, CHECKSUM_AT), imageChecksum));
  return bytes;
}

export type Stamp = { readonly writtenMs: number; readonly isIntact: boolean };

/** Verifies the stamp's checksum by reading the whole file. Returns undefined if the file has no stamp. */
export function checkStamp(source: ImageSource, { byteLength, isModified }: BboltImage): Stamp | undefined {
  if (isModified || source.size < byteLength + STAMP_BYTES) return undefined;
  const bytes = source.read(byteLength, STAMP_BYTES).slice();
  const view = new DataView(bytes.buffer, bytes.byteOffset);
  if (!equalBytes(bytes.subarray(0, FORMAT_AT), MAGIC) || view.getUint32(FORMAT_AT) !== FORMAT) return undefined;
  const end = byteLength + CHECKSUM_AT;
  let checksum = 0;
  for (let at = 0; at < end; at += READ_BYTES)
    checksum = crc32c(source.read(at, Math.min(READ_BYTES, end - at)), checksum);
  return { writtenMs: Number(view.getBigUint64(TIME_AT)), isIntact: checksum === view.getUint32(CHECKSUM_AT) };
}
