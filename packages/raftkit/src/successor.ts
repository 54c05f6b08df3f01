/** Chooses the member to which a stopping leader transfers leadership. */

/** The part of raft's `Status` that the choice needs. `progress` is empty unless the member is the leader. */
export type LeaderProgress = {
  readonly id: bigint;
  readonly progress: ReadonlyMap<bigint, { readonly match: number; readonly isLearner: boolean }>;
};

/**
 * Returns the connected voters that could take over the leadership, longest log first, because a voter with the whole
 * log can campaign at once. `preferenceFor` only breaks ties, so it never delays the transfer.
 */
export function rankSuccessors(
  status: LeaderProgress,
  isConnected: (id: bigint) => boolean,
  preferenceFor: (id: bigint) => number = () => 0,
): bigint[] {
  return [...status.progress]
    .filter(([id, { isLearner }]) => id !== status.id && !isLearner && isConnected(id))
    .sort(([aId, a], [bId, b]) => b.match - a.match || preferenceFor(bId) - preferenceFor(aId))
    .map(([id]) => id);
}
