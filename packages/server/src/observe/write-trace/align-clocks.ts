/**
 * Estimates the offsets between the members' clocks. No message arrives before it is sent. So a message from A to B
 * gives an upper bound on how far B's clock is ahead of A's, and a message from B to A gives a lower bound. As in NTP,
 * the estimate is the midpoint of the two bounds. Clock drift during the few seconds of a trace is ignored.
 */

/** A message between members. `sentUs` is on the sender's clock, and `receivedUs` is on the receiver's clock. */
export type TimedMessage = {
  readonly from: bigint;
  readonly to: bigint;
  readonly sentUs: number;
  readonly receivedUs: number;
};

/** Subtract `offsetUs` from a member's time to get the reference member's time, give or take `uncertaintyUs`. */
export type Alignment = { readonly offsetUs: number; readonly uncertaintyUs: number };

/**
 * Returns each member's clock offset from the member `reference`. A member is included only if one chain of messages
 * leads from the reference to the member, and another chain leads back.
 *
 * With these offsets, no message appears to have a negative travel time. To see why, note that no travel time is
 * negative if all members use their upper bounds, or if all use their lower bounds. With the midpoints, each travel
 * time is the average of those two cases.
 */
export function alignClocks(reference: bigint, messages: readonly TimedMessage[]): Map<bigint, Alignment> {
  const uppers = shortestChains(reference, messages);
  const negatedLowers = shortestChains(
    reference,
    messages.map((message) => ({ ...message, from: message.to, to: message.from })),
  );
  const alignments = new Map<bigint, Alignment>();
  for (const [id, upper] of uppers) {
    const negatedLower = negatedLowers.get(id);
    if (negatedLower === undefined) continue;
    alignments.set(id, {
      offsetUs: Math.floor((upper - negatedLower) / 2),
      // The uncertainty is half the distance between the offset's bounds. Clock drift can put the lower bound above the
      // upper bound, so take the absolute value.
      uncertaintyUs: Math.ceil(Math.abs(upper + negatedLower) / 2),
    });
  }
  return alignments;
}

/**
 * Returns the length of the shortest chain of messages from member `start` to each member (Bellman-Ford). A message's
 * length is its receive time minus its send time, which includes the offset between the two clocks.
 */
function shortestChains(start: bigint, messages: readonly TimedMessage[]): Map<bigint, number> {
  const sums = new Map([[start, 0]]);
  for (let rounds = new Set(messages.map(({ to }) => to)).size; rounds > 0; rounds--) {
    for (const { from, to, sentUs, receivedUs } of messages) {
      const sum = (sums.get(from) ?? Number.POSITIVE_INFINITY) + receivedUs - sentUs;
      if (to !== start && sum < (sums.get(to) ?? Number.POSITIVE_INFINITY)) sums.set(to, sum);
    }
  }
  return sums;
}
