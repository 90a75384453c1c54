"""S10: restarts, and the recovery of a broker that has lost its disk. Topics have the default durability."""

import signal
import time

from harness import clients
from harness.clients import Result
from harness.driver import procfs, scenarios
from harness.trial import Trial

PARTITIONS = 99
#: The most partitions that one request may create.
TOPIC_PARTITIONS_MAX = 10_000
PROBE = ("rtt", "--rate", 200, "--in-flight", 5)


def rejoin(trial: Trial, node: int, topic: str) -> Result:
    """Starts a stopped broker, and waits until it is in every ISR."""
    began = time.monotonic()
    trial.cluster.start_node(node)
    trial.wait(topic, "in-sync", interval_ms=25)
    return {"in_sync_s": time.monotonic() - began, "cpu_s": procfs.cpu_seconds(trial.cluster.processes[node].pid)}


def copy_to_empty_disk(trial: Trial, topic: str) -> Result:
    cluster = trial.cluster
    with trial.topic(1) as probed:
        victim = max(set(cluster.nodes()) - set(trial.wait(probed, "leaders")))
        trial.stop_broker(victim, signal.SIGTERM, topic)
        cluster.wipe_node(victim)
        with clients.background_load(cluster, probed, *PROBE) as producer:
            time.sleep(trial.size.window_s)
            before = producer.interrupt()
        with clients.background_load(cluster, probed, *PROBE) as producer:
            copied = rejoin(trial, victim, topic)
            during = producer.interrupt()
    p99_us = during["latency_us"]["p99"]
    return copied | {"mb_per_s": trial.size.stored_mb / copied["in_sync_s"], "p99_us": p99_us,
                     "p99_factor": p99_us / max(1, before["latency_us"]["p99"]), "errors": during["errors"]}


def kill_all(trial: Trial, topic: str) -> Result:
    cluster = trial.cluster
    with clients.background_load(cluster, topic, "produce", *scenarios.BULK.at(20).options()):
        time.sleep(trial.size.settle_s)
        cluster.stop(signal.SIGKILL)
    began = time.monotonic()
    for node in cluster.nodes():
        cluster.start_node(node)
    trial.wait(topic, "writable", interval_ms=25)
    writable_s = time.monotonic() - began
    trial.wait(topic, "in-sync", interval_ms=25)
    return {"writable_s": writable_s, "in_sync_s": time.monotonic() - began, "cpu_s": cluster.usage().cpu_s}


def restarts(trial: Trial) -> None:
    with trial.topic(PARTITIONS) as topic:
        trial.fill(topic)
        trial.stop_broker(1, signal.SIGTERM, topic)
        trial.note("restart", rejoin(trial, 1, topic))
        trial.note("empty disk", copy_to_empty_disk(trial, topic))
        trial.note("all killed", kill_all(trial, topic))


def large_restart(trial: Trial) -> None:
    """Restarts the only broker, which has very many empty partitions."""
    cluster, count = trial.cluster, trial.size.restart_partitions
    topics = [trial.create(min(TOPIC_PARTITIONS_MAX, count - first)) for first in range(0, count, TOPIC_PARTITIONS_MAX)]
    cluster.stop()
    began = time.monotonic()
    cluster.start()
    for topic in topics:
        trial.wait(topic, "leaders", interval_ms=200)
    leaders_s = time.monotonic() - began
    time.sleep(trial.size.window_s)  # Work that the broker defers counts too.
    trial.note("large restart", {"leaders_s": leaders_s, "cpu_s": cluster.usage().cpu_s})
