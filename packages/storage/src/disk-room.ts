/** Decides when a disk is too full for requests that grow the store. A full disk would crash the member. */
import { SEGMENT_SIZE_BYTES } from "./wal/segment.ts";

/** Reserved for what must still be written: commits of applied entries, snapshot records, deletes and compactions. */
const RESERVE_BYTES = 64 * 1024 * 1024;
/**
 * Requests that grow the store are refused when the free space is below this limit. The limit includes space for one
 * whole WAL segment.
 */
export const LOW_DISK_BYTES: number = RESERVE_BYTES + SEGMENT_SIZE_BYTES;
/** A low disk counts as recovered only with this much free space, so that its state does not flap. */
const RECOVERED_BYTES = 1.25 * LOW_DISK_BYTES;

/** What statfs reports. Node has `frsize` only in its latest versions. */
export type DiskFigures = {
  readonly bsize: number;
  readonly frsize?: number | undefined;
  readonly blocks: number;
  readonly bavail: number;
};

/**
 * Returns the free bytes of a file system. Blocks are counted in units of `frsize`. If `frsize` is missing, `bsize` is
 * used, which is the preferred I/O size and is never smaller.
 *
 * Some file systems report implausible figures, such as all zeros. The result is then Infinity, so that no write is
 * refused by mistake.
 */
export function freeBytesOf({ bsize, frsize, blocks, bavail }: DiskFigures): number {
  const unit = frsize || bsize;
  const isPlausible = unit > 0 && blocks > 0 && bavail >= 0 && bavail <= blocks && Number.isSafeInteger(bavail * unit);
  return isPlausible ? bavail * unit : Number.POSITIVE_INFINITY;
}

export type DiskRoom = "enough" | "low";

/**
 * Returns the state of a disk, given its free space and its previous state.
 * @deprecated The server decides this in `control`.
 */
export function judgeDiskRoom(freeBytes: number, before: DiskRoom): DiskRoom {
  if (freeBytes < LOW_DISK_BYTES) return "low";
  return before === "low" && freeBytes < RECOVERED_BYTES ? "low" : "enough";
}

/**
 * Returns true if a temporary file of this size leaves `RESERVE_BYTES` free. That is less than `LOW_DISK_BYTES`, so a
 * member that already refuses writes can still defragment.
 */
export function hasRoomFor(fileBytes: number, freeBytes: number): boolean {
  return freeBytes - fileBytes >= RESERVE_BYTES;
}
