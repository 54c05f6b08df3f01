/**
 * Relates the members' clocks without trusting them. No message arrives before it is sent, so each one bounds the
 * difference between two clocks, and messages in both directions leave an interval. The estimate is its middle, as in
 * NTP. Drift during the seconds of a trace is ignored.
 */

/** Each time is on the clock of the member that read it. */
export type TimedMessage = {
  readonly from: bigint;
  readonly to: bigint;
  readonly sentUs: number;
  readonly receivedUs: number;
};

/** Subtract `offsetUs` from a member's time to get the reference's, give or take `uncertaintyUs`. */
export type Alignment = { readonly offsetUs: number; readonly uncertaintyUs: number };

/**
 * Leaves out members that have no chain of messages both from and to the reference. With these offsets no message
 * arrives before it is sent: that holds for all upper bounds together and for all lower ones, and so for their mean.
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
      // Only drift can make the bounds cross. Then it is at least that large.
      uncertaintyUs: Math.ceil(Math.abs(upper + negatedLower) / 2),
    });
  }
  return alignments;
}

/** The least sum of apparent transit times from `start` to each member (Bellman-Ford). */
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
