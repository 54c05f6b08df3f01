/**
 * Chooses the revision that the Compact dialog proposes. The proposal keeps recent revisions, because reconnecting
 * watchers and paged reads still need them.
 */

const MIN_KEPT = 1_000;
const KEPT_FRACTION = 0.1;

/**
 * Returns a revision to compact to. The compaction keeps a tenth of the revisions, and at least 1,000. However, it
 * never keeps more than half of the revisions.
 */
export function proposedRevision(oldest: number, current: number): number {
  const revisions = Math.max(0, current - oldest);
  return current - Math.floor(Math.min(revisions / 2, Math.max(MIN_KEPT, revisions * KEPT_FRACTION)));
}
