/**
 * Decides which backup files have expired. Age alone cannot decide this, for two reasons. First, a restore needs the
 * last snapshot before its target time, however old that snapshot is. Second, an outage or a clock jump would make
 * every file look old.
 *
 * The oldest snapshot to keep is called the base. The base is the older of these two snapshots:
 *
 * - The last snapshot before the retention window.
 * - The snapshot that `floorOf` finds by adding up the intervals between snapshots. This choice ignores the current
 *   time.
 *
 * A file is removed only if it is not needed to restore the base or a later revision.
 */
import type { Catalog } from "../folder/catalog.ts";
import type { Segment, Snapshot } from "../folder/names.ts";

export type RetentionPolicy = { readonly retentionMs: number; readonly snapshotIntervalMs: number };

const DEFAULT_RETENTION_MS = 7 * 24 * 60 * 60_000;

/**
 * Returns the retention for a run without --retention. A series that has recorded none takes the longest of the others,
 * and not the newest, because the newest series may be that of a drill.
 * @param own The series that the run continues, if any.
 */
export function lastRetentionOf(own: Catalog | undefined, histories: readonly Catalog[]): number {
  const recorded = histories.flatMap(({ retentionMs }) => retentionMs ?? []);
  return own?.retentionMs ?? (recorded.length === 0 ? DEFAULT_RETENTION_MS : Math.max(...recorded));
}

/** The files in `names` can be removed if `base`, the oldest snapshot to keep, is intact. */
export type Expiry = { readonly base: Snapshot; readonly names: readonly string[] };

/**
 * Returns the expired files, if any. Removing them in the returned order leaves no hole in the backup, even if the
 * removal is interrupted.
 */
export function expiryOf(catalog: Catalog, policy: RetentionPolicy, nowMs: number): Expiry | undefined {
  const { snapshots, segments, gaps } = catalog;
  // Search from the end: all snapshots before an expired one have expired too, even if a wrong clock dated them later.
  const expired = snapshots.findLastIndex(({ timeMs }) => timeMs <= nowMs - policy.retentionMs);
  const index = Math.min(expired, floorOf(snapshots, policy).index);
  const base = snapshots[index];
  if (base === undefined) return undefined;
  const baseMs = snapshots.slice(index).reduce((least, { timeMs }) => Math.min(least, timeMs), base.timeMs);
  // In an idle cluster, many log segments end at the revision of `base`, the oldest kept snapshot. Keep the last
  // segment that begins before that snapshot's time, because a restore to that time needs the segment's timestamps.
  const hasMarks = (next: Segment): boolean => baseMs < next.fromMs && next.fromMs <= nowMs;
  const isNeeded = ({ last }: Segment, at: number): boolean => {
    const next = segments[at + 1];
    return next === undefined || last > base.revision || (last === base.revision && hasMarks(next));
  };
  const files = [
    ...snapshots.slice(0, index),
    ...segments.slice(0, segments.findIndex(isNeeded)),
    ...gaps.filter(({ last }) => last <= base.revision),
  ];
  return files.length === 0 ? undefined : { base, names: files.map(({ name }) => name) };
}

/** Returns true if these files cover the whole retention period, so that earlier series of files are not needed. */
export function coversRetention({ snapshots }: Catalog, policy: RetentionPolicy, nowMs: number): boolean {
  const hasExpired = snapshots.some(({ timeMs }) => timeMs <= nowMs - policy.retentionMs);
  return hasExpired && floorOf(snapshots, policy).spanMs >= policy.retentionMs;
}

/**
 * Finds the oldest snapshot that is kept regardless of the current time. It goes back from the newest snapshot until
 * the intervals between snapshots add up to `retentionMs`. Each interval counts as at most `snapshotIntervalMs`, so
 * that an outage or a jump of the clock does not make all snapshots expire.
 */
function floorOf(
  snapshots: readonly Snapshot[],
  { retentionMs, snapshotIntervalMs }: RetentionPolicy,
): { readonly index: number; readonly spanMs: number } {
  let [index, spanMs] = [snapshots.length - 1, 0];
  for (; index > 0 && spanMs < retentionMs; index--)
    spanMs += Math.min(Math.max(0, snapshots[index]!.timeMs - snapshots[index - 1]!.timeMs), snapshotIntervalMs);
  return { index, spanMs };
}
