# Three brokers with TLS, passwords and ACLs, at the addresses of ../compose.yaml. See docs/containers.md.
# The console is at https://localhost:9644.
#
#   deploy/secure/up                       starts them, and prints the settings for clients
#   deploy/secure/up --profile monitoring  adds Grafana (localhost:3000) and Prometheus (9090)
#   docker exec -it kafka1 garam user create alice
#   docker compose --file deploy/secure/compose.yaml --profile monitoring down

x-image: &image
  image: garam
  pull_policy: never  # The image is built locally.

x-broker: &broker
  <<: *image
  depends_on:
    security: {condition: service_completed_successfully}
  networks:
    default:
      aliases: [kafka]  # Resolves to any of the brokers.

x-settings: &settings
  KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kafka1:9190,2@kafka2:9190,3@kafka3:9190
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_INTER_BROKER_LISTENER_NAME: INTERNAL
  KAFKA_LISTENERS: INTERNAL://:9092,HOST://:19092,CONTROLLER://:9190
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: INTERNAL:SASL_SSL,HOST:SASL_SSL,CONTROLLER:SASL_SSL,GARAM_HTTP:SASL_SSL
  KAFKA_GARAM_PEER_SECURITY: require
  KAFKA_GARAM_HTTP_LISTENER: :9644  # For Prometheus and the console.
  KAFKA_GARAM_CONSOLE_MODE: read-write
  KAFKA_GARAM_CONSOLE_URLS: https://localhost:9644,https://localhost:9645,https://localhost:9646
  GARAM_COMMAND_CONFIG: /etc/kafka/secrets/admin.properties  # For `garam` and the image's scripts.

services:
  # Creates the certificates and the user admin once. Its file with the security keys becomes server.properties.
  security:
    <<: *image
    build:
      context: ../..
      dockerfile: deploy/Dockerfile
    healthcheck: {disable: true}
    volumes: ["config:/etc/kafka"]
    command:
      - bash
      - -ec
      - |
        garam security init /etc/kafka/secrets --quiet --listeners INTERNAL,HOST \
          --hosts localhost,127.0.0.1,kafka,kafka1,kafka2,kafka3
        ln --symbolic --force secrets/broker.properties /etc/kafka/server.properties

  kafka1:
    <<: *broker
    container_name: kafka1
    hostname: kafka1
    ports: ["127.0.0.1:9092:19092", "127.0.0.1:9644:9644"]
    volumes: ["config:/etc/kafka:ro", "kafka1:/var/lib/kafka/data"]
    environment:
      <<: *settings
      KAFKA_NODE_ID: 1
      KAFKA_ADVERTISED_LISTENERS: INTERNAL://kafka1:9092,HOST://127.0.0.1:9092

  kafka2:
    <<: *broker
    container_name: kafka2
    hostname: kafka2
    ports: ["127.0.0.1:9093:19092", "127.0.0.1:9645:9644"]
    volumes: ["config:/etc/kafka:ro", "kafka2:/var/lib/kafka/data"]
    environment:
      <<: *settings
      KAFKA_NODE_ID: 2
      KAFKA_ADVERTISED_LISTENERS: INTERNAL://kafka2:9092,HOST://127.0.0.1:9093

  kafka3:
    <<: *broker
    container_name: kafka3
    hostname: kafka3
    ports: ["127.0.0.1:9094:19092", "127.0.0.1:9646:9644"]
    volumes: ["config:/etc/kafka:ro", "kafka3:/var/lib/kafka/data"]
    environment:
      <<: *settings
      KAFKA_NODE_ID: 3
      KAFKA_ADVERTISED_LISTENERS: INTERNAL://kafka3:9092,HOST://127.0.0.1:9094

  # Creates the user prometheus, which may only describe the cluster, and passes its password in a volume.
  prometheus-user:
    <<: *image
    profiles: [monitoring]
    healthcheck: {disable: true}
    depends_on:
      kafka1: {condition: service_healthy}
      kafka2: {condition: service_healthy}
      kafka3: {condition: service_healthy}
    volumes: ["config:/etc/kafka:ro", "scrape:/var/lib/kafka/data"]
    working_dir: /var/lib/kafka/data
    environment:
      GARAM_BROKERS: kafka1:9092,kafka2:9092,kafka3:9092
      GARAM_COMMAND_CONFIG: /etc/kafka/secrets/admin.properties
    command:
      - bash
      - -ec
      - |
        [[ -s password ]] || head --bytes 24 /dev/urandom | basenc --base16 >password
        cp /etc/kafka/secrets/ca.pem .
        garam user create prometheus --if-not-exists --password-file password
        garam acl allow prometheus describe cluster

  prometheus:
    profiles: [monitoring]
    image: prom/prometheus:v3.5.0
    depends_on:
      prometheus-user: {condition: service_completed_successfully}
    ports: ["127.0.0.1:9090:9090"]  # Prometheus and Grafana show the metrics without a login.
    volumes:
      - ./prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ../monitoring/prometheus/alerts.yml:/etc/prometheus/alerts.yml:ro
      - scrape:/etc/garam:ro
      - prometheus:/prometheus

  grafana:
    profiles: [monitoring]
    image: grafana/grafana:12.3.1
    ports: ["127.0.0.1:3000:3000"]
    volumes: ["../monitoring/grafana:/etc/grafana/provisioning:ro"]
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/grafana/provisioning/dashboards/failover.json

volumes:
  config:
  kafka1:
  kafka2:
  kafka3:
  scrape:
  prometheus:
