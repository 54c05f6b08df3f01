/** Extends the proxy's own timeouts according to the round-trip time to the members. */

/** Connecting and probing takes this many round trips. A linearizable read at a distant follower takes no more. */
const ROUND_TRIPS = 4;

/**
 * @param nearbyMs the timeout that would be enough without any network delay.
 */
export function withRoundTrips(nearbyMs: number, { roundTripMs }: { readonly roundTripMs: number }): number {
  return nearbyMs + Math.round(ROUND_TRIPS * roundTripMs);
}
