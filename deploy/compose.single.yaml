# One broker: localhost:9092 for programs on this machine, kafka:9092 in containers.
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
    # There is no authentication, so the port is published on localhost only.
    ports: ["127.0.0.1:9092:19092"]
    volumes: ["kafka:/var/lib/kafka/data"]
    environment:
      KAFKA_LISTENERS: PLAINTEXT://:9092,HOST://:19092
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka:9092,HOST://127.0.0.1:9092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: PLAINTEXT:PLAINTEXT,HOST:PLAINTEXT

volumes:
  kafka:
