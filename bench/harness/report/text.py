"""The texts of a report, and its Markdown form."""

import statistics

from harness.clients import Result
from harness.driver import table
from harness.report import summary
from harness.report.summary import Line
from harness.report.targets import Basis

HEADINGS = ("scenario", "what", "unit", "Kafka", "Garam", "times better", "floor", "target", "met")
LEGEND = ("A value is a median with [lowest..highest]. P acknowledges before fsync, and F after fsync. "
          "The client is garam-bench, unless a row names another.")


def description(results: Result) -> str:
    rounds = "1 round" if results["rounds"] == 1 else f"{results['rounds']} rounds"
    return f"Machine: {results['machine']}. {results['date']}, {results['profile']}, {rounds}."


def verdict(line: Line) -> str:
    if line.row.target is None:
        return ""
    word = {True: "yes", False: "no", None: "not measured"}[line.is_met]
    if line.row.target.basis == Basis.FLOOR and line.times_floor:
        return f"{word} ({table.number(statistics.median(line.times_floor))}x)"
    return word


def cells(line: Line) -> list[str]:
    """One text for each of HEADINGS."""
    better = table.spread(line.times_better)
    if line.times_better and statistics.median(line.times_better) < 1:
        better += " (Kafka is better)"
    return [line.section, line.row.title, line.row.metric.unit, table.spread(line.kafka), table.spread(line.garam),
            better, table.spread(line.floor), str(line.row.target or ""), verdict(line)]


def tally(lines: list[Line]) -> str:
    verdicts = [line.is_met for line in lines if line.row.target]
    return (f"Targets: {verdicts.count(True)} met, {verdicts.count(False)} missed, "
            f"{verdicts.count(None)} not measured.")


def markdown(results: Result) -> str:
    lines = summary.lines_of(results)
    return "\n".join([
        description(results),
        *(f"- {version}" for version in results["versions"]),
        *(f"- **Note:** {note}" for note in summary.notes_of(results)),
        "", LEGEND, "",
        f"| {' | '.join(HEADINGS)} |", "|---" * len(HEADINGS) + "|",
        *(f"| {' | '.join(cells(line))} |" for line in lines),
        "", tally(lines), ""])
