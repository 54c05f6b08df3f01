/**
 * Proposes membership changes, after running etcd's strict reconfiguration checks. These checks run only on the
 * proposing member. The final validation happens when the change is applied, and gives the same result on every member.
 */
import {
  type ClusterMember,
  encodeContext,
  mayAddVoter,
  mayPromote,
  mayRemove,
  newMember,
  REPLICA_FORMAT,
} from "@quorate/machine";
import type { FailureCode } from "@quorate/member";
import { type ConfChange, ConfChangeType, newConfChange } from "@quorate/proto";
import { type Status, statusOf } from "../call/statuses.ts";
import type { Confirmed, EtcdServer } from "../etcd-server.ts";
import { checkReplicaSupport } from "./replica-support.ts";

/** A peer counts as connected once its connection has been up for this long (etcd: HealthInterval). */
const HEALTH_INTERVAL_MS = 5_000;
/** How long a promotion waits for this member to apply the committed entries. */
const APPLY_WAIT_MS = 1_000;
/** The share of the leader's log that a learner must have to become a voter. */
const READY_SHARE = 0.9;

type Added = (refusal: Status | undefined) => void;

/**
 * Adds a voter, a learner or a read replica. The change is proposed in etcd's format, except in two cases that need
 * Quorate's own format:
 * - The new member is a replica.
 * - The new member is a learner, the cluster has replicas, and etcd's rules would reject the change.
 */
export function addMember(server: EtcdServer, member: ClusterMember, done: Added): void {
  if (member.isReplica === true) return addInReplicaFormat(server, member, done);
  const refusal = server.limits.strictReconfigCheck ? refuseAdd(server, member) : undefined;
  if (refusal !== undefined) return done(statusOf(refusal));
  const { ConfChangeAddNode, ConfChangeAddLearnerNode } = ConfChangeType;
  const change = describe(member.isLearner ? ConfChangeAddLearnerNode : ConfChangeAddNode, member, false);
  const { cluster } = server.machine.parts;
  if (member.isLearner && cluster.replicaCount > 0 && cluster.check(change).kind === "rejected")
    return addInReplicaFormat(server, member, done);
  server.changeMembership(change, (failure) => done(failure && statusOf(failure)));
}

function addInReplicaFormat(server: EtcdServer, member: ClusterMember, done: Added): void {
  const context = encodeContext({ member, isPromote: false, replicaFormat: REPLICA_FORMAT });
  const change = newConfChange({ type: ConfChangeType.ConfChangeAddLearnerNode, nodeId: member.id, context });
  const confirmed: Confirmed = (failure) => done(failure && statusOf(failure));
  // The read index brings the member list up to date, so that no member is missed by the check for replica support.
  server.confirmRead((failure) => {
    if (failure !== undefined) return confirmed(failure);
    const checked = server.machine.parts.cluster.check(change);
    if (checked.kind === "rejected") return confirmed(checked.code);
    checkReplicaSupport(server, (refusal) => {
      if (refusal === undefined) server.changeMembership(change, confirmed);
      else done(refusal);
    });
  });
}

export function removeMember(server: EtcdServer, id: bigint, confirmed: Confirmed): void {
  const refusal = server.limits.strictReconfigCheck ? refuseRemove(server, id) : undefined;
  if (refusal !== undefined) return confirmed(refusal);
  server.changeMembership(newConfChange({ type: ConfChangeType.ConfChangeRemoveNode, nodeId: id }), confirmed);
}

/** Updates a member's peer URLs. Like etcd, it does not validate them. */
export function updateMember(server: EtcdServer, member: ClusterMember, confirmed: Confirmed): void {
  server.changeMembership(describe(ConfChangeType.ConfChangeUpdateNode, member, false), confirmed);
}

/**
 * Promotes a learner that has caught up. Only the leader knows the learner's progress, so any other member fails with
 * `NotLeader`.
 */
export function promoteMember(server: EtcdServer, id: bigint, confirmed: Confirmed): void {
  server.whenApplied(APPLY_WAIT_MS, (failure) => {
    const refusal = failure ?? refusePromote(server, id);
    if (refusal !== undefined) return confirmed(refusal);
    server.changeMembership(describe(ConfChangeType.ConfChangeAddNode, newMember({ id }), true), confirmed);
  });
}

function describe(type: ConfChangeType, member: ClusterMember, isPromote: boolean): ConfChange {
  return newConfChange({ type, nodeId: member.id, context: encodeContext({ member, isPromote }) });
}

function refuseAdd(server: EtcdServer, { isLearner }: ClusterMember): FailureCode | undefined {
  const members = server.machine.parts.cluster.list();
  if (!isLearner && !mayAddVoter(members)) return "MemberNotEnoughStarted";
  const voters = members.filter((member) => !member.isLearner);
  // A quorum must remain even if the new member never starts. A cluster with one voter may always grow.
  return voters.length === 1 || countConnected(server, voters) >= majority(voters.length + 1) ? undefined : "Unhealthy";
}

function refuseRemove(server: EtcdServer, id: bigint): FailureCode | undefined {
  const { cluster } = server.machine.parts;
  if (cluster.members.get(id)?.isLearner) return undefined;
  const members = cluster.list();
  if (!mayRemove(members, id)) return "MemberNotEnoughStarted";
  // Removing a disconnected member is allowed, because the quorum already works without it.
  if (id !== server.memberId && server.activeSince(id) === undefined) return undefined;
  const voters = members.filter((member) => !member.isLearner);
  return countConnected(server, voters) - 1 < majority(voters.length - 1) ? "Unhealthy" : undefined;
}

function refusePromote(server: EtcdServer, id: bigint): FailureCode | undefined {
  if (!server.raft.isLeader) return "NotLeader";
  if (server.machine.parts.cluster.isReplica(id)) return "MemberNotLearner";
  const progress = server.learnerProgress(id);
  if (progress === undefined) return "MemberNotFound";
  if (progress.match < progress.leaderMatch * READY_SHARE) return "LearnerNotReady";
  if (!server.limits.strictReconfigCheck) return undefined;
  return mayPromote(server.machine.parts.cluster.list()) ? undefined : "MemberNotEnoughStarted";
}

function majority(voters: number): number {
  return 1 + Math.floor(voters / 2);
}

/** How many of `members` have been connected for long enough, including this one. */
function countConnected(server: EtcdServer, members: readonly ClusterMember[]): number {
  const latest = server.now() - HEALTH_INTERVAL_MS;
  let count = 0;
  for (const { id } of members) {
    const since = id === server.memberId ? Number.NEGATIVE_INFINITY : server.activeSince(id);
    if (since !== undefined && since <= latest) count++;
  }
  return count;
}
