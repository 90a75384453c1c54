#!/usr/bin/env python3
"""Tests of the parts of bench/run that need no broker."""
import dataclasses
import html.parser
import pathlib
import socket
import sys
import tempfile
import threading
import time
import unittest
from unittest import mock

BENCH = pathlib.Path(__file__).resolve().parents[3] / "bench"
sys.path.insert(0, str(BENCH))
from harness import clients, plan, sizes  # noqa: E402
from harness.driver import delay_proxy, load, scenarios, venv  # noqa: E402
from harness.report import page, published, rows, summary, text  # noqa: E402
from harness.scenarios import connections, mixed, reading  # noqa: E402
from tools.cluster import ports  # noqa: E402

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


def every_row(value: float) -> dict:
    """The results of a round in which all systems have this value in every row."""
    measured: dict = {"mixed": {"until_s": [60]}}
    for row in sum(rows.by_section(sizes.SIZES["full"]).values(), []):
        for name in filter(None, (row.measurement, row.kafka)):
            is_list = row.metric.shows_worst or name == "mixed"
            measured.setdefault(name, {})[row.metric.key] = [value] if is_list else value
    return results_of(*(run(system, 0, measured) for system in ("kafka", "garam", "baseline", "floor")))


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

    def test_a_cached_read_that_used_the_disk_is_noted(self) -> None:
        measured = {name: {"megabytes": 1000, "read_mib": read_mib}
                    for name, read_mib in (("first fetch Java", 600), ("fetch", 1), ("cold read 1", 1000))}
        self.assertEqual(summary.notes_of(results_of(run("garam", 0, measured))),
                         ["garam, round 1, first fetch Java: 600 MiB came from the disk, not from the page cache"])

    def test_lost_records_are_noted_and_zero_is_shown(self) -> None:
        results = results_of(run("garam", 0, {KILL: {"lost": [0, 3], "duplicated": [0, 0]}}))
        self.assertEqual([line.garam for line in summary.lines_of(results)], [[3], [0]])
        self.assertIn("3 acknowledged records were lost", text.markdown(results))

    def test_a_file_of_the_first_format_is_printed(self) -> None:
        results = results_of(run("garam", 0, {"rtt 100 B P": {"p50_us": 66}, "fetch": {"failed": "why"}}))
        for key in ("size", "tls", "failures"):
            del results[key]
        self.assertIn("| 100 B, P, p50 | µs | - | 66 |", text.markdown(results))

    def test_a_row_is_marked_if_the_baseline_is_over_5_percent_better(self) -> None:
        results = results_of(run("garam", 0, {"fetch": {"mb_per_s": 90, "cpu_s_per_gb": 1.04}}),
                             run("baseline", 0, {"fetch": {"mb_per_s": 100, "cpu_s_per_gb": 1}}))
        printed = text.markdown(results)
        self.assertIn("| MB/s | - | 90 | - | 100 | 0.9 (worse) | - |", printed)
        self.assertIn("| s/GB | - | 1.04 | - | 1 | 0.962 | - |", printed)
        self.assertIn("1 of 2 rows are more than 5 % worse", printed)

    def test_the_mixed_load_shows_the_intervals_of_a_system_that_stopped_early(self) -> None:
        def series(*values: int) -> dict:
            return {"mixed": {metric.key: list(values) for metric in rows.OVER_TIME} | {"until_s": [60, 120]}}

        printed = text.markdown(results_of(run("kafka", 0, series(1, 2)), run("garam", 0, series(3))))
        self.assertIn(f"| 60 |{' 1 | 3 |' * 4}\n| 120 |{' 2 | - |' * 4}", printed)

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

    def test_kafkas_tool_is_measured_on_garam(self) -> None:
        measured = {"perf test of Garam": {"mb_per_s": 60}, "perf test of Kafka": {"mb_per_s": 40}}
        (line,) = summary.lines_of(results_of(run("garam", 0, measured)))
        self.assertEqual((line.times_better, line.is_met), ([1.5], True))

    def test_small_batches_are_judged_by_the_baseline(self) -> None:
        for other, verdict in (("baseline", True), ("kafka", None)):
            results = results_of(*(run(system, 0, {"small batches": {"cpu_us_per_append": cpu_us}})
                                   for system, cpu_us in (("garam", 20), (other, 40))))
            self.assertEqual([line.is_met for line in summary.lines_of(results)], [verdict])

    def test_the_kills_of_all_rounds_count(self) -> None:
        results = results_of(run("garam", 0, {KILL: {"stall_ms": [100, 120, 501]}}),
                             run("garam", 1, {KILL: {"stall_ms": [130, 140]}}))
        self.assertIs(line_titled(results, "SIGKILL, librdkafka, write stall").is_met, True)
        worst = line_titled(results, "SIGKILL, librdkafka, worst write stall")
        self.assertEqual((worst.garam, worst.is_met), ([501], False))

    def test_targets_apply_only_to_their_size_and_to_plaintext_without_a_delay(self) -> None:
        measured = run("garam", 0, {"large, creation": {"seconds": 1}})
        for changes, verdict in (({}, True), ({"size": {"large_partitions": 200}}, None), ({"tls": True}, None),
                                 ({"delay_ms": 2}, None)):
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
            results = every_row(value)
            self.assertEqual(page.page(results).count("<figure>"), len(summary.lines_of(results)))

    def test_a_run_without_results_has_a_page(self) -> None:
        self.assertIn("<h1>", page.page(results_of()))


class PlanTest(unittest.TestCase):
    def test_only_selects_systems_scenarios_and_parts(self) -> None:
        systems, steps = plan.select(["s1,garam", "S10.large"])
        self.assertEqual((systems, [step.name for step in steps]),
                         (["garam"], ["S1.raw", "S1.stock.librdkafka", "S1.stock.java", "S10.large"]))
        self.assertEqual(plan.select(["S1.stock"])[1], steps[1:3])
        self.assertEqual(plan.select(["kafka"]), (["kafka"], [step for step in plan.STEPS if step.name != "mixed"]))
        self.assertRaisesRegex(ValueError, "'s11' is not one of", plan.select, ["S11"])

    def test_all_scenarios_exist(self) -> None:
        self.assertEqual({step.scenario for step in plan.STEPS},
                         {"TLS", "mixed", *(f"S{number}" for number in range(1, 11))})

    def test_kafka_runs_every_step_that_a_target_needs_in_all_rounds(self) -> None:
        later = plan.steps_for("kafka", plan.select([])[1], uses_tls=False, is_last_round=False)
        self.assertEqual({step.scenario for step in later}, {"S1", "S2", "S3", "S4", "S5", "S6", "S7", "S8"})
        compared = {section.split()[0] for section, listed in rows.by_section(sizes.FULL).items()
                    if any("Kafka" in str(row.target) for row in listed)}
        self.assertEqual(compared, {"S1", "S2", "S5", "S7"})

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


class ScenarioTest(unittest.TestCase):
    def test_a_first_read_has_a_new_topic_and_a_client_that_was_warmed_on_another(self) -> None:
        trial = mock.MagicMock(size=sizes.FULL, stored="read before")
        client = trial.stock_client.return_value.__enter__.return_value
        with (mock.patch.object(reading, "filled_topic", side_effect=["warming", "new"]),
              mock.patch.object(scenarios, "metered", lambda _, read: read())):
            reading.stock("librdkafka", trial)
        trial.warm_stock_client.assert_called_once_with("librdkafka", client, "fetch", "warming")
        self.assertEqual([call.args[1:] for call in client.ask.call_args_list],
                         [("new", reading.ONE_PASS_S), ("new", sizes.FULL.headline_s)])

    def test_the_perf_tests_rate_is_that_of_a_complete_steady_state(self) -> None:
        tail = " records/sec (1.00 MB/sec), 1 ms avg latency, 1 ms 99th, 1 ms 99.9th.\n"
        output = f"400 records sent, 10.5{tail}300 steady state records sent, 20.5{tail}"
        self.assertEqual(clients.perf_test_rate(output, 300), 20.5)
        self.assertRaises(load.LoadError, clients.perf_test_rate, output, 301)
        self.assertRaises(load.LoadError, clients.perf_test_rate, "", 300)

    def test_the_mixed_load_stops_before_the_disk_is_full(self) -> None:
        client = mock.Mock()
        client.process.poll.side_effect = [None, 0, None]
        with mock.patch.object(mixed, "free_gb", side_effect=[20, 30, 20, 4.5]):
            self.assertEqual(mixed.watch_disk([client]), 20)
            self.assertRaisesRegex(load.LoadError, "before the disk was full: 4.5 GB", mixed.watch_disk, [client])


class DelayProxyTest(unittest.TestCase):
    ONE_WAY_S = 0.02

    def setUp(self) -> None:
        (self.port,) = ports.free_ports(1)
        proxy = clients.Client([sys.executable, delay_proxy.__file__, 1000 * self.ONE_WAY_S, self.port])
        self.enterContext(proxy).read()

    def connect(self) -> socket.socket:
        return self.enterContext(socket.create_connection((delay_proxy.FRONT_HOST, self.port), timeout=60))

    def connected_pair(self) -> tuple[socket.socket, socket.socket]:
        with socket.create_server((delay_proxy.BACK_HOST, self.port)) as server:
            return self.connect(), self.enterContext(server.accept()[0])

    def test_both_directions_are_delayed(self) -> None:
        ends = self.connected_pair()
        for source, target in (ends, ends[::-1]):
            began = time.monotonic()
            source.sendall(b"a")
            self.assertEqual(target.recv(1), b"a")
            self.assertGreaterEqual(time.monotonic() - began, self.ONE_WAY_S)

    def test_more_bytes_than_it_holds_arrive_in_order_before_the_end(self) -> None:
        caller, callee = self.connected_pair()
        sent = bytes(range(251)) * (3 * delay_proxy.HELD_BYTES_MAX // 251)
        threading.Thread(target=lambda: (caller.sendall(sent), caller.close())).start()
        self.assertTrue(b"".join(iter(lambda: callee.recv(4096), b"")) == sent)

    def test_a_connection_to_a_stopped_broker_is_closed(self) -> None:
        self.assertEqual(self.connect().recv(1), b"")


class PublishedTest(unittest.TestCase):
    def test_the_tables_and_plots_in_the_repository_show_the_data_files(self) -> None:
        for data_name in published.TABLES:
            data, readme = ((BENCH / name).read_text("utf-8") for name in (f"results/{data_name}.csv", "README.md"))
            for name, content in published.files_of(data, readme, data_name).items():
                self.assertEqual((BENCH / name).read_text("utf-8"), content, f"run bench/publish --data {data_name}")

    def test_the_data_file_has_medians_and_ranges_as_plain_numbers(self) -> None:
        data = published.data_of(results_of(run("kafka", 0, {RTT: {"p50_us": 1200}}),
                                            run("garam", 0, {RTT: {"p50_us": 200}}),
                                            run("garam", 1, {RTT: {"p50_us": 300}})))
        self.assertEqual(data.splitlines()[1],
                         f'S1 round trip,"{RTT_TITLE}",µs,1200,,,250,200,300,6,,,,,,≥ 4x Kafka,yes')

    def test_the_data_file_of_a_paired_run_compares_the_builds(self) -> None:
        garam = run("garam", 0, {RTT: {"p50_us": 200}})
        data = published.paired_data_of(results_of(garam, run("baseline", 0, {RTT: {"p50_us": 100}})))
        self.assertEqual(data.splitlines()[1], f'S1 round trip,"{RTT_TITLE}",µs,100,200,0.5,,,1')
        self.assertRaisesRegex(ValueError, "--baseline", published.paired_data_of, results_of(garam))

    def test_several_paired_runs_add_their_rounds(self) -> None:
        runs = [results_of(run("garam", 0, {RTT: {"p50_us": 200}}), run("baseline", 0, {RTT: {"p50_us": baseline_us}}))
                for baseline_us in (100, 200, 600)]
        self.assertEqual(published.paired_data_of(*runs).splitlines()[1:],
                         [f'S1 round trip,"{RTT_TITLE}",µs,200,200,1,0.5,3,3'])

    def test_a_complete_run_has_all_rows_that_can_be_shown(self) -> None:
        data = published.data_of(every_row(7))
        for name, shown in published.SHOWN.items():
            self.assertEqual(len(published.shown_lines(data, name)), len(shown))

    def test_a_run_that_lacks_a_shown_row_is_rejected(self) -> None:
        data = published.data_of(results_of(run("garam", 0, {"rtt 100 B F": {"p50_us": 200}})))
        self.assertRaisesRegex(ValueError, "S1: 100 B, F, p50", published.files_of, data, "")


class VenvTest(unittest.TestCase):
    def test_the_environment_of_an_older_python_is_not_used(self) -> None:
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name, version in ("older", "3.11"), ("current", f"3.{sys.version_info.minor}"):
            (root / name / "lib" / f"python{version}").mkdir(parents=True)
            (root / name / "bin").mkdir()
            (root / name / "bin" / "python3").touch()
        with mock.patch.multiple(venv, TEST_VENV=root / "older", OWN_VENV=root / "current"):
            self.assertEqual(venv.python(), str(root / "current" / "bin" / "python3"))


if __name__ == "__main__":
    unittest.main()
