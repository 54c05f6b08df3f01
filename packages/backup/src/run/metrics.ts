/** The state of a running backup, and its Prometheus metrics. */
import { Exposition } from "@quorate/telemetry";

export type Task = "changes" | "snapshot" | "retention" | "auth";

/** Without the private key, only the checksums of an encrypted backup can be verified. */
export type VerifyMethod = "restore" | "checksums";

export type VerifyStatus = {
  readonly method: VerifyMethod;
  readonly failures: number;
  /** Says whether the last test of a restore passed, if there has been one. */
  readonly hasPassed?: boolean;
  readonly passedMs?: number;
};

/** The status of a running backup. Ages are measured with the monotonic clock, and an unknown age is infinite. */
export type BackupStatus = {
  /** The newest revision that can be restored; 0 if there is none. */
  readonly revision: number;
  /** How far the backup is behind: the time since it last had all of the cluster's data in restorable form. */
  readonly ageMs: number;
  /** The wall-clock time of the newest snapshot, or 0 if there is none. */
  readonly lastSnapshotMs: number;
  readonly snapshotAgeMs: number;
  readonly snapshotIntervalMs: number;
  /** How long ago a snapshot was last known to have the cluster's users and roles. */
  readonly authAgeMs: number;
  readonly bytes: number;
  /** The time since the backup last had to skip revisions. Gaps from before this process started count too. */
  readonly gapAgeMs: number;
  /** The number of revisions whose files are missing from the folder. */
  readonly missingRevisions: number;
  readonly damagedFiles: number;
  /** The number of tasks whose last attempt failed. */
  readonly failingTasks: number;
  /** How often this process has had to skip revisions. Like `failures`, it counts from the start of the process. */
  readonly gaps: number;
  readonly failures: Readonly<Record<Task, number>>;
  /**
   * Why an operator must act. Nothing is deleted during a conflict.
   *
   * - `fork`: the cluster is a copy, and the original cluster kept running. The copy is not saved.
   * - `refused`: the cluster has lost its data, or is unrelated to the backup. The cluster is not saved.
   * - `doubt`: the location holds the backups of several clusters, and none of them replaces the others.
   */
  readonly conflict?: "fork" | "refused" | "doubt" | undefined;
  /** Undefined if no restores are tested. */
  readonly verify?: VerifyStatus | undefined;
  /** Says whether the process is waiting while another one writes to the bucket. */
  readonly isStandby?: boolean | undefined;
};

/** The status before the backup location has been read. */
export const NOT_STARTED: BackupStatus = {
  revision: 0,
  ageMs: Infinity,
  lastSnapshotMs: 0,
  snapshotAgeMs: Infinity,
  snapshotIntervalMs: 0,
  authAgeMs: Infinity,
  bytes: 0,
  gapAgeMs: Infinity,
  missingRevisions: 0,
  damagedFiles: 0,
  failingTasks: 0,
  gaps: 0,
  failures: { changes: 0, snapshot: 0, retention: 0, auth: 0 },
};

/** Adds the counters in `earlier` to `status`, so that they keep growing when a new series of backup files begins. */
export function addCounters(status: BackupStatus, earlier: BackupStatus): BackupStatus {
  const sum = (task: Task): number => status.failures[task] + earlier.failures[task];
  const failures = {
    changes: sum("changes"),
    snapshot: sum("snapshot"),
    retention: sum("retention"),
    auth: sum("auth"),
  };
  return { ...status, gaps: status.gaps + earlier.gaps, failures };
}

export function renderBackupMetrics(status: BackupStatus): string {
  const { isStandby = false } = status;
  const metrics = new Exposition();
  metrics.gauge("quorate_backup_standby", "1 while another process writes to the bucket.", Number(isStandby));
  // A standby process only waits for another writer, and does not know the backup's age. Omit the other metrics,
  // because an unknown age would fire the alerts.
  if (isStandby) return metrics.text();
  metrics
    .gauge("quorate_backup_age_seconds", "Age of the newest state that can be restored.", status.ageMs / 1000)
    .gauge("quorate_backup_revision", "The newest revision that can be restored.", status.revision)
    .gauge(
      "quorate_backup_last_snapshot_timestamp_seconds",
      "Time of the newest snapshot, or 0.",
      status.lastSnapshotMs / 1000,
    )
    .gauge("quorate_backup_snapshot_age_seconds", "Age of the newest snapshot.", status.snapshotAgeMs / 1000)
    .gauge("quorate_backup_auth_age_seconds", "Age of the saved users and roles.", status.authAgeMs / 1000)
    .gauge("quorate_backup_snapshot_interval_seconds", "Time between snapshots.", status.snapshotIntervalMs / 1000)
    .gauge("quorate_backup_size_bytes", "Size of the snapshots and the change log.", status.bytes)
    .gauge("quorate_backup_gap_age_seconds", "Age of the newest gap, or +Inf.", status.gapAgeMs / 1000)
    .gauge("quorate_backup_missing_revisions", "Revisions whose files are missing.", status.missingRevisions)
    .gauge("quorate_backup_damaged_files", "Damaged files that this run has found.", status.damagedFiles)
    .gauge("quorate_backup_failing_tasks", "Tasks whose last attempt has failed.", status.failingTasks)
    .gauge("quorate_backup_fork", "1 if the cluster is a fork, and is not saved.", Number(status.conflict === "fork"))
    .gauge(
      "quorate_backup_refused",
      "1 if the cluster has lost its data or is another one, and is not saved.",
      Number(status.conflict === "refused"),
    )
    .gauge("quorate_backup_in_doubt", "1 if several clusters claim the backup.", Number(status.conflict === "doubt"))
    .counter("quorate_backup_gaps_total", "Changes that were compacted, or too large to send.", status.gaps)
    .family("quorate_backup_failures_total", "counter", "Failed attempts of changes, snapshot, retention or auth.");
  for (const [task, count] of Object.entries(status.failures)) metrics.sample(count, ["task", task]);
  if (status.verify !== undefined) addVerifyMetrics(metrics, status.verify);
  return metrics.text();
}

function addVerifyMetrics(metrics: Exposition, { method, failures, hasPassed, passedMs }: VerifyStatus): void {
  metrics.counter("quorate_backup_verify_failures_total", "Tests of a restore that have failed.", failures);
  metrics.family("quorate_backup_verify_success", "gauge", "1 if the last test, by restore or checksums, passed.");
  if (hasPassed !== undefined) metrics.sample(Number(hasPassed), ["method", method]);
  metrics.family("quorate_backup_last_verified_timestamp_seconds", "gauge", "When a test of a restore last passed.");
  if (passedMs !== undefined) metrics.sample(passedMs / 1000);
}
