"""Takes a cluster through its states. In each, the commands, the console, the metrics, the dashboards and the alerts
must all report the known state (docs/design/reporting.md)."""
import contextlib
import json
import re
import signal
import time

import confluent_kafka
import pytest

from support import garam_tools, kafka_tools, prometheus, syscalls
from support.cluster import eventually, lasting
from tools.cluster.ports import HOST, free_ports

pytestmark = [pytest.mark.extended, pytest.mark.garam_only]

OBSERVER = 3  # The broker that is asked. It never fails.
# With the three partitions of __consumer_offsets, seven partitions have three replicas, and two have one.
TOPICS = {"orders": "1:2:3,2:3:1,3:1:2", "bulk": "3:1:2", "single": "1", "moved": "3"}
LAG = {"stopped": 240, "uncommitted": 300}
HEALTHY = {"brokers_up": 3, "offline": 0, "read_only": 0, "under_replicated": 0, "reassigning": 0, "lag": LAG,
           "replication_factors": {"orders": 3, "bulk": 3, "single": 1, "moved": 1}}
WITHOUT_BROKER_1 = {"brokers_up": 2, "offline": 1, "under_replicated": 8}
OUTAGE_ALERTS = {"BrokerAway", "PartitionLacksReplicas", "PartitionWithoutLeader"}


class Unavailable(Exception):
    """A source has failed, which it may do while the state changes."""


class Sources:
    """Each from_… method returns the facts that one source reports."""

    def __init__(self, cluster, watcher, consumer):
        self.cluster, self.watcher, self.consumer = cluster, watcher, consumer

    def expect(self, name, alerts=(), **changes):
        known = HEALTHY | changes | {"alerts": {"GroupFallsBehind", *alerts}}
        known["healthy"] = not alerts and not known["reassigning"]
        known["unreadable"] = known["offline"] - known["read_only"]
        found = lasting(lambda: self.first_difference(known), 20, pause=0.5)
        assert not found, f"{name}: {found}"

    def first_difference(self, known):
        self.consumer.consume(1000, 0)
        for source in (self.from_alerts, self.from_dashboards, self.from_broker_metrics, self.from_kafka_metrics,
                       self.from_cluster_metrics, self.from_console_cluster, self.from_console_lists,
                       self.from_garam_status, self.from_garam_lists, self.from_kafka_commands):
            try:
                wrong = {fact: f"{value}, not {known[fact]}"
                         for fact, value in source().items() if value != known[fact]}
            except Unavailable as error:
                wrong = repr(error)
            if wrong:
                return source.__name__, wrong
        return None

    def value(self, query):
        return next((value for _, value in self.watcher.query(query)), None)

    def values(self, query, label):
        return {labels[label]: value for labels, value in self.watcher.query(query)}

    def stat(self, title):
        return self.value(*prometheus.panels()["Failover", title])

    def console(self, path):
        status, text = self.cluster.admin(OBSERVER, f"/console/api/v1{path}")
        if status != 200:
            raise Unavailable(text)
        return json.loads(text)

    def garam(self, command, *words):
        _, out, err = garam_tools.run_words(command, [*words, "--json", "--brokers", address(self.cluster)])
        if not out:
            raise Unavailable(err)
        return json.loads(out)

    def from_alerts(self):
        return {"alerts": self.watcher.firing() - {"DiskNearlyFull", "DiskSlow"}}  # These depend on the machine.

    def from_dashboards(self):
        return {"brokers_up": self.stat("Brokers up"), "offline": self.stat("Offline partitions"),
                "read_only": self.stat("Read-only partitions"),
                "under_replicated": self.stat("Under-replicated partitions"),
                "lag": self.values(*prometheus.panels()["Lag", "Lag by group"], "group")}

    def from_broker_metrics(self):
        return {"brokers_up": self.value("max(garam_cluster_live_brokers)"),
                "offline": self.value("sum(garam_leaderless_partitions)"),
                "under_replicated": self.value("sum(garam_under_replicated_partitions)"),
                "lag": self.values("sum by (group) (garam_group_lag_records and garam_group_lag_seconds > 600)",
                                   "group")}

    def from_kafka_metrics(self):
        return {"under_replicated": self.value("sum(kafka_server_replicamanager_underreplicatedpartitions)"),
                "offline": self.value("sum(kafka_cluster_partition_underminisr)")}

    def from_cluster_metrics(self):
        return {"brokers_up": self.value("kafka_brokers"),
                "offline": self.value("sum(kafka_topic_partition_leader < bool 0)"),
                "under_replicated": self.value("sum(kafka_topic_partition_under_replicated_partition)"),
                "lag": self.values("kafka_consumergroup_lag_sum", "consumergroup")}

    def from_console_cluster(self):
        overview = self.console("/cluster")
        return counts([overview["counts"]]) | {"brokers_up": sum(each["is_up"] for each in overview["brokers"]),
                                               "reassigning": overview["counts"]["moving"]}

    def from_console_lists(self):
        topics = self.console("/topics")["topics"]
        return counts([each | {"leaderless": each["offline"] + each["read_only"]} for each in topics]) | {
            "replication_factors": {each["name"]: each["replicas"] for each in topics if not each["is_internal"]},
            "lag": {each["id"]: each["lag"] and int(each["lag"]) for each in self.console("/groups")["groups"]}}

    def from_garam_status(self):
        status = self.garam("cluster", "status")
        return counts([status]) | {"brokers_up": len(status["brokers_up"]), "reassigning": status["moving"],
                                   "healthy": self.garam("health")["healthy"]}

    def from_garam_lists(self):
        topics = self.garam("topic", "list", "--internal")
        return counts(topics) | {
            "replication_factors": {each["topic"]: each["replicas"] for each in topics if each["topic"] in TOPICS},
            "lag": {each["group"]: each["lag"] for each in self.garam("group", "lag")}}

    def from_kafka_commands(self):
        def topics(option):
            return kafka(self.cluster, "kafka-topics", "--describe", option)

        factors = re.findall(r"Topic: (\S+).*ReplicationFactor: (\d+)", topics("--exclude-internal"))
        described = kafka(self.cluster, "kafka-consumer-groups", "--describe", "--all-groups")
        lag = dict.fromkeys(LAG, 0)
        for group, end, shown in re.findall(r"^(\S+) +orders +\d+ +\S+ +(\d+) +(\S+)", described, re.MULTILINE):
            lag[group] += int(end if shown == "-" else shown)  # Like Kafka's, it shows no lag before a commit.
        return {"under_replicated": topics("--under-replicated-partitions").count("\n"),
                "unreadable": topics("--unavailable-partitions").count("\n"),
                "replication_factors": {name: int(factor) for name, factor in factors}, "lag": lag,
                "reassigning": kafka(self.cluster, "kafka-reassign-partitions", "--list").count("replicas:")}


def counts(rows):
    return {fact: sum(row[key] for row in rows) for fact, key in
            {"offline": "leaderless", "read_only": "read_only", "under_replicated": "under_replicated"}.items()}


def address(cluster):
    return f"{HOST}:{cluster[OBSERVER].port}"


def kafka(cluster, command, *words):
    code, out, err = garam_tools.call(command, address(cluster), *words)
    if code != 0:
        raise Unavailable(out + err)
    return out


def fill(cluster):
    for name, replicas in TOPICS.items():
        kafka(cluster, "kafka-topics", "--create", "--topic", name, "--replica-assignment", replicas)
        cluster.wait_whole(name)
    producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap()})
    for number in range(300):
        producer.produce("orders", b"order", partition=number % 3, timestamp=int(time.time() - 600) * 1000)
    for topic in ["bulk", "moved"] * 150:
        producer.produce(topic, b"." * 100_000)
    assert producer.flush(60) == 0
    kafka(cluster, "kafka-consumer-groups", "--group", "stopped", "--topic", "orders", "--reset-offsets",
          "--to-offset", 20, "--execute")


@contextlib.contextmanager
def throttled(cluster, topic):
    """Keeps new replicas of the topic from catching up."""
    def alter(*words):
        kafka(cluster, "kafka-configs", "--alter", *words)

    alter("--broker", OBSERVER, "--add-config", "leader.replication.throttled.rate=1000")
    alter("--topic", topic, "--add-config", "leader.replication.throttled.replicas=*")
    eventually(lambda: cluster.leaders(topic) == {0: OBSERVER}, what="the throttled broker leads")
    yield
    alter("--topic", topic, "--delete-config", "leader.replication.throttled.replicas")


@pytest.fixture
def sources(make_cluster, tmp_path):
    cluster = make_cluster(3, {"garam.console.mode": "read-only", "offsets.topic.num.partitions": 3,
                               "group.initial.rebalance.delay.ms": 0})
    for broker, port in zip(cluster.brokers.values(), free_ports(3), strict=True):
        broker.settings["garam.http.listener"] = f"{HOST}:{port}"
    fill(cluster.start())
    consumer = confluent_kafka.Consumer({"bootstrap.servers": cluster.bootstrap(), "group.id": "uncommitted",
                                         "auto.offset.reset": "earliest", "enable.auto.commit": False, "log_level": 0})
    consumer.subscribe(["orders"])
    with contextlib.closing(consumer), contextlib.closing(prometheus.Prometheus(tmp_path, cluster)) as watcher:
        yield Sources(cluster, watcher, consumer)


def kill_two_brokers_and_restart_them(sources):
    cluster = sources.cluster
    began = time.monotonic()
    cluster[1].kill()
    sources.expect("one down", OUTAGE_ALERTS, **WITHOUT_BROKER_1)
    cluster[2].kill()
    sources.expect("two down", OUTAGE_ALERTS | {"BrokerNotReady", "PartitionReadOnly"},
                   brokers_up=1, offline=8, read_only=7, under_replicated=8)
    shown = sources.stat("Time without a leader") / prometheus.SPEED
    assert shown == pytest.approx(min(time.monotonic() - began, 300 / prometheus.SPEED), abs=4)
    cluster[1].start()
    cluster[2].start()
    sources.expect("restarted")
    pending = f'ALERTS{{alertname="GroupFallsBehind", alertstate="pending"}}[{int(time.monotonic() - began)}s]'
    assert not sources.value(f"count_over_time({pending})"), "the alert resolved during the outage"


def pause_a_broker(sources):
    sources.cluster[1].signal(signal.SIGSTOP)
    sources.expect("paused", OUTAGE_ALERTS, **WITHOUT_BROKER_1)
    sources.cluster[1].signal(signal.SIGCONT)
    sources.expect("resumed")


def replace_a_disk(sources):
    broker = sources.cluster[2]
    with throttled(sources.cluster, "bulk"):
        broker.kill()
        broker.wipe()
        broker.start()
        sources.expect("replaced disk", {"PartitionLacksReplicas"}, under_replicated=1)
    sources.expect("repaired")


def reassign(sources, plan):
    plan.write_text(kafka_tools.assignment("moved", [[3, 1, 2]]))
    with throttled(sources.cluster, "moved"):
        kafka(sources.cluster, "kafka-reassign-partitions", "--reassignment-json-file", plan, "--execute")
        eventually(lambda: sources.value('kafka_topic_partition_replicas{topic="moved"} == 3 and on () '
                                         'kafka_cluster_partition_replicascount{topic="moved"} == 3'),
                   what="Prometheus has scraped the move", pause=0.2)
        sources.expect("reassigning", reassigning=1)
    sources.expect("reassigned", replication_factors=HEALTHY["replication_factors"] | {"moved": 3})


def lose_two_brokers_and_recover(sources):
    cluster = sources.cluster
    kafka(cluster, "kafka-topics", "--delete", "--topic", "single")
    topics = TOPICS.keys() - {"single"}
    for node in (1, 2):
        cluster[node].kill()
        cluster[node].wipe()
    sources.garam("cluster", "recover", "--lost", "1,2", "--yes")
    with throttled(cluster, "bulk"):
        cluster[1].start()
        # The replication factor is being restored, as far as the brokers allow.
        sources.expect("recovering", {"BrokerAway", "PartitionLacksReplicas"}, brokers_up=2, under_replicated=1,
                       replication_factors=dict.fromkeys(topics, 2))
    cluster[2].start()
    sources.expect("recovered", replication_factors=dict.fromkeys(topics, 3))


def hang_a_disk(sources):
    broker = sources.cluster[2]
    with syscalls.delayed_syncs(broker, seconds=3600):
        sources.expect("hung disk", {"DiskDegraded", "PartitionLacksReplicas"}, under_replicated=7)
        assert sources.values(*prometheus.panels()["Failover", "Degraded disks"], "path") == {str(broker.data): 1}
        assert str(broker.data) in str(sources.garam("health")["problems"])
        assert "hung_disk" in str(sources.console("/cluster/events"))
    sources.expect("working disk")


def test_every_source_reports_the_known_state(sources, tmp_path):
    sources.expect("healthy")
    assert sources.values("max by (group) (garam_group_lag_uncommitted)", "group") == {"uncommitted": 1}
    kill_two_brokers_and_restart_them(sources)
    pause_a_broker(sources)
    replace_a_disk(sources)
    reassign(sources, tmp_path / "plan.json")
    lose_two_brokers_and_recover(sources)


def test_every_source_reports_a_hung_disk(sources):
    """Separate, because it is skipped where tracing is not allowed."""
    sources.expect("healthy")
    hang_a_disk(sources)
