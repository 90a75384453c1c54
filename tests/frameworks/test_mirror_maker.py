"""MirrorMaker 2 copies a topic and a group's offsets from one cluster to another, each record once."""
import pathlib
from collections.abc import Callable

import confluent_kafka
import pytest

import maven
from programs import Program, Programs, Reader
from support.cluster import Cluster, eventually
from tools.cluster import properties

RECORDS = 100_000
READ = 600  # The committed offset of a group in the source cluster.
WAIT = 120


@pytest.fixture
def pair(make_cluster: Callable[[int], Cluster]) -> tuple[Cluster, Cluster]:
    """Two clusters of one broker."""
    return make_cluster(1).start(), make_cluster(1).start()


def start_mirror(programs: Programs, source: Cluster, target: Cluster) -> Program:
    settings = {
        "clusters": "source, target",
        "source.bootstrap.servers": source.bootstrap(),
        "target.bootstrap.servers": target.bootstrap(),
        "source->target.enabled": "true",
        "source->target.topics": "orders",
        "source->target.sync.group.offsets.enabled": "true",
        "target.exactly.once.source.support": "enabled",
        "dedicated.mode.enable.internal.rest": "true",
        "listeners": "http://127.0.0.1:0",
        "offset.lag.max": "0",
        "scheduled.rebalance.max.delay.ms": "0",
        **{f"{what}.interval.seconds": "1"
           for what in ("refresh.topics", "refresh.groups", "emit.checkpoints", "sync.group.offsets")},
        **{f"{topic}.replication.factor": "1"
           for topic in ("checkpoints.topic", "heartbeats.topic", "offset-syncs.topic", "offset.storage",
                         "config.storage", "status.storage")},
        "replication.factor": "1",
    }
    file = programs.directory / "mirror.properties"
    properties.write(file, settings)
    return programs.start(*maven.java("mirror"), "org.apache.kafka.connect.mirror.MirrorMaker", str(file))


def write(cluster: Cluster) -> None:
    producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap()})
    for number in range(RECORDS):
        producer.produce("orders", str(number), partition=0)
        producer.poll(0)
    assert producer.flush(WAIT) == 0


def committed(cluster: Cluster, topic: str, offset: int | None = None) -> int:
    """Returns the group's committed offset, after committing `offset` if it is given."""
    partition = confluent_kafka.TopicPartition(topic, 0)
    consumer = confluent_kafka.Consumer({"bootstrap.servers": cluster.bootstrap(), "group.id": "billers"})
    if offset is not None:
        partition.offset = offset
        consumer.commit(offsets=[partition], asynchronous=False)
    (found,) = consumer.committed([partition], WAIT)
    consumer.close()
    return found.offset


def test_a_topic_and_its_groups_are_mirrored(pair: tuple[Cluster, Cluster], tmp_path: pathlib.Path) -> None:
    source, target = pair
    source.create_topic("orders", 1)
    write(source)
    committed(source, "orders", READ)
    with Programs(tmp_path) as programs:
        mirror = start_mirror(programs, source, target)
        eventually(lambda: "source.orders" in target.metadata(None).topics, WAIT, "the topic is there")
        copy = Reader(target, "source.orders")
        eventually(copy.read, WAIT, "the first records")
        mirror.kill()
        assert len(copy.read()) < RECORDS, "MirrorMaker finished before it was killed"
        start_mirror(programs, source, target)
        eventually(lambda: len(copy.read()) >= RECORDS, WAIT, "all records")
        assert [int(value) for _, value in copy.records] == list(range(RECORDS))
        eventually(lambda: committed(target, "source.orders") > 0, WAIT, "the group's offset is there")
