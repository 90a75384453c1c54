"""A minimal member of a streams group (KIP-1071). It sends StreamsGroupHeartbeat v1 as Kafka Streams does."""
import dataclasses
import typing

from support.cluster import Cluster, eventually
from tools.cluster.wire import GROUP, Message

# Retriable errors: the coordinator's topic is being created, or its leader is new.
RETRIABLE = {14, 15, 16}
WAIT = 30
type Tasks = dict[str, list[int]]


def task_rows(tasks: Tasks | None) -> list[Message] | None:
    return None if tasks is None else [{"subtopology_id": name, "partitions": numbers}
                                       for name, numbers in tasks.items()]


@dataclasses.dataclass
class Subtopology:
    """A subtopology with one source topic and one changelog."""
    source: str
    changelog: str
    changelog_partitions: int = 0
    regex: tuple[str, ...] = ()

    def message(self) -> Message:
        return {"subtopology_id": "0", "source_topics": [self.source], "source_topic_regex": self.regex,
                "state_changelog_topics": [{"name": self.changelog, "partitions": self.changelog_partitions}]}


@dataclasses.dataclass
class Response:
    error: int
    epoch: int
    statuses: list[int]
    active: Tasks | None


class StreamsMember:
    """Builds heartbeats from its fields. Each call returns the response."""

    def __init__(self, cluster: Cluster, group: str, name: str, topology: Subtopology) -> None:
        self.cluster, self.group, self.name, self.topology = cluster, group, name, topology
        self.epoch, self.instance = 0, None

    def send(self, **changed: typing.Any) -> Response:
        """Sends a valid heartbeat, except for the fields in `changed`."""
        epoch = changed.get("epoch", self.epoch)
        joins = epoch == 0
        topology: Subtopology | None = changed.get("topology", self.topology if joins else None)
        active, standby, warmup = map(task_rows, changed.get("owned", [{} if joins else None] * 3))
        request = {
            "group_id": changed.get("group", self.group), "member_id": changed.get("name", self.name),
            "member_epoch": epoch, "endpoint_information_epoch": -1,
            "instance_id": changed.get("instance", self.instance),
            "rebalance_timeout_ms": changed.get("rebalance_timeout_ms", 60_000 if joins else -1),
            "topology": topology and {"epoch": changed.get("topology_epoch", 0), "subtopologies": [topology.message()]},
            "active_tasks": active, "standby_tasks": standby, "warmup_tasks": warmup,
            "process_id": self.name if joins else None, "client_tags": [] if joins else None,
            "shutdown_application": changed.get("shuts_down", False)}
        responses: list[Response] = []

        def is_final() -> bool:
            responses.append(self._call(request))
            return responses[-1].error not in RETRIABLE

        eventually(is_final, WAIT, "the coordinator responds")
        if responses[-1].error == 0:
            self.epoch = responses[-1].epoch
        return responses[-1]

    def _call(self, request: Message) -> Response:
        with self.cluster[self.cluster.coordinator(self.group, GROUP)].connect() as connection:
            response = connection.call("StreamsGroupHeartbeat", 1, **request)
        active = response["active_tasks"]
        return Response(response["error_code"], response["member_epoch"],
                        [status["status_code"] for status in response["status"] or []],
                        None if active is None else {row["subtopology_id"]: row["partitions"] for row in active})
