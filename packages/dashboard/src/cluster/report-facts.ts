/** What follows from the members' reports together, where they may disagree. */
import type { ClusterReport, ReportedMember, StoreReport } from "@quorate/proto";

/** The leader of the highest term that has one. It may be a member that sends no report, such as one of etcd. */
export function leaderOf({ members }: ClusterReport): ReportedMember | undefined {
  const rafts = members.flatMap(({ report }) => report?.raft ?? []).filter(({ leader }) => leader !== 0n);
  const id = rafts.sort((a, b) => b.term - a.term)[0]?.leader;
  return members.find(({ ID }) => ID === id);
}

export function newestStoreOf({ members }: ClusterReport): StoreReport | undefined {
  return members.flatMap(({ report }) => report?.store ?? []).sort((a, b) => b.revision - a.revision)[0];
}

/** The member that serves the page. */
export function ownMemberOf({ members, header }: ClusterReport): ReportedMember | undefined {
  return members.find(({ ID }) => ID === header?.memberId);
}
