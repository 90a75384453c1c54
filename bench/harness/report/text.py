"""The texts of a report, and its Markdown form."""

import itertools
import statistics

from harness.clients import Result
from harness.driver import table
from harness.report import rows, summary
from harness.report.summary import Line
from harness.report.targets import Basis

HEADINGS = ("scenario", "what", "unit", "Kafka", "Garam", "times better", "floor", "target", "met")
BASELINE_HEADINGS = ("baseline", "times better than it")
type Table = list[list[str]]  # The first row has the headings.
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


def baseline_cells(line: Line) -> list[str]:
    """One text for each of BASELINE_HEADINGS."""
    mark = " (worse)" if line.is_worse_than_baseline else ""
    return [table.spread(line.baseline), table.spread(line.times_baseline) + mark]


def table_of(lines: list[Line]) -> Table:
    """The baseline's columns come before the last three, if a line has values for them."""
    plain = [list(HEADINGS), *map(cells, lines)]
    if not any(line.baseline for line in lines):
        return plain
    added = [list(BASELINE_HEADINGS), *map(baseline_cells, lines)]
    return [row[:-3] + more + row[-3:] for row, more in zip(plain, added, strict=True)]


def over_time(results: Result) -> Table:
    """The intervals of each system's last mixed load. Empty if the run has none."""
    series = {run["cluster"]: run["scenarios"]["mixed"] for run in results["runs"] if "mixed" in run["scenarios"]}
    if not series:
        return []
    columns = {"mixed load until, s": max((each["until_s"] for each in series.values()), key=len)}
    columns |= {f"{metric.label}, {metric.unit}, {system.capitalize()}": each[metric.key]
                for metric in rows.OVER_TIME for system, each in series.items()}
    return [list(columns), *(list(map(table.number, row)) for row in itertools.zip_longest(*columns.values()))]


def tally(lines: list[Line]) -> str:
    verdicts = [line.is_met for line in lines if line.row.target]
    text = f"Targets: {verdicts.count(True)} met, {verdicts.count(False)} missed, {verdicts.count(None)} not measured."
    if compared := [line.is_worse_than_baseline for line in lines if line.times_baseline]:
        text += (f" {sum(compared)} of {len(compared)} rows are more than {100 * summary.WORSE_SHARE:.0f} % worse "
                 "than the baseline.")
    return text


def markdown_table(content: Table) -> list[str]:
    """The lines of the table, and an empty one after them."""
    if not content:
        return []
    head, *body = (f"| {' | '.join(row)} |" for row in content)
    return [head, "|---" * len(content[0]) + "|", *body, ""]


def markdown(results: Result) -> str:
    lines = summary.lines_of(results)
    return "\n".join([
        description(results),
        *(f"- {version}" for version in results["versions"]),
        *(f"- **Note:** {note}" for note in summary.notes_of(results)),
        "", LEGEND, "",
        *markdown_table(table_of(lines)), *markdown_table(over_time(results)),
        tally(lines), ""])
