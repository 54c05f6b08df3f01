/** Decides when a snapshot is due, when a segment ends, and which files the retention removes. */
import type { Block } from "../folder/block.ts";
import type { Catalog } from "../folder/catalog.ts";
import type { Segment, Snapshot } from "../folder/names.ts";
import { MAX_SILENCE_MS } from "../folder/time.ts";

const MAX_SEGMENT_BYTES = 64 * 1024 * 1024;
/** A snapshot leaves this much space for the change log, or as much as its own size if that is less. */
const LOG_RESERVE_BYTES = 256 * 1024 * 1024;

/** Whether a snapshot and the log lead to the log's end. They do not at first, after a gap, or if a file is missing. */
export function isRestorable({ ranges }: Catalog, position: number): boolean {
  return ranges.some(({ first, last }) => first <= position && position <= last);
}

/**
 * Whether the next snapshot is due, also in an idle cluster: users and roles change without a revision. A last one far
 * in the future means that the clock was set back.
 */
export function isIntervalOver(lastMs: number, nowMs: number, intervalMs: number): boolean {
  return Math.abs(nowMs - lastMs) >= intervalMs;
}

export function spaceForSnapshot(bytes: number): number {
  return bytes + Math.min(bytes, LOG_RESERVE_BYTES);
}

/** A segment without changes stays open, so an idle cluster makes no files. */
export function isSegmentFull({ after, last, fromMs, toMs, bytes }: Segment, intervalMs: number): boolean {
  return bytes >= MAX_SEGMENT_BYTES || (last > after && toMs - fromMs >= intervalMs);
}

/** Such a block starts a new segment, so that the names show when the cluster was not observed. */
export function followsSilence({ toMs }: Segment, { changes, marks }: Block): boolean {
  return [...marks, ...changes.slice(0, 1)].every(({ receivedMs }) => receivedMs - toMs > MAX_SILENCE_MS);
}

/** `names` can be removed if `base` is intact. */
export type Expiry = { readonly base: Snapshot; readonly names: readonly string[] };

/**
 * Keeps what restores `cutoffMs` and all later times: the last snapshot before it, and the log from there. If files are
 * removed in the order given, an interruption leaves no hole.
 */
export function expiryOf({ snapshots, segments, gaps }: Catalog, cutoffMs: number): Expiry | undefined {
  const firstKept = snapshots.findIndex(({ timeMs }) => timeMs > cutoffMs);
  const old = firstKept < 0 ? snapshots : snapshots.slice(0, firstKept);
  const base = old.at(-1);
  if (base === undefined) return undefined;
  // The last segment that begins before the cutoff has the marks for that time.
  const isNeeded = ({ last }: Segment, index: number): boolean =>
    last > base.revision || (segments[index + 1]?.fromMs ?? cutoffMs) >= cutoffMs;
  const files = [
    ...old.slice(0, -1),
    ...segments.slice(0, segments.findIndex(isNeeded)),
    ...gaps.filter(({ last }) => last <= base.revision),
  ];
  return files.length === 0 ? undefined : { base, names: files.map(({ name }) => name) };
}
