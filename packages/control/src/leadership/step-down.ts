/**
 * Decides whether a leader that cannot commit should step down. If its large packets are lost, its heartbeats still
 * keep it in office. But a thin link and slow disks look the same from the leader, and an election would not help.
 * Only a follower knows the difference, so it counts as cut off from the entries only if its own report says so.
 */
import { idToHex } from "@quorate/base";
import type { LeadershipReport } from "./report.ts";

/** A voter that answers the leader's heartbeats. */
export type RespondingVoter = {
  readonly id: bigint;
  /** It lacks entries, and has accepted none for several election timeouts. */
  readonly isStuck: boolean;
  readonly report: LeadershipReport | undefined;
};

/** @param voters the number of all voters, with the leader. */
export function shouldStepDown(voters: number, responding: readonly RespondingVoter[]): boolean {
  const isQuorum = (count: number): boolean => 2 * count > voters;
  const mayAccept = responding.filter(({ isStuck, report }) => !isStuck || report?.isStarved !== true);
  if (isQuorum(1 + mayAccept.length)) return false;
  // The old leader has the longest log and votes for nobody. If it were elected again, reads would fail too.
  return responding.some(({ report }) =>
    isQuorum(1 + responding.filter(({ id }) => report?.reaches.includes(idToHex(id))).length),
  );
}
