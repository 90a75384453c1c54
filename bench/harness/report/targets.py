"""The kinds of target that a row can have."""

import dataclasses
import enum
import statistics


class Basis(enum.Enum):
    """What the limit applies to."""

    VALUE = enum.auto()  # Garam's value.
    KAFKA = enum.auto()  # How many times better than Kafka Garam is.
    BASELINE = enum.auto()  # How many times better than the build of --baseline it is.
    FLOOR = enum.auto()  # Garam's value divided by the floor.


@dataclasses.dataclass(frozen=True)
class Target:
    basis: Basis
    limit: float
    is_minimum: bool

    def __str__(self) -> str:
        suffix = {Basis.VALUE: "", Basis.KAFKA: "x Kafka", Basis.BASELINE: "x baseline", Basis.FLOOR: "x floor"}
        return f"{'≥' if self.is_minimum else '≤'} {self.limit:g}{suffix[self.basis]}"

    def is_met(self, values: list[float]) -> bool | None:
        """Judges the median of the basis over the rounds. None if the run has not measured it."""
        if not values:
            return None
        median = statistics.median(values)
        return median >= self.limit if self.is_minimum else median <= self.limit


def at_most(limit: float) -> Target:
    return Target(Basis.VALUE, limit, is_minimum=False)


def at_least(limit: float) -> Target:
    return Target(Basis.VALUE, limit, is_minimum=True)


def beats_kafka(times: float) -> Target:
    return Target(Basis.KAFKA, times, is_minimum=True)


def beats_baseline(times: float) -> Target:
    return Target(Basis.BASELINE, times, is_minimum=True)


def near_floor(times: float) -> Target:
    return Target(Basis.FLOOR, times, is_minimum=False)
