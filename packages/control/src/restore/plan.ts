/** What the members of a lost cluster restore, and the revision with which the new cluster starts. */

/** The newest state that a backup can restore. */
export type BackupPoint = {
  /** Which of the location's histories. */
  readonly history: string;
  /** The name of the snapshot that the changes are applied to. */
  readonly snapshot: string;
  readonly revision: number;
  /** Gives the highest revision of any file in the location, even of a newer history that has no snapshot yet. */
  readonly highestRevision: number;
};

export type RestorePlan = BackupPoint & {
  /** Random, and part of the new cluster's token: the directories of two plans have different ids. */
  readonly id: string;
  /** The revision is raised to this, and marked as compacted. */
  readonly startRevision: number;
};

/** A complete data directory that is not in use yet. Nothing has ever run under its member id on this volume. */
export type Staged = { readonly planId: string; readonly memberId: bigint; readonly clusterId: bigint };

/** 2026-01-01. */
const EPOCH_MS = 1_767_225_600_000;
/** No cluster sustains a million revisions a second. */
const REVISIONS_PER_MS = 1_000;
/** A clock that gives more is wrong by over a century, and would use up the safe integers. */
const MAX_CLOCK_REVISION = 2 ** 52;
/** If the clock is of no use. */
const FALLBACK_BUMP = 1_000_000_000;

/**
 * A fixed bump would repeat revisions if the same backup is restored twice, because the backup may know nothing of the
 * cluster in between. So the revision comes from the clock, which runs faster than any cluster writes.
 */
export function startRevisionOf({ highestRevision }: Pick<BackupPoint, "highestRevision">, wallMs: number): number {
  const byClock = Math.floor(wallMs - EPOCH_MS) * REVISIONS_PER_MS;
  return byClock > highestRevision && byClock < MAX_CLOCK_REVISION ? byClock : highestRevision + FALLBACK_BUMP;
}

export function isSamePoint(a: BackupPoint, b: BackupPoint): boolean {
  return a.history === b.history && a.snapshot === b.snapshot && a.revision === b.revision;
}

/** Whether one backup can show both, `later` after `earlier`. Undefined is a location without a backup. */
export function mayFollow(earlier: BackupPoint | undefined, later: BackupPoint | undefined): boolean {
  if (earlier === undefined || later === undefined) return earlier === later;
  return earlier.history === later.history && earlier.revision <= later.revision;
}

export function describePoint(point: BackupPoint | undefined): string {
  return point === undefined ? "no backup" : `revision ${point.revision} of series ${point.history}`;
}
