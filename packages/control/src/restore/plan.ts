/** What the members of a lost cluster restore, and the revision with which the new cluster starts. */

/** The newest state that a backup can restore. */
export type BackupPoint = {
  /** The name of the series of backup files to restore. */
  readonly history: string;
  /** The name of the snapshot that the changes are applied to. */
  readonly snapshot: string;
  readonly revision: number;
  /** The highest revision in any file at the backup location, even in a newer series that has no snapshot yet. */
  readonly highestRevision: number;
};

export type RestorePlan = BackupPoint & {
  /** A random ID. It is part of the new cluster's token, so different plans give different cluster and member IDs. */
  readonly id: string;
  /** The restore raises the store's revision to this value, and marks it as compacted. */
  readonly startRevision: number;
};

/** A data directory that has been restored from the backup, but that no member has started on yet. */
export type Staged = { readonly planId: string; readonly memberId: bigint; readonly clusterId: bigint };

/** 2026-01-01, the time from which `startRevisionOf` counts when it derives a revision from the clock. */
const EPOCH_MS = 1_767_225_600_000;
/** How fast a revision that is derived from the clock grows. No cluster sustains a million revisions a second. */
const REVISIONS_PER_MS = 1_000;
/**
 * The limit for a revision that is derived from the clock. A higher value means that the clock is wrong by over a
 * century, and would leave too few safe integers for later revisions.
 */
const MAX_CLOCK_REVISION = 2 ** 52;
/** Added to the backup's highest revision if the clock gives a revision that is too low or too high. */
const FALLBACK_BUMP = 1_000_000_000;

/**
 * Returns the first revision of the restored cluster. It should exceed every revision that clients have seen.
 *
 * Adding a fixed number to the backup's revision is not enough. A restored cluster may be lost before it is backed up.
 * The same backup would then be restored again, and the second cluster would reuse the first cluster's revisions. So
 * the revision is derived from the clock, and grows faster than any cluster can write.
 */
export function startRevisionOf({ highestRevision }: Pick<BackupPoint, "highestRevision">, wallMs: number): number {
  const byClock = Math.floor(wallMs - EPOCH_MS) * REVISIONS_PER_MS;
  return byClock > highestRevision && byClock < MAX_CLOCK_REVISION ? byClock : highestRevision + FALLBACK_BUMP;
}

export function isSamePoint(a: BackupPoint, b: BackupPoint): boolean {
  return a.history === b.history && a.snapshot === b.snapshot && a.revision === b.revision;
}

/**
 * Returns true if two successive listings can come from the same backup. Undefined means that a listing found no
 * backup.
 */
export function mayFollow(earlier: BackupPoint | undefined, later: BackupPoint | undefined): boolean {
  if (earlier === undefined || later === undefined) return earlier === later;
  return earlier.history === later.history && earlier.revision <= later.revision;
}

export function describePoint(point: BackupPoint | undefined): string {
  return point === undefined ? "no backup" : `revision ${point.revision} of series ${point.history}`;
}
