/** The outcome of a vote. */

/**
 * A vote is won once a quorum has granted it, lost once no quorum can grant it, and pending until then. The numeric
 * values are the same as in etcd.
 */
export const VoteResult = { VotePending: 1, VoteLost: 2, VoteWon: 3 } as const;
export type VoteResult = (typeof VoteResult)[keyof typeof VoteResult];

const NAMES = ["", "VotePending", "VoteLost", "VoteWon"] as const;

/** etcd's text for an outcome. */
export function voteResultName(result: VoteResult): string {
  return NAMES[result];
}
