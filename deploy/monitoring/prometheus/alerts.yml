# The `for:` durations are short, so that alerts fire during experiments. Raise them for production.
groups:
  - name: brokers
    rules:
      - alert: BrokerAway
        expr: up{job="kafka"} == 0
        for: 10s
        annotations:
          summary: "{{ $labels.instance }} cannot be scraped: the broker is down, hung or unreachable."
          docs: docs/monitoring.md#brokeraway

      # A broker with a degraded disk is not ready either, but has its own alert.
      - alert: BrokerNotReady
        expr: garam_broker_ready == 0 unless on (instance) garam_disk_degraded == 1
        for: 10s
        annotations:
          summary: "{{ $labels.instance }} is running but not ready: it cannot reach the controller or a majority of the metadata voters."
          docs: docs/monitoring.md#brokernotready

  - name: partitions
    rules:
      - alert: PartitionWithoutLeader
        expr: (max(kafka_controller_kafkacontroller_offlinepartitionscount) or sum(garam_leaderless_partitions)) > 0
        for: 5s
        annotations:
          summary: "{{ $value }} partitions have no leader: clients cannot produce to them."
          docs: docs/monitoring.md#partitionwithoutleader

      - alert: PartitionReadOnly
        expr: sum(garam_read_only_partitions) > 0
        for: 5s
        annotations:
          summary: "{{ $value }} partitions are read-only, because a majority of their replicas is down: `garam health` names the brokers."
          docs: docs/monitoring.md#partitionreadonly

      - alert: PartitionLacksReplicas
        expr: (max(garam_cluster_under_replicated_partitions) or sum(garam_under_replicated_partitions)) > 0
        for: 10s
        annotations:
          summary: "{{ $value }} partitions are under-replicated: a replica is down or behind."
          docs: docs/monitoring.md#partitionlacksreplicas

  - name: groups
    rules:
      # A partition without a commit counts only while it grows: the group may have skipped its old records.
      # After the first `or`: a firing alert continues while an outage keeps such a partition from growing.
      # After the second: it continues, with the value -1, while an outage hides the lag.
      # After the third: the same, if the outage hides the lag of only some partitions.
      # After the fourth: the same, while the object store hides the age of a tiered topic's records.
      # After the last: the same, for 30 s, while the series move to another coordinator.
      - alert: GroupFallsBehind
        expr: >-
          max by (group, topic) (garam_group_lag_seconds
          unless (garam_group_lag_uncommitted unless delta(garam_group_lag_records[1m]) > 0)) > 30
          and max by (group, topic) (deriv(garam_group_lag_seconds[1m])
          unless (garam_group_lag_uncommitted unless delta(garam_group_lag_records[1m]) > 0)) > 0
          or (max by (group, topic) (garam_group_lag_seconds and garam_group_lag_uncommitted) > 30
          and on (group, topic) ALERTS{alertname="GroupFallsBehind", alertstate="firing"}
          and on (topic) (max_over_time(kafka_cluster_partition_underminisr[1m]) > 0
          or (kafka_cluster_partition_underminisr and on () max_over_time(garam_disk_degraded{cause="hung"}[1m]) > 0)))
          or (-max by (group, topic) (ALERTS{alertname="GroupFallsBehind", alertstate="firing"})
          unless on (group, topic) (garam_group_lag_seconds and deriv(garam_group_lag_seconds[1m]))
          and on () (min_over_time(up{job="kafka"}[1m]) == 0 or max_over_time(garam_leaderless_partitions[1m]) > 0
          or max_over_time(garam_disk_degraded{cause="hung"}[1m]) > 0))
          or (-max by (group, topic) (ALERTS{alertname="GroupFallsBehind", alertstate="firing"})
          and count by (group, topic) (max by (group, topic, partition) (garam_group_lag_seconds and deriv(garam_group_lag_seconds[1m])))
          < on (topic) group_left () count by (topic) (max by (topic, partition) (kafka_cluster_partition_underminisr))
          and on (topic) (max_over_time(kafka_cluster_partition_underminisr[1m]) > 0
          or (kafka_cluster_partition_underminisr and on () max_over_time(garam_disk_degraded{cause="hung"}[1m]) > 0)))
          or (-max by (group, topic) (ALERTS{alertname="GroupFallsBehind", alertstate="firing"})
          and on (group, topic) (garam_group_lag_records > 0 unless (garam_group_lag_seconds and deriv(garam_group_lag_seconds[1m])))
          and on (topic) max_over_time(garam_remote_failing_operations[1m]) > 0)
          or (-max by (group, topic) (ALERTS{alertname="GroupFallsBehind", alertstate="firing"})
          unless on (group, topic) (garam_group_lag_seconds and deriv(garam_group_lag_seconds[1m]))
          and on (group, topic) count_over_time(garam_group_lag_seconds[30s]))
        for: 15s
        annotations:
          summary: "Group {{ $labels.group }} is falling behind on {{ $labels.topic }}: {{ if lt $value 0.0 }}its lag is unknown during the outage{{ else }}its oldest unconsumed record is {{ $value | humanizeDuration }} old{{ end }}."
          docs: docs/monitoring.md#groupfallsbehind

      - alert: GroupKeepsRebalancing
        expr: sum by (group) (increase(garam_group_rebalances_total[5m])) > 10
        annotations:
          summary: "Group {{ $labels.group }} rebalanced {{ $value | humanize }} times in five minutes: check whether its consumers keep joining and leaving."
          docs: docs/monitoring.md#groupkeepsrebalancing

      # A group that rejects records all the time always has a few waiting, but its start offset advances.
      # A firing alert continues while an outage hides the series, and while they move to another leader.
      - alert: DeadLettersWait
        expr: >-
          max by (group, topic) (garam_share_group_archiving_records > 0
          and changes(garam_share_group_start_offset[20s]) == 0)
          or (max by (group, topic) (ALERTS{alertname="DeadLettersWait", alertstate="firing"})
          unless on (group, topic) garam_share_group_archiving_records
          and on () (min_over_time(up{job="kafka"}[1m]) == 0 or max_over_time(garam_leaderless_partitions[1m]) > 0))
          or (max by (group, topic) (ALERTS{alertname="DeadLettersWait", alertstate="firing"})
          unless on (group, topic) garam_share_group_archiving_records
          and on (group, topic) count_over_time(garam_share_group_archiving_records[30s]))
        for: 30s
        annotations:
          summary: "Share group {{ $labels.group }} cannot store the dead letters of {{ $labels.topic }}: its page in the console and the log of the partition's leader give the cause."
          docs: docs/monitoring.md#deadletterswait

  - name: transactions
    rules:
      - alert: TransactionStaysOpen
        expr: garam_transactions_oldest_seconds > 120
        annotations:
          summary: "A transaction that {{ $labels.instance }} coordinates has been open for {{ $value | humanizeDuration }}: read_committed consumers cannot read past it."
          docs: docs/monitoring.md#transactionstaysopen

  - name: network
    rules:
      - alert: NetworkDegraded
        expr: garam_network_degraded == 1
        for: 10s
        annotations:
          summary: "{{ $labels.instance }} cannot reach some running nodes: its log names them."
          docs: docs/monitoring.md#networkdegraded

  - name: disks
    rules:
      - alert: DiskNearlyFull
        expr: garam_disk_free_bytes / garam_disk_total_bytes < 0.1
        for: 10s
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanizePercentage }} of its disk free: a broker with a full disk rejects writes."
          docs: docs/monitoring.md#disknearlyfull

      - alert: DiskDegraded
        expr: garam_disk_degraded == 1
        for: 10s
        annotations:
          summary: "The disk of {{ $labels.path }} on {{ $labels.instance }} is {{ $labels.cause }}."
          docs: docs/monitoring.md#diskdegraded

      - alert: DiskSlow
        expr: >-
          rate(garam_log_fsync_duration_seconds_sum[1m]) / rate(garam_log_fsync_duration_seconds_count[1m]) > 0.5
        for: 10s
        annotations:
          summary: "An fsync on {{ $labels.instance }} takes {{ $value | humanizeDuration }} on average, which delays producers."
          docs: docs/monitoring.md#diskslow

  - name: tiered storage
    rules:
      # A new leader reports nothing until its own attempt has failed, which can take a request's timeout.
      # After the first `or`: a firing alert therefore continues for 90 s.
      # After the others: it continues while a partition has no leader, and while no broker of the topic is up.
      - alert: RemoteOperationsFail
        expr: >-
          sum by (topic) (garam_remote_failing_operations) > 0
          or (max by (topic) (ALERTS{alertname="RemoteOperationsFail", alertstate="firing"})
          and on (topic) max_over_time(garam_remote_failing_operations[90s]) > 0)
          or (max by (topic) (ALERTS{alertname="RemoteOperationsFail", alertstate="firing"})
          and on () max_over_time(garam_leaderless_partitions[90s]) > 0)
          or (max by (topic) (ALERTS{alertname="RemoteOperationsFail", alertstate="firing"})
          unless on (topic) (garam_remote_failing_operations and garam_remote_failing_operations offset 90s)
          and on () min_over_time(up{job="kafka"}[2m]) == 0)
        for: 30s
        annotations:
          summary: "Uploads, reads or deletions of {{ $labels.topic }} fail in the object store: garam_remote_failing_operations names the brokers, and their logs give the cause."
          docs: docs/monitoring.md#remoteoperationsfail

      # During a leader change, a partition's backlog is missing or counted twice. The median ignores that.
      - record: topic:remotecopylagsegments:median10m
        expr: >-
          quantile_over_time(0.5,
          (sum by (topic) (kafka_server_brokertopicmetrics_remotecopylagsegments))[10m:30s])

      # The backlog has grown twice in a row. Without an attempt to upload, remote.copy.lag.* is delaying the segments.
      # After the second `or`: a firing alert continues while the backlog grows at all.
      # After the last: it continues while an outage hides the backlog.
      - alert: UploadBacklogGrows
        expr: >-
          topic:remotecopylagsegments:median10m >= topic:remotecopylagsegments:median10m offset 10m + 2
          and topic:remotecopylagsegments:median10m offset 10m >= topic:remotecopylagsegments:median10m offset 20m + 2
          and on (topic) (increase(kafka_server_brokertopicmetrics_remotecopyrequests_total[30m]) > 0
          or max_over_time(garam_remote_failing_operations[30m]) > 0)
          or (max by (topic) (ALERTS{alertname="UploadBacklogGrows", alertstate="firing"})
          and on (topic) (topic:remotecopylagsegments:median10m > topic:remotecopylagsegments:median10m offset 10m))
          or (max by (topic) (ALERTS{alertname="UploadBacklogGrows", alertstate="firing"})
          and on () (max_over_time(garam_leaderless_partitions[10m]) > 0
          or min_over_time(max(up{job="kafka"})[20m:30s]) == 0))
        for: 2m  # The median can be halfway up a single step for 30 s.
        annotations:
          summary: "More and more segments of {{ $labels.topic }} wait for their upload: the brokers cannot delete them, so their disks fill up."
          docs: docs/monitoring.md#uploadbackloggrows

      # Every broker reports the same number, unless it is starting or cut off. The second half requires six hours of samples.
      - alert: DeletedTopicsKeepObjects
        expr: >-
          min_over_time(max(garam_remote_deleted_topics and on (instance) garam_broker_ready == 1)[6h:1m]) > 0
          and max(max_over_time(garam_remote_deleted_topics[6h] offset 6h)) > 0
        annotations:
          summary: "Deleted topics have had objects in the store for six hours: the brokers' logs give the cause after `a deleted topic`."
          docs: docs/monitoring.md#deletedtopicskeepobjects

      # A broker that cannot list the snapshots counts from its own start, so a restart must not end the alert.
      # After the `or`: a firing alert continues while no broker has run for long enough.
      - alert: SnapshotIsOld
        expr: >-
          min(garam_remote_snapshot_age_seconds and on (instance) time() - process_start_time_seconds > 660) > 600
          or (max(ALERTS{alertname="SnapshotIsOld", alertstate="firing"})
          unless on () (up{job="kafka"} == 1 and on (instance) time() - process_start_time_seconds > 660))
        for: 30s
        annotations:
          summary: "No snapshot of the cluster was stored for ten minutes, so a restore would have old topics, ACLs and group offsets: the brokers' logs give the cause."
          docs: docs/monitoring.md#snapshotisold

  - name: security
    rules:
      - alert: LoginsFail
        expr: sum by (instance, listener) (increase(garam_logins_total{result="failure"}[5m])) > 10
        annotations:
          summary: "{{ $value | humanize }} logins failed on the listener {{ $labels.listener }} of {{ $labels.instance }} in five minutes: its log names the clients and the causes."
          docs: docs/monitoring.md#loginsfail

      - alert: AccessIsDenied
        expr: sum by (instance, resource_type) (increase(garam_access_denials_total[5m])) > 10
        annotations:
          summary: "{{ $labels.instance }} denied access to a {{ $labels.resource_type }} resource {{ $value | humanize }} times in five minutes: its log names the users and the missing ACLs."
          docs: docs/monitoring.md#accessisdenied

      - alert: CertificateExpires
        expr: garam_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        annotations:
          summary: "A certificate ({{ $labels.kind }}) of the listener {{ $labels.listener }} on {{ $labels.instance }} has expired, or expires within 14 days: replace the file."
          docs: docs/monitoring.md#certificateexpires

      - alert: RevocationListExpires
        expr: garam_revocation_list_expiry_timestamp_seconds - time() < 6 * 3600
        annotations:
          summary: "A revocation list of the listener {{ $labels.listener }} on {{ $labels.instance }} has expired, or expires within 6 hours: replace the file."
          docs: docs/monitoring.md#revocationlistexpires

      - alert: SecurityReloadFails
        expr: increase(garam_security_reload_failures_total[15m]) > 0
        annotations:
          summary: "{{ $labels.instance }} could not load a changed key store, trust store, revocation list, JAAS file or key set, and still uses the previous one: its log gives the cause."
          docs: docs/monitoring.md#securityreloadfails
