"""A minimal transactional producer that speaks each generation of the protocol."""
import itertools
import typing
from collections.abc import Callable

from support.cluster import Cluster, eventually
from tools.cluster import wire

CONCURRENT_TRANSACTIONS = 51
# Retriable errors: a leader or coordinator is new, or the previous transaction is ending.
RETRIABLE = frozenset({wire.NOT_LEADER_OR_FOLLOWER, 14, 15, 16, 19, CONCURRENT_TRANSACTIONS})
# Before KIP-890; with its first part (TRANSACTION_ABORTABLE); with its second (one epoch per transaction).
OLD, ABORTABLE, NEW_EPOCHS = GENERATIONS = range(3)
VERSIONS = {"Produce": (9, 11, 12), "InitProducerId": (4, 5, 5), "AddPartitionsToTxn": (3, 3, 3),
            "AddOffsetsToTxn": (3, 4, 4), "EndTxn": (3, 4, 5), "TxnOffsetCommit": (3, 4, 5),
            "DescribeTransactions": (0, 0, 0)}
WAIT = 30
NAMES = (f"by-hand-{number}" for number in itertools.count())


class Producer:
    """Request methods return the error code. Methods named after a state enter that state and return self."""

    def __init__(self, cluster: Cluster, topic: str, generation: int) -> None:
        self.cluster, self.topic, self.generation, self.name = cluster, topic, generation, next(NAMES)
        self.id, self.epoch, self.sequence = -1, -1, 0
        self.retriable = RETRIABLE
        assert self.init() == wire.NONE

    def init(self, timeout_ms: int = 60_000, name: str | None = None, as_itself: bool = False) -> int:
        identity = self._identity() if as_itself else {}
        request = identity | {"transactional_id": self.name if name is None else name,
                              "transaction_timeout_ms": timeout_ms}
        return self._retry(lambda: self._update_identity(self._send("InitProducerId", **request)))

    def add(self, *others: str, error_of: str | None = None) -> int:
        """Adds partition 0 of its topic and of `others`. Returns the error for `error_of`, by default its own topic."""
        fields = self._identity() | {"topics": [{"name": topic, "partitions": [0]} for topic in (self.topic, *others)]}

        def attempt() -> int:
            response = self._send("AddPartitionsToTxn", **{f"v3_and_below_{name}": fields[name] for name in fields})
            topics = [row for row in response["results_by_topic_v3_and_below"]
                      if row["name"] == (error_of or self.topic)]
            return wire.only_partition(topics, "results_by_partition")["partition_error_code"]

        return self._retry(attempt)

    def add_offsets(self) -> int:
        return self._retry(lambda: self._send("AddOffsetsToTxn", **self._identity(), group_id=self.name)["error_code"])

    def commit_offset(self) -> int:
        """Commits an offset for an empty group that is named after the producer."""
        offset = {"partition_index": 0, "committed_offset": 1, "committed_metadata": None}

        def attempt() -> int:
            response = self._send("TxnOffsetCommit", wire.GROUP, **self._identity(), group_id=self.name,
                                  topics=[{"name": self.topic, "partitions": [offset]}])
            return wire.only_partition(response["topics"])["error_code"]

        return self._retry(attempt)

    def end(self, commit: bool) -> int:
        def attempt() -> int:
            response = self._send("EndTxn", **self._identity(), committed=commit)
            return self._update_identity(response) if self.generation == NEW_EPOCHS else response["error_code"]

        return self._retry(attempt)

    def write(self, partition: int = 0, named: bool = True) -> int:
        """Writes one record. Sequence numbers are tracked only for partition 0."""
        data = wire.batch([b"x"], attributes=0x10, producer=(self.id, self.epoch, 0 if partition else self.sequence))

        def attempt() -> int:
            with self.cluster.connect_leader(self.topic, partition) as connection:
                response = connection.call(
                    "Produce", VERSIONS["Produce"][self.generation], transactional_id=self.name if named else None,
                    acks=-1, timeout_ms=10_000,
                    topic_data=[{"name": self.topic, "partition_data": [{"index": partition, "records": data}]}])
            return wire.only_partition(response["responses"], "partition_responses")["error_code"]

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
        return self._await("CompleteCommit" if commit else "CompleteAbort")

    def timed_out(self) -> Producer:
        assert self.init(timeout_ms=1) == wire.NONE
        assert self.add() == wire.NONE
        return self._await("CompleteAbort")

    def replaced(self) -> Producer:
        """Lets another producer initialize with the same transactional ID."""
        return self._ignore_response(self.init)

    def with_wrong_id(self) -> Producer:
        """Switches to a producer ID that does not belong to its transactional ID."""
        self.id, self.sequence = self.id + 1_000_000, 0
        return self

    def _identity(self) -> wire.Message:
        return {"transactional_id": self.name, "producer_id": self.id, "producer_epoch": self.epoch}

    def _send(self, api: str, kind: int = wire.TRANSACTION, /, **fields: typing.Any) -> wire.Message:
        with self.cluster[self.cluster.coordinator(self.name, kind)].connect() as connection:
            return connection.call(api, VERSIONS[api][self.generation], **fields)

    def _retry(self, attempt: Callable[[], int]) -> int:
        (error,) = eventually(lambda: {attempt()} - self.retriable, WAIT, "a non-retriable response")
        return int(error)

    def _update_identity(self, response: wire.Message) -> int:
        if response["error_code"] == wire.NONE:
            self.id, self.epoch, self.sequence = response["producer_id"], response["producer_epoch"], 0
        return response["error_code"]

    def _ignore_response(self, request: Callable[[], int]) -> Producer:
        before = self.id, self.epoch, self.sequence
        assert request() == wire.NONE
        self.id, self.epoch, self.sequence = before
        return self

    def _await(self, state: str) -> Producer:
        def is_reached() -> bool:
            (found,) = self._send("DescribeTransactions", transactional_ids=[self.name])["transaction_states"]
            return found["transaction_state"] == state

        eventually(is_reached, WAIT, state)
        return self
