/** Reads an image from a file on demand. The reads are synchronous, so use it on a thread that may block. */
import { closeSync, fstatSync, openSync, readSync } from "node:fs";
import { open } from "node:fs/promises";
import type { ImageSource } from "./source.ts";

/**
 * The limit of the read-ahead. The read-ahead starts small, and grows only while reads are sequential. So random reads
 * load little unneeded data.
 */
const READ_AHEAD_BYTES = 256 * 1024;

const PREFETCH_BYTES = 4 * 1024 * 1024;

export type FileSource = ImageSource & { readonly close: () => void };

/** Opens a file for reading. Throws the system's errors. */
export function openFileSource(path: string): FileSource {
  const fd = openSync(path, "r");
  const { size } = fstatSync(fd);
  let block = new Uint8Array(0);
  let blockAt = 0;
  let expected = -1;
  const read = (offset: number, length: number): Uint8Array => {
    const isNext = offset === expected;
    expected = offset + length;
    if (offset < blockAt || offset + length > blockAt + block.length) {
      // Returned pages stay valid: each block has its own memory.
      const ahead = Math.min(4 * block.length, READ_AHEAD_BYTES);
      block = readAt(fd, offset, isNext ? Math.min(Math.max(length, ahead), size - offset) : length);
      blockAt = offset;
    }
    return block.subarray(offset - blockAt, offset - blockAt + length);
  };
  return { size, read, close: () => closeSync(fd) };
}

/**
 * Loads the first `length` bytes of a file into the page cache. One sequential read is much faster than reading the
 * same pages in random order later.
 */
export async function prefetch(path: string, length: number): Promise<void> {
  const file = await open(path, "r");
  try {
    const piece = new Uint8Array(Math.min(length, PREFETCH_BYTES));
    for (let at = 0; at < length; at += piece.length) await file.read(piece, 0, piece.length, at);
  } finally {
    await file.close();
  }
}

/** Reads `length` bytes at `offset`, or fewer if the file ends first. */
function readAt(fd: number, offset: number, length: number): Uint8Array<ArrayBuffer> {
  // Uninitialized memory is safe here, because only the part that was read is returned.
  const bytes = new Uint8Array(Buffer.allocUnsafeSlow(length).buffer);
  let done = 0;
  while (done < length) {
    const count = readSync(fd, bytes, done, length - done, offset + done);
    if (count === 0) break;
    done += count;
  }
  return bytes.subarray(0, done);
}
