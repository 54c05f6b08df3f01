/**
 * The native image, which Quorate members send to each other instead of bbolt. The receiver uses the file as its
 * backend; LMDB ignores the bytes after the last page.
 *
 *     a compact LMDB file | CRC-32 of that file (4 bytes, little-endian)
 */
import { BUCKETS } from "@quorate/base";
import { crc32 } from "../../node-crc32.ts";
import { Digest } from "../bucket-digest.ts";
import { rowHash, writeChecksum } from "../node-row-checksum.ts";
import { PagePacker } from "../pages/lmdb-pack.ts";
import type { LmdbPages } from "../pages/lmdb-pages.ts";
import { checkedValue } from "../pages/node-row-scan.ts";
import { BUCKET_NUMBER, CHECKSUM_BYTES } from "../row-layout.ts";

/**
 * If data is followed by its own CRC-32, the CRC-32 of the whole is always this constant. So every intact image has
 * this checksum.
 */
export const INTACT_IMAGE_CRC = 0x2144df1c;

export type EncodedImage = { readonly byteLength: number; readonly chunks: Iterable<Uint8Array> };

/** Iterating the chunks throws StorageError `Corrupt` at the first damaged row or page. */
export function encodeNativeImage(pages: LmdbPages): EncodedImage {
  const digests = BUCKETS.map(() => new Digest());
  const packer = new PagePacker(pages, (bucket, key, stored) => {
    const number = BUCKET_NUMBER[bucket];
    digests[number]!.update(rowHash(number, key, checkedValue(pages.file, bucket, key, stored)), 1);
  });
  function* chunks(): Generator<Uint8Array, void, void> {
    yield* packer.chunks();
    for (const [number, bucket] of BUCKETS.entries()) pages.checkDigest(bucket, digests[number]!);
  }
  return { byteLength: packer.byteLength + CHECKSUM_BYTES, chunks: withChecksum(chunks()) };
}

function* withChecksum(chunks: Iterable<Uint8Array>): Generator<Uint8Array, void, void> {
  let crc = 0;
  for (const chunk of chunks) {
    crc = crc32(chunk, crc);
    yield chunk;
  }
  const trailer = new Uint8Array(CHECKSUM_BYTES);
  writeChecksum(trailer, 0, crc);
  yield trailer;
}
