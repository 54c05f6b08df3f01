/**
 * Decides which files the retention removes. Removing all files above a certain age would fail twice: a restore needs
 * the last snapshot before its time, and an outage or a jump of the clock would make every file look old.
 *
 * So the base, the oldest snapshot that stays, is the earlier of two: the last one before the retention window, and the
 * floor, which is found from the distances between snapshots without the current time. Only files that no restore from
 * the base on needs are removed.
 */
import type { Catalog } from "../folder/catalog.ts";
import type { Segment, Snapshot } from "../folder/names.ts";

export type RetentionPolicy = { readonly retentionMs: number; readonly snapshotIntervalMs: number };

/** `names` can be removed if `base` is intact. */
export type Expiry = { readonly base: Snapshot; readonly names: readonly string[] };

/**
 * Keeps the last snapshot before the window, or an earlier one that the floor needs, and the log from there. If files
 * are removed in the order given, an interruption leaves no hole.
 */
export function expiryOf(catalog: Catalog, policy: RetentionPolicy, nowMs: number): Expiry | undefined {
  const { snapshots, segments, gaps } = catalog;
  // A snapshot is no newer than those that follow it, whatever its name says.
  const expired = snapshots.findLastIndex(({ timeMs }) => timeMs <= nowMs - policy.retentionMs);
  const index = Math.min(expired, floorOf(snapshots, policy).index);
  const base = snapshots[index];
  if (base === undefined) return undefined;
  const baseMs = snapshots.slice(index).reduce((least, { timeMs }) => Math.min(least, timeMs), base.timeMs);
  // An idle cluster has many segments at one revision. The last that begins before the snapshot has its marks.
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

/** Whether the history needs no earlier one for a restore of any time within the retention. */
export function coversRetention({ snapshots }: Catalog, policy: RetentionPolicy, nowMs: number): boolean {
  const hasExpired = snapshots.some(({ timeMs }) => timeMs <= nowMs - policy.retentionMs);
  return hasExpired && floorOf(snapshots, policy).spanMs >= policy.retentionMs;
}

/**
 * The index of the oldest snapshot that stays whatever the time is. The kept ones span the retention, and the distance
 * between two counts as one interval at most, so neither an outage nor a jump of the clock uses up the retention.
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
