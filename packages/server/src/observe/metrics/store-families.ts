/** The storage metric families: WAL, backend, mvcc and leases. Names, types and labels are etcd's. */
import type { Exposition } from "@quorate/telemetry";
import { Histogram } from "@quorate/telemetry";
import type { Metrics } from "./metrics.ts";
import type { MetricsSources } from "./sources.ts";

export function writeStoreFamilies(out: Exposition, metrics: Metrics, sources: MetricsSources): void {
  writeDisk(out, metrics);
  const free = sources.diskFreeBytes();
  if (free !== undefined) out.gauge("quorate_disk_free_bytes", "Bytes left on the fullest disk of this member.", free);
  writeMvcc(out, metrics, sources);
  writeCompaction(out, metrics);
  writeWatchesAndLeases(out, metrics, sources);
  writeAbsentParts(out);
}

const ABSENT_PHASE = "Always 0 seconds: this server has no such phase.";

/**
 * Returns a histogram for a phase that etcd has and this server lacks. It records 0 for each observation in `whole`. An
 * empty histogram would make dashboards show the average as NaN.
 */
function zerosFor(whole: Histogram): Histogram {
  const zeros = new Histogram(whole.bounds);
  zeros.observe(0, whole.count);
  return zeros;
}

function writeDisk(out: Exposition, { disk }: Metrics): void {
  const commit = "etcd_debugging_disk_backend_commit";
  const snap = "etcd_debugging_snap_save";
  out
    .gauge("etcd_disk_wal_write_bytes_total", "Bytes written to the WAL.", disk.walWriteBytesTotal)
    .histogram("etcd_disk_wal_fsync_duration_seconds", "Seconds to sync the WAL.", disk.walFsyncSeconds)
    .histogram("etcd_disk_wal_write_duration_seconds", "Seconds to write to the WAL.", disk.walWriteSeconds)
    .histogram("etcd_disk_backend_commit_duration_seconds", "Seconds to commit the backend.", disk.backendCommitSeconds)
    .histogram(`${commit}_write_duration_seconds`, "Seconds to commit the backend.", disk.backendCommitSeconds)
    .histogram(`${commit}_rebalance_duration_seconds`, ABSENT_PHASE, zerosFor(disk.backendCommitSeconds))
    .histogram(`${commit}_spill_duration_seconds`, ABSENT_PHASE, zerosFor(disk.backendCommitSeconds))
    .histogram("etcd_disk_backend_defrag_duration_seconds", "Seconds to defragment.", disk.backendDefragSeconds)
    .histogram(
      "etcd_disk_backend_snapshot_duration_seconds",
      "Seconds to send the backend.",
      disk.backendSnapshotSeconds,
    )
    .histogram("etcd_snap_fsync_duration_seconds", "Seconds to write and sync a snapshot file.", disk.snapSaveSeconds)
    .histogram(`${snap}_total_duration_seconds`, "Seconds to save a snapshot file.", disk.snapSaveSeconds)
    .histogram(`${snap}_marshalling_duration_seconds`, ABSENT_PHASE, zerosFor(disk.snapSaveSeconds))
    .histogram("etcd_snap_db_fsync_duration_seconds", "Seconds to sync a received backend.", disk.snapDbFsyncSeconds)
    .histogram(
      "etcd_snap_db_save_total_duration_seconds",
      "Seconds to save a received backend.",
      disk.snapDbSaveSeconds,
    );
}

function writeMvcc(out: Exposition, { mvcc }: Metrics, sources: MetricsSources): void {
  out
    .counter("etcd_mvcc_range_total", "Ranges that were read.", mvcc.rangeTotal)
    .counter("etcd_debugging_mvcc_range_total", "Ranges that were read.", mvcc.rangeTotal)
    .counter("etcd_mvcc_put_total", "Keys that were put.", mvcc.putTotal)
    .counter("etcd_mvcc_delete_total", "Delete requests.", mvcc.deleteTotal)
    .counter("etcd_mvcc_txn_total", "Transactions.", mvcc.txnTotal)
    .gauge("etcd_debugging_mvcc_total_put_size_in_bytes", "Bytes of keys and values put.", mvcc.putSizeBytesTotal)
    .gauge("etcd_debugging_mvcc_keys_total", "Keys that exist.", sources.keyCount())
    .gauge("etcd_debugging_mvcc_current_revision", "The store's revision.", sources.currentRevision())
    .gauge("etcd_debugging_mvcc_compact_revision", "The revision of the last compaction.", sources.compactRevision())
    .gauge("etcd_mvcc_db_total_size_in_bytes", "Bytes of the backend's file.", sources.backendSizeBytes())
    .gauge("etcd_mvcc_db_total_size_in_use_in_bytes", "Backend bytes in use.", sources.backendSizeInUseBytes())
    .gauge("etcd_mvcc_db_open_read_transactions", "Open backend read transactions.", sources.openReadTransactions())
    .histogram("etcd_mvcc_hash_duration_seconds", "Seconds to hash the backend.", mvcc.hashSeconds)
    .histogram("etcd_mvcc_hash_rev_duration_seconds", "Seconds to hash one revision.", mvcc.hashRevSeconds);
}

function writeCompaction(out: Exposition, { mvcc }: Metrics): void {
  const name = "etcd_debugging_mvcc_db_compaction";
  out
    .counter(`${name}_keys_total`, "Revisions of keys that compactions removed.", mvcc.compactedKeysTotal)
    .gauge(`${name}_last`, "When the last compaction ended, in seconds since 1970.", mvcc.lastCompactionSeconds)
    .histogram(`${name}_pause_duration_milliseconds`, "Milliseconds of a slice of compaction.", mvcc.compactionPauseMs)
    .histogram(`${name}_total_duration_milliseconds`, "Milliseconds of a whole compaction.", mvcc.compactionTotalMs)
    .histogram(
      "etcd_debugging_mvcc_index_compaction_pause_duration_milliseconds",
      "Milliseconds of a slice of compacting the index.",
      mvcc.indexCompactionPauseMs,
    );
}

function writeWatchesAndLeases(out: Exposition, { mvcc, lease }: Metrics, sources: MetricsSources): void {
  out
    .counter("etcd_debugging_mvcc_events_total", "Events that were sent to watchers.", mvcc.eventsTotal)
    .gauge("etcd_debugging_mvcc_pending_events_total", "Events waiting to be sent.", sources.pendingEvents())
    .gauge("etcd_debugging_mvcc_slow_watcher_total", "Watchers that are behind.", sources.slowWatchers())
    .gauge("etcd_debugging_mvcc_watch_stream_total", "Watch streams.", sources.watchStreams())
    .gauge("etcd_debugging_mvcc_watcher_total", "Watchers.", sources.watchers())
    .counter("etcd_debugging_lease_granted_total", "Leases that were granted.", lease.grantedTotal)
    .counter("etcd_debugging_lease_revoked_total", "Leases that were revoked.", lease.revokedTotal)
    .counter("etcd_debugging_lease_renewed_total", "Lease renewals served as leader.", lease.renewedTotal)
    .histogram("etcd_debugging_lease_ttl_total", "Lease TTLs in seconds.", lease.ttlSeconds)
    .counter("etcd_debugging_server_lease_expired_total", "Leases that expired.", lease.expiredTotal)
    .gauge("etcd_debugging_auth_revision", "Revision of users and roles.", sources.authRevision());
}

/** Writes zeros for the metrics of the v2 store and the gRPC proxy, because every etcd process exports them. */
function writeAbsentParts(out: Exposition): void {
  const store = "etcd_debugging_store";
  const proxy = "etcd_grpc_proxy";
  out
    .counter(`${store}_expires_total`, "This server has no v2 store.", 0)
    .counter(`${store}_watch_requests_total`, "This server has no v2 store.", 0)
    .gauge(`${store}_watchers`, "This server has no v2 store.", 0)
    .gauge(`${proxy}_cache_hits_total`, "This server is not a gRPC proxy.", 0)
    .gauge(`${proxy}_cache_keys_total`, "This server is not a gRPC proxy.", 0)
    .gauge(`${proxy}_cache_misses_total`, "This server is not a gRPC proxy.", 0)
    .counter(`${proxy}_events_coalescing_total`, "This server is not a gRPC proxy.", 0)
    .gauge(`${proxy}_watchers_coalescing_total`, "This server is not a gRPC proxy.", 0);
}
