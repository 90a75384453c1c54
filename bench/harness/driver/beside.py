"""For benchmarks that measure how inspecting a cluster with many partitions and groups affects a producer."""

import time

from harness.driver import load
from harness.driver.cluster import Cluster

#: The topic of the measured producer.
TOPIC = "beside"
PARTITIONS_PER_GROUP = 10
WAIT_S = 120


def fill(cluster: Cluster, partitions: list[tuple[str, int]], groups: int) -> None:
    """Writes one record to every partition, and commits offset 0 for every group."""
    from confluent_kafka import ConsumerGroupTopicPartitions, Producer, TopicPartition
    from confluent_kafka.admin import AdminClient

    producer = Producer({"bootstrap.servers": cluster.bootstrap, "acks": "all"})
    for topic, partition in partitions:
        producer.produce(topic, b"record", partition=partition)
    if producer.flush(WAIT_S):
        raise load.LoadError("the partitions could not be filled")
    admin = AdminClient({"bootstrap.servers": cluster.bootstrap})
    pending = {}
    for group in range(groups):
        first = group * PARTITIONS_PER_GROUP
        pending[f"group-{group}"] = [TopicPartition(*partitions[(first + i) % len(partitions)], 0)
                                    for i in range(PARTITIONS_PER_GROUP)]
    deadline = time.monotonic() + WAIT_S
    while pending and time.monotonic() < deadline:
        requests = {group: admin.alter_consumer_group_offsets([ConsumerGroupTopicPartitions(group, offsets)])
                    for group, offsets in pending.items()}
        # A newly elected coordinator rejects commits, so retry those groups.
        pending = {group: pending[group] for group, futures in requests.items() for future in futures.values()
                   if any(partition.error for partition in future.result(WAIT_S).topic_partitions)}
    if pending:
        raise load.LoadError(f"{len(pending)} groups could not commit")


def round_trips(cluster: Cluster, rate: int, seconds: float) -> dict[str, float]:
    """Produces 100-byte records to TOPIC with acks=all. Returns the latency percentiles in microseconds."""
    result = load.run(cluster, "rtt", "--record-bytes", 100, "--acks", "all", "--rate", rate, "--in-flight", 5,
                      "--warmup", 0, "--seconds", seconds, topic=TOPIC)
    if result["errors"]:
        raise load.LoadError(f"{result['errors']} writes failed")
    return dict(result["latency_us"])
