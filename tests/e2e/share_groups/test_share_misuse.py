"""Misuses of the seven APIs of share groups, and their error codes. The file also passes with GARAMD=kafka."""
import contextlib
import itertools
import typing
from collections.abc import Callable, Iterator

import pytest

from support import share_wire as share
from support.cluster import Cluster, eventually
from support.kafka_broker import IS_KAFKA
from support.share_wire import (ACCEPT, CLOSE, FENCED_MEMBER_EPOCH, GAP, GROUP_ID_NOT_FOUND, GROUP_MAX_SIZE_REACHED,
                                INVALID_GROUP_ID, INVALID_RECORD_STATE, INVALID_REQUEST, INVALID_SHARE_SESSION_EPOCH,
                                NON_EMPTY_GROUP, NONE, OPEN, RELEASE, RENEW, SHARE_SESSION_LIMIT_REACHED,
                                SHARE_SESSION_NOT_FOUND, UNKNOWN_MEMBER_ID, UNKNOWN_TOPIC_ID,
                                UNKNOWN_TOPIC_OR_PARTITION, UNSUPPORTED_VERSION, WAIT, Acknowledgement)
from tools.cluster import wire
from tools.cluster.wire import Message

TOPIC, UNKNOWN_ID = "jobs", b"unknown-topic-id"
MEMBERS_MAX, SESSIONS_MAX = 2, 8
UNKNOWN_SERVER_ERROR = -1
NAMES = (f"workers-{number}" for number in itertools.count())


@pytest.fixture(scope="module")
def shared(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    """One broker. The topic has the offsets 0 to 9 in one batch."""
    settings = {"group.share.max.size": MEMBERS_MAX, "group.share.max.share.sessions": SESSIONS_MAX}
    with contextlib.closing(Cluster(tmp_path_factory.mktemp("shared"), 1, share.FAST_SETTINGS | settings)) as cluster:
        cluster.start().create_topic(TOPIC, 1)
        share.produce(cluster, TOPIC, 10)
        yield cluster


class Member(share.ShareConsumer):
    """The steps of the tables. Those that prepare return the member, and the others a response."""

    def __init__(self, cluster: Cluster, group: str) -> None:
        super().__init__(cluster, group, [TOPIC])
        self.key = (self.ids[TOPIC], 0)
        self.others: list[Member] = []

    def other(self) -> Member:
        self.others.append(Member(self.cluster, self.group))
        return self.others[-1]

    def disconnect(self) -> None:
        super().disconnect()
        for other in self.others:
            other.disconnect()

    def joined(self) -> Member:
        self.join()
        return self

    def left(self) -> Member:
        self.joined().close()
        return self

    def opened(self) -> Member:
        """Opens a session without partitions."""
        assert self.session(TOPIC).fetch()["error_code"] == NONE
        return self

    def holding(self, **configs: typing.Any) -> Member:
        """Acquires the offsets 0 to 9."""
        share.set_group_configs(self.cluster, self.group, {"share.auto.offset.reset": "earliest", **configs})
        assert self.joined().receive(TOPIC).ranges == [(0, 9, 1)]
        return self

    def after(self, *acknowledgements: Acknowledgement) -> Member:
        assert self.acknowledge(TOPIC, acknowledgements) == NONE
        return self

    def closed(self) -> Member:
        assert self.ack(share_session_epoch=CLOSE)["error_code"] == NONE
        return self

    def in_consumer_group(self) -> Member:
        """Creates a group of another type with the same name."""
        assert errors_in(self.commit()) == []
        return self

    def beat(self, epoch: int = 0, topics: list[str] | None = None, **fields: typing.Any) -> Message:
        return share.heartbeat(self.cluster, self.group, self.member, epoch, topics, **fields)

    def get(self, *acknowledgements: Acknowledgement, key: tuple[bytes, int] | None = None,
            **fields: typing.Any) -> Message:
        return self.session(TOPIC).fetch({key or self.key: acknowledgements}, **fields)

    def ack(self, *acknowledgements: Acknowledgement, key: tuple[bytes, int] | None = None,
            **fields: typing.Any) -> Message:
        return self.session(TOPIC).acknowledge({key or self.key: acknowledgements}, **fields)

    def topics(self, *lists: list[Acknowledgement]) -> list[Message]:
        """Names the partition once for each list."""
        return [topic for each in lists for topic in share.topics_field({self.key: each})]

    def ask(self, api: str, version: int, **fields: typing.Any) -> Message:
        return share.call_coordinator(self.cluster, self.group, api, version, **fields)

    def describe(self, group: str | None = None) -> Message:
        return share.describe_group(self.cluster, self.group if group is None else group)

    def starts(self, topics: dict[str, list[int]] | None = None, group: str | None = None) -> Message:
        return share.describe_offsets(self.cluster, self.group if group is None else group, topics)

    def alter(self, starts: dict[str, dict[int, int]], group: str | None = None) -> Message:
        return share.alter_offsets(self.cluster, self.group if group is None else group, starts)

    def delete(self, *topics: str, group: str | None = None) -> Message:
        return share.delete_offsets(self.cluster, self.group if group is None else group, topics)

    def commit(self) -> Message:
        def committed() -> Message | None:
            response = self.ask("OffsetCommit", 9, group_id=self.group, topics=[
                {"name": TOPIC, "partitions": [{"partition_index": 0, "committed_offset": 1}]}])
            return None if {code for _, code in errors_in(response)} & share.COORDINATOR_ERRORS else response

        return dict(eventually(committed, WAIT))


type Error = tuple[str, int]


def errors_in(message: Message, place: str = "request") -> list[Error]:
    """The error codes of a response, each with its place: the request, a topic, a partition or an acknowledgement."""
    found = [(place, message.get("error_code", NONE)), ("acknowledgement", message.get("acknowledge_error_code", NONE))]
    for field, inner in (("responses", "topic"), ("topics", "topic"), ("partitions", "partition"),
                         ("groups", "request"), ("results", "request"), ("coordinators", "request")):
        found += [error for part in message.get(field) or [] for error in errors_in(part, inner)]
    return [error for error in found if error[1] != NONE]


def whole(code: int) -> list[Error]:
    return [("request", code)]


def topic(code: int) -> list[Error]:
    return [("topic", code)]


def partition(code: int) -> list[Error]:
    return [("partition", code)]


def acknowledgement(code: int) -> list[Error]:
    return [("acknowledgement", code)]


type Table = dict[str, tuple[Callable[[Member], Message], list[Error]]]
ALL = (0, 9, ACCEPT)

HEARTBEAT: Table = {
    "an empty group ID": (lambda m: Member(m.cluster, "").beat(0, [TOPIC]), whole(INVALID_REQUEST)),
    "a blank group ID": (lambda m: Member(m.cluster, " ").beat(0, [TOPIC]), whole(INVALID_REQUEST)),
    "an empty member ID": (lambda m: m.beat(0, [TOPIC], member_id=""), whole(INVALID_REQUEST)),
    "a member ID of 37 characters": (lambda m: m.beat(0, [TOPIC], member_id="m" * 37), whole(INVALID_REQUEST)),
    "an empty rack": (lambda m: m.beat(0, [TOPIC], rack_id=""), whole(INVALID_REQUEST)),
    "a join with null topics": (lambda m: m.beat(0), whole(INVALID_REQUEST)),
    "a join without topics": (lambda m: m.beat(0, []), whole(INVALID_REQUEST)),
    "a join with an unknown topic": (lambda m: m.beat(0, ["missing"]), []),
    "a join with an invalid topic name": (lambda m: m.beat(0, ["two words"]), []),
    "a second join": (lambda m: m.joined().beat(0, [TOPIC]), []),
    "no topics after the join": (lambda m: m.joined().beat(m.epoch, []), []),
    "epoch -2": (lambda m: m.joined().beat(-2), whole(INVALID_REQUEST)),
    "a future epoch": (lambda m: m.joined().beat(99), whole(FENCED_MEMBER_EPOCH)),
    "no such group": (lambda m: m.beat(1), whole(GROUP_ID_NOT_FOUND)),
    "leaving no such group": (lambda m: m.beat(-1), whole(GROUP_ID_NOT_FOUND)),
    "no such member": (lambda m: m.joined().other().beat(1), whole(UNKNOWN_MEMBER_ID)),
    "leaving twice": (lambda m: m.left().beat(-1), whole(UNKNOWN_MEMBER_ID)),
    "a consumer group": (lambda m: m.in_consumer_group().beat(0, [TOPIC]), whole(GROUP_ID_NOT_FOUND)),
    "a full group": (lambda m: m.joined().other().joined().other().beat(0, [TOPIC]), whole(GROUP_MAX_SIZE_REACHED)),
}

DESCRIBE: Table = {
    "no such group": (lambda m: m.describe(), whole(GROUP_ID_NOT_FOUND)),
    "an empty group ID": (lambda m: m.describe(""), whole(INVALID_GROUP_ID)),
    "a consumer group": (lambda m: m.in_consumer_group().describe(), whole(GROUP_ID_NOT_FOUND)),
    "a group without members": (lambda m: m.left().describe(), []),
}

FETCH: Table = {
    "a null group ID": (lambda m: m.get(group_id=None), whole(INVALID_REQUEST)),
    "a null member ID": (lambda m: m.get(member_id=None), whole(INVALID_REQUEST)),
    "an empty member ID": (lambda m: m.get(member_id=""), whole(INVALID_REQUEST)),
    "a member ID of 37 characters": (lambda m: m.get(member_id="m" * 37), whole(INVALID_REQUEST)),
    "a member ID of 36 wide characters": (lambda m: m.joined().get(member_id="가" * 36), []),
    "a member that has not joined": (lambda m: m.holding().other().get(), []),
    "no such group": (lambda m: m.get(max_wait_ms=5000), partition(UNKNOWN_SERVER_ERROR)),
    "acknowledgements with epoch 0": (lambda m: m.get(ALL), whole(INVALID_REQUEST)),
    "no session": (lambda m: m.get(share_session_epoch=1), whole(SHARE_SESSION_NOT_FOUND)),
    "closing no session": (lambda m: m.get(share_session_epoch=CLOSE), whole(SHARE_SESSION_NOT_FOUND)),
    "a closed session": (lambda m: m.opened().closed().get(share_session_epoch=1), whole(SHARE_SESSION_NOT_FOUND)),
    "another group's session": (lambda m: m.opened().get(group_id="other"), whole(SHARE_SESSION_NOT_FOUND)),
    "a future epoch": (lambda m: m.opened().get(share_session_epoch=2), whole(INVALID_SHARE_SESSION_EPOCH)),
    "a repeated epoch": (lambda m: m.opened().opened().get(share_session_epoch=1), whole(INVALID_SHARE_SESSION_EPOCH)),
    "epoch -2": (lambda m: m.opened().get(share_session_epoch=-2), whole(INVALID_SHARE_SESSION_EPOCH)),
    "an unknown topic ID": (lambda m: m.get(key=(UNKNOWN_ID, 0)), partition(UNKNOWN_TOPIC_ID)),
    "a topic ID of zeros": (lambda m: m.get(key=(bytes(16), 0)), partition(UNKNOWN_TOPIC_ID)),
    "an unknown partition": (lambda m: m.get(key=(m.key[0], 1)), partition(UNKNOWN_TOPIC_OR_PARTITION)),
    "a negative partition": (lambda m: m.get(key=(m.key[0], -1)), partition(UNKNOWN_TOPIC_OR_PARTITION)),
    "a repeated partition": (lambda m: m.holding().get(topics=m.topics([], [])), []),
    "forgetting an unknown partition": (
        lambda m: m.holding().get(forgotten_topics_data=[{"topic_id": UNKNOWN_ID, "partitions": [7]}]), []),
    "a negative wait": (lambda m: m.holding().get(max_wait_ms=-1), []),
    "negative MinBytes": (lambda m: m.holding().get(min_bytes=-1), []),
    # For the next two, Kafka's code throws an exception.
    "negative MaxBytes": (lambda m: m.holding().after((0, 9, RELEASE)).get(max_bytes=-1),
                          partition(UNKNOWN_SERVER_ERROR) if IS_KAFKA else []),
    "an unknown acquire mode": (lambda m: m.holding().get(share_acquire_mode=2),
                                whole(UNKNOWN_SERVER_ERROR if IS_KAFKA else INVALID_REQUEST)),
    "negative MaxRecords": (lambda m: m.holding().after((0, 9, RELEASE)).get(max_records=-1), []),
    "a negative BatchSize": (lambda m: m.holding().after((0, 9, RELEASE)).get(batch_size=-1), []),
    **{f"a renewal with {field}": (
        lambda m, field=field: m.opened().get((0, 9, RENEW), is_renew_ack=True, **{field: 1}), whole(INVALID_REQUEST))
       for field in ("max_wait_ms", "min_bytes", "max_bytes", "max_records")},
    "a renewal without IsRenewAck": (lambda m: m.holding().get((0, 9, RENEW)), acknowledgement(INVALID_REQUEST)),
    "acknowledging beyond the window": (lambda m: m.holding().get((0, 10, ACCEPT)), acknowledgement(INVALID_REQUEST)),
    "acknowledging another member's records": (
        lambda m: m.holding().other().opened().get(ALL), acknowledgement(INVALID_RECORD_STATE)),
    "acknowledging an unknown topic ID": (lambda m: m.opened().get(ALL, key=(UNKNOWN_ID, 0)),
                                          partition(UNKNOWN_TOPIC_ID) + acknowledgement(UNKNOWN_TOPIC_ID)),
    "acknowledging with epoch -1": (lambda m: m.holding().get(ALL, share_session_epoch=CLOSE), []),
}

ACKNOWLEDGE: Table = {
    "a null group ID": (lambda m: m.opened().ack(group_id=None), whole(INVALID_REQUEST)),
    "a null member ID": (lambda m: m.opened().ack(member_id=None), whole(INVALID_REQUEST)),
    "an empty member ID": (lambda m: m.opened().ack(member_id=""), whole(INVALID_REQUEST)),
    "a member ID of 37 characters": (lambda m: m.opened().ack(member_id="m" * 37), whole(INVALID_REQUEST)),
    "epoch 0": (lambda m: m.opened().ack(share_session_epoch=OPEN), whole(INVALID_SHARE_SESSION_EPOCH)),
    "a future epoch": (lambda m: m.opened().ack(share_session_epoch=2), whole(INVALID_SHARE_SESSION_EPOCH)),
    "no session": (lambda m: m.ack(share_session_epoch=1), whole(SHARE_SESSION_NOT_FOUND)),
    "closing twice": (lambda m: m.opened().closed().ack(share_session_epoch=CLOSE), whole(SHARE_SESSION_NOT_FOUND)),
    "an unknown topic ID": (lambda m: m.opened().ack(ALL, key=(UNKNOWN_ID, 0)), partition(UNKNOWN_TOPIC_ID)),
    "an unknown partition": (lambda m: m.opened().ack(ALL, key=(m.key[0], 1)), partition(UNKNOWN_TOPIC_OR_PARTITION)),
    "a share partition that is not loaded": (lambda m: m.opened().ack(ALL), partition(UNKNOWN_TOPIC_OR_PARTITION)),
    "no batches": (lambda m: m.opened().ack(), []),
    "a reversed range": (lambda m: m.opened().ack((5, 4, ACCEPT)), partition(INVALID_REQUEST)),
    "unordered ranges": (lambda m: m.holding().ack((5, 9, ACCEPT), (0, 4, ACCEPT)), partition(INVALID_REQUEST)),
    "overlapping ranges": (lambda m: m.holding().ack((0, 5, ACCEPT), (4, 9, ACCEPT)), partition(INVALID_REQUEST)),
    "ranges with a common offset": (
        lambda m: m.holding().ack((1, 5, ACCEPT), (5, 9, ACCEPT)), partition(INVALID_RECORD_STATE)),
    "a negative offset": (lambda m: m.holding().ack((-2, 4, ACCEPT)), partition(INVALID_REQUEST)),
    "a range that ends beyond the window": (lambda m: m.holding().ack((5, 10, ACCEPT)), partition(INVALID_REQUEST)),
    "a range beyond the window": (lambda m: m.holding().ack((10, 12, ACCEPT)), partition(INVALID_REQUEST)),
    "the greatest offset": (lambda m: m.holding().ack((0, 2**63 - 1, ACCEPT)), partition(INVALID_REQUEST)),
    "no types": (lambda m: m.holding().ack((0, 9, [])), partition(INVALID_REQUEST)),
    "too few types": (lambda m: m.holding().ack((0, 9, [ACCEPT, GAP])), partition(INVALID_REQUEST)),
    "too many types": (lambda m: m.holding().ack((0, 0, [ACCEPT, GAP])), partition(INVALID_REQUEST)),
    "type 5": (lambda m: m.holding().ack((0, 9, 5), is_renew_ack=True), partition(INVALID_REQUEST)),
    "type -1": (lambda m: m.holding().ack((0, 9, -1)), partition(INVALID_REQUEST)),
    "a renewal without IsRenewAck": (lambda m: m.holding().ack((0, 9, RENEW)), partition(INVALID_REQUEST)),
    "a renewal in version 1": (lambda m: m.holding().ack((0, 9, RENEW), version=1), partition(INVALID_REQUEST)),
    "IsRenewAck without a renewal": (lambda m: m.holding().ack(ALL, is_renew_ack=True), []),
    "a renewal that the group forbids": (
        lambda m: m.holding(**{"share.renew.acknowledge.enable": "false"}).ack((0, 9, RENEW), is_renew_ack=True),
        partition(INVALID_RECORD_STATE)),
    "another member's records": (lambda m: m.holding().other().opened().ack(ALL), partition(INVALID_RECORD_STATE)),
    "released records": (lambda m: m.holding().after((0, 9, RELEASE)).ack(ALL), partition(INVALID_RECORD_STATE)),
    "accepted records in the window": (
        lambda m: m.holding().after((5, 9, ACCEPT)).ack((5, 9, ACCEPT)), partition(INVALID_RECORD_STATE)),
    "accepted records below the start": (lambda m: m.holding().after((0, 4, ACCEPT)).ack((0, 4, ACCEPT)), []),
    "records beyond an empty window": (
        lambda m: m.holding().after(ALL).ack((10, 12, ACCEPT)), partition(INVALID_RECORD_STATE)),
    "a repeated partition, of which the last counts": (
        lambda m: m.holding().ack(topics=m.topics([(5, 4, ACCEPT)], [ALL])), []),
}

DESCRIBE_OFFSETS: Table = {
    "no such group": (lambda m: m.starts(), []),
    "a partition of no such group": (lambda m: m.starts({TOPIC: [0]}), []),
    "an empty group ID": (lambda m: m.starts(group=""), []),
    "a consumer group": (lambda m: m.in_consumer_group().starts(), []),
    "an unknown topic": (lambda m: m.joined().starts({"missing": [0]}), []),
    "no topics": (lambda m: m.joined().starts({}), []),
}

ALTER_OFFSETS: Table = {
    "no such group": (lambda m: m.alter({TOPIC: {0: 3}}), []),
    "an empty group ID": (lambda m: m.alter({TOPIC: {0: 3}}, group=""), whole(INVALID_GROUP_ID)),
    "a consumer group": (lambda m: m.in_consumer_group().alter({TOPIC: {0: 3}}), whole(GROUP_ID_NOT_FOUND)),
    "a group with members": (lambda m: m.joined().alter({TOPIC: {0: 3}}), whole(NON_EMPTY_GROUP)),
    "an unknown topic": (lambda m: m.left().alter({"missing": {0: 3}}), partition(UNKNOWN_TOPIC_OR_PARTITION)),
    "an unknown partition": (lambda m: m.left().alter({TOPIC: {1: 3}}), partition(UNKNOWN_TOPIC_OR_PARTITION)),
    "an offset beyond the log": (lambda m: m.left().alter({TOPIC: {0: 99}}), []),
    "offset -1": (lambda m: m.left().alter({TOPIC: {0: -1}}), []),
    "no topics": (lambda m: m.left().alter({}), []),
}

DELETE_OFFSETS: Table = {
    "no such group": (lambda m: m.delete(TOPIC), whole(GROUP_ID_NOT_FOUND)),
    "an empty group ID": (lambda m: m.delete(TOPIC, group=""), whole(INVALID_GROUP_ID)),
    "a consumer group": (lambda m: m.in_consumer_group().delete(TOPIC), whole(GROUP_ID_NOT_FOUND)),
    "a group with members": (lambda m: m.joined().delete(TOPIC), whole(NON_EMPTY_GROUP)),
    "an unknown topic": (lambda m: m.left().delete("missing"), topic(UNKNOWN_TOPIC_OR_PARTITION)),
    "a topic without offsets": (lambda m: m.left().delete("__consumer_offsets"), topic(UNKNOWN_TOPIC_OR_PARTITION)),
    "no topics": (lambda m: m.left().delete(), []),
}


def find_share_coordinator(member: Member, key: str, version: int = 6) -> Message:
    with member.cluster[1].connect() as connection:
        return dict(connection.call("FindCoordinator", version, key_type=2, coordinator_keys=[key]))


OTHER_APIS: Table = {
    "OffsetCommit": (lambda m: m.left().commit(), partition(GROUP_ID_NOT_FOUND)),
    "OffsetFetch": (lambda m: m.joined().ask("OffsetFetch", 9, groups=[{"group_id": m.group, "topics": None}]), []),
    "ConsumerGroupHeartbeat": (lambda m: m.left().ask(
        "ConsumerGroupHeartbeat", 1, group_id=m.group, member_id=m.member, rebalance_timeout_ms=1000,
        subscribed_topic_names=[TOPIC], topic_partitions=[]), whole(GROUP_ID_NOT_FOUND)),
    "ConsumerGroupDescribe": (
        lambda m: m.left().ask("ConsumerGroupDescribe", 1, group_ids=[m.group]), whole(GROUP_ID_NOT_FOUND)),
    "DeleteGroups with members": (
        lambda m: m.joined().ask("DeleteGroups", 2, groups_names=[m.group]), whole(NON_EMPTY_GROUP)),
    "DeleteGroups without members": (lambda m: m.left().ask("DeleteGroups", 2, groups_names=[m.group]), []),
    "FindCoordinator": (lambda m: find_share_coordinator(m.joined(), f"a:b:{share.new_member_id()}:0"), []),
    "FindCoordinator with an invalid key": (lambda m: find_share_coordinator(m, "a:b:0"), whole(INVALID_REQUEST)),
    "FindCoordinator in version 5": (
        lambda m: find_share_coordinator(m, f"a:{share.new_member_id()}:0", 5), whole(INVALID_REQUEST)),
}

TABLES = {"ShareGroupHeartbeat": HEARTBEAT, "ShareGroupDescribe": DESCRIBE, "ShareFetch": FETCH,
          "ShareAcknowledge": ACKNOWLEDGE, "DescribeShareGroupOffsets": DESCRIBE_OFFSETS,
          "AlterShareGroupOffsets": ALTER_OFFSETS, "DeleteShareGroupOffsets": DELETE_OFFSETS, "other": OTHER_APIS}


@pytest.fixture
def member(healthy: Cluster) -> Iterator[Member]:
    """A member of a new group. It has not joined yet."""
    with Member(healthy, next(NAMES)) as new:
        yield typing.cast(Member, new)


@pytest.mark.parametrize(("api", "misuse"), [(api, misuse) for api, table in TABLES.items() for misuse in table])
def test_a_misuse_has_kafkas_error(member: Member, api: str, misuse: str) -> None:
    act, expected = TABLES[api][misuse]
    assert errors_in(act(member)) == expected


def test_a_failed_acknowledgement_changes_no_record(member: Member) -> None:
    member.holding().after((8, 9, RELEASE))
    assert errors_in(member.ack((0, 3, ACCEPT), (7, 8, ACCEPT))) == partition(INVALID_RECORD_STATE)
    member.after((0, 7, RELEASE))


def test_the_number_of_sessions_is_limited(member: Member) -> None:
    def open_another() -> bool:  # The sessions of earlier tests may still be closing.
        return member.other().session(TOPIC).fetch()["error_code"] == NONE

    for _ in range(SESSIONS_MAX):
        eventually(open_another, WAIT)
    last = member.others[-1].session(TOPIC)
    assert errors_in(member.session(TOPIC).fetch(max_wait_ms=50)) == whole(SHARE_SESSION_LIMIT_REACHED)
    assert errors_in(last.fetch(share_session_epoch=OPEN)) == [], "a member can replace its own session"
    last.connection.close()
    eventually(open_another, WAIT, "a session ends with its connection")


def set_share_version(member: Member, level: int) -> None:
    with member.cluster[1].connect() as connection:
        update = {"feature": "share.version", "max_version_level": level, "upgrade_type": 1 if level else 2}
        assert errors_in(connection.call("UpdateFeatures", 2, timeout_ms=10_000, feature_updates=[update])) == []
    eventually(lambda: (errors_in(member.describe()) == whole(UNSUPPORTED_VERSION)) == (level == 0), WAIT)


def test_every_api_needs_the_feature(member: Member) -> None:
    member.cluster.coordinator(member.group, wire.GROUP)
    set_share_version(member, 0)
    try:
        responses = [member.beat(0, [TOPIC]), member.describe(), member.get(), member.ack(share_session_epoch=1),
                     member.starts(), member.alter({TOPIC: {0: 3}}), member.delete(TOPIC)]
    finally:
        set_share_version(member, 2)
    assert [errors_in(response) for response in responses] == [whole(UNSUPPORTED_VERSION)] * 7
