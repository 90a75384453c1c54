"""Streams groups (KIP-1071): what members are told, and what commands say of them."""
from __future__ import annotations

import itertools
import json
import typing
from collections.abc import Callable

import pytest

import garam_tools
import kafka_tools
from cluster import Cluster, eventually
from kafka_wire import GROUP
from streams_member import StreamsMember, Subtopology
from test_commands import difference, rows_of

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
    """Alone in a group of its own; not there yet."""
    if "lines" not in healthy.metadata().topics:
        healthy.create_topic("lines", 3)
    name = next(NAMES)
    return StreamsMember(healthy, name, "a", Subtopology("lines", f"{name}-counts-changelog"))


def other(member: StreamsMember, name: str = "b") -> StreamsMember:
    return StreamsMember(member.cluster, member.group, name, member.topology)


def joined(member: StreamsMember) -> StreamsMember:
    assert member.send().error == NONE
    return member


def works(member: StreamsMember) -> StreamsMember:
    """With all tasks: the changelog has been made."""
    joined(member)
    eventually(lambda: member.send().active == {"0": [0, 1, 2]}, WAIT, "it has its tasks")
    return member


def static(member: StreamsMember) -> StreamsMember:
    member.instance = "one"
    return joined(member)


def changed(member: StreamsMember, **fields: typing.Any) -> Subtopology:
    return Subtopology(**{"source": "lines", "changelog": member.topology.changelog, **fields})


MISUSES: dict[str, tuple[Callable[[StreamsMember], int], int]] = {
    "no name": (lambda m: m.send(name="").error, INVALID_REQUEST),
    "a join without a topology": (lambda m: m.send(topology=None).error, INVALID_REQUEST),
    "a join with tasks": (lambda m: m.send(owned=({"0": [0]}, {}, {})).error, INVALID_REQUEST),
    "a join without a time-out": (lambda m: m.send(rebalance_timeout_ms=-1).error, INVALID_REQUEST),
    "a topology later on": (lambda m: joined(m).send(topology=m.topology).error, INVALID_REQUEST),
    "an epoch that there is not": (lambda m: m.send(epoch=-3, owned=NO_TASKS).error, INVALID_REQUEST),
    "one kind of tasks alone": (lambda m: joined(m).send(owned=({}, None, None)).error, INVALID_REQUEST),
    "a task that there is not": (lambda m: works(m).send(owned=({"0": [3]}, {}, {})).error, INVALID_REQUEST),
    "a subtopology that there is not": (lambda m: works(m).send(owned=({"7": [0]}, {}, {})).error, INVALID_REQUEST),
    "a regular expression": (lambda m: m.send(topology=changed(m, regex=("l.*",))).error, INVALID_REQUEST),
    "a changelog with a size": (
        lambda m: m.send(topology=changed(m, changelog_partitions=3)).error, STREAMS_INVALID_TOPOLOGY),
    "a topic's name that is none": (
        lambda m: m.send(topology=changed(m, source="two words")).error, STREAMS_INVALID_TOPOLOGY),
    "a topic of the brokers": (
        lambda m: m.send(topology=changed(m, changelog="__transaction_state")).error, STREAMS_INVALID_TOPOLOGY),
    "another topology than the others": (
        lambda m: other(joined(m)).send(topology=changed(m, source="pages")).error, INVALID_REQUEST),
    "no such group": (lambda m: m.send(epoch=1).error, GROUP_ID_NOT_FOUND),
    "no such member": (lambda m: other(joined(m)).send(epoch=1).error, UNKNOWN_MEMBER_ID),
    "an epoch of the future": (lambda m: joined(m).send(epoch=99).error, FENCED_MEMBER_EPOCH),
    "a name that is taken": (lambda m: other(static(m)).send(instance="one").error, UNRELEASED_INSTANCE_ID),
    "a name of somebody else": (
        lambda m: other(static(m)).send(instance="one", epoch=2).error, FENCED_INSTANCE_ID),
}


@pytest.mark.parametrize("misuse", MISUSES)
def test_a_misuse_has_kafkas_error(member: StreamsMember, misuse: str) -> None:
    act, code = MISUSES[misuse]
    assert act(member) == code


def test_a_missing_topic_is_said(member: StreamsMember) -> None:
    member.topology = Subtopology("not-there", member.topology.changelog)
    assert member.send().statuses == [MISSING_SOURCE_TOPICS]


def test_who_leaves_can_stop_the_application(member: StreamsMember) -> None:
    assert joined(other(works(member))).send(epoch=-1, shuts_down=True).error == NONE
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
{group} a a garam-e2e ACTIVE: 0:[0,1,2];
$ kafka-streams-groups --describe --group {group}
GROUP TOPIC PARTITION OFFSET-LAG
{group} lines 0 0
{group} lines 1 0
{group} lines 2 0
"""


def test_commands_show_it(make_cluster: Callable[..., Cluster], broker_settings: dict[str, int]) -> None:
    cluster = make_cluster(3, broker_settings).start()
    cluster.create_topic("lines", 3)
    member = works(StreamsMember(cluster, "app", "a", Subtopology("lines", "app-counts-changelog")))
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


def test_a_killed_coordinator_costs_no_task(make_cluster: Callable[..., Cluster],
                                            broker_settings: dict[str, int]) -> None:
    cluster = make_cluster(3, broker_settings).start()
    cluster.create_topic("lines", 3)
    member = works(StreamsMember(cluster, "app", "a", Subtopology("lines", "app-counts-changelog")))
    epoch = member.epoch
    cluster[cluster.coordinator(member.group, GROUP)].kill()
    answer = member.send(owned=({"0": [0, 1, 2]}, {}, {}))
    assert (answer.error, answer.epoch, answer.active) == (NONE, epoch, None), "it is told nothing new"
