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
