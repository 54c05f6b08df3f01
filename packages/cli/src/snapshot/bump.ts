/**
 * Checks --bump-revision against the revisions that clients may have seen. The current time affects only the advice, so
 * a bump that is accepted for one member is also accepted for the others. Does no I/O.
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
 * The suggested --bump-revision is derived from the clock, so it keeps growing. A suggested value is accepted without a
 * warning for this long, so that the operator can restore all members with the same value.
 */
const ADVICE_LASTS_MS = 24 * 60 * 60_000;

/**
 * Returns the warnings.
 * @throws Error if the bump is too small.
 */
export function checkBump({ bump, base, highestRevision, nowMs }: Bump): string[] {
  // --restore-from derives its start revision from the clock. Using the same formula makes the suggested bump large
  // enough even for a cluster that was restored that way and never backed up.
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
