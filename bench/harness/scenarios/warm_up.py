"""The first steps of a cluster: its idle cost, and the load that lets the JVM compile Kafka's hot code."""

import time

from harness.driver import load, scenarios
from harness.trial import Trial

CYCLE_S = 12


def idle(trial: Trial) -> None:
    trial.note("idle", scenarios.idle(trial.cluster, trial.idle_window))


def run_cycle(trial: Trial, seconds: float) -> None:
    """The topics are new in each cycle, because creating and deleting one makes the JVM discard compiled code."""
    small = scenarios.Shape(record_bytes=100, batch_bytes=0)
    batches = scenarios.Shape(batch_bytes=16 << 10, in_flight=1, producers=1, consumers=1)
    with trial.topic(scenarios.PARTITIONS, "P") as cached, trial.topic(3, "F") as synced:
        loads = ((cached, "produce", *small.options(), "--warmup", 0),
                 (synced, "produce", *small.options(), "--warmup", 0),
                 (cached, "rtt", "--warmup", 0),
                 (synced, "rtt", "--warmup", 0),
                 (cached, "produce", *batches.options(), "--warmup", 0),
                 (cached, "fetch", "--again", "--partition-max-bytes", 64 << 10))
        for topic, *command in loads:
            load.run(trial.cluster, *command, "--seconds", seconds / len(loads), topic=topic)


def warm_up(trial: Trial, name: str = "warm-up") -> None:
    """Cycles through small requests, batches and reads until the JVM has stopped compiling."""
    if not trial.is_kafka:
        return
    began = time.monotonic()
    while True:
        meter = scenarios.Meter(trial.cluster)
        run_cycle(trial, min(CYCLE_S, trial.size.kafka_warm_s))
        share = meter.stop()["compiler_share"]
        seconds = time.monotonic() - began
        if share < scenarios.COMPILER_SHARE_MAX or seconds >= trial.size.kafka_warm_s:
            break
    trial.note(name, {"seconds": seconds, "compiler_share": share})
