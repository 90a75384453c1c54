"""S10: restarts, and the recovery of a broker that has lost its disk. Topics have the default durability."""

import concurrent.futures
import os
import signal
import time

from harness import clients
from harness.clients import Result
from harness.driver import load, procfs, scenarios
from harness.trial import PROBE, Trial

PARTITIONS = 99
#: The most partitions that one request may create.
TOPIC_PARTITIONS_MAX = 10_000


def rejoin(trial: Trial, node: int, topic: str) -> Result:
    """Starts a stopped broker, and waits until it is in every ISR."""
    began = time.monotonic()
    trial.cluster.start_node(node)
    trial.wait(topic, "in-sync", interval_ms=25)
    return {"in_sync_s": time.monotonic() - began, "cpu_s": procfs.cpu_seconds(trial.cluster.processes[node].pid)}


def empty_disk(trial: Trial, node: int, topic: str) -> None:
    trial.stop_broker(node, signal.SIGTERM, topic)
    trial.cluster.wipe_node(node)
    os.sync()


def copy_beside_producer(trial: Trial, node: int, topic: str, probed: str) -> tuple[Result, float]:
    """Returns the producer's result, and the copy's MB/s meanwhile. A slow copy ends without the producer."""
    cluster = trial.cluster
    cluster.start_node(node)
    cluster.wait_ready()  # The start of a JVM would take all of the producer's time.
    before_mb, began = clients.megabytes_on(cluster, node), time.monotonic()
    with concurrent.futures.ThreadPoolExecutor(1) as pool, clients.background_load(cluster, probed, *PROBE) as producer:
        in_sync = pool.submit(trial.wait, topic, "in-sync", interval_ms=100)
        concurrent.futures.wait([in_sync], trial.size.sustained_s)
        mb_per_s = (clients.megabytes_on(cluster, node) - before_mb) / (time.monotonic() - began)
        writes = producer.interrupt()
        in_sync.result()
    return writes, mb_per_s


def copy(trial: Trial) -> None:
    """A broker gets an empty disk twice: beside a producer, and on an idle cluster."""
    with trial.topic(PARTITIONS) as topic, trial.topic(1) as probed:
        trial.fill(topic, trial.size.stored_mb)
        os.sync()
        victim = max(set(trial.cluster.nodes()) - set(trial.wait(probed, "leaders")))
        at_rest = load.run(trial.cluster, *PROBE, "--warmup", trial.size.settle_s, "--seconds", trial.size.headline_s,
                           topic=probed)
        empty_disk(trial, victim, topic)
        copying, beside_mb_per_s = copy_beside_producer(trial, victim, topic, probed)
        empty_disk(trial, victim, topic)
        result = rejoin(trial, victim, topic)
        result |= {"mb_per_s": trial.size.stored_mb / result["in_sync_s"], "beside_mb_per_s": beside_mb_per_s,
                   "errors": copying["errors"], "requests_per_s": copying["requests_per_s"]}
        for name in ("p50", "p99"):
            rest_us, copying_us = at_rest["latency_us"][name], copying["latency_us"][name]
            if rest_us and copying_us:  # Without a response the percentiles are 0, which would meet the target.
                result |= {f"rest_{name}_us": rest_us, f"{name}_us": copying_us, f"{name}_factor": copying_us / rest_us}
        trial.note("empty disk", result)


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
        trial.fill(topic, trial.size.stored_mb)
        trial.stop_broker(1, signal.SIGTERM, topic)
        trial.note("restart", rejoin(trial, 1, topic))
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
