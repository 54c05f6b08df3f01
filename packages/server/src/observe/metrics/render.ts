/** Renders /metrics. */
import {
  MEMORY_KINDS,
  MEMORY_LEVELS,
  REPAIR_CAUSES,
  type RepairStatus,
  SLOW_CAUSES,
  TRANSFER_REASONS,
} from "@quorate/control";
import { Exposition, type ProcessStats, writeProcessFamilies } from "@quorate/telemetry";
import { writeCertificateFamilies } from "./certificate-families.ts";
import { writeLimitFamilies } from "./limit-families.ts";
import type { Metrics } from "./metrics.ts";
import { writeMemberId, writePeerFamilies, writeServerFamilies } from "./server-families.ts";
import type { AuditStats, ControlStats, HistoryStats, LeadershipStats, MetricsSources } from "./sources.ts";
import { writeStoreFamilies } from "./store-families.ts";

/** Returns the text of /metrics. All values are read synchronously, so they are consistent. */
export function renderMetrics(metrics: Metrics, sources: MetricsSources, stats: ProcessStats): string {
  const out = new Exposition();
  writeServerFamilies(out, metrics, sources);
  writeStoreFamilies(out, metrics, sources);
  writePeerFamilies(out, metrics, sources);
  metrics.grpc.writeTo(out);
  writeControlFamilies(out, sources.control());
  writeLeadershipFamilies(out, sources.leadership());
  const help = "1 while this member serves no keys, because its data may be old.";
  out.gauge("quorate_server_catching_up", help, Number(sources.isCatchingUp()));
  if (sources.limits !== undefined) writeLimitFamilies(out, sources.limits());
  writeRepairFamilies(out, sources.repairs());
  writeHistoryFamilies(out, sources.history());
  if (sources.audit !== undefined) writeAuditFamilies(out, sources.audit());
  if (sources.certificates !== undefined) writeCertificateFamilies(out, sources.certificates());
  const isPolicyValid = sources.isPolicyValid?.();
  if (isPolicyValid !== undefined)
    out.gauge("quorate_audit_policy_valid", "0 while the audit policy is missing or invalid.", Number(isPolicyValid));
  writeProcessFamilies(out, stats);
  writeScrapeFamilies(out, metrics);
  return out.text();
}

/** Returns the text of /metrics while the member is stopped to repair its backend. */
export function renderRepairingMetrics(id: bigint, repairs: RepairStatus, stats: ProcessStats): string {
  const out = new Exposition();
  writeMemberId(out, id);
  writeRepairFamilies(out, repairs);
  writeProcessFamilies(out, stats);
  return out.text();
}

function writeScrapeFamilies(out: Exposition, { scrape }: Metrics): void {
  const name = "promhttp_metric_handler_requests";
  out.gauge(`${name}_in_flight`, "Scrapes in progress.", scrape.inFlight);
  out.family(`${name}_total`, "counter", "Scrapes by HTTP status.");
  out.sample(scrape.successes, ["code", "200"]).sample(scrape.failures, ["code", "500"]).sample(0, ["code", "503"]);
}

/** Metrics of the memory guard and of automatic defragmentation. etcd has neither. */
function writeControlFamilies(
  out: Exposition,
  { memory, indexBytes, raftLogBytes, level, isRefusing, needsRetention, autoDefrags }: ControlStats,
): void {
  out.family("quorate_memory_used_bytes", "gauge", "Memory in use, including garbage and the reserve for deletions.");
  for (const kind of MEMORY_KINDS) out.sample(memory[kind].usedBytes, ["kind", kind]);
  out.family("quorate_memory_limit_bytes", "gauge", "The limit of the JavaScript heap and of the process.");
  for (const kind of MEMORY_KINDS) out.sample(memory[kind].limitBytes, ["kind", kind]);
  out.gauge("quorate_memory_index_bytes", "Memory allocated for the key index.", indexBytes);
  out.gauge("quorate_memory_raft_log_bytes", "Size of the raft log in memory.", raftLogBytes);
  out.gauge("quorate_memory_level", "This member's memory: 0 ok, 1 high, 2 exhausted.", MEMORY_LEVELS.indexOf(level));
  out.gauge("quorate_memory_refusing_writes", "1 while this member or another voter lacks memory.", Number(isRefusing));
  out.gauge("quorate_retention_needed", "1 while old revisions are filling the quota.", Number(needsRetention));
  out.family("quorate_auto_defrag_total", "counter", "Automatic defragmentations by result.");
  out.sample(autoDefrags.succeeded, ["result", "success"]).sample(autoDefrags.failed, ["result", "failure"]);
}

function writeLeadershipFamilies(out: Exposition, { slowness, counts, priority }: LeadershipStats): void {
  out.family("quorate_server_slow", "gauge", "1 while this member is much slower than its peers, by cause.");
  for (const cause of SLOW_CAUSES) out.sample(Number(slowness?.cause === cause), ["cause", cause]);
  out.family("quorate_server_leader_transfers_total", "counter", "Automatic transfers of this member's leadership.");
  for (const reason of TRANSFER_REASONS) out.sample(counts[reason], ["reason", reason]);
  out.gauge("quorate_server_leader_priority", "The value of --leader-priority.", priority);
}

function writeAuditFamilies(out: Exposition, { written, dropped, isBlocked, isRefusing }: AuditStats): void {
  out.counter("quorate_audit_records_written_total", "Records written to the audit log.", written);
  out.counter("quorate_audit_records_dropped_total", "Audit records dropped because the queue was full.", dropped);
  out.gauge("quorate_audit_blocked", "1 while the audit log is blocked or cannot be written.", Number(isBlocked));
  out.gauge("quorate_audit_refusing", "1 while --audit-strict makes the member refuse changes.", Number(isRefusing));
}

function writeHistoryFamilies(out: Exposition, { isSuperseded, label: { history } }: HistoryStats): void {
  out.gauge(
    "quorate_history_superseded",
    "1 while this member serves no keys because another history has replaced its own.",
    Number(isSuperseded),
  );
  if (!("since" in history) || history.savedMs === undefined) return;
  const restoredMs = Date.parse(history.since);
  out.gauge("quorate_restore_timestamp_seconds", "When --restore-from restored this cluster.", restoredMs / 1_000);
  out.gauge("quorate_restore_state_timestamp_seconds", "The time of the restored state.", history.savedMs / 1_000);
}

function writeRepairFamilies(out: Exposition, { isInProgress, totals, recent, lastEndedMs }: RepairStatus): void {
  out.gauge("quorate_repair_in_progress", "1 while this member repairs its backend.", Number(isInProgress));
  out.family("quorate_repairs_total", "counter", "Finished repairs of this data directory by cause.");
  for (const cause of REPAIR_CAUSES) out.sample(totals[cause], ["cause", cause]);
  out.gauge("quorate_repairs_recent", "Repairs that finished in the last 24 hours.", recent);
  out.gauge("quorate_repair_last_timestamp_seconds", "When the last repair finished; 0 if none.", lastEndedMs / 1_000);
}
