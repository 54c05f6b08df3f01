/**
 * Decides which members are corrupt, given their hashes at one revision.
 *
 * A mismatch alone does not show which side is wrong, and the leader can be wrong like any other member. So a hash
 * counts as correct only if a majority of all voters report it. A majority of just the responding voters is not enough.
 */
import type { Peer } from "../ports.ts";

/** Maps member IDs to hashes. */
export type MemberHashes = ReadonlyMap<bigint, number>;

/** The member id of an alarm for which no single member can be blamed, as in etcd. */
export const WHOLE_CLUSTER = 0n;

/**
 * Returns the members whose hash differs from that of a majority of the voters, or `WHOLE_CLUSTER` if there is no
 * majority. A sole voter counts as a majority only if a learner agrees with it. Otherwise the voter might be corrupt,
 * and a repair would overwrite the only good copy.
 */
export function corruptMembers(hashes: MemberHashes, members: readonly Peer[]): readonly bigint[] {
  const found = [...hashes.values()];
  if (areSame(hashes)) return [];
  const votes = members.filter(({ isLearner }) => !isLearner).map(({ id }) => hashes.get(id));
  const count = (among: typeof votes, hash: number): number => among.filter((other) => other === hash).length;
  const right = found.find((hash) => 2 * count(votes, hash) > votes.length && count(found, hash) > 1);
  if (right === undefined) return [WHOLE_CLUSTER];
  return [...hashes].filter(([, hash]) => hash !== right).map(([id]) => id);
}

export function areSame(hashes: MemberHashes): boolean {
  return new Set(hashes.values()).size <= 1;
}

/**
 * Checks a mismatch against a second comparison. A member's result is confirmed if the member agreed with `comparer`
 * both times, or differed from `comparer` both times. Returns the second hashes of the confirmed members.
 *
 * Returns undefined if the check is inconclusive: no mismatch is confirmed, and a member that differed the first time
 * is missing from `second`.
 */
export function confirmedHashes(first: MemberHashes, second: MemberHashes, comparer: bigint): MemberHashes | undefined {
  const differs = (hashes: MemberHashes, id: bigint): boolean => hashes.get(id) !== hashes.get(comparer);
  const confirmed = new Map([...second].filter(([id]) => first.has(id) && differs(first, id) === differs(second, id)));
  const isSettled = !areSame(confirmed) || [...first.keys()].every((id) => !differs(first, id) || second.has(id));
  return isSettled ? confirmed : undefined;
}
