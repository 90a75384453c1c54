# The dashboards and alerts select the brokers' job by its name, `kafka`.
global:
  scrape_interval: 5s
  evaluation_interval: 5s

rule_files: [alerts.yml]

scrape_configs:
  - job_name: kafka
    static_configs:
      - targets: ["kafka1:9644", "kafka2:9644", "kafka3:9644"]
        # Strimzi's Grafana dashboards need these labels, which the pods of a Strimzi cluster `garam` would have.
        labels: {namespace: garam, strimzi_io_cluster: garam, strimzi_io_name: garam-kafka, container: kafka}
    relabel_configs:
      - {source_labels: [__address__], regex: "(.+):.*", target_label: kubernetes_pod_name, replacement: garam-$1}

  # Cluster-wide metrics in the format of kafka_exporter. Any broker serves them.
  - job_name: kafka-exporter
    metrics_path: /metrics/cluster
    static_configs:
      - targets: ["kafka:9644"]
        labels: {namespace: garam, strimzi_io_cluster: garam}
