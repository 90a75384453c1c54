"""deploy/monitoring on a real cluster: every panel shows data in the situation that it is for, and each
alert fires only in its situation."""
import pathlib
import shutil
import socket
import ssl
import subprocess
import sys
import threading
import time

import confluent_kafka
import pytest

from support import prometheus, secure, share_wire as share, syscalls, tiering
from support.cluster import Cluster, eventually
from support.object_stores import MockS3
from support.small_disks import give_small_disk, little_space
from tools.cluster import wire
from tools.cluster.ports import HOST, free_ports

pytestmark = pytest.mark.extended

ALERTS_TESTS = [pathlib.Path(__file__).parent / name for name in ("alerts_test.yml", "slow_alerts_test.yml")]
TOPIC = "watched"
PARTITIONS = 6
SMALL = 3  # The broker with a disk that can be filled. It is never stopped.
SECURED = 3  # The broker that also has a SASL_SSL listener.


class Traffic(threading.Thread):
    """Produces and consumes continuously."""

    def __init__(self, cluster):
        super().__init__()
        self.ended = threading.Event()
        self.producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap()})
        self.consumer = confluent_kafka.Consumer({"bootstrap.servers": cluster.bootstrap(), "group.id": "reader"})
        self.consumer.subscribe([TOPIC])
        self.start()

    def run(self):
        while not self.ended.wait(0.02):
            self.producer.produce(TOPIC, b"record")
            self.producer.poll(0)
            self.consumer.poll(0)
        self.consumer.close()
        self.producer.flush(10)

    def close(self):
        self.ended.set()
        self.join()


def add_secured_listener(cluster):
    """Only the anonymous clients of the other listeners have any rights. Returns the secure.Security."""
    security = secure.Security(cluster, "SASL_SSL")
    settings = cluster[SECURED].settings
    listeners = f"{settings['listeners']},SASL_SSL://{HOST}:{free_ports(1)[0]}"
    settings |= security.broker_settings(["alice"], ["PLAIN"], authorizer=True) | {
        "listeners": listeners, "advertised.listeners": listeners, "inter.broker.listener.name": "PLAINTEXT",
        "super.users": "User:ANONYMOUS"}
    return security


def secured_port(cluster):
    return int(cluster[SECURED].settings["listeners"].rsplit(":", 1)[1])


@pytest.fixture(scope="module")
def store():
    with MockS3() as server:
        yield server


@pytest.fixture(scope="module")
def watched(tmp_path_factory, store):
    """Yields (cluster, Prometheus) for three brokers with traffic. Each test must leave them healthy."""
    directory = tmp_path_factory.mktemp("watched")
    space = shutil.disk_usage(directory)
    assert space.free > space.total / 10, f"DiskNearlyFull would fire: less than 10% of {directory}'s disk is free"
    cluster = Cluster(directory, settings={"group.initial.rebalance.delay.ms": 0,
                                           "group.share.min.record.lock.duration.ms": 1000,
                                           **store.settings(), **tiering.PROMPT})
    for broker, port in zip(cluster.brokers.values(), free_ports(3), strict=True):
        broker.settings["garam.http.listener"] = f"{HOST}:{port}"
    give_small_disk(cluster[SMALL])
    cluster.security = add_secured_listener(cluster)
    closing = [cluster]
    try:
        cluster.start()
        cluster.create_topic(TOPIC, PARTITIONS, 3)
        closing.append(Traffic(cluster))
        closing.append(prometheus.Prometheus(directory, cluster))
        yield cluster, closing[-1]
    finally:
        for one in reversed(closing):
            one.close()


@pytest.fixture
def situation(request, watched):
    """The `watched` fixture, once all replicas are in sync and no alert fires."""
    cluster, watcher = watched
    request.node.clusters_made = [cluster]
    cluster.wait_whole(TOPIC)
    await_no_alerts(watcher)
    yield cluster, watcher
    # A test can fail before it restarts a broker. Every later test would then wait for a full ISR.
    stopped = [broker for broker in cluster.brokers.values() if not broker.is_running()]
    for broker in stopped:
        broker.start()
    cluster.wait_ready()
    assert not stopped, "a broker ended"


def await_no_alerts(watcher):
    eventually(lambda: not watcher.firing(), what="no alert fires", pause=0.1)


def await_alerts(watcher, expected):
    """Waits until exactly the `expected` alerts fire."""
    eventually(lambda: watcher.firing() == expected, 30, f"{expected} fire", pause=0.1)


def await_only_value(watcher, query):
    """Waits until the query has exactly one series, and returns its value."""
    def one_series():
        series = watcher.query(query)
        return len(series) == 1 and series

    ((_, value),) = eventually(one_series, what=f"one series of {query}", pause=0.1)
    return value


def test_the_files_are_valid_and_up_to_date():
    generator = prometheus.MONITORING / "dashboards.py"
    subprocess.run([sys.executable, generator, "--check"], check=True)
    subprocess.run(["promtool", "check", "config", prometheus.CONFIG], check=True)
    subprocess.run(["promtool", "test", "rules", *ALERTS_TESTS], check=True)


def test_no_alert_fires_on_a_healthy_cluster(situation):
    _, watcher = situation
    began = time.monotonic()
    eventually(lambda: watcher.query('count_over_time(up{job="kafka"}[1m]) >= 10'), what="longer than any alert waits")
    assert not watcher.fired_since(began)


def test_a_broker_is_killed_and_then_a_second_one(situation):
    cluster, watcher = situation
    began = time.monotonic()
    cluster[1].kill()
    (new_leaders,) = prometheus.panels()["Failover", "Leader changes by reason"]
    eventually(lambda: any(value for labels, value in watcher.query(new_leaders) if labels["reason"] == "timeout"),
               what="the panel shows the first leader change", pause=0.1)
    await_alerts(watcher, {"BrokerAway", "PartitionLacksReplicas"})
    assert watcher.fired_since(began) == watcher.firing()
    cluster[2].kill()
    await_alerts(watcher, {"BrokerAway", "BrokerNotReady", "PartitionWithoutLeader", "PartitionReadOnly",
                           "PartitionLacksReplicas"})
    cluster[1].start()
    cluster[2].start()
    cluster.wait_whole(TOPIC)
    await_no_alerts(watcher)


def test_the_broker_with_the_only_replica_is_killed(situation):
    cluster, watcher = situation
    cluster.create_topic("only", 3, 1)
    cluster[1].kill()
    await_alerts(watcher, {"BrokerAway", "PartitionLacksReplicas", "PartitionWithoutLeader"})
    cluster[1].start()
    cluster.wait_whole("only")
    await_no_alerts(watcher)


def read(cluster, group, topic, count):
    """A consumer of the group reads `count` records, commits and leaves."""
    consumer = confluent_kafka.Consumer({"bootstrap.servers": cluster.bootstrap(), "group.id": group,
                                         "auto.offset.reset": "earliest", "enable.auto.commit": False})
    consumer.subscribe([topic])
    for _ in range(count):
        message = eventually(lambda: consumer.poll(1), what=f"a record for {group}")
        assert not message.error(), message.error()
    if count:
        consumer.commit(asynchronous=False)
    consumer.close()


def write(cluster, topic, count, age):
    """Writes records that are `age` seconds old."""
    producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap()})
    for _ in range(count):
        producer.produce(topic, b"record", timestamp=int((time.time() - age) * 1000))
    assert producer.flush(30) == 0


def test_a_group_sleeps_and_catches_up(situation):
    cluster, watcher = situation
    cluster.create_topic("slow", 1)
    write(cluster, "slow", 10, age=0)
    read(cluster, "sleeper", "slow", 10)
    write(cluster, "slow", 100, age=600)
    began = time.monotonic()
    await_alerts(watcher, {"GroupFallsBehind"})
    assert watcher.fired_since(began) == {"GroupFallsBehind"}
    # After a group has moved, Prometheus has the series of both coordinators until its next scrape.
    lag = await_only_value(watcher, 'garam_group_lag_records{group="sleeper"}')
    late = await_only_value(watcher, 'garam_group_lag_seconds{group="sleeper"}')
    exported = await_only_value(watcher, 'kafka_consumergroup_lag{consumergroup="sleeper"}')
    assert lag == exported == 100 and 600 < late < 700
    read(cluster, "sleeper", "slow", 60)
    catching_up = prometheus.panels()["Lag", "Estimated time to catch up"]
    eventually(lambda: watcher.query(*catching_up), what="an estimated time to catch up")
    read(cluster, "sleeper", "slow", 40)
    await_no_alerts(watcher)


def test_the_dead_letters_of_a_share_group_wait_for_their_topic(situation):
    cluster, watcher = situation
    cluster.create_topic("jobs", 1)
    write(cluster, "jobs", 10, age=0)
    share.set_group_configs(cluster, "workers", {"share.auto.offset.reset": "earliest",
                                                 "share.record.lock.duration.ms": 1000,
                                                 "garam.share.retry.backoff.ms": 600_000,
                                                 "errors.deadletterqueue.topic.name": "dlq.jobs"})
    with share.ShareConsumer(cluster, "workers", ["jobs"]) as consumer:
        consumer.join().receive("jobs")
        eventually(lambda: watcher.query("garam_share_expired_locks_total == 10"), what="the locks expire", pause=0.1)
        (delayed,) = prometheus.panels()["Lag", "Share groups: delayed records"]
        # The last test's samples are a second apart, and must include one of this state.
        eventually(lambda: watcher.query(f"min_over_time(({delayed})[2s:1s]) == 10"), what="ten are delayed", pause=0.1)
        share.set_group_configs(cluster, "workers", {"share.record.lock.duration.ms": 60_000,
                                                     "garam.share.retry.backoff.ms": 0})
        assert consumer.receive("jobs").counts == dict.fromkeys(range(10), 2)
        outcomes = [(0, 2, share.ACCEPT), (3, 4, share.REJECT), (5, 9, share.ACCEPT)]
        assert consumer.acknowledge("jobs", outcomes) == share.NONE
        consumer.close()
    eventually(lambda: "DeadLettersWait" in watcher.firing(), 30, "DeadLettersWait fires", pause=0.1)
    (waiting,) = prometheus.panels()["Lag", "Share groups: waiting dead letters"]
    assert await_only_value(watcher, waiting) == 2
    assert await_only_value(watcher, 'garam_group_lag_records{group="workers"}') == 2
    cluster.create_topic("dlq.jobs", 1, configs={"errors.deadletterqueue.group.enable": "true"})
    eventually(lambda: watcher.query('garam_share_group_start_offset{group="workers"} == 10'), 40,
               "the letters are stored", pause=0.1)
    await_no_alerts(watcher)


def test_a_disk_is_nearly_full(situation):
    cluster, watcher = situation
    with little_space(cluster[SMALL]):
        # A replica falls behind if it needs to extend its segment now.
        eventually(lambda: watcher.firing() - {"PartitionLacksReplicas"} == {"DiskNearlyFull"}, 30,
                   "DiskNearlyFull fires", pause=0.1)
    await_no_alerts(watcher)


def test_a_disk_is_slow(situation):
    cluster, watcher = situation
    with syscalls.delayed_syncs(cluster[SMALL], 1.0):
        await_alerts(watcher, {"DiskSlow", "DiskDegraded", "PartitionLacksReplicas"})
    await_no_alerts(watcher)


def test_a_transaction_is_open(situation):
    cluster, watcher = situation
    cluster.create_topic("held", 1)
    producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap(), "transactional.id": "holder"})
    producer.init_transactions(60)
    producer.begin_transaction()
    producer.produce("held", b"record")
    assert producer.flush(60) == 0
    oldest = "max(garam_transactions_oldest_seconds)"
    eventually(lambda: watcher.query(f"sum(garam_transactions_open) == 1 and {oldest} > 1"),
               what="it is open", pause=0.1)
    producer.commit_transaction(60)
    eventually(lambda: watcher.query(f"sum(garam_transactions_open) == 0 and {oldest} == 0"),
               what="it is over", pause=0.1)
    ((_, committed),) = watcher.query('sum(garam_transaction_duration_seconds_count{result="commit"})')
    assert committed == 1


def test_the_object_store_fails_and_the_leader_changes(situation, store):
    cluster, watcher = situation
    panels = {title.removeprefix("Tiered storage: "): queries
              for (_, title), queries in prometheus.panels().items() if title.startswith("Tiered storage: ")}

    def await_shown(*queries):
        eventually(lambda: all(map(watcher.has_shown, queries)), what=f"{queries} have values", pause=0.5)

    def fetch(offset):
        with cluster.connect_leader("history") as connection:
            return connection.fetch("history", 0, offset, size_max=1)

    assert not watcher.query(*panels["remote size"])
    cluster.create_topic("history", 1, 3, tiering.TIERED)
    eventually(lambda: len(watcher.query("garam_remote_failing_operations")) == 3, what="the counters are scraped at 0")
    tiering.write(cluster, "history", range(55))
    tiering.await_local_start(cluster, "history", 30)
    eventually(lambda: fetch(0).data, what="a remote record")
    store.stop()
    tiering.write(cluster, "history", range(55, 65))
    eventually(lambda: fetch(25).error == tiering.KAFKA_STORAGE_ERROR, what="a read fails")
    await_alerts(watcher, {"RemoteOperationsFail"})
    await_shown(*panels["errors"][:2])
    active_since = 'ALERTS_FOR_STATE{alertname="RemoteOperationsFail"}'
    before = await_only_value(watcher, active_since)
    with cluster[SMALL].connect() as connection:
        others = [node for node in cluster.brokers if node != cluster.leader("history").node]
        connection.call("AlterPartitionReassignments", 0, timeout_ms=30_000, topics=[
            {"name": "history", "partitions": [{"partition_index": 0, "replicas": others}]}])
    eventually(lambda: cluster.leader("history").node in others, what="another broker leads")
    await_shown(panels["errors"][2])
    assert await_only_value(watcher, active_since) == before
    store.start()
    with cluster[SMALL].connect() as connection:
        assert connection.delete_topic("history") == wire.NONE
    await_shown(*(query for queries in panels.values() for query in queries))
    eventually(lambda: not watcher.firing(), 60, "no alert fires", pause=0.1)


def test_a_group_keeps_rebalancing(situation):
    cluster, watcher = situation
    cluster.create_topic("restless", 1)

    # One burst is not enough: Prometheus misses all rebalances before its first scrape of a new coordinator.
    def rebalance_until_it_fires():
        write(cluster, "restless", 1, age=0)
        read(cluster, "restless", "restless", 1)
        return "GroupKeepsRebalancing" in watcher.firing()

    eventually(rebalance_until_it_fires, 30)
    await_alerts(watcher, {"GroupKeepsRebalancing"})


def test_logins_fail_and_access_is_denied(watched):
    """These alerts and the previous one last for minutes, so the remaining tests do not wait for them to end."""
    cluster, watcher = watched
    assert not watcher.firing() & {"LoginsFail", "AccessIsDenied"}

    def log_in(password=None):
        return cluster.security.start_session(wire.Connection(secured_port(cluster)), "alice", password)

    def both_fire():
        with pytest.raises(secure.LoginFailed):
            log_in("wrong")
        with log_in() as connection:
            assert connection.metadata([TOPIC]).topics[TOPIC].error
        return {"LoginsFail", "AccessIsDenied"} <= watcher.firing()

    eventually(both_fire, 30)


def test_a_login_is_pending(watched):
    cluster, watcher = watched
    with socket.create_connection((HOST, secured_port(cluster))):
        eventually(lambda: watcher.query("garam_pending_logins > 0 and garam_pending_logins offset 1s > 0"),
                   what="two scrapes see the login", pause=0.1)


def test_a_key_store_is_damaged_and_then_expires_soon(watched):
    cluster, watcher = watched
    assert not watcher.firing() & {"SecurityReloadFails", "CertificateExpires"}
    cluster[SECURED].settings["ssl.keystore.location"].write_text(ssl.PEM_HEADER)
    eventually(lambda: "SecurityReloadFails" in watcher.firing(), what="the reload fails", pause=0.1)
    cluster.security.issue_broker_certificate(days=3)
    eventually(lambda: "CertificateExpires" in watcher.firing(), what="the certificate expires soon", pause=0.1)
    cluster.security.issue_broker_certificate()
    eventually(lambda: "CertificateExpires" not in watcher.firing(), what="the certificate is renewed", pause=0.1)


def test_every_query_has_shown_something(watched):
    """Relies on the situations that the earlier tests created."""
    _, watcher = watched
    assert not [(*panel, query) for panel, queries in prometheus.panels().items() for query in queries
                if not watcher.has_shown(query)]
