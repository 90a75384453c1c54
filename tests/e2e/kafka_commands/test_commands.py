"""Apache Kafka's own commands, and garam's, and what they must print: the transcripts of commands/.

Each line of a transcript is one of

  $ COMMAND ARGUMENTS… [CODE]   runs it; it ends with that code, 0 where none is said
  ~ COMMAND ARGUMENTS…          the same, again and again until its answer is the expected one
  E: TEXT                       is somewhere in what it writes to standard error
  +                             its output has more lines than those here
  > FILE TEXT                   adds a line to a file that later arguments name @FILE
  anything else                 a line of its output, in any order; * stands for some characters of a
                                word, … for any, blanks for any number of them

With GARAMD=kafka the same transcripts are held against Kafka's own broker.
"""
import pathlib

import pytest

from support import garam_tools, kafka_tools
from support.cluster import lasting
from support.sample_data import active_group, idle_group, records
from support.transcript import difference, rows_of

TRANSCRIPTS = pathlib.Path(__file__).parent / "commands"
WAIT = 20


def differences(cluster, transcript, folder, tools):
    """{command: what is wrong} of all rows."""
    wrong = {}
    for row, more in rows_of((TRANSCRIPTS / f"{transcript}.txt").read_text(), folder):

        def now(row=row, more=more):
            return difference(row, more,
                              tools.call(row.command, cluster.bootstrap(), *row.arguments))

        last = lasting(now, WAIT if row.again else 0)
        if last:
            wrong[str(row)] = last
    return wrong


def active_consumer_group(cluster):
    """The same by the new protocol."""
    return active_group(cluster, {"group.protocol": "consumer"})


def left_consumer_group(cluster):
    active_consumer_group(cluster).close()


def nothing(_):
    pass


@pytest.mark.parametrize("tools", [pytest.param(kafka_tools, marks=pytest.mark.extended), garam_tools],
                         ids=lambda tools: tools.__name__.removeprefix("support."))
@pytest.mark.parametrize("transcript, prepare", [
    ("topics", nothing), ("records", records), ("configs", records), ("cluster", nothing),
    ("groups", idle_group), ("active-group", active_group),
    ("active-consumer-group", active_consumer_group), ("left-consumer-group", left_consumer_group),
    ("quotas", nothing), ("features", nothing), ("quorum", nothing), ("dynamic-resources", nothing)],
    ids=lambda value: value if isinstance(value, str) else "")
def test_commands_answer_as_kafkas_brokers_make_them(make_cluster, tmp_path, transcript, prepare,
                                                         tools):
    # Retention would delete the records, which have timestamps in 2023. "configs" shows the default and reads none.
    retention = {} if prepare is nothing or transcript == "configs" else {"log.retention.ms": "-1"}
    cluster = make_cluster(3, {"group.initial.rebalance.delay.ms": "0", **retention}).start()
    kept = prepare(cluster)
    wrong = differences(cluster, transcript, tmp_path, tools)
    if kept is not None:
        kept.close()
    assert not wrong, "\n".join(f"$ {command}\n  " + "\n  ".join(what)
                                for command, what in wrong.items())


def test_transcripts_can_fail(tmp_path):
    text = "$ c --x @f [1]\nA * c…\nE: bad\n> f one\n> f two\n"
    ((row, more),) = rows_of(text, tmp_path)
    assert (row.command, row.arguments, row.code) == ("c", ["--x", str(tmp_path / "f")], 1)
    assert (tmp_path / "f").read_text() == "one\ntwo\n"
    right = kafka_tools.Ended(1, "A  b  c and more\n", "a bad thing")
    assert not difference(row, more, right)
    for other in (right._replace(code=0), right._replace(out="A b d\n"), right._replace(err=""),
                  right._replace(out=right.out + "more\n"), right._replace(out="")):
        assert difference(row, more, other)
