# The jobs of ../monitoring/prometheus/prometheus.yml, with TLS and a user who may describe the cluster.
global:
  scrape_interval: 5s
  evaluation_interval: 5s

rule_files: [alerts.yml]

scrape_configs:
  - job_name: kafka
    scheme: https
    tls_config: {ca_file: /etc/garam/ca.pem}
    basic_auth: {username: prometheus, password_file: /etc/garam/password}
    static_configs:
      - targets: ["kafka1:9644", "kafka2:9644", "kafka3:9644"]

  - job_name: kafka-exporter
    metrics_path: /metrics/cluster
    scheme: https
    tls_config: {ca_file: /etc/garam/ca.pem}
    basic_auth: {username: prometheus, password_file: /etc/garam/password}
    static_configs:
      - targets: ["kafka:9644"]
