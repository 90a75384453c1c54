"""Brokers whose disks hang or are slow, while their processes and the network work."""
import contextlib
import json
import os

import pytest

from support import garam_tools, kafka_tools
from support.cluster import eventually
from support.small_disks import give_small_disk, little_space
from support.syscalls import delayed_syncs
from tools.cluster import wire
from tools.cluster.ports import HOST, free_ports

TOPIC = "t"
PARTITIONS = 18  # More than a broker has threads for its disk.


@pytest.fixture
def cluster(make_cluster, request):
    # garam.degraded.ms counts as at least twice garam.suspect.ms.
    made = make_cluster(3, {"garam.degraded.ms": getattr(request, "param", 1000), "garam.leader.settle.ms": 100,
                            "garam.suspect.ms": 400, "garam.journal.min.logs": 0})
    for broker, port in zip(made.brokers.values(), free_ports(3), strict=True):
        broker.settings["garam.http.listener"] = f"{HOST}:{port}"
    made.start().create_topic(TOPIC, PARTITIONS, 3, {"min.insync.replicas": "2"})
    return made


def partitions(cluster, topic=TOPIC):
    return cluster.metadata([topic]).topics[topic].partitions


def write_to_all(cluster):
    def write(partition):
        with cluster.connect_leader(TOPIC, partition) as connection:
            return connection.produce(TOPIC, partition, wire.batch([b"x"])).error == wire.NONE

    for partition in range(PARTITIONS):
        eventually(lambda partition=partition: write(partition), 5, "a write")


def has_left(cluster, node):
    return all(node not in partition.isr for partition in partitions(cluster))


def place(cluster, topic, replicas):
    """Creates a topic and returns its replicas, without waiting for full ISRs."""
    with cluster[1].connect() as connection:
        assert connection.create_topic(topic, 3, replicas, None)[0] == wire.NONE
    return eventually(lambda: cluster.replicas(topic), 5, "the new topic")


def metric(cluster, node, name):
    lines = cluster.admin(node, "/metrics")[1].splitlines()
    return max(float(line.split()[-1]) for line in lines if line.startswith(name))


def test_a_broker_whose_disk_hangs_resigns_says_why_and_returns(cluster):
    victim = cluster[cluster.metadata().controller]
    with delayed_syncs(victim):
        write_to_all(cluster)
        eventually(lambda: has_left(cluster, victim.node), 5, "it has left every ISR")
        eventually(lambda: cluster.metadata().controller != victim.node, 5, "another controller")
        write_to_all(cluster)
        problem = f"broker {victim.node}: its disk hangs ({victim.data})"
        assert problem in victim.log_text()
        health = garam_tools.run_words("health", ["--brokers", f"{HOST}:{victim.port}"])
        assert health.code == 1 and problem in health.out
        status, reason = cluster.admin(victim.node, "/ready")
        assert status == 503 and "its disk hangs" in reason
        assert metric(cluster, victim.node, "garam_disk_degraded") == 1
        created = garam_tools.run_words("topic", ["create", "new", "--brokers", f"{HOST}:{victim.port}"])
        assert created.code == 0, created
        eventually(lambda: cluster.metadata(["new"], victim.node).topics["new"].partitions, 5, "current metadata")
        cluster.create_topic("two", 3, 2)
        assert all(victim.node not in replicas for replicas in cluster.replicas("two"))
        assert {replicas[0] for replicas in place(cluster, "three", 3)} == {1, 2, 3}
    cluster.wait_whole(TOPIC, PARTITIONS)
    eventually(lambda: victim.node in cluster.leaders(TOPIC), 20, "it leads again")
    assert cluster.admin(victim.node, "/ready")[0] == 200


def test_a_broker_serves_while_its_log_blocks(make_cluster, tmp_path):
    path = tmp_path / "stderr"
    os.mkfifo(path)
    with open(os.open(path, os.O_RDWR | os.O_NONBLOCK), "r+b", buffering=0) as pipe:
        while pipe.write(bytes(4096)):
            pass
        single = make_cluster(1)
        single[1].runner = ["sh", "-c", 'exec "$@" 2>"$0"', str(path)]
        single.start().create_topic(TOPIC, 1)
        eventually(lambda: b"is the controller" in (pipe.read() or b""), 5, "the lines that have waited")


def test_requests_for_an_only_replica_do_not_wait_for_its_hung_disk(cluster):
    request_timed_out, storage_error = 7, 56
    cluster.create_topic("one", 1, 1)
    victim = cluster.leader("one")
    with victim.connect() as connection:
        assert connection.produce("one", 0, wire.batch([b"old"])).error == wire.NONE
    victim.kill()  # The first record is then only on the disk.
    victim.start()
    cluster.wait_whole("one")
    cluster.wait_whole(TOPIC, PARTITIONS)
    with victim.connect() as connection:
        def write():
            return connection.produce("one", 0, wire.batch([b"x"]), timeout=600).error

        assert write() == wire.NONE
        with delayed_syncs(victim):
            assert [write(), write()] == [request_timed_out, storage_error]
            assert connection.fetch("one", 0, 0).error == storage_error
            deletion = connection.call("DeleteRecords", 1, timeout_ms=600, topics=[
                {"name": "one", "partitions": [{"partition_index": 0, "offset": 1}]}])
            assert wire.only_partition(deletion["topics"])["error_code"] == storage_error
        eventually(lambda: write() == wire.NONE, 5, "a write")
        eventually(lambda: connection.fetch("one", 0, 0).error == wire.NONE, 5, "a read")


def test_a_move_waits_for_a_hung_replica_that_it_would_need(cluster, tmp_path):
    plan = tmp_path / "plan.json"
    plan.write_text(kafka_tools.assignment(TOPIC, [[2, 1]]))
    with delayed_syncs(cluster[1]):
        eventually(lambda: has_left(cluster, 1), 5, "it has left every ISR")
        code, out, err = garam_tools.call("kafka-reassign-partitions", f"{HOST}:{cluster[2].port}", "--execute",
                                          "--reassignment-json-file", plan)
        assert code == 0, out + err
        write_to_all(cluster)
    eventually(lambda: cluster.replicas(TOPIC)[0] == [2, 1], 20, "the move ends")


def test_a_hung_broker_applies_changes_of_users_and_what_follows_them(cluster, tmp_path):
    healthy, hung = f"{HOST}:{cluster[2].port}", f"{HOST}:{cluster[1].port}"
    with cluster[2].connect() as connection:
        assert connection.delete_topic(TOPIC) == wire.NONE
    with delayed_syncs(cluster[1]):
        eventually(lambda: metric(cluster, 1, "garam_disk_degraded") == 1, 5, "the disk is reported")
        for user in ("a", "b"):
            assert garam_tools.call("kafka-configs", healthy, "--alter", "--entity-type", "users", "--entity-name",
                                    user, "--add-config", "SCRAM-SHA-256=[password=secret]")[0] == 0
        assert garam_tools.call("kafka-topics", healthy, "--create", "--topic", "new",
                                "--replica-assignment", 3)[0] == 0
        with cluster[1].connect() as connection:
            assert connection.init_producer_id()[0] == wire.NONE
            eventually(lambda: connection.metadata(["new"]).topics["new"].partitions, 5, "the new topic")
        plan = garam_tools.run_words("cluster", ["drain", "3", "--dry-run", "--json", "--brokers", hung])
        assert [move["topic"] for move in json.loads(plan.out)] == ["new"]
        saved = garam_tools.run_words("backup", [str(tmp_path / "backup"), "--brokers", hung])
        assert saved.code == 0 and "2 users" in saved.out + saved.err, saved
        with cluster[1].connect() as connection:
            eventually(lambda: connection.find_coordinator("t", 1)[0] == wire.NONE, 5, "the first coordinator")


def test_a_full_disk_is_named_by_health_and_gets_no_new_partitions(make_cluster):
    cluster = make_cluster(3)
    give_small_disk(cluster[3])
    cluster.start()

    def health():
        return garam_tools.run_words("health", ["--brokers", f"{HOST}:{cluster[1].port}"])

    eventually(lambda: health().code == 0, 20, "a healthy cluster")
    assert garam_tools.call("kafka-topics", cluster.bootstrap(), "--create", "--topic", "only",
                            "--replica-assignment", 3)[0] == 0
    report = f"broker 3: its disk is full ({cluster[3].data})"
    with little_space(cluster[3]):
        eventually(lambda: report in health().out, 5, "the report of an idle broker")
        assert health().code == 1
        assert all(3 not in replicas for replicas in place(cluster, "pairs", 2))
    eventually(lambda: health().code == 0, 20, "a healthy cluster")
    with little_space(cluster[3], percent=10):
        def is_rejected():
            with cluster[3].connect() as connection:
                return connection.produce("only", 0, wire.batch([b"x" * 500_000])).error != wire.NONE

        eventually(is_rejected, 20, "a rejected write")
        eventually(lambda: report in health().out, 5, "the report of a broker that has filled its disk")
        with cluster[1].connect() as connection:
            assert connection.delete_topic("only") == wire.NONE
        eventually(lambda: "only" not in cluster.metadata(node=3).topics, 5, "the deletion")
    eventually(lambda: health().code == 0, 20, "a healthy cluster")


@pytest.mark.extended
def test_a_very_slow_follower_of_two_replicas_leaves_the_isr(cluster):
    cluster.create_topic("pairs", 3, 2)
    with delayed_syncs(cluster[3], 0.4):
        eventually(lambda: all(3 not in each.isr for each in partitions(cluster, "pairs")), 10, "it has left the ISRs")


@pytest.mark.extended
@pytest.mark.parametrize("cluster", [2400], indirect=True)  # A disk is slow from 120 ms, and very slow from 300 ms.
def test_a_slow_replica_returns_to_an_isr_that_needs_it(cluster):
    cluster.create_topic("pairs", 3, 2)
    with delayed_syncs(cluster[3], 0.15):
        eventually(lambda: has_left(cluster, 3), 10, "it has left every ISR")
        assert "its disk is far slower" in cluster[3].log_text()
        cluster[2].kill()
        write_to_all(cluster)
        # The slow broker has stayed in the ISRs of two replicas, so it can replace their leader.
        eventually(lambda: all(each.leader in (1, 3) for each in partitions(cluster, "pairs")), 10, "new leaders")
        assert all(set(replicas) == {1, 3} for replicas in place(cluster, "two", 2))


@pytest.mark.extended
def test_leaders_stay_when_all_disks_hang(cluster):
    eventually(lambda: all(each.leader == each.replicas[0] for each in partitions(cluster)), 20, "preferred leaders")
    with contextlib.ExitStack() as stack:
        before = [partition.epoch for partition in partitions(cluster)]
        for broker in cluster.running():
            stack.enter_context(delayed_syncs(broker))
        eventually(lambda: metric(cluster, 3, "garam_disk_degraded") == 1, 10, "the disk is reported", pause=0.2)
    write_to_all(cluster)
    assert [partition.epoch for partition in partitions(cluster)] == before
