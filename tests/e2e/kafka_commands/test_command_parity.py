"""Compares garam's commands with Apache Kafka's on the same cluster, using the cases in parity/.

parity/COMMAND.txt has one case per line: the arguments, without --bootstrap-server. Both commands run it,
Kafka's first. The exit code, the standard output and the cause on standard error must be the same. Repeated
spaces and the order of lines are ignored. In a case:

  @      becomes k for Kafka's command and g for garam's, so that each side creates its own resources
  ~ …    is repeated until both outputs match, because a change takes time to propagate
  ! …    is run without an address
  _      stands for an empty argument list
  > FILE TEXT   appends a line to a file that later cases refer to as %FILE
  … => TEXT     must differ from Kafka's output, with the same exit code; TEXT says what garam's command does

Lines that begin with # are comments. Usage texts must list the same options, but may describe them differently.
"""
import functools
import pathlib

import confluent_kafka
import pytest

from support import garam_tools, sample_data, share_wire
from support.cluster import eventually, lasting
from support.parity import cause, options, plain, run_both, without_traces
from support.streams_member import StreamsMember, Subtopology

CASES = pathlib.Path(__file__).parent / "parity"
WAIT = 20
# These are shell scripts in Kafka, so they are not compared. test_garam.py and test_script_commands.py test them.
SCRIPTS = {"kafka-run-class", "kafka-server-start", "kafka-server-stop"}


@pytest.fixture(scope="module")
def broker_settings():
    """The records have timestamps in 2023, so retention must be disabled. kafka-acls needs an authorizer."""
    return {"log.retention.ms": "-1", "group.streams.initial.rebalance.delay.ms": 0,
            "group.streams.assignment.interval.ms": 0, "super.users": "User:ANONYMOUS",
            "group.share.assignment.interval.ms": 0, "group.share.session.timeout.ms": 600_000,
            "group.share.max.session.timeout.ms": 600_000,
            "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer"}


@pytest.fixture(scope="module")
def filled(shared):
    """orders has ten records in each of its three partitions, logs five; a transaction is open in held."""
    sample_data.records(shared)
    shared.create_topic("held", 1)
    for name in "held-k", "held-g":
        producer = confluent_kafka.Producer({"bootstrap.servers": shared.bootstrap(), "transactional.id": name,
                                             "transaction.timeout.ms": 900_000})
        producer.init_transactions(WAIT)
        producer.begin_transaction()
        producer.produce("held", b"held")
        assert producer.flush(WAIT) == 0


def commit(cluster, group):
    ended = garam_tools.call("kafka-consumer-groups", cluster.bootstrap(), "--reset-offsets", "--group", group,
                             "--topic", "orders", "--to-offset", 3, "--execute")
    assert ended.code == 0 and "Error" not in ended.out, ended


def old_applications(cluster):
    for group in "old-k", "old-g":
        commit(cluster, group)
        cluster.create_topic(f"{group}-a-changelog", 1)


def streams_groups(cluster):
    for group in "left-k", "left-g", "gone-k", "gone-g", "running":
        commit(cluster, group)
        member = StreamsMember(cluster, group, "a", Subtopology("orders", f"{group}-a-changelog"))
        eventually(lambda one=member: one.send().active == {"0": [0, 1, 2]}, WAIT, "it has its tasks")
        if group != "running":
            assert member.send(epoch=-1).error == 0


def idle_share_groups(cluster, groups=("queue-k", "queue-g")):
    for group in groups:
        assert share_wire.alter_offsets(cluster, group, {"orders": {0: 3, 1: 3, 2: 3}})["error_code"] == 0


def share_groups(cluster):
    idle_share_groups(cluster, ("idle-k", "idle-g", "done-k", "done-g", "busy"))
    commit(cluster, "plain")
    for group in "unread-k", "unread-g":
        share_wire.ShareConsumer(cluster, group, ["orders"]).join().close()
    share_wire.ShareConsumer(cluster, "busy", ["orders"]).join()
    with share_wire.ShareConsumer(cluster, "busy", ["orders", "logs"]).join() as member:
        assert 5 in member.receive("orders").counts
        assert member.acknowledge("orders", [(5, 5, share_wire.ACCEPT)]) == 0


# Extra setup for a command's cases, in addition to `filled`.
PREPARATIONS = {"kafka-streams-application-reset": old_applications, "kafka-streams-groups": streams_groups,
                "kafka-consumer-groups": idle_share_groups, "kafka-groups": idle_share_groups,
                "kafka-share-groups": share_groups}
# Each case of these commands needs a new JVM.
LONG = {"kafka-verifiable-consumer", "kafka-verifiable-producer"}


@pytest.mark.extended
@pytest.mark.parametrize("command", [pytest.param(name, marks=[pytest.mark.long] if name in LONG else [])
                                     for name in sorted(path.stem for path in CASES.glob("*.txt"))])
def test_garams_commands_behave_like_kafkas(healthy, filled, tmp_path, command):
    if command in PREPARATIONS:
        PREPARATIONS[command](healthy)
    differences = []
    for line in filter(None, map(str.strip, (CASES / f"{command}.txt").read_text().splitlines())):
        case, _, intended_difference = line.partition(" => ")
        if case.startswith("#"):
            continue
        if case.startswith(">"):
            _, name, content = case.split(maxsplit=2)
            with open(tmp_path / name, "a") as file:
                file.write(content + "\n")
            continue
        compare = functools.partial(run_both, command, healthy.bootstrap(), case, tmp_path)
        found = lasting(compare, WAIT if case.startswith("~") else 0)
        if intended_difference:
            found = [] if found and "exit code" not in found[0] else [f"expected a difference: {intended_difference}"]
        if found:
            differences.append("\n".join([f"$ {command} {case}", *found]))
    assert not differences, "\n\n".join(differences)


def test_every_command_has_cases():
    assert garam_tools.names() - SCRIPTS == {path.stem for path in CASES.glob("*.txt")}


def test_the_comparison_detects_differences():
    assert plain("b  c-k\n\na") == plain("a\nb c-g\n") != plain("a\nb d-g\n")
    assert plain('{"a":[{"b":1},{"b":0}]}') == plain('{"a":[{"b":0},{"b":1}]}')
    assert plain('{"a":[2,1]}') != plain('{"a":[1,2]}')
    assert options("x\nOption  D\n--a <String>  d\n--b  e\n") == ["a", "b"]
    assert options("usage: x [-h]\n\n  -h, --help  h\n  --a A  a\n") == ["a", "help"]
    assert cause("\norg.apache.X$YException: why: so-k\n\tat x(Y.java)") == "why:so-@"
    assert cause("usage: x\nx: error: too  few\n") == "error:toofew"
    assert without_traces("Error: a\nx.YException: a\n\tat x(Y)\nb") == "Error: a\nb"
