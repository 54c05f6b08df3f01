/** Decides when a segment ends, whether the log needs a snapshot, and how much space that takes. */
import type { Block } from "../folder/block.ts";
import type { Catalog } from "../folder/catalog.ts";
import type { Segment } from "../folder/names.ts";
import { MAX_SILENCE_MS } from "../folder/time.ts";

const MAX_SEGMENT_BYTES = 64 * 1024 * 1024;
/** A snapshot leaves this much space for the change log, or as much as its own size if that is less. */
const LOG_RESERVE_BYTES = 256 * 1024 * 1024;

/**
 * Whether the revision `position` can be restored. It cannot before the first snapshot, or after a gap or a lost file.
 */
export function isRestorable({ ranges }: Catalog, position: number): boolean {
  return ranges.some(({ first, last }) => first <= position && position <= last);
}

export function spaceForSnapshot(bytes: number): number {
  return bytes + Math.min(bytes, LOG_RESERVE_BYTES);
}

/** A segment without changes stays open, so an idle cluster makes no files. */
export function isSegmentFull({ after, last, fromMs, toMs, bytes }: Segment, intervalMs: number): boolean {
  return bytes >= MAX_SEGMENT_BYTES || (last > after && toMs - fromMs >= intervalMs);
}

/**
 * Whether the block follows a long time without contact with the cluster. It then starts a new segment, so that the
 * file names show that period.
 */
export function followsSilence({ toMs }: Segment, { changes, marks }: Block): boolean {
  return [...marks, ...changes.slice(0, 1)].every(({ receivedMs }) => receivedMs - toMs > MAX_SILENCE_MS);
}
