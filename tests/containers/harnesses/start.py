"""Starts the image with Testcontainers' Kafka module, prints its address and waits for the end of the input."""
import sys

from testcontainers.community.kafka import KafkaContainer

# with_kraft() compares the tag with Confluent's versions.
container = KafkaContainer("garam:7.6.0").with_kraft() if sys.argv[1] == "kraft" else KafkaContainer("garam")
with container:
    print(container.get_bootstrap_server(), flush=True)
    sys.stdin.read()
