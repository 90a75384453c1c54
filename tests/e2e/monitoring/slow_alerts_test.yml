# Like alerts_test.yml, for the alerts that take hours. Its interval would make these tests take a minute.
rule_files: [../../../deploy/monitoring/prometheus/alerts.yml]
evaluation_interval: 1m

tests:
  - name: only one backlog grows despite uploads; its leader changes, and later it shrinks
    interval: 1m
    input_series:
      - {series: 'kafka_server_brokertopicmetrics_remotecopylagsegments{instance="1", topic="t"}', values: "0+1x34 0x45"}
      - {series: 'kafka_server_brokertopicmetrics_remotecopylagsegments{instance="2", topic="t"}', values: "0x35 36+1x14 50-5x10 0x18"}
      - {series: 'kafka_server_brokertopicmetrics_remotecopyrequests_total{topic="t"}', values: "0+1x80"}
      - {series: 'kafka_server_brokertopicmetrics_remotecopylagsegments{topic="steady"}', values: "40x80"}
      - {series: 'kafka_server_brokertopicmetrics_remotecopyrequests_total{topic="steady"}', values: "0+1x80"}
      - {series: 'kafka_server_brokertopicmetrics_remotecopylagsegments{topic="enabled"}', values: "0x24 500-10x50"}
      - {series: 'kafka_server_brokertopicmetrics_remotecopyrequests_total{topic="enabled"}', values: "0+10x80"}
      - {series: 'kafka_server_brokertopicmetrics_remotecopylagsegments{topic="delayed"}', values: "0+1x80"}
      - {series: 'kafka_server_brokertopicmetrics_remotecopyrequests_total{topic="delayed"}', values: "0x80"}
    promql_expr_test:
      - {expr: &backlog 'count by (topic) (ALERTS{alertname="UploadBacklogGrows", alertstate="firing"})', eval_time: 15m}
      - {expr: *backlog, eval_time: 30m, exp_samples: &t [{labels: '{topic="t"}', value: 1}]}
      - {expr: *backlog, eval_time: 35m, exp_samples: *t}
      - expr: 'count by (topic) (count_over_time(ALERTS{alertname="UploadBacklogGrows", alertstate="firing"}[2h]))'
        eval_time: 75m
        exp_samples: *t
      - {expr: *backlog, eval_time: 75m}

  - name: a backlog grows, and its partition has no leader for half an hour
    interval: 1m
    input_series:
      - {series: 'kafka_server_brokertopicmetrics_remotecopylagsegments{topic="t"}', values: "0+1x29 0x29 30+1x20"}
      - {series: 'garam_remote_failing_operations{topic="t"}', values: "1x29 0x29 1x20"}
      - {series: garam_leaderless_partitions, values: "0x29 1x29 0x20"}
    promql_expr_test:
      - {expr: *backlog, eval_time: 55m, exp_samples: *t}
      - {expr: *backlog, eval_time: 72m, exp_samples: *t}

  - name: a deleted topic keeps its objects for seven hours, during which a broker restarts
    interval: 5m
    input_series:
      - {series: 'garam_remote_deleted_topics{instance="1"}', values: "1x76 0 1x5 0x2"}
      - {series: 'garam_broker_ready{instance="1"}', values: "1x76 0 1x8"}
    promql_expr_test:
      - {expr: &kept 'count(ALERTS{alertname="DeletedTopicsKeepObjects", alertstate="firing"})', eval_time: 355m}
      - {expr: *kept, eval_time: 365m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: *kept, eval_time: 390m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: *kept, eval_time: 422m}

  - name: no snapshot is stored for half an hour, during which both brokers restart
    interval: 1m
    input_series:
      - {series: 'garam_remote_snapshot_age_seconds{instance="1"}', values: "30x9 60+60x14 0+60x14 30x5"}
      - {series: 'garam_remote_snapshot_age_seconds{instance="2"}', values: "30x9 60+60x17 0+60x11 30x5"}
      - {series: 'process_start_time_seconds{instance="1"}', values: "0x24 1500x20"}
      - {series: 'process_start_time_seconds{instance="2"}', values: "0x27 1680x17"}
      - {series: 'up{job="kafka", instance="1"}', values: "1x45"}
      - {series: 'up{job="kafka", instance="2"}', values: "1x45"}
    promql_expr_test:
      - {expr: &old 'count(ALERTS{alertname="SnapshotIsOld", alertstate="firing"})', eval_time: 19m}
      - {expr: *old, eval_time: 22m, exp_samples: &one [{labels: '{}', value: 1}]}
      - {expr: *old, eval_time: 26m, exp_samples: *one}
      - {expr: *old, eval_time: 33m, exp_samples: *one}
      - {expr: *old, eval_time: 37m, exp_samples: *one}
      - {expr: *old, eval_time: 41m}
