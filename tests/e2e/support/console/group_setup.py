"""Creates records, offsets and group members for the tests of the topic and group pages. Ids may be bytes."""
import struct

import confluent_kafka

from support.cluster import eventually
from tools.cluster import wire

WAIT = 60
NO_USER_DATA = bytes(4)


def produce(cluster, topic, partition, count, timestamp=None):
    with cluster.connect_leader(topic, partition) as connection:
        assert connection.produce(topic, partition, wire.batch([b"value"] * count, timestamp=timestamp))[0] == wire.NONE


def begin_transaction(cluster, topic, count):
    """Returns a producer whose open transaction has `count` records in partition 0."""
    producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap(), "transactional.id": topic})
    producer.init_transactions(WAIT)
    producer.begin_transaction()
    for _ in range(count):
        producer.produce(topic, b"value", partition=0)
    assert producer.flush(WAIT) == 0
    return producer


def coordinator(cluster, group):
    def found():
        with cluster.running()[0].connect() as connection:
            broker = cluster.brokers.get(connection.call("FindCoordinator", 1, key=group)["node_id"])
        return broker if broker and broker.is_running() else None

    return eventually(found, WAIT, "a coordinator")


def try_commit(connection, group, topic, offsets):
    partitions = [{"partition_index": index, "committed_offset": offset} for index, offset in offsets.items()]
    response = connection.call("OffsetCommit", 7, group_id=group, topics=[{"name": topic, "partitions": partitions}])
    return not any(each["error_code"] for each in response["topics"][0]["partitions"])


def commit(cluster, group, topic, offsets):
    """Commits {partition: offset} for a group without members."""
    def is_committed():
        with coordinator(cluster, group).connect() as connection:
            return try_commit(connection, group, topic, offsets)

    eventually(is_committed, WAIT, "the commit")


def committed(cluster, group):
    """{(topic, partition): offset}"""
    with coordinator(cluster, group).connect() as connection:
        response = connection.call("OffsetFetch", 5, group_id=group, topics=None)
    return {(topic["name"], each["partition_index"]): each["committed_offset"]
            for topic in response["topics"] for each in topic["partitions"]}


class ClassicMember:
    """The only member of a classic group. It subscribes to `topic`, takes `partitions`, and sends no heartbeats."""

    def __init__(self, cluster, group, client_id, topic="", partitions=(), protocol="consumer"):
        self.cluster, self.group = cluster, group
        generation, self.id = eventually(lambda: self._join(client_id, topic, protocol), WAIT, "the member joins")
        owned = wire.string(topic) + wire.array([struct.pack(">i", each) for each in partitions])
        assignment = b"\0\0" + wire.array([owned]) + NO_USER_DATA
        self._call("SyncGroup", generation_id=generation,
                   assignments=[{"member_id": self.id, "assignment": assignment}])

    def _join(self, client_id, topic, protocol):
        subscription = b"\0\0" + wire.array([wire.string(topic)]) + NO_USER_DATA
        with coordinator(self.cluster, self.group).connect() as connection:
            connection.client_id = client_id
            response = connection.call("JoinGroup", 0, group_id=self.group, session_timeout_ms=600_000,
                                       protocol_type=protocol, protocols=[{"name": "range", "metadata": subscription}])
        return None if response["error_code"] else (response["generation_id"], response["member_id"])

    def _call(self, api, **fields):
        with coordinator(self.cluster, self.group).connect() as connection:
            assert connection.call(api, 0, group_id=self.group, member_id=self.id, **fields)["error_code"] == wire.NONE

    def leave(self):
        self._call("LeaveGroup")
