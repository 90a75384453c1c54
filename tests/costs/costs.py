"""Reduces the samples of a workload to its cost per operation, and compares costs with the recorded ones."""
import collections
import dataclasses
import enum
import math
import re
import statistics

from callgrind import Counts
from workloads import CREATION, ON_LEADER

# The amount of one quantity, by function.
type Profile = dict[str, float]

INSTRUCTIONS, SYSTEM_CALLS, WAITS = "instructions", "system calls", "waits"
# The functions of glibc whose system calls block a thread or wake another. Abseil calls futex through `syscall`.
WAITING_FUNCTION = re.compile(r"poll_p?wait|^p?poll$|futex|lll_lock|pthread_(cond|mutex)|sleep|^syscall$")


@dataclasses.dataclass(frozen=True)
class Tolerance:
    """A cost may differ from the recorded one by the larger of the two."""

    share: float
    amount: float


TOLERANCES = {
    INSTRUCTIONS: Tolerance(share=0.12, amount=0),
    SYSTEM_CALLS: Tolerance(share=0.12, amount=0.5),
    # Their number depends on the order in which the kernel runs the threads.
    WAITS: Tolerance(share=0.50, amount=3),
}
# A broker groups the writes and announcements of new partitions by their timing, so this workload varies more.
TOLERANCE_FACTORS = {CREATION: 2}
# The smallest amount for a leader, which reads its followers' responses in one iteration of its event loop or in two.
LEADER_AMOUNT_MIN = 2


class Verdict(enum.Enum):
    UNCHANGED = ""
    LOWER = "lower"
    HIGHER = "TOO HIGH"
    NOT_RECORDED = "NOT RECORDED"
    NOT_COMPARED = "not compared"


def typical(samples: list[collections.Counter[str]]) -> Profile:
    """For each function, the mean of the lowest third of its counts. Samples with periodic work have higher counts."""
    third = math.ceil(len(samples) / 3)
    return {function: statistics.fmean(sorted(sample[function] for sample in samples)[:third])
            for function in set().union(*samples)}


def typical_by_quantity(samples: list[Counts]) -> dict[str, Profile]:
    calls = typical([sample.system_calls for sample in samples])
    return {INSTRUCTIONS: typical([sample.instructions for sample in samples]),
            SYSTEM_CALLS: {name: count for name, count in calls.items() if not WAITING_FUNCTION.search(name)},
            WAITS: {name: count for name, count in calls.items() if WAITING_FUNCTION.search(name)}}


def per_operation(samples: list[Counts], operations: int, empty_samples: list[Counts]) -> dict[str, Profile]:
    """Returns a profile for each quantity, without what a sample of no operations contains."""
    overhead = typical_by_quantity(empty_samples)
    return {quantity: {name: (count - overhead[quantity].get(name, 0)) / operations for name, count in profile.items()}
            for quantity, profile in typical_by_quantity(samples).items()}


def judge(workload: str, quantity: str, measured: float, recorded: float | None, is_recorded_platform: bool) -> Verdict:
    if recorded is None:
        return Verdict.NOT_RECORDED
    if quantity == INSTRUCTIONS and not is_recorded_platform:
        return Verdict.NOT_COMPARED
    tolerance = TOLERANCES[quantity]
    amount = max(tolerance.amount, LEADER_AMOUNT_MIN) if workload.endswith(ON_LEADER) else tolerance.amount
    allowed = max(tolerance.share * recorded, amount) * TOLERANCE_FACTORS.get(workload, 1)
    if abs(measured - recorded) <= allowed:
        return Verdict.UNCHANGED
    return Verdict.HIGHER if measured > recorded else Verdict.LOWER
