"""`garam experiment failover`, on a cluster that it starts itself and on an existing one."""
import json
import os
import subprocess

import pytest

from support import cluster, garam_tools

GAP_MAX_MS = 3000  # Generous: it only has to exceed the noise of a busy machine.


def run(directory, *words: object) -> subprocess.CompletedProcess:
    """Runs the experiment with `directory` as TMPDIR."""
    return subprocess.run([garam_tools.program(), "experiment", "failover", *map(str, words)],
                          capture_output=True, text=True, check=False, timeout=120 * cluster.PATIENCE,
                          env={**os.environ, "TMPDIR": str(directory)})


def experiment(directory, *words: object) -> tuple[subprocess.CompletedProcess, dict]:
    """Runs an experiment that must succeed. Returns the completed process and the report."""
    path = directory / "report.json"
    ended = run(directory, "--rounds", 1, "--rate", 300, "--json", path, *words)
    assert ended.returncode == 0, ended.stdout + ended.stderr
    return ended, json.loads(path.read_text())


def check(report: dict, rounds: int, gap_max_ms: int = GAP_MAX_MS) -> None:
    records = report["records"]
    assert records["acknowledged"] > 300
    assert (records["lost"], records["duplicated"], records["reordered"]) == (0, 0, 0)
    assert len(report["rounds"]) == rounds and report["trouble"] is None
    for each in report["rounds"]:
        assert 0 < each["write_gap_ms"] < gap_max_ms * cluster.PATIENCE
        assert 0 < each["read_gap_ms"] < gap_max_ms * cluster.PATIENCE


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


@pytest.mark.parametrize("client", ["direct", pytest.param("librdkafka", marks=pytest.mark.extended)])
@pytest.mark.parametrize("fault", ["disk", "network"])
def test_a_broker_that_fails_but_keeps_running(tmp_path, fault, client):
    _, report = experiment(tmp_path, "--fault", fault, "--client", client, "--broker-command",
                           f"exec {cluster.program()} --config {{config}}")
    check(report, 1, gap_max_ms=5000)
    assert (report["fault"], report["signal"]) == (fault, None)
    assert report["rounds"][0]["elected_ms"] > 0


def two_down(directory, *words: object) -> tuple[subprocess.CompletedProcess, dict]:
    return experiment(directory, "--brokers-down", 2, "--broker-command",
                      f"exec {cluster.program()} --config {{config}}", *words)


def signal_commands(brokers, directory) -> tuple:
    """The options that pause and resume the brokers of an existing cluster."""
    for broker in brokers.brokers.values():
        (directory / f"{broker.node}.pid").write_text(str(broker.process.pid))
    return ("--signal", "STOP", "--bootstrap", brokers.bootstrap(),
            "--kill-command", f"kill -{{signal}} $(cat {directory}/{{node}}.pid)",
            "--start-command", f"kill -CONT $(cat {directory}/{{node}}.pid)")


def check_majority_loss(ended: subprocess.CompletedProcess, report: dict, rounds: int) -> None:
    check(report, rounds)
    assert report["records"]["vanished"] == 0
    for each in report["rounds"]:
        loss = each["majority_loss"]
        assert {each["broker"], loss["broker"], loss["survivor"]} == {1, 2, 3}
        times = [each["ended_ms"], loss["killed_ms"], loss["read_only_ms"], loss["served_ms"], loss["restarted_ms"],
                 loss["resumed_ms"], each["back_ms"]]
        assert None not in times and times == sorted(times)
        assert loss["served_partitions"] == len(report["partitions"])
        assert loss["served"] > loss["withheld"] and loss["missing"] == 0
    assert "The surviving broker served every committed record" in ended.stdout


@pytest.mark.parametrize("signal, rounds", [("KILL", 2), ("TERM", 1)])
def test_two_brokers_down(tmp_path, signal, rounds):
    ended, report = two_down(tmp_path, "--signal", signal, "--rounds", rounds)
    check_majority_loss(ended, report, rounds)
    assert report["majority_loss"]["rejected_rounds"] == rounds
    assert "Not verified" not in ended.stdout


def test_two_brokers_of_an_existing_cluster_hang(healthy, tmp_path):
    ended, report = experiment(tmp_path, "--brokers-down", 2, *signal_commands(healthy, tmp_path))
    check_majority_loss(ended, report, 1)
    assert "Not verified" not in ended.stdout


def test_librdkafka_hides_the_rejected_writes(tmp_path):
    ended, report = two_down(tmp_path, "--client", "librdkafka")
    check_majority_loss(ended, report, 1)
    assert report["majority_loss"]["rejected"] is None
    assert "librdkafka retries rejected writes" in ended.stdout


def test_a_survivor_that_serves_nothing_is_reported(tmp_path):
    ended, report = two_down(tmp_path, "--set", "garam.read.only.enable=false")
    check(report, 1)
    loss = report["rounds"][0]["majority_loss"]
    assert (loss["read_only_ms"], loss["served_ms"], loss["served"]) == (None, None, 0)
    assert "the surviving broker did not serve every partition" in ended.stdout


def test_an_aborted_round_restarts_the_brokers(healthy, tmp_path):
    """The second kill command pauses its broker, and then fails."""
    options = list(signal_commands(healthy, tmp_path))
    options[options.index("--kill-command") + 1] += f" && mkdir {tmp_path}/first"
    ended = run(tmp_path, "--brokers-down", 2, *options)
    assert ended.returncode != 0 and "exited with code 1" in ended.stderr
    assert "no round was completed" in ended.stdout and " 0 lost" in ended.stdout


@pytest.mark.parametrize("words, message", [
    (("--fault", "disk", "--kill-command", "true"), "--fault disk cannot be used with --kill-command"),
    (("--fault", "disk", "--signal", "STOP"), "--fault disk cannot be used with --signal"),
    (("--fault", "network", "--brokers-down", 2), "--fault network cannot be used with --brokers-down 2"),
    (("--brokers-down", 0), "--brokers-down cannot be 0"),
    (("--brokers-down", 3), "--brokers-down cannot be 3"),
    (("--brokers-down", 2, "--kill-command", "true"), "--brokers-down 2 needs --start-command")])
def test_options_that_cannot_work_are_refused(tmp_path, words, message):
    ended = run(tmp_path, *words)
    assert ended.returncode != 0 and message in ended.stderr


def test_two_brokers_down_need_a_cluster_of_three(make_cluster, tmp_path):
    two = make_cluster(2).start()
    ended = run(tmp_path, "--brokers-down", 2, *signal_commands(two, tmp_path))
    assert ended.returncode != 0 and "needs a cluster of three brokers, but this one has 2" in ended.stderr
