"""The producer of the commands, while brokers fail and sessions expire."""
import fcntl
import json
import os
import random
import select
import signal
import subprocess

import pytest

from support import garam_tools, secure
from support.cluster import PATIENCE, eventually
from tools.cluster import wire

WAIT = 60 * PATIENCE


def start_producer(brokers, topic, config, *arguments, **pipes):
    """The command prints a line for each acknowledged record, and stalls once unread ones fill buffer.memory."""
    return subprocess.Popen([garam_tools.program(), "produce", topic, "--json", "--brokers", brokers,
                             "--command-config", config, *arguments], stdout=subprocess.PIPE, text=True, **pipes)


def stored(cluster, topic, partition):
    return [record for batch in cluster.read_partition(topic, partition) for record in wire.records(batch)]


def test_killed_leaders_cause_no_loss_duplicate_or_reordering(three, tmp_path):
    """The only bootstrap broker is killed first. Small batches keep many requests in flight."""
    partitions, per_round = 6, 6000
    total = 4 * per_round
    three.create_topic("numbers", partitions)
    (tmp_path / "input").write_text("".join(f"{number % 100}:{number}\n" for number in range(total)))
    (tmp_path / "config").write_text("batch.size=300\nbuffer.memory=100000\n")
    acknowledged = []
    with start_producer(f"{three[1].host}:{three[1].port}", "numbers", tmp_path / "config",
                        "--file", tmp_path / "input", "--key-separator", ":") as producer:
        def await_acknowledgements(count):
            acknowledged.extend(json.loads(producer.stdout.readline()) for _ in range(count))

        for node in (1, 2, 3):
            await_acknowledgements(per_round // 2)
            victim = three[node] if node == 1 else three.leads_most("numbers")
            victim.kill()
            await_acknowledgements(per_round // 2)
            victim.start()
            three.wait_ready()
            three.wait_whole("numbers")
        await_acknowledgements(per_round)
        assert producer.wait(WAIT) == 0
    logs = [stored(three, "numbers", partition) for partition in range(partitions)]
    assert sorted(int(record.value) for log in logs for record in log) == list(range(total))
    for partition, log in enumerate(logs):
        assert log == sorted(log, key=lambda record: int(record.value))
        assert [record.offset for record in log] == [
            each["offset"] for each in acknowledged if each["partition"] == partition]


def test_a_record_fails_after_the_delivery_timeout_and_later_ones_succeed(make_cluster, tmp_path):
    cluster = make_cluster(1).start()
    cluster.create_topic("late", 1)
    (tmp_path / "config").write_text(f"delivery.timeout.ms={int(1000 * PATIENCE)}\n")
    words = [garam_tools.program(), "kafka-console-producer", "--bootstrap-server", cluster.bootstrap(),
             "--topic", "late", "--command-config", tmp_path / "config"]
    with subprocess.Popen(words, stdin=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as producer:
        def values():
            return [record.value for record in stored(cluster, "late", 0)]

        print("first", file=producer.stdin, flush=True)
        eventually(values)
        cluster[1].signal(signal.SIGSTOP)
        print("unknown", file=producer.stdin, flush=True)
        assert any("TimeoutException" in line for line in producer.stderr)
        cluster[1].signal(signal.SIGCONT)
        assert "ERROR" not in producer.communicate("last\n", timeout=WAIT)[1]
    assert values() in ([b"first", b"last"], [b"first", b"unknown", b"last"])


def test_a_slow_reader_of_the_reports_does_not_stop_the_sending(healthy, tmp_path):
    """The reports exceed the capacity of the pipe many times."""
    count = 20_000
    healthy.create_topic("unread", 1)
    (tmp_path / "input").write_text(f"{'x' * 50}\n" * count)
    (tmp_path / "config").write_text("")
    with start_producer(healthy.bootstrap(), "unread", tmp_path / "config", "--file", tmp_path / "input") as producer:
        eventually(lambda: len(stored(healthy, "unread", 0)) == count)
        assert len(producer.communicate(timeout=WAIT)[0].splitlines()) == count
    assert producer.returncode == 0


def test_a_signal_ends_the_command_although_nobody_reads_the_reports(healthy, tmp_path):
    count = 20_000
    healthy.create_topic("stopped", 1)
    (tmp_path / "input").write_text("x\n" * count)
    (tmp_path / "config").write_text("")
    with start_producer(healthy.bootstrap(), "stopped", tmp_path / "config", "--file", tmp_path / "input",
                        stderr=subprocess.PIPE) as producer:
        eventually(lambda: len(stored(healthy, "stopped", 0)) == count)
        producer.terminate()
        assert producer.wait(WAIT) == 128 + signal.SIGTERM
        assert "not written" not in producer.stderr.read()


def test_a_signal_prints_the_summary_although_nobody_reads_the_warnings(make_cluster):
    cluster = make_cluster(1).start()
    cluster.create_topic("t", 1)
    (stdin, lines), (warnings, stderr) = os.pipe(), os.pipe()
    os.write(stderr, bytes(fcntl.fcntl(stderr, fcntl.F_GETPIPE_SZ)))
    with subprocess.Popen([garam_tools.program(), "produce", "t", "--brokers", cluster.bootstrap()],
                          stdin=stdin, stdout=subprocess.PIPE, stderr=stderr, text=True) as producer:
        try:
            for count in (1, 2):  # The second record is sent after the first is acknowledged.
                os.write(lines, b"written\n")
                eventually(lambda count=count: len(stored(cluster, "t", 0)) == count)
            cluster[1].kill()
            os.write(lines, b"causes a warning\n")
            eventually(lambda: not select.select([stdin], [], [], 0)[0])
            producer.terminate()
            assert producer.communicate(timeout=WAIT)[0].startswith("Wrote ")
        finally:
            for descriptor in (stdin, lines, warnings, stderr):
                os.close(descriptor)


def test_rejected_writes_are_explained_after_the_bootstrap_broker_has_died(three, tmp_path):
    three.create_topic("strict", 1, configs={"min.insync.replicas": "3"})
    (tmp_path / "config").write_text("")
    with start_producer(f"{three[1].host}:{three[1].port}", "strict", tmp_path / "config",
                        stdin=subprocess.PIPE, stderr=subprocess.PIPE) as producer:
        print("first", file=producer.stdin, flush=True)
        assert producer.stdout.readline()
        three[1].kill()
        eventually(lambda: len(three.metadata(["strict"]).topics["strict"].partitions[0].isr) == 2)
        assert "error: NOT_ENOUGH_REPLICAS: partition strict-0 has 2" in producer.communicate("no\n", timeout=WAIT)[1]


def test_unreadable_input_is_an_error(healthy):
    healthy.create_topic("empty", 1)
    for command in ("produce empty --brokers", "produce empty --from-json --brokers", "user create anna --brokers",
                    "kafka-console-producer --topic empty --bootstrap-server"):
        for redirection in ("< /", "<&-"):
            ended = subprocess.run(["sh", "-c", f'exec "$0" {command} "$1" {redirection}', garam_tools.program(),
                                    healthy.bootstrap()], capture_output=True, text=True, timeout=WAIT, check=False)
            assert ended.returncode == 1 and "cannot read the input" in ended.stderr, ended


def test_an_oversized_compressed_record_loses_no_other_without_acks(healthy, tmp_path):
    healthy.create_topic("mixed", 1, configs={"max.message.bytes": "1000"})
    valid = [str(number) for number in range(2000)]
    oversized = random.Random(1).randbytes(3000).hex()
    (tmp_path / "input").write_text("\n".join([*valid[:1000], oversized, *valid[1000:]]))
    (tmp_path / "config").write_text("acks=0\ncompression.type=gzip\n")
    with start_producer(healthy.bootstrap(), "mixed", tmp_path / "config", "--file", tmp_path / "input",
                        stderr=subprocess.PIPE) as producer:
        assert "1 record not written" in producer.communicate(timeout=WAIT)[1]
    read = garam_tools.call("kafka-console-consumer", healthy.bootstrap(), "--topic", "mixed", "--partition", 0,
                            "--offset", 0, "--max-messages", len(valid))
    assert read.out.split() == valid


def test_batches_fit_the_topics_limit_without_acks(healthy):
    count = 5000
    healthy.create_topic("narrow", 1, configs={"max.message.bytes": "1000"})
    sent = garam_tools.call("kafka-producer-perf-test", healthy.bootstrap(), "--topic", "narrow", "--num-records",
                            count, "--throughput", -1, "--payload-monotonic", "--command-property", "acks=0")
    assert (sent.code, sent.err) == (0, "")
    eventually(lambda: [int(record.value) for record in stored(healthy, "narrow", 0)] == list(range(count)))


@pytest.mark.parametrize("session_ms", [800, 1500], ids=["on a new connection", "on the same connection"])
def test_the_producer_logs_in_again(make_cluster, session_ms):
    """Without retries, a record would fail if the broker closed the connection of an expired session."""
    lifetime_ms = int(session_ms * PATIENCE)
    security = secure.configure(make_cluster(1, {"connections.max.reauth.ms": lifetime_ms}), "SASL_SSL")
    security.cluster.start().create_topic("secured", 2)
    count = 2 * lifetime_ms
    ended = garam_tools.call("kafka-producer-perf-test", security.cluster.bootstrap(), "--topic", "secured",
                             "--num-records", count, "--throughput", 1000, "--record-size", 1000,
                             "--command-config", security.properties_file(secure.ADMIN),
                             "--command-property", "retries=0")
    assert (ended.code, ended.err) == (0, "") and ended.out.splitlines()[-1].startswith(f"{count} records sent")


@pytest.mark.parametrize("settings", [["--command-property", "acks=0"], ["--transaction-duration-ms", 20], *(
    ["--command-property", f"compression.type={codec}"] for codec in ("gzip", "snappy", "lz4", "zstd"))], ids=str)
def test_a_consumer_reads_the_records_in_order(healthy, request, settings):
    topic = f"read-{abs(hash(request.node.name))}"
    healthy.create_topic(topic, 1)
    count = 3000
    sent = garam_tools.call("kafka-producer-perf-test", healthy.bootstrap(), "--topic", topic, "--num-records", count,
                            "--throughput", 20_000, "--payload-monotonic", *settings)
    assert (sent.code, sent.err) == (0, "")
    read = garam_tools.call("kafka-console-consumer", healthy.bootstrap(), "--topic", topic, "--partition", 0,
                            "--offset", 0, "--max-messages", count, "--isolation-level", "read_committed")
    assert read.out.split() == [str(number) for number in range(count)]
