"""Raw requests of share groups (KIP-932), and a minimal share consumer. Responses are dictionaries.

    with ShareConsumer(cluster, "workers", ["jobs"]) as consumer:
        consumer.join()
        fetched = consumer.receive("jobs")       # .ranges == [(first, last, delivery count), ...]
        assert consumer.acknowledge("jobs", [(0, 4, ACCEPT), (5, 5, REJECT)]) == NONE
"""
import base64
import dataclasses
import typing
import uuid
from collections.abc import Iterable, Sequence

from support.cluster import Broker, Cluster, eventually
from tools.cluster import wire
from tools.cluster.wire import Message

GAP, ACCEPT, RELEASE, REJECT, RENEW = range(5)
BATCH_OPTIMIZED, RECORD_LIMIT = range(2)
OPEN, CLOSE = 0, -1  # Session epochs.

NONE, UNKNOWN_TOPIC_OR_PARTITION, NOT_LEADER_OR_FOLLOWER = 0, 3, 6
INVALID_GROUP_ID, UNKNOWN_MEMBER_ID, UNSUPPORTED_VERSION, INVALID_REQUEST = 24, 25, 35, 42
NON_EMPTY_GROUP, GROUP_ID_NOT_FOUND, GROUP_MAX_SIZE_REACHED, UNKNOWN_TOPIC_ID = 68, 69, 81, 100
FENCED_MEMBER_EPOCH, INVALID_RECORD_STATE, SHARE_SESSION_NOT_FOUND = 110, 121, 122
INVALID_SHARE_SESSION_EPOCH, FENCED_STATE_EPOCH, SHARE_SESSION_LIMIT_REACHED = 123, 124, 133
# The coordinator's topic is being created, or its leader is new.
COORDINATOR_ERRORS = {14, 15, 16}

WAIT = 30
GROUP_RESOURCE, SET, DELETE = 32, 0, 1
# Broker settings for tests: short heartbeats, and low bounds for the settings of groups. Kafka accepts them too.
FAST_SETTINGS = {
    "group.share.min.heartbeat.interval.ms": 100,
    "group.share.heartbeat.interval.ms": 100,
    "group.share.assignment.interval.ms": 0,
    "group.share.min.record.lock.duration.ms": 1000,
    "offsets.topic.num.partitions": 3,
    "share.coordinator.state.topic.num.partitions": 1,
}

# The first offset, the last offset, and one type for all of them or a list of types.
type Acknowledgement = tuple[int, int, int | list[int]]
# By topic ID and partition. A partition without acknowledgements has an empty list.
type Acknowledgements = dict[tuple[bytes, int], Sequence[Acknowledgement]]


def new_member_id() -> str:
    """An ID in the form that the Java client uses."""
    return base64.urlsafe_b64encode(uuid.uuid4().bytes).decode().rstrip("=")


def topic_id(cluster: Cluster, topic: str) -> bytes:
    with cluster.running()[0].connect() as connection:
        (found,) = connection.call("Metadata", 12, topics=[{"name": topic}], allow_auto_topic_creation=False)["topics"]
    assert found["error_code"] == NONE, f"Metadata of {topic}: {found['error_code']}"
    return bytes(found["topic_id"])


def produce(cluster: Cluster, topic: str, *batch_sizes: int, partition: int = 0) -> None:
    """Appends one batch of each size. A record's value is its position in its batch."""
    for size in batch_sizes:
        def is_appended(batch: bytes = wire.batch([b"%d" % i for i in range(size)])) -> bool:
            with cluster.connect_leader(topic, partition) as connection:
                return bool(connection.produce(topic, partition, batch).error == NONE)

        eventually(is_appended, WAIT, f"a batch in {topic}-{partition}")


def set_group_configs(cluster: Cluster, group: str, configs: dict[str, typing.Any]) -> None:
    """Returns when every running broker has the settings."""
    wanted = {key: str(value) for key, value in configs.items()}
    resource = {"resource_type": GROUP_RESOURCE, "resource_name": group}
    changes = [{"name": key, "config_operation": SET, "value": value} for key, value in wanted.items()]
    with cluster.running()[0].connect() as connection:
        (result,) = connection.call("IncrementalAlterConfigs", 1,
                                    resources=[{**resource, "configs": changes}])["responses"]
    assert result["error_code"] == NONE, result

    def has_them(broker: Broker) -> bool:
        with broker.connect() as connection:
            (shown,) = connection.call("DescribeConfigs", 4,
                                       resources=[{**resource, "configuration_keys": list(wanted)}])["results"]
        return {config["name"]: config["value"] for config in shown["configs"]} == wanted

    eventually(lambda: all(map(has_them, cluster.running())), WAIT, f"the settings of {group}")


# --- requests to the coordinator --------------------------------------------------------------------


def call_coordinator(cluster: Cluster, group: str, api: str, version: int, /, **fields: typing.Any) -> Message:
    """Repeats the request while the coordinator is not available."""
    def final_response() -> Message | None:
        with cluster[cluster.coordinator(group, wire.GROUP)].connect() as connection:
            response: Message = connection.call(api, version, **fields)
        errors = {part.get("error_code") for part in [response, *response.get("groups", [])]}
        return None if errors & COORDINATOR_ERRORS else response

    return dict(eventually(final_response, WAIT, f"a response to {api}"))


def heartbeat(cluster: Cluster, group: str, member: str, epoch: int, topics: Sequence[str] | None = None,
              **fields: typing.Any) -> Message:
    return call_coordinator(cluster, group, "ShareGroupHeartbeat", 1, **{
        "group_id": group, "member_id": member, "member_epoch": epoch, "subscribed_topic_names": topics, **fields})


def describe_group(cluster: Cluster, group: str, **fields: typing.Any) -> Message:
    """The group's part of the response."""
    return dict(call_coordinator(cluster, group, "ShareGroupDescribe", 1, group_ids=[group], **fields)["groups"][0])


def describe_offsets(cluster: Cluster, group: str, topics: dict[str, list[int]] | None = None) -> Message:
    """The group's part of the response. Without `topics`, it has all partitions of the group."""
    wanted = None if topics is None else [{"topic_name": name, "partitions": rows} for name, rows in topics.items()]
    return dict(call_coordinator(cluster, group, "DescribeShareGroupOffsets", 1,
                                 groups=[{"group_id": group, "topics": wanted}])["groups"][0])


def offsets(cluster: Cluster, group: str) -> dict[tuple[str, int], tuple[int, int]]:
    """The start offset and the lag, by topic and partition."""
    return {(topic["topic_name"], row["partition_index"]): (row["start_offset"], row["lag"])
            for topic in describe_offsets(cluster, group)["topics"] for row in topic["partitions"]}


def alter_offsets(cluster: Cluster, group: str, starts: dict[str, dict[int, int]]) -> Message:
    return call_coordinator(cluster, group, "AlterShareGroupOffsets", 0, group_id=group, topics=[
        {"topic_name": name, "partitions": [{"partition_index": index, "start_offset": start}
                                            for index, start in rows.items()]} for name, rows in starts.items()])


def delete_offsets(cluster: Cluster, group: str, topics: Iterable[str]) -> Message:
    return call_coordinator(cluster, group, "DeleteShareGroupOffsets", 0, group_id=group,
                            topics=[{"topic_name": name} for name in topics])


# --- requests to a leader ---------------------------------------------------------------------------


def topics_field(partitions: Acknowledgements) -> list[Message]:
    """The `topics` of a ShareFetch or a ShareAcknowledge."""
    by_topic: dict[bytes, list[Message]] = {}
    for (topic, index), acknowledgements in partitions.items():
        by_topic.setdefault(topic, []).append({"partition_index": index, "acknowledgement_batches": [
            {"first_offset": first, "last_offset": last,
             "acknowledge_types": types if isinstance(types, list) else [types]}
            for first, last, types in acknowledgements]})
    return [{"topic_id": topic, "partitions": rows} for topic, rows in by_topic.items()]


def partitions_in(response: Message) -> dict[tuple[bytes, int], Message]:
    """The partitions of a ShareFetch or ShareAcknowledge response, by topic ID and partition."""
    return {(topic["topic_id"], row["partition_index"]): row
            for topic in response["responses"] for row in topic["partitions"]}


class Session:
    """A share session on one broker, with its own connection. `fields` override those of a valid request."""

    def __init__(self, broker: Broker, group: str, member: str) -> None:
        self.connection = broker.connect()
        self.group, self.member, self.epoch = group, member, OPEN

    def __enter__(self) -> Session:
        return self

    def __exit__(self, *_: object) -> None:
        self.connection.close()

    def fetch(self, partitions: Acknowledgements | None = None, /, **fields: typing.Any) -> Message:
        limits = {"max_wait_ms": 0, "min_bytes": 1, "max_bytes": 1 << 20, "max_records": 500, "batch_size": 500}
        if fields.get("is_renew_ack"):
            limits = dict.fromkeys(limits, 0)
        return self._call("ShareFetch", partitions, {**limits, **fields})

    def acknowledge(self, partitions: Acknowledgements | None = None, /, **fields: typing.Any) -> Message:
        return self._call("ShareAcknowledge", partitions, fields)

    def _call(self, api: str, partitions: Acknowledgements | None, fields: Message) -> Message:
        fields = {"group_id": self.group, "member_id": self.member, "share_session_epoch": self.epoch,
                  "topics": topics_field(partitions or {}), **fields}
        response: Message = self.connection.call(api, fields.pop("version", 2), **fields)
        if response["error_code"] == NONE:
            self.epoch = fields["share_session_epoch"] + 1
        return response


@dataclasses.dataclass
class Fetched:
    """One partition of a ShareFetch response."""
    error: int  # The request's error, or else the partition's.
    acknowledge_error: int
    ranges: list[tuple[int, int, int]]  # The first offset, the last offset and the delivery count.
    batches: list[wire.Batch]

    @staticmethod
    def of(response: Message, partition: tuple[bytes, int]) -> Fetched:
        row = partitions_in(response).get(partition, {})
        return Fetched(response["error_code"] or row.get("error_code", NONE), row.get("acknowledge_error_code", NONE),
                       [(r["first_offset"], r["last_offset"], r["delivery_count"])
                        for r in row.get("acquired_records", [])], wire.batches(row.get("records") or b""))

    @property
    def counts(self) -> dict[int, int]:
        """The delivery count of each acquired offset."""
        return {offset: count for first, last, count in self.ranges for offset in range(first, last + 1)}

    @property
    def values(self) -> dict[int, bytes]:
        """The values of the acquired records, by offset."""
        acquired = self.counts
        return {record.offset: record.value for batch in self.batches for record in wire.records(batch)
                if record.offset in acquired}


class ShareConsumer:
    """A member with one session per leader. It sends heartbeats only when it is told to.

    Leaving its `with` block closes the connections as a crash does. `close` leaves the group."""

    def __init__(self, cluster: Cluster, group: str, topics: Sequence[str], member: str | None = None) -> None:
        self.cluster, self.group, self.member = cluster, group, member or new_member_id()
        self.ids = {topic: topic_id(cluster, topic) for topic in topics}
        self.epoch = 0
        self.assignment: dict[str, list[int]] = {}
        self.sessions: dict[int, Session] = {}  # By broker.

    def __enter__(self) -> ShareConsumer:
        return self

    def __exit__(self, *_: object) -> None:
        self.disconnect()

    def heartbeat(self) -> Message:
        response = heartbeat(self.cluster, self.group, self.member, self.epoch, None if self.epoch else list(self.ids))
        if response["error_code"] == NONE:
            self.epoch = response["member_epoch"]
        if response["assignment"] is not None:
            names = {id_: name for name, id_ in self.ids.items()}
            self.assignment = {names[row["topic_id"]]: sorted(row["partitions"])
                               for row in response["assignment"]["topic_partitions"] if row["partitions"]}
        return response

    def join(self) -> ShareConsumer:
        """Returns when the member has an assignment."""
        def is_assigned() -> bool:
            response = self.heartbeat()
            assert response["error_code"] == NONE, response
            return bool(self.assignment)

        eventually(is_assigned, WAIT, f"an assignment in {self.group}")
        return self

    def session(self, topic: str, partition: int = 0) -> Session:
        """The session on the partition's current leader."""
        leader = self.cluster.leader(topic, partition)
        if leader.node not in self.sessions:
            self.sessions[leader.node] = Session(leader, self.group, self.member)
        return self.sessions[leader.node]

    def fetch(self, topic: str, partition: int = 0, acknowledgements: Sequence[Acknowledgement] = (),
              **fields: typing.Any) -> Fetched:
        """Sends one ShareFetch. Use Session for several partitions of one leader: this drops the others' records."""
        key = (self.ids[topic], partition)
        return Fetched.of(self.session(topic, partition).fetch({key: acknowledgements}, **fields), key)

    def receive(self, topic: str, partition: int = 0, **fields: typing.Any) -> Fetched:
        """Fetches until it has acquired records."""
        def with_records() -> Fetched | None:
            fetched = self.fetch(topic, partition, **{"max_wait_ms": 500, **fields})
            return fetched if fetched.ranges else None

        return typing.cast(Fetched, eventually(with_records, WAIT, f"records of {topic}-{partition}"))

    def acknowledge(self, topic: str, acknowledgements: Sequence[Acknowledgement], partition: int = 0,
                    **fields: typing.Any) -> int:
        """Returns the error of the request, or else that of the partition."""
        key = (self.ids[topic], partition)
        response = self.session(topic, partition).acknowledge({key: acknowledgements}, **fields)
        return int(response["error_code"] or partitions_in(response)[key]["error_code"])

    def disconnect(self) -> None:
        while self.sessions:
            self.sessions.popitem()[1].connection.close()

    def close(self) -> None:
        """Closes the sessions, which releases their records, and leaves the group."""
        for node, session in self.sessions.items():
            if session.epoch != OPEN and self.cluster[node].is_running():
                session.acknowledge(share_session_epoch=CLOSE)
        self.disconnect()
        if self.epoch > 0:
            assert heartbeat(self.cluster, self.group, self.member, -1)["error_code"] == NONE
        self.epoch, self.assignment = 0, {}
