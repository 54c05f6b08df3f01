/**
 * Decides whether a restored member keeps its old revisions or compacts them.
 *
 * Keeping them could exceed the quota. A backup has every change since its snapshot, including changes that the source
 * cluster had already compacted. The backup records neither those compactions nor the quota. Only two sizes are known
 * to fit the quota: the size of the snapshot and the size of the current keys. So the member keeps old revisions if its
 * database would be at most slightly larger than one of these sizes.
 *
 * All members must reach the same decision. It must therefore not depend on the machine or on later backup files.
 */
import { formatBytes } from "@quorate/base";

/** The restored database may be this much larger than the snapshot or the current keys without being compacted. */
const SLACK_BYTES = 1024 * 1024;

/** The total sizes of the backend rows that a restore would write. */
export type HistorySizes = {
  readonly snapshotBytes: number;
  readonly changeBytes: number;
  /** A compaction at the restored revision keeps this many bytes. */
  readonly currentBytes: number;
};

export type HistoryOptions = {
  readonly keepHistory: boolean;
  /** True with --mark-compacted, after which clients cannot read older revisions anyway. */
  readonly isMarkedCompacted: boolean;
  /** The snapshot has a NOSPACE alarm, so the source cluster had already exceeded its quota. */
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
