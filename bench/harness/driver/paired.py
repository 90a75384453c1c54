"""Compares two Garam clusters that run at the same time.

The load alternates between them in short runs, because a machine's speed drifts within seconds.
"""

import collections
import dataclasses
import signal
import statistics
from collections.abc import Callable, Mapping

from harness.driver import load, scenarios, table
from harness.driver.garam import Garam

RTT_WINDOW = scenarios.Window(settle_s=0.05, seconds=0.25)
PRODUCE_WINDOW = scenarios.Window(settle_s=0.05, seconds=0.4)
RUNS = 6  # Per cluster and round, after one warm-up run.
RECORD_BYTES = 100
type Results = dict[str, float]


class Other(Garam):
    name = "garam-other"


@dataclasses.dataclass(frozen=True)
class Load:
    """A load has a topic of its own, which has the load's name."""

    partitions: int
    mode: str
    run: Callable[[Garam, str], Results]  # Returns the values by their table row.


def pick(cluster: Garam, result: Results, rows: Mapping[str, str]) -> Results:
    """`rows` has the table row of each wanted metric."""
    if result["errors"]:
        raise load.LoadError(f"{cluster.garamd} refused {result['errors']} batches")
    return {row: result[metric] for metric, row in rows.items()}


def round_trips(cluster: Garam, topic: str) -> Results:
    return pick(cluster, scenarios.round_trip(cluster, RTT_WINDOW, topic, RECORD_BYTES),
                {"p50_us": "p50 in us", "cpu_us_per_request": "CPU us per request"})


def batches(cluster: Garam, topic: str) -> Results:
    return pick(cluster, scenarios.produce(cluster, PRODUCE_WINDOW, topic, scenarios.BULK),
                {"mb_per_s": "MB/s", "cpu_s_per_gb": "CPU-s/GB"})


LOADS = {"rtt-F": Load(1, "F", round_trips), "rtt-P": Load(1, "P", round_trips),
         "produce-F": Load(scenarios.PARTITIONS, "F", batches),
         "produce-P": Load(scenarios.PARTITIONS, "P", batches)}  # It is last because it leaves unflushed data.


def run_alternately(clusters: list[Garam], name: str, chosen: Load) -> dict[tuple[str, str], float]:
    """Returns the medians, keyed by table row and cluster name."""
    for cluster in clusters:
        load.create(cluster, name, chosen.partitions, chosen.mode)
        chosen.run(cluster, name)
    seen = collections.defaultdict(list)
    for number in range(RUNS):
        for cluster in reversed(clusters) if number % 2 else clusters:
            for row, value in chosen.run(cluster, name).items():
                seen[f"{name}, {row}", cluster.name].append(value)
    return {key: statistics.median(values) for key, values in seen.items()}


def one_round(clusters: list[Garam], loads: Mapping[str, Load],
              prepare: Callable[[], None]) -> dict[tuple[str, str], float]:
    found: dict[tuple[str, str], float] = {}
    try:
        for cluster in clusters:
            cluster.wipe()
            cluster.configure()
            cluster.start()
        prepare()
        for name, chosen in loads.items():
            found |= run_alternately(clusters, name, chosen)
        return found
    finally:
        # Every cluster gets its signal first, because an interruption may end this block at any time.
        for cluster in clusters:
            for node in cluster.processes:
                cluster.signal_node(node, signal.SIGKILL)
        for cluster in clusters:
            cluster.stop()
            cluster.wipe()


def compare(labelled: dict[str, Garam], round_count: int, loads: Mapping[str, Load],
            prepare: Callable[[], None] = lambda: None) -> None:
    """Prints a table with the ratio of the second cluster to the first. `prepare` runs after each start."""
    first, second = labelled
    clusters = list(labelled.values())
    rounds = [one_round(clusters[::-1] if number % 2 else clusters, loads, prepare) for number in range(round_count)]
    print(f"| what | {first} | {second} | {second} / {first} |\n|---|---|---|---|")
    for row in dict.fromkeys(row for row, _ in rounds[0]):
        base, changed = ([found[row, cluster.name] for found in rounds] for cluster in clusters)
        ratios = [new / old for old, new in zip(base, changed, strict=True)]
        print(f"| {row} | {table.spread(base)} | {table.spread(changed)} | {table.spread(ratios)} |")
