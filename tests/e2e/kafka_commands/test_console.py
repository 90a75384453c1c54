"""Compares what garam's kafka-console-producer and -consumer store and print with Apache Kafka's."""
import os
import pty
import re
import signal
import subprocess
import time

import confluent_kafka
import pytest

from support import garam_tools, kafka_tools
from support.cluster import PATIENCE, eventually
from support.console_commands import SERIALIZATION, shape, start
from support.paths import ROOT

WAIT = 20
FIRST_TIME_MS = 1_700_000_000_000


@pytest.fixture(scope="module")
def broker_settings():
    return {"group.initial.rebalance.delay.ms": "0"}


def reader(cluster, topic, partitions):
    consumer = confluent_kafka.Consumer({"bootstrap.servers": cluster.bootstrap(), "group.id": "reader"})
    consumer.assign([confluent_kafka.TopicPartition(topic, partition, 0) for partition in range(partitions)])
    return consumer


def stored(cluster, topic, count, partitions=3):
    """The first `count` records of a topic: partition, headers, key, value."""
    consumer = reader(cluster, topic, partitions)
    found = []

    def take():
        message = consumer.poll(0.1)
        if message is not None and message.error() is None:
            found.append((message.partition(), message.headers(), message.key(), message.value()))
        return len(found) >= count

    eventually(take, WAIT, f"{count} records of {topic}")
    consumer.close()
    return found


def run(command, cluster, *arguments, data=b""):
    """Runs garam's command with binary input and output."""
    process = start(command, cluster, *arguments, stdin=subprocess.PIPE)
    out, err = process.communicate(data, timeout=60 * PATIENCE)
    return process.returncode, out, err.decode()


# --- producing ---------------------------------------------------------------------------------

READER = "--reader-property"


@pytest.mark.extended
@pytest.mark.parametrize("arguments, text, count", [
    ([], "하나\r\ntwo\n\nfour", 4),
    ([READER, "parse.key=true"], "".join(f"열쇠{n}\t{n}\n" for n in range(30)), 30),
    ([READER, "parse.key=true", READER, "key.separator=:"], ":no key\nk:\nk:a:b\n", 3),
    ([READER, "parse.key=true", READER, "parse.headers=true", READER, "null.marker=NULL"],
     "h1:v1,h2:NULL\tk\tv\nNULL\tk\tNULL\n", 2),
    ([READER, "parse.key=true", READER, "ignore.error=true"], "k\tv\nonly a value\n", 2),
    (["--sync", "--compression-codec", "--request-required-acks", "1"], "a\nb\n", 2),
    (["--property", "parse.key=true", "--producer-property", "linger.ms=0"], "k\tv\n", 1),
], ids=lambda value: str(value)[:60] if isinstance(value, list) else "")
def test_lines_become_the_same_records(healthy, request, arguments, text, count):
    name = f"lines-{abs(hash(request.node.name))}"
    found = {}
    for mark, tool in (("k", kafka_tools), ("g", garam_tools)):
        topic = f"{name}-{mark}"
        healthy.create_topic(topic, 3)
        ended = tool.call("kafka-console-producer", healthy.bootstrap(), "--topic", topic, *arguments, text=text)
        assert ended.code == 0 and not ended.err, ended
        # A record without a key may go to any partition.
        found[mark] = ended.out, sorted(repr((partition if key is not None else None, headers, key, value))
                                        for partition, headers, key, value in stored(healthy, topic, count))
    assert found["k"] == found["g"]


def test_bytes_come_through_as_they_are(healthy):
    healthy.create_topic("bytes", 1)
    lines = [bytes(value for value in range(256) if value not in b"\r\n"), b"\xff\xfe", "한글".encode("euc-kr")]
    assert run("kafka-console-producer", healthy, "--topic", "bytes", data=b"\n".join(lines))[0] == 0
    assert [value for *_, value in stored(healthy, "bytes", 3, 1)] == lines
    code, out, _ = run("kafka-console-consumer", healthy, "--topic", "bytes", "--from-beginning",
                       "--max-messages", 3)
    assert (code, out) == (0, b"\n".join(lines) + b"\n")


def test_a_line_without_a_key_stops_the_producer_after_the_earlier_lines(healthy):
    healthy.create_topic("keyless", 1)
    code, _, err = run("kafka-console-producer", healthy, "--topic", "keyless", READER, "parse.key=true",
                       data=b"k\tv\nno key\nk\tw\n")
    assert code == 1 and "No key separator found on line number 2: 'no key'" in err
    assert [value for *_, value in stored(healthy, "keyless", 1, 1)] == [b"v"]


def test_failed_records_are_reported(healthy):
    healthy.create_topic("small", 1, configs={"max.message.bytes": "1000"})
    code, _, err = run("kafka-console-producer", healthy, "--topic", "small", data=b"x" * 5000 + b"\nfits\n")
    assert code == 0
    assert "Error when sending message to topic small with key: null, value: 5000 bytes with error:" in err
    assert "RecordTooLargeException" in err
    assert [value for *_, value in stored(healthy, "small", 1, 1)] == [b"fits"]


def test_a_small_batch_limit_does_not_reject_many_small_records(healthy):
    healthy.create_topic("many", 1, configs={"max.message.bytes": "1000"})
    lines = [b"%d" % number * 30 for number in range(500)]
    assert run("kafka-console-producer", healthy, "--topic", "many", data=b"\n".join(lines)) == (0, b"", "")
    assert [value for *_, value in stored(healthy, "many", 500, 1)] == lines


class Prompt:
    """A producer at a terminal."""

    def __init__(self, cluster, topic):
        master, slave = pty.openpty()
        self.terminal, self.shown = master, b""
        self.process = subprocess.Popen(
            [garam_tools.program(), "kafka-console-producer", "--bootstrap-server", cluster.bootstrap(),
             "--topic", topic], stdin=slave, stdout=slave, stderr=slave, start_new_session=True)
        os.close(slave)
        os.set_blocking(master, False)

    def shows(self, pattern):
        def is_there():
            try:
                self.shown += os.read(self.terminal, 4096)
            except OSError:  # No new output, or the process has exited.
                pass
            return re.fullmatch(pattern, self.shown)

        eventually(is_there, WAIT, f"{pattern!r} on the terminal")

    def type(self, text):
        os.write(self.terminal, text)


def test_a_terminal_has_a_prompt_and_ctrl_c_loses_nothing(healthy):
    healthy.create_topic("typed", 1)
    prompt = Prompt(healthy, "typed")
    prompt.shows(rb">")
    prompt.type("안녕\n".encode())
    prompt.shows(">안녕\r\n>".encode())
    assert [value for *_, value in stored(healthy, "typed", 1, 1)] == ["안녕".encode()]
    prompt.type(b"last\n")
    prompt.shows(">안녕\r\n>last\r\n>".encode())
    prompt.process.send_signal(signal.SIGINT)
    assert prompt.process.wait(WAIT) == 130
    os.close(prompt.terminal)
    assert len(stored(healthy, "typed", 2, 1)) == 2


# --- consuming ---------------------------------------------------------------------------------


@pytest.fixture(scope="module")
def filled(shared):
    """Topics for the consumer tests, which do not write to them."""
    producer = confluent_kafka.Producer({"bootstrap.servers": shared.bootstrap()})
    for topic, partitions in (("read-me", 3), ("read-numbers", 1)):
        shared.create_topic(topic, partitions, configs={"retention.ms": "-1"})
    for number in range(12):
        producer.produce("read-me", f"값 {number}" if number % 5 else None, f"열쇠{number}" if number % 4 else None,
                         partition=number % 3, timestamp=FIRST_TIME_MS + number,
                         headers=[("h", f"{number}"), ("empty", None)] if number % 2 else None)
    for number in (0, 1, -5, 1 << 40):
        producer.produce("read-numbers", number.to_bytes(8, "big", signed=True), partition=0)
    assert producer.flush(WAIT) == 0
    return shared


SHOW = "--formatter-property"
FROM = ["--from-beginning", "--max-messages", "12"]
NUMBERS = ["--topic", "read-numbers", "--from-beginning", "--max-messages", "4", "--value-deserializer"]
ONE = ["--topic", "read-me", "--partition", "1"]


@pytest.mark.extended
@pytest.mark.parametrize("arguments", [
    ["--topic", "read-me", *FROM],
    ["--topic", "read-me", *FROM, SHOW, "print.key=true", SHOW, "print.timestamp=true", SHOW, "print.partition=true",
     SHOW, "print.offset=true", SHOW, "print.headers=true", SHOW, "print.epoch=true", SHOW, "key.separator= | ",
     SHOW, "null.literal=NIL", SHOW, "headers.separator=;"],
    ["--topic", "read-me", *FROM, "--property", "print.key=true", "--property", "print.value=false"],
    [*ONE, "--from-beginning", "--max-messages", "2"],
    [*ONE, "--offset", "2", "--max-messages", "1"],
    [*ONE, "--offset", "earliest", "--timeout-ms", "4000"],
    [*ONE, "--offset", "latest", "--timeout-ms", "500"],
    [*ONE, "--timeout-ms", "500"],
    ["--include", "read-m.", *FROM],
    ["--include", "read", "--timeout-ms", "500"],
    [*NUMBERS, f"{SERIALIZATION}.LongDeserializer"],
    [*NUMBERS, f"{SERIALIZATION}.IntegerDeserializer"],
    ["--topic", "read-me", *FROM, "--formatter", "org.apache.kafka.tools.consumer.NoOpMessageFormatter"],
    ["--topic", "read-me", *FROM, "--consumer-property", "isolation.level=read_committed"],
], ids=" ".join)
def test_records_are_printed_as_kafkas_consumer_does(filled, arguments):
    kafka, garam = (tool.call("kafka-console-consumer", filled.bootstrap(), *arguments)
                    for tool in (kafka_tools, garam_tools))
    assert (garam.code, sorted(garam.out.splitlines())) == (kafka.code, sorted(kafka.out.splitlines()))
    messages = [sorted(line for line in re.sub(r"^\[.*?\] ERROR ", "", ended.err, flags=re.MULTILINE).splitlines()
             if re.match("Error|Unknown error|Processed", line)) for ended in (kafka, garam)]
    assert messages[0] == messages[1]


def test_a_short_timeout_leaves_time_to_look_up_the_offset(filled):
    """librdkafka postpones the look-up by 500 ms without a known leader. A busy machine may need another run."""
    arguments = [*ONE, "--offset", "earliest", "--max-messages", 1, "--timeout-ms", 250]
    eventually(lambda: run("kafka-console-consumer", filled, *arguments)[1], WAIT, "a record within the timeout")


def test_a_group_resumes_at_its_committed_offset(healthy):
    healthy.create_topic("continued", 1)
    assert run("kafka-console-producer", healthy, "--topic", "continued", data=b"1\n2\n3\n")[0] == 0

    def read(count):
        return run("kafka-console-consumer", healthy, "--topic", "continued", "--group", "going-on",
                   "--from-beginning", "--max-messages", count)[1]

    assert [read(1), read(2)] == [b"1\n", b"2\n3\n"]


@pytest.mark.extended
@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
def test_a_signal_stops_the_consumer_cleanly(healthy, number):
    topic = f"until-{number.name}"
    healthy.create_topic(topic, 1)
    consumer = start("kafka-console-consumer", healthy, "--topic", topic, "--from-beginning", "--group", topic)
    assert run("kafka-console-producer", healthy, "--topic", topic, data=b"1\n")[0] == 0
    assert consumer.stdout.readline() == b"1\n"  # The line is flushed although no more records follow.
    consumer.send_signal(number)
    _, err = consumer.communicate(timeout=WAIT * PATIENCE)
    assert (consumer.returncode, err.decode()) == (128 + number, "Processed a total of 1 messages\n")
    described = kafka_tools.run("kafka-consumer-groups", healthy, "--describe", "--group", topic)
    assert "has no active members" in described and re.search(rf"{topic} +0 +1 +1 +0", described), described


def test_a_closed_pipe_ends_the_consumer(filled):
    consumer = start("kafka-console-consumer", filled, "--topic", "read-me", "--from-beginning")
    consumer.stdout.close()
    assert consumer.wait(WAIT * PATIENCE) == 0
    assert "Unable to write to standard out, closing consumer." in consumer.stderr.read().decode()


def test_a_topic_may_be_created_after_the_consumer_starts(healthy):
    """Covers a topic that --topic names and one that --include matches."""
    consumers = [start("kafka-console-consumer", healthy, option, "later", "--from-beginning", "--max-messages", 1)
                 for option in ("--topic", "--include")]
    time.sleep(0.5)  # Either order must work, but starting the consumers first is the harder case.
    assert run("kafka-console-producer", healthy, "--topic", "later", data=b"1\n")[0] == 0
    for consumer in consumers:
        assert consumer.communicate(timeout=WAIT * PATIENCE)[0] == b"1\n"


def committed(cluster, group, topic, partitions=3):
    consumer = confluent_kafka.Consumer({"bootstrap.servers": cluster.bootstrap(), "group.id": group})
    requested = [confluent_kafka.TopicPartition(topic, partition) for partition in range(partitions)]
    offsets = [each.offset for each in consumer.committed(requested, WAIT * PATIENCE)]
    consumer.close()
    return offsets


def write(cluster, topic, records, **settings):
    """`records` has the keyword arguments of each produce call. With a transactional.id they form one transaction."""
    producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap(), **settings})
    if "transactional.id" in settings:
        producer.init_transactions(WAIT * PATIENCE)
        producer.begin_transaction()
    for record in records:
        producer.produce(topic, **record)
    assert producer.flush(WAIT * PATIENCE) == 0
    if "transactional.id" in settings:
        producer.commit_transaction(WAIT * PATIENCE)


def one_in_each(value):
    return [{"value": value, "partition": partition} for partition in range(3)]


def properties(settings):
    return [word for setting in settings for word in ("--command-property", setting)]


def test_a_consumer_that_starts_first_creates_its_topic_and_prints_the_first_records(healthy):
    consumer = start("kafka-console-consumer", healthy, "--topic", "made-by-reader", "--max-messages", 2)
    eventually(lambda: "made-by-reader" in healthy.metadata().topics, WAIT, "the consumer creates its topic")
    assert run("kafka-console-producer", healthy, "--topic", "made-by-reader", data=b"1\n2\n")[0] == 0
    assert consumer.communicate(timeout=WAIT * PATIENCE)[0] == b"1\n2\n"


def test_a_consumer_that_must_not_create_its_topic_waits_for_it(healthy):
    consumer = start("kafka-console-consumer", healthy, "--topic", "awaited", "--max-messages", 1,
                     *properties(["allow.auto.create.topics=FALSE"]))
    assert b"not available: awaited" in consumer.stderr.readline()
    healthy.create_topic("awaited", 1)  # It would fail if the topic existed.
    write(healthy, "awaited", [{"value": "1"}])
    assert consumer.communicate(timeout=WAIT * PATIENCE)[0] == b"1\n"


def test_a_consumer_of_one_partition_prints_the_first_record_of_a_later_topic(healthy):
    consumer = start("kafka-console-consumer", healthy, "--topic", "assigned", "--partition", 0, "--max-messages", 1,
                     *properties(["allow.auto.create.topics=false"]))
    assert b"not available: assigned" in consumer.stderr.readline()
    healthy.create_topic("assigned", 1)
    write(healthy, "assigned", [{"value": "1"}])
    assert consumer.communicate(timeout=WAIT * PATIENCE)[0] == b"1\n"


@pytest.mark.parametrize("where", [[], ["--partition", 0]], ids=["group", "partition"])
@pytest.mark.parametrize("topic", ["a b", ".", "^a", "a" * 40_000], ids=["space", "dot", "pattern", "long"])
def test_a_consumer_does_not_wait_for_a_topic_that_cannot_exist(healthy, topic, where):
    err = run("kafka-console-consumer", healthy, "--topic", topic, *where)[2]
    assert f"InvalidTopicException: Invalid topics: [{topic}]" in err


def test_a_group_commits_where_it_has_read_nothing(healthy):
    healthy.create_topic("idle", 3)
    write(healthy, "idle", [{"value": "old", "partition": 1}])
    arguments = ("kafka-console-consumer", healthy, "--topic", "idle", "--group", "idle")
    first = start(*arguments, *properties(["auto.commit.interval.ms=0"]))
    eventually(lambda: committed(healthy, "idle", "idle") == [0, 1, 0], WAIT, "a commit in every partition")
    first.send_signal(signal.SIGINT)
    assert first.communicate(timeout=WAIT * PATIENCE)[0] == b""
    write(healthy, "idle", one_in_each("new"))
    assert run(*arguments, "--max-messages", 3)[1] == 3 * b"new\n"


def test_a_group_commits_what_it_has_printed_and_no_more(healthy):
    healthy.create_topic("counted", 3)
    write(healthy, "counted", 2 * one_in_each("x"), **{"transactional.id": "counted"})
    arguments = ("kafka-console-consumer", healthy, "--topic", "counted", "--group", "counted", "--from-beginning")
    assert run(*arguments, "--max-messages", 1)[1] == b"x\n"
    assert sorted(committed(healthy, "counted", "counted")) == [0, 0, 1]
    eventually(lambda: garam_tools.call("kafka-get-offsets", healthy.bootstrap(), "--topic", "counted")
               .out.count(":3\n") == 3, WAIT, "the transaction's markers")
    assert run(*arguments, "--max-messages", 5)[1] == 5 * b"x\n"
    assert committed(healthy, "counted", "counted") == [3, 3, 3]  # After the markers.


@pytest.mark.parametrize("assignor", ["RangeAssignor", "StickyAssignor"])
def test_a_rebalance_neither_skips_nor_repeats_records(healthy, assignor):
    topic = f"shared-{assignor}"
    healthy.create_topic(topic, 3)
    write(healthy, topic, one_in_each("old"))
    settings = properties([f"partition.assignment.strategy=org.apache.kafka.clients.consumer.{assignor}",
                           "heartbeat.interval.ms=100", "auto.commit.interval.ms=100"])
    arguments = ("kafka-console-consumer", healthy, "--topic", topic, "--group", topic, *settings)
    first = start(*arguments)
    eventually(lambda: committed(healthy, topic, topic) == [1, 1, 1], WAIT, "the first member's positions")
    second = start(*arguments, "--max-messages", 1)
    rounds = []

    def write_until_the_second_has_left():
        rounds.append(str(len(rounds)))
        write(healthy, topic, one_in_each(rounds[-1]))
        return second.poll() is not None

    eventually(write_until_the_second_has_left, WAIT, "the second member reads a record", pause=0.05)
    eventually(lambda: committed(healthy, topic, topic) == 3 * [1 + len(rounds)], WAIT, "everything is read")
    first.send_signal(signal.SIGINT)
    printed = b"".join(member.communicate(timeout=WAIT * PATIENCE)[0] for member in (first, second))
    assert sorted(printed.decode().split()) == sorted(3 * rounds)


def test_a_consumer_goes_back_by_a_duration(healthy):
    healthy.create_topic("aged", 1)
    now_ms = int(time.time() * 1000)
    write(healthy, "aged", [{"value": str(hours), "timestamp": now_ms - hours * 3_600_000} for hours in (5, 3, 1)])
    for where in ([], ["--partition", 0, "--offset", 99]):
        assert run("kafka-console-consumer", healthy, "--topic", "aged", *where, "--max-messages", 1,
                   *properties(["auto.offset.reset=by_duration:PT4H"]))[1] == b"3\n"


INT_MAX, LONG_MAX = 2**31 - 1, 2**63 - 1
# Values at the ends of the ranges that Kafka's clients accept and can work with.
LARGEST = [*(f"{name}={INT_MAX}" for name in ("request.timeout.ms", "send.buffer.bytes", "receive.buffer.bytes")),
           *(f"{name}={LONG_MAX}" for name in (
               "connections.max.idle.ms", "metadata.max.age.ms", "reconnect.backoff.max.ms", "retry.backoff.max.ms",
               "socket.connection.setup.timeout.ms"))]
SMALLEST = ["connections.max.idle.ms=-1", "metadata.max.age.ms=0", "reconnect.backoff.max.ms=0", "retry.backoff.ms=0",
            "send.buffer.bytes=-1", "socket.connection.setup.timeout.ms=999", "security.protocol=plaintext"]


@pytest.mark.parametrize("producer, consumer", [
    pytest.param(
        [*LARGEST, f"max.request.size={INT_MAX}", f"max.block.ms={LONG_MAX}", f"buffer.memory={LONG_MAX}",
         f"batch.size={INT_MAX}", f"linger.ms={LONG_MAX}", "compression.type=zstd", "compression.zstd.level=22"],
        [*LARGEST, "session.timeout.ms=1800000", *(f"{name}={INT_MAX}" for name in (
            "max.poll.interval.ms", "fetch.max.bytes", "max.partition.fetch.bytes", "fetch.max.wait.ms",
            "auto.commit.interval.ms"))], id="largest"),
    pytest.param(
        [*SMALLEST, "max.request.size=200", "batch.size=0", "compression.type=zstd", "compression.zstd.level=-131072"],
        [*SMALLEST, "max.poll.interval.ms=30000", "fetch.max.bytes=0", "max.partition.fetch.bytes=0",
         "fetch.min.bytes=0", "auto.commit.interval.ms=0"], id="smallest"),
])
def test_values_that_kafkas_clients_accept_are_accepted(healthy, request, producer, consumer):
    topic = request.node.callspec.id
    healthy.create_topic(topic, 1)
    assert run("kafka-console-producer", healthy, "--topic", topic, *properties(producer), data=b"1\n") == (0, b"", "")
    assert run("kafka-console-consumer", healthy, "--topic", topic, "--group", topic, "--from-beginning",
               "--max-messages", 1, *properties(consumer)) == (0, b"1\n", "Processed a total of 1 messages\n")


GOLDEN = ROOT / "tests" / "golden" / "data"
FORMATTERS = "org.apache.kafka.tools.consumer"


@pytest.mark.extended
@pytest.mark.parametrize("formatter, schemas, message, kind", [
    ("OffsetsMessageFormatter", "group_records", "OffsetCommit", 1),
    ("GroupMetadataMessageFormatter", "group_records", "GroupMetadata", 2),
    ("TransactionLogMessageFormatter", "transaction_records", "TransactionLog", 0),
])
def test_internal_records_are_printed_as_kafkas_formatters_do(healthy, formatter, schemas, message, kind):
    """Every version and variant of the golden bytes, a tombstone, and records to skip."""
    rows = [line.split() for line in (GOLDEN / f"{schemas}.txt").read_text().splitlines()]
    key = next(bytes.fromhex(f"{kind:04x}{row[3]}") for row in rows if row[:3] == [f"{message}Key", "0", "full"])
    values = [bytes.fromhex(f"{int(row[1]):04x}{row[3]}") for row in rows if row[0] == f"{message}Value"]
    records = [{"key": b"\x7f\x7f", "value": b"?"}, {"value": b"?"}, {"key": key, "value": b"\0"},
               *({"key": key, "value": value} for value in [*values, None])]
    healthy.create_topic(formatter, 1)
    write(healthy, formatter, records)
    kafka, garam = (tool.call("kafka-console-consumer", healthy.bootstrap(), "--topic", formatter, "--partition", 0,
                              "--from-beginning", "--max-messages", len(records), "--skip-message-on-error",
                              "--formatter", f"{FORMATTERS}.{formatter}") for tool in (kafka_tools, garam_tools))
    assert kafka.out.count('{"key":') == len(values) + 1
    assert (garam.code, garam.out) == (kafka.code, kafka.out)
    assert "Could not read record at offset 2" in garam.err


def test_a_commit_is_found_in_the_offsets_topic(healthy):
    healthy.create_topic("looked-up", 1)
    write(healthy, "looked-up", [{"value": "1"}])
    run("kafka-console-consumer", healthy, "--topic", "looked-up", "--group", "looked-up", "--from-beginning",
        "--max-messages", 1)
    consumer = start("kafka-console-consumer", healthy, "--include", "__consumer_.*", "--from-beginning",
                     *properties(["exclude.internal.topics=false"]), "--timeout-ms", int(WAIT * PATIENCE * 1000),
                     "--formatter", "kafka.coordinator.group.GroupMetadataManager$OffsetsMessageFormatter")
    assert any(line.startswith(b"[looked-up,looked-up,0]::OffsetAndMetadata(offset=1, ") for line in consumer.stdout)
    consumer.terminate()
    consumer.communicate(timeout=WAIT * PATIENCE)


@pytest.mark.extended
def test_a_config_file_may_be_utf_16(healthy, tmp_path):
    file = tmp_path / "client.properties"
    file.write_text("# 설정\r\nauto.offset.reset = earliest\r\ngroup.id=of-a-file\r\ngruop.id=x\r\n", "utf-16")
    healthy.create_topic("by-file", 1)
    assert run("kafka-console-producer", healthy, "--topic", "by-file", data=b"1\n")[0] == 0
    code, out, err = run("kafka-console-consumer", healthy, "--topic", "by-file", "--command-config", file,
                         "--max-messages", 1)
    assert (code, out) == (0, b"1\n")
    assert "These configurations '[gruop.id]' were supplied but are not used" in err
    assert "of-a-file" in kafka_tools.run("kafka-consumer-groups", healthy, "--list")


# --- measuring ---------------------------------------------------------------------------------


@pytest.mark.extended
def test_perf_tests_print_the_same_lines(healthy):
    """It has no transactions, because Kafka's command can hang after an early commit (docs/design/transactions.md)."""
    for topic in ("perf-k", "perf-g"):
        healthy.create_topic(topic, 3)
    for command, arguments in (
            ("kafka-producer-perf-test", ["--num-records", 5000, "--throughput", -1, "--record-size", 100,
                                          "--warmup-records", 1000, "--command-property", "acks=1", "linger.ms=2"]),
            ("kafka-producer-perf-test", ["--num-records", 50, "--throughput", 100, "--payload-monotonic"]),
            ("kafka-consumer-perf-test", ["--num-records", 5050]),
            ("kafka-consumer-perf-test", ["--num-records", 1, "--from-latest", "--timeout", 500, "--hide-header"])):
        kafka, garam = (tool.call(command, healthy.bootstrap(), "--topic", f"perf-{mark}", *arguments)
                        for mark, tool in (("k", kafka_tools), ("g", garam_tools)))
        assert (garam.code, shape(garam.out)) == (kafka.code, shape(kafka.out)), garam.err


def test_a_perf_test_sends_the_records_that_it_reports(healthy):
    healthy.create_topic("perf-keys", 3)
    code, out, err = run("kafka-producer-perf-test", healthy, "--topic", "perf-keys", "--num-records", 30,
                         "--throughput", 200, "--record-size", 10, "--key-distribution", "range",
                         "--record-key-range", 3)
    assert (code, err) == (0, "") and out.startswith(b"30 records sent, "), (out, err)
    records = stored(healthy, "perf-keys", 30)
    assert sorted(key for _, _, key, _ in records) == 10 * [b"0"] + 10 * [b"1"] + 10 * [b"2"]
    assert all(re.fullmatch(rb"[A-Z]{10}", value) for *_, value in records)
    assert float(re.search(rb"([\d.]+) records/sec", out)[1]) < 250
