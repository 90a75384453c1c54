"""Brokers are killed after a commit is decided but before its markers are written. Consumers still get the records.

`pytest -s` prints the delay. With GARAMD=kafka it prints Kafka's.
"""
import itertools
import signal
import time

import confluent_kafka
import pytest

from support.cluster import Broker, Cluster
from tools.cluster import wire

WAIT = 60
TOPIC = "decided"


def reader_of(cluster: Cluster) -> confluent_kafka.Consumer:
    """A consumer at the start of the partition, without librdkafka's long backoff after it loses all brokers."""
    reader = confluent_kafka.Consumer({
        "bootstrap.servers": cluster.bootstrap(), "group.id": "reads", "isolation.level": "read_committed",
        "enable.auto.commit": False, "reconnect.backoff.max.ms": 100,
        "metadata.recovery.strategy": "none", "log_level": 0})
    reader.assign([confluent_kafka.TopicPartition(TOPIC, 0, 0)])
    return reader


def commit_without_markers(cluster: Cluster, leader: Broker, name: str) -> None:
    """The partition's only replica is stopped before the commit, and so gets no marker."""
    producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap(), "transactional.id": name})
    producer.init_transactions(WAIT)
    producer.begin_transaction()
    producer.produce(TOPIC, b"decided", partition=0)
    assert producer.flush(WAIT) == 0
    leader.signal(signal.SIGSTOP)
    producer.commit_transaction(WAIT)


@pytest.mark.parametrize("dies", ["the coordinator", "all brokers"])
def test_a_decided_transaction_is_read_after(three: Cluster, dies: str) -> None:
    three.create_topic(TOPIC, 1, 1)
    leader = three.leader(TOPIC)
    names = (f"decides-{number}" for number in itertools.count())
    coordinators = ((name, three.coordinator(name, wire.TRANSACTION)) for name in names)
    name, coordinator = next((name, node) for name, node in coordinators if node != leader.node)
    reader = reader_of(three)
    commit_without_markers(three, leader, name)
    if dies == "all brokers":
        three.kill_all()
        began = time.monotonic()
        for broker in three.brokers.values():
            broker.start()
    else:
        three[coordinator].kill()
        began = time.monotonic()
        leader.signal(signal.SIGCONT)
    message = reader.poll(WAIT)
    print(f"\n{dies} killed: read {time.monotonic() - began:.3f} s after")
    assert message is not None and message.value() == b"decided"
    reader.close()
