/**
 * Extracts facts from a member's Status response and metrics. Quorate members report their own state over HTTP, but
 * etcd and older releases do not. For those members, this file derives the state from the facts. Does no I/O.
 */

import { idFromHex, idToHex } from "@quorate/base";
import type { Alarm, MemberStatus } from "@quorate/client";
import { activeSeriesIn, gaugeIn, isQuorate, labelIn, quotaIn } from "./metrics-text.ts";
import type { MemberState, Observations, RaftFacts } from "./observations.ts";
import { MEMORY_LEVELS } from "./observations.ts";

export type Identified = {
  readonly id: bigint;
  readonly isLearner: boolean;
  readonly isReplica: boolean;
  readonly state: MemberState;
};

export type Observed = Observations & { readonly restored: Restored | undefined };

/**
 * Derives a member's state from its status and metrics. If the member refused the Status call, the state comes from the
 * metrics alone, which need no login. Returns undefined if both sources are missing.
 */
export function stateOf(status: MemberStatus | undefined, metrics: string): Identified | undefined {
  const gauge = (name: string): number => gaugeIn(metrics, name) ?? 0;
  // etcd 3.5 reports its quota only in the metrics. A negative value disables the quota.
  const quota = status?.dbSizeQuota ?? quotaIn(metrics) ?? 0;
  const cause = activeSeriesIn(metrics, "quorate_server_slow")[0]?.["cause"];
  const auditLog = (["refusing", "blocked"] as const).find((state) => gauge(`quorate_audit_${state}`) === 1);
  const isReplica = status?.isReplica ?? gauge("quorate_server_is_replica") === 1;
  const common = {
    release: releaseIn(metrics),
    quota: quota > 0 && !isReplica ? quota : undefined,
    compactRevision: gaugeIn(metrics, "etcd_debugging_mvcc_compact_revision"),
    memory: MEMORY_LEVELS[gaugeIn(metrics, "quorate_memory_level") ?? -1],
    ...(isCatchingUpIn(metrics) && { isCatchingUp: true }),
    ...(gauge("quorate_retention_needed") === 1 && { needsRetention: true }),
    ...(auditLog && { auditLog }),
    repair: repairIn(metrics),
    slowness: cause === undefined ? undefined : { cause },
    connected: metrics.includes("\netcd_server_id{") ? raftFactsOf(status, metrics).connected : undefined,
  };
  if (status !== undefined) {
    const { memberId: id, isLearner, leader, version, revision, dbSize, dbSizeInUse } = status;
    const raft = { isLeader: leader === id, hasLeader: leader !== undefined, leaderId: leader, term: status.raftTerm };
    const log = { commitIndex: status.raftIndex, appliedIndex: status.raftAppliedIndex };
    return { id, isLearner, isReplica, state: { version, revision, ...raft, ...log, dbSize, dbSizeInUse, ...common } };
  }
  const id = idFromHex(labelIn(metrics, "etcd_server_id") ?? "");
  if (id === undefined) return undefined;
  const state = {
    version: labelIn(metrics, "etcd_server_version") ?? "",
    revision: gauge("etcd_debugging_mvcc_current_revision"),
    isLeader: gauge("etcd_server_is_leader") === 1,
    hasLeader: gauge("etcd_server_has_leader") === 1,
    commitIndex: gauge("etcd_server_proposals_committed_total"),
    appliedIndex: gauge("etcd_server_proposals_applied_total"),
    dbSize: gauge("etcd_mvcc_db_total_size_in_bytes"),
    dbSizeInUse: gauge("etcd_mvcc_db_total_size_in_use_in_bytes"),
    ...common,
  };
  return { id, isLearner: gauge("etcd_server_is_learner") === 1, isReplica, state };
}

export function raftFactsOf(status: MemberStatus | undefined, metrics: string): RaftFacts {
  const peersIn = (name: string, label = "Remote"): bigint[] =>
    activeSeriesIn(metrics, name).flatMap((labels) => idFromHex(labels[label] ?? "") ?? []);
  const [term, index] = [gaugeIn(metrics, "quorate_raft_last_term"), gaugeIn(metrics, "quorate_raft_last_index")];
  const alarms =
    status === undefined
      ? activeSeriesIn(metrics, "etcd_debugging_server_alarms").map(({ alarm_type, server_id = "" }) => ({
          type: alarm_type,
          memberId: idFromHex(server_id) ?? 0n,
        }))
      : alarmsIn(status);
  return {
    lastEntry: term === undefined || index === undefined ? undefined : { term, index },
    memberIds: peersIn("etcd_network_known_peers"),
    replicaIds: peersIn("quorate_replica_known", "replica_id"),
    connected: peersIn("etcd_network_active_peers"),
    corruptIds: alarms.flatMap(({ type, memberId }) => (type === "CORRUPT" ? [memberId] : [])),
  };
}

/**
 * Returns a leader's commit index if its log has uncommitted entries, and otherwise undefined.
 * @param vars the body of the leader's /debug/vars.
 */
export function uncommittedAfter(vars: string): number | undefined {
  const [, commit, progress = ""] = /^"raft\.status": .*?"commit":(\d+).*"progress":(.*)$/m.exec(vars) ?? [];
  const ends = Array.from(progress.matchAll(/"match":(\d+)/g), ([, index]) => Number(index));
  return Math.max(...ends) > Number(commit) ? Number(commit) : undefined;
}

/** The peers from which a member has received nothing between two readings of its metrics. */
export function silentBetween(before: string, after: string): bigint[] {
  const lines = before.matchAll(/^etcd_network_peer_received_bytes_total\{From="(\w+)"\} .*\n/gm);
  return [...lines].flatMap(([line, id = ""]) => (after.includes(line) ? (idFromHex(id) ?? []) : []));
}

/** Returns a read replica's lag in entries. Only the leader exports this metric. */
export function replicaLagIn(metrics: string, id: bigint): number | undefined {
  const found = new RegExp(`^quorate_replica_lag_entries\\{.*replica_id="${idToHex(id)}"\\} (\\S+)$`, "m").exec(
    metrics,
  );
  return found === null ? undefined : Number(found[1]);
}

/** Quorate names its release only in its state report, which repairing members lack. */
function releaseIn(metrics: string): string | undefined {
  const version = labelIn(metrics, "etcd_server_version");
  if (isQuorate(metrics)) return "Quorate of an unknown release";
  return version && `etcd ${version}`;
}

function isCatchingUpIn(metrics: string): boolean {
  return gaugeIn(metrics, "quorate_server_catching_up") === 1;
}

/** `atMs` is when --restore-from restored the cluster. `savedMs` is when the restored state was backed up. */
export type Restored = { readonly atMs: number; readonly savedMs: number };

export function restoredIn(metrics: string): Restored | undefined {
  const timeIn = (name: string): number => new Date(Math.round(1_000 * (gaugeIn(metrics, name) ?? 0))).getTime();
  const [atMs, savedMs] = [
    timeIn("quorate_restore_timestamp_seconds"),
    timeIn("quorate_restore_state_timestamp_seconds"),
  ];
  return atMs > 0 && savedMs > 0 ? { atMs, savedMs } : undefined;
}

export function isSupersededIn(metrics: string): boolean {
  return gaugeIn(metrics, "quorate_history_superseded") === 1;
}

function repairIn(metrics: string): MemberState["repair"] {
  const recent = gaugeIn(metrics, "quorate_repairs_recent");
  return recent === undefined
    ? undefined
    : { isInProgress: gaugeIn(metrics, "quorate_repair_in_progress") === 1, recent };
}

/** Parses the alarms in the `errors` of a Status response. Unlike the Alarm call, Status needs no quorum. */
export function alarmsIn({ errors }: MemberStatus): Alarm[] {
  return errors.flatMap((error) => {
    const [, id = "0", type] = /^(?:memberID:\s*(\d+)\s+)?alarm:\s*(\w+)/.exec(error) ?? [];
    return type === "NOSPACE" || type === "CORRUPT" ? [{ memberId: BigInt(id), type }] : [];
  });
}
