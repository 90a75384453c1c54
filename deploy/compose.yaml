# Three brokers: localhost:9092, localhost:9093 and localhost:9094 for programs on this machine;
# kafka1:9092, kafka2:9092 and kafka3:9092 in containers. See docs/containers.md.
# The console is at http://localhost:9644.
#
#   docker compose --file deploy/compose.yaml up --detach --wait
#   docker exec -it kafka1 kafka-topics --bootstrap-server localhost:9092 --list
#
# --profile tools adds kafka-ui (localhost:8081), Redpanda Console (8989) and AKHQ (8082).
# --profile monitoring adds Grafana (localhost:3000) and Prometheus (9090). To stop everything:
#
#   docker compose --file deploy/compose.yaml --profile tools --profile monitoring down

x-broker: &broker
  image: garam
  pull_policy: never  # The image is built locally.
  networks:
    default:
      aliases: [kafka]  # Resolves to any of the brokers.

x-settings: &settings
  KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kafka1:9190,2@kafka2:9190,3@kafka3:9190
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_LISTENERS: PLAINTEXT://:9092,HOST://:19092,CONTROLLER://:9190
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: PLAINTEXT:PLAINTEXT,HOST:PLAINTEXT,CONTROLLER:PLAINTEXT
  KAFKA_GARAM_HTTP_LISTENER: :9644  # For Prometheus and the console.
  KAFKA_GARAM_CONSOLE_MODE: read-write
  KAFKA_GARAM_CONSOLE_URLS: http://localhost:9644,http://localhost:9645,http://localhost:9646

x-tool: &tool
  profiles: [tools]
  depends_on: &brokers
    kafka1: {condition: service_healthy}
    kafka2: {condition: service_healthy}
    kafka3: {condition: service_healthy}

services:
  kafka1:
    <<: *broker
    # Builds the image for all three brokers: an engine may reject concurrent builds of one image.
    build:
      context: ..
      dockerfile: deploy/Dockerfile
    container_name: kafka1
    hostname: kafka1
    # There is no authentication, so the ports are published on localhost only.
    ports: ["127.0.0.1:9092:19092", "127.0.0.1:9644:9644"]
    volumes: ["kafka1:/var/lib/kafka/data"]
    environment:
      <<: *settings
      KAFKA_NODE_ID: 1
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka1:9092,HOST://127.0.0.1:9092

  kafka2:
    <<: *broker
    container_name: kafka2
    hostname: kafka2
    ports: ["127.0.0.1:9093:19092", "127.0.0.1:9645:9644"]
    volumes: ["kafka2:/var/lib/kafka/data"]
    environment:
      <<: *settings
      KAFKA_NODE_ID: 2
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka2:9092,HOST://127.0.0.1:9093

  kafka3:
    <<: *broker
    container_name: kafka3
    hostname: kafka3
    ports: ["127.0.0.1:9094:19092", "127.0.0.1:9646:9644"]
    volumes: ["kafka3:/var/lib/kafka/data"]
    environment:
      <<: *settings
      KAFKA_NODE_ID: 3
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka3:9092,HOST://127.0.0.1:9094

  kafka-ui:
    <<: *tool
    image: ghcr.io/kafbat/kafka-ui:v1.5.0
    ports: ["127.0.0.1:8081:8080"]
    environment:
      KAFKA_CLUSTERS_0_NAME: garam
      KAFKA_CLUSTERS_0_BOOTSTRAPSERVERS: kafka1:9092,kafka2:9092,kafka3:9092

  redpanda-console:
    <<: *tool
    image: docker.redpanda.com/redpandadata/console:v3.8.0
    ports: ["127.0.0.1:8989:8080"]
    environment:
      KAFKA_BROKERS: kafka1:9092,kafka2:9092,kafka3:9092

  akhq:
    <<: *tool
    image: tchiotludo/akhq:0.26.0
    ports: ["127.0.0.1:8082:8080"]
    environment:
      AKHQ_CONFIGURATION: |
        akhq:
          connections:
            garam:
              properties:
                bootstrap.servers: kafka1:9092,kafka2:9092,kafka3:9092

  prometheus:
    profiles: [monitoring]
    image: prom/prometheus:v3.5.0
    ports: ["127.0.0.1:9090:9090"]
    volumes: ["./monitoring/prometheus:/etc/prometheus:ro", "prometheus:/prometheus"]

  grafana:
    profiles: [monitoring]
    image: grafana/grafana:12.3.1
    ports: ["127.0.0.1:3000:3000"]
    volumes: ["./monitoring/grafana:/etc/grafana/provisioning:ro"]
    environment:
      # Viewing needs no login. To edit or import a dashboard, sign in as admin with the password admin.
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/grafana/provisioning/dashboards/failover.json

  # Kills the brokers under load, and writes failover.html into the repository's directory:
  #   docker compose --file deploy/compose.yaml run --rm experiment [--rounds 20 ...]
  experiment:
    profiles: [experiment]
    image: garam
    pull_policy: never
    depends_on: *brokers
    healthcheck: {disable: true}
    user: root  # For Docker's socket, through which it stops and starts the brokers.
    volumes: ["/var/run/docker.sock:/var/run/docker.sock", "..:/report"]
    working_dir: /report  # For the relative paths of --json, --html and --beside.
    entrypoint:
      - garam
      - experiment
      - failover
      - --bootstrap=kafka1:9092,kafka2:9092,kafka3:9092
      - --kill-command=/usr/lib/garam/container kill kafka{node} {signal}
      - --start-command=/usr/lib/garam/container start kafka{node}
      - --html=/report/failover.html

volumes:
  kafka1:
  kafka2:
  kafka3:
  prometheus:
