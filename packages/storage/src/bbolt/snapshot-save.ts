/**
 * The form in which etcd saves a snapshot: a bbolt image, followed by its SHA-256. The caller supplies the hash
 * function, so that this file needs no Node API.
 *
 *     | image: pageSize * pageCount bytes | SHA-256 of the image: 32 bytes |
 */
import { assert, equalBytes } from "@quorate/base";
import { BboltError } from "./errors.ts";
import { BboltImage, type ReadOptions } from "./reader.ts";
import { type ImageSource, readExactly } from "./source.ts";

/** An incremental SHA-256. */
export interface Sha256 {
  update(bytes: Uint8Array): void;
  /** The 32 bytes. Called once, at the end. */
  digest(): Uint8Array;
}

export const DIGEST_BYTES = 32;
/** An image's size is a multiple of this. So, as in etcd, a remainder of 32 bytes shows that a digest follows. */
const SECTOR_BYTES = 512;
/** The size of each read while the digest is verified. */
const BLOCK_BYTES = 65_536;

/** The chunks of an image, and the digest after them. */
export function* withDigest(chunks: Iterable<Uint8Array>, hash: Sha256): Generator<Uint8Array, void, void> {
  for (const chunk of chunks) {
    hash.update(chunk);
    yield chunk;
  }
  yield digestOf(hash);
}

/** True if a file of this size ends in a digest. */
export function hasDigest(size: number): boolean {
  return size % SECTOR_BYTES === DIGEST_BYTES;
}

/**
 * Returns a snapshot file without its trailing SHA-256. It does not verify the hash.
 * @throws BboltError `NoDigest`.
 */
export function withoutDigest(file: ImageSource): ImageSource {
  if (!hasDigest(file.size)) throw new BboltError("NoDigest", `no SHA-256 at the end of ${file.size} bytes`);
  return { size: file.size - DIGEST_BYTES, read: (offset, length) => file.read(offset, length) };
}

/**
 * Opens a saved snapshot after verifying it.
 * @throws BboltError `NoDigest`, `BadDigest`, or that of the image.
 */
export function openSnapshot(file: ImageSource, hash: Sha256, options: ReadOptions = {}): BboltImage {
  const image = withoutDigest(file);
  for (let at = 0; at < image.size; at += BLOCK_BYTES)
    hash.update(readExactly(image, at, Math.min(BLOCK_BYTES, image.size - at)));
  if (!equalBytes(digestOf(hash), readExactly(file, image.size, DIGEST_BYTES)))
    throw new BboltError("BadDigest", "the SHA-256 at its end does not match");
  return new BboltImage(image, options);
}

function digestOf(hash: Sha256): Uint8Array {
  const digest = hash.digest();
  assert(digest.length === DIGEST_BYTES, "a SHA-256 has 32 bytes");
  return digest;
}
