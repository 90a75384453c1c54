"""The plots of the page, as inline SVG. The style sheet in page.py gives the classes their colours."""

import html
import math
import statistics

from harness.driver import table
from harness.report.summary import Line
from harness.report.targets import Basis

WIDTH = 1000
BAR, BAR_STEP = 11, 14
RATIO_LEFT, RATIO_RIGHT, RATIO_STEP = 470, 940, 20
CARD_WIDTH, CARD_LEFT, CARD_RIGHT = 320, 52, 262


def svg(width: int, height: float, name: str, parts: list[str]) -> str:
    return (f'<svg viewBox="0 0 {width} {height:.0f}" role="img" aria-label="{html.escape(name)}">'
            f'{"".join(parts)}</svg>')


def label(x: float, y: float, text: str, anchor: str = "start") -> str:
    return f'<text x="{x:.1f}" y="{y:.1f}" text-anchor="{anchor}">{html.escape(text)}</text>'


def stroke(x1: float, y1: float, x2: float, y2: float, style: str) -> str:
    return f'<line class="{style}" x1="{x1:.1f}" y1="{y1:.1f}" x2="{x2:.1f}" y2="{y2:.1f}"/>'


def target_value(line: Line) -> float | None:
    """The value at which Garam meets the row's target."""
    target = line.row.target
    if target is None or line.is_met is None:
        return None
    if target.basis == Basis.VALUE:
        return target.limit
    if target.basis == Basis.FLOOR:
        return target.limit * statistics.median(line.floor)
    other = line.kafka if target.basis == Basis.KAFKA else line.baseline
    return statistics.median(other) * (target.limit if line.row.metric.more_is_better else 1 / target.limit)


def bars(line: Line) -> str:
    """One row's medians on a linear scale from zero, with their ranges and the target."""
    named = {"Kafka": line.kafka, "Garam": line.garam, "baseline": line.baseline, "floor": line.floor}
    series = [(name, values) for name, values in named.items() if values]
    goal = target_value(line)
    highest = max(goal or 0, *(max(values) for _, values in series)) or 1
    height = BAR_STEP * len(series) + 4

    def x(value: float) -> float:
        return CARD_LEFT + (CARD_RIGHT - CARD_LEFT) * value / highest

    parts = []
    for number, (name, values) in enumerate(series):
        top, median = 3 + BAR_STEP * number, statistics.median(values)
        parts += [label(0, top + 9.5, name),
                  f'<rect class="{name.lower()}" x="{CARD_LEFT}" y="{top}" width="{max(1, x(median) - CARD_LEFT):.1f}" '
                  f'height="{BAR}"/>',
                  stroke(x(min(values)), top + BAR / 2, x(max(values)), top + BAR / 2, "range"),
                  label(CARD_WIDTH, top + 9.5, table.number(median), "end")]
    if goal is not None:
        parts.append(stroke(x(goal), 0, x(goal), height, "goal"))
    return svg(CARD_WIDTH, height, line.row.title, parts)


def ratios(lines: list[Line]) -> str:
    """How many times better than Kafka Garam is in each line, on a logarithmic scale."""
    values = [value for line in lines for value in line.times_better]
    low, high = math.floor(math.log2(min(0.5, *values))), math.ceil(math.log2(max(4, *values)))
    bottom = RATIO_STEP * (len(lines) + 1)

    def x(value: float) -> float:
        return RATIO_LEFT + (RATIO_RIGHT - RATIO_LEFT) * (math.log2(value) - low) / (high - low)

    parts = []
    for power in range(low, high + 1):
        at = x(2.0**power)
        parts.append(stroke(at, 16, at, bottom, "grid" if power else "range"))
        if power % math.ceil((high - low) / 10) == 0:
            parts.append(label(at, 11, f"{table.number(2.0**power)}x", "middle"))
    for number, line in enumerate(lines):
        y, median, target = RATIO_STEP * (number + 1.5), statistics.median(line.times_better), line.row.target
        parts += [label(RATIO_LEFT - 14, y + 4, f"{line.section}: {line.row.title}", "end"),
                  stroke(x(min(line.times_better)), y, x(max(line.times_better)), y, "range"),
                  f'<circle class="{"garam" if median >= 1 else "kafka"}" cx="{x(median):.1f}" cy="{y}" r="4.5"/>',
                  label(WIDTH, y + 4, f"{table.number(median)}x", "end")]
        if target and target.basis == Basis.KAFKA:
            parts.append(stroke(x(target.limit), y - 8, x(target.limit), y + 8, "goal"))
    return svg(WIDTH, bottom + 4, "times better than Kafka", parts)
