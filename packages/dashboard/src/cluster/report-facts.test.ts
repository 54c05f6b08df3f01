import assert from "node:assert/strict";
import { describe, it } from "node:test";
import {
  Contact,
  newClusterReport,
  newMemberReport,
  newRaftReport,
  newReportedMember,
  RaftRole,
  type ReportedMember,
} from "@quorate/proto";
import { roleOf } from "./report-facts.ts";

function reporting(role: RaftRole, term: number, leader: bigint): Partial<ReportedMember> {
  return { report: newMemberReport({ raft: newRaftReport({ role, term, leader }) }) };
}

function rolesOf(...given: Partial<ReportedMember>[]): string[] {
  const members = given.map((member, i) => newReportedMember({ ID: BigInt(i + 1), name: "m", ...member }));
  return members.map((member) => roleOf(member, newClusterReport({ members })));
}

describe("dashboard/cluster/report-facts", () => {
  const etcd = { contact: Contact.ETCD };

  it("knows one leader, even if that is etcd and another member has not noticed it", () => {
    const roles = rolesOf(etcd, reporting(RaftRole.FOLLOWER, 3, 1n), reporting(RaftRole.LEADER, 2, 3n), etcd);
    assert.deepEqual(roles, ["Leader", "Follower", "Old leader", "Follower"]);
  });

  it("tells a read replica from a learner", () => {
    const learner = { ...reporting(RaftRole.FOLLOWER, 3, 1n), isLearner: true };
    assert.deepEqual(rolesOf(etcd, learner, { ...learner, isReplica: true }), ["Leader", "Learner", "Replica"]);
  });

  it("calls nobody a follower without a leader", () => {
    const lost = [reporting(RaftRole.PRE_CANDIDATE, 2, 0n), reporting(RaftRole.FOLLOWER, 2, 0n)];
    const roles = rolesOf(...lost, etcd, { contact: Contact.UNREACHABLE, name: "" });
    assert.deepEqual(roles, ["Pre-candidate", "No leader", "Voter", "Not started"]);
  });
});
