# For `promtool test rules`: each alert is silent just before its condition has lasted long enough, and fires after.
rule_files: [alerts.yaml]
tests:
  - interval: 1m
    input_series:
      - { series: 'quorate_replica_lag_entries{name="r1"}', values: 5000x9 5001x20 }
      - { series: "quorate_server_is_replica", values: 1x30 }
      - { series: "quorate_retention_needed", values: 1x30 }
      - { series: "quorate_memory_refusing_writes", values: 1x30 }
    alert_rule_test:
      - { alertname: QuorateRetentionNeeded, eval_time: 21m }
      - { alertname: QuorateRefusingWrites, eval_time: 21m }
      - { alertname: QuorateReplicaLagging, eval_time: 19m }
      - alertname: QuorateReplicaLagging
        eval_time: 21m
        exp_alerts:
          - exp_labels: { severity: warning, name: r1 }
            exp_annotations:
              summary: >-
                The read replica r1 is down, cut off or slow. The voters are not affected. Start it or check its
                network. If it is gone for good, remove it.
  - interval: 1m
    input_series:
      - { series: "quorate_memory_refusing_writes", values: 0x9 1x20 }
    alert_rule_test:
      - { alertname: QuorateRefusingWrites, eval_time: 10m }
      - alertname: QuorateRefusingWrites
        eval_time: 12m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: Writes are rejected because a member is near its memory limit. Delete keys and compact, or add memory.
  - interval: 1m
    input_series:
      - { series: "quorate_memory_level", values: 0x9 1x20 }
    alert_rule_test:
      - { alertname: QuorateMemoryHigh, eval_time: 19m }
      - alertname: QuorateMemoryHigh
        eval_time: 21m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: >-
                The member is approaching its memory limit, at which writes are rejected. Check the retention and the
                number of keys, and size the memory for them.
  - interval: 1m
    input_series:
      - { series: "quorate_disk_free_bytes", values: 10e9x120 10e9-50e6x150 }
    alert_rule_test:
      - { alertname: QuorateDiskFillingUp, eval_time: 2h }
      - alertname: QuorateDiskFillingUp
        eval_time: 4h
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: >-
                At the rate of the last hour, the member's disk is full within four hours. Find out which files grow. If
                it is the database, `quorate top --sort written` shows who writes.
  - interval: 1m
    input_series:
      - { series: "quorate_disk_free_bytes", values: 1e9x9 5e8x20 }
    alert_rule_test:
      - { alertname: QuorateDiskLow, eval_time: 14m }
      - alertname: QuorateDiskLow
        eval_time: 16m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: >-
                Less than 512 MiB are free on the member's disk. Delete other files or enlarge the disk, but keep all
                files of the data directory.
  - interval: 1m
    input_series:
      - { series: 'quorate_event_loop_delay_seconds{quantile="0.99"}', values: 0.01x9 0.2x20 }
    alert_rule_test:
      - { alertname: QuorateEventLoopSlow, eval_time: 19m }
      - alertname: QuorateEventLoopSlow
        eval_time: 21m
        exp_alerts:
          - exp_labels: { severity: warning, quantile: "0.99" }
            exp_annotations:
              summary: >-
                Work waits over 100 ms for the event loop, which can cause elections. The member needs more CPU. If
                expensive requests are the cause, quorate top finds them.
  # m1 closes again and again, and m2 catches up once.
  - interval: 1m
    input_series:
      - { series: 'quorate_server_catching_up{instance="m1"}', values: 0x9 1x4 0x2 1x4 0x2 1x4 }
      - { series: 'quorate_server_catching_up{instance="m2"}', values: 0x14 1 1 0x20 }
    alert_rule_test:
      - alertname: QuorateMemberCatchingUp
        eval_time: 26m
        exp_alerts:
          - exp_labels: { severity: warning, instance: m1 }
            exp_annotations:
              summary: The member does not keep up with the leader, and is closed to clients. Check its disk, CPU and network.
  # m1 recovers for a moment, and m3 is slow for only a moment.
  - interval: 1m
    input_series:
      - { series: 'quorate_server_slow{instance="m1",cause="disk"}', values: 0x9 1x2 0 1x20 }
      - { series: 'quorate_server_slow{instance="m1",cause="apply"}', values: 0x30 }
      - { series: 'quorate_server_slow{instance="m2",cause="event_loop"}', values: 0x9 1x20 }
      - { series: 'quorate_server_slow{instance="m3",cause="disk"}', values: 0x11 1 1 0x20 }
    alert_rule_test:
      - { alertname: QuorateMemberSlow, eval_time: 13m }
      - alertname: QuorateMemberSlow
        eval_time: 16m
        exp_alerts:
          - exp_labels: { severity: warning, instance: m1, cause: disk }
            exp_annotations:
              summary: "m1 is much slower than its peers. Cause: disk. Check its disk."
          - exp_labels: { severity: warning, instance: m2, cause: event_loop }
            exp_annotations:
              summary: "m2 is much slower than its peers. Cause: event_loop. Check its CPU and memory."
  - interval: 1m
    input_series:
      - { series: 'quorate_auto_defrag_total{result="failure"}', values: 0x9 1x20 }
    alert_rule_test:
      - { alertname: QuorateDefragFailed, eval_time: 9m }
      - alertname: QuorateDefragFailed
        eval_time: 11m
        exp_alerts:
          - exp_labels: { severity: warning, result: "failure" }
            exp_annotations:
              summary: >-
                An automatic defragmentation failed. The member's log says why. Fix that cause, and the member tries
                again by itself.
  - interval: 1m
    input_series:
      - { series: "quorate_repair_last_timestamp_seconds", values: 0x9 600x20 }
    alert_rule_test:
      - { alertname: QuorateRepaired, eval_time: 9m }
      - alertname: QuorateRepaired
        eval_time: 11m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: >-
                The member has replaced its damaged data with that of a healthy member. Check its disk for errors. The
                data needs no action.
  - interval: 1m
    input_series:
      - { series: "quorate_audit_blocked", values: 0x9 1x20 }
    alert_rule_test:
      - { alertname: QuorateAuditLogBlocked, eval_time: 11m }
      - alertname: QuorateAuditLogBlocked
        eval_time: 13m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: The member cannot write its audit log, so it refuses changes or loses records. Check that disk or pipe.
  - interval: 1m
    input_series:
      - { series: "quorate_limits_file_valid", values: 1x30 }
      - { series: "quorate_audit_policy_valid", values: 1x9 0x20 }
    alert_rule_test:
      - { alertname: QuorateRuleFileInvalid, eval_time: 11m }
      - alertname: QuorateRuleFileInvalid
        eval_time: 13m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: The limits file or the audit policy is invalid, so the member cannot start again. quorate top shows the error.
  - interval: 1m
    input_series:
      - { series: 'quorate_server_problem{kind="data_missing"}', values: 0x9 1x9 0x9 }
      - { series: 'quorate_server_problem{kind="peer_tls_files"}', values: 0x12 1x1 0x15 }
      - { series: 'quorate_server_problem{kind="limits_file"}', values: 1x30 }
    alert_rule_test:
      - { alertname: QuorateMemberProblem, eval_time: 12m }
      - alertname: QuorateMemberProblem
        eval_time: 14m
        exp_alerts:
          - exp_labels: { severity: warning, kind: data_missing }
            exp_annotations:
              summary: The member has the problem data_missing. Run quorate status before you restart it.
      - { alertname: QuorateMemberProblem, eval_time: 21m }
  - interval: 1m
    input_series:
      - { series: "quorate_repair_in_progress", values: 0x9 1x20 }
    alert_rule_test:
      - { alertname: QuorateRepairStuck, eval_time: 24m }
      - alertname: QuorateRepairStuck
        eval_time: 26m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: The member serves no clients because its repair does not finish. Check its log and its peers.
  - interval: 1m
    input_series:
      - { series: "quorate_repairs_recent", values: 2x9 3x20 }
    alert_rule_test:
      - { alertname: QuorateRepeatedRepairs, eval_time: 9m }
      - alertname: QuorateRepeatedRepairs
        eval_time: 11m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: The member was repaired at least three times in a day. Replace its disk.
  - interval: 1m
    input_series:
      - { series: "quorate_backup_age_seconds", values: 1x9 stale }
    alert_rule_test:
      - { alertname: QuorateBackupMissing, eval_time: 19m }
      - alertname: QuorateBackupMissing
        eval_time: 21m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: >-
                No backup process reports metrics. Start the backup with --listen-metrics, and check that Prometheus
                scrapes it.
  - interval: 1m
    input_series:
      - { series: "quorate_backup_age_seconds", values: 1x9 61+60x20 }
    alert_rule_test:
      - { alertname: QuorateBackupBehind, eval_time: 14m }
      - alertname: QuorateBackupBehind
        eval_time: 16m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: >-
                The newest state that can be restored is more than a minute old. Read the backup's log. Check its login,
                its connection to the cluster, and its disk or bucket.
  - interval: 1m
    input_series:
      - { series: "quorate_backup_last_snapshot_timestamp_seconds", values: 60x70 }
      - { series: "quorate_backup_snapshot_interval_seconds", values: 600x70 }
    alert_rule_test:
      - { alertname: QuorateBackupSnapshotOld, eval_time: 50m }
      - alertname: QuorateBackupSnapshotOld
        eval_time: 53m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: >-
                The last full snapshot is older than two intervals. Read the backup's log, and check that there is space
                for a snapshot.
  - interval: 1m
    input_series:
      - { series: "quorate_backup_gaps_total", values: 0x9 1x20 }
    alert_rule_test:
      - { alertname: QuorateBackupGap, eval_time: 9m }
      - alertname: QuorateBackupGap
        eval_time: 11m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: >-
                Changes were compacted before they were saved, or were too large to send, so some revisions cannot be
                restored. The backup takes a new snapshot by itself. Make the members' retention longer than the
                backup's outages, and split very large deletions.
  # A gap before the first scrape.
  - interval: 1m
    input_series:
      - { series: "quorate_backup_gaps_total", values: 1x70 }
      - { series: "quorate_backup_gap_age_seconds", values: 5+60x70 }
    alert_rule_test:
      - { alertname: QuorateBackupGap, eval_time: 61m }
      - alertname: QuorateBackupGap
        eval_time: 0m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: >-
                Changes were compacted before they were saved, or were too large to send, so some revisions cannot be
                restored. The backup takes a new snapshot by itself. Make the members' retention longer than the
                backup's outages, and split very large deletions.
  # A backup in a bucket is up to 10 s old, and older during a short outage of the service.
  - interval: 1m
    input_series:
      - { series: "quorate_backup_age_seconds", values: 10x9 70 130 10x20 }
    alert_rule_test:
      - { alertname: QuorateBackupBehind, eval_time: 9m }
      - { alertname: QuorateBackupBehind, eval_time: 16m }
  # A standby was scraped once before it had found the other writer.
  - interval: 1m
    input_series:
      - { series: 'quorate_backup_age_seconds{job="writer"}', values: 1x20 }
      - { series: 'quorate_backup_age_seconds{job="standby"}', values: Inf stale }
      - { series: 'quorate_backup_standby{job="standby"}', values: 0 1x20 }
    alert_rule_test:
      - { alertname: QuorateBackupBehind, eval_time: 6m }
      - { alertname: QuorateBackupDown, eval_time: 15m }
  # A writer that saves nothing keeps losing the lock, and taking it again.
  - interval: 1m
    input_series:
      - { series: "quorate_backup_age_seconds", values: 900 stale 900 stale 900 stale 900 }
      - { series: "quorate_backup_standby", values: 0 1 0 1 0 1 0 }
    alert_rule_test:
      - alertname: QuorateBackupBehind
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: >-
                The newest state that can be restored is more than a minute old. Read the backup's log. Check its login,
                its connection to the cluster, and its disk or bucket.
  # A process that keeps exiting.
  - interval: 1m
    input_series:
      - { series: "quorate_backup_age_seconds", values: 900 stale _ _ 900 stale _ _ 900 stale }
    alert_rule_test:
      - { alertname: QuorateBackupBehind, eval_time: 4m }
      - alertname: QuorateBackupBehind
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: >-
                The newest state that can be restored is more than a minute old. Read the backup's log. Check its login,
                its connection to the cluster, and its disk or bucket.
  # The backup's clock is ahead.
  - interval: 1m
    input_series:
      - { series: "quorate_backup_last_snapshot_timestamp_seconds", values: 1e9x70 }
      - { series: "quorate_backup_snapshot_age_seconds", values: 0+60x70 }
      - { series: "quorate_backup_snapshot_interval_seconds", values: 600x70 }
    alert_rule_test:
      - { alertname: QuorateBackupSnapshotOld, eval_time: 50m }
      - alertname: QuorateBackupSnapshotOld
        eval_time: 52m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: >-
                The last full snapshot is older than two intervals. Read the backup's log, and check that there is space
                for a snapshot.
  # The target of one of two backups is down.
  - interval: 1m
    input_series:
      - { series: 'quorate_backup_age_seconds{job="j",instance="a"}', values: 1x30 }
      - { series: 'quorate_backup_age_seconds{job="j",instance="b"}', values: 1x9 stale }
      - { series: 'up{job="j",instance="b"}', values: 1x9 0x20 }
    alert_rule_test:
      - { alertname: QuorateBackupDown, eval_time: 19m }
      - alertname: QuorateBackupDown
        eval_time: 21m
        exp_alerts:
          - exp_labels: { severity: critical, job: j }
            exp_annotations:
              summary: >-
                A backup process that reported metrics within the last day no longer does. Start it. If you have retired
                it, this alert ends after a day.
  # Job a has lost its target, and job b has got another.
  - interval: 1m
    input_series:
      - { series: 'quorate_backup_age_seconds{job="a",instance="1"}', values: 1x9 stale }
      - { series: 'quorate_backup_age_seconds{job="b",instance="2"}', values: 1x4 stale }
      - { series: 'quorate_backup_age_seconds{job="b",instance="3"}', values: _x5 1x30 }
    alert_rule_test:
      - { alertname: QuorateBackupDown, eval_time: 19m }
      - alertname: QuorateBackupDown
        eval_time: 21m
        exp_alerts:
          - exp_labels: { severity: critical, job: a }
            exp_annotations:
              summary: >-
                A backup process that reported metrics within the last day no longer does. Start it. If you have retired
                it, this alert ends after a day.
  - interval: 1m
    input_series:
      - { series: "quorate_backup_auth_age_seconds", values: 1x9 301+60x20 }
    alert_rule_test:
      - { alertname: QuorateBackupAuthBehind, eval_time: 24m }
      - alertname: QuorateBackupAuthBehind
        eval_time: 26m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: >-
                A restore may lack changes to users and roles, or have auth disabled. Check that the backup's user has
                the role root, and that snapshots succeed.
  - interval: 1m
    input_series:
      - { series: "quorate_backup_failing_tasks", values: 1x20 }
    alert_rule_test:
      - { alertname: QuorateBackupFailing, eval_time: 14m }
      - alertname: QuorateBackupFailing
        eval_time: 16m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: The backup cannot save changes, take a snapshot, read the auth status or remove old files. Its log says why.
  - interval: 1m
    input_series:
      - { series: "quorate_backup_fork", values: 0x4 1x5 }
    alert_rule_test:
      - { alertname: QuorateBackupFork, eval_time: 4m }
      - alertname: QuorateBackupFork
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: The cluster is a copy of the one that the backup belongs to, and is not saved. Give it another location, or use --take-over, which deletes the saved data after the retention.
  - interval: 1m
    input_series:
      - { series: "quorate_backup_refused", values: 0x4 1x5 }
    alert_rule_test:
      - { alertname: QuorateBackupRefused, eval_time: 4m }
      - alertname: QuorateBackupRefused
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: >-
                The cluster has started without its data, or is another one, and is not saved. Restore it from the
                backup, or use --take-over, which deletes the saved data after the retention. Before either, check the
                backup's endpoints.
  - interval: 1m
    input_series:
      - { series: "quorate_backup_in_doubt", values: 0x4 1x5 }
    alert_rule_test:
      - { alertname: QuorateBackupInDoubt, eval_time: 4m }
      - alertname: QuorateBackupInDoubt
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: Several clusters have written to the backup. Nothing is deleted, and --restore-from would wait. Its log says how to choose.
  - interval: 1m
    input_series:
      - { series: "quorate_backup_missing_revisions", values: 0x9 5x5 }
      - { series: "quorate_backup_damaged_files", values: 0x15 }
    alert_rule_test:
      - { alertname: QuorateBackupFilesLost, eval_time: 9m }
      - alertname: QuorateBackupFilesLost
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: >-
                Files of the backup are missing or damaged. `quorate backup verify` names them. Check the disk, or the
                bucket's lifecycle rules.
  - interval: 1m
    input_series:
      - { series: "quorate_backup_missing_revisions", values: 0x5 }
      - { series: "quorate_backup_damaged_files", values: 1x5 }
    alert_rule_test:
      - alertname: QuorateBackupFilesLost
        eval_time: 0m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: >-
                Files of the backup are missing or damaged. `quorate backup verify` names them. Check the disk, or the
                bucket's lifecycle rules.
  - interval: 1m
    input_series:
      - { series: "quorate_backup_verify_success", values: _x5 1x4 0x9 1x5 }
    alert_rule_test:
      - { alertname: QuorateBackupVerifyFailed, eval_time: 9m }
      - { alertname: QuorateBackupVerifyFailed, eval_time: 20m }
      - alertname: QuorateBackupVerifyFailed
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: The last scheduled test restore of the backup failed. Its log says why, and `quorate backup verify` repeats the test.
  # Job a passes no further test. Jobs b and c are restarted, and only c passes one. Job d does not verify.
  # The first timestamps are two days old after ten minutes.
  - interval: 1m
    input_series:
      - { series: 'quorate_backup_last_verified_timestamp_seconds{job="a",instance="1"}', values: -172200x50 }
      - { series: 'quorate_backup_last_verified_timestamp_seconds{job="b",instance="2"}', values: -172200x9 stale }
      - { series: 'quorate_backup_age_seconds{job="b",instance="3"}', values: _x10 1x40 }
      - { series: 'quorate_backup_last_verified_timestamp_seconds{job="c",instance="4"}', values: -172200x9 stale }
      - { series: 'quorate_backup_last_verified_timestamp_seconds{job="c",instance="5"}', values: _x20 1200x30 }
      - { series: 'quorate_backup_age_seconds{job="c",instance="5"}', values: _x10 1x40 }
      - { series: 'quorate_backup_age_seconds{job="d",instance="6"}', values: 1x50 }
    alert_rule_test:
      - { alertname: QuorateBackupVerifyOverdue, eval_time: 40m }
      - alertname: QuorateBackupVerifyOverdue
        eval_time: 42m
        exp_alerts:
          - exp_labels: { severity: warning, job: a, instance: "1" }
            exp_annotations:
              summary: >-
                No test restore of the backup has passed for two days. Read the backup's log. If you have raised
                --verify-interval, raise the two limits in this rule too.
          - exp_labels: { severity: warning, job: b }
            exp_annotations:
              summary: >-
                No test restore of the backup has passed for two days. Read the backup's log. If you have raised
                --verify-interval, raise the two limits in this rule too.
  - interval: 1m
    input_series:
      - { series: "quorate_retention_needed", values: 0x9 1x20 }
    alert_rule_test:
      - { alertname: QuorateRetentionNeeded, eval_time: 19m }
      - alertname: QuorateRetentionNeeded
        eval_time: 21m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: Old revisions are filling the quota. Compact, or set --auto-compaction-retention.
