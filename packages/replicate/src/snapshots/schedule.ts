/** Decides when the log has grown enough for a snapshot. It has no state. */
import type { Limits } from "../limits.ts";
import type { SizedLog } from "../loop/sized-log.ts";
import type { DiskPressure } from "../storage/disk-pressure.ts";

/** A stretch of the log, which ends at whichever limit comes first. */
export type LogStretch = { readonly entries: number; readonly bytes: number };

export type Schedule = {
  readonly log: SizedLog;
  readonly snapshotCount: number;
  /**
   * A snapshot is also due after this many bytes of entries. The entries that compaction keeps for lagging followers
   * are limited to half this size. Default: no limit.
   */
  readonly snapshotBytes?: () => number;
  /** While the log is within this stretch, `snapshotCount` causes no snapshot. Compaction keeps half of it. */
  readonly longLog?: (() => LogStretch) | undefined;
  /** On a short disk, this makes a snapshot due sooner, and limits the log meanwhile. */
  readonly pressure?: DiskPressure | undefined;
};

const NO_STRETCH: LogStretch = { entries: 0, bytes: 0 };

export function isSnapshotDue(schedule: Schedule, savedIndex: number, appliedIndex: number): boolean {
  const { log, snapshotCount, pressure } = schedule;
  const [entries, bytes] = [appliedIndex - savedIndex, log.bytesBetween(savedIndex, appliedIndex)];
  if (bytes >= maxBytesOf(schedule) || pressure?.needsSnapshot(bytes)) return true;
  if (entries < snapshotCount) return false;
  const longLog = longLogOf(schedule);
  return entries >= longLog.entries || bytes >= longLog.bytes;
}

export function maxBytesOf({ snapshotBytes }: Schedule): number {
  return snapshotBytes?.() ?? Number.POSITIVE_INFINITY;
}

export function longLogOf({ longLog }: Schedule): LogStretch {
  return longLog?.() ?? NO_STRETCH;
}

/**
 * Lets the default distance between snapshots follow the size of the state. A snapshot costs in proportion to the
 * state, so at a fixed count of commands a large state would be written all the time. But the log is in memory, and a
 * restart applies it again, so both its size and its length have a limit.
 */
export function longLogFor(stateBytes: number, limits: Limits): LogStretch {
  const entries = Math.min(Math.floor(stateBytes / limits.stateBytesPerEntry), limits.longLogEntries);
  return { entries, bytes: limits.longLogBytes };
}
