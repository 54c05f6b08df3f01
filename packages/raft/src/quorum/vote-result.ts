/** The outcome of a vote. */

/** VoteWon: a quorum granted it. VoteLost: that is no longer possible. VotePending: undecided. etcd's numbers. */
export const VoteResult = { VotePending: 1, VoteLost: 2, VoteWon: 3 } as const;
export type VoteResult = (typeof VoteResult)[keyof typeof VoteResult];

const NAMES = ["", "VotePending", "VoteLost", "VoteWon"] as const;

/** etcd's text for an outcome. */
export function voteResultName(result: VoteResult): string {
  return NAMES[result];
}
