"""The mixed load: producers, consumers, retention and compaction together, for a long time.

All topics have the default durability. Each metric of the result is a list with one value for each interval.
"""

import contextlib
import dataclasses
import math
import shutil
import time

from harness import clients
from harness.clients import Client, Result
from harness.driver import load, paths, scenarios
from harness.driver.scenarios import BULK, PARTITIONS
from harness.trial import PROBE, Trial

#: In the default interval of five minutes, the producer would fill the disk.
BROKER_SETTINGS = {"log.retention.check.interval.ms": 5000}
INTERVAL_S = 60
FREE_GB_MIN = 5
CONSUMED = dataclasses.replace(BULK, consumers=2)
KEYS, KEYED_PER_S = 50_000, 2000
COMPACTED = {"cleanup.policy": "compact", "segment.bytes": 16 << 20}


def free_gb() -> float:
    return shutil.disk_usage(paths.RESULTS).free / 1e9


def watch_disk(running: list[Client]) -> float:
    """Returns the least free space until the clients have exited. Raises LoadError before the disk is full."""
    least_gb = math.inf
    while (least_gb := min(least_gb, free_gb())) >= FREE_GB_MIN:
        if all(client.process.poll() is not None for client in running):
            return least_gb
        time.sleep(0.05)
    raise load.LoadError(f"stopped before the disk was full: {least_gb:.1f} GB were free")


def run_interval(trial: Trial, retained: str, compacted: str, probed: str, seconds: float) -> Result:
    cluster, keyed_records = trial.cluster, math.ceil(KEYED_PER_S * seconds)
    timed = ("--warmup", 0, "--seconds", seconds)
    commands = (load.command(cluster, "produce", *CONSUMED.options(), *timed, topic=retained),
                load.command(cluster, *PROBE, *timed, topic=probed),
                load.command(cluster, "fetch", "--seconds", seconds, topic=compacted),
                [paths.PRODUCER_PERF_TEST, *clients.perf_test_options(cluster, compacted, keyed_records, KEYED_PER_S),
                 "--record-key-range", KEYS, "--key-distribution", "random"])
    meter = scenarios.Meter(cluster)
    with contextlib.ExitStack() as stack:
        *loads, keyed = running = [stack.enter_context(Client(command)) for command in commands]
        least_gb = watch_disk(running)
        batches, probe, replay = (client.read() for client in loads)
        assert keyed.process.stdout is not None
        clients.perf_test_rate(keyed.process.stdout.read().decode() + keyed.error_text(), keyed_records)
    if not probe["latency_us"]["count"]:
        raise load.LoadError(f"a producer got no response for {seconds:.0f} s")
    used = meter.stop()
    return {"mb_per_s": batches["megabytes"] / batches["seconds"], "p999_us": probe["latency_us"]["p999"],
            "rss_peak_mib": used["rss_peak_mib"], "free_gb": least_gb, "compacted_mb": replay["megabytes"],
            "errors": batches["errors"] + probe["errors"]}


def mixed(trial: Trial) -> None:
    count = max(2, math.ceil(trial.size.mixed_s / INTERVAL_S))
    seconds = trial.size.mixed_s / count
    partition_bytes = trial.size.retained_mb * 1_000_000 // PARTITIONS
    retention = {"retention.bytes": partition_bytes, "segment.bytes": max(1 << 20, partition_bytes // 4)}
    before_gb = free_gb()
    samples: list[Result] = []
    with trial.topic(PARTITIONS, configs=retention) as retained:
        compacted = trial.create(3, configs=COMPACTED)  # It would reject the record without a key that topic() writes.
        probed = trial.create(1)
        trial.wait(probed, "writable")
        for number in range(1, count + 1):
            sample = run_interval(trial, retained, compacted, probed, seconds)
            samples.append(sample | {"until_s": number * seconds, "disk_gb": max(0, before_gb - sample["free_gb"])})
            series = {key: [each[key] for each in samples] for key in samples[0]}
            trial.note("mixed", series | {"errors": sum(series["errors"])})
