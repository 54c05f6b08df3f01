/** Adapts a running member to the interfaces that the HTTP endpoints and the metrics read. */

import {
  type AuditLog,
  type Confirmed,
  type HashKvResult,
  hashKv,
  isLearner,
  isPlainLearner,
  isReplica,
  promoteMember,
  type Services,
  statusOf,
} from "@quorate/api";
import { idToHex } from "@quorate/base";
import { digestReportOf } from "@quorate/control";
import { type HandledServer, type HashedRevision, leaseHandlersOf, type RaftStatus } from "@quorate/fronts";
import { formatVersion, memberBehavior, parseVersion, storageVersionOf } from "@quorate/machine";
import { AlarmType, alarmTypeName } from "@quorate/proto";
import { NONE, progressStateName, StateType } from "@quorate/raft";
import { type FeatureGate, type MetricsSources, type PeerSample } from "../observe/metrics/sources.ts";
import { type Metrics } from "../observe/metrics/metrics.ts";
import { ProcessReader } from "@quorate/telemetry";
import { renderMetrics } from "../observe/metrics/render.ts";
import { descriptorBudget } from "@quorate/tls";
import type { MemberServer } from "./node-member-server.ts";

/**
 * The audit log records this as the source of a MemberPromote request that a follower has forwarded. The real client
 * appears in that follower's audit log.
 */
const PEER = { front: "peer", address: "", port: 0 } as const;

export type HandledOptions = {
  readonly quotaBytes: number;
  readonly features: readonly FeatureGate[];
  readonly isPolicyValid?: MetricsSources["isPolicyValid"];
  readonly certificates?: MetricsSources["certificates"];
  readonly problems?: MetricsSources["problems"];
  readonly uncleanStops?: MetricsSources["uncleanStops"];
  readonly limits?: MetricsSources["limits"];
  readonly audit?: AuditLog | undefined;
};

export function handledMember(
  server: MemberServer,
  services: Services,
  metrics: Metrics,
  options: HandledOptions,
): HandledServer {
  const sources = metricsSourcesOf(server, services, options);
  const reader = new ProcessReader({ ticks: { timers: server.housekeeping, tickMs: server.tickMs } });
  const countPromotion = promotionCounter(metrics);
  const { reportsStorageVersion, reportsHashRevision } = memberBehavior(server.version);
  const cluster = (): MemberServer["machine"]["parts"]["cluster"] => server.machine.parts.cluster;
  return {
    clusterId: server.clusterId,
    serverVersion: server.version,
    commandLine: process.argv,
    clusterVersion: () => cluster().version,
    storageVersion: () => (reportsStorageVersion ? (storageVersionOf(cluster().version) ?? "unknown") : undefined),
    hasLeader: () => server.raft.lead !== NONE,
    afterElection: (done) => services.afterElection(done),
    isLearner: () => isPlainLearner(server),
    isCatchingUp: () => server.serving.isCatchingUp,
    isJoining: () => !server.isFirstMember && !cluster().members.has(server.memberId),
    alarms: () => alarmsOf(server),
    shortDisk: () => server.diskGuard.monitor.shortDir,
    isRoomShort: () => server.isDiskLow || server.diskGuard.isAway,
    memberStatus: () => server.status,
    digestReport: () => digestReportOf(server),
    spaceReport: () => server.noSpace.report,
    serveRepair: (request) => server.repairMonitor.serve(request),
    serveHistory: (request, respond) => server.history.serve(request, respond),
    members: () => cluster().list(),
    raftStatus: () => raftStatusOf(server),
    serializableRead: (done) => done(undefined),
    linearizableRead: (done) => server.confirmRead(done),
    metricsText: () => {
      server.progress.checkReads();
      copyCounts(server, metrics);
      metrics.mvcc.eventsTotal = services.pump.eventsSent;
      return renderMetrics(metrics, sources, reader.read());
    },
    promote: (id, _token, done) =>
      promoteMember(server, id, (code) => {
        if (code !== "NotLeader") countPromotion(code);
        options.audit?.recordOwn("Member.Promote", { target: idToHex(id) }, code && statusOf(code), PEER);
        done(code === undefined ? { kind: "promoted" } : { kind: "failed", code });
      }),
    hashKv: (revision, done) => {
      hashKv(
        server,
        revision,
        (answer) =>
          done(answer.kind === "failed" ? answer : { kind: "hashed", hashed: hashedOf(answer, reportsHashRevision) }),
        () => done({ kind: "failed", code: "Stopped" }),
      );
    },
    progressReportOn: (id) => server.links.peerAcks.reportOn(id),
    ...leaseHandlersOf(services.keeper),
    downgradeEnabled: (done) =>
      server.confirmRead((code) =>
        done(
          code === undefined
            ? { kind: "read", isEnabled: cluster().downgradeTo !== undefined }
            : { kind: "failed", code },
        ),
      ),
  };
}

/** Counts learner promotions; failures are labelled with the message that the client gets. */
export function promotionCounter({ server }: Metrics): Confirmed {
  return (failure) => {
    if (failure === undefined) server.learnerPromoteSuccesses++;
    else server.learnerPromoteFailures.increment(statusOf(failure).message);
  };
}

function metricsSourcesOf(
  server: MemberServer,
  services: Services,
  { quotaBytes, features, limits, audit, isPolicyValid, certificates, problems, uncleanStops }: HandledOptions,
): MetricsSources {
  const { raft: member } = server;
  /** As in etcd, slow watchers include the victims, which are watchers whose queue is full. */
  const slowWatchers = (): number => server.watchable.counts.unsynced + server.watchable.counts.victims;
  return {
    memberId: server.memberId,
    serverVersion: server.version,
    clusterVersion: () => minorOf(server.machine.parts.cluster.version),
    features: () => features,
    hasLeader: () => member.lead !== NONE,
    isLeader: () => member.isLeader,
    isLearner: () => isLearner(server),
    replicas: () => replicasOf(server),
    appliedIndex: () => member.appliedIndex,
    committedIndex: () => member.commitIndex,
    lastEntry: () => member.lastStoredEntryId,
    isOutOfFiles: () => descriptorBudget().isExhausted,
    stall: () => server.progress.stall,
    pendingProposals: () => member.pendingProposals,
    alarms: () => alarmsOf(server),
    authRevision: () => server.machine.parts.auth.revision,
    // Report -1 if there is no quota, as the flag does. That includes read replicas, which ignore their quota.
    quotaBytes: () => (Number.isFinite(quotaBytes) && !isReplica(server) ? quotaBytes : -1),
    diskFreeBytes: () => server.diskGuard.monitor.freeBytes,
    control: () => ({
      memory: server.memory.sample(),
      indexBytes: server.machine.parts.store.index.allocatedBytes,
      raftLogBytes: member.logBytes,
      level: server.resources.status.memory,
      isRefusing: server.isMemoryLow,
      needsRetention: server.resources.needsRetention,
      autoDefrags: server.resources.defragmenter.counts,
    }),
    isCatchingUp: () => server.serving.isCatchingUp,
    leadership: () => server.leadership,
    limits,
    isPolicyValid,
    certificates,
    problems,
    uncleanStops,
    history: () => server.history,
    repairs: () => server.repairs,
    audit: audit && (() => ({ ...audit.counts, isRefusing: audit.state === "refusing" })),
    backendSizeBytes: () => server.backendSize.sizeBytes,
    backendSizeInUseBytes: () => server.backendSize.sizeInUseBytes,
    openReadTransactions: () => 0,
    currentRevision: () => server.machine.parts.store.currentRev,
    compactRevision: () => server.machine.parts.store.compactRev,
    keyCount: () => server.machine.parts.store.index.living,
    watchStreams: () => services.pump.size,
    watchers: () => server.watchable.counts.synced + slowWatchers(),
    slowWatchers,
    pendingEvents: () => server.watchable.counts.victims,
    peers: () => peerFiguresOf(server),
    removedIds: () => server.machine.parts.cluster.removed,
  };
}

/** Copies the counters of raft, storage and the transport into the metrics. It runs at each scrape. */
function copyCounts({ raft: member, storage, transport, machine, memberId }: MemberServer, metrics: Metrics): void {
  metrics.server.leaderChangesSeenTotal = member.figures.leaderChanges;
  metrics.server.proposalsFailedTotal = member.figures.proposalsFailed;
  metrics.server.readIndexesFailedTotal = member.readFigures.failed;
  metrics.server.slowReadIndexesTotal = member.readFigures.slow;
  metrics.disk.walWriteBytesTotal = storage.stats().bytes;
  for (const { id } of machine.parts.cluster.list()) {
    const stats = transport.stats(id);
    if (id === memberId || stats === undefined) continue;
    const peer = metrics.network.peer(id);
    peer.disconnectedTotal = stats.disconnects;
    peer.receiveFailuresTotal = stats.receiveFailures;
  }
}

function peerFiguresOf({ machine, memberId, transport }: MemberServer): PeerSample[] {
  const figures: PeerSample[] = [];
  for (const { id } of machine.parts.cluster.list()) {
    const stats = id === memberId ? undefined : transport.stats(id);
    if (stats !== undefined) figures.push({ id, isActive: transport.activeSince(id) !== undefined, stats });
  }
  return figures;
}

function replicasOf(server: MemberServer): ReturnType<MetricsSources["replicas"]> {
  const replicas = server.machine.parts.cluster.list().filter((member) => member.isReplica);
  return replicas.map(({ id, name }) => {
    const progress = server.learnerProgress(id);
    return { id, name, lag: progress && Math.max(0, server.raft.commitIndex - progress.match) };
  });
}

function alarmsOf({ machine }: MemberServer): { readonly memberId: bigint; readonly alarm: string }[] {
  return machine.parts.alarms.list(AlarmType.NONE).map(({ memberID, alarm }) => ({
    memberId: memberID,
    alarm: alarmTypeName(alarm),
  }));
}

const STATE_NAMES: Readonly<Record<StateType, string>> = {
  [StateType.Follower]: "StateFollower",
  [StateType.Candidate]: "StateCandidate",
  [StateType.Leader]: "StateLeader",
  [StateType.PreCandidate]: "StatePreCandidate",
};

function raftStatusOf({ raft: member }: MemberServer): RaftStatus {
  const { id, hardState, lead, raftState, applied, progress, leadTransferee } = member.status();
  const peers = new Map<bigint, { match: number; next: number; state: string }>();
  for (const [peer, { match, next, state }] of progress)
    peers.set(peer, { match, next, state: progressStateName(state) });
  const { term, vote, commit } = hardState;
  return { id, term, vote, commit, lead, raftState: STATE_NAMES[raftState], applied, progress: peers, leadTransferee };
}

function minorOf(version: string | undefined): string | undefined {
  const parsed = version === undefined ? undefined : parseVersion(version);
  return parsed === undefined ? undefined : formatVersion(parsed).replace(/\.\d+$/, "");
}

function hashedOf(answer: Extract<HashKvResult, { readonly kind: "hashed" }>, withRevision: boolean): HashedRevision {
  const { hash, compactRevision, currentRevision: revision, hashRevision } = answer;
  return { revision, hash, compactRevision, hashRevision: withRevision ? hashRevision : undefined };
}
