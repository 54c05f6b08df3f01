/** Decides when a segment of the change log ends, whether a snapshot is needed, and how much disk space it needs. */
import type { Block } from "../folder/block.ts";
import type { Catalog } from "../folder/catalog.ts";
import type { Segment } from "../folder/names.ts";
import { MAX_SILENCE_MS } from "../folder/time.ts";

const MAX_SEGMENT_BYTES = 64 * 1024 * 1024;
/**
 * A snapshot must leave this much disk space free for the change log. If the snapshot is smaller than this, it must
 * leave only as much as its own size.
 */
const LOG_RESERVE_BYTES = 256 * 1024 * 1024;

/** Returns true if the revision `position` can be restored, which needs a snapshot and an unbroken log up to it. */
export function isRestorable({ ranges }: Catalog, position: number): boolean {
  return ranges.some(({ first, last }) => first <= position && position <= last);
}

export function spaceForSnapshot(bytes: number): number {
  return bytes + Math.min(bytes, LOG_RESERVE_BYTES);
}

/**
 * Returns true if the segment is large or old enough to be finished. Age counts only if the segment has changes, so
 * that an idle cluster creates no new files.
 */
export function isSegmentFull({ after, last, fromMs, toMs, bytes }: Segment, intervalMs: number): boolean {
  return bytes >= MAX_SEGMENT_BYTES || (last > after && toMs - fromMs >= intervalMs);
}

/**
 * Returns true if the backup had no contact with the cluster for a long time before this block. The block then starts a
 * new segment file, so that the times in the file names show the outage.
 */
export function followsSilence({ toMs }: Segment, { changes, marks }: Block): boolean {
  return [...marks, ...changes.slice(0, 1)].every(({ receivedMs }) => receivedMs - toMs > MAX_SILENCE_MS);
}
