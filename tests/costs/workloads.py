"""The fixed workloads, and the cluster that runs them."""
import dataclasses
import pathlib
import time
from collections.abc import Callable, Iterator

from callgrind import CountedBroker, Counts, wait_idle
from support.cluster import Cluster, eventually
from tools.cluster import wire

# The limit for every wait. Only a broker that hangs reaches it.
TIMEOUT_SECONDS = 120
# Longer than the delay after which a leader tells its followers of a commit (raft::Timing::commit_notice).
IDLE_SECONDS = 0.008
# A write checks its file first if the previous write is more than 100 ms old (storage/files/page_cache.cc). Reading the
# counts takes about that long, so without this minimum the machine's speed would decide whether the check is counted.
WRITE_INTERVAL_SECONDS = 0.1

NODES = [1, 2, 3]
SETTINGS = {
    # The defaults of these depend on the machine.
    "garam.shards": "1",
    "garam.memory.budget.bytes": str(1 << 30),
    # Heartbeats are rare, and no broker is suspected. A split vote at the start waits for the election timeout.
    "garam.heartbeat.ms": "3000",
    "garam.election.ms": "6000",
    "garam.suspect.ms": "600000",
    "garam.scrub.mb.per.second": "0",
    "auto.leader.rebalance.enable": "false",
}
AFTER_FSYNC = {"flush.messages": "1"}
BEFORE_FSYNC = {"flush.messages": str(2**63 - 1), "flush.ms": str(2**63 - 1)}

SMALL_BATCH = wire.batch([bytes(100)])
LARGE_BATCH = wire.batch([bytes(1024)] * 128)
REQUESTS = 24
TOPICS = 4
PARTITIONS_PER_TOPIC = 50

CREATION = "create a partition"
ON_LEADER, ON_FOLLOWER = ", leader", ", follower"


@dataclasses.dataclass
class Measurement:
    """Each sample is what one broker executed for `operations` operations."""

    name: str
    samples: list[Counts]
    operations: int = 1


class CountedCluster:
    """Three brokers under Callgrind."""

    def __init__(self, directory: pathlib.Path, settings: dict[str, str]) -> None:
        self.cluster = Cluster(directory, len(NODES), SETTINGS | settings)
        self.counted = {node: CountedBroker(self.cluster[node]) for node in NODES}

    def start(self) -> None:
        for node in NODES:
            self.cluster[node].start()
        self.controller = eventually(self.agreed_controller, TIMEOUT_SECONDS, "the cluster is ready", pause=0.1)
        for each in self.counted.values():
            each.start_counting(TIMEOUT_SECONDS)
        self.clients = {node: self.cluster[node].connect(TIMEOUT_SECONDS) for node in NODES}

    def agreed_controller(self) -> int | None:
        assert len(self.cluster.running()) == len(NODES), "a broker has exited"
        shown = [self.cluster.metadata([], node, TIMEOUT_SECONDS) for node in NODES]
        agreed = all(sorted(each.brokers) == NODES and each.controller == shown[0].controller for each in shown)
        return shown[0].controller if agreed else None

    def create_topic(self, name: str, partitions: int, replicas: list[int], configs: dict[str, str]) -> None:
        topic = {"name": name, "num_partitions": -1, "replication_factor": -1,
                 "assignments": [{"partition_index": index, "broker_ids": replicas} for index in range(partitions)],
                 "configs": [{"name": key, "value": value} for key, value in configs.items()]}
        response = self.clients[self.controller].call("CreateTopics", 4, topics=[topic],
                                                      timeout_ms=TIMEOUT_SECONDS * 1000)
        assert response["topics"][0]["error_code"] == wire.NONE, response

    def create_partition(self, topic: str, configs: dict[str, str]) -> int:
        """Creates a topic with one partition on all brokers. Returns its leader once all replicas are in sync."""
        self.create_topic(topic, 1, NODES, configs)

        def leader() -> int | None:
            for node, client in self.clients.items():
                partitions = client.metadata([topic]).topics[topic].partitions
                if partitions and partitions[0].leader == node and sorted(partitions[0].isr) == NODES:
                    return node
            return None

        return int(eventually(leader, TIMEOUT_SECONDS, f"a leader of {topic}", pause=0.1))

    def sample(self, nodes: list[int], request: Callable[[], object], count: int = REQUESTS,
               interval_seconds: float = 0) -> list[list[Counts]]:
        """Sends `count` requests to idle brokers, at least `interval_seconds` apart. Returns each node's samples."""
        brokers = [self.counted[node] for node in nodes]
        dumps = []
        for _ in range(count):
            wait_idle(self.cluster.running(), 0, TIMEOUT_SECONDS)
            for broker in brokers:
                broker.reset()
            wait_idle(self.cluster.running(), 0, TIMEOUT_SECONDS)
            request()
            wait_idle(self.cluster.running(), IDLE_SECONDS, TIMEOUT_SECONDS)
            next_at = time.monotonic() + interval_seconds
            for broker in brokers:
                broker.request_dump()
            dumps.append([broker.read_dump() for broker in brokers])
            time.sleep(max(0, next_at - time.monotonic()))
        return [list(samples) for samples in zip(*dumps, strict=True)]


def empty_samples(cluster: CountedCluster) -> list[Counts]:
    """What every sample contains in addition to its operations."""
    return cluster.sample([cluster.controller], lambda: None)[0]


def produce(cluster: CountedCluster, name: str, topic: str, leader: int, batch: bytes) -> Iterator[Measurement]:
    def request() -> None:
        result = cluster.clients[leader].produce(topic, 0, batch, timeout=TIMEOUT_SECONDS)
        assert result.error == wire.NONE, result

    followers = [node for node in NODES if node != leader]
    on_leader, first, second = cluster.sample([leader, *followers], request, interval_seconds=WRITE_INTERVAL_SECONDS)
    yield Measurement(name + ON_LEADER, on_leader)
    yield Measurement(name + ON_FOLLOWER, first + second)


def fetch(cluster: CountedCluster, name: str, topic: str, leader: int) -> Measurement:
    offset = 0

    def request() -> None:
        nonlocal offset
        (batch,) = wire.batches(cluster.clients[leader].fetch(topic, 0, offset, size_max=len(LARGE_BATCH)).data)
        offset = batch.last_offset + 1

    return Measurement(name, cluster.sample([leader], request)[0])


def many_partitions(cluster: CountedCluster) -> Iterator[Measurement]:
    """The partitions have one replica, because the messages of concurrent elections depend on timing.

    The replica is not on the controller, which polls for the leaders before it responds.
    """
    node = next(node for node in NODES if node != cluster.controller)
    topics: list[str] = []

    def shows_leaders(asked: int) -> bool:
        shown = cluster.clients[asked].metadata(topics).topics
        return all([each.leader for each in shown[name].partitions] == [node] * PARTITIONS_PER_TOPIC for name in topics)

    def create() -> None:
        topics.append(f"wide-{len(topics)}")
        cluster.create_topic(topics[-1], PARTITIONS_PER_TOPIC, [node], {})
        eventually(lambda: shows_leaders(cluster.controller), TIMEOUT_SECONDS, f"leaders of {topics[-1]}", pause=0.1)

    def describe() -> None:
        assert shows_leaders(node)

    yield Measurement(CREATION, cluster.sample([node], create, TOPICS)[0], PARTITIONS_PER_TOPIC)
    yield Measurement(f"metadata of {TOPICS * PARTITIONS_PER_TOPIC} partitions", cluster.sample([node], describe)[0])


def run_all(cluster: CountedCluster) -> Iterator[Measurement]:
    synced = cluster.create_partition("synced", AFTER_FSYNC)
    small = cluster.create_partition("small", BEFORE_FSYNC)
    large = cluster.create_partition("large", BEFORE_FSYNC)
    yield from produce(cluster, "produce 100 B after fsync", "synced", synced, SMALL_BATCH)
    yield from produce(cluster, "produce 100 B before fsync", "small", small, SMALL_BATCH)
    yield from produce(cluster, "produce 128 KiB before fsync", "large", large, LARGE_BATCH)
    yield fetch(cluster, "fetch 128 KiB", "large", large)
    yield from many_partitions(cluster)
