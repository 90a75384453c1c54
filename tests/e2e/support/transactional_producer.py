"""A minimal transactional producer that speaks each generation of the protocol."""
from __future__ import annotations

import itertools
import struct
from collections.abc import Callable

from support import kafka_wire as wire
from support.cluster import Cluster, eventually
from support.compact_wire import Reader, array, call, length, text

ADD_PARTITIONS, ADD_OFFSETS, END, COMMIT_OFFSETS, DESCRIBE = 24, 25, 26, 28, 65
CONCURRENT_TRANSACTIONS = 51
# Retriable errors: a leader or coordinator is new, or the previous transaction is ending.
RETRIABLE = frozenset({wire.NOT_LEADER_OR_FOLLOWER, 14, 15, 16, 19, CONCURRENT_TRANSACTIONS})
# Before KIP-890; with its first part (TRANSACTION_ABORTABLE); with its second (one epoch per transaction).
OLD, ABORTABLE, NEW_EPOCHS = GENERATIONS = range(3)
VERSIONS = {wire.PRODUCE: (9, 11, 12), wire.INIT_PRODUCER_ID: (4, 5, 5), ADD_PARTITIONS: (3, 3, 3),
            ADD_OFFSETS: (3, 4, 4), END: (3, 4, 5), COMMIT_OFFSETS: (3, 4, 5), DESCRIBE: (0, 0, 0)}
WAIT = 30
NAMES = (f"by-hand-{number}" for number in itertools.count())


def first_error(reader: Reader) -> int:
    """Reads the error code of the next topic's first partition."""
    reader.text(), reader.length(), reader.number("i")
    return reader.number("h")


class Producer:
    """Request methods return the error code. Methods named after a state enter that state and return self."""

    def __init__(self, cluster: Cluster, topic: str, generation: int) -> None:
        self.cluster, self.topic, self.generation, self.name = cluster, topic, generation, next(NAMES)
        self.id, self.epoch, self.sequence = -1, -1, 0
        self.retriable = RETRIABLE
        assert self.init() == wire.NONE

    def init(self, timeout_ms: int = 60_000, name: str | None = None, as_itself: bool = False) -> int:
        identity = (self.id, self.epoch) if as_itself else (-1, -1)
        body = text(self.name if name is None else name) + struct.pack(">iqh", timeout_ms, *identity)
        return self._retry(lambda: self._update_identity(self._send(wire.INIT_PRODUCER_ID, body)))

    def add(self, *others: str, error_of: str | None = None) -> int:
        """Adds partition 0 of its topic and of `others`. Returns the error for `error_of`, by default its own topic."""
        topics = array(text(topic) + array([struct.pack(">i", 0)]) + b"\0" for topic in (self.topic, *others))

        def attempt() -> int:
            reader = self._send(ADD_PARTITIONS, self._head() + topics)
            reader.at = reader.data.index(text(error_of or self.topic), reader.at)
            return first_error(reader)

        return self._retry(attempt)

    def add_offsets(self) -> int:
        return self._retry(lambda: self._send(ADD_OFFSETS, self._head() + text(self.name)).number("h"))

    def commit_offset(self) -> int:
        """Commits an offset for an empty group that is named after the producer."""
        offset = struct.pack(">iqi", 0, 1, -1) + text(None) + b"\0"
        body = text(self.name) + self._head() + struct.pack(">i", -1) + text("") + text(None)
        body += array([text(self.topic) + array([offset]) + b"\0"])

        def attempt() -> int:
            reader = self._send(COMMIT_OFFSETS, body, wire.GROUP)
            reader.length()
            return first_error(reader)

        return self._retry(attempt)

    def end(self, commit: bool) -> int:
        def attempt() -> int:
            reader = self._send(END, self._head() + struct.pack(">?", commit))
            return self._update_identity(reader) if self.generation == NEW_EPOCHS else reader.number("h")

        return self._retry(attempt)

    def write(self, partition: int = 0, named: bool = True) -> int:
        """Writes one record. Sequence numbers are tracked only for partition 0."""
        data = wire.batch([b"x"], attributes=0x10, producer=(self.id, self.epoch, 0 if partition else self.sequence))
        part = struct.pack(">i", partition) + length(len(data) + 1) + data + b"\0"
        body = text(self.name if named else None) + struct.pack(">hi", -1, 10_000)
        body += array([text(self.topic) + array([part]) + b"\0"])

        def attempt() -> int:
            with self.cluster.connect_leader(self.topic, partition) as connection:
                reader = call(connection, wire.PRODUCE, VERSIONS[wire.PRODUCE][self.generation], body)
            reader.length()
            return first_error(reader)

        error = self._retry(attempt)
        self.sequence += error == wire.NONE and partition == 0
        return error

    def began(self) -> Producer:
        assert self.generation == NEW_EPOCHS or self.add() == wire.NONE
        assert self.write() == wire.NONE
        return self

    def ended(self, commit: bool) -> Producer:
        """Ends a transaction and waits for its markers. Until then a partition accepts records, also on Kafka.

        The producer behaves as if the response was lost, so it does not learn the next epoch.
        """
        self.began()._ignore_response(lambda: self.end(commit))
        return self._await(b"CompleteCommit" if commit else b"CompleteAbort")

    def timed_out(self) -> Producer:
        assert self.init(timeout_ms=1) == wire.NONE
        assert self.add() == wire.NONE
        return self._await(b"CompleteAbort")

    def replaced(self) -> Producer:
        """Lets another producer initialize with the same transactional ID."""
        return self._ignore_response(self.init)

    def with_wrong_id(self) -> Producer:
        """Switches to a producer ID that does not belong to its transactional ID."""
        self.id, self.sequence = self.id + 1_000_000, 0
        return self

    def _head(self) -> bytes:
        return text(self.name) + struct.pack(">qh", self.id, self.epoch)

    def _send(self, api: int, body: bytes, kind: int = wire.TRANSACTION) -> Reader:
        with self.cluster[self.cluster.coordinator(self.name, kind)].connect() as connection:
            reader = call(connection, api, VERSIONS[api][self.generation], body)
        reader.number("i")  # throttle_time_ms
        return reader

    def _retry(self, attempt: Callable[[], int]) -> int:
        (error,) = eventually(lambda: {attempt()} - self.retriable, WAIT, "a non-retriable response")
        return int(error)

    def _update_identity(self, response: Reader) -> int:
        error = response.number("h")
        if error == wire.NONE:
            self.id, self.epoch, self.sequence = response.number("q"), response.number("h"), 0
        return error

    def _ignore_response(self, request: Callable[[], int]) -> Producer:
        before = self.id, self.epoch, self.sequence
        assert request() == wire.NONE
        self.id, self.epoch, self.sequence = before
        return self

    def _await(self, state: bytes) -> Producer:
        eventually(lambda: state in self._send(DESCRIBE, array([text(self.name)])).data, WAIT, state.decode())
        return self
