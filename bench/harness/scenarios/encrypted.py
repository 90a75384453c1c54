"""TLS: round trips, batches and reads on a cluster whose listeners all use TLS."""

from harness.driver import scenarios
from harness.scenarios import throughput, warm_up
from harness.trial import MODES, Trial


def with_tls(trial: Trial) -> None:
    cluster = trial.cluster
    warm_up.warm_up(trial, "TLS warm-up")
    for mode in MODES:
        with trial.topic(1, mode) as topic:
            trial.note(f"TLS rtt {mode}", scenarios.round_trip(cluster, trial.window, topic, 100))
    throughput.on_new_topic(trial, "TLS produce F", "F", scenarios.BULK, trial.window)
    with trial.topic(scenarios.PARTITIONS, "P") as topic:
        trial.note("TLS produce P", scenarios.produce(cluster, trial.window, topic, scenarios.BULK))
        trial.note("TLS fetch", scenarios.fetch(cluster, trial.window, topic))
