/** Derives the leader, the roles and the newest revision from the members' reports, which may disagree. */
import { observationsOf, leaderOf as observedLeaderOf } from "@quorate/diagnosis";
import { type ClusterReport, Contact, RaftRole, type ReportedMember, type StoreReport } from "@quorate/proto";

/** A "Voter" is a voting member whose Raft role is unknown. An "Old leader" has not yet noticed a later term. */
export type Role =
  | "Leader"
  | "Follower"
  | "Learner"
  | "Replica"
  | "Voter"
  | "Candidate"
  | "Pre-candidate"
  | "No leader"
  | "Old leader"
  | "Repairing"
  | "Not started"
  | "Unreachable";

export function roleOf(member: ReportedMember, report: ClusterReport): Role {
  const raft = member.report?.raft;
  const leader = leaderOf(report);
  if (member.isRepairing) return "Repairing";
  if (member.contact === Contact.UNREACHABLE) return member.name === "" ? "Not started" : "Unreachable";
  if (raft?.role === RaftRole.CANDIDATE) return "Candidate";
  if (raft?.role === RaftRole.PRE_CANDIDATE) return "Pre-candidate";
  if (raft?.leader === 0n) return "No leader";
  if (member === leader) return "Leader";
  if (raft?.role === RaftRole.LEADER) return "Old leader";
  if (member.isReplica) return "Replica";
  if (member.isLearner) return "Learner";
  return raft === undefined && leader === undefined ? "Voter" : "Follower";
}

/** Returns the leader by the rule of `quorate status`. It may run etcd, and then has no report of its own. */
export function leaderOf(report: ClusterReport): ReportedMember | undefined {
  const id = observedLeaderOf(observationsOf(report))?.id;
  return report.members.find(({ ID }) => ID === id);
}

export function newestStoreOf({ members }: ClusterReport): StoreReport | undefined {
  return members.flatMap(({ report }) => report?.store ?? []).sort((a, b) => b.revision - a.revision)[0];
}

/** The member that serves the page. */
export function ownMemberOf({ members, header }: ClusterReport): ReportedMember | undefined {
  return members.find(({ ID }) => ID === header?.memberId);
}
