/** Reads the values of /metrics from a running member. */
import { isLearner, isReplica, type Services } from "@quorate/api";
import { formatVersion, parseVersion } from "@quorate/machine";
import { AlarmType, alarmTypeName } from "@quorate/proto";
import { NONE } from "@quorate/raft";
import { ProcessReader } from "@quorate/telemetry";
import { descriptorBudget } from "@quorate/tls";
import { featureMetrics } from "../../config/feature-gates.ts";
import type { ServerContext } from "../../context.ts";
import type { NodeMember } from "../../member/node-member-server.ts";
import type { Metrics } from "./metrics.ts";
import { renderMetrics } from "./render.ts";
import type { MetricsSources, PeerSample } from "./sources.ts";

/** The sources that watch the member from outside. */
type Monitors = Pick<MetricsSources, "limits" | "isPolicyValid" | "certificates" | "problems">;

/** Returns a function that renders /metrics. */
export function scraperOf(
  server: NodeMember,
  services: Services,
  context: ServerContext,
  monitors: Monitors,
): () => string {
  const { metrics } = context;
  const sources = metricsSourcesOf(server, services, context, monitors);
  const reader = new ProcessReader({ ticks: { timers: server.housekeeping, tickMs: server.tickMs } });
  return () => {
    server.progress.checkReads();
    copyCounts(server, metrics);
    metrics.mvcc.eventsTotal = services.pump.eventsSent;
    return renderMetrics(metrics, sources, reader.read());
  };
}

function metricsSourcesOf(
  server: NodeMember,
  services: Services,
  { config, process: { audit, uncleanStops } }: ServerContext,
  { limits, isPolicyValid, certificates, problems }: Monitors,
): MetricsSources {
  const { quotaBackendBytes: quotaBytes, featureGates } = config;
  const features = featureMetrics(featureGates);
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
    uncleanStops: () => uncleanStops.recent,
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
function copyCounts({ raft: member, storage, transport, machine, memberId }: NodeMember, metrics: Metrics): void {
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

function peerFiguresOf({ machine, memberId, transport }: NodeMember): PeerSample[] {
  const figures: PeerSample[] = [];
  for (const { id } of machine.parts.cluster.list()) {
    const stats = id === memberId ? undefined : transport.stats(id);
    if (stats !== undefined) figures.push({ id, isActive: transport.activeSince(id) !== undefined, stats });
  }
  return figures;
}

function replicasOf(server: NodeMember): ReturnType<MetricsSources["replicas"]> {
  const replicas = server.machine.parts.cluster.list().filter((member) => member.isReplica);
  return replicas.map(({ id, name }) => {
    const progress = server.learnerProgress(id);
    return { id, name, lag: progress && Math.max(0, server.raft.commitIndex - progress.match) };
  });
}

export function alarmsOf({ machine }: NodeMember): { readonly memberId: bigint; readonly alarm: string }[] {
  return machine.parts.alarms.list(AlarmType.NONE).map(({ memberID, alarm }) => ({
    memberId: memberID,
    alarm: alarmTypeName(alarm),
  }));
}

function minorOf(version: string | undefined): string | undefined {
  const parsed = version === undefined ? undefined : parseVersion(version);
  return parsed === undefined ? undefined : formatVersion(parsed).replace(/\.\d+$/, "");
}
