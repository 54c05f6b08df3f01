/**
 * Chooses the member that takes over from a leader. A member that sends no report, such as etcd, is never chosen.
 *
 * The fastest or most preferred member is not always a good leader: it may lag, reach too few voters, or be slow in
 * another way. So such candidates are dropped first, and the rest are ranked by priority and then by the length of
 * their logs.
 */
import { idToHex } from "@quorate/base";
import type { Delays } from "./options.ts";
import type { LeadershipReport } from "./report.ts";
import { type Finding, isMuchFaster, isNoWorse } from "./slowness.ts";

/** A voter that could take over the leadership. `match` is the last log index that the leader knows it to have. */
export type Candidate = { readonly id: bigint; readonly match: number; readonly report: LeadershipReport };

export type LeaderView = {
  readonly id: bigint;
  readonly priority: number;
  readonly voters: readonly bigint[];
  /** The other voters with which the leader has had a connection for a while. */
  readonly reaches: readonly bigint[];
  /** A recent commit index. A member that has stored and applied it counts as caught up. */
  readonly settledIndex: number;
  readonly delaysMs: Delays;
  readonly floorsMs: Delays;
};

/**
 * Returns the peers that can replace a slow leader, best first. Each must be connected to a quorum without that leader.
 * Otherwise commits would still wait for the slow member.
 */
export function targetsForSlowness(leader: LeaderView, finding: Finding, candidates: readonly Candidate[]): bigint[] {
  const others = leader.voters.filter((id) => id !== leader.id);
  const isBetter = (candidate: Candidate): boolean =>
    isMuchFaster(candidate.report.delaysMs, finding) && 2 * countReached(candidate, others) > leader.voters.length;
  return ranked(leader, candidates.filter(isBetter));
}

/**
 * Returns the targets with a higher priority, best first. Each must reach a quorum, and every voter that the current
 * leader reaches. Otherwise a follower would lose its leader.
 */
export function targetsForPriority(leader: LeaderView, candidates: readonly Candidate[]): bigint[] {
  const isPreferred = (candidate: Candidate): boolean =>
    candidate.report.priority > leader.priority &&
    2 * countReached(candidate, leader.voters) > leader.voters.length &&
    countReached(candidate, leader.reaches) === leader.reaches.length;
  return ranked(leader, candidates.filter(isPreferred));
}

function ranked(leader: LeaderView, candidates: readonly Candidate[]): bigint[] {
  return candidates
    .filter((candidate) => isReady(leader, candidate))
    .sort((a, b) => b.report.priority - a.report.priority || b.match - a.match)
    .map(({ id }) => id);
}

function isReady(leader: LeaderView, { id, match, report }: Candidate): boolean {
  return (
    report.canLead &&
    leader.reaches.includes(id) &&
    Math.min(match, report.appliedIndex) >= leader.settledIndex &&
    isNoWorse(report.delaysMs, leader.delaysMs, leader.floorsMs)
  );
}

/** Counts the `members` to which the candidate is connected, including the candidate itself. */
function countReached({ id, report }: Candidate, members: readonly bigint[]): number {
  return members.filter((member) => member === id || report.reaches.includes(idToHex(member))).length;
}
