/** Decides from the members' hashes at one revision whose data is corrupt. */

/** By member id. */
export type MemberHashes = ReadonlyMap<bigint, number>;

/** The member id of an alarm for which no single member can be blamed, as in etcd. */
export const WHOLE_CLUSTER = 0n;

/** Returns the members that differ from a majority of all members, or the whole cluster if no hash has a majority. */
export function corruptMembers(hashes: MemberHashes, memberCount: number): readonly bigint[] {
  const found = [...hashes.values()];
  if (areSame(hashes)) return [];
  const right = found.find((hash) => 2 * found.filter((other) => other === hash).length > memberCount);
  if (right === undefined) return [WHOLE_CLUSTER];
  return [...hashes].filter(([, hash]) => hash !== right).map(([id]) => id);
}

export function areSame(hashes: MemberHashes): boolean {
  return new Set(hashes.values()).size <= 1;
}

/**
 * Returns the hashes of a second comparison for the members that agreed with `comparer` both times, or differed both
 * times. Returns undefined if that is inconclusive, because a member that differed has no hash now.
 */
export function confirmedHashes(first: MemberHashes, second: MemberHashes, comparer: bigint): MemberHashes | undefined {
  const differs = (hashes: MemberHashes, id: bigint): boolean => hashes.get(id) !== hashes.get(comparer);
  const confirmed = new Map([...second].filter(([id]) => first.has(id) && differs(first, id) === differs(second, id)));
  const isSettled = !areSame(confirmed) || [...first.keys()].every((id) => !differs(first, id) || second.has(id));
  return isSettled ? confirmed : undefined;
}
