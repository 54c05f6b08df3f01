# For `promtool test rules`: in each state of a cluster, exactly these alerts fire.
rule_files: [alerts.yaml]
tests:
  - name: healthy clusters of one and two voters, beside a broken etcd
    interval: 1m
    input_series:
      - { series: 'quorate_server_is_replica{job="one", instance="only"}', values: 0x30 }
      - { series: 'etcd_server_has_leader{job="one", instance="only"}', values: 1x30 }
      - { series: 'quorate_server_is_replica{job="db", instance="m1"}', values: 0x30 }
      - { series: 'etcd_server_has_leader{job="db", instance="m1"}', values: 1x30 }
      - { series: 'quorate_server_is_replica{job="db", instance="m2"}', values: 0x30 }
      - { series: 'etcd_server_has_leader{job="db", instance="m2"}', values: 1x9 0 1x20 }
      - { series: 'quorate_server_is_replica{job="db", instance="r1"}', values: 1x30 }
      - { series: 'etcd_server_has_leader{job="db", instance="r1"}', values: 1x30 }
      - { series: 'etcd_mvcc_db_total_size_in_bytes{job="db", instance="r1"}', values: 81x30 }
      - { series: 'etcd_server_quota_backend_bytes{job="db", instance="r1"}', values: -1x30 }
      - { series: 'up{job="db", instance="m1"}', values: 1x30 }
      - { series: 'etcd_network_active_peers{job="db", instance="m1", Local="a", Remote="b"}', values: 1x30 }
      - { series: 'quorate_server_stalled{job="db", instance="m1", cause="commit"}', values: 0x30 }
      - { series: 'up{job="etcd", instance="e1"}', values: 1 0x30 }
      - { series: 'etcd_server_has_leader{job="etcd", instance="e2"}', values: 0x30 }
      - { series: 'etcd_debugging_server_alarms{job="etcd", instance="e2", alarm_type="NOSPACE"}', values: 1x30 }
      - { series: 'etcd_mvcc_db_total_size_in_bytes{job="etcd", instance="e2"}', values: 81x30 }
      - { series: 'etcd_server_quota_backend_bytes{job="etcd", instance="e2"}', values: 100x30 }
    promql_expr_test:
      - expr: &firing count by (alertname, instance) (ALERTS{alertstate="firing", alertname!="QuorateBackupMissing"})
        eval_time: 11m
        exp_samples: []
      - expr: *firing
        eval_time: 30m
        exp_samples: []
  - name: a voter and a replica are down
    interval: 1m
    input_series:
      - { series: 'quorate_server_is_replica{job="db", instance="m1"}', values: 0x30 }
      - { series: 'etcd_server_has_leader{job="db", instance="m1"}', values: 1x30 }
      - { series: 'up{job="db", instance="m2"}', values: 1 0x30 }
      - { series: 'quorate_server_is_replica{job="db", instance="m2"}', values: 0 stale }
      - { series: 'etcd_server_has_leader{job="db", instance="m2"}', values: 1 stale }
      - { series: 'up{job="db", instance="r1"}', values: 1 0x30 }
      - { series: 'quorate_server_is_replica{job="db", instance="r1"}', values: 1 stale }
      - { series: 'etcd_server_has_leader{job="db", instance="r1"}', values: 1 stale }
      - { series: 'etcd_network_active_peers{job="db", instance="m1", Local="a", Remote="b"}', values: 0x30 }
    promql_expr_test:
      - expr: *firing
        eval_time: 3m
        exp_samples: []
      - expr: *firing
        eval_time: 4m
        exp_samples:
          - { labels: '{alertname="QuorateMemberDown", instance="m2"}', value: 1 }
      - expr: *firing
        eval_time: 15m
        exp_samples:
          - { labels: '{alertname="QuorateMemberDown", instance="m2"}', value: 1 }
          - { labels: '{alertname="QuorateReplicaDown", instance="r1"}', value: 1 }
  - name: no member has ever responded
    interval: 1m
    input_series:
      - { series: 'up{job="quorate", instance="m1"}', values: 0x30 }
      - { series: 'up{job="quorate-replica", instance="r1"}', values: 0x30 }
      - { series: 'up{job="quorate-backup", instance="b"}', values: 0x30 }
    promql_expr_test:
      - expr: *firing
        eval_time: 15m
        exp_samples:
          - { labels: '{alertname="QuorateMemberDown", instance="m1"}', value: 1 }
          - { labels: '{alertname="QuorateReplicaDown", instance="r1"}', value: 1 }
          - { labels: '{alertname="QuorateNoLeader"}', value: 1 }
  - name: all voters have left service discovery, and neither a replica nor etcd hides that
    interval: 1m
    input_series:
      - { series: 'quorate_server_is_replica{job="db", instance="m1"}', values: 0 stale }
      - { series: 'etcd_server_has_leader{job="db", instance="m1"}', values: 1 stale }
      - { series: 'etcd_server_has_leader{job="etcd", instance="e1"}', values: 1x30 }
      - { series: 'quorate_server_is_replica{job="db", instance="r1"}', values: 1x30 }
      - { series: 'etcd_server_has_leader{job="db", instance="r1"}', values: 1x30 }
    promql_expr_test:
      - expr: *firing
        eval_time: 1m
        exp_samples: []
      - expr: *firing
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="QuorateNoLeader"}', value: 1 }
  - name: a dead member was removed from the targets
    interval: 1m
    input_series:
      - { series: 'quorate_server_is_replica{job="db", instance="m1"}', values: 0x30 }
      - { series: 'etcd_server_has_leader{job="db", instance="m1"}', values: 1x30 }
      - { series: 'up{job="db", instance="m2"}', values: 1 0x5 stale }
      - { series: 'quorate_server_is_replica{job="db", instance="m2"}', values: 0 stale }
      - { series: 'etcd_server_has_leader{job="db", instance="m2"}', values: 1 stale }
    promql_expr_test:
      - expr: *firing
        eval_time: 5m
        exp_samples:
          - { labels: '{alertname="QuorateMemberDown", instance="m2"}', value: 1 }
      - expr: *firing
        eval_time: 8m
        exp_samples: []
  - name: a voter and a replica are cut off, and then the quorum is lost
    interval: 1m
    input_series:
      - { series: 'quorate_server_is_replica{job="db", instance="m1"}', values: 0x30 }
      - { series: 'etcd_server_has_leader{job="db", instance="m1"}', values: 1x15 0x15 }
      - { series: 'quorate_server_is_replica{job="db", instance="m2"}', values: 0x30 }
      - { series: 'etcd_server_has_leader{job="db", instance="m2"}', values: 0x30 }
      - { series: 'quorate_server_is_replica{job="db", instance="r1"}', values: 1x30 }
      - { series: 'etcd_server_has_leader{job="db", instance="r1"}', values: 0x30 }
    promql_expr_test:
      - expr: *firing
        eval_time: 2m
        exp_samples: []
      - expr: *firing
        eval_time: 15m
        exp_samples:
          - { labels: '{alertname="QuorateMemberCutOff", instance="m2"}', value: 1 }
          - { labels: '{alertname="QuorateReplicaDown", instance="r1"}', value: 1 }
      - expr: *firing
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="QuorateNoLeader"}', value: 1 }
          - { labels: '{alertname="QuorateReplicaDown", instance="r1"}', value: 1 }
  - name: a member that is no target is unreachable, after a replica
    interval: 1m
    input_series:
      - { series: 'quorate_server_is_replica{job="db", instance="m1"}', values: 0x30 }
      - { series: 'etcd_server_has_leader{job="db", instance="m1"}', values: 1x30 }
      - { series: 'etcd_network_active_peers{job="db", instance="m1", Local="a", Remote="b"}', values: 1x9 0x20 }
      - { series: 'etcd_network_active_peers{job="db", instance="m1", Local="a", Remote="c"}', values: 0x30 }
      - { series: 'quorate_replica_known{job="db", instance="m1", replica_id="c"}', values: 1x30 }
    promql_expr_test:
      - expr: *firing
        eval_time: 19m
        exp_samples: []
      - expr: *firing
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="QuoratePeerUnreachable"}', value: 1 }
  - name: one leader after another cannot commit
    interval: 1m
    input_series:
      - { series: 'quorate_server_stalled{job="db", instance="m1", cause="commit"}', values: 0 1 0 0 1 0 0x9 }
      - { series: 'quorate_server_stalled{job="db", instance="m2", cause="commit"}', values: 0 0 1 0 0 1 0x9 }
      - { series: 'quorate_server_leader_transfers_total{job="db", instance="m1", reason="stall"}', values: 0x4 1x10 }
      - { series: 'quorate_server_is_replica{job="db", instance="m1"}', values: 0x30 }
      - { series: 'etcd_server_has_leader{job="db", instance="m1"}', values: 1x30 }
    promql_expr_test:
      - expr: *firing
        eval_time: 2m
        exp_samples: []
      - expr: *firing
        eval_time: 4m
        exp_samples:
          - { labels: '{alertname="QuorateCommitsStalled"}', value: 1 }
      - expr: *firing
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="QuorateLeaderSteppedDown", instance="m1"}', value: 1 }
  - name: a voter and a replica make no progress
    interval: 1m
    input_series:
      - { series: 'quorate_server_is_replica{job="db", instance="m1"}', values: 0x30 }
      - { series: 'etcd_server_has_leader{job="db", instance="m1"}', values: 1x30 }
      - { series: 'quorate_server_is_replica{job="db", instance="r1"}', values: 1x30 }
      - { series: 'etcd_server_has_leader{job="db", instance="r1"}', values: 1x30 }
      - { series: 'quorate_server_stalled{job="db", instance="m1", cause="read"}', values: 1x30 }
      - { series: 'quorate_server_stalled{job="db", instance="r1", cause="append"}', values: 1x30 }
    promql_expr_test:
      - expr: *firing
        eval_time: 1m
        exp_samples: []
      - expr: *firing
        eval_time: 3m
        exp_samples:
          - { labels: '{alertname="QuorateMemberStalled", instance="m1"}', value: 1 }
      - expr: *firing
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="QuorateMemberStalled", instance="m1"}', value: 1 }
          - { labels: '{alertname="QuorateReplicaStalled", instance="r1"}', value: 1 }
  - name: a stall is seen in one scrape only
    interval: 1m
    input_series:
      - { series: 'quorate_server_is_replica{job="db", instance="m1"}', values: 0x30 }
      - { series: 'etcd_server_has_leader{job="db", instance="m1"}', values: 1x30 }
      - { series: 'quorate_server_stalled{job="db", instance="m1", cause="read"}', values: 0x4 1 0x9 }
      - { series: 'quorate_server_stalled{job="db", instance="m1", cause="commit"}', values: 0x4 1 0x9 }
    promql_expr_test:
      - expr: *firing
        eval_time: 7m
        exp_samples: []
      - expr: *firing
        eval_time: 8m
        exp_samples: []
  - name: the quota fills up
    interval: 1m
    input_series:
      - { series: 'quorate_server_is_replica{job="db", instance="m1"}', values: 0x30 }
      - { series: 'etcd_server_has_leader{job="db", instance="m1"}', values: 1x30 }
      - { series: 'etcd_mvcc_db_total_size_in_bytes{job="db", instance="m1"}', values: 81x30 }
      - { series: 'etcd_server_quota_backend_bytes{job="db", instance="m1"}', values: 100x30 }
      - {
          series: 'etcd_debugging_server_alarms{job="db", instance="m1", alarm_type="NOSPACE", server_id="a"}',
          values: _x15 1x15,
        }
    promql_expr_test:
      - expr: *firing
        eval_time: 9m
        exp_samples: []
      - expr: *firing
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="QuorateQuotaFillingUp", instance="m1"}', value: 1 }
          - { labels: '{alertname="QuorateAlarm"}', value: 1 }
  - name: data is corrupt, or of another history
    interval: 1m
    input_series:
      - { series: 'quorate_server_is_replica{job="db", instance="m1"}', values: 0x30 }
      - { series: 'etcd_server_has_leader{job="db", instance="m1"}', values: 1x30 }
      - {
          series: 'etcd_debugging_server_alarms{job="db", instance="m1", alarm_type="CORRUPT", server_id="a"}',
          values: 1x30,
        }
      - { series: 'quorate_history_superseded{job="db", instance="m2"}', values: 1x30 }
    promql_expr_test:
      - expr: *firing
        eval_time: 1m
        exp_samples:
          - { labels: '{alertname="QuorateAlarm"}', value: 1 }
          - { labels: '{alertname="QuorateOtherHistory", instance="m2"}', value: 1 }
  - name: a member runs out of open files
    interval: 1m
    input_series:
      - { series: 'quorate_server_out_of_files{job="db", instance="m1"}', values: 0x5 }
      - { series: 'quorate_server_out_of_files{job="db", instance="m2"}', values: 1x5 }
    promql_expr_test:
      - expr: *firing
        eval_time: 2m
        exp_samples:
          - { labels: '{alertname="QuorateOutOfFiles", instance="m2"}', value: 1 }
  - name: a certificate for an hour expires
    interval: 1m
    input_series:
      - { series: 'quorate_certificate_start_timestamp_seconds{job="db", instance="m1", use="peer"}', values: 0x70 }
      - { series: 'quorate_certificate_expiry_timestamp_seconds{job="db", instance="m1", use="peer"}', values: 3600x70 }
    promql_expr_test:
      - expr: *firing
        eval_time: 50m
        exp_samples: []
      - expr: *firing
        eval_time: 55m
        exp_samples:
          - { labels: '{alertname="QuorateCertificateExpiring", instance="m1"}', value: 1 }
      - expr: *firing
        eval_time: 62m
        exp_samples:
          - { labels: '{alertname="QuorateCertificateInvalid", instance="m1"}', value: 1 }
  - name: a CA for years enters its last 30 days
    interval: 1m
    input_series:
      - { series: 'quorate_certificate_start_timestamp_seconds{job="db", instance="m1", use="ca"}', values: -1e8x70 }
      - {
          series: 'quorate_certificate_expiry_timestamp_seconds{job="db", instance="m1", use="ca"}',
          values: 2592600x70,
        }
    promql_expr_test:
      - expr: *firing
        eval_time: 14m
        exp_samples: []
      - expr: *firing
        eval_time: 16m
        exp_samples:
          - { labels: '{alertname="QuorateCertificateExpiring", instance="m1"}', value: 1 }
  - name: certificates are not yet valid, and a CA that is only trusted has expired
    interval: 1m
    input_series:
      - {
          series: 'quorate_certificate_start_timestamp_seconds{job="db", instance="m1", use="server"}',
          values: 9000x70,
        }
      - {
          series: 'quorate_certificate_expiry_timestamp_seconds{job="db", instance="m1", use="server"}',
          values: 1e8x70,
        }
      - { series: 'quorate_certificate_start_timestamp_seconds{job="db", instance="m2", use="ca"}', values: 9000x70 }
      - { series: 'quorate_certificate_expiry_timestamp_seconds{job="db", instance="m2", use="ca"}', values: 1e8x70 }
      - {
          series: 'quorate_certificate_start_timestamp_seconds{job="db", instance="m3", use="trusted-ca"}',
          values: -9000x70,
        }
      - {
          series: 'quorate_certificate_expiry_timestamp_seconds{job="db", instance="m3", use="trusted-ca"}',
          values: -1x70,
        }
    promql_expr_test:
      - expr: *firing
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="QuorateCertificateInvalid", instance="m1"}', value: 1 }
          - { labels: '{alertname="QuorateCertificateExpiring", instance="m3"}', value: 1 }
  - name: a slow disk, one that is also slower than its peers, and one that was slow for two minutes
    interval: 1m
    input_series:
      - { series: 'quorate_server_problem{job="db", instance="m1", kind="slow_disk"}', values: 0x4 1x20 }
      - { series: 'quorate_server_problem{job="db", instance="m2", kind="slow_disk"}', values: 0x4 1x20 }
      - { series: 'quorate_server_slow{job="db", instance="m2", cause="disk"}', values: 0x4 1x20 }
      - { series: 'quorate_server_problem{job="db", instance="m3", kind="slow_disk"}', values: 0x11 1x1 0x10 }
    promql_expr_test:
      - expr: *firing
        eval_time: 14m
        exp_samples:
          - { labels: '{alertname="QuorateDiskSlow", instance="m1"}', value: 1 }
          - { labels: '{alertname="QuorateMemberSlow", instance="m2"}', value: 1 }
  - name: a member that is killed again and again, and misses most scrapes
    interval: 1m
    input_series:
      - { series: 'quorate_server_unclean_stops_recent{job="db", instance="m1"}', values: 2 stale _x2 3 stale }
      - { series: 'quorate_server_unclean_stops_recent{job="db", instance="m2"}', values: 1x9 }
    promql_expr_test:
      - expr: *firing
        eval_time: 3m
        exp_samples: []
      - expr: *firing
        eval_time: 9m
        exp_samples:
          - { labels: '{alertname="QuorateUncleanStops", instance="m1"}', value: 1 }
  - name: a rolling restart that moves the leadership three times, and later repeated elections
    interval: 1m
    input_series:
      - { series: 'quorate_server_is_replica{job="db", instance="m1"}', values: 0x50 }
      - { series: 'quorate_server_is_replica{job="db", instance="m2"}', values: 0x50 }
      - { series: 'quorate_server_is_replica{job="db", instance="m3"}', values: 0x50 }
      - { series: 'etcd_server_has_leader{job="db", instance="m1"}', values: 1x50 }
      - { series: 'etcd_server_leader_changes_seen_total{job="db", instance="m3"}', values: 9x15 10 11 12 1x19 2+1x11 }
      - { series: 'etcd_server_leader_changes_seen_total{job="etcd", instance="e1"}', values: 0+2x50 }
    promql_expr_test:
      - expr: *firing
        eval_time: 25m
        exp_samples: []
      - expr: *firing
        eval_time: 49m
        exp_samples:
          - { labels: '{alertname="QuorateFrequentElections"}', value: 1 }
