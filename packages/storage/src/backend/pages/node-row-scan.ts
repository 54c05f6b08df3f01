/**
 * Reads rows from a backend's pages, and verifies their checksums. A scan of a whole bucket also verifies the bucket's
 * row count and digest.
 */
import type { BucketName, RowScan } from "@quorate/base";
import { Digest } from "../bucket-digest.ts";
import { damagedRow } from "../damage-errors.ts";
import { intactValue, rowHash } from "../node-row-checksum.ts";
import { BUCKET_NUMBER } from "../row-layout.ts";
import type { LmdbPages } from "./lmdb-pages.ts";

/**
 * Verifies a stored row's checksum, and returns the value without the checksum.
 * @throws StorageError `Corrupt`
 */
export function checkedValue(file: string, bucket: BucketName, key: Uint8Array, stored: Uint8Array): Uint8Array {
  const value = intactValue(BUCKET_NUMBER[bucket], key, stored);
  if (value === undefined) throw damagedRow(file, bucket, key);
  return value;
}

/** Scans a bucket, starting at the first key >= `from` if that is given. Adds each row to `digest`. */
export function scanRows(
  pages: LmdbPages,
  bucket: BucketName,
  from?: Uint8Array,
  digest: Digest = new Digest(),
): RowScan {
  const walk = pages.walk(bucket, from);
  const number = BUCKET_NUMBER[bucket];
  return (limit, visit) => {
    for (let left = limit; left > 0; left--) {
      if (!walk.next()) {
        if (from === undefined) pages.checkDigest(bucket, digest);
        return true;
      }
      const value = checkedValue(pages.file, bucket, walk.key, walk.value());
      digest.update(rowHash(number, walk.key, value), 1);
      visit(walk.key, value);
    }
    return false;
  };
}
