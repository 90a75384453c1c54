"""S1: the latency of one record on one partition."""

from harness import clients
from harness.driver import scenarios
from harness.trial import MODES, Trial


def raw(trial: Trial) -> None:
    cluster = trial.cluster
    for mode in MODES:
        with trial.topic(1, mode) as topic:
            trial.note(f"rtt 100 B {mode}", scenarios.round_trip(cluster, trial.headline, topic, 100))
            trial.note(f"rtt 1 KiB {mode}", scenarios.round_trip(cluster, trial.window, topic, 1024))
            for rate, seconds in ((100, trial.size.headline_s), (1000, trial.size.window_s)):
                window = scenarios.Window(trial.size.settle_s, seconds)
                trial.note(f"rtt 100 B at {rate}/s {mode}", scenarios.round_trip(cluster, window, topic, 100, rate))


def stock(name: str, trial: Trial) -> None:
    if name not in clients.installed_stock_clients():
        return
    with trial.topic(1, "P") as cached, trial.topic(1, "F") as synced, trial.stock_client(name) as client:
        trial.note(f"rtt {name} P", trial.stock_load(name, client, "rtt", cached))
        trial.note(f"rtt {name} F", trial.stock_load(name, client, "rtt", synced, is_warm=True))
