"""The processes and data directories of a layout."""
import contextlib
import pathlib
import subprocess
from collections.abc import Iterator

from operations import batches
from operations.sequence import CONTROLLERS, Layout
from support.cluster import Broker
from tools.cluster.ports import HOST, free_ports

CLUSTER_ID = "AAECAwQFBgcICQoLDA0ODw"
SETTINGS = {
    "auto.create.topics.enable": "false",
    "controller.listener.names": "CONTROLLER",
    # Twice the defaults, because heartbeats are most of a sequence's CPU time.
    "garam.heartbeat.ms": 200, "garam.suspect.ms": 800, "garam.election.ms": 800,
    "garam.scrub.mb.per.second": 0,
    "garam.shards": 1,
    "garam.shutdown.max.ms": 1000,
    "group.share.assignment.interval.ms": 0,
    "log.cleaner.backoff.ms": 300,
    "log.cleaner.dedupe.buffer.size": 1 << 20,
    "offsets.topic.num.partitions": 1,
    "transaction.state.log.num.partitions": 1,
}
# Each check of the retention rolls the active segments, which are then uploaded and deleted.
TIERED_SETTINGS = {"remote.log.storage.system.enable": "true", "log.retention.check.interval.ms": 500,
                   "log.segment.delete.delay.ms": 500, "remote.log.manager.task.retry.backoff.max.ms": 1000}
GROUP_IN_HEADER = slice(31, 39)


class Node(Broker):
    process: subprocess.Popen[bytes]  # After the first start.

    def __init__(self, directory: pathlib.Path, node: int, programs: pathlib.Path) -> None:
        port, self.control_port = free_ports(2)
        super().__init__(directory, node, port, {**SETTINGS, "node.id": node})
        self.is_broker = node not in CONTROLLERS
        self.address = f"{HOST}:{port}"
        self.program = str(programs / "garamd")
        self.data = directory / "data" / str(node)
        self.store = directory / "data" / "objects"
        self.data.mkdir(parents=True, exist_ok=True)
        clients = f"PLAINTEXT://{self.address}," if self.is_broker else ""
        self.settings |= {"log.dirs": self.data, "listeners": f"{clients}CONTROLLER://{HOST}:{self.control_port}"}

    def last_line(self) -> str:
        return str(self.log_text().strip().rpartition("\n")[2])

    def held(self, topic: str) -> set[str]:
        """The committed values in the broker's files, except those that it has set aside, and in earlier objects."""
        segments = []
        for segment in sorted(self.data.glob(f"{topic}-0.*[0-9]/*.log")):
            with contextlib.suppress(FileNotFoundError):  # Compacted or moved meanwhile.
                segments.append(segment.read_bytes())
        segments = [*self._objects_before(segments[0]), *segments] if segments else []
        stored = (batch for data in segments for batch in batches.in_segment(data))
        return {value for _, value in batches.committed(stored)}

    def _objects_before(self, first_segment: bytes) -> Iterator[bytes]:
        """docs/disk-format.md#objects has the fields of a name."""
        for path in sorted(self.store.glob("*/*/0/*.log")):
            fields, data = path.name.split("-"), path.read_bytes()
            is_earlier = int(fields[0]) <= int.from_bytes(first_segment[:8], "big")
            if is_earlier and data[GROUP_IN_HEADER] == first_segment[GROUP_IN_HEADER]:
                yield data[:int(fields[5])]


class Nodes(dict[int, Node]):
    def __init__(self, layout: Layout, directory: pathlib.Path, programs: pathlib.Path) -> None:
        super().__init__({node: Node(directory, node, programs) for node in layout.nodes})
        self.layout, self.directory, self.programs = layout, directory, programs
        for node in self.values():
            self._configure(node)

    def add(self, node: int) -> None:
        self[node] = Node(self.directory, node, self.programs)
        self._configure(self[node])

    def _configure(self, node: Node) -> None:
        voters = (f"{voter}@{HOST}:{self[voter].control_port}" for voter in self.layout.voters)
        node.settings |= {"controller.quorum.voters": ",".join(voters),
                          "default.replication.factor": self.layout.replicas}
        if self.layout.tiered:
            node.settings |= {**TIERED_SETTINGS, "rsm.config.dir": node.store}
        if self.layout.fixed_id:
            node.settings["garam.cluster.id"] = CLUSTER_ID
        if self.layout.dedicated:
            node.settings["process.roles"] = "broker" if node.is_broker else "controller"
            if node.is_broker:
                node.settings["listeners"] = f"PLAINTEXT://{node.address}"

    def down(self) -> list[int]:
        return [number for number, node in self.items() if not node.is_running()]

    def brokers(self) -> list[Node]:
        return [node for node in self.values() if node.is_broker]

    def held(self, topics: list[str]) -> dict[str, list[str]]:
        return {topic: sorted({value for node in self.brokers() if node.is_running() for value in node.held(topic)})
                for topic in topics}
