"""The coordinator of share groups: members, offsets, the APIs of other group types, and failover.

The tests that use one broker also pass with GARAMD=kafka."""
import collections
import contextlib
import itertools
import typing
from collections.abc import Iterator

import pytest

from support import share_wire as share
from support.cluster import Cluster, eventually
from support.share_wire import (ACCEPT, GROUP_ID_NOT_FOUND, NONE, UNKNOWN_MEMBER_ID, UNKNOWN_TOPIC_OR_PARTITION, WAIT,
                                ShareConsumer)
from tools.cluster import wire
from tools.cluster.wire import Message

INCONSISTENT_GROUP_PROTOCOL = 23
SETTINGS = share.FAST_SETTINGS | {"group.share.min.session.timeout.ms": 500}
NAMES = (f"workers-{number}" for number in itertools.count())


@pytest.fixture(scope="module")
def shared(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    """One broker. Partition 0 of the topic has ten records, and partition 1 has none."""
    with contextlib.closing(Cluster(tmp_path_factory.mktemp("shared"), 1, SETTINGS)) as cluster:
        cluster.start().create_topic("jobs", 2)
        share.produce(cluster, "jobs", 10)
        yield cluster


@pytest.fixture
def group() -> str:
    return next(NAMES)


def join(cluster: Cluster, group: str, topic: str = "jobs") -> ShareConsumer:
    return ShareConsumer(cluster, group, [topic]).join()


def ask(cluster: Cluster, group: str, api: str, version: int, **fields: typing.Any) -> Message:
    return share.call_coordinator(cluster, group, api, version, **fields)


def await_offsets(cluster: Cluster, group: str, expected: dict[tuple[str, int], tuple[int, int]]) -> None:
    eventually(lambda: share.offsets(cluster, group) == expected, WAIT, f"the offsets {expected}")


def listed(cluster: Cluster, group: str, **filters: list[str]) -> list[tuple[str, str, str]]:
    return [(row["group_type"], row["protocol_type"], row["group_state"])
            for row in ask(cluster, group, "ListGroups", 5, **filters)["groups"] if row["group_id"] == group]


def test_members_share_the_partitions_evenly(healthy: Cluster, group: str) -> None:
    members = [join(healthy, group) for _ in range(4)]

    def members_per_partition() -> dict[int, int]:
        assert [member.heartbeat()["error_code"] for member in members] == [NONE] * len(members)
        return collections.Counter(index for member in members for index in member.assignment["jobs"])

    eventually(lambda: members_per_partition() == {0: 2, 1: 2}, WAIT)
    described = share.describe_group(healthy, group)
    assert (described["group_state"], described["assignor_name"]) == ("Stable", "simple")
    assert {row["member_id"]: {topic["topic_name"]: topic["partitions"]
                               for topic in row["assignment"]["topic_partitions"]}
            for row in described["members"]} == {member.member: member.assignment for member in members}
    while len(members) > 1:
        members.pop().close()
    eventually(lambda: members_per_partition() == {0: 1, 1: 1}, WAIT)


def test_a_silent_member_is_removed_after_the_groups_session_timeout(healthy: Cluster, group: str) -> None:
    share.set_group_configs(healthy, group, {"share.session.timeout.ms": 1000, "share.heartbeat.interval.ms": 150})
    member = share.new_member_id()
    joined = share.heartbeat(healthy, group, member, 0, ["jobs"])
    assert (joined["member_epoch"], joined["heartbeat_interval_ms"]) == (2, 150)
    eventually(lambda: share.describe_group(healthy, group)["group_state"] == "Empty", WAIT)
    assert share.heartbeat(healthy, group, member, 2)["error_code"] == UNKNOWN_MEMBER_ID


def test_a_group_is_listed_until_it_is_deleted_with_its_offsets(healthy: Cluster, group: str) -> None:
    member = join(healthy, group)
    assert listed(healthy, group, types_filter=["Share"]) == [("share", "share", "Stable")]
    assert listed(healthy, group, types_filter=["consumer", "classic"]) == []
    member.close()
    assert listed(healthy, group, states_filter=["empty"]) == [("share", "share", "Empty")]
    assert share.offsets(healthy, group) == {("jobs", 0): (-1, -1), ("jobs", 1): (-1, -1)}
    assert ask(healthy, group, "DeleteGroups", 2, groups_names=[group])["results"][0]["error_code"] == NONE
    assert (listed(healthy, group), share.offsets(healthy, group)) == ([], {})


def test_a_reset_creates_the_group_and_decides_where_delivery_starts(healthy: Cluster, group: str) -> None:
    response = share.alter_offsets(healthy, group, {"jobs": {0: 4}})
    assert response["responses"] == [{"topic_name": "jobs", "topic_id": share.topic_id(healthy, "jobs"), "partitions": [
        {"partition_index": 0, "error_code": NONE, "error_message": None}]}]
    described = share.describe_group(healthy, group)
    assert (described["group_state"], described["group_epoch"], described["assignment_epoch"]) == ("Empty", 1, 1)
    assert share.offsets(healthy, group) == {("jobs", 0): (4, 6)}
    with join(healthy, group) as member:
        assert member.receive("jobs").ranges == [(4, 9, 1)]
        assert member.acknowledge("jobs", [(4, 4, ACCEPT), (7, 8, ACCEPT)]) == NONE
        await_offsets(healthy, group, {("jobs", 0): (5, 3), ("jobs", 1): (0, 0)})
        member.close()


def test_deleting_offsets_forgets_whole_topics(healthy: Cluster, group: str) -> None:
    share.alter_offsets(healthy, group, {"jobs": {0: 4, 1: 0}})
    outcomes = [share.delete_offsets(healthy, group, ["jobs"])["responses"][0] for _ in range(2)]
    assert [(row["topic_id"], row["error_code"], row["error_message"]) for row in outcomes] == [
        (share.topic_id(healthy, "jobs"), NONE, None),
        (bytes(16), UNKNOWN_TOPIC_OR_PARTITION, "There is no offset information to delete.")]
    assert share.offsets(healthy, group) == {}
    assert share.describe_offsets(healthy, group, {"jobs": [0]})["topics"][0]["partitions"] == [
        {"partition_index": 0, "start_offset": -1, "leader_epoch": 0, "lag": -1, "error_code": NONE,
         "error_message": None}]


def test_a_new_partition_starts_at_zero_and_a_deleted_topic_has_no_offsets(healthy: Cluster, group: str) -> None:
    healthy.create_topic("growing", 1)
    member = join(healthy, group, "growing")
    with healthy[1].connect() as connection:
        connection.call("CreatePartitions", 3, topics=[{"name": "growing", "count": 2, "assignments": None}],
                        timeout_ms=10_000)
        eventually(lambda: member.heartbeat() and member.assignment == {"growing": [0, 1]}, WAIT)
        await_offsets(healthy, group, {("growing", 0): (-1, -1), ("growing", 1): (0, 0)})
        connection.call("DeleteTopics", 5, topic_names=["growing"], timeout_ms=10_000)
    eventually(lambda: member.heartbeat() and member.assignment == {}, WAIT)
    await_offsets(healthy, group, {})


def test_the_apis_of_other_group_types_reject_a_share_group(healthy: Cluster, group: str) -> None:
    join(healthy, group).close()
    offset = [{"name": "jobs", "partitions": [{"partition_index": 0, "committed_offset": 1}]}]
    partition = [{"name": "jobs", "partitions": [{"partition_index": 0}]}]

    def send(api: str, version: int, **fields: typing.Any) -> Message:
        return ask(healthy, group, api, version, group_id=group, **fields)

    def describe(version: int) -> tuple[int, str]:
        (row,) = ask(healthy, group, "DescribeGroups", version, groups=[group])["groups"]
        return row["error_code"], row["group_state"]

    assert {
        "JoinGroup": send("JoinGroup", 9, session_timeout_ms=10_000, rebalance_timeout_ms=10_000,
                          protocol_type="consumer", protocols=[{"name": "range", "metadata": b""}])["error_code"],
        "SyncGroup": send("SyncGroup", 3, member_id="m", generation_id=1)["error_code"],
        "Heartbeat": send("Heartbeat", 4, member_id="m", generation_id=1)["error_code"],
        "OffsetCommit": send("OffsetCommit", 8, topics=offset)["topics"][0]["partitions"][0]["error_code"],
        "OffsetDelete": send("OffsetDelete", 0, topics=partition)["error_code"],
        "DescribeGroups": [describe(5), describe(6)],
    } == {"JoinGroup": INCONSISTENT_GROUP_PROTOCOL, "SyncGroup": UNKNOWN_MEMBER_ID, "Heartbeat": UNKNOWN_MEMBER_ID,
          "OffsetCommit": GROUP_ID_NOT_FOUND, "OffsetDelete": GROUP_ID_NOT_FOUND,
          "DescribeGroups": [(NONE, "Dead"), (GROUP_ID_NOT_FOUND, "Dead")]}
    assert listed(healthy, group) == [("share", "share", "Empty")]


def test_members_and_offsets_survive_a_failover_and_a_restart(make_cluster: typing.Any) -> None:
    cluster = make_cluster(3, SETTINGS).start()
    cluster.create_topic("jobs", 1)
    share.produce(cluster, "jobs", 10)
    share.alter_offsets(cluster, "workers", {"jobs": {0: 2}})
    with join(cluster, "workers") as member:
        assert member.receive("jobs").ranges == [(2, 9, 1)]
        assert member.acknowledge("jobs", [(2, 3, ACCEPT), (8, 8, ACCEPT)]) == NONE
    epoch = member.epoch

    def assert_nothing_is_lost() -> None:
        assert (member.heartbeat()["error_code"], member.epoch, member.assignment) == (NONE, epoch, {"jobs": [0]})
        await_offsets(cluster, "workers", {("jobs", 0): (4, 5)})

    first = cluster.coordinator("workers", wire.GROUP)
    cluster[first].kill()
    eventually(lambda: cluster.coordinator("workers", wire.GROUP) != first, WAIT, "another coordinator")
    assert_nothing_is_lost()
    cluster.kill_all()
    cluster.start()
    assert_nothing_is_lost()
