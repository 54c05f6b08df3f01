/** Turns the arguments of `cluster.partition` into the pairs of members that lose contact. */
import { type EmbeddedMember, EmbedError, type MemberGroup, type MemberRef } from "./embedded.ts";

type Pair = readonly [EmbeddedMember, EmbeddedMember];

/** @throws EmbedError `BadOption`. */
export function separatedPairs(members: readonly EmbeddedMember[], given: readonly MemberGroup[]): Pair[] {
  const groups = given.map((group) => [group].flat().map((ref) => memberOf(members, ref)));
  const listed = groups.flat();
  const repeated = listed.find((member, i) => listed.indexOf(member) < i);
  if (repeated !== undefined) throw new EmbedError("BadOption", `the member ${repeated.name} is listed twice`);
  if (groups.length === 1) groups.push(members.filter((member) => !listed.includes(member)));
  if (groups.length === 0 || groups.some((group) => group.length === 0))
    throw new EmbedError("BadOption", "a partition needs at least one member on each side");
  return groups.flatMap((group, i) => {
    const others = groups.slice(i + 1).flat();
    return group.flatMap((one) => others.map((other): Pair => [one, other]));
  });
}

function memberOf(members: readonly EmbeddedMember[], ref: MemberRef): EmbeddedMember {
  const found = members.find((member, index) => ref === member || ref === member.name || ref === index);
  if (found !== undefined) return found;
  if (ref instanceof Promise) throw new EmbedError("BadOption", "a promise is not a member: await it");
  const what = typeof ref === "object" ? "such member" : `member ${JSON.stringify(ref)}`;
  const names = members.map(({ name }) => name).join(", ");
  throw new EmbedError("BadOption", `the cluster has no ${what}: give one of ${names}, or its index in members`);
}
