/**
 * Since format 3, every commit stores a row count and a digest for each bucket. The digest is the sum of the hashes of
 * the bucket's rows. So when a row changes, the writer can update the digest without reading any other row.
 *
 * The digests are stored in LMDB's main tree, which lists the buckets. A digest's record has the same size as a
 * bucket's record there. Earlier releases ignore the digests. No bucket, backend hash or bbolt image includes them.
 *
 *     "digest:BUCKET\0" -> format (4) | digest (4) | rows (8) | transaction (8) | zeros | CRC-32C (4)   little-endian
 */
import { type BucketName, bytesFromLatin1, crc32c, mixHash } from "@quorate/base";
import { TREE_BYTES } from "./pages/lmdb-layout.ts";

const FORMAT = 3;
const SUM_AT = 4;
const ROWS_AT = 8;
const TRANSACTION_AT = 16;
const CHECKSUM_AT = TREE_BYTES - 4;

export class Digest {
  rows: number;
  /** A signed 32-bit integer. */
  sum: number;

  constructor(rows = 0, sum = 0) {
    this.rows = rows;
    this.sum = sum;
  }

  /** Adds (1) or removes (-1) the row with this `rowHash`. */
  update(hash: number, sign: 1 | -1): void {
    this.rows += sign;
    this.sum = (this.sum + sign * mixHash(hash)) | 0;
  }
}

export function digestName(bucket: BucketName): string {
  return `digest:${bucket}`;
}

export function digestKey(bucket: BucketName): Uint8Array {
  return bytesFromLatin1(`${digestName(bucket)}\0`);
}

export function encodeDigest({ rows, sum }: Digest, transaction: bigint): Uint8Array {
  const record = new Uint8Array(TREE_BYTES);
  const view = new DataView(record.buffer);
  view.setUint32(0, FORMAT, true);
  view.setInt32(SUM_AT, sum, true);
  view.setBigUint64(ROWS_AT, BigInt(rows), true);
  view.setBigUint64(TRANSACTION_AT, transaction, true);
  view.setUint32(CHECKSUM_AT, crc32c(record.subarray(0, CHECKSUM_AT)), true);
  return record;
}

/**
 * Decodes a digest record. Returns "stale" if a commit other than `transaction` wrote the record. That happens after an
 * older release has written to the file, because older releases do not update digests.
 */
export function decodeDigest(record: Uint8Array, transaction: bigint): Digest | "stale" | "damaged" {
  const view = new DataView(record.buffer, record.byteOffset, TREE_BYTES);
  if (view.getUint32(CHECKSUM_AT, true) !== crc32c(record.subarray(0, CHECKSUM_AT))) return "damaged";
  if (view.getUint32(0, true) !== FORMAT || view.getBigUint64(TRANSACTION_AT, true) !== transaction) return "stale";
  return new Digest(Number(view.getBigUint64(ROWS_AT, true)), view.getInt32(SUM_AT, true));
}
