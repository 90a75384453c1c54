"""The first steps of a cluster: its idle cost, and the load that lets the JVM compile Kafka's hot code."""

import time

from driver import load, scenarios

from harness.trial import Trial

CYCLE_S = 5


def idle(trial: Trial) -> None:
    trial.note("idle", scenarios.idle(trial.cluster, trial.idle_window))


def warm_up(trial: Trial, name: str = "warm-up", share: float = 1) -> None:
    """Cycles through small requests, batches and reads. Notes the request rate of each cycle."""
    if not trial.is_kafka:
        return
    seconds = share * trial.size.kafka_warm_s
    part_s = min(CYCLE_S, seconds) / 5
    small = scenarios.Shape(record_bytes=100, batch_bytes=0)
    batches = scenarios.Shape(batch_bytes=16 << 10, in_flight=1, producers=1, partitions_per_request=2)
    rates = []
    with trial.topic(scenarios.PARTITIONS, "P") as cached, trial.topic(3, "F") as synced:
        def produce(topic: str, shape: scenarios.Shape, parts: int) -> float:
            return float(load.run(trial.cluster, "produce", *shape.options(), "--warmup", 0, "--seconds",
                                  parts * part_s, topic=topic)["requests_per_s"])

        end = time.monotonic() + seconds
        while time.monotonic() < end:
            rates.append(produce(cached, small, 2))
            produce(synced, small, 1)
            produce(cached, batches, 1)
            load.run(trial.cluster, "fetch", "--again", "--partition-max-bytes", 64 << 10, "--seconds", part_s,
                     topic=cached)
    trial.note(name, {"requests_per_s": rates})
