/**
 * Decides whether a leader that cannot commit should step down. If the network drops only large packets, entries are
 * lost, but heartbeats still arrive and prevent an election. Stepping down can help in that case. It does not help with
 * a slow link or slow disks, which look the same to the leader.
 *
 * Only a follower can tell these cases apart. So a follower counts as cut off only if it reports that no entries
 * arrive.
 */
import { idToHex } from "@quorate/base";
import type { LeadershipReport } from "./report.ts";

/** A voter that answers the leader's heartbeats. */
export type RespondingVoter = {
  readonly id: bigint;
  /** The voter lacks entries, and has accepted none for several election timeouts. */
  readonly isStuck: boolean;
  readonly report: LeadershipReport | undefined;
};

/**
 * @param voters The number of voters, including the leader.
 */
export function shouldStepDown(voters: number, responding: readonly RespondingVoter[]): boolean {
  const isQuorum = (count: number): boolean => 2 * count > voters;
  const mayAccept = responding.filter(({ isStuck, report }) => !isStuck || report?.isStarved !== true);
  if (isQuorum(1 + mayAccept.length)) return false;
  // Step down only if some follower can win an election without this member's vote. This member has the longest log, so
  // it would vote for no follower. Re-electing this member would make things worse: reads would fail too, because a
  // leader serves reads only after it has committed an entry in its term.
  return responding.some(({ report }) =>
    isQuorum(1 + responding.filter(({ id }) => report?.reaches.includes(idToHex(id))).length),
  );
}
