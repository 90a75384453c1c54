#!/usr/bin/env python3
"""Tests of the parts of bench/run that need no broker."""
import dataclasses
import html.parser
import pathlib
import sys
import unittest

BENCH = pathlib.Path(__file__).resolve().parents[3] / "bench"
sys.path.insert(0, str(BENCH))
from harness import plan, sizes  # noqa: E402
from harness.driver import scenarios  # noqa: E402
from harness.report import page, published, rows, summary, text  # noqa: E402
from harness.scenarios import connections  # noqa: E402

RTT = "rtt librdkafka P"
RTT_TITLE = "100 B, P, librdkafka, p50"
KILL = "failover librdkafka KILL"


def run(system: str, number: int, measured: dict) -> dict:
    return {"cluster": system, "round": number, "scenarios": measured}


def results_of(*runs: dict, **changes: object) -> dict:
    return {"date": "today", "machine": "2 cores", "profile": "full", "size": dataclasses.asdict(sizes.SIZES["full"]),
            "tls": False, "rounds": 1 + max((each["round"] for each in runs), default=-1), "versions": [],
            "warnings": [], "failures": [], "runs": list(runs), **changes}


def pair(number: int, kafka_us: float, garam_us: float) -> list[dict]:
    return [run("kafka", number, {RTT: {"p50_us": kafka_us}}), run("garam", number, {RTT: {"p50_us": garam_us}})]


def line_titled(results: dict, title: str) -> summary.Line:
    (line,) = (line for line in summary.lines_of(results) if line.row.title == title)
    return line


class TableTest(unittest.TestCase):
    def test_ratios_are_taken_within_a_round(self) -> None:
        results = results_of(*pair(0, 400, 100), *pair(1, 3000, 500), *pair(2, 1000, 200))
        self.assertIn(f"| S1 round trip | {RTT_TITLE} | µs | 1,000 [400..3,000] | 200 [100..500] | 5 [4..6] | - "
                      "| ≥ 4x Kafka | yes |", text.markdown(results))

    def test_a_losing_row_stays(self) -> None:
        self.assertIn("0.5 (Kafka is better)", text.markdown(results_of(*pair(0, 100, 200))))

    def test_the_better_kafka_configuration_counts(self) -> None:
        results = results_of(*(run("kafka", 0, {"fetch": {"mb_per_s": rate, "cpu_s_per_gb": cpu}})
                               for rate, cpu in ((10, 1), (20, 2))))
        self.assertEqual([line.kafka for line in summary.lines_of(results)], [[20], [1]])

    def test_an_incomplete_round_gives_no_ratio(self) -> None:
        results = results_of(*pair(0, 400, 100), pair(1, 1, 50)[1], rounds=1)
        self.assertEqual(line_titled(results, RTT_TITLE).times_better, [4])
        self.assertIn("round 2 is incomplete", summary.notes_of(results))

    def test_a_jvm_that_was_compiling_is_noted(self) -> None:
        measured = {"fetch": {"compiler_share": 0.5}, RTT: {"compiler_share": 0.01}}
        self.assertEqual(summary.notes_of(results_of(run("kafka", 0, measured))),
                         ["in 1 of Kafka's 2 measurements, compiling took more than 10 % of its CPU time"])

    def test_lost_records_are_noted_and_zero_is_shown(self) -> None:
        results = results_of(run("garam", 0, {KILL: {"lost": [0, 3], "duplicated": [0, 0]}}))
        self.assertEqual([line.garam for line in summary.lines_of(results)], [[3], [0]])
        self.assertIn("3 acknowledged records were lost", text.markdown(results))

    def test_a_file_of_the_first_format_is_printed(self) -> None:
        results = results_of(run("garam", 0, {"rtt 100 B P": {"p50_us": 66}, "fetch": {"failed": "why"}}))
        for key in ("size", "tls", "failures"):
            del results[key]
        self.assertIn("| 100 B, P, p50 | µs | - | 66 |", text.markdown(results))

    def test_titles_are_unique_within_a_section(self) -> None:
        for listed in rows.by_section(sizes.SIZES["full"]).values():
            self.assertEqual(len({row.title for row in listed}), len(listed))


class TargetTest(unittest.TestCase):
    def test_a_limit_is_inclusive(self) -> None:
        self.assertIs(line_titled(results_of(*pair(0, 400, 100)), RTT_TITLE).is_met, True)
        self.assertIs(line_titled(results_of(*pair(0, 399, 100)), RTT_TITLE).is_met, False)

    def test_a_ratio_to_kafka_needs_kafka(self) -> None:
        line = line_titled(results_of(pair(0, 1, 100)[1]), RTT_TITLE)
        self.assertEqual(text.verdict(line), "not measured")

    def test_a_stock_client_is_judged_by_the_raw_floor(self) -> None:
        results = results_of(run("garam", 0, {RTT: {"cpu_us_per_request": 125}}),
                             run("floor", 0, {"rtt 100 B P": {"cpu_us_per_request": 50}}))
        self.assertEqual([text.verdict(line) for line in summary.lines_of(results)], ["no (2.5x)"])

    def test_the_kills_of_all_rounds_count(self) -> None:
        results = results_of(run("garam", 0, {KILL: {"stall_ms": [100, 120, 501]}}),
                             run("garam", 1, {KILL: {"stall_ms": [130, 140]}}))
        self.assertIs(line_titled(results, "SIGKILL, librdkafka, write stall").is_met, True)
        worst = line_titled(results, "SIGKILL, librdkafka, worst write stall")
        self.assertEqual((worst.garam, worst.is_met), ([501], False))

    def test_targets_apply_only_to_their_size_and_to_plaintext(self) -> None:
        measured = run("garam", 0, {"large, creation": {"seconds": 1}})
        for changes, verdict in (({}, True), ({"size": {"large_partitions": 200}}, None), ({"tls": True}, None)):
            self.assertEqual([line.is_met for line in summary.lines_of(results_of(measured, **changes))], [verdict])


class Markup(html.parser.HTMLParser):
    def __init__(self, source: str) -> None:
        super().__init__()
        self.tags, self.attributes, self.text = set(), set(), ""
        self.feed(source)

    def handle_starttag(self, tag: str, attrs: list) -> None:
        self.tags.add(tag)
        self.attributes |= {name for name, _ in attrs}

    def handle_data(self, data: str) -> None:
        self.text += data


class PageTest(unittest.TestCase):
    def test_texts_are_escaped_and_nothing_is_loaded(self) -> None:
        hostile = '</title><script src="x">&amp;'
        source = page.page(results_of(*pair(0, 400, 100), date=hostile, machine=hostile, versions=[hostile],
                                      warnings=[hostile], failures=[hostile]))
        markup = Markup(source)
        self.assertIn("svg", markup.tags)
        self.assertFalse(markup.tags & {"script", "link", "img", "iframe"} or markup.attributes & {"src", "href"})
        self.assertNotIn("url(", source)
        self.assertEqual(markup.text.count(hostile), 6)

    def test_every_row_can_be_drawn_even_with_zeros(self) -> None:
        for value in (0, 7):
            measured: dict = {}
            for row in sum(rows.by_section(sizes.SIZES["full"]).values(), []):
                measured.setdefault(row.measurement, {})[row.metric.key] = [value] if row.metric.shows_worst else value
            results = results_of(*(run(system, 0, measured) for system in ("kafka", "garam", "floor")))
            self.assertEqual(page.page(results).count("<figure>"), len(summary.lines_of(results)))

    def test_a_run_without_results_has_a_page(self) -> None:
        self.assertIn("<h1>", page.page(results_of()))


class PlanTest(unittest.TestCase):
    def test_only_selects_systems_scenarios_and_parts(self) -> None:
        systems, steps = plan.select(["s1,garam", "S10.large"])
        self.assertEqual((systems, [step.name for step in steps]), (["garam"], ["S1.raw", "S1.stock", "S10.large"]))
        self.assertEqual(plan.select(["kafka"]), (["kafka"], list(plan.STEPS)))
        self.assertRaisesRegex(ValueError, "'s11' is not one of", plan.select, ["S11"])

    def test_all_scenarios_exist(self) -> None:
        self.assertEqual({step.scenario for step in plan.STEPS}, {"TLS", *(f"S{number}" for number in range(1, 11))})

    def test_kafka_runs_every_step_that_a_target_needs_in_all_rounds(self) -> None:
        later = plan.steps_for("kafka", list(plan.STEPS), uses_tls=False, is_last_round=False)
        self.assertEqual({step.scenario for step in later}, {"S1", "S2", "S3", "S4", "S5", "S6", "S7", "S8"})
        compared = {section.split()[0] for section, listed in rows.by_section(sizes.FULL).items()
                    if any("Kafka" in str(row.target) for row in listed)}
        self.assertEqual(compared, {"S1", "S2", "S7"})

    def test_the_systems_alternate(self) -> None:
        self.assertEqual("".join("".join(plan.in_order(["A", "B"], number)) for number in range(3)), "ABBAAB")

    def test_sizes_can_be_overridden(self) -> None:
        size = sizes.override(sizes.SIZES["smoke"], ["kills=20", "window_s=2.5"])
        self.assertEqual((size.kills, size.window_s), (20, 2.5))
        for wrong in ("kills=1.5", "kills=0", "kills", "window_s=nan", "nothing=1"):
            self.assertRaises(ValueError, sizes.override, size, [wrong])

    def test_a_rate_in_megabytes_counts_all_batches_of_a_request(self) -> None:
        self.assertEqual(scenarios.Shape(record_bytes=1000, batch_bytes=0, partitions_per_request=4).at(2).rate, 500)

    def test_only_complete_responses_count(self) -> None:
        two = b"\0\0\0\1a\0\0\0\2bc"
        self.assertEqual([connections.count_frames(two[:end]) for end in (3, 4, 5, 10, 11)], [0, 0, 1, 1, 2])


class PublishedTest(unittest.TestCase):
    def test_the_tables_and_plots_in_the_repository_show_the_data_file(self) -> None:
        data, readme = ((BENCH / name).read_text("utf-8") for name in ("results/scenarios.csv", "README.md"))
        for name, content in published.files_of(data, readme).items():
            self.assertEqual((BENCH / name).read_text("utf-8"), content, "run bench/publish")

    def test_the_data_file_has_medians_and_ranges_as_plain_numbers(self) -> None:
        data = published.data_of(results_of(run("kafka", 0, {RTT: {"p50_us": 1200}}),
                                            run("garam", 0, {RTT: {"p50_us": 200}}),
                                            run("garam", 1, {RTT: {"p50_us": 300}})))
        self.assertEqual(data.splitlines()[1:],
                         [f'S1 round trip,"{RTT_TITLE}",µs,1200,,,250,200,300,6,,,,,,≥ 4x Kafka,yes'])

    def test_a_run_that_lacks_a_shown_row_is_rejected(self) -> None:
        data = published.data_of(results_of(run("garam", 0, {"rtt 100 B F": {"p50_us": 200}})))
        self.assertRaisesRegex(ValueError, "S1: 100 B, F, p50", published.files_of, data, "")


if __name__ == "__main__":
    unittest.main()
