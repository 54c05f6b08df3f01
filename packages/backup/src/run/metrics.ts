/** The state of a running backup, and its Prometheus metrics. */
import { Exposition } from "@quorate/telemetry";

export type Task = "changes" | "snapshot" | "retention";

export type BackupStatus = {
  /** The newest revision that can be restored; 0 if there is none. */
  readonly revision: number;
  /** How long ago the cluster was last known to have nothing that cannot be restored. */
  readonly ageMs: number;
  /** 0 if there is no snapshot. */
  readonly lastSnapshotMs: number;
  readonly snapshotIntervalMs: number;
  readonly bytes: number;
  /** Since the start, like `failures`. */
  readonly gaps: number;
  readonly failures: Readonly<Record<Task, number>>;
};

export function renderBackupMetrics(status: BackupStatus): string {
  const metrics = new Exposition()
    .gauge("quorate_backup_age_seconds", "Age of the newest state that can be restored.", status.ageMs / 1000)
    .gauge("quorate_backup_revision", "The newest revision that can be restored.", status.revision)
    .gauge(
      "quorate_backup_last_snapshot_timestamp_seconds",
      "Time of the newest snapshot, or 0.",
      status.lastSnapshotMs / 1000,
    )
    .gauge("quorate_backup_snapshot_interval_seconds", "Time between snapshots.", status.snapshotIntervalMs / 1000)
    .gauge("quorate_backup_size_bytes", "Size of the snapshots and the change log.", status.bytes)
    .counter("quorate_backup_gaps_total", "Compactions of changes that had not been saved.", status.gaps)
    .family("quorate_backup_failures_total", "counter", "Failed attempts, which are repeated.");
  for (const [task, count] of Object.entries(status.failures)) metrics.sample(count, ["task", task]);
  return metrics.text();
}
