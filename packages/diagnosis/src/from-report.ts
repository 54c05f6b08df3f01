/** Turns the members' reports into the input of `diagnose`, for the dashboard, `status` and the simulator. */

import { AlarmType, type ClusterReport, Contact, RaftRole, type ReportedMember } from "@quorate/proto";
import type { MemberState, Observations, ObservedCertificate, RaftFacts } from "./observations.ts";
import { MEMORY_LEVELS } from "./observations.ts";

const USES = ["server", "peer", "peer-client", "ca"] as const;

export function observationsOf(cluster: ClusterReport): Observations {
  return {
    nowMs: cluster.nowMs,
    members: cluster.members.map((member) => ({
      id: member.ID,
      name: member.name,
      endpoint: member.clientURLs[0],
      peerUrls: member.peerURLs,
      isAskedByPeer: true,
      isLearner: member.isLearner,
      ...(member.isReplica && { isReplica: true, replicaLag: lagAtLeader(member, cluster) }),
      state: isDown(member) ? undefined : (reportedStateOf(member) ?? assumedState(member, cluster)),
      error: isDown(member) ? member.error : undefined,
      certificates: reportedCertificatesOf(member),
    })),
    hasMemberList: true,
    raft: new Map(cluster.members.flatMap((member) => raftFactsOf(member, cluster))),
    isOneHistory: !cluster.members.some(({ report }) => report?.health?.isSuperseded),
    alarms: cluster.alarms.map(({ memberID, alarm }) => ({
      memberId: memberID,
      type: alarm === AlarmType.CORRUPT ? "CORRUPT" : "NOSPACE",
    })),
    authError: undefined,
    foreignEndpoints: [],
    clientCertificate: undefined,
  };
}

export function reportedCertificatesOf({ report }: ReportedMember): ObservedCertificate[] {
  return (report?.certificates ?? []).flatMap((certificate) => {
    const use = USES.find((known) => known === certificate.use);
    return use === undefined ? [] : [{ ...certificate, use }];
  });
}

/** A member that sends no report has no entry, because its log cannot be compared. Its peers show that it runs. */
function raftFactsOf(member: ReportedMember, { alarms }: ClusterReport): [bigint, RaftFacts][] {
  const raft = member.report?.raft;
  if (raft === undefined && !member.isRepairing) return [];
  // Releases before 0.7.0 report the term only with their last entries.
  const term = raft?.storedTerm || raft?.entries.at(-1)?.term;
  const facts = {
    lastEntry: raft && term ? { term, index: raft.storedIndex } : undefined,
    ...{ memberIds: [], replicaIds: [] },
    connected: reportedStateOf(member)?.connected ?? [],
    corruptIds: alarms.flatMap(({ memberID, alarm }) => (alarm === AlarmType.CORRUPT ? memberID : [])),
  };
  return [[member.ID, facts]];
}

function lagAtLeader({ ID }: ReportedMember, { members }: ClusterReport): number | undefined {
  const leaders = members.flatMap(({ report }) => (report?.raft?.role === RaftRole.LEADER ? report.raft : []));
  const [leader] = leaders.sort((a, b) => b.term - a.term);
  const progress = leader?.progress.find((peer) => peer.ID === ID);
  return leader && progress && Math.max(0, leader.commitIndex - progress.match);
}

function isDown({ contact, isRepairing }: ReportedMember): boolean {
  return contact === Contact.UNREACHABLE && !isRepairing;
}

export function reportedStateOf({ version, isReplica, report }: ReportedMember): MemberState | undefined {
  const { raft, store, auditLog, repair, health } = report ?? {};
  if (raft === undefined || store === undefined) return undefined;
  const { revision, compactRevision, dbSize, dbSizeInUse } = store;
  return {
    ...{ version, revision, compactRevision, dbSize, dbSizeInUse },
    release: report?.quorateVersion ? `Quorate ${report.quorateVersion}` : undefined,
    isLeader: raft.role === RaftRole.LEADER,
    hasLeader: raft.leader !== 0n,
    leaderId: raft.leader,
    term: raft.term,
    commitIndex: raft.commitIndex,
    appliedIndex: raft.appliedIndex,
    quota: (!isReplica && store.quota) || undefined,
    memory: MEMORY_LEVELS.find((level) => level === store.memory),
    repair: repair && { isInProgress: repair.isInProgress, recent: repair.recent },
    counts: { keys: store.keys, leases: store.leases },
    ...(store.needsRetention && { needsRetention: true }),
    ...(store.hasFewOldRevisions && { hasFewOldRevisions: true }),
    ...(report?.isCatchingUp === true && { isCatchingUp: true }),
    ...((auditLog === "blocked" || auditLog === "refusing") && { auditLog }),
    slowness: report?.slowness,
    ...(health && {
      health,
      connected: health.peers.flatMap(({ ID, isConnected }) => (isConnected ? [ID] : [])),
      isDiskLow: health.disk !== "enough" || undefined,
      isAway: health.disk === "away" || undefined,
    }),
  };
}

/**
 * Makes up a state for a member that responds but sends no report. Such a member runs etcd or an older release, or is
 * being repaired. Its applied index is taken from the leader's replication progress. The other values are placeholders
 * that trigger no advice, and must not be displayed.
 */
function assumedState({ ID, version, isRepairing }: ReportedMember, { members }: ClusterReport): MemberState {
  const rafts = members.flatMap(({ report }) => report?.raft ?? []);
  const commitIndex = Math.max(0, ...rafts.map((raft) => raft.commitIndex));
  const match = rafts.flatMap(({ progress }) => progress).find((peer) => peer.ID === ID)?.match;
  return {
    ...{ version, commitIndex, revision: 0, dbSize: 0, dbSizeInUse: 0 },
    ...{ compactRevision: undefined, quota: undefined, memory: undefined },
    isLeader: rafts.some(({ leader }) => leader === ID),
    term: Math.max(0, ...rafts.map(({ leader, term }) => (leader === ID ? term : 0))),
    hasLeader: rafts.some(({ leader }) => leader !== 0n),
    appliedIndex: match ?? commitIndex,
    repair: { isInProgress: isRepairing, recent: 0 },
  };
}
