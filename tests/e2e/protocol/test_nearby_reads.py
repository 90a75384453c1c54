"""A consumer that sets client.rack reads from a replica in that rack."""
import collections
import json

import confluent_kafka
import pytest

from support.cluster import Cluster, eventually
from tools.cluster import wire

SELECTOR = "org.apache.kafka.common.replica.RackAwareReplicaSelector"
TOPIC = "nearby"


@pytest.fixture
def racks(make_cluster) -> Cluster:
    """Three brokers in three racks, and a topic with one partition that is replicated on all of them."""
    cluster = make_cluster(3, {"replica.selector.class": SELECTOR})
    for node, broker in cluster.brokers.items():
        broker.settings["broker.rack"] = f"rack-{node}"
    cluster.start()
    cluster.create_topic(TOPIC, 1, 3)
    return cluster


class Reader:
    """A librdkafka consumer in a rack. It records the broker that it fetches from."""

    def __init__(self, cluster: Cluster, node: int):
        self.values: list[bytes] = []
        self.reads_from = collections.deque([-1], 1)
        self.consumer = confluent_kafka.Consumer({
            "bootstrap.servers": cluster.bootstrap(), "group.id": "unused", "enable.auto.commit": False,
            "client.rack": f"rack-{node}", "statistics.interval.ms": 50, "stats_cb": self._take})
        self.consumer.assign([confluent_kafka.TopicPartition(TOPIC, 0, 0)])

    def _take(self, statistics: str) -> None:
        topic = json.loads(statistics)["topics"].get(TOPIC)
        if topic and "0" in topic["partitions"]:
            self.reads_from.append(topic["partitions"]["0"]["broker"])

    def has_read(self, count: int) -> bool:
        for message in self.consumer.consume(100, 0.1):
            assert message.error() is None, message.error()
            self.values.append(message.value())
        return len(self.values) >= count


def write(cluster: Cluster, first: int, count: int) -> None:
    def written():
        with cluster.connect_leader(TOPIC) as connection:
            made = wire.batch([b"%d" % n for n in range(first, first + count)])
            return connection.produce(TOPIC, 0, made).error == wire.NONE

    eventually(written, what="a leader that accepts records")


def test_a_consumer_reads_from_the_replica_in_its_rack_while_there_is_one(racks):
    leader = racks.leader(TOPIC).node
    follower = next(node for node in racks.brokers if node != leader)
    reader = Reader(racks, follower)
    try:
        write(racks, 0, 10)
        eventually(lambda: reader.has_read(10) and reader.reads_from[-1] == follower,
                   what="it is sent to the follower")
        for first in range(10, 50, 10):
            write(racks, first, 10)
            eventually(lambda end=first + 10: reader.has_read(end), what="the follower serves new records")
        assert reader.reads_from[-1] == follower
        racks[follower].kill()
        write(racks, 50, 10)
        eventually(lambda: reader.has_read(60), what="the leader serves it")
        assert reader.values == [b"%d" % n for n in range(60)]
    finally:
        reader.consumer.close()
