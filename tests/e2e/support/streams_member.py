"""A minimal member of a streams group (KIP-1071). It sends StreamsGroupHeartbeat v1 as Kafka Streams does."""
from __future__ import annotations

import dataclasses
import struct
import typing

from support.cluster import Cluster, eventually
from support.compact_wire import Reader, array, call, text
from support.kafka_wire import GROUP

HEARTBEAT = 88
# Retriable errors: the coordinator's topic is being created, or its leader is new.
RETRIABLE = {14, 15, 16}
WAIT = 30
Tasks = dict[str, list[int]]


def tasks(rows: Tasks | None) -> bytes:
    return array(None if rows is None else (
        text(name) + array(struct.pack(">i", number) for number in numbers) + b"\0" for name, numbers in rows.items()))


@dataclasses.dataclass
class Subtopology:
    """A subtopology with one source topic and one changelog."""
    source: str
    changelog: str
    changelog_partitions: int = 0
    regex: tuple[str, ...] = ()

    def encode(self) -> bytes:
        changelog = text(self.changelog) + struct.pack(">ih", self.changelog_partitions, 0) + array([]) + b"\0"
        return (text("0") + array([text(self.source)]) + array(map(text, self.regex)) + array([changelog])
                + array([]) + array([]) + array([]) + b"\0")


def read_tasks(reader: Reader) -> Tasks | None:
    rows = reader.array(lambda: reader.struct(reader.text, lambda: reader.array(lambda: reader.number("i"))))
    return None if rows is None else dict(rows)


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
        owned: tuple[Tasks | None, ...] = changed.get("owned", ({}, {}, {}) if joins else (None, None, None))
        body = text(changed.get("group", self.group)) + text(changed.get("name", self.name))
        body += struct.pack(">ii", epoch, -1) + text(changed.get("instance", self.instance)) + text(None)
        body += struct.pack(">i", changed.get("rebalance_timeout_ms", 60_000 if joins else -1))
        body += b"\xff" if topology is None else (
            b"\1" + struct.pack(">i", changed.get("topology_epoch", 0)) + array([topology.encode()]) + b"\0")
        body += b"".join(map(tasks, owned)) + text(self.name if joins else None)
        body += b"\xff" + array([] if joins else None) + array(None) + array(None)
        body += struct.pack(">?", changed.get("shuts_down", False))
        responses: list[Response] = []

        def is_final() -> bool:
            responses.append(self._call(body))
            return responses[-1].error not in RETRIABLE

        eventually(is_final, WAIT, "the coordinator responds")
        if responses[-1].error == 0:
            self.epoch = responses[-1].epoch
        return responses[-1]

    def _call(self, body: bytes) -> Response:
        with self.cluster[self.cluster.coordinator(self.group, GROUP)].connect() as connection:
            reader = call(connection, HEARTBEAT, 1, body)
        reader.number("i")  # throttle_time_ms
        error = reader.number("h")
        reader.text(), reader.text()  # The error message and the member ID.
        epoch, _, _, _ = (reader.number(form) for form in "iiiq")  # The member epoch, two intervals and a lag.
        statuses = reader.array(lambda: reader.struct(lambda: reader.number("b"), reader.text)) or []
        return Response(error, epoch, [code for code, _ in statuses], read_tasks(reader))
