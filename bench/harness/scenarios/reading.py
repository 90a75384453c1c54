"""S6 and S7: consumers at the end of a topic, and consumers that read it from the start."""

import concurrent.futures
import contextlib
import dataclasses
import functools
import mmap
import os
import pathlib
import time
from collections.abc import Iterator

from harness import clients
from harness.clients import Result
from harness.driver import load, scenarios
from harness.driver.scenarios import PARTITIONS, Shape
from harness.trial import PROBE, WAIT_S, Trial

STEADY = Shape(batch_bytes=16 << 10, producers=1)
STEADY_MB_PER_S = 10
TAIL_CONSUMERS = (1, 4, 16)
COLD_CONSUMERS = (1, 4)
REPLAYING_CONSUMERS = 4
#: A stock client finishes the pass over the topic that it has begun, and no pass is shorter than this.
ONE_PASS_S = 0.005
#: Longer than Garam waits before it returns a leadership to the preferred replica.
LEADER_SETTLE_S = 10
MAP_LOCKED = 0x2000


def tail_load(trial: Trial, topic: str, shape: Shape) -> Result:
    """The time includes the wait until all consumers have all records."""
    result = scenarios.produce(trial.cluster, trial.window, topic, shape)
    delivered_mb = shape.consumers * result.get("megabytes", 0)
    if not delivered_mb:
        return dict(result)
    return dict(result, delivered_mb_per_s=delivered_mb / result["seconds"],
                cpu_s_per_delivered_gb=1000 * result["broker_cpu_s"] / delivered_mb)


def fan_out(trial: Trial) -> None:
    with trial.topic(6, "P") as topic:
        for consumers in TAIL_CONSUMERS:
            shape = dataclasses.replace(STEADY, consumers=consumers)
            trial.note(f"fan-out {consumers}", tail_load(trial, topic, shape.at(STEADY_MB_PER_S)))
        trial.note("fan-out, highest rate", tail_load(trial, topic, shape))


def topic_files(trial: Trial, topic: str) -> list[pathlib.Path]:
    return [path for node in trial.cluster.nodes() for path in trial.cluster.folder(node).glob(f"{topic}-*/*")]


def write_back(files: list[pathlib.Path], evicts: bool) -> None:
    """Syncs the files. The kernel evicts only clean pages."""
    for path in files:
        try:
            descriptor = os.open(path, os.O_RDONLY)
        except FileNotFoundError:  # The broker has replaced a temporary file.
            continue
        try:
            os.fsync(descriptor)
            if evicts:
                os.posix_fadvise(descriptor, 0, 0, os.POSIX_FADV_DONTNEED)
        finally:
            os.close(descriptor)


@contextlib.contextmanager
def kept_cached(trial: Trial, topic: str) -> Iterator[None]:
    """Locks the topic's segments in memory, because some virtual machines evict unused pages within seconds."""
    with contextlib.ExitStack() as stack:
        for path in topic_files(trial, topic):
            if path.suffix != ".log" or not path.stat().st_size:
                continue
            # The user's limit of locked memory may be too low. The results then have a note about any disk reads.
            with path.open("rb") as file, contextlib.suppress(BlockingIOError, PermissionError):
                stack.enter_context(mmap.mmap(file.fileno(), 0, mmap.MAP_SHARED | MAP_LOCKED, mmap.PROT_READ))
        yield


def empty_own_cache(trial: Trial, topics: list[str]) -> None:
    """Restarts Garam, which keeps recent batches in its own memory, and waits for the previous leaders."""
    def leaders() -> list[list[int]]:
        return [trial.wait(topic, "in-sync") for topic in topics]

    before = leaders()
    trial.cluster.stop()
    trial.cluster.start()
    deadline = time.monotonic() + LEADER_SETTLE_S
    while leaders() != before and time.monotonic() < deadline:
        time.sleep(0.2)


def cold_read(trial: Trial, topic: str, written: str, consumers: int) -> Result:
    """Each consumer reads all of `topic` from the disk, while a producer writes to `written`."""
    cluster = trial.cluster
    write_back(topic_files(trial, topic), evicts=True)
    with (clients.background_load(cluster, written, "produce", *STEADY.at(STEADY_MB_PER_S).options()) as producer,
          concurrent.futures.ThreadPoolExecutor(consumers) as pool):
        meter = scenarios.Meter(cluster)
        reads = list(pool.map(lambda _: load.run(cluster, "fetch", "--seconds", WAIT_S, topic=topic), range(consumers)))
        used = meter.stop(sum(read["client_cpu_s"] for read in reads))
        writes = producer.interrupt()
    total = {"megabytes": sum(read["megabytes"] for read in reads), "seconds": max(read["seconds"] for read in reads)}
    return dict(scenarios.metrics_of(total, used), producer_p99_us=writes["latency_us"]["p99"], errors=writes["errors"],
                disk_percent=100 * used["read_mib"] * 1.048576 / reads[0]["megabytes"])


def filled_topic(trial: Trial, megabytes: float) -> str:
    """A new topic that has never been read. Its pages are cached and clean."""
    topic = trial.create(PARTITIONS, "P")
    trial.wait(topic, "writable")
    trial.fill(topic, megabytes)
    write_back(topic_files(trial, topic), evicts=False)
    return topic


def stored_topic(trial: Trial) -> str:
    """An earlier step may have read this topic."""
    trial.stored = trial.stored or filled_topic(trial, trial.size.stored_mb)
    return trial.stored


def stock(name: str, trial: Trial) -> None:
    if name not in clients.installed_stock_clients():
        return
    warming = filled_topic(trial, trial.size.stored_mb / 10)
    trial.stored = topic = filled_topic(trial, trial.size.stored_mb)
    with kept_cached(trial, topic), trial.stock_client(name) as client:
        trial.warm_stock_client(name, client, "fetch", warming)
        for measurement, seconds in ((f"first fetch {name}", ONE_PASS_S), (f"fetch {name}", trial.size.headline_s)):
            read = functools.partial(client.ask, "fetch", topic, seconds)
            trial.note(measurement, scenarios.metered(trial.cluster, read))


def raw(trial: Trial) -> None:
    topic = stored_topic(trial)
    with kept_cached(trial, topic):
        trial.note("fetch", scenarios.fetch(trial.cluster, trial.headline, topic))


def probe_beside_replays(trial: Trial, topic: str, probed: str, seconds: float) -> Result:
    """The producer's latency and the consumers' megabytes. All begin together, and run equally long."""
    def run(topic: str, *command: object) -> Result:
        return dict(load.run(trial.cluster, *command, "--seconds", seconds, topic=topic))

    with concurrent.futures.ThreadPoolExecutor(REPLAYING_CONSUMERS) as pool:
        consumers = [pool.submit(run, topic, "fetch", "--again") for _ in range(REPLAYING_CONSUMERS)]
        writes = run(probed, *PROBE, "--warmup", 0)
        reads = [consumer.result() for consumer in consumers]
    return writes | {"megabytes": sum(read["megabytes"] for read in reads),
                     "seconds": max(read["seconds"] for read in reads),
                     "client_cpu_s": sum(each["client_cpu_s"] for each in (writes, *reads))}


def replay(trial: Trial) -> None:
    topic = stored_topic(trial)
    with trial.topic(1) as probed, kept_cached(trial, topic):
        run = functools.partial(probe_beside_replays, trial, topic, probed)
        scenarios.settle(trial.cluster, lambda: run(trial.size.settle_s))
        trial.note("beside replays", scenarios.metered(trial.cluster, lambda: run(trial.size.sustained_s)))


def cold(trial: Trial) -> None:
    topic = stored_topic(trial)
    with trial.topic(3, "P") as written:
        if not trial.is_kafka:
            empty_own_cache(trial, [topic, written])
        trial.note("producer alone",
                   scenarios.produce(trial.cluster, trial.window, written, STEADY.at(STEADY_MB_PER_S)))
        for consumers in COLD_CONSUMERS:
            trial.note(f"cold read {consumers}", cold_read(trial, topic, written, consumers))
