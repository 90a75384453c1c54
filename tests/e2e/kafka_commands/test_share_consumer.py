"""garam's kafka-console-share-consumer and kafka-share-consumer-perf-test."""
import contextlib
import re
import signal
import subprocess

import confluent_kafka
import pytest

from support import garam_tools, kafka_tools, share_wire
from support.cluster import PATIENCE, eventually
from support.console_commands import SERIALIZATION, shape, start
from tools.cluster import wire

CONSOLE, PERF = "kafka-console-share-consumer", "kafka-share-consumer-perf-test"
WAIT = 30
SHORT_FETCHES = ("--command-property", "fetch.max.wait.ms=50")


@pytest.fixture(scope="module")
def broker_settings():
    return share_wire.FAST_SETTINGS | {"group.share.min.session.timeout.ms": 1000}


def queue(cluster, name, *batch_sizes, partitions=1, **configs):
    """A topic with these batches in each partition, and a group of the same name that starts at its beginning."""
    cluster.create_topic(name, partitions)
    for partition in range(partitions):
        share_wire.produce(cluster, name, *batch_sizes, partition=partition)
    from_earliest(cluster, name, **configs)
    return "--topic", name, "--group", name


def from_earliest(cluster, group, **configs):
    share_wire.set_group_configs(cluster, group, {"share.auto.offset.reset": "earliest", **configs})


def printing(*columns):
    return [word for column in columns for word in ("--formatter-property", f"print.{column}=true")]


def consume(cluster, *arguments):
    return garam_tools.call(CONSOLE, cluster.bootstrap(), *SHORT_FETCHES, "--timeout-ms", 60_000, *arguments)


def await_offsets(cluster, group, *expected):
    """`expected` has the start offset and the lag of each partition."""
    wanted = {(group, index): each for index, each in enumerate(expected)}
    eventually(lambda: share_wire.offsets(cluster, group) == wanted, WAIT, f"{group} at {expected}")


def members(cluster, group):
    return share_wire.describe_group(cluster, group)["members"]


@contextlib.contextmanager
def running(cluster, *arguments):
    """A consumer that ends by itself if it gets no records, so that reading its output cannot hang."""
    with start(CONSOLE, cluster, "--timeout-ms", int(WAIT * 1000 * PATIENCE), *arguments) as process:
        try:
            yield process
        finally:
            process.kill()


@pytest.mark.extended
def test_prints_what_kafkas_console_share_consumer_prints(healthy):
    healthy.create_topic("printed", 1)
    producer = confluent_kafka.Producer({"bootstrap.servers": healthy.bootstrap(), "compression.type": "zstd"})
    producer.produce("printed", b"v" * 200, b"k", headers=[("a", b"1"), ("b", None)])
    producer.produce("printed", None, b"", headers=[("c", b"")])
    producer.produce("printed", b"last")
    assert producer.flush(WAIT) == 0
    results = []
    for group, tool in ("printed-k", kafka_tools), ("printed-g", garam_tools):
        from_earliest(healthy, group)
        results.append(tool.call(CONSOLE, healthy.bootstrap(), "--topic", "printed", "--group", group,
                                 "--max-messages", 3, *SHORT_FETCHES,
                                 *printing("timestamp", "partition", "offset", "delivery", "epoch", "headers", "key")))
    assert results[0] == results[1] and "Delivery:1" in results[1].out


def test_accepts_what_it_prints_and_releases_the_rest(healthy):
    names = queue(healthy, "some", 5)
    assert consume(healthy, *names, "--max-messages", 2) == (0, "0\n1\n", "Processed a total of 2 messages\n")
    assert members(healthy, "some") == []
    ended = consume(healthy, *names, "--max-messages", 3, *printing("delivery"))
    assert ended.out == "Delivery:2\t2\nDelivery:2\t3\nDelivery:2\t4\n"
    await_offsets(healthy, "some", (5, 0))


def test_released_records_return_and_rejected_ones_do_not(healthy):
    names = queue(healthy, "again", 1)
    ended = consume(healthy, *names, "--release", "--max-messages", 2, *printing("delivery"))
    assert ended.out == "Delivery:1\t0\nDelivery:2\t0\n"
    assert consume(healthy, *names, "--reject", "--max-messages", 1, *printing("delivery")).out == "Delivery:3\t0\n"
    await_offsets(healthy, "again", (1, 0))


def test_a_record_limit_leaves_the_rest_of_a_batch_undelivered(healthy):
    names = queue(healthy, "limit", 4)
    limit = ("--command-property", "share.acquire.mode=record_limit", "--command-property", "max.poll.records=1")
    assert consume(healthy, *names, *limit, "--max-messages", 2).out == "0\n1\n"
    assert consume(healthy, *names, "--max-messages", 2, *printing("delivery")).out == "Delivery:1\t2\nDelivery:1\t3\n"


def test_a_record_that_cannot_be_formatted_stops_the_consumer_or_is_rejected(healthy):
    names = (*queue(healthy, "malformed", 1), "--value-deserializer", f"{SERIALIZATION}.LongDeserializer")
    ended = consume(healthy, *names)
    assert ended.code == 1 and "Unknown error when running consumer" in ended.err
    ended = consume(healthy, *names, "--reject-message-on-error", "--max-messages", 1)
    assert (ended.code, ended.out) == (0, "") and "rejecting this message" in ended.err
    await_offsets(healthy, "malformed", (1, 0))


def test_records_that_cannot_be_written_are_not_accepted(healthy):
    names = queue(healthy, "unwritten", 2)
    with open("/dev/full", "w") as full:
        ended = subprocess.run([garam_tools.program(), CONSOLE, "--bootstrap-server", healthy.bootstrap(), *names],
                               stdout=full, stderr=subprocess.PIPE, text=True, timeout=60, check=False)
    assert "Unable to write to standard out" in ended.stderr
    assert consume(healthy, *names, "--max-messages", 2, *printing("delivery")).out == "Delivery:2\t0\nDelivery:2\t1\n"


def test_stays_in_the_group_while_its_output_is_blocked(healthy):
    names = queue(healthy, "blocked", **{"share.session.timeout.ms": 2000})
    with healthy.connect_leader("blocked") as connection:
        assert connection.produce("blocked", 0, wire.batch([b"x" * 200_000])).error == wire.NONE
    with running(healthy, *names) as process:
        assert process.stdout.read(1) == b"x"
        (blocked,) = members(healthy, "blocked")
        with share_wire.ShareConsumer(healthy, "blocked", ["blocked"]).join():  # It sends no more heartbeats.
            eventually(lambda: len(members(healthy, "blocked")) < 2, WAIT, "a session expires")
        assert [member["member_id"] for member in members(healthy, "blocked")] == [blocked["member_id"]]
        process.send_signal(signal.SIGINT)
        out, err = process.communicate(timeout=WAIT)
    assert (process.returncode, len(out) > 100_000, err) == (130, True, b"Processed a total of 1 messages\n")
    await_offsets(healthy, "blocked", (1, 0))


def test_an_idle_leader_does_not_delay_a_busy_one(healthy):
    names = queue(healthy, "uneven", partitions=3)
    assert len(set(healthy.leaders("uneven").values())) > 1
    with running(healthy, *names, "--command-property", "fetch.max.wait.ms=3600000") as process:
        for partition in 0, 0, 1, 1, 2, 2:
            share_wire.produce(healthy, "uneven", 1, partition=partition)
            assert process.stdout.readline() == b"0\n"


def test_reports_fatal_errors_and_the_timeout(healthy):
    ended = consume(healthy, "--topic", "a", "--command-property", "auto.offset.reset=earliest")
    assert ended.code == 1 and "auto.offset.reset cannot be set when using a share group." in ended.err
    assert "Invalid topics: [a b]" in consume(healthy, "--topic", "a b").err
    ended = garam_tools.call(CONSOLE, healthy.bootstrap(), *queue(healthy, "idle"), *SHORT_FETCHES, "--timeout-ms", 1)
    assert (ended.code, ended.out) == (0, "") and "TimeoutException" in ended.err


@pytest.mark.parametrize("fault", [signal.SIGKILL, signal.SIGSTOP])
def test_follows_a_partition_when_its_leader_and_bootstrap_server_fails(three, fault):
    names = queue(three, "moving", 1)
    leader = three.leader("moving")
    others = [node for node in three.brokers if node != leader.node]
    address = [garam_tools.program(), CONSOLE, "--bootstrap-server", f"{leader.host}:{leader.port}"]
    limits = ["--max-messages", "2", "--timeout-ms", "60000", "--command-property", "request.timeout.ms=2000"]
    with subprocess.Popen([*address, *names, *limits, *printing("offset")], stdout=subprocess.PIPE) as process:
        assert process.stdout.readline() == b"Offset:0\t0\n"
        await_offsets(three, "moving", (1, 0))
        leader.signal(fault)

        def is_appended():
            node = three.leaders("moving", others[0])[0]
            if node not in others:
                return False
            with three[node].connect() as connection:
                return connection.produce("moving", 0, wire.batch([b"after"])).error == wire.NONE

        eventually(is_appended, WAIT, "a write to the new leader")
        assert process.stdout.readline() == b"Offset:1\tafter\n"
        leader.kill()
        assert process.wait(WAIT) == 0


@pytest.mark.extended
def test_the_perf_test_prints_kafkas_lines(healthy):
    outputs = []
    for name, tool in ("perf-k", kafka_tools), ("perf-g", garam_tools):
        ended = tool.call(PERF, healthy.bootstrap(), *queue(healthy, name, 100), *SHORT_FETCHES, "--num-records", 100,
                          "--threads", 2, "--show-consumer-stats", "--show-detailed-stats", "--reporting-interval", 1,
                          "--timeout", 30_000)
        outputs.append((ended.code, sorted(set(shape(ended.out)))))
    assert outputs[0] == outputs[1]


def test_the_perf_test_accepts_the_records_that_it_reports(healthy):
    names = (*queue(healthy, "counted", 10, 10, 10, partitions=3), *SHORT_FETCHES, "--hide-header")
    ended = garam_tools.call(PERF, healthy.bootstrap(), *names, "--threads", 10, "--num-records", 90,
                             "--show-consumer-stats", "--timeout", 60_000, "--command-property", "max.poll.records=10")
    *each, total = [int(line.split(", ")[-2]) for line in ended.out.splitlines()]
    assert (ended.code, len(each), sum(each), total) == (0, 10, 90, 90), ended
    await_offsets(healthy, "counted", *3 * [(30, 0)])
    assert members(healthy, "counted") == []
    ended = garam_tools.call(PERF, healthy.bootstrap(), *names, "--num-records", 1, "--timeout", 100)
    assert re.fullmatch(r"WARNING: Exiting before .*timeout \(100 ms\).*\n.*, 0\.0000, 0, \d+\n", ended.out), ended
