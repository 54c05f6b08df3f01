/**
 * Checks that --bump-revision raises the revision above any that clients may have seen. The members are restored at
 * different times, and all must accept the same bump. So the current time affects only the advice, and never causes an
 * error. Does no I/O.
 */
import { startRevisionOf } from "@quorate/control";

export type Bump = {
  /** The value of --bump-revision, which is 0 without the flag. */
  readonly bump: number;
  /** The revision that the bump is added to. */
  readonly base: number;
  /** The highest revision that the cluster is known to have reached, including before earlier restores. */
  readonly highestRevision: number;
  readonly nowMs: number;
};

/**
 * The suggested --bump-revision is derived from the clock, so it grows over time. But the operator must restore all
 * members with the same value. A suggestion therefore stays good for this long, and causes no warning.
 */
const ADVICE_LASTS_MS = 24 * 60 * 60_000;

/**
 * Returns the warnings.
 * @throws Error if the bump is too small.
 */
export function checkBump({ bump, base, highestRevision, nowMs }: Bump): string[] {
  // --restore-from starts a cluster at a very high revision, which it derives from the clock. If such a restore has
  // happened since the last backup, clients have seen revisions far above `highestRevision`. So the suggested bump uses
  // the same formula with the current time, which gives a higher revision still.
  const enough = startRevisionOf({ highestRevision }, nowMs) - base;
  const remedy = `give all members the same bump, such as --bump-revision ${enough} --mark-compacted`;
  if (bump === 0) {
    const change = highestRevision > base ? `goes back from ${highestRevision} to ${base}` : "is not raised";
    return [
      `Warning: the revision ${change}, so clients that have seen a later one can miss changes. Restart them, or ${remedy}.`,
    ];
  }
  if (base + bump <= highestRevision)
    throw new Error(
      `--bump-revision ${bump} is too small: it gives revision ${base + bump}, but the cluster has reached revision ` +
        `${highestRevision}, so resumed watches would hang; ${remedy}`,
    );
  if (base + bump >= startRevisionOf({ highestRevision: 0 }, nowMs - ADVICE_LASTS_MS)) return [];
  return [`If --restore-from has restored the cluster since this data was saved, this bump is too small: ${remedy}.`];
}
