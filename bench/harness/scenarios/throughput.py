"""S2, S3 and S4: the highest rate of batches, of single small records, and of large records."""

import dataclasses
import functools
import os

from harness import clients
from harness.clients import Result
from harness.driver import kafka, paths, scenarios
from harness.driver.scenarios import BULK, PARTITIONS, Shape, Window
from harness.trial import MODES, Trial

STOCK_PARTITIONS = 6
#: Five producers have 15 connections to three brokers.
UNBATCHED = Shape(record_bytes=100, batch_bytes=0, producers=5)
UNBATCHED_PER_S = 5000
#: The largest record that fits the default batch limit of both systems, with its headers.
LARGE = Shape(record_bytes=1_048_000, batch_bytes=0, in_flight=1, producers=3, consumers=1)
#: With the heap and the collector of Kafka's script, and a locale that prints a decimal point.
KAFKA_PERF_TEST = ("java", "-Xmx512m", "-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20", "-Duser.language=en",
                   "-cp", f"{paths.KAFKA_JARS}/*", "org.apache.kafka.tools.ProducerPerformance")


def on_new_topic(trial: Trial, name: str, mode: str, shape: Shape, window: Window,
                 partitions: int = PARTITIONS) -> None:
    """Removing the topic discards its dirty pages, which the kernel would write during the next measurement."""
    with trial.topic(partitions, mode) as topic:
        trial.note(name, scenarios.produce(trial.cluster, window, topic, shape))


def batches(trial: Trial) -> None:
    for mode in MODES:
        name = f"produce acks=all {mode}"
        on_new_topic(trial, name, mode, BULK, trial.headline)
        on_new_topic(trial, f"{name}, 4 partitions a request", mode,
                     dataclasses.replace(BULK, partitions_per_request=4), trial.headline)
        if rate := trial.first_of_kafka(name).get("mb_per_s"):
            on_new_topic(trial, f"{name} at half Kafka's rate", mode, BULK.at(rate / 2), trial.window)
        for acks in ("1", "0") if mode == "P" else ("1",):
            on_new_topic(trial, f"produce acks={acks} {mode}", mode, dataclasses.replace(BULK, acks=acks), trial.window)


def stock_batches(trial: Trial) -> None:
    for name in clients.installed_stock_clients():
        with trial.stock_client(name) as client:
            for mode in MODES:
                with trial.topic(STOCK_PARTITIONS, mode) as topic:
                    trial.note(f"produce {name} {mode}",
                               trial.stock_load(name, client, "produce", topic, is_warm=mode != MODES[0]))


def run_perf_test(trial: Trial, program: tuple[object, ...], topic: str) -> Result:
    """The rate is that of the steady state. The CPU time includes the tool's start and its warm-up."""
    records = trial.size.tool_records
    warm_up = records // 4
    before = os.times()
    output = clients.output_of([*program, *clients.perf_test_options(trial.cluster, topic, records),
                                "--warmup-records", warm_up])
    after = os.times()
    return {"megabytes": records * clients.PERF_TEST_RECORD_BYTES / 1e6,
            "seconds": records / clients.perf_test_rate(output, records - warm_up),
            "client_cpu_s": after.children_user + after.children_system - before.children_user - before.children_system}


def perf_tests(trial: Trial) -> None:
    programs: dict[str, tuple[object, ...]] = {"Garam": (paths.PRODUCER_PERF_TEST,)}
    if kafka.missing_tool() is None:
        kafka.fetch_jars()
        programs["Kafka"] = KAFKA_PERF_TEST
    for owner, program in programs.items():
        with trial.topic(PARTITIONS) as topic:
            trial.note(f"perf test of {owner}",
                       scenarios.metered(trial.cluster, functools.partial(run_perf_test, trial, program, topic)))


def unbatched(trial: Trial) -> None:
    paced = dataclasses.replace(UNBATCHED, rate=UNBATCHED_PER_S)
    for mode in MODES:
        with trial.topic(PARTITIONS, mode) as topic:
            trial.note(f"unbatched {mode}", scenarios.produce(trial.cluster, trial.window, topic, UNBATCHED))
            trial.note(f"unbatched at {UNBATCHED_PER_S}/s {mode}",
                       scenarios.produce(trial.cluster, trial.window, topic, paced))


def large_records(trial: Trial) -> None:
    for mode in MODES:
        on_new_topic(trial, f"large records {mode}", mode, LARGE, trial.window, partitions=3)
