"""Reduces the saved results of a run to the lines of its table and the notes above it."""

import dataclasses
import statistics

from harness.clients import Result
from harness.report import rows
from harness.report.rows import Metric, Row
from harness.report.targets import Basis
from harness.sizes import FULL

OTHERS_SHARE_MAX = 0.10
STEAL_SHARE_MAX = 0.02
COMPILER_SHARE_NOTED = 0.10
DISK_SHARE_NOTED = 0.05
#: A row is marked if the baseline is better by more than this share.
WORSE_SHARE = 0.05
type Samples = dict[int, list[float]]  # By round.


@dataclasses.dataclass(frozen=True)
class Line:
    section: str
    row: Row
    kafka: list[float]  # The samples of all rounds.
    garam: list[float]
    floor: list[float]
    times_better: list[float]  # Than Kafka, within each round.
    times_floor: list[float]
    baseline: list[float] = dataclasses.field(default_factory=list)
    times_baseline: list[float] = dataclasses.field(default_factory=list)  # Better than it, within each round.

    @property
    def is_worse_than_baseline(self) -> bool:
        return bool(self.times_baseline) and statistics.median(self.times_baseline) * (1 + WORSE_SHARE) < 1

    @property
    def is_met(self) -> bool | None:
        if self.row.target is None:
            return None
        values = {Basis.VALUE: self.garam, Basis.KAFKA: self.times_better, Basis.BASELINE: self.times_baseline,
                  Basis.FLOOR: self.times_floor}
        return self.row.target.is_met(values[self.row.target.basis])


def samples_of(results: Result, system: str, measurement: str, metric: Metric) -> Samples:
    """Where a round has two configurations of a system, it takes the better one."""
    found: dict[int, list[list[float]]] = {}
    for run in results["runs"]:
        value = run["scenarios"].get(measurement, {}).get(metric.key)
        if run["cluster"] == system and value is not None:
            found.setdefault(run["round"], []).append(value if isinstance(value, list) else [value])
    best = max if metric.more_is_better else min
    samples = {number: best(choices, key=statistics.median) for number, choices in found.items()}
    return {0: [max(pooled(samples))]} if metric.shows_worst and samples else samples


def pooled(samples: Samples) -> list[float]:
    return [value for values in samples.values() for value in values]


def ratios(above: Samples, below: Samples) -> list[float]:
    pairs = [(statistics.median(above[number]), statistics.median(below[number]))
             for number in above if number in below]
    return [dividend / divisor for dividend, divisor in pairs if dividend > 0 and divisor > 0]


def times_better(garam: Samples, other: Samples, metric: Metric) -> list[float]:
    if not metric.is_ranked:
        return []
    return ratios(garam, other) if metric.more_is_better else ratios(other, garam)


def line_of(results: Result, section: str, row: Row) -> Line:
    kafka = samples_of(results, row.kafka_on, row.kafka or row.measurement, row.metric)
    garam = samples_of(results, "garam", row.measurement, row.metric)
    baseline = samples_of(results, "baseline", row.measurement, row.metric)
    floor = samples_of(results, "floor", row.floor or row.measurement, row.metric)
    # The targets and the floor are for plaintext without a delay. An old file does not say whether it used TLS.
    if results.get("tls", True) or results.get("delay_ms"):
        row, floor = dataclasses.replace(row, target=None), {}
    return Line(section, row, pooled(kafka), pooled(garam), pooled(floor), times_better(garam, kafka, row.metric),
                ratios(garam, floor), pooled(baseline), times_better(garam, baseline, row.metric))


def lines_of(results: Result) -> list[Line]:
    """Omits the rows that no system has measured."""
    size = dataclasses.replace(FULL, **results.get("size", {}))
    lines = [line_of(results, section, row) for section, listed in rows.by_section(size).items() for row in listed]
    return [line for line in lines if line.kafka or line.garam or line.baseline]


def machine_notes(measured: list[Result]) -> list[str]:
    notes = []
    others = statistics.median([each["other_cpu_share"] for each in measured if "other_cpu_share" in each] or [0])
    if others > OTHERS_SHARE_MAX:
        notes.append(f"the machine was busy: other processes used {100 * others:.0f} % of the CPU (median)")
    steal = [each["steal_share"] for each in measured if each.get("steal_share", 0) > STEAL_SHARE_MAX]
    if steal:
        notes.append(f"{len(steal)} of {len(measured)} measurements had more than {100 * STEAL_SHARE_MAX:.0f} % "
                     f"CPU steal, and up to {100 * max(steal):.1f} %")
    return notes


def run_notes(run: Result) -> list[str]:
    where = f"{run['cluster']}, round {run['round'] + 1}"
    notes = []
    for name, result in run["scenarios"].items():
        if result.get("errors"):
            notes.append(f"{where}, {name}: {result['errors']} requests were rejected")
        if result.get("requests_per_s") == 0:
            notes.append(f"{where}, {name}: no request was acknowledged during the measurement")
        is_cached_read = "fetch" in name or name == "beside replays"
        if is_cached_read and result.get("read_mib", 0) > DISK_SHARE_NOTED * result.get("megabytes", 0):
            notes.append(f"{where}, {name}: {result['read_mib']:.0f} MiB came from the disk, not from the page cache")
        if any(result.get("lost", [])):
            notes.append(f"{where}, {name}: {sum(result['lost'])} acknowledged records were lost")
    return notes


def compiler_notes(runs: list[Result]) -> list[str]:
    shares = [result["compiler_share"] for run in runs if run["cluster"] == "kafka"
              for name, result in run["scenarios"].items() if "compiler_share" in result and name != "idle"]
    if count := sum(share > COMPILER_SHARE_NOTED for share in shares):
        return [f"in {count} of Kafka's {len(shares)} measurements, compiling took more than "
                f"{100 * COMPILER_SHARE_NOTED:.0f} % of its CPU time"]
    return []


def notes_of(results: Result) -> list[str]:
    """What a reader must know before trusting the numbers."""
    notes = [*results["warnings"], *(f"failed: {failure}" for failure in results.get("failures", []))]
    if "size" not in results:  # The first format of the file has all of its notes in "warnings".
        return notes
    if results["profile"] == "smoke":
        notes.append("the smoke size checks the harness, and its numbers compare nothing")
    if any(run["round"] >= results["rounds"] for run in results["runs"]):
        notes.append(f"round {results['rounds'] + 1} is incomplete")
    if results["rounds"] > 1 and any(run["cluster"] == "kafka" for run in results["runs"]):
        notes.append("Kafka's empty cluster, S9, S10 and TLS are measured in only one round")
    notes += compiler_notes(results["runs"])
    notes += machine_notes([result for run in results["runs"] for result in run["scenarios"].values()])
    return notes + [note for run in results["runs"] for note in run_notes(run)]
