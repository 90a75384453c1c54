"""Single requests without retries, so that the history has the result of each."""
import contextlib
import random
import typing
from collections.abc import Iterator, Mapping

from operations import batches
from operations.events import INPUTS, NO_OFFSET, OFFSETS, PLAIN, WORKERS, Log
from operations.nodes import Node
from support.cluster import looks
from tools.cluster import wire
from tools.cluster.wire import Message

REQUEST_SECONDS = 2.0
NETWORK_EXCEPTION, GROUP_ID_NOT_FOUND = 13, 69
READ_COMMITTED = 1
#: A fetch that compaction overtakes is empty. After this many in a row, the checker reports the missing records.
EMPTY_RESPONSES_MAX = 3


class Failed(Exception):
    """A request has got an error, or no response."""

    def __init__(self, what: str, code: int) -> None:
        super().__init__(f"{what}: error {code}")
        self.code = code


class Position(typing.NamedTuple):
    offset: int
    epoch: int = -1  # The leader epoch of the batch before the offset.


class Fetched(typing.NamedTuple):
    log: Log
    next: Position
    last_stable_offset: int


def errors_in(message: Message) -> Iterator[int]:
    for name, value in message.items():
        if name.endswith("error_code") and value:
            yield value
        elif isinstance(value, list):
            for item in value:
                if isinstance(item, dict):
                    yield from errors_in(item)


class Client:
    """Every method that sends one request raises Failed."""

    def __init__(self, nodes: Mapping[int, Node], chance: random.Random) -> None:
        self.nodes, self.chance = nodes, chance
        self.connections: dict[int, wire.Connection] = {}
        self.views: dict[int, wire.Metadata] = {}  # One for each responding broker, in a random order.

    def refresh(self) -> None:
        """Connects again, and reads each broker's metadata."""
        while self.connections:
            self.connections.popitem()[1].close()
        running = [number for number, node in self.nodes.items() if node.is_broker and node.is_running()]
        self.views = {}
        for node in self.chance.sample(running, len(running)):
            with contextlib.suppress(Failed), self._connection(node, "Metadata") as connection:
                self.views[node] = connection.metadata(None)

    def members(self) -> list[int]:
        """The brokers that have the topics. Another broker is still joining, or has formed its own cluster."""
        return [node for node, view in self.views.items() if PLAIN in view.topics]

    def bootstrap(self) -> str:
        return ",".join(self.nodes[node].address for node in self.members())

    def partitions(self) -> dict[str, wire.Partition]:
        """The partition of each topic, as one broker shows it."""
        return {name: partition for node in self.members()[:1]
                for name, topic in self.views[node].topics.items() for partition in topic.partitions}

    def await_leaders(self, seconds: float) -> bool:
        """Waits until all running brokers respond and every topic can be read, even if it is read-only."""
        for _ in looks(seconds, 0.25):
            self.refresh()
            running = sum(node.is_broker and node.is_running() for node in self.nodes.values())
            with contextlib.suppress(Failed):
                if len(self.members()) == running and all(self.end(topic) >= 0 for topic in self.partitions()):
                    return True
        return False

    @contextlib.contextmanager
    def _connection(self, node: int, api: str) -> Iterator[wire.Connection]:
        try:
            if node not in self.connections:
                self.connections[node] = self.nodes[node].connect(REQUEST_SECONDS)
            yield self.connections[node]
        except (wire.ConnectionLost, TimeoutError) as error:
            if node in self.connections:
                self.connections.pop(node).close()
            raise Failed(f"{api} to broker {node}", NETWORK_EXCEPTION) from error

    def call(self, topic: str, api: str, version: int, /, **fields: typing.Any) -> Message:
        """Calls the topic's leader. The leader of an internal topic is the coordinator."""
        partition = self.partitions().get(topic)
        if partition is None or partition.leader not in self.members():
            raise Failed(f"{api} for {topic}", wire.LEADER_NOT_AVAILABLE)
        with self._connection(partition.leader, api) as connection:
            response: Message = connection.call(api, version, **fields)
        if code := next(errors_in(response), wire.NONE):
            raise Failed(f"{api} for {topic} to broker {partition.leader}", code)
        return response

    def local_start(self, topic: str) -> int:
        response = self.call(topic, "ListOffsets", 8, replica_id=-1, topics=[
            {"name": topic, "partitions": [{"current_leader_epoch": -1, "timestamp": -4}]}])
        return int(response["topics"][0]["partitions"][0]["offset"])

    def end(self, topic: str) -> int:
        response = self.call(topic, "ListOffsets", 1, replica_id=-1, topics=[
            {"name": topic, "partitions": [{"timestamp": -1}]}])
        return int(response["topics"][0]["partitions"][0]["offset"])

    def produce(self, topic: str, batch: bytes, version: int = 9, transactional_id: str | None = None) -> int:
        response = self.call(topic, "Produce", version, transactional_id=transactional_id, acks=-1, timeout_ms=1000,
                             topic_data=[{"name": topic, "partition_data": [{"records": batch}]}])
        return int(response["responses"][0]["partition_responses"][0]["base_offset"])

    def fetch(self, topic: str, start: Position) -> Fetched:
        response = self.call(topic, "Fetch", 4, isolation_level=READ_COMMITTED, topics=[
            {"topic": topic, "partitions": [{"fetch_offset": start.offset, "partition_max_bytes": 1 << 20}]}])
        row = response["responses"][0]["partitions"][0]
        found = wire.batches(row["records"] or b"")
        aborted = [(each["producer_id"], each["first_offset"]) for each in row["aborted_transactions"] or []]
        log = [record for record in batches.without_aborted(found, aborted) if record[0] >= start.offset]
        end = Position(found[-1].last_offset + 1, found[-1].leader_epoch) if found else start
        return Fetched(log, end, row["last_stable_offset"])

    def resume(self, topic: str, start: Position) -> Fetched:
        """Fetches as a consumer with auto.offset.reset=earliest that detects a truncation (KIP-320)."""
        if start.epoch >= 0:
            response = self.call(topic, "OffsetForLeaderEpoch", 2, topics=[
                {"topic": topic, "partitions": [{"leader_epoch": start.epoch}]}])
            row = response["topics"][0]["partitions"][0]
            if row["end_offset"] < 0:  # This replica does not know the epoch.
                raise Failed(f"epoch {start.epoch} of {topic}", wire.NOT_LEADER_OR_FOLLOWER)
            start = min(start, Position(row["end_offset"], row["leader_epoch"]))
        try:
            return self.fetch(topic, max(start, Position(0)))
        except Failed as failure:
            if failure.code != wire.OFFSET_OUT_OF_RANGE:
                raise
        return self.fetch(topic, Position(0))

    def read(self, topic: str) -> Log:
        """Reads up to the last stable offset."""
        self.end(topic)  # Fails while a new leader's high watermark may be stale.
        log: Log = []
        position = Position(0)
        empty_responses = 0
        while empty_responses < EMPTY_RESPONSES_MAX:
            fetched = self.fetch(topic, position)
            log += fetched.log
            if fetched.next.offset >= fetched.last_stable_offset >= 0:
                break
            empty_responses = empty_responses + 1 if fetched.next.offset <= position.offset else 0
            position = fetched.next
        return log

    def read_all(self) -> dict[str, Log]:
        if not self.views:
            raise Failed("Metadata", NETWORK_EXCEPTION)
        return {topic: self.read(topic) for topic in self.partitions() if not topic.startswith("__")}

    def committed(self, group: str, stable: bool = False) -> Position:
        """The committed offset of a group, or the start offset of the share group."""
        if group != WORKERS:
            response = self.call(OFFSETS, "OffsetFetch", 7, group_id=group, require_stable=stable,
                                 topics=[{"name": INPUTS[group], "partition_indexes": [0]}])
            row = response["topics"][0]["partitions"][0]
            return Position(row["committed_offset"], row["committed_leader_epoch"])
        try:
            response = self.call(OFFSETS, "DescribeShareGroupOffsets", 0, groups=[
                {"group_id": group, "topics": [{"topic_name": INPUTS[group], "partitions": [0]}]}])
        except Failed as failure:
            if failure.code != GROUP_ID_NOT_FOUND:
                raise
            return Position(NO_OFFSET)
        return Position(response["groups"][0]["topics"][0]["partitions"][0]["start_offset"])


def commit_of(position: Position) -> list[Message]:
    """The `topics` of an OffsetCommit or a TxnOffsetCommit."""
    return [{"name": PLAIN, "partitions": [
        {"committed_offset": position.offset, "committed_leader_epoch": position.epoch}]}]
