"""A blocking connection to one broker. Not thread-safe.

A call raises ConnectionLost if the broker closes the connection, and TimeoutError if it does not respond. Kafka's error
codes are returned. Times are in seconds.
"""
import socket
import struct
from collections.abc import Iterable, Mapping
from typing import Any, NamedTuple

from tools.cluster.ports import HOST
from tools.cluster.wire.codec import Message, api_key, decode_response, encode_request
from tools.cluster.wire.encoding import MalformedResponse, string

CLIENT_ID = "garam-dev"


class ConnectionLost(Exception):
    """The broker has closed the connection, or cannot be reached."""


class Sent(NamedTuple):
    """A request whose response has not been read yet."""

    api: str
    version: int
    correlation: int


class Partition(NamedTuple):
    error: int
    index: int  # type: ignore[assignment]  # It hides tuple.index.
    leader: int
    epoch: int
    replicas: list[int]
    isr: list[int]
    offline: list[int]


class Topic(NamedTuple):
    error: int
    name: str
    internal: bool
    partitions: list[Partition]


class Metadata(NamedTuple):
    brokers: dict[int, tuple[str, int]]
    cluster: str | None
    controller: int
    topics: dict[str, Topic]


class Produced(NamedTuple):
    error: int
    base_offset: int


class Fetched(NamedTuple):
    error: int
    high_watermark: int
    data: bytes


def only_partition(topics: list[Message], field: str = "partitions") -> Message:
    """The result in a response for one topic and one partition."""
    (topic,) = topics
    (partition,) = topic[field]
    return dict(partition)


def _frame(key: int, version: int, correlation: int, client_id: str | bytes | None, body: bytes) -> bytes:
    data = struct.pack(">hhi", key, version, correlation) + string(client_id) + body
    return struct.pack(">i", len(data)) + data


def request_frame(api: str, version: int, /, **fields: Any) -> bytes:
    """A whole request, for a caller that has its own sockets. It has correlation ID 0 and no client ID."""
    return _frame(api_key(api), version, 0, None, encode_request(api, version, fields))


class Connection:
    def __init__(self, port: int, host: str = HOST, timeout: float = 10.0) -> None:
        try:
            self.socket = socket.create_connection((host, port), timeout)
        except OSError as error:
            raise ConnectionLost(str(error)) from error
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.client_id: str | bytes = CLIENT_ID
        self._correlation = 0

    def __enter__(self) -> Connection:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        self.socket.close()

    # --- any request, by its schema ---

    def call(self, api: str, version: int, /, **fields: Any) -> Message:
        """For example: call("DeleteGroups", 2, groups_names=["a"])["results"][0]["error_code"]"""
        return self.receive(self.send(api, version, **fields))

    def send(self, api: str, version: int, /, **fields: Any) -> Sent:
        return Sent(api, version, self.send_body(api_key(api), version, encode_request(api, version, fields)))

    def receive(self, sent: Sent) -> Message:
        """Responses must be read in the order of their requests."""
        frame = self.receive_frame()
        if frame[:4] != struct.pack(">i", sent.correlation):
            raise MalformedResponse(f"the response is not that of request {sent.correlation}, {sent.api}")
        return decode_response(sent.api, sent.version, frame[4:])

    # --- bytes, for malformed requests ---

    def send_body(self, key: int, version: int, body: bytes) -> int:
        """Sends a valid header and then `body`. Returns the correlation ID."""
        self._correlation += 1
        self.send_raw(_frame(key, version, self._correlation, self.client_id, body))
        return self._correlation

    def send_raw(self, data: bytes) -> None:
        try:
            self.socket.sendall(data)
        except OSError as error:
            raise ConnectionLost(str(error)) from error

    def receive_frame(self) -> bytes:
        (size,) = struct.unpack(">i", self._receive(4))
        return self._receive(size)

    def is_closed(self) -> bool:
        """Waits until the broker closes the connection. Returns False if it sends data instead."""
        try:
            return not self._receive(1)
        except ConnectionLost:
            return True

    def _receive(self, size: int) -> bytes:
        data = bytearray()
        while len(data) < size:
            try:
                part = self.socket.recv(min(size - len(data), 1 << 20))
            except TimeoutError:
                raise
            except OSError as error:
                raise ConnectionLost(str(error)) from error
            if not part:
                raise ConnectionLost("the connection was closed")
            data += part
        return bytes(data)

    # --- frequent requests, in versions that every release supports ---

    def api_versions(self, version: int = 0) -> tuple[int, dict[int, tuple[int, int]]]:
        """Returns the error and each API's range of versions. `version` is 0, or one that the broker rejects."""
        response = self.receive(self.send("ApiVersions", version)._replace(version=0))
        return response["error_code"], {row["api_key"]: (row["min_version"], row["max_version"])
                                        for row in response["api_keys"]}

    def metadata(self, topics: Iterable[str] | None = (), create: bool = False) -> Metadata:
        """None asks for all topics."""
        response = self.call("Metadata", 7, topics=None if topics is None else [{"name": name} for name in topics],
                             allow_auto_topic_creation=create)
        brokers = {row["node_id"]: (row["host"], row["port"]) for row in response["brokers"]}
        # A partition's fields are in the order of the schema.
        found = {row["name"]: Topic(row["error_code"], row["name"], row["is_internal"],
                                    [Partition(*partition.values()) for partition in row["partitions"]])
                 for row in response["topics"]}
        return Metadata(brokers, response["cluster_id"], response["controller_id"], found)

    def create_topic(self, name: str, partitions: int = -1, replicas: int = -1,
                     configs: Mapping[str, str] | None = None, timeout: float = 10.0) -> tuple[int, str | None]:
        """Returns the error code and the message."""
        topic = {"name": name, "num_partitions": partitions, "replication_factor": replicas,
                 "configs": [{"name": key, "value": value} for key, value in (configs or {}).items()]}
        (result,) = self.call("CreateTopics", 4, topics=[topic], timeout_ms=int(timeout * 1000))["topics"]
        return result["error_code"], result["error_message"]

    def delete_topic(self, name: str, timeout: float = 10.0) -> int:
        (result,) = self.call("DeleteTopics", 3, topic_names=[name], timeout_ms=int(timeout * 1000))["responses"]
        return int(result["error_code"])

    def find_coordinator(self, key: str | bytes, kind: int) -> tuple[int, int]:
        """Returns the error and the node, for a group or a transactional ID."""
        response = self.call("FindCoordinator", 1, key=key, key_type=kind)
        return response["error_code"], response["node_id"]

    def init_producer_id(self, transactional_id: str | None = None) -> tuple[int, int, int]:
        """Returns the error, the ID and the epoch."""
        response = self.call("InitProducerId", 1, transactional_id=transactional_id, transaction_timeout_ms=60_000)
        return response["error_code"], response["producer_id"], response["producer_epoch"]

    def send_produce(self, topic: str, partition: int, data: bytes, acks: int = -1, timeout: float = 10.0) -> Sent:
        return self.send("Produce", 7, acks=acks, timeout_ms=int(timeout * 1000),
                         topic_data=[{"name": topic, "partition_data": [{"index": partition, "records": data}]}])

    def receive_produce(self, sent: Sent) -> Produced:
        result = only_partition(self.receive(sent)["responses"], "partition_responses")
        return Produced(result["error_code"], result["base_offset"])

    def produce(self, topic: str, partition: int, data: bytes, acks: int = -1, timeout: float = 10.0) -> Produced:
        return self.receive_produce(self.send_produce(topic, partition, data, acks, timeout))

    def send_fetch(self, topic: str, partition: int, offset: int, wait: float = 0.5, size_max: int = 4 << 20,
                   min_bytes: int = 1) -> Sent:
        wanted = {"partition": partition, "fetch_offset": offset, "partition_max_bytes": size_max}
        return self.send("Fetch", 4, max_wait_ms=int(wait * 1000), min_bytes=min_bytes, max_bytes=size_max,
                         topics=[{"topic": topic, "partitions": [wanted]}])

    def receive_fetch(self, sent: Sent) -> Fetched:
        result = only_partition(self.receive(sent)["responses"])
        return Fetched(result["error_code"], result["high_watermark"], result["records"] or b"")

    def fetch(self, topic: str, partition: int, offset: int, wait: float = 0.5, size_max: int = 4 << 20,
              min_bytes: int = 1) -> Fetched:
        return self.receive_fetch(self.send_fetch(topic, partition, offset, wait, size_max, min_bytes))

    def list_offset(self, topic: str, partition: int, timestamp: int) -> tuple[int, int]:
        """Returns the error and the offset."""
        topics = [{"name": topic, "partitions": [{"partition_index": partition, "timestamp": timestamp}]}]
        result = only_partition(self.call("ListOffsets", 1, replica_id=-1, topics=topics)["topics"])
        return result["error_code"], result["offset"]
