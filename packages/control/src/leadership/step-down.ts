/**
 * Decides whether a leader that cannot commit should step down. If the network drops only large packets, heartbeats
 * still arrive and prevent an election. To the leader, a slow link or slow disks look the same, but there an election
 * would not help. Only a follower can tell these cases apart, so it counts as cut off only if it reports that no
 * entries arrive.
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
  // Step down only if some follower is connected to a quorum without this leader. This leader has the longest log, so
  // it would vote for no follower. If it were re-elected, it could not commit in its new term, and reads would fail
  // too.
  return responding.some(({ report }) =>
    isQuorum(1 + responding.filter(({ id }) => report?.reaches.includes(idToHex(id))).length),
  );
}
