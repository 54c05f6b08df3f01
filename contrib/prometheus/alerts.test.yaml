# For `promtool test rules`: each alert is silent just before its condition has lasted long enough, and fires after.
rule_files: [alerts.yaml]
tests:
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
              summary: The member is approaching its memory limit, at which writes are rejected.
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
              summary: At the rate of the last hour, the member's disk is full within four hours.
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
              summary: Less than 512 MiB are free on the member's disk.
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
              summary: Work waits over 100 ms for the event loop, which can cause elections. The member needs more CPU.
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
              summary: An automatic defragmentation failed. The member's log says why.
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
              summary: The member has replaced its damaged data with that of a healthy member.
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
              summary: No backup process reports metrics.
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
              summary: The newest state that can be restored is more than a minute old.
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
              summary: The last full snapshot is older than two intervals.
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
              summary: Changes were compacted before they were saved, so some revisions cannot be restored.
