"""Commands that scripts and test harnesses run: kafka-run-class, -dump-log and -verifiable-*."""

import contextlib
import json
import os
import re
import signal
import struct
import subprocess

import confluent_kafka
import pytest

from support import client_programs, garam_tools, kafka_tools
from support.cluster import eventually

WAIT = 30


@pytest.fixture(scope="module")
def broker_settings():
    return {
        "group.initial.rebalance.delay.ms": 0,
        "group.consumer.heartbeat.interval.ms": 100,
        "group.consumer.min.heartbeat.interval.ms": 100,
        "group.consumer.assignment.interval.ms": 0,
    }


def events_in(text):
    return [json.loads(line) for line in text.splitlines(keepends=True) if line.endswith("\n")]


def named(events, name):
    return [event for event in events if event["name"] == name]


def records_of(events):
    return sorted((each["partition"], each["offset"], each["key"], each["value"]) for each in events)


def produce(cluster, topic, *arguments):
    ended = garam_tools.call("kafka-verifiable-producer", cluster.bootstrap(), "--topic", topic, *arguments)
    assert ended.code == 0, ended
    return named(events_in(ended.out), "producer_send_success")


def of_garam(command):
    return [garam_tools.program(), command]


def of_kafka(command):
    return client_programs.java(kafka_tools.CLASSES[command])


class Running:
    """A verifiable command in the background."""

    def __init__(self, words, path):
        self.path = path
        with open(path, "w") as out:
            self.process = subprocess.Popen(list(map(str, words)), stdout=out)

    def events(self, name):
        return named(events_in(self.path.read_text()), name)

    def partitions(self):
        owned = set()
        for event in events_in(self.path.read_text()):
            changed = {each["partition"] for each in event.get("partitions", [])}
            if event["name"] == "partitions_assigned":
                owned |= changed
            elif event["name"] == "partitions_revoked":
                owned -= changed
        return owned

    def stop(self):
        self.process.terminate()
        assert self.process.wait(WAIT) == 128 + signal.SIGTERM
        assert self.events("shutdown_complete")


@pytest.fixture
def start(tmp_path):
    started = []

    def one(*words):
        started.append(Running(words, tmp_path / f"{len(started)}.json"))
        return started[-1]

    yield one
    for each in started:
        each.process.kill()
        each.process.wait()


def test_run_class_counts_records_with_the_options_of_kafka_2(healthy, tmp_path):
    healthy.create_topic("counted", 1)
    produce(healthy, "counted", "--max-messages", 5)
    words = ["kafka.tools.GetOffsetShell", "--broker-list", healthy.bootstrap(), "--topic", "counted", "--time", "-1"]
    ended = garam_tools.run_words("kafka-run-class", words)
    assert (ended.code, ended.out) == (0, "counted:0:5\n") and "Using --bootstrap-server" in ended.err
    subprocess.run(
        [*of_garam("kafka-run-class"), "-daemon", "-name", "count", *words],
        check=True,
        env={**os.environ, "LOG_DIR": str(tmp_path / "logs")},
    )
    eventually(lambda: "counted:0:5" in (tmp_path / "logs" / "count.out").read_text(), WAIT, "the daemon prints")


def test_console_commands_take_their_old_options(healthy):
    healthy.create_topic("listed", 1)
    wrote = garam_tools.run_words(
        "kafka-console-producer", ["--broker-list", healthy.bootstrap(), "--topic", "listed"], "a\n"
    )
    read = garam_tools.call(
        "kafka-console-consumer", healthy.bootstrap(), "--whitelist", "liste.", "--from-beginning", "--max-messages", 1
    )
    assert (wrote.code, read.code, read.out) == (0, 0, "a\n")


def test_the_producer_reports_where_each_record_is(healthy, tmp_path):
    healthy.create_topic("placed", 3)
    (tmp_path / "settings").write_text("compression.type=zstd\nretries=3\n")
    sent = produce(
        healthy, "placed", "--max-messages", 1000, "--repeating-keys", 200, "--command-config", tmp_path / "settings"
    )
    ended = garam_tools.call(
        "kafka-verifiable-consumer",
        healthy.bootstrap(),
        "--topic",
        "placed",
        "--group-id",
        "placed",
        "--max-messages",
        1000,
        "--verbose",
    )
    assert len(sent) == 1000 and records_of(named(events_in(ended.out), "record_data")) == records_of(sent)
    # librdkafka's murmur2 is compatible with Kafka's producer.
    chosen = {}
    producer = confluent_kafka.Producer({"bootstrap.servers": healthy.bootstrap(), "partitioner": "murmur2"})
    for key in range(200):
        producer.produce(
            "placed", key=str(key), on_delivery=lambda _, m: chosen.update({m.key().decode(): m.partition()})
        )
    assert producer.flush(WAIT) == 0 and chosen == {each["key"]: each["partition"] for each in sent}


def test_the_producer_creates_its_topic_and_needs_no_acknowledgement(healthy):
    assert {each["offset"] for each in produce(healthy, "unasked", "--max-messages", 900, "--acks", 0)} == {-1}
    eventually(
        lambda: (
            garam_tools.call("kafka-get-offsets", healthy.bootstrap(), "--topic", "unasked").out == "unasked:0:900\n"
        ),
        WAIT,
        "the records arrive",
    )


@pytest.mark.parametrize(
    "protocol, second, more",
    [
        ("classic", of_garam, []),
        ("consumer", of_garam, ["--enable-autocommit"]),
        pytest.param("classic", of_kafka, [], marks=pytest.mark.long),
        pytest.param("consumer", of_kafka, [], marks=pytest.mark.long),
    ],
)
def test_consumers_share_a_topic_and_read_each_record_once(healthy, start, tmp_path, protocol, second, more):
    topic = f"shared-{protocol}-{second.__name__}"
    healthy.create_topic(topic, 4)
    (tmp_path / "settings").write_text("heartbeat.interval.ms=100\n" if protocol == "classic" else "")
    words = [
        "--bootstrap-server",
        healthy.bootstrap(),
        "--topic",
        topic,
        "--group-id",
        topic,
        "--verbose",
        "--group-protocol",
        protocol,
        "--command-config",
        tmp_path / "settings",
        *more,
    ]
    members, sent = [], []

    def settle(*counts):
        eventually(lambda: [len(each.partitions()) for each in members] == list(counts), WAIT, f"members have {counts}")
        sent.extend(produce(healthy, topic, "--max-messages", 40, "--repeating-keys", 40))
        eventually(
            lambda: records_of(read for each in members for read in each.events("record_data")) == records_of(sent),
            WAIT,
            "each record is read once",
        )

    members.append(start(*of_garam("kafka-verifiable-consumer"), *words))
    settle(4)
    members.append(start(*second("kafka-verifiable-consumer"), *words))
    settle(2, 2)
    members[0].stop()
    settle(0, 4)
    grown = garam_tools.call("kafka-topics", healthy.bootstrap(), "--alter", "--topic", topic, "--partitions", 5)
    assert grown.code == 0, grown
    if second is of_garam:  # Kafka's consumer looks for new partitions every five minutes.
        settle(0, 5)
    members[1].stop()
    assert bool(members[0].events("offsets_committed")) == (not more)


def test_no_acknowledged_record_is_missed_when_a_broker_is_killed(make_cluster, broker_settings, start):
    cluster = make_cluster(3, broker_settings).start()
    cluster.create_topic("survives", 3)
    address = ["--bootstrap-server", cluster.bootstrap(), "--topic", "survives"]
    consumer = start(*of_garam("kafka-verifiable-consumer"), *address, "--group-id", "g", "--verbose")
    producer = start(*of_garam("kafka-verifiable-producer"), *address, "--throughput", 100)
    eventually(lambda: consumer.events("offsets_committed"), WAIT, "records flow")
    cluster.leader("survives").kill()
    before = len(producer.events("producer_send_success"))
    eventually(lambda: len(producer.events("producer_send_success")) > before + 30, WAIT, "writes continue")
    producer.stop()
    acknowledged = set(records_of(producer.events("producer_send_success")))
    (summary,) = producer.events("tool_data")
    assert (summary["acked"], summary["sent"]) == (
        len(acknowledged),
        len(acknowledged) + len(producer.events("producer_send_error")),
    )
    eventually(lambda: acknowledged <= set(records_of(consumer.events("record_data"))), WAIT, "all are read")


def test_application_reset_removes_a_member_only_by_force(healthy, start):
    healthy.create_topic("input", 1)
    healthy.create_topic("busy-a-changelog", 1)
    member = start(
        *of_garam("kafka-verifiable-consumer"),
        "--bootstrap-server",
        healthy.bootstrap(),
        "--topic",
        "input",
        "--group-id",
        "busy",
    )
    eventually(member.partitions, WAIT, "it joins")
    member.process.kill()
    words = [
        "kafka-streams-application-reset",
        healthy.bootstrap(),
        "--application-id",
        "busy",
        "--input-topics",
        "input",
    ]
    assert "is still active" in garam_tools.call(*words).err and "busy-a-changelog" in healthy.metadata().topics
    assert garam_tools.call(*words, "--force").code == 0
    eventually(lambda: "busy-a-changelog" not in healthy.metadata().topics, WAIT, "the changelog is deleted")


@pytest.mark.long
def test_events_are_those_of_kafkas_commands(healthy):
    def run(program, topic):
        healthy.create_topic(topic, 1)
        address = ["--bootstrap-server", healthy.bootstrap(), "--topic", topic, "--max-messages", "1"]
        events = []
        for command, more in (
            ("kafka-verifiable-producer", ["--repeating-keys", "2", "--value-prefix", "3"]),
            ("kafka-verifiable-consumer", ["--group-id", topic, "--verbose"]),
        ):
            out = subprocess.run(
                [*program(command), *address, *more], capture_output=True, text=True, check=True
            ).stdout
            events += events_in(re.sub(r'("timestamp"|"avg_throughput"):[\d.]+', r"\1:0", out).replace(topic, "TOPIC"))
        return events

    # Kafka's consumer prints this event whenever its JVM exits.
    assert run(of_garam, "events-g") == [
        each for each in run(of_kafka, "events-k") if each["name"] != "shutdown_requested"
    ]


def batches_of(segment):
    """Removes Garam's own frames from a segment, which leaves a segment in Kafka's format."""
    batches, at = b"", 0
    with contextlib.suppress(struct.error):
        while size := struct.unpack_from(">i", segment, at + 8)[0]:
            batches += segment[at : at + 12 + size] if segment[at + 16] == 2 else b""
            at += 12 + size
    return batches


@pytest.mark.extended
def test_dump_log_prints_a_running_brokers_segment_as_kafka_would(healthy, tmp_path):
    healthy.create_topic("dumped", 1)
    for codec in "none", "gzip", "snappy", "lz4", "zstd":
        producer = confluent_kafka.Producer(
            {
                "bootstrap.servers": healthy.bootstrap(),
                "compression.type": codec,
                **({"transactional.id": "dumped"} if codec == "zstd" else {}),
            }
        )
        if codec == "zstd":
            producer.init_transactions(WAIT)
            producer.begin_transaction()
        producer.produce("dumped", "välue" * 40, "key", headers=[("a", b"1"), ("b", None)])
        producer.produce("dumped", None, "")
        producer.produce("dumped", "no key")
        assert producer.flush(WAIT) == 0
    producer.abort_transaction(WAIT)
    (segment,) = healthy.leader("dumped").data.rglob("dumped-0.*/*.log")

    def dump(tool, path, *words):
        ended = tool.run_words("kafka-dump-log", ["--files", str(path), *words])
        assert (ended.code, ended.err) == (0, ""), ended
        return ended.out

    eventually(
        lambda: "endTxnMarker: ABORT" in dump(garam_tools, segment, "--deep-iteration"), WAIT, "the marker is written"
    )
    plain = tmp_path / segment.name
    plain.write_bytes(batches_of(segment.read_bytes()))
    live, kafkas = (
        re.sub(r"Dumping .*|position: \d+", "", dump(*each, "--print-data-log"))
        for each in ((garam_tools, segment), (kafka_tools, plain))
    )
    assert live == kafkas and live.count("| offset") == 16
    plain.write_bytes(plain.read_bytes().replace(b"no key", b"NO KEY", 1)[:-3])
    for words in [], ["--deep-iteration"], ["--print-data-log", "--skip-record-metadata"], ["--max-bytes", "500"]:
        assert dump(garam_tools, plain, *words) == dump(kafka_tools, plain, *words), words
