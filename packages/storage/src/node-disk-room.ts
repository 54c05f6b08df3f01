/** Measures the free space of a disk. If it cannot be measured, it counts as unlimited until a write fails. */
import { spawnSync } from "node:child_process";
import { type StatsFs, statfsSync } from "node:fs";
import { statfs } from "node:fs/promises";
import { hasCode, messageOf, platformOf } from "@quorate/base";
import { type DiskFigures, freeBytesOf, hasRoomFor } from "./disk-room.ts";
import { StorageError } from "./errors.ts";

/** A `bsize` up to this size is assumed to equal `frsize`, the unit of the block counts. */
const PLAIN_BLOCK_BYTES = 4096;
const STAT_TIMEOUT_MS = 2_000;

/** Caches the `frsize` that the `stat` command reported, by file system type and `bsize`. */
const fragmentSizes = new Map<string, number | undefined>();

/**
 * Bytes that this process can still write to the file system of `dir`, without root's reserve; Infinity if unknown.
 * @throws StorageError if `dir` does not exist.
 */
export async function freeBytes(dir: string): Promise<number> {
  try {
    return freeBytesOf(withFragmentSize(await statfs(dir), dir));
  } catch (cause) {
    if (!hasCode(cause, "ENOENT")) return Number.POSITIVE_INFINITY;
    const message = `${dir}: asking for free space failed: ${messageOf(cause)}`;
    throw new StorageError("IoFailed", message, { path: dir }, cause);
  }
}

/** Like `freeBytes`, for a thread that may block. It never throws. */
export function freeBytesNow(dir: string): number {
  try {
    return freeBytesOf(withFragmentSize(statfsSync(dir), dir));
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

/**
 * Adds `frsize` if this version of Node lacks it, by running the `stat` command once. If that fails, `bsize` is used.
 * That can only overestimate the free space, so no write that would fit is refused.
 */
function withFragmentSize(stats: StatsFs & DiskFigures, dir: string): DiskFigures {
  if (stats.frsize !== undefined || stats.bsize <= PLAIN_BLOCK_BYTES || !platformOf(process.platform).isLinux)
    return stats;
  const kind = `${stats.type} ${stats.bsize}`;
  if (!fragmentSizes.has(kind)) fragmentSizes.set(kind, askFragmentSize(dir));
  return { ...stats, frsize: fragmentSizes.get(kind) };
}

function askFragmentSize(dir: string): number | undefined {
  const { stdout } = spawnSync("stat", ["-f", "-c", "%S", "--", dir], { encoding: "latin1", timeout: STAT_TIMEOUT_MS });
  return Number(stdout) || undefined;
}
