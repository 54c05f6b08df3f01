/** Measures the free space of a disk. If it cannot be measured, it counts as unlimited until a write fails. */
import { statfsSync } from "node:fs";
import { statfs } from "node:fs/promises";
import { hasCode, messageOf } from "@quorate/base";
import { freeBytesOf, hasRoomFor } from "./disk-room.ts";
import { StorageError } from "./errors.ts";

/**
 * Bytes that this process can still write to the file system of `dir`, without root's reserve; Infinity if unknown.
 * @throws StorageError if `dir` does not exist.
 */
export async function freeBytes(dir: string): Promise<number> {
  try {
    return freeBytesOf(await statfs(dir));
  } catch (cause) {
    if (!hasCode(cause, "ENOENT")) return Number.POSITIVE_INFINITY;
    const message = `${dir}: asking for free space failed: ${messageOf(cause)}`;
    throw new StorageError("IoFailed", message, { path: dir }, cause);
  }
}

/** Like `freeBytes`, for a thread that may block. It never throws. */
export function freeBytesNow(dir: string): number {
  try {
    return freeBytesOf(statfsSync(dir));
  } catch {
    return Number.POSITIVE_INFINITY;
  }
}

/** Whether `bytes` can be written to `dir` and still leave `spare` bytes free. This call blocks. */
export function isRoomFor(bytes: number, dir: string, spare: number): boolean {
  return freeBytesNow(dir) >= bytes + spare;
}

/**
 * Checks that a file of this size fits in `dir`. This call blocks.
 * @throws StorageError `NoSpace`
 */
export function checkRoomFor(fileBytes: number, dir: string): void {
  const free = freeBytesNow(dir);
  if (hasRoomFor(fileBytes, free)) return;
  throw new StorageError(
    "NoSpace",
    `${dir} has no room for a file of ${fileBytes} bytes: ${free} are free, and some must stay so; free some space or enlarge the volume`,
    { path: dir },
  );
}
