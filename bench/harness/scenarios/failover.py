"""S9: the write stall after a broker fails, from `garam experiment failover`."""

import contextlib
import json
import os
import random
import shlex
import signal
import sys
import time
from collections.abc import Iterator

from harness import clients
from harness.clients import Client, Result
from harness.driver import load, paths
from harness.driver.cluster import Cluster
from harness.trial import Trial

JAVA_INTERVAL_S = 0.01


def experiment_command(cluster: Cluster, client: str, failure: str) -> list[object]:
    data = shlex.quote(str(cluster.data))
    # librdkafka looks for leaders once per second, so the kill must come at any phase of that second.
    delay = f"sleep {random.random():.3f}; " if client == "librdkafka" else ""
    return [paths.GARAM, "experiment", "failover", "--bootstrap", cluster.bootstrap, *load.security(cluster),
            "--rounds", 1, "--partitions", 12, "--kill", "random", "--signal", failure, "--client", client,
            "--json", cluster.data / "failover.json",
            "--kill-command", f"{delay}read pid < {data}/{{node}}.pid; kill -{{signal}} $pid",
            "--start-command", f": > {data}/{{node}}.start"]


def start_requested_brokers(cluster: Cluster, failure: str) -> None:
    """The harness starts the brokers, because the experiment ends its own child processes when it exits."""
    for request in cluster.data.glob("*.start"):
        request.unlink()
        node = int(request.stem)
        if failure == "STOP":
            cluster.signal_node(node, signal.SIGCONT)
        else:
            cluster.wait_node(node)
            cluster.start_node(node)


def fail_one_broker(cluster: Cluster, client: str, failure: str) -> Result:
    """Each failure has a new experiment. Its client has no reconnect backoff left from the previous failure."""
    for node, process in cluster.processes.items():
        (cluster.data / f"{node}.pid").write_text(f"{process.pid}\n")
    report_file = cluster.data / "failover.json"
    report_file.unlink(missing_ok=True)
    with Client(experiment_command(cluster, client, failure)) as experiment:
        while experiment.process.poll() is None:
            start_requested_brokers(cluster, failure)
            time.sleep(0.02)
        report = json.loads(report_file.read_text() or "{}") if report_file.exists() else {}
        if not report.get("verified") or report["trouble"]:
            raise load.LoadError(f"the experiment failed: {report.get('trouble') or experiment.error_text()}")
    measured = report["rounds"][0]
    return {"stall_ms": measured["write_gap_ms"], "in_sync_ms": measured["in_sync_ms"],
            "lost": report["records"]["lost"], "duplicated": report["records"]["duplicated"]}


def repeat(trial: Trial, name: str, client: str, failure: str, count: int) -> None:
    failures = [fail_one_broker(trial.cluster, client, failure) for _ in range(count)]
    trial.note(name, {metric: [each[metric] for each in failures] for metric in failures[0]})


def with_librdkafka(trial: Trial) -> None:
    # A failure takes Kafka about 30 s, and its stall varies much less than it differs from Garam's.
    repeat(trial, "failover librdkafka KILL", "librdkafka", "KILL", 1 if trial.is_kafka else trial.size.kills)


@contextlib.contextmanager
def busy_cores() -> Iterator[None]:
    with contextlib.ExitStack() as stack:
        for _ in os.sched_getaffinity(0):
            stack.enter_context(Client([sys.executable, "-c", "while True: pass"]))
        yield


def on_busy_cores(trial: Trial) -> None:
    with busy_cores():
        repeat(trial, "failover librdkafka KILL, busy cores", "librdkafka", "KILL", trial.size.kills)


def with_java(trial: Trial) -> None:
    """The Java client writes to a topic of its own while the experiment kills a broker."""
    if not clients.has_java():
        repeat(trial, "failover direct KILL", "direct", "KILL", 1)
        return
    with trial.topic(3) as topic, trial.stock_client("Java") as java:
        java.ask("stall", topic, JAVA_INTERVAL_S)
        repeat(trial, "failover direct KILL", "direct", "KILL", 1)
        trial.note("failover Java KILL", {"stall_ms": java.ask()["stall_ms"]})


def other_signals(trial: Trial) -> None:
    for failure in ("TERM", "STOP"):
        repeat(trial, f"failover direct {failure}", "direct", failure, 1)
