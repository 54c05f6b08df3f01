/** The start-up log line with the effective configuration, with etcd's message and field names. It has no secrets. */

import { formatGoDuration, textsOf } from "@quorate/flags";
import type { LogFields } from "@quorate/telemetry";
import type { AutoCompaction, Config } from "./config.ts";
import type { Build } from "./help.ts";
import type { Notice } from "./notice.ts";

/** `version` is the etcd version that the member reports. */
export function startLine(config: Config, build: Build, version: string): Notice {
  const fields: LogFields = {
    "etcd-version": version,
    "quorate-version": build.version,
    "node-version": build.node,
    "go-os": build.os,
    "go-arch": build.arch,
    ...memberFields(config),
    ...clusterFields(config),
    ...limitFields(config),
    ...compactionFields(config.autoCompaction),
    "pre-vote": config.preVote,
    "initial-corrupt-check": config.featureGates.InitialCorruptCheck,
    "max-learners": config.maxLearners,
  };
  return { level: "info", line: "starting an etcd server", fields };
}

function memberFields(config: Config): LogFields {
  return {
    name: config.name,
    "data-dir": config.dataDir,
    "wal-dir": config.walDir ?? "",
    "force-new-cluster": config.forceNewCluster,
    "heartbeat-interval": formatGoDuration(config.heartbeatIntervalMs),
    "election-timeout": formatGoDuration(config.electionTimeoutMs),
    "initial-election-tick-advance": config.initialElectionTickAdvance,
    "snapshot-count": config.snapshotCount,
    // An unlimited number is logged as 0, which is how the flags express it.
    "max-wals": finiteOr0(config.maxWals),
    "max-snapshots": finiteOr0(config.maxSnapshots),
    "snapshot-catchup-entries": config.snapshotCatchupEntries,
  };
}

function clusterFields(config: Config): LogFields {
  const members = [...config.initialCluster].flatMap(([name, urls]) => textsOf(urls).map((url) => `${name}=${url}`));
  return {
    "initial-advertise-peer-urls": textsOf(config.initialAdvertisePeerUrls),
    "listen-peer-urls": textsOf(config.listenPeerUrls),
    "advertise-client-urls": textsOf(config.advertiseClientUrls),
    "listen-client-urls": textsOf(config.listenClientUrls),
    "listen-client-http-urls": textsOf(config.listenClientHttpUrls),
    "listen-metrics-urls": textsOf(config.listenMetricsUrls),
    cors: config.cors,
    "host-whitelist": config.hostWhitelist,
    "allowed-hosts": config.allowedHosts,
    "initial-cluster": members.join(","),
    "initial-cluster-state": config.initialClusterState,
    "initial-cluster-token": config.initialClusterToken,
  };
}

function limitFields(config: Config): LogFields {
  return {
    // An unlimited quota is logged as -1, which is how the flag expresses it.
    "quota-backend-bytes": Number.isFinite(config.quotaBackendBytes) ? config.quotaBackendBytes : -1,
    "max-request-bytes": config.maxRequestBytes,
    "max-txn-ops": config.maxTxnOps,
    "max-concurrent-streams": config.maxConcurrentStreams,
  };
}

function compactionFields(compaction: AutoCompaction): LogFields {
  const mode = compaction.mode === "revision" ? "revision" : "periodic";
  const retention = compaction.mode === "periodic" ? formatGoDuration(compaction.retentionMs) : "0s";
  return {
    "auto-compaction-mode": mode,
    "auto-compaction-retention": compaction.mode === "revision" ? compaction.retentionRevisions : retention,
  };
}

function finiteOr0(value: number): number {
  return Number.isFinite(value) ? value : 0;
}
