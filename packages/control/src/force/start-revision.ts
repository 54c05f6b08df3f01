/**
 * Chooses the revision at which a cluster continues after a restore or a forced start. It must exceed every revision
 * that clients have seen, or their watches would miss changes, fencing tokens would fall, and an old comparison could
 * match a new write.
 *
 * Adding a fixed number to the recovered revision is not enough. A recovered cluster may be lost before it is backed
 * up. The same data would then be recovered again, and the second cluster would reuse the revisions of the first. So
 * the revision is derived from the clock, and grows faster than a cluster writes on average.
 */

/**
 * The revision is the Unix time at this rate. A higher rate would reach 15 digits sooner than this one does, in 2060.
 * Lua's cjson, which APISIX uses, rounds such a number, so that a watch starts at the wrong revision. Until 2028, the
 * result is above what release 0.7.0 gives at its rate of a million a second.
 */
const REVISIONS_PER_MS = 35;
/** A higher revision means that the clock is wrong by millennia, and would leave too few safe integers. */
const MAX_CLOCK_REVISION = 2 ** 52;
/** Added to the highest known revision if the clock gives a revision that is too low or too high. */
const FALLBACK_BUMP = 1_000_000_000;

/** @param highestRevision the highest revision that the lost cluster is known to have reached. */
export function startRevisionOf(highestRevision: number, wallMs: number): number {
  const byClock = Math.floor(wallMs) * REVISIONS_PER_MS;
  return byClock > highestRevision && byClock < MAX_CLOCK_REVISION ? byClock : highestRevision + FALLBACK_BUMP;
}
