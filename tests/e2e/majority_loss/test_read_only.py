"""Two of three brokers are down. The last one serves committed records and rejects writes."""
import os
import pathlib
import re
import signal
import subprocess
import sys

import confluent_kafka
import kafka
import pytest

from support import garam_tools, kafka_tools, kcat
from support.cluster import PATIENCE, Cluster, eventually
from support.majority_loss import (CAUSE, SETTINGS, VALUES, WAIT, address, await_read_only, await_replicated, fill,
                                   garam, lose_majority)
from support.namespaces import private_network
from support.paths import ROOT, python_environment
from support.transactional_producer import NEW_EPOCHS, Producer
from support.transactions import await_committed
from tools.cluster import wire

NOT_ENOUGH_REPLICAS = 19
ISOLATIONS = ["read_uncommitted", "read_committed"]


@pytest.fixture(scope="module")
def broker_settings():
    return SETTINGS


@pytest.fixture(scope="module")
def outage(tmp_path_factory):
    """Topic `mixed` has a committed, an aborted and an open transaction, with one record each."""
    cluster = Cluster(tmp_path_factory.mktemp("outage"), settings=SETTINGS)
    try:
        cluster.start()
        cluster.create_topic("mixed", 1)
        Producer(cluster, "mixed", NEW_EPOCHS).ended(True)
        Producer(cluster, "mixed", NEW_EPOCHS).ended(False)
        Producer(cluster, "mixed", NEW_EPOCHS).began()
        await_committed(cluster, "mixed", [b"x"])
        fill(cluster)
        lose_majority(cluster)
        yield cluster
    finally:
        cluster.close()


@pytest.fixture
def survivor(request, outage):
    request.node.clusters_made = [outage]
    return outage


def test_metadata_names_only_the_survivor(survivor):
    for partition in survivor.metadata(["t"]).topics["t"].partitions:
        assert (partition.error, partition.leader, list(partition.isr)) == (wire.NONE, 1, [1])


def test_the_commands_and_the_log_explain_the_outage(survivor):
    health = garam(survivor, "health")
    assert health.code == 1 and health.out.startswith(f"unhealthy: {CAUSE}\n")
    assert "garam cluster recover --lost 2,3" in health.out
    assert CAUSE in garam(survivor, "topic", "describe", "t").out
    assert "before" in garam(survivor, "group", "list").out
    eventually(lambda: CAUSE in survivor[1].log_text())


def test_kcat_and_the_console_consumers_read_everything_and_end(survivor):
    assert sorted(kcat.consume(address(survivor), "t", "%s\n")) == VALUES
    for group in [], ["--group", "console"]:
        ended = garam_tools.call("kafka-console-consumer", address(survivor), "--topic", "t", "--from-beginning",
                                 "--max-messages", 30, *group, seconds=WAIT * PATIENCE)
        assert (ended.code, sorted(ended.out.split())) == (0, VALUES), ended
    ended = garam(survivor, "consume", "t", "--group", "own", "--end")
    assert (ended.code, sorted(ended.out.split())) == (0, VALUES), ended
    assert "commit" in ended.err, "the failed commit is reported"


def test_a_group_continues_from_its_committed_offsets(survivor):
    ended = garam(survivor, "consume", "t", "--group", "before", "--end")
    assert (ended.code, ended.out) == (0, ""), ended


@pytest.mark.parametrize("isolation", ISOLATIONS)
@pytest.mark.parametrize("protocol", [None, "classic", "consumer"])
def test_librdkafka_reads(survivor, protocol, isolation):
    consumer = confluent_kafka.Consumer({
        "bootstrap.servers": address(survivor), "group.id": f"{protocol}-{isolation}", "enable.auto.commit": False,
        "group.protocol": protocol or "classic", "isolation.level": isolation, "auto.offset.reset": "earliest",
        "enable.partition.eof": True})
    if protocol:
        consumer.subscribe(["mixed"])
    else:
        consumer.assign([confluent_kafka.TopicPartition("mixed", 0, 0)])
    offsets = []
    while not (message := eventually(lambda: consumer.consume(1, 1), WAIT, "a record or the end")[0]).error():
        offsets.append(message.offset())
    consumer.close()
    assert message.error().code() == confluent_kafka.KafkaError._PARTITION_EOF
    assert offsets == ([0] if isolation == "read_committed" else [0, 2, 4])


@pytest.mark.parametrize("isolation", ISOLATIONS)
@pytest.mark.parametrize("group", [None, "python"])
def test_kafka_python_reads(survivor, group, isolation):
    consumer = kafka.KafkaConsumer("t", bootstrap_servers=address(survivor), group_id=group and group + isolation,
                                   enable_auto_commit=False, auto_offset_reset="earliest", isolation_level=isolation,
                                   consumer_timeout_ms=int(WAIT * PATIENCE * 1000),
                                   metadata_max_age_ms=1000)  # See docs/clients.md.
    values = [record.value.decode() for _, record in zip(VALUES, consumer, strict=False)]
    consumer.close()
    assert sorted(values) == VALUES


@pytest.mark.extended
@pytest.mark.parametrize("isolation", ISOLATIONS)
@pytest.mark.parametrize("way", [["--partition", 0], ["--command-property", "group.protocol=classic"],
                                 ["--command-property", "group.protocol=consumer"]],
                         ids=["assigned", "classic", "consumer"])
def test_the_java_client_reads(survivor, way, isolation):
    offsets = ["0"] if isolation == "read_committed" else ["0", "2", "4"]
    ended = kafka_tools.call("kafka-console-consumer", address(survivor), "--topic", "mixed", "--from-beginning",
                             "--isolation-level", isolation, "--formatter-property", "print.offset=true",
                             "--max-messages", len(offsets), *way)
    assert re.findall(r"Offset:(\d+)", ended.out) == offsets, ended


def test_writes_are_rejected_with_the_cause(survivor):
    with survivor[1].connect() as connection:
        for acks in (1, -1):
            assert connection.produce("t", 0, wire.batch([b"no"]), acks).error == NOT_ENOUGH_REPLICAS
    refused = subprocess.run(["kcat", "-P", "-b", address(survivor), "-t", "t", "-p", "0", "-X", "retries=0"],
                             input="no\n", capture_output=True, text=True, timeout=WAIT * PATIENCE, check=False)
    assert "Not enough in-sync" in refused.stderr
    own = garam(survivor, "produce", "t", "no")
    assert own.code == 1 and re.search(f"error: NOT_ENOUGH_REPLICAS: partition t-. is {CAUSE}", own.err), own
    console = garam_tools.call("kafka-console-producer", address(survivor), "--topic", "t", text="no\n")
    assert "NotEnoughReplicasException" in console.err and CAUSE in console.err, console
    assert sorted(kcat.consume(address(survivor), "t", "%s\n")) == VALUES


def test_the_survivor_is_restarted_alone(survivor):
    """The earlier tests of this cluster have given the survivor time to store its commit indexes."""
    survivor[1].kill()
    survivor[1].start()
    await_read_only(survivor, internal=False)
    assert sorted(kcat.consume(address(survivor), "t", "%s\n")) == VALUES


@pytest.mark.long
@pytest.mark.parametrize("protocol", ["classic", "consumer"])
def test_a_consumer_runs_through_the_outage_without_skipping_or_resetting(three, protocol):
    three.create_topic("through", 1)
    consumer = confluent_kafka.Consumer({
        "bootstrap.servers": three.bootstrap(), "group.id": "through", "group.protocol": protocol,
        "auto.offset.reset": "error", "reconnect.backoff.max.ms": 200, "enable.auto.commit": False})
    consumer.commit(offsets=[confluent_kafka.TopicPartition("through", 0, 0)], asynchronous=False)
    consumer.subscribe(["through"])
    seen = []

    def has_read(count):
        for message in consumer.consume(100, 0.2):
            assert not message.error() or message.error().code() != confluent_kafka.KafkaError._AUTO_OFFSET_RESET
            seen.extend([] if message.error() else [message.offset()])
        return len(seen) >= count

    kcat.produce(three.bootstrap(), "through", b"before\n" * 50)
    eventually(lambda: has_read(50), WAIT)
    consumer.commit(asynchronous=False)
    lose_majority(three)
    assert not has_read(51)
    three[2].start()
    kcat.produce(three.bootstrap(), "through", b"after\n" * 50, "-X", "enable.idempotence=true")
    eventually(lambda: has_read(100), 2 * WAIT)
    consumer.close()
    assert seen == list(range(100))


@pytest.mark.long
@pytest.mark.parametrize("absence", ["stopped", "paused"])
def test_a_broker_that_was_away_does_not_serve_its_committed_offsets(three, absence):
    fill(three)
    await_replicated(three)
    three[1].terminate() if absence == "stopped" else three[1].signal(signal.SIGSTOP)
    eventually(lambda: 1 not in three.metadata(node=2).brokers, WAIT)
    consumed = garam_tools.run_words("consume", ["t", "--group", "later", "--end", "--brokers", address(three, 2)])
    assert consumed.code == 0, consumed
    for node in (2, 3):
        three[node].kill()
    three[1].start() if absence == "stopped" else three[1].signal(signal.SIGCONT)
    await_read_only(three, internal=False)
    # The plan waits for the reports with which a replica would begin to serve reads.
    assert garam(three, "cluster", "recover", "--lost", "2,3").code == 0
    assert set(three.leaders("__consumer_offsets").values()) == {-1}
    assert "consumer groups wait" in garam(three, "health").out
    three[2].start()
    ended = garam(three, "consume", "t", "--group", "later", "--end")
    assert (ended.code, ended.out) == (0, ""), ended


@pytest.mark.long
def test_the_setting_turns_reads_off(make_cluster):
    cluster = make_cluster(3, {**SETTINGS, "garam.read.only.enable": "false"}).start()
    fill(cluster)
    for node in (2, 3):
        cluster[node].kill()
    # The plan waits for the reports with which a replica would begin to serve reads.
    assert garam(cluster, "cluster", "recover", "--lost", "2,3").code == 0
    assert set(cluster.leaders("t").values()) == {-1}
    with cluster[1].connect() as connection:
        assert connection.fetch("t", 0, 0).error == wire.NOT_LEADER_OR_FOLLOWER
    assert "unavailable for reads and writes" in garam(cluster, "health").out


@pytest.mark.long
def test_a_broker_with_silent_peers_closes_a_producers_connection(three):
    fill(three)
    for node in (2, 3):
        three[node].signal(signal.SIGSTOP)
    with three[1].connect() as connection:
        await_read_only(three, internal=False)
        assert connection.produce("t", 0, wire.batch([b"no"])).error == NOT_ENOUGH_REPLICAS
        with pytest.raises((wire.ConnectionLost, ConnectionError)):
            connection.metadata()
    assert set(three.metadata(["t"], node=1).brokers) == {1, 2, 3}


@pytest.mark.long
def test_clients_that_reach_both_sides_leave_a_broker_that_is_cut_off(tmp_path):
    scenario = pathlib.Path(__file__).with_name("cut_off_scenario.py")
    environment = {**python_environment(ROOT / "tests" / "nemesis"), "PATH": os.environ["PATH"] + ":/usr/sbin:/sbin"}
    subprocess.run([*private_network(), sys.executable, scenario, tmp_path], env=environment, check=True,
                   timeout=300 * PATIENCE)
