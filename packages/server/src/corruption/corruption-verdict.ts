/** What the hashes of members at one revision say of their data. Pure: who asks for them is elsewhere. */

/** By member. */
export type MemberHashes = ReadonlyMap<bigint, number>;

/** Stands for the whole cluster where nobody can say whose data is wrong, as in etcd. */
export const WHOLE_CLUSTER = 0n;

/** For whom the alarm is: those who have other data than more than half of all members, or the whole cluster where no data has that many. */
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
 * Of a second comparison, those who stand to the member that compares as they stood in the first: with the same data, or with other data. Undefined
 * where that settles nothing, because somebody who had other data has no hash now.
 */
export function confirmedHashes(first: MemberHashes, second: MemberHashes, comparer: bigint): MemberHashes | undefined {
  const differs = (hashes: MemberHashes, id: bigint): boolean => hashes.get(id) !== hashes.get(comparer);
  const confirmed = new Map([...second].filter(([id]) => first.has(id) && differs(first, id) === differs(second, id)));
  const isSettled = !areSame(confirmed) || [...first.keys()].every((id) => !differs(first, id) || second.has(id));
  return isSettled ? confirmed : undefined;
}
