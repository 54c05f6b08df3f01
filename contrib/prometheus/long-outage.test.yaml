# For `promtool test rules`. This case has its own file, because it is slow to evaluate every minute of it.
rule_files: [alerts.yaml]
evaluation_interval: 1h
tests:
  - name: all members are down for longer than the look-back
    interval: 1h
    input_series:
      - { series: 'up{job="db", instance="m1"}', values: 1 0x72 }
      - { series: 'quorate_server_is_replica{job="db", instance="m1"}', values: 0 stale }
      - { series: 'etcd_server_has_leader{job="db", instance="m1"}', values: 1 stale }
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing", alertname!="QuorateBackupMissing"})
        eval_time: 3d
        exp_samples:
          - { labels: '{alertname="QuorateMemberDown", instance="m1"}', value: 1 }
          - { labels: '{alertname="QuorateNoLeader"}', value: 1 }
