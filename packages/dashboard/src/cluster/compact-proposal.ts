/** The revision that the Compact dialog proposes. Watchers that reconnect, and paged reads, need recent history. */

const MIN_KEPT = 1_000;
const KEPT_FRACTION = 0.1;

/**
 * Returns a revision to compact to. It keeps a tenth of the revisions or 1,000, whichever is more, but at most half.
 */
export function proposedRevision(oldest: number, current: number): number {
  const revisions = Math.max(0, current - oldest);
  return current - Math.floor(Math.min(revisions / 2, Math.max(MIN_KEPT, revisions * KEPT_FRACTION)));
}
