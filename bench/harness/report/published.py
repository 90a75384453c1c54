"""The results in the repository: a data file with all rows of each run, and the tables and plots of bench/README.md."""

import csv
import io
import re
import statistics

from harness.clients import STOCK_CLIENTS, Result
from harness.driver import table
from harness.report import plots, summary, text
from harness.report.rows import BESIDE_REPLAYS, OVER_TIME, Metric, Row
from harness.report.summary import Line

SERIES = ("kafka", "garam", "times_better", "floor")
STATISTICS = ("", "_lowest", "_highest")  # A column without a suffix has the median.
COLUMNS = ("scenario", "what", "unit", *(name + suffix for name in SERIES for suffix in STATISTICS), "target", "met")
STYLE = ("<style>text { font: 13px system-ui, sans-serif; fill: #1c2330 } .garam { fill: #1769c4 } "
         ".kafka { fill: #d9822b } .range { stroke: #1c2330 } .grid { stroke: #d9dee6 }</style>"
         '<rect width="100%" height="100%" fill="#fff"/>')
COPY = "copy of 1,000 MB to an empty broker"

#: By the name of a plot and its table: the scenario, the row in the data file, and the row's title on the page.
SHOWN = {
    "load": (
        ("S1", "100 B, F, p50", "one record after fsync, p50"),
        ("S1", "100 B, F, p99.9", "one record after fsync, p99.9"),
        ("S1", "100 B, P, p50", "one record before fsync, p50"),
        ("S2", "acks=all, F, rate", "batches after fsync"),
        ("S2", "acks=all, P, rate", "batches before fsync"),
        ("S2", "acks=all, P, broker CPU", "batches before fsync, broker CPU"),
        ("S2", "acks=all, P, peak RSS", "batches before fsync, peak RSS"),
        ("S2", "acks=all, Garam F and Kafka P, 4 partitions a request, rate", "four batches per request, defaults"),
        ("S3", "100 B, F, rate", "unbatched records after fsync"),
        ("S5", "1,000 partitions, F, rate", "1,000 partitions after fsync"),
        ("S6", "16 consumers at the highest rate, delivered", "delivery to 16 consumers"),
        ("TLS", "batches, acks=all, F, rate", "batches after fsync"),
    ),
    "operation": (
        ("empty cluster", "start of 3 brokers, until ready", "start until ready"),
        ("empty cluster", "idle, RSS", "RSS"),
        ("S5", "1,000 partitions, creation until all have leaders", "creating 1,000 partitions"),
        ("S8", "10,000 connections, RSS growth", "RSS of idle connections"),
        ("S9", "SIGKILL, librdkafka, write stall", "write stall after SIGKILL, librdkafka"),
        ("S9", "SIGKILL, Java, write stall", "write stall after SIGKILL, Java"),
        ("S9", "SIGSTOP, write stall", "write stall after SIGSTOP"),
        ("S10", "kill -9 of all brokers with 1,000 MB, until writable", "all brokers killed, until writable"),
    ),
    "reads": (
        ("S7", "page cache, rate", "cached reads"),
        ("S7", "page cache, broker CPU", "cached reads, broker CPU"),
        *(("S7", f"page cache, {client}, first read, rate", f"first read, {client}") for client in STOCK_CLIENTS),
        *(("S7", f"page cache, {client}, rate", f"repeated read, {client}") for client in STOCK_CLIENTS),
        *(("S7", f"{BESIDE_REPLAYS}, {metric}", f"produce beside four replays, {metric}")
          for metric in ("p50", "p99", "consumers' rate")),
        ("S7", "producer without consumers, p99", "produce p99 without readers"),
        ("S7", "cold, 4 consumers, producer's p99", "produce p99 beside four cold readers"),
        ("S7", "cold, 1 consumer, rate", "one cold reader"),
        ("S7", "cold, 4 consumers, rate", "four cold readers"),
    ),
    "contested": (
        ("S10", f"{COPY}, rate", "start and copy on an idle cluster"),
        ("S10", f"{COPY}, producer's p50 relative to before", "rise of produce p50 during a copy"),
        ("S10", f"{COPY}, producer's p99 relative to before", "rise of produce p99 during a copy"),
        ("S2", "each system's kafka-producer-perf-test on Garam, rate", "each kafka-producer-perf-test on Garam"),
        ("S5", "12 partitions, Java, defaults, rate", "12 partitions, Java, defaults"),
        ("S5", "1,000 partitions, Java, defaults, rate", "1,000 partitions, Java, defaults"),
        ("S5", "1,000 partitions, 1 KiB batches, defaults, broker CPU", "small batches, defaults, broker CPU"),
        ("S1", "100 B, Garam F and Kafka P, librdkafka, p50", "one record, librdkafka, defaults, p50"),
    ),
    "mixed": tuple(("mixed load", f"for 900 s, {metric.label}", metric.label) for metric in OVER_TIME),
}
#: By the name of a data file, which holds one run: the tables that show it.
TABLES = {"scenarios": ("load", "operation"), "reads": ("reads",), "contested": ("contested",), "mixed": ("mixed",),
          "delay": ()}


def statistics_of(samples: list[float]) -> list[str]:
    """One cell for each of STATISTICS. A single sample has no range."""
    values = [statistics.median(samples), min(samples), max(samples)] if len(samples) > 1 else samples
    return [table.number(value, separator="") for value in values] + [""] * (len(STATISTICS) - len(values))


def data_of(results: Result) -> str:
    """The data file of a run, with the digits that its table shows."""
    file = io.StringIO()
    writer = csv.writer(file, lineterminator="\n")
    writer.writerow(COLUMNS)
    for line in summary.lines_of(results):
        cells = [line.section, line.row.title, line.row.metric.unit]
        for name in SERIES:
            cells += statistics_of(getattr(line, name))
        writer.writerow([*cells, str(line.row.target or ""), text.verdict(line)])
    return file.getvalue()


def paired_lines(results: Result) -> list[Line]:
    """Raises ValueError for a run without --baseline."""
    lines = [line for line in summary.lines_of(results) if line.times_baseline]
    if not lines:
        raise ValueError("the run had no --baseline")
    return lines


def paired_data_of(*runs: Result) -> str:
    """The data file of runs with --baseline. A row that several runs have measured gets the rounds of all of them."""
    lines: dict[tuple[str, str], list[Line]] = {}
    for results in runs:
        for line in paired_lines(results):
            lines.setdefault((line.section, line.row.title), []).append(line)
    file = io.StringIO()
    writer = csv.writer(file, lineterminator="\n")
    writer.writerow(("scenario", "what", "unit", "baseline", "garam", *(f"times_better{end}" for end in STATISTICS),
                     "rounds"))
    for (section, title), parts in lines.items():
        baseline, garam, better = ([sample for line in parts for sample in getattr(line, name)]
                                   for name in ("baseline", "garam", "times_baseline"))
        writer.writerow([section, title, parts[0].row.metric.unit, statistics_of(baseline)[0], statistics_of(garam)[0],
                         *statistics_of(better), len(better)])
    return file.getvalue()


def shown_lines(data: str, name: str) -> list[Line]:
    """The lines of a table. Raises ValueError if the data lacks a row that it must show, or has only one system."""
    records = {(re.sub(r"^(S\d+) .*", r"\1", record["scenario"]), record["what"]): record
               for record in csv.DictReader(io.StringIO(data))}
    lines = []
    for scenario, what, title in SHOWN[name]:
        record = records.get((scenario, what))
        if record is None or not record["times_better"]:
            raise ValueError(f'the results do not compare the systems in "{scenario}: {what}"')
        # The lowest, the median and the highest value have the median and the range of all samples.
        kafka, garam, better, floor = ([float(record[series + suffix]) for suffix in STATISTICS
                                        if record[series + suffix]] for series in SERIES)
        row = Row(title, what, Metric("", "", record["unit"]))
        lines.append(Line(scenario, row, kafka, garam, floor, better, []))
    return lines


def plot(lines: list[Line]) -> str:
    """An SVG file. It has its own background, because a dark page would hide its text."""
    start, rest = plots.ratios(lines).split(">", 1)
    return f'{start} xmlns="http://www.w3.org/2000/svg">{STYLE}{rest}\n'


def with_table(page: str, name: str, lines: list[Line]) -> str:
    """Replaces the table below the plot `name`. Raises ValueError if the page has none."""
    rows = ["| measurement | Kafka | Garam | times better |", "|---|---|---|---|"]
    for line in lines:
        kafka, garam, better = (table.number(values[0]) for values in (line.kafka, line.garam, line.times_better))
        better = f"**{better}**" if line.times_better[0] < 1 else better
        rows.append(f"| {line.section}: {line.row.title}, {line.row.metric.unit} | {kafka} | {garam} | {better} |")
    found = re.search(rf"\(results/{name}\.svg\)\n\n((?:\|.*\n)+)", page)
    if found is None:
        raise ValueError(f"the page has no table below results/{name}.svg")
    return page[:found.start(1)] + "\n".join(rows) + "\n" + page[found.end(1):]


def files_of(data: str, page: str, data_name: str = "scenarios") -> dict[str, str]:
    """The contents of the published files, by their paths below bench/."""
    files = {f"results/{data_name}.csv": data}
    for name in TABLES[data_name]:
        lines = shown_lines(data, name)
        files[f"results/{name}.svg"] = plot(lines)
        page = with_table(page, name, lines)
    return files | {"README.md": page}
