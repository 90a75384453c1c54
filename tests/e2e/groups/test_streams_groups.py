"""Streams groups (KIP-1071): the responses that members get, and the output of the commands."""
import itertools
import json
import typing
from collections.abc import Callable

import pytest

from support import garam_tools, kafka_tools
from support.cluster import Cluster, eventually
from support.streams_member import StreamsMember, Subtopology
from support.transcript import difference, rows_of
from tools.cluster.wire import GROUP

WAIT = 30
INVALID_REQUEST, UNKNOWN_MEMBER_ID, GROUP_ID_NOT_FOUND, FENCED_MEMBER_EPOCH = 42, 25, 69, 110
FENCED_INSTANCE_ID, UNRELEASED_INSTANCE_ID, STREAMS_INVALID_TOPOLOGY = 82, 111, 130
MISSING_SOURCE_TOPICS, SHUTDOWN_APPLICATION = 1, 4
NONE, NO_TASKS = 0, (None, None, None)
NAMES = (f"app-{number}" for number in itertools.count())


@pytest.fixture(scope="module")
def broker_settings() -> dict[str, int]:
    return {"group.streams.initial.rebalance.delay.ms": 0, "group.streams.assignment.interval.ms": 0}


@pytest.fixture
def member(healthy: Cluster) -> StreamsMember:
    """A member of a new group. It has not joined yet."""
    if "lines" not in healthy.metadata().topics:
        healthy.create_topic("lines", 3)
    name = next(NAMES)
    return StreamsMember(healthy, name, "a", Subtopology("lines", f"{name}-counts-changelog"))


def other(member: StreamsMember, name: str = "b") -> StreamsMember:
    return StreamsMember(member.cluster, member.group, name, member.topology)


def joined(member: StreamsMember) -> StreamsMember:
    assert member.send().error == NONE
    return member


def with_tasks(member: StreamsMember) -> StreamsMember:
    """Joins and waits until the member has all tasks, which means that the changelog was created."""
    joined(member)
    eventually(lambda: member.send().active == {"0": [0, 1, 2]}, WAIT, "it has its tasks")
    return member


def static(member: StreamsMember) -> StreamsMember:
    member.instance = "one"
    return joined(member)


def changed(member: StreamsMember, **fields: typing.Any) -> Subtopology:
    return Subtopology(**{"source": "lines", "changelog": member.topology.changelog, **fields})


MISUSES: dict[str, tuple[Callable[[StreamsMember], int], int]] = {
    "an empty member ID": (lambda m: m.send(name="").error, INVALID_REQUEST),
    "a join without a topology": (lambda m: m.send(topology=None).error, INVALID_REQUEST),
    "a join with tasks": (lambda m: m.send(owned=({"0": [0]}, {}, {})).error, INVALID_REQUEST),
    "a join without a timeout": (lambda m: m.send(rebalance_timeout_ms=-1).error, INVALID_REQUEST),
    "a topology after the join": (lambda m: joined(m).send(topology=m.topology).error, INVALID_REQUEST),
    "an invalid epoch": (lambda m: m.send(epoch=-3, owned=NO_TASKS).error, INVALID_REQUEST),
    "only one kind of tasks": (lambda m: joined(m).send(owned=({}, None, None)).error, INVALID_REQUEST),
    "an unknown task": (lambda m: with_tasks(m).send(owned=({"0": [3]}, {}, {})).error, INVALID_REQUEST),
    "an unknown subtopology": (lambda m: with_tasks(m).send(owned=({"7": [0]}, {}, {})).error, INVALID_REQUEST),
    "a regular expression": (lambda m: m.send(topology=changed(m, regex=("l.*",))).error, INVALID_REQUEST),
    "a changelog with a size": (
        lambda m: m.send(topology=changed(m, changelog_partitions=3)).error, STREAMS_INVALID_TOPOLOGY),
    "an invalid topic name": (
        lambda m: m.send(topology=changed(m, source="two words")).error, STREAMS_INVALID_TOPOLOGY),
    "an internal topic": (
        lambda m: m.send(topology=changed(m, changelog="__transaction_state")).error, STREAMS_INVALID_TOPOLOGY),
    "another topology than the others": (
        lambda m: other(joined(m)).send(topology=changed(m, source="pages")).error, INVALID_REQUEST),
    "no such group": (lambda m: m.send(epoch=1).error, GROUP_ID_NOT_FOUND),
    "no such member": (lambda m: other(joined(m)).send(epoch=1).error, UNKNOWN_MEMBER_ID),
    "a future epoch": (lambda m: joined(m).send(epoch=99).error, FENCED_MEMBER_EPOCH),
    "an instance ID in use": (lambda m: other(static(m)).send(instance="one").error, UNRELEASED_INSTANCE_ID),
    "another member's instance ID": (
        lambda m: other(static(m)).send(instance="one", epoch=2).error, FENCED_INSTANCE_ID),
}


@pytest.mark.parametrize("misuse", MISUSES)
def test_a_misuse_has_kafkas_error(member: StreamsMember, misuse: str) -> None:
    act, code = MISUSES[misuse]
    assert act(member) == code


def test_a_missing_topic_is_reported(member: StreamsMember) -> None:
    member.topology = Subtopology("not-there", member.topology.changelog)
    assert member.send().statuses == [MISSING_SOURCE_TOPICS]


def test_a_leaving_member_can_stop_the_application(member: StreamsMember) -> None:
    assert joined(other(with_tasks(member))).send(epoch=-1, shuts_down=True).error == NONE
    assert SHUTDOWN_APPLICATION in member.send().statuses


TRANSCRIPT = """
$ kafka-streams-groups --list --state
GROUP STATE
{group} Stable
$ kafka-streams-groups --describe --group {group} --state
GROUP COORDINATOR (ID) ASSIGNOR STATE #MEMBERS
{group} 127.0.0.1:* (*) sticky Stable 1
$ kafka-streams-groups --describe --group {group} --members
GROUP MEMBER PROCESS CLIENT-ID ASSIGNMENTS
{group} a a garam-dev ACTIVE: 0:[0,1,2];
$ kafka-streams-groups --describe --group {group}
GROUP TOPIC PARTITION OFFSET-LAG
{group} lines 0 0
{group} lines 1 0
{group} lines 2 0
"""


@pytest.mark.extended
def test_commands_show_a_streams_group(make_cluster: Callable[..., Cluster], broker_settings: dict[str, int]) -> None:
    cluster = make_cluster(3, broker_settings).start()
    cluster.create_topic("lines", 3)
    member = with_tasks(StreamsMember(cluster, "app", "a", Subtopology("lines", "app-counts-changelog")))
    wrong = {}
    for row, more in rows_of(TRANSCRIPT.format(group=member.group), None):
        ended = kafka_tools.call(row.command, cluster.bootstrap(), *row.arguments)
        wrong[str(row)] = difference(row, more, ended)
    assert not any(wrong.values()), wrong
    shown = garam_tools.run_words("group", ["describe", member.group, "--json", "--brokers", cluster.bootstrap()])
    assert [row["partitions"] for row in json.loads(shown.out)["members"]] == [3]
    assert member.send(epoch=-1).error == NONE
    ended = kafka_tools.call("kafka-streams-groups", cluster.bootstrap(), "--delete", "--group", member.group)
    assert ended.code == 0 and "successful" in ended.out, ended


def test_a_member_keeps_its_tasks_when_the_coordinator_is_killed(make_cluster: Callable[..., Cluster],
                                            broker_settings: dict[str, int]) -> None:
    cluster = make_cluster(3, broker_settings).start()
    cluster.create_topic("lines", 3)
    member = with_tasks(StreamsMember(cluster, "app", "a", Subtopology("lines", "app-counts-changelog")))
    epoch = member.epoch
    cluster[cluster.coordinator(member.group, GROUP)].kill()
    response = member.send(owned=({"0": [0, 1, 2]}, {}, {}))
    assert (response.error, response.epoch, response.active) == (NONE, epoch, None), "nothing changed"
