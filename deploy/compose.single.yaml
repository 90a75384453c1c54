# One broker: localhost:9092 for programs on this machine, kafka:9092 in containers.
# The console is at http://localhost:9644.
#
#   docker compose --file deploy/compose.single.yaml up --detach --wait
#   docker exec -it kafka kafka-topics --bootstrap-server localhost:9092 --list

services:
  kafka:
    image: garam
    pull_policy: never  # The image is built locally.
    build:
      context: ..
      dockerfile: deploy/Dockerfile
    container_name: kafka
    hostname: kafka
    # There is no authentication, so the ports are published on localhost only.
    ports: ["127.0.0.1:9092:19092", "127.0.0.1:9644:9644"]
    volumes: ["kafka:/var/lib/kafka/data"]
    environment:
      KAFKA_LISTENERS: PLAINTEXT://:9092,HOST://:19092
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka:9092,HOST://127.0.0.1:9092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: PLAINTEXT:PLAINTEXT,HOST:PLAINTEXT
      KAFKA_GARAM_HTTP_LISTENER: :9644
      KAFKA_GARAM_CONSOLE_MODE: read-write
      KAFKA_GARAM_CONSOLE_URLS: http://localhost:9644

volumes:
  kafka:
