/** The figures of an invented member, for tests and for the generated list of metrics. */

import { StatusCode } from "@quorate/grpc";
import type { ProcessStats } from "@quorate/telemetry";
import { Metrics, Operation } from "../observe/metrics/metrics.ts";
import type { MetricsSources } from "../observe/metrics/sources.ts";

const PEER = 0x4da2fe8b2af6917dn;
const USAGE = { usedBytes: 1, limitBytes: 2, dataBytes: 1 };

export const SOURCES: MetricsSources = {
  memberId: 0xec1314ea52838568n,
  serverVersion: "3.5.30",
  clusterVersion: () => "3.5",
  features: () => [{ name: "StopGRPCServiceOnDefrag", stage: "ALPHA", isEnabled: false }],
  hasLeader: () => true,
  isLeader: () => false,
  isLearner: () => true,
  replicas: () => [{ id: PEER, name: "r1", lag: 7 }],
  appliedIndex: () => 11,
  committedIndex: () => 12,
  lastEntry: () => ({ term: 2, index: 13 }),
  pendingProposals: () => 3,
  alarms: () => [{ memberId: PEER, alarm: "NOSPACE" }],
  authRevision: () => 1,
  quotaBytes: () => 2 ** 31,
  diskFreeBytes: () => 2 ** 33,
  backendSizeBytes: () => 20480,
  backendSizeInUseBytes: () => 16384,
  openReadTransactions: () => 1,
  currentRevision: () => 5,
  compactRevision: () => -1,
  keyCount: () => 2,
  watchStreams: () => 4,
  watchers: () => 6,
  slowWatchers: () => 1,
  pendingEvents: () => 7,
  history: () => ({
    isSuperseded: false,
    label: {
      clusterId: 1n,
      memberId: 1n,
      history: { kind: "new", origin: "restore", since: "2027-01-01", savedMs: 1 },
    },
  }),
  control: () => ({
    memory: { heap: USAGE, process: USAGE },
    indexBytes: 1,
    raftLogBytes: 1,
    level: "ok",
    isRefusing: false,
    needsRetention: false,
    autoDefrags: { succeeded: 0, failed: 0 },
  }),
  isCatchingUp: () => false,
  isOutOfFiles: () => false,
  problems: () => [],
  uncleanStops: () => 0,
  stall: () => undefined,
  leadership: () => ({ slowness: undefined, counts: { slow: 0, priority: 0, stall: 0 }, priority: 0 }),
  repairs: () => ({ isInProgress: false, recent: 0, totals: { damage: 0, divergence: 0 }, lastEndedMs: 0 }),
  removedIds: () => [],
  peers: () => [
    { id: PEER, isActive: true, stats: { sentBytes: 100, receivedBytes: 50, dropped: 2, sendFailures: 1 } },
  ],
};

const RULE = {
  rule: { name: "rule", isEnforced: true, quota: { maxKeys: 1, maxBytes: 1 } },
  matched: 1,
  counts: { delayed: 1 },
  queuedCalls: 1,
  usage: { keys: 1, bytes: 1, isComplete: true },
};

/** Sources with every optional feature enabled. */
export const EVERY_SOURCE: Required<MetricsSources> = {
  ...SOURCES,
  certificates: () => [{ use: "server", subject: "CN=m1", validFromMs: 0, validToMs: 1 }],
  isPolicyValid: () => true,
  limits: () => ({ isFileValid: true, rules: [RULE] }),
  audit: () => ({ written: 0, dropped: 0, isBlocked: false, isRefusing: false }),
};

export const FIGURES: ProcessStats = {
  runtimeVersion: "node20.20.2",
  cpuSeconds: 1.5,
  startTimeSeconds: 1795559975.1,
  residentBytes: 36274176,
  virtualBytes: 12585943040,
  virtualMaxBytes: 2 ** 64,
  openFds: 17,
  maxFds: 20000,
  networkReceivedBytes: 10,
  networkSentBytes: 20,
  eventLoopDelay: { quantiles: [{ quantile: 0.999, seconds: 0.004 }], sum: 0.5, count: 1000 },
};

/** Returns metrics in which every kind of event was counted once, so that every family has a series. */
export function busyMetrics(): Metrics {
  const metrics = new Metrics({ isExtensive: true });
  const { server, network, health } = metrics;
  server.applySeconds.observe(Operation.Put, true, 0.001);
  server.requestSeconds.observe(Operation.Txn, false, 0.001);
  server.rangeSeconds.observe(0, true, 0.001);
  server.unaryRequests.increment("3.5");
  server.streamRequests.increment("unknown");
  server.learnerPromoteFailures.increment("membership: ID not found");
  health.checks.count("readyz", "non_learner", true);
  network.watchReceiveFailuresTotal++;
  const peer = network.peer(PEER);
  peer.disconnectedTotal++;
  peer.receiveFailuresTotal++;
  peer.snapshotSendSuccesses++;
  peer.snapshotSendFailures++;
  peer.snapshotReceiveSuccesses++;
  peer.snapshotReceiveFailures++;
  for (const histogram of [peer.roundTripSeconds, peer.snapshotSendSeconds, peer.snapshotReceiveSeconds]) {
    histogram.observe(0.3);
  }
  const put = metrics.grpc.indexOf("/etcdserverpb.KV/Put");
  metrics.grpc.started(put);
  metrics.grpc.received(put);
  metrics.grpc.sent(put);
  metrics.grpc.handled(put, StatusCode.OK, 0.01);
  return metrics;
}
