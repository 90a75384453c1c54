"""S5: many partitions."""

import os
import signal
import time

from harness import clients
from harness.clients import Client, Result
from harness.driver import load, scenarios
from harness.driver.scenarios import Shape
from harness.trial import MODES, Trial

#: What a producer with linger.ms=5 sends at 20 MB/s: 100 records for 100 partitions, in three requests.
SPREAD = Shape(batch_bytes=0, producers=1, partitions_per_request=33)
SPREAD_MB_PER_S = 20
SPREAD_BATCHES = Shape(batch_bytes=16 << 10, in_flight=2, partitions_per_request=33)
#: A Metadata response with thousands of partitions is a load, so it is requested less often.
POLL_MS = 25


def timed_creation(trial: Trial, name: str, partitions: int, mode: str | None) -> str:
    meter = scenarios.Meter(trial.cluster)
    topic = trial.create(partitions, mode)
    trial.note(name, meter.stop())
    return topic


def idle_cost(trial: Trial) -> Result:
    used = scenarios.idle(trial.cluster, trial.idle_window)
    return dict(used, files=max(len(os.listdir(f"/proc/{pid}/fd")) for pid in trial.cluster.pids()))


def many(trial: Trial) -> None:
    count = trial.size.partitions
    for mode in MODES:
        began = time.monotonic()
        topic = timed_creation(trial, f"many partitions, creation {mode}", count, mode)
        # Kafka's metadata names the leaders before they have opened their logs.
        trial.wait(topic, "writable", interval_ms=POLL_MS)
        trial.note(f"many partitions, first write {mode}", {"seconds": time.monotonic() - began})
        if mode == MODES[0]:
            trial.note("many partitions, idle", idle_cost(trial))
        trial.note(f"many partitions at {SPREAD_MB_PER_S} MB/s {mode}",
                   scenarios.produce(trial.cluster, trial.window, topic, SPREAD.at(SPREAD_MB_PER_S)))
        trial.note(f"many partitions {mode}", scenarios.produce(trial.cluster, trial.window, topic, SPREAD_BATCHES))
        trial.remove_topics()


def java_defaults(trial: Trial) -> None:
    """The Java producer chooses its batch size and the partitions, and the topics have the default durability."""
    if not clients.has_java():
        return
    with trial.stock_client("Java") as client:
        for name, count in (("few", scenarios.PARTITIONS), ("many", trial.size.partitions)):
            with trial.topic(count) as topic:
                trial.note(f"Java defaults, {name} partitions",
                           trial.stock_load("Java", client, "produce-defaults", topic, is_warm=name == "many"))


def small_batches(trial: Trial) -> None:
    """A closed loop, because at a fixed rate a faster broker would spend the time it saves on more frequent syncs."""
    with trial.topic(trial.size.partitions) as topic:
        result = scenarios.produce(trial.cluster, trial.sustained, topic, SPREAD)
        if appends := trial.cluster.brokers * result.get("megabytes", 0) * 1e6 / SPREAD.record_bytes:
            result["cpu_us_per_append"] = 1e6 * result["broker_cpu_s"] / appends
        trial.note("small batches", result)


def large(trial: Trial) -> None:
    """Creation, idle cost, and the death and return of a broker while another topic is written."""
    cluster, count = trial.cluster, trial.size.large_partitions
    other = trial.create(3)
    rss_before_mib = cluster.usage().rss_mib
    topic = timed_creation(trial, "large, creation", count, None)
    idle = idle_cost(trial)
    trial.note("large, idle", idle | {"kib_per_partition": max(0, idle["rss_mib"] - rss_before_mib) * 1024 / count})
    leaders = trial.wait(topic, "in-sync", interval_ms=POLL_MS)
    victim = max(cluster.nodes(), key=leaders.count)
    with Client(load.command(cluster, "stalls", topic=other)) as writer:
        writer.read()
        killed = time.monotonic()
        cluster.signal_node(victim, signal.SIGKILL)
        trial.wait(topic, "leaders", without=victim, interval_ms=POLL_MS)
        leaders_ms = 1000 * (time.monotonic() - killed)
        cluster.wait_node(victim)
        trial.wait(other, "writable", without=victim)
        time.sleep(trial.size.window_s)
        trial.note("large, kill", {"leaders_ms": leaders_ms, "stall_ms": writer.ask()["stall_ms"]})
        started = time.monotonic()
        cluster.start_node(victim)
        trial.wait(topic, "in-sync", interval_ms=10 * POLL_MS)
        in_sync_s = time.monotonic() - started
        time.sleep(max(0, trial.size.return_s - in_sync_s))
        trial.note("large, return", {"in_sync_s": in_sync_s, "stall_ms": writer.ask()["stall_ms"]})
