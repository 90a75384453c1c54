"""The share groups of a run: one for each topic, with a common dead-letter topic."""
from clients import Clients, name_of
from recovery import wait_for
from support import share_wire
from support.cluster import Cluster
from tools.cluster import wire

DEAD_LETTERS = "dlq.nemesis"
OFFSETS = "__consumer_offsets"
LOCK_MS = 2000
SHARE_FETCH = 78
BROKER_SETTINGS = {
    "group.share.min.record.lock.duration.ms": 1000,
    "group.share.min.heartbeat.interval.ms": 1000,
    "group.share.heartbeat.interval.ms": 1000,
    "offsets.topic.num.partitions": 4,
}


def group_of(topic: str) -> str:
    return f"{topic}-workers"


def are_supported(cluster: Cluster) -> bool:
    """Older releases have no share groups."""
    with cluster.running()[0].connect() as connection:
        return any(api["api_key"] == SHARE_FETCH for api in connection.call("ApiVersions", 0)["api_keys"])


def header_values(batch: bytes, name: str) -> list[str]:
    """One header of each dead letter in a batch. The letters have no values in which its name could appear."""
    readers = [wire.Reader(rest) for rest in batch.split(f"__dlq.errors.{name}".encode())[1:]]
    return [bytes(reader.take(reader.varint())).decode() for reader in readers]


class ShareGroups:
    # Besides the topics that the groups read, these must have full ISRs before another disk is lost.
    OWN_TOPICS = (DEAD_LETTERS, OFFSETS)

    def __init__(self, cluster: Cluster, clients: Clients, partitions: dict[str, int]) -> None:
        """Starts the members. `partitions` has the number of partitions of each topic."""
        self.cluster, self.clients, self.partitions = cluster, clients, partitions
        cluster.create_topic(DEAD_LETTERS, 1, 3, {"errors.deadletterqueue.group.enable": "true",
                                                  "min.insync.replicas": "2"})
        for topic in partitions:
            share_wire.set_group_configs(cluster, group_of(topic), {
                "share.auto.offset.reset": "earliest", "share.record.lock.duration.ms": LOCK_MS,
                "errors.deadletterqueue.topic.name": DEAD_LETTERS})
            cluster.coordinator(group_of(topic), wire.GROUP)
            clients.ask("share", topic, group_of(topic), LOCK_MS)

    def drain(self) -> None:
        """Makes the members accept all records."""
        self.clients.ask("drain")

    def finish(self) -> None:
        """Waits until no group lags, and adds the dead letters to the history. The producers have stopped."""
        wait_for(self._lagging, "the share groups have finished all records")
        self.clients.ask("leave")
        for batch in self.cluster.read_partition(DEAD_LETTERS, 0):
            sources = (header_values(batch.raw, name) for name in ("topic", "partition", "offset"))
            for topic, partition, offset in zip(*sources, strict=True):
                self.clients.ask("letter", name_of(topic, partition), offset)

    def _lagging(self) -> str:
        lagging = []
        for topic, count in self.partitions.items():
            offsets = share_wire.offsets(self.cluster, group_of(topic))
            for number in range(count):
                start, lag = offsets.get((topic, number), (-1, -1))
                if lag != 0:
                    lagging.append(f"{name_of(topic, number)} starts at {start} with lag {lag}")
        return ", ".join(lagging)
