# All alerts for Quorate; add this file to `rule_files`. Scrape every member, and the address that `quorate backup run`
# gets in --listen-metrics. Voters belong to one cluster if they agree in the labels cluster, namespace and job.
# A rule on one of etcd's metrics also requires one of Quorate's, so that it ignores Kubernetes' own etcd.
# docs/guides/deploy.md has a configuration, and each alert's summary says what to do.
groups:
  # The chart replaces this group, because it knows how many pods there should be.
  - name: quorate-targets
    rules:
      # 0 for a voter and 1 for a read replica. A member that is down or in a repair does not report what it is, so this
      # rule repeats its own last value for as long as that lasts. The day only bridges an outage of Prometheus.
      # A target that has never responded is recognized by the name of its job.
      - record: quorate:member_is_replica
        expr: >-
          quorate_server_is_replica
          or (last_over_time(quorate:member_is_replica[1d]) and (up == 0 or quorate_repair_in_progress))
          or up{job="quorate"} == 0
          or (up{job="quorate-replica"} == 0) + 1
      - alert: QuorateNoLeader
        # The look-back is for targets that service discovery has dropped.
        expr: >-
          count by (cluster, namespace, job) (last_over_time(quorate:member_is_replica[1d]) == 0)
          unless on (cluster, namespace, job) (etcd_server_has_leader == 1 unless quorate_server_is_replica == 1)
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: >-
            No voter reports that it has a leader. quorate status says what to do. If you have removed all targets or
            renamed their job, this alert ends after a day.
      - alert: QuorateMemberDown
        expr: up == 0 and quorate:member_is_replica == 0
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: >-
            The member {{ $labels.instance }} is down. quorate status says what to do. If you have removed the member,
            remove its target.
      - alert: QuorateReplicaDown
        expr: (up == 0 or etcd_server_has_leader == 0) and quorate:member_is_replica == 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: >-
            The read replica {{ $labels.instance }} is down or cut off. Start it, or check its network.
  - name: quorate-service
    rules:
      - alert: QuorateMemberCutOff
        expr: >-
          etcd_server_has_leader == 0 and quorate_server_is_replica == 0
          and on (cluster, namespace, job) (etcd_server_has_leader == 1 unless quorate_server_is_replica == 1)
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: >-
            The member {{ $labels.instance }} has no contact with the leader.
            Check its network and the peer certificates.
      - alert: QuoratePeerUnreachable
        # For a broken link, and for a member that is no target: it has never started, or service discovery has dropped it.
        expr: >-
          count by (cluster, namespace, job, Remote) (
            etcd_network_active_peers == 0 and ignoring (Local, Remote) quorate_server_is_replica == 0
            unless ignoring (Local, replica_id) label_replace(quorate_replica_known, "Remote", "$1", "replica_id", "(.*)")
          ) unless on (cluster, namespace, job) (up == 0 or etcd_server_has_leader == 0)
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: >-
            A voter cannot reach the member with the ID {{ $labels.Remote }}. quorate status names it. Start that member
            if it is down, or check the network between the two.
      - alert: QuorateCommitsStalled
        # Averaged and summed, because a stalled leader steps down, and the next one may stall too.
        expr: sum by (cluster, namespace, job) (avg_over_time(quorate_server_stalled{cause="commit"}[2m])) > 0.25
        for: 3m
        labels: { severity: critical }
        annotations:
          summary: >-
            The leader cannot commit its entries, so writes fail. quorate status names the cause. Check the followers'
            disks, and whether the network loses large packets.
      - alert: QuorateMemberStalled
        expr: >-
          avg_over_time(quorate_server_stalled{cause!="commit"}[2m]) > 0.25
          and ignoring (cause) quorate_server_is_replica == 0
        for: 3m
        labels: { severity: critical }
        annotations:
          summary: >-
            The member {{ $labels.instance }} makes no progress ({{ $labels.cause }}), so its clients fail. quorate
            status says what to do. Check its network for the causes append and read, and otherwise its disk and its
            log.
      - alert: QuorateReplicaStalled
        expr: avg_over_time(quorate_server_stalled[2m]) > 0.25 and ignoring (cause) quorate_server_is_replica == 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: >-
            The read replica {{ $labels.instance }} makes no progress ({{ $labels.cause }}). Check its network for the
            causes append and read, and otherwise its disk and its log.
      - alert: QuorateLeaderSteppedDown
        expr: increase(quorate_server_leader_transfers_total{reason="stall"}[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: >-
            The member {{ $labels.instance }} gave up the leadership because it could not commit. Check its network.
            Large packets from this member may be lost.
      - alert: QuorateFrequentElections
        # A rolling restart can move the leadership once for each voter, and a restarted member counts its first leader.
        expr: >-
          max by (cluster, namespace, job) (
            floor(increase(etcd_server_leader_changes_seen_total[15m])) and quorate_server_is_replica == 0
          ) > 2 + count by (cluster, namespace, job) (last_over_time(quorate_server_is_replica[15m]) == 0)
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: The leader changes again and again. Check the members' disks, CPU and network with quorate status.
      - alert: QuorateQuotaFillingUp
        expr: etcd_mvcc_db_total_size_in_bytes / etcd_server_quota_backend_bytes > 0.8 and quorate_server_is_replica == 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: >-
            The database uses over 80% of its quota, at which writes are rejected.
            Delete keys and compact, or raise it.
      - alert: QuorateAlarm
        expr: >-
          max by (cluster, namespace, job, alarm_type) (
            etcd_debugging_server_alarms and ignoring (alarm_type, server_id) quorate_server_is_replica == 0
          ) == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The cluster has a {{ $labels.alarm_type }} alarm. quorate status says what to do.
      - alert: QuorateOutOfFiles
        expr: quorate_server_out_of_files == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: >-
            The member has reached its limit of open files, and turns new clients away. Find the client that leaks
            connections, or raise the limit.
      - alert: QuorateOtherHistory
        expr: quorate_history_superseded == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: >-
            The member serves no keys, because its directory is from before a restore or a forced start. To choose the
            history to keep, see docs/guides/recover.md#members-of-another-history
  - name: quorate-certificates
    rules:
      - alert: QuorateCertificateExpiring
        # In its last 30 days or, if it is short-lived, in the last fifth of its life. A CA that is only trusted may be
        # unused, so it remains a warning after its expiry.
        expr: >-
          quorate_certificate_expiry_timestamp_seconds - time() < clamp_max(
            (quorate_certificate_expiry_timestamp_seconds - quorate_certificate_start_timestamp_seconds) / 5, 30 * 86400
          ) unless quorate_certificate_expiry_timestamp_seconds{use!="trusted-ca"} < time()
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: >-
            The {{ $labels.use }} certificate {{ $labels.subject }} is due for renewal. Renew the certificate, replace
            the CA, or remove an unused CA from the CA files.
      - alert: QuorateCertificateInvalid
        # A renewed CA may be installed ahead of its time, beside the old one.
        expr: >-
          quorate_certificate_expiry_timestamp_seconds{use!="trusted-ca"} < time()
          or quorate_certificate_start_timestamp_seconds{use!~"ca|trusted-ca"} > time()
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: >-
            The {{ $labels.use }} certificate {{ $labels.subject }} has expired or is not yet valid, so new connections
            fail. Renew it, or check the clocks. Do not restart members before that, because their open connections
            still work.
  - name: quorate-members
    rules:
      - alert: QuorateRefusingWrites
        expr: quorate_memory_refusing_writes == 1 unless quorate_server_is_replica == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Writes are rejected because a member is near its memory limit. Delete keys and compact, or add memory.
      - alert: QuorateMemoryHigh
        expr: quorate_memory_level >= 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: >-
            The member is approaching its memory limit, at which writes are rejected. Check the retention and the number
            of keys, and size the memory for them.
      - alert: QuorateDiskFillingUp
        expr: predict_linear(quorate_disk_free_bytes[1h], 4 * 3600) < 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: >-
            At the rate of the last hour, the member's disk is full within four hours. Find out which files grow. If it
            is the database, `quorate top --sort written` shows who writes.
      - alert: QuorateDiskLow
        expr: quorate_disk_free_bytes < 512 * 1024 * 1024
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: >-
            Less than 512 MiB are free on the member's disk. Delete other files or enlarge the disk, but keep all files
            of the data directory.
      - alert: QuorateEventLoopSlow
        expr: quorate_event_loop_delay_seconds{quantile="0.99"} > 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: >-
            Work waits over 100 ms for the event loop, which can cause elections. The member needs more CPU. If
            expensive requests are the cause, quorate top finds them.
      - alert: QuorateMemberSlow
        # For most of five minutes, so that a short recovery does not restart the wait.
        expr: avg_over_time(quorate_server_slow[5m]) > 0.5
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: >-
            {{ $labels.instance }} is much slower than its peers. Cause: {{ $labels.cause }}.
            Check its {{ if eq $labels.cause "disk" }}disk{{ else }}CPU and memory{{ end }}.
      - alert: QuorateDiskSlow
        # A disk that is much slower than those of the peers has the alert above.
        expr: >-
          avg_over_time(quorate_server_problem{kind="slow_disk"}[5m]) > 0.5
          unless ignoring (kind, cause) avg_over_time(quorate_server_slow{cause="disk"}[5m]) > 0.5
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: >-
            The disk of {{ $labels.instance }} takes over 100 ms for a sync, which delays all writes. Check it for
            throttling and other load, or use a faster one.
      - alert: QuorateUncleanStops
        # The look-back bridges the scrapes that fail while the member is down.
        expr: max_over_time(quorate_server_unclean_stops_recent[10m]) >= 3
        labels: { severity: warning }
        annotations:
          summary: >-
            The member {{ $labels.instance }} was killed or has crashed {{ $value }} times within an hour. Look for the
            OOM killer or a failing liveness probe, and read the log before its last start.
      - alert: QuorateMemberCatchingUp
        expr: avg_over_time(quorate_server_catching_up[10m]) > 0.25
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The member does not keep up with the leader, and is closed to clients. Check its disk, CPU and network.
      - alert: QuorateReplicaLagging
        # The leader reports the lag, so this also fires for a replica that is down while the cluster has writes.
        expr: quorate_replica_lag_entries > 5000
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: >-
            The read replica {{ $labels.name }} is down, cut off or slow. The voters are not affected. Start it or check
            its network. If it is gone for good, remove it.
      - alert: QuorateRetentionNeeded
        expr: quorate_retention_needed == 1 unless quorate_server_is_replica == 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Old revisions are filling the quota. Compact, or set --auto-compaction-retention.
      - alert: QuorateDefragFailed
        expr: increase(quorate_auto_defrag_total{result="failure"}[2h]) > 0
        labels: { severity: warning }
        annotations:
          summary: >-
            An automatic defragmentation failed. The member's log says why. Fix that cause, and the member tries again
            by itself.
  - name: quorate-repair
    rules:
      - alert: QuorateRepaired
        expr: time() - quorate_repair_last_timestamp_seconds < 3600 and quorate_repair_last_timestamp_seconds > 0
        labels: { severity: warning }
        annotations:
          summary: >-
            The member has replaced its damaged data with that of a healthy member. Check its disk for errors. The data
            needs no action.
      - alert: QuorateAuditLogBlocked
        expr: quorate_audit_blocked == 1
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: The member cannot write its audit log, so it refuses changes or loses records. Check that disk or pipe.
      - alert: QuorateRuleFileInvalid
        expr: quorate_limits_file_valid == 0 or quorate_audit_policy_valid == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: The limits file or the audit policy is invalid, so the member cannot start again. quorate top shows the error.
      - alert: QuorateMemberProblem
        # The excluded kinds have alerts of their own.
        expr: quorate_server_problem{kind!~"defrag|limits_file|audit_policy|slow_disk|unclean_stops"} == 1
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: The member has the problem {{ $labels.kind }}. Run quorate status before you restart it.
      - alert: QuorateRepairStuck
        expr: quorate_repair_in_progress == 1
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: The member serves no clients because its repair does not finish. Check its log and its peers.
      - alert: QuorateRepeatedRepairs
        expr: quorate_repairs_recent >= 3
        labels: { severity: critical }
        annotations:
          summary: The member was repaired at least three times in a day. Replace its disk.
  - name: quorate-backup
    rules:
      - alert: QuorateBackupMissing
        expr: absent(quorate_backup_age_seconds)
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: >-
            No backup process reports metrics. Start the backup with --listen-metrics, and check that Prometheus scrapes
            it.
      - alert: QuorateBackupDown
        # One of several backups: its target is down, or its job has no target any more.
        expr: >-
          (
            count by (job) (up == 0 and last_over_time(quorate_backup_age_seconds[1d]))
            or count by (job) (last_over_time(quorate_backup_age_seconds[1d])) unless on (job) quorate_backup_age_seconds
            unless on (job) quorate_backup_standby
          ) and on () quorate_backup_age_seconds
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: >-
            A backup process that reported metrics within the last day no longer does. Start it. If you have retired it,
            this alert ends after a day.
      # These rules use gauges, which need no earlier scrape and no agreement between clocks. With last_over_time they
      # also fire for a process that keeps exiting, and so is scraped only now and then.
      - alert: QuorateBackupBehind
        # A standby has no age, but may have reported one before it began to wait.
        expr: last_over_time(quorate_backup_age_seconds[15m]) > 60 unless min_over_time(quorate_backup_standby[3m]) == 1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: >-
            The newest state that can be restored is more than a minute old. Read the backup's log. Check its login, its
            connection to the cluster, and its disk or bucket.
      - alert: QuorateBackupSnapshotOld
        # The timestamp is for a backup of a release without the age.
        expr: >-
          last_over_time(quorate_backup_snapshot_age_seconds[15m])
          > 2 * last_over_time(quorate_backup_snapshot_interval_seconds[15m])
          or (time() - quorate_backup_last_snapshot_timestamp_seconds > 2 * quorate_backup_snapshot_interval_seconds
          unless quorate_backup_snapshot_age_seconds)
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: >-
            The last full snapshot is older than two intervals. Read the backup's log, and check that there is space for
            a snapshot.
      - alert: QuorateBackupAuthBehind
        expr: last_over_time(quorate_backup_auth_age_seconds[15m]) > 300
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: >-
            A restore may lack changes to users and roles, or have auth disabled. Check that the backup's user has the
            role root, and that snapshots succeed.
      - alert: QuorateBackupFailing
        expr: last_over_time(quorate_backup_failing_tasks[15m]) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: The backup cannot save changes, take a snapshot, read the auth status or remove old files. Its log says why.
      - alert: QuorateBackupGap
        # The counter is for a backup of a release without the gauge.
        expr: quorate_backup_gap_age_seconds < 3600 or increase(quorate_backup_gaps_total[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: >-
            Changes were compacted before they were saved, or were too large to send, so some revisions cannot be
            restored. The backup takes a new snapshot by itself. Make the members' retention longer than the backup's
            outages, and split very large deletions.
      - alert: QuorateBackupFork
        expr: quorate_backup_fork == 1
        labels: { severity: critical }
        annotations:
          summary: The cluster is a copy of the one that the backup belongs to, and is not saved. Give it another location, or use --take-over, which deletes the saved data after the retention.
      - alert: QuorateBackupRefused
        expr: quorate_backup_refused == 1
        labels: { severity: critical }
        annotations:
          summary: >-
            The cluster has started without its data, or is another one, and is not saved. Restore it from the backup,
            or use --take-over, which deletes the saved data after the retention. Before either, check the backup's
            endpoints.
      - alert: QuorateBackupInDoubt
        expr: quorate_backup_in_doubt == 1
        labels: { severity: critical }
        annotations:
          summary: Several clusters have written to the backup. Nothing is deleted, and --restore-from would wait. Its log says how to choose.
      - alert: QuorateBackupFilesLost
        expr: quorate_backup_missing_revisions > 0 or quorate_backup_damaged_files > 0
        labels: { severity: warning }
        annotations:
          summary: >-
            Files of the backup are missing or damaged. `quorate backup verify` names them. Check the disk, or the
            bucket's lifecycle rules.
      - alert: QuorateBackupVerifyFailed
        expr: last_over_time(quorate_backup_verify_success[15m]) == 0
        labels: { severity: critical }
        annotations:
          summary: The last scheduled test restore of the backup failed. Its log says why, and `quorate backup verify` repeats the test.
      - alert: QuorateBackupVerifyOverdue
        # Two default intervals; raise both limits for a longer one. The second part is for a process that has been
        # restarted, and has no timestamp until a test passes.
        expr: >-
          time() - quorate_backup_last_verified_timestamp_seconds > 2 * 86400
          or (
            time() - max by (job) (last_over_time(quorate_backup_last_verified_timestamp_seconds[7d])) > 2 * 86400
            unless on (job) quorate_backup_last_verified_timestamp_seconds
          ) and on (job) quorate_backup_age_seconds
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: >-
            No test restore of the backup has passed for two days. Read the backup's log. If you have raised
            --verify-interval, raise the two limits in this rule too.
