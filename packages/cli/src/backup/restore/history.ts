/**
 * Decides whether a restored member keeps the history before its revision. A backup has every change, but knows neither
 * the source's quota nor its compactions since the snapshot. The source certainly held the snapshot, and the current
 * keys, so the history is kept if the result is hardly larger than one of these. All members must decide alike, so
 * nothing that depends on the machine or on later files counts.
 */
import { formatBytes } from "@quorate/base";

/** A result may exceed what the source certainly held by this much. */
const SLACK_BYTES = 1024 * 1024;

/** The sizes of rows. */
export type HistorySizes = {
  readonly snapshotBytes: number;
  readonly changeBytes: number;
  /** A compaction at the restored revision keeps this many bytes. */
  readonly currentBytes: number;
};

export type HistoryOptions = {
  readonly keepHistory: boolean;
  /** With --mark-compacted, nobody can read the history. */
  readonly isMarkedCompacted: boolean;
  /** The source did not accept writes at the size of the snapshot. */
  readonly hadNoSpace: boolean;
};

export function obsoleteBytes({ snapshotBytes, changeBytes, currentBytes }: HistorySizes): number {
  return snapshotBytes + changeBytes - currentBytes;
}

export function shouldCompact(sizes: HistorySizes, options: HistoryOptions): boolean {
  const obsolete = obsoleteBytes(sizes);
  if (options.keepHistory || obsolete === 0) return false;
  if (options.hadNoSpace) return true;
  return obsolete > SLACK_BYTES && (options.isMarkedCompacted || sizes.changeBytes > SLACK_BYTES);
}

export function describeCompaction(sizes: HistorySizes, revision: number): string {
  return (
    `The revisions before ${revision} (${formatBytes(obsoleteBytes(sizes))}) are compacted, because they ` +
    "may not fit the source's quota. The backup still has them, and --keep-history restores them."
  );
}
