"""The parts of ./dev costs that need no broker."""
from collections import Counter

import pytest

import main
from callgrind import Counts, parse
from costs import INSTRUCTIONS, SYSTEM_CALLS, WAITS, Verdict, judge, per_operation
from workloads import CREATION, ON_LEADER

DUMP = """\
positions: line
events: Ir sysCount sysTime
summary: 190 3 12

fl=(1) ???
fn=(1) Append()
0 100
cfn=(2) pwritev@@GLIBC_2.10
calls=2 0
0 30 2 11
0 5

fn=(2)
0 30 2 11

fn=(3) Append()'2
0 45

fn=(4) clock_gettime@@GLIBC_2.17
0 10 1 1
totals: 190 3 12
"""


def sample(instructions: int, writes: int = 0, waits: int = 0) -> Counts:
    return Counts(Counter(Append=instructions), Counter(pwritev=writes, epoll_wait=waits))


def test_a_function_is_counted_without_its_callees() -> None:
    assert parse(DUMP).instructions == {"Append()": 150, "pwritev": 30, "clock_gettime": 10}


def test_reading_the_clock_is_not_a_system_call() -> None:
    assert parse(DUMP).system_calls == {"pwritev": 2}


def test_a_cost_excludes_the_overhead_and_periodic_work() -> None:
    samples = [sample(9000, 30, 40), sample(1100, 4, 7), sample(5000, 9, 9), sample(1300, 4, 7)]
    assert per_operation(samples, 2, [sample(200, 0, 1)]) == {
        INSTRUCTIONS: {"Append": 500}, SYSTEM_CALLS: {"pwritev": 2}, WAITS: {"epoll_wait": 3}}


@pytest.mark.parametrize(("quantity", "measured", "recorded", "verdict"), [
    (INSTRUCTIONS, 1090, 1000, Verdict.UNCHANGED),
    (INSTRUCTIONS, 1150, 1000, Verdict.HIGHER),
    (INSTRUCTIONS, 850, 1000, Verdict.LOWER),
    (INSTRUCTIONS, 1000, None, Verdict.NOT_RECORDED),
    (SYSTEM_CALLS, 3.4, 3, Verdict.UNCHANGED),
    (SYSTEM_CALLS, 4, 3, Verdict.HIGHER),
    (WAITS, 6, 4, Verdict.UNCHANGED),
    (WAITS, 8, 4, Verdict.HIGHER),
])
def test_tolerances(quantity: str, measured: float, recorded: float | None, verdict: Verdict) -> None:
    assert judge("fetch", quantity, measured, recorded, is_recorded_platform=True) is verdict


def test_workloads_that_depend_on_timing_have_wider_tolerances() -> None:
    assert judge("produce" + ON_LEADER, SYSTEM_CALLS, 9.5, 8, is_recorded_platform=True) is Verdict.UNCHANGED
    assert judge(CREATION, INSTRUCTIONS, 1200, 1000, is_recorded_platform=True) is Verdict.UNCHANGED


def test_another_platform_compares_system_calls_and_not_instructions() -> None:
    assert judge("fetch", INSTRUCTIONS, 2000, 1000, is_recorded_platform=False) is Verdict.NOT_COMPARED
    assert judge("fetch", SYSTEM_CALLS, 20, 10, is_recorded_platform=False) is Verdict.HIGHER


@pytest.mark.parametrize(("verdict", "code"), [(Verdict.LOWER, 0), (Verdict.HIGHER, 1), (Verdict.NOT_RECORDED, 1)])
def test_a_change_asks_for_new_values(verdict: Verdict, code: int, capsys: pytest.CaptureFixture[str]) -> None:
    assert main.conclude({Verdict.UNCHANGED, verdict}, {}) == code
    assert main.RECORD_COMMAND in capsys.readouterr().out
