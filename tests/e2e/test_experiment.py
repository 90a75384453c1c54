"""`garam experiment failover`, on a cluster that it starts itself and on an existing one."""
import json
import os
import subprocess

import pytest

import cluster
import garam_tools

GAP_MAX_MS = 3000  # Generous: it only has to exceed the noise of a busy machine.


def experiment(directory, *words: object) -> tuple[subprocess.CompletedProcess, dict]:
    """Runs the experiment with `directory` as TMPDIR. Returns the completed process and the report."""
    path = directory / "report.json"
    words = ("--rounds", 1, "--rate", 300, "--json", path, *words)
    ended = subprocess.run([garam_tools.program(), "experiment", "failover", *map(str, words)],
                           capture_output=True, text=True, check=False, timeout=120 * cluster.PATIENCE,
                           env={**os.environ, "TMPDIR": str(directory)})
    assert ended.returncode == 0, ended.stdout + ended.stderr
    return ended, json.loads(path.read_text())


def check(report: dict, rounds: int) -> None:
    records = report["records"]
    assert records["acknowledged"] > 300
    assert (records["lost"], records["duplicated"], records["reordered"]) == (0, 0, 0)
    assert len(report["rounds"]) == rounds and report["trouble"] is None
    for each in report["rounds"]:
        assert 0 < each["write_gap_ms"] < GAP_MAX_MS * cluster.PATIENCE
        assert 0 < each["read_gap_ms"] < GAP_MAX_MS * cluster.PATIENCE


def test_a_cluster_that_the_experiment_starts(tmp_path):
    page = tmp_path / "report.html"
    ended, report = experiment(tmp_path, "--rounds", 2, "--html", page, "--broker-command",
                               f"exec {cluster.program()} --config {{config}}")
    check(report, 2)
    assert all(each["led"] > 0 and each["elected_ms"] > 0 for each in report["rounds"])
    assert "0 lost, 0 duplicated, 0 out of order" in ended.stdout
    assert report["topic"] in page.read_text()
    assert {path.name for path in tmp_path.iterdir()} == {"report.json", "report.html"}


@pytest.mark.parametrize("role, start_up_s", [("controller", 0), ("coordinator", 1)])
def test_an_existing_cluster(healthy, tmp_path, role, start_up_s):
    """The kill command may take time to start, as `docker kill` does."""
    for broker in healthy.brokers.values():
        (tmp_path / f"{broker.node}.pid").write_text(str(broker.process.pid))
    _, report = experiment(
        tmp_path, "--kill", role, "--signal", "STOP", "--bootstrap", healthy.bootstrap(),
        "--kill-command", f"sleep {start_up_s}; kill -{{signal}} $(cat {tmp_path}/{{node}}.pid)",
        "--start-command", f"kill -CONT $(cat {tmp_path}/{{node}}.pid)")
    check(report, 1)
    quiet_ms = 500
    assert report["rounds"][0]["ended_ms"] > quiet_ms + 1000 * start_up_s / 2
    assert report["topic"] not in healthy.metadata().topics


def test_an_application_with_librdkafka(tmp_path):
    _, report = experiment(tmp_path, "--client", "librdkafka", "--signal", "TERM", "--broker-command",
                           f"exec {cluster.program()} --config {{config}}")
    check(report, 1)
