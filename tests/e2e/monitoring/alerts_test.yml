# Input for `promtool test rules`: checks when each alert fires.
rule_files: [../../../deploy/monitoring/prometheus/alerts.yml]
evaluation_interval: 5s

tests:
  - name: a broker is down for 20 s
    interval: 5s
    input_series:
      - {series: 'up{job="kafka", instance="kafka1:9644"}', values: "1 0 0 0 0 1"}
      - {series: 'up{job="something else"}', values: "0x5"}
      - {series: 'garam_broker_ready{instance="kafka1:9644"}', values: "1 _ _ _ stale 0 0 0 1"}
      - {series: 'garam_under_replicated_partitions{instance="kafka2:9644"}', values: "0 2 2 2 2 2 2 0"}
      - {series: 'garam_leaderless_partitions{instance="kafka2:9644"}', values: "0 2 0 0 0 0 0 0"}
    promql_expr_test:
      - {expr: &firing 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 10s}
      - expr: *firing
        eval_time: 15s
        exp_samples: &away [{labels: '{alertname="BrokerAway"}', value: 1},
                            {labels: '{alertname="PartitionLacksReplicas"}', value: 1}]
      - {expr: *firing, eval_time: 20s, exp_samples: *away}
      - {expr: *firing, eval_time: 25s, exp_samples: [{labels: '{alertname="PartitionLacksReplicas"}', value: 1}]}
      - {expr: *firing, eval_time: 35s, exp_samples: [{labels: '{alertname="BrokerNotReady"}', value: 1}]}
      - {expr: *firing, eval_time: 40s}

  - name: a partition stays without a leader
    interval: 5s
    input_series:
      - {series: 'garam_leaderless_partitions{instance="kafka2:9644"}', values: "0 2 2 0"}
    alert_rule_test:
      - {alertname: PartitionWithoutLeader, eval_time: 5s}
      - alertname: PartitionWithoutLeader
        eval_time: 10s
        exp_alerts:
          - exp_annotations:
              summary: "2 partitions have no leader: clients cannot produce to them."
              docs: docs/monitoring.md#partitionwithoutleader
      - {alertname: PartitionWithoutLeader, eval_time: 15s}

  - name: the last broker serves reads
    interval: 5s
    input_series:
      - {series: 'garam_read_only_partitions{instance="kafka1:9644"}', values: "0 3 3 0"}
    promql_expr_test:
      - {expr: *firing, eval_time: 5s}
      - {expr: *firing, eval_time: 10s, exp_samples: [{labels: '{alertname="PartitionReadOnly"}', value: 1}]}
      - {expr: *firing, eval_time: 15s}

  - name: one group falls behind for a minute and catches up, another has a constant lag
    interval: 5s
    input_series:
      - {series: 'garam_group_lag_seconds{group="slow", topic="orders", partition="0"}', values: "0+5x12 55-5x11"}
      - {series: 'garam_group_lag_seconds{group="steady", topic="orders", partition="0"}', values: "60x24"}
    promql_expr_test:
      - {expr: &groups 'count by (alertname, group, topic) (ALERTS{alertstate="firing"})', eval_time: 45s}
      - expr: *groups
        eval_time: 50s
        exp_samples: [{labels: '{alertname="GroupFallsBehind", group="slow", topic="orders"}', value: 1}]
      - {expr: *groups, eval_time: 100s}

  - name: one group rebalances every ten seconds, another every minute
    interval: 10s
    input_series:
      - {series: 'garam_group_rebalances_total{group="restless"}', values: "0+1x30"}
      - {series: 'garam_group_rebalances_total{group="normal"}', values: "0 0 0 0 0 0 1 1 1 1 1 1 2 2 2 2 2 2 3 3 3 3 3 3 4"}
    promql_expr_test:
      - {expr: *groups, eval_time: 60s}
      - expr: *groups
        eval_time: 4m
        exp_samples: [{labels: '{alertname="GroupKeepsRebalancing", group="restless"}', value: 1}]

  - name: the dead letters of one share group wait for a minute, another group rejects records all the time
    interval: 5s
    input_series:
      - {series: 'garam_share_group_archiving_records{group="stuck", topic="jobs", partition="0"}', values: "0 2x12 0x5"}
      - {series: 'garam_share_group_start_offset{group="stuck", topic="jobs", partition="0"}', values: "7x13 9x5"}
      - {series: 'garam_share_group_archiving_records{group="busy", topic="jobs", partition="0"}', values: "3x20"}
      - {series: 'garam_share_group_start_offset{group="busy", topic="jobs", partition="0"}', values: "0+100x20"}
    promql_expr_test:
      - {expr: *groups, eval_time: 30s}
      - expr: *groups
        eval_time: 60s
        exp_samples: [{labels: '{alertname="DeadLettersWait", group="stuck", topic="jobs"}', value: 1}]
      - {expr: *groups, eval_time: 75s}

  - name: a transaction is open for three minutes, and others end in time
    interval: 30s
    input_series:
      - {series: 'garam_transactions_oldest_seconds{instance="kafka1:9644"}', values: "0+30x6 0"}
      - {series: 'garam_transactions_oldest_seconds{instance="kafka2:9644"}', values: "0 30 60 30 60 0 60 0"}
    promql_expr_test:
      - {expr: *firing, eval_time: 2m}
      - {expr: *firing, eval_time: 150s, exp_samples: [{labels: '{alertname="TransactionStaysOpen"}', value: 1}]}
      - {expr: *firing, eval_time: 210s}

  - name: a disk fills up and slows down
    interval: 5s
    input_series:
      - {series: 'garam_disk_free_bytes{instance="kafka1:9644", path="/data"}', values: "20 11 9 9 9 20"}
      - {series: 'garam_disk_total_bytes{instance="kafka1:9644", path="/data"}', values: "100x20"}
      - {series: 'garam_log_fsync_duration_seconds_sum{instance="kafka1:9644"}', values: "0+0.1x6 10+10x14"}
      - {series: 'garam_log_fsync_duration_seconds_count{instance="kafka1:9644"}', values: "0+10x20"}
    promql_expr_test:
      - {expr: *firing, eval_time: 15s}
      - {expr: *firing, eval_time: 20s, exp_samples: [{labels: '{alertname="DiskNearlyFull"}', value: 1}]}
      - {expr: *firing, eval_time: 25s}
      - {expr: *firing, eval_time: 90s, exp_samples: [{labels: '{alertname="DiskSlow"}', value: 1}]}

  - name: a disk hangs, and later a link fails
    interval: 5s
    input_series:
      - {series: 'garam_disk_degraded{instance="kafka1:9644", path="/data", cause="hung"}', values: "0 1+0x3 0+0x6"}
      - {series: 'garam_network_degraded{instance="kafka1:9644"}', values: "0+0x5 1+0x5"}
      - {series: 'garam_broker_ready{instance="kafka1:9644"}', values: "1 0+0x3 1+0x6"}
    promql_expr_test:
      - {expr: *firing, eval_time: 10s}
      - {expr: *firing, eval_time: 20s, exp_samples: [{labels: '{alertname="DiskDegraded"}', value: 1}]}
      - {expr: *firing, eval_time: 45s, exp_samples: [{labels: '{alertname="NetworkDegraded"}', value: 1}]}

  - name: one listener has a failed login every ten seconds, another only two
    interval: 10s
    input_series:
      - {series: 'garam_logins_total{instance="kafka1:9644", listener="OUT", result="failure"}', values: "0+1x30"}
      - {series: 'garam_logins_total{instance="kafka1:9644", listener="IN", result="failure"}', values: "0 1 2+0x28"}
      - {series: 'garam_logins_total{instance="kafka1:9644", listener="IN", result="success"}', values: "0+50x30"}
      - {series: 'garam_access_denials_total{instance="kafka1:9644", resource_type="TOPIC"}', values: "0+1x30"}
    promql_expr_test:
      - {expr: &listeners 'count by (alertname, listener) (ALERTS{alertstate="firing"})', eval_time: 60s}
      - expr: *listeners
        eval_time: 4m
        exp_samples: [{labels: '{alertname="LoginsFail", listener="OUT"}', value: 1},
                      {labels: '{alertname="AccessIsDenied"}', value: 1}]

  - name: a certificate enters its last 14 days after a minute, and only the second replacement is valid
    interval: 30s
    input_series:
      - series: 'garam_certificate_expiry_timestamp_seconds{instance="kafka1:9644", listener="OUT", kind="own"}'
        values: "1209660+0x5 9000000+0x40"
      - {series: 'garam_security_reload_failures_total{instance="kafka1:9644"}', values: "0 0 0 0 1+0x42"}
    promql_expr_test:
      - {expr: *firing, eval_time: 30s}
      - {expr: *firing, eval_time: 90s, exp_samples: [{labels: '{alertname="CertificateExpires"}', value: 1}]}
      - {expr: *firing, eval_time: 4m, exp_samples: [{labels: '{alertname="SecurityReloadFails"}', value: 1}]}
      - {expr: *firing, eval_time: 20m}

  - name: a revocation list enters its last 6 hours after a minute, and is replaced
    interval: 30s
    input_series:
      - series: 'garam_revocation_list_expiry_timestamp_seconds{instance="kafka1:9644", listener="OUT"}'
        values: "21660+0x5 90000+0x5"
    promql_expr_test:
      - {expr: *firing, eval_time: 30s}
      - {expr: *firing, eval_time: 90s, exp_samples: [{labels: '{alertname="RevocationListExpires"}', value: 1}]}
      - {expr: *firing, eval_time: 4m}

  - name: an outage hides the lag of a group, and another group was deleted before
    interval: 5s
    input_series:
      - {series: 'garam_group_lag_seconds{group="hidden", topic="t"}', values: "60+5x11 stale _x47 360 365 0"}
      - {series: 'garam_share_group_archiving_records{group="hidden", topic="t"}', values: "1x11 stale _x47 1 1 0"}
      - {series: 'garam_share_group_start_offset{group="hidden", topic="t"}', values: "7x11 stale _x47 7 7 8"}
      - {series: 'garam_group_lag_seconds{group="deleted", topic="t"}', values: "60+5x4 stale"}
      - {series: garam_leaderless_partitions, values: "0x11 50x46 0x5"}
    alert_rule_test:
      - alertname: GroupFallsBehind
        eval_time: 4m
        exp_alerts:
          - exp_labels: {group: hidden, topic: t}
            exp_annotations:
              summary: "Group hidden is falling behind on t: its lag is unknown during the outage."
              docs: docs/monitoring.md#groupfallsbehind
    promql_expr_test:
      - expr: &hidden 'count(ALERTS{alertstate="firing", group="hidden"})'
        eval_time: 305s
        exp_samples: [{labels: '{}', value: 2}]
      - {expr: *hidden, eval_time: 310s}

  - name: the series of two alerts move to another broker without an outage, and later the group is deleted
    interval: 5s
    input_series:
      - {series: 'garam_group_lag_seconds{instance="1", group="hidden", topic="t"}', values: "60+5x11 stale"}
      - {series: 'garam_group_lag_seconds{instance="2", group="hidden", topic="t"}', values: "_x14 130+5x9 stale"}
      - {series: 'garam_share_group_archiving_records{instance="1", group="hidden", topic="t"}', values: "1x11 stale"}
      - {series: 'garam_share_group_start_offset{instance="1", group="hidden", topic="t"}', values: "7x11 stale"}
      - {series: 'garam_share_group_archiving_records{instance="2", group="hidden", topic="t"}', values: "_x14 1x9 stale"}
      - {series: 'garam_share_group_start_offset{instance="2", group="hidden", topic="t"}', values: "_x14 7x9 stale"}
    promql_expr_test:
      - {expr: *hidden, eval_time: 65s, exp_samples: [{labels: '{}', value: 2}]}
      - {expr: *hidden, eval_time: 80s, exp_samples: [{labels: '{}', value: 2}]}
      - {expr: *hidden, eval_time: 150s}

  - name: hung disks stop the growth of a partition without a commit
    interval: 5s
    input_series:
      - {series: 'garam_group_lag_seconds{group="hidden", topic="t", partition="0"}', values: "600+5x48"}
      - {series: 'garam_group_lag_records{group="hidden", topic="t", partition="0"}', values: "9+1x12 21x35"}
      - {series: 'garam_group_lag_uncommitted{group="hidden", topic="t", partition="0"}', values: "1x48"}
      - {series: 'kafka_cluster_partition_underminisr{topic="t", partition="0"}', values: "0x48"}
      - {series: 'garam_disk_degraded{cause="hung"}', values: "0x12 1x35"}
    promql_expr_test:
      - {expr: *hidden, eval_time: 4m, exp_samples: [{labels: '{}', value: 1}]}

  - name: a group has not committed in an idle topic and in a growing one
    interval: 5s
    input_series:
      - {series: 'garam_group_lag_seconds{group="g", topic="idle", partition="0"}', values: "600+5x12"}
      - {series: 'garam_group_lag_records{group="g", topic="idle", partition="0"}', values: "9x12"}
      - {series: 'garam_group_lag_uncommitted{group="g", topic="idle", partition="0"}', values: "1x12"}
      - {series: 'garam_group_lag_seconds{group="g", topic="growing", partition="0"}', values: "600+5x12"}
      - {series: 'garam_group_lag_records{group="g", topic="growing", partition="0"}', values: "9+1x12"}
      - {series: 'garam_group_lag_uncommitted{group="g", topic="growing", partition="0"}', values: "1x12"}
    promql_expr_test:
      - expr: *groups
        eval_time: 1m
        exp_samples: [{labels: '{alertname="GroupFallsBehind", group="g", topic="growing"}', value: 1}]

  - name: an outage stops the growth of a partition without a commit, until the group commits
    interval: 5s
    input_series:
      - {series: 'garam_group_lag_seconds{group="g", topic="t", partition="0"}', values: "600+5x48 0"}
      - {series: 'garam_group_lag_records{group="g", topic="t", partition="0"}', values: "9+1x12 21x35 0"}
      - {series: 'garam_group_lag_uncommitted{group="g", topic="t", partition="0"}', values: "1x48 stale"}
      - {series: 'kafka_cluster_partition_underminisr{topic="t", partition="0"}', values: "0x12 1x33 0x2"}
    promql_expr_test:
      - expr: *groups
        eval_time: 4m
        exp_samples: [{labels: '{alertname="GroupFallsBehind", group="g", topic="t"}', value: 1}]
      - {expr: *groups, eval_time: 245s}

  - name: the lagging partition goes offline, and the new coordinator reports only the other one
    interval: 5s
    input_series:
      - {series: 'garam_group_lag_seconds{instance="1", group="g", topic="t", partition="0"}', values: "100+5x24 stale"}
      - {series: 'garam_group_lag_seconds{instance="1", group="g", topic="t", partition="1"}', values: "0x24 stale"}
      - {series: 'garam_group_lag_seconds{instance="2", group="g", topic="t", partition="0"}', values: "_x60 0x4"}
      - {series: 'garam_group_lag_seconds{instance="2", group="g", topic="t", partition="1"}', values: "_x25 0x40"}
      - {series: 'kafka_cluster_partition_underminisr{topic="t", partition="0"}', values: "0x24 1x34 0x4"}
      - {series: 'kafka_cluster_partition_underminisr{topic="t", partition="1"}', values: "0x65"}
      - {series: garam_leaderless_partitions, values: "0x24 1x34 0x4"}
    promql_expr_test:
      - expr: &behind 'count(ALERTS{alertname="GroupFallsBehind", alertstate="firing"})'
        eval_time: 4m
        exp_samples: [{labels: '{}', value: 1}]
      - {expr: *behind, eval_time: 315s}

  - name: a hung disk hides the time lag of a partition that keeps its leader
    interval: 5s
    input_series:
      - {series: 'garam_group_lag_seconds{group="g", topic="one", partition="0"}', values: "100+5x24 stale"}
      - {series: 'garam_group_lag_seconds{group="g", topic="two", partition="0"}', values: "100+5x24 stale"}
      - {series: 'garam_group_lag_seconds{group="g", topic="two", partition="1"}', values: "0x50"}
      - {series: 'kafka_cluster_partition_underminisr{topic="two", partition="0"}', values: "0x50"}
      - {series: 'kafka_cluster_partition_underminisr{topic="two", partition="1"}', values: "0x50"}
      - {series: 'garam_disk_degraded{cause="hung"}', values: "0x24 1x26"}
    promql_expr_test:
      - {expr: *behind, eval_time: 4m, exp_samples: [{labels: '{}', value: 2}]}

  - name: a missing object hides the time lag of one partition, until the group skips it
    interval: 5s
    input_series:
      - {series: 'garam_group_lag_seconds{group="g", topic="t", partition="0"}', values: "100+5x24 stale _x34 0x9"}
      - {series: 'garam_group_lag_records{group="g", topic="t", partition="0"}', values: "9x59 0x9"}
      - {series: 'garam_group_lag_seconds{group="g", topic="t", partition="1"}', values: "0x69"}
      - {series: 'garam_remote_failing_operations{topic="t"}', values: "0x24 1x44"}
    promql_expr_test:
      - {expr: *behind, eval_time: 4m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: *behind, eval_time: 315s}

  - name: the store fails, and the new leader's first attempt takes 40 s; another topic has one failed attempt
    interval: 5s
    input_series:
      - {series: 'garam_remote_failing_operations{instance="1", topic="t"}', values: "0 1x11 stale"}
      - {series: 'garam_remote_failing_operations{instance="2", topic="t"}', values: "0x20 1x9 0x30"}
      - {series: 'garam_remote_failing_operations{instance="2", topic="brief"}', values: "0 1 1 0x58"}
      - {series: 'up{job="kafka", instance="1"}', values: "1x12 0x48"}
    promql_expr_test:
      - {expr: &remote 'count by (topic) (ALERTS{alertname="RemoteOperationsFail", alertstate="firing"})', eval_time: 30s}
      - {expr: *remote, eval_time: 40s, exp_samples: &t [{labels: '{topic="t"}', value: 1}]}
      - {expr: *remote, eval_time: 100s, exp_samples: *t}
      - {expr: *remote, eval_time: 110s, exp_samples: *t}
      - {expr: *remote, eval_time: 250s}

  - name: the store fails, then the partition has no leader, and then its only broker is down
    interval: 5s
    input_series:
      - {series: 'garam_remote_failing_operations{instance="1", topic="t"}', values: "1x11 0x47 stale _x59 0x7 1x3 0x40"}
      - {series: 'garam_leaderless_partitions{instance="1"}', values: "0x11 1x47 stale _x59 0x52"}
      - {series: 'up{job="kafka", instance="1"}', values: "1x59 0x59 1x52"}
    promql_expr_test:
      - {expr: *remote, eval_time: 290s, exp_samples: *t}
      - {expr: *remote, eval_time: 590s, exp_samples: *t}
      - {expr: *remote, eval_time: 645s, exp_samples: *t}
      - {expr: *remote, eval_time: 800s}
