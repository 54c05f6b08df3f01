/** Decides when a disk is too full for requests that grow the store. A full disk would crash the member. */
import { SEGMENT_SIZE_BYTES } from "./wal/segment.ts";

/** Reserved for what must still be written: commits of applied entries, snapshot records, deletes and compactions. */
const RESERVE_BYTES = 64 * 1024 * 1024;
/** With less than this free, requests that grow the store are refused. The log allocates a whole segment at once. */
export const LOW_DISK_BYTES: number = RESERVE_BYTES + SEGMENT_SIZE_BYTES;
/** They are accepted again only with this much free, so that the level does not change with every file. */
const RECOVERED_BYTES = 1.25 * LOW_DISK_BYTES;

/** What statfs reports. Node has `frsize` only in its latest versions. */
export type DiskFigures = {
  readonly bsize: number;
  readonly frsize?: number | undefined;
  readonly blocks: number;
  readonly bavail: number;
};

/**
 * Blocks are counted in `frsize`; `bsize` is the preferred size of a transfer, and never less. Returns Infinity for
 * figures that cannot be true, such as the zeros of a file system that keeps none, so that they refuse nothing.
 */
export function freeBytesOf({ bsize, frsize, blocks, bavail }: DiskFigures): number {
  const unit = frsize || bsize;
  const isPlausible = unit > 0 && blocks > 0 && bavail >= 0 && bavail <= blocks && Number.isSafeInteger(bavail * unit);
  return isPlausible ? bavail * unit : Number.POSITIVE_INFINITY;
}

export type DiskRoom = "enough" | "low";

/** The level of a disk with this much free, after `before`. @deprecated The server decides this in `control`. */
export function judgeDiskRoom(freeBytes: number, before: DiskRoom): DiskRoom {
  if (freeBytes < LOW_DISK_BYTES) return "low";
  return before === "low" && freeBytes < RECOVERED_BYTES ? "low" : "enough";
}

/** True if a temporary file of this size fits beside the reserve: a copy that frees space is allowed on a low disk. */
export function hasRoomFor(fileBytes: number, freeBytes: number): boolean {
  return freeBytes - fileBytes >= RESERVE_BYTES;
}
