/** The interface through which an image is read. It has random access, so the image need not fit in memory. */
import { BboltError } from "./errors.ts";

/** A file, or part of one, of known size. */
export interface ImageSource {
  readonly size: number;
  /** Reads `length` bytes at `offset`. The range is within `size`. The returned bytes must not change afterwards. */
  read(offset: number, length: number): Uint8Array;
}

/** Returns a source that reads from memory. Its reads return views of `bytes`, not copies. */
export function bytesSource(bytes: Uint8Array): ImageSource {
  return { size: bytes.length, read: (offset, length) => bytes.subarray(offset, offset + length) };
}

/**
 * Reads exactly these bytes.
 * @throws BboltError `Truncated` where the source does not have them.
 */
export function readExactly(source: ImageSource, offset: number, length: number): Uint8Array {
  if (offset + length > source.size)
    throw new BboltError("Truncated", `the image ends at ${source.size}, before ${offset} + ${length}`);
  const bytes = source.read(offset, length);
  if (bytes.length !== length)
    throw new BboltError("Truncated", `${bytes.length} bytes where ${length} were asked for, at ${offset}`);
  return bytes;
}
