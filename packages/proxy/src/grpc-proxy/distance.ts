/** Extends the proxy's own timeouts according to the round-trip time to the members. */

/** Timeouts allow for this many round trips: enough to connect and probe, or for a linearizable read at a follower. */
const ROUND_TRIPS = 4;

/**
 * @param nearbyMs the timeout that would be enough without any network delay.
 */
export function withRoundTrips(nearbyMs: number, { roundTripMs }: { readonly roundTripMs: number }): number {
  return nearbyMs + Math.round(ROUND_TRIPS * roundTripMs);
}
