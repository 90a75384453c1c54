"""`garam produce` and `garam consume` as a new user runs them."""
import itertools
import json
import os
import pty
import re
import signal
import subprocess
import time

import pytest

from support import cluster, garam_tools
from support.cluster import PATIENCE
from tools.cluster import wire

WAIT = 20 * PATIENCE


@pytest.fixture(scope="module")
def broker_settings():
    return {"group.initial.rebalance.delay.ms": "0"}


def start(brokers, *arguments, **pipes):
    return subprocess.Popen([garam_tools.program(), *map(str, arguments)], stdout=subprocess.PIPE,
                            stderr=subprocess.PIPE, env={**os.environ, "GARAM_BROKERS": brokers}, **pipes)


def garam(healthy, *arguments, data=b"", code=0):
    """Runs garam, checks that the exit code is `code`, and returns its output."""
    process = start(healthy.bootstrap(), *arguments, stdin=subprocess.PIPE)
    out, err = process.communicate(data, timeout=3 * WAIT)
    assert process.returncode == code, f"garam {arguments}:\n{out}{err.decode()}"
    return out.decode()


def consumed(healthy, *arguments):
    """Consumes to the end and returns the records as parsed JSON."""
    return [json.loads(line) for line in garam(healthy, "consume", *arguments, "--end", "--json").splitlines()]


def test_words_lines_and_files_become_records(healthy, tmp_path):
    healthy.create_topic("orders", 3)
    assert garam(healthy, "produce", "orders", "두 개", "-k", "anna", "-H", "source=shop", "-p", 2) == (
        "Wrote 1 record to orders, partition 2, offset 0.\n")
    assert garam(healthy, "produce", "orders", data=b"a\r\n\xff\n") == "Wrote 2 records to orders.\n"
    (tmp_path / "orders.txt").write_text("anna:하나\nben:둘:셋\n", "utf-16")
    garam(healthy, "produce", "orders", "--file", tmp_path / "orders.txt", "--key-separator", ":")
    garam(healthy, "produce", "orders", "--key", "anna", "--delete")
    records = consumed(healthy, "orders")
    assert sorted(((r["key"], r["value"]) for r in records), key=str) == sorted([
        ("anna", "두 개"), (None, "a"), (None, {"base64": "/w=="}), ("anna", "하나"), ("ben", "둘:셋"), ("anna", None)],
        key=str)
    assert [r["headers"] for r in records if r["value"] == "두 개"] == [[{"key": "source", "value": "shop"}]]


def test_standard_input_may_begin_with_a_byte_order_mark(healthy):
    healthy.create_topic("marked", 1)
    garam(healthy, "produce", "marked", "--key-separator", ":", data="k:하나\r\n".encode("utf-16"))
    garam(healthy, "produce", "marked", "--from-json", data='{"key":"k","value":"둘"}\r\n'.encode("utf-8-sig"))
    assert [(r["key"], r["value"]) for r in consumed(healthy, "marked")] == [("k", "하나"), ("k", "둘")]


def test_short_flags_may_be_combined(healthy):
    healthy.create_topic("flags", 1)
    garam(healthy, "produce", "flags", "--key", "k", data=b"a\nb\n")
    first, second = garam(healthy, "consume", "flags", "--end", "--verbose").splitlines(keepends=True)
    assert garam(healthy, "consume", "flags", "-ev") == first + second
    assert garam(healthy, "consume", "-vn", 1, "flags") == first
    assert garam(healthy, "consume", "flags", "-end") == "a\nb\n"
    garam(healthy, "consume", "flags", "-ex", code=2)


def on_a_terminal(*arguments: str) -> bytes:
    """Runs garam on a pseudo-terminal and returns its output, which must fit the terminal's buffer."""
    ours, theirs = pty.openpty()
    with os.fdopen(ours, "rb", 0) as terminal, os.fdopen(theirs, "wb", 0) as output:
        subprocess.run([garam_tools.program(), *arguments], stdout=output, check=True, timeout=3 * WAIT,
                       env={**os.environ, "NO_COLOR": "1"})
        output.write(b"\0")
        return b"".join(iter(lambda: terminal.read(1), b"\0"))


def test_records_do_not_control_a_terminal(healthy):
    healthy.create_topic("escapes", 1)
    garam(healthy, "produce", "escapes", "--key", "k\x1b[1A", "-H", "h=\a", "a\x1b[2J\nb")
    assert garam(healthy, "consume", "escapes", "--end") == "a\x1b[2J\nb\n"
    consume = ("consume", "escapes", "--end", "--brokers", healthy.bootstrap())
    assert on_a_terminal(*consume) == b"a\\x1b[2J\r\nb\r\n"
    assert on_a_terminal(*consume, "--verbose").endswith(b" h=\\x07 k\\x1b[1A a\\x1b[2J\\nb\r\n")
    assert on_a_terminal("kafka-console-consumer", "--bootstrap-server", healthy.bootstrap(), "--topic", "escapes",
                         "--partition", "0", "--offset", "0", "--max-messages", "1") == b"a\\x1b[2J\r\nb\r\n"


def test_json_output_can_be_produced_again(healthy):
    for topic in ("letters", "corrected"):
        healthy.create_topic(topic, 1)
    garam(healthy, "produce", "letters", "-H", "why=broken", "--key-separator", ":", data=b"a:1\nb:\xfe\n")
    letters = garam(healthy, "consume", "letters", "--end", "--json")
    written = garam(healthy, "produce", "corrected", "--from-json", "--json", data=letters.encode())
    assert [json.loads(line)["offset"] for line in written.splitlines()] == [0, 1]
    before, after = ([(r["key"], r["value"], r["headers"]) for r in consumed(healthy, topic)]
                     for topic in ("letters", "corrected"))
    assert before == after and len(after) == 2


def test_an_invalid_line_is_reported(healthy):
    """The lines before the invalid one are written, so that the user can resume from there."""
    healthy.create_topic("typed", 1)
    for arguments, lines in ((["--from-json"], '{"value":"1"}\n\n{"value":"2"\n'),
                             (["--key-separator", "\\t"], "a\t3\nb\t4\nc 5\n")):
        process = start(healthy.bootstrap(), "produce", "typed", *arguments, stdin=subprocess.PIPE)
        out, err = process.communicate(lines.encode(), timeout=WAIT)
        assert process.returncode == 1 and out.startswith(b"Wrote ")
        assert re.fullmatch("error: .*line (number )?3: .*\nhint: .*\n", err.decode())
    assert [record["value"] for record in consumed(healthy, "typed")] == ["1", "3", "4"]


def test_options_select_the_start_offset(healthy):
    healthy.create_topic("places", 2)
    for partition in (0, 1):
        garam(healthy, "produce", "places", *(f"{partition}{n}" for n in range(3 + partition)), "-p", partition)

    def read(*arguments):
        return sorted(garam(healthy, "consume", "places", "--end", *arguments).split())

    assert read() == read("places") == ["00", "01", "02", "10", "11", "12", "13"]
    assert read("--last", 1) == ["02", "13"]
    assert read("--last", 100, "--partition", 0) == ["00", "01", "02"]
    assert read("--from", 3) == ["13"]
    assert read("--from", 9) == read("--from", "latest") == []
    assert read("--partition", 1, "--count", 2) == ["10", "11"]


def test_end_exits_also_while_records_keep_arriving(healthy):
    healthy.create_topic("busy", 1)
    garam(healthy, "produce", "busy", "first")
    consumer = start(healthy.bootstrap(), "consume", "busy", "--end")

    def has_exited():
        with healthy.connect_leader("busy") as connection:
            connection.produce("busy", 0, wire.batch([b"later"]))
        return consumer.poll() is not None

    try:
        cluster.eventually(has_exited, what="the consumer's exit")
    finally:
        consumer.kill()
    assert consumer.returncode == 0 and consumer.stdout.readline() == b"first\n"


def test_a_waiting_consumer_prints_the_end_offsets(healthy):
    """The notice is printed once. Later records are printed as usual."""
    healthy.create_topic("empty", 1)
    healthy.create_topic("full", 2)
    garam(healthy, "produce", "full", "a", "-p", 0)
    garam(healthy, "produce", "full", "b", "c", "-p", 1)
    garam(healthy, "consume", "full", "--group", "full-readers", "--end")
    consumers = {start(healthy.bootstrap(), "consume", *words.split()): ends for words, ends in [
        ("empty", "empty is empty"),
        ("full --from 99", "full ends at offsets 1 to 2"),
        ("full --from 2100-01-01 -p 1", "full ends at offset 2"),
        ("empty full --from latest --json", "empty is empty, full ends at offsets 1 to 2"),
        ("full --group full-readers", "full ends at offsets 1 to 2"),
    ]}
    for consumer, ends in consumers.items():
        assert consumer.stderr.readline().decode() == f"{ends}: waiting for new records.\n"
    for topic, partition in (("empty", 0), ("full", 1)):
        garam(healthy, "produce", topic, "new", "-p", partition)
    for consumer in consumers:
        assert b"new" in consumer.stdout.readline()
        consumer.terminate()
        assert consumer.wait(WAIT) == 128 + signal.SIGTERM
        assert consumer.stderr.read() == b""


def test_a_group_resumes_at_its_committed_offset(healthy):
    healthy.create_topic("billed", 1)
    garam(healthy, "produce", "billed", "a", "b", "c")
    read = [garam(healthy, "consume", "billed", "--group", "billing", *arguments).split()
            for arguments in (["--count", 1], ["--end"], ["--end"])]
    assert read == [["a"], ["b", "c"], []]


def test_a_member_without_partitions_prints_a_notice(healthy):
    healthy.create_topic("taken", 1)
    garam(healthy, "produce", "taken", "a")
    first = start(healthy.bootstrap(), "consume", "taken", "--group", "takers")
    assert first.stdout.readline() == b"a\n"
    second = start(healthy.bootstrap(), "consume", "taken", "--group", "takers", "--end")
    out, err = second.communicate(timeout=2 * WAIT)
    first.terminate()
    assert first.wait(WAIT) == 128 + signal.SIGTERM
    assert (second.returncode, out) == (0, b"")
    # The assignment decides which member prints this.
    assert err + first.stderr.read() == b"All partitions are assigned to other members of the group.\n"


def test_a_new_member_of_a_cooperative_group_waits_for_its_partition(healthy, tmp_path):
    healthy.create_topic("shared", 2)
    garam(healthy, "produce", "shared", "a")
    settings = tmp_path / "client.properties"
    settings.write_text("partition.assignment.strategy=org.apache.kafka.clients.consumer.CooperativeStickyAssignor\n")
    consume = ["consume", "shared", "--group", "sharers", "--command-config", settings]
    first = start(healthy.bootstrap(), *consume)
    assert first.stdout.readline() == b"a\n"
    second = start(healthy.bootstrap(), *consume, "--end")
    _, err = second.communicate(timeout=2 * WAIT)
    first.terminate()
    assert first.wait(WAIT) == 128 + signal.SIGTERM
    assert (second.returncode, err) == (0, b"")


def test_verbose_times_and_keys(healthy):
    healthy.create_topic("shown", 1)
    garam(healthy, "produce", "shown", "-k", "k", "-H", "h=1", "v")
    words = garam(healthy, "consume", "shown", "-v", "-e").split()
    assert words[:2] == ["shown-0", "0"] and words[3:] == ["h=1", "k", "v"]
    assert garam(healthy, "consume", "shown", "--from", words[2], "-e") == "v\n"
    assert garam(healthy, "consume", "shown", "--from", "2100-01-01", "-e") == ""


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
def test_a_signal_stops_producer_and_consumer_cleanly(healthy, number):
    topic = f"garam-until-{number.name}"
    healthy.create_topic(topic, 1)
    producer = start(healthy.bootstrap(), "produce", topic, "--json", stdin=subprocess.PIPE)
    producer.stdin.write(b"1\n")
    producer.stdin.flush()
    assert json.loads(producer.stdout.readline())["offset"] == 0
    consumer = start(healthy.bootstrap(), "consume", topic)
    assert consumer.stdout.readline() == b"1\n"  # The line is flushed although no more records follow.
    producer.stdin.write(b"2\n")
    producer.stdin.flush()
    assert consumer.stdout.readline() == b"2\n"
    for process in (producer, consumer):
        process.send_signal(number)
        assert process.wait(WAIT) == 128 + number
        assert process.stderr.read() == b""


def test_an_endless_input_ends_at_ctrl_c_with_its_count(healthy):
    """The reported count equals the number of stored records."""
    healthy.create_topic("endless", 1)
    lines = subprocess.Popen(["yes"], stdout=subprocess.PIPE)
    producer = start(healthy.bootstrap(), "produce", "endless", stdin=lines.stdout)
    cluster.eventually(lambda: consumed(healthy, "endless", "--count", 1), WAIT, "a record")
    producer.send_signal(signal.SIGINT)
    out, err = producer.communicate(timeout=WAIT)
    lines.kill()
    lines.wait()
    assert (producer.returncode, err) == (130, b"")
    last = consumed(healthy, "endless", "--last", 1)
    assert out.decode() == f"Wrote {last[0]['offset'] + 1} records to endless.\n"


def test_a_consumer_does_not_pause_after_its_queue_was_full(healthy):
    """librdkafka queues 100,000 records, and left to itself stops fetching for a second whenever it has as many."""
    healthy.create_topic("backlog", 1)
    count = 1_000_000
    garam(healthy, "produce", "backlog", data=b"x\n" * count)
    with start(healthy.bootstrap(), "consume", "backlog", "--end") as consumer:
        reads = [(time.monotonic(), len(data)) for data in iter(consumer.stdout.read1, b"")]
    assert sum(size for _, size in reads) == 2 * count
    assert max(later - earlier for (earlier, _), (later, _) in itertools.pairwise(reads)) < 0.6 * PATIENCE


def test_a_closed_pipe_stops_an_idle_consumer(healthy):
    healthy.create_topic("headed", 1)
    garam(healthy, "produce", "headed", "a", "b")
    consumer = start(healthy.bootstrap(), "consume", "headed")
    assert consumer.stdout.readline() == b"a\n"
    consumer.stdout.close()
    assert consumer.wait(WAIT) == 0 and consumer.stderr.read() == b""


def test_a_producer_on_a_terminal_prints_instructions(healthy):
    healthy.create_topic("by-hand", 1)
    master, slave = pty.openpty()
    producer = start(healthy.bootstrap(), "produce", "by-hand", stdin=slave)
    os.close(slave)
    assert producer.stderr.readline() == b"Enter one record per line; press Ctrl-D to finish.\n"
    os.write(master, "안녕\n\x04".encode())
    assert producer.wait(WAIT) == 0
    assert producer.stdout.read() == b"Wrote 1 record to by-hand, partition 0, offset 0.\n"
    os.close(master)


def test_rejected_records_are_reported(healthy):
    healthy.create_topic("narrow", 1, configs={"max.message.bytes": "1000"})
    process = start(healthy.bootstrap(), "produce", "narrow", "fits", "x" * 5000)
    out, err = process.communicate(timeout=WAIT)
    first, error, hint = err.decode().splitlines()
    assert (process.returncode, out) == (1, b"Wrote 1 record to narrow, partition 0, offset 0.\n")
    assert first == "1 record not written." and error.startswith("error: ") and "max.message.bytes" in hint
