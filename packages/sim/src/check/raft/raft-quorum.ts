/**
 * Quorums of a configuration, and the distance between two configurations. It shares no code with the raft package,
 * which it checks.
 */
import type { ConfState } from "@quorate/proto";

/** Whether the voters that agree are a majority, in both halves of a joint configuration. */
export function isQuorum({ voters, votersOutgoing }: ConfState, agrees: (voter: bigint) => boolean): boolean {
  return isMajority(voters, agrees) && (votersOutgoing.length === 0 || isMajority(votersOutgoing, agrees));
}

/** The size of the symmetric difference of the two sets of voters. */
export function votersApart(a: ConfState, b: ConfState): number {
  const apart = (from: ConfState, to: ConfState): number => from.voters.filter((id) => !to.voters.includes(id)).length;
  return apart(a, b) + apart(b, a);
}

/** A canonical text, which is equal for equivalent configurations. */
export function confText({ voters, learners, votersOutgoing, learnersNext, autoLeave }: ConfState): string {
  return `voters ${ids(voters)} outgoing ${ids(votersOutgoing)} learners ${ids(learners)} next ${ids(learnersNext)}${autoLeave ? " auto" : ""}`;
}

function isMajority(voters: readonly bigint[], agrees: (voter: bigint) => boolean): boolean {
  return voters.filter(agrees).length > voters.length / 2;
}

function ids(list: readonly bigint[]): string {
  const sorted = [...list].sort((a, b) => (a < b ? -1 : a > b ? 1 : 0));
  return `(${sorted.map((id) => id.toString(16)).join(" ")})`;
}
