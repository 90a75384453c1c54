"""`garam group`, on idle groups and on a group with an active consumer."""
import json
import subprocess

import pytest

from support import garam_tools, sample_data
from support.cluster import eventually
from support.garam_lines import run


@pytest.fixture(scope="module")
def broker_settings():
    """The records have timestamps in 2023, so retention must be disabled."""
    return {"log.retention.ms": "-1", "group.initial.rebalance.delay.ms": "0"}


def rows(cluster, words: str) -> list[dict]:
    return json.loads(run(f"group {words} --json", cluster.bootstrap()).stdout)


def test_a_group_is_described_reset_and_deleted(three):
    sample_data.idle_group(three)
    assert rows(three, "list") == [{"group": "g", "type": "Classic", "state": "Empty"}]
    lags = rows(three, "lag")
    assert [(row["topic"], row["lag"]) for row in lags] == [("logs", 3), ("orders", 15)]
    planned = rows(three, "reset g orders:0,2 --shift -1 --dry-run")
    assert [(row["from"], row["to"]) for row in planned] == [(4, 3), (6, 5)]
    assert rows(three, "lag g") == lags
    assert {row["to"] for row in rows(three, "reset g orders --to latest")} == {10}
    refused = run("group reset g orders:3 --to latest", three.bootstrap(), 1).stderr
    assert refused.startswith("error: topic orders has no partition 3\nhint: ")
    rows(three, "reset g --to 2023-11-14T22:13:23")
    partitions = rows(three, "describe g")["partitions"]
    assert [(row["offset"], row["end"]) for row in partitions] == [(3, 5)] + 3 * [(3, 10)]
    several = run("group delete nobody g", three.bootstrap(), 1)
    assert several.stdout == "Deleted group g.\n" and several.stderr.startswith("error: nobody: ")
    assert "hint: `garam group list`" in run("group describe g", three.bootstrap(), 1).stderr


def test_an_active_group_shows_its_members_and_cannot_be_changed(three):
    consumer = sample_data.active_group(three, {"enable.auto.commit": True,
                                                  "auto.commit.interval.ms": 100,
                                                  "auto.offset.reset": "earliest"})
    (member,) = rows(three, "describe active")["members"]
    assert (member["client"], member["partitions"]) == ("reader", 3)
    for words in ("group reset active --to earliest", "group delete active"):
        assert "hint: Stop the group's consumers first" in run(words, three.bootstrap(), 1).stderr
    waiting = subprocess.Popen([garam_tools.program(), "group", "lag", "active", "--until", "0", "--json",
                                "--brokers", three.bootstrap()], stdout=subprocess.PIPE, text=True)
    eventually(lambda: (consumer.poll(0.1), waiting.poll() is not None)[1], 30, "it has read everything")
    consumer.close()
    reports = [json.loads(line) for line in waiting.stdout]
    assert reports[-1][0]["lag"] == 0 and "read_per_s" in reports[-1][0]


@pytest.mark.long
def test_without_a_majority_or_reads_there_is_no_list_of_groups_and_no_controller(make_cluster, broker_settings):
    three = make_cluster(3, {**broker_settings, "garam.read.only.enable": "false"}).start()
    sample_data.idle_group(three)
    for node in (2, 3):
        three[node].kill()
    eventually(lambda: set(three.leaders("__consumer_offsets", node=1).values()) == {-1}, what="no leaders")
    assert "error: cannot list all groups" in run("group list", three.bootstrap(), 1).stderr
    status = run("cluster status --json", three.bootstrap())
    assert json.loads(status.stdout)["controller"] is None and "no controller responds" in status.stderr
