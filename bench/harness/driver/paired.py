"""Compares two Garam clusters that run at the same time.

The load alternates between them in short runs, because a machine's speed drifts within seconds.
"""

import collections
import signal
import statistics
from collections.abc import Callable

from harness.driver import load, scenarios, table
from harness.driver.garam import Garam

RTT_WINDOW = scenarios.Window(settle_s=0.05, seconds=0.25)
PRODUCE_WINDOW = scenarios.Window(settle_s=0.05, seconds=0.4)
RUNS = 6  # Per cluster and round, after one warm-up run.
RECORD_BYTES = 100
LOADS = ("rtt-F", "rtt-P", "produce-F", "produce-P")  # P is last because it leaves unflushed data.
Results = dict[str, float]


class Other(Garam):
    name = "garam-other"


def run_load(cluster: Garam, kind: str, mode: str) -> Results:
    topic = f"{kind}-{mode}"
    if kind == "rtt":
        result = scenarios.round_trip(cluster, RTT_WINDOW, topic, RECORD_BYTES)
        units = {"p50_us": "p50 in us", "cpu_us_per_request": "CPU us per request"}
    else:
        result = scenarios.produce(cluster, PRODUCE_WINDOW, topic, scenarios.BULK)
        units = {"mb_per_s": "MB/s", "cpu_s_per_gb": "CPU-s/GB"}
    if result["errors"]:
        raise load.LoadError(f"{cluster.garamd} refused records")
    return {f"{kind} {mode}, {unit}": result[key] for key, unit in units.items()}


def run_alternately(clusters: list[Garam], kind: str, mode: str) -> dict[tuple[str, str], float]:
    """Returns the medians, keyed by table row and cluster name."""
    for cluster in clusters:
        load.create(cluster, f"{kind}-{mode}", 1 if kind == "rtt" else scenarios.PARTITIONS, mode)
        run_load(cluster, kind, mode)
    seen = collections.defaultdict(list)
    for number in range(RUNS):
        for cluster in reversed(clusters) if number % 2 else clusters:
            for row, value in run_load(cluster, kind, mode).items():
                seen[row, cluster.name].append(value)
    return {key: statistics.median(values) for key, values in seen.items()}


def one_round(clusters: list[Garam], only: str | None, prepare: Callable[[], None]) -> dict[tuple[str, str], float]:
    found: dict[tuple[str, str], float] = {}
    try:
        for cluster in clusters:
            cluster.wipe()
            cluster.configure()
            cluster.start()
        prepare()
        for name in (only,) if only else LOADS:
            found |= run_alternately(clusters, *name.split("-"))
        return found
    finally:
        # Every cluster gets its signal first, because an interruption may end this block at any time.
        for cluster in clusters:
            for node in cluster.processes:
                cluster.signal_node(node, signal.SIGKILL)
        for cluster in clusters:
            cluster.stop()
            cluster.wipe()


def compare(labelled: dict[str, Garam], round_count: int, only: str | None,
            prepare: Callable[[], None] = lambda: None) -> None:
    """Prints a table with the ratio of the second cluster to the first. `prepare` runs after each start."""
    first, second = labelled
    clusters = list(labelled.values())
    rounds = [one_round(clusters[::-1] if number % 2 else clusters, only, prepare) for number in range(round_count)]
    print(f"| what | {first} | {second} | {second} / {first} |\n|---|---|---|---|")
    for row in dict.fromkeys(row for row, _ in rounds[0]):
        base, changed = ([found[row, cluster.name] for found in rounds] for cluster in clusters)
        ratios = [new / old for old, new in zip(base, changed, strict=True)]
        print(f"| {row} | {table.spread(base)} | {table.spread(changed)} | {table.spread(ratios)} |")
