/** Fits the proxy's own time limits to its distance from the members. */

/** A connection with its first probe takes this many, and a linearizable read at a distant follower no more. */
const ROUND_TRIPS = 4;

/** @param nearbyMs the limit if the members are nearby. */
export function withRoundTrips(nearbyMs: number, { roundTripMs }: { readonly roundTripMs: number }): number {
  return nearbyMs + Math.round(ROUND_TRIPS * roundTripMs);
}
