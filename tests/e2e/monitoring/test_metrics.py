"""Checks /metrics and /metrics/cluster, also with Prometheus's own tools."""
import re
import subprocess
import time

import confluent_kafka
import pytest

from support import kafka_tools, share_wire as share
from support.cluster import Cluster, eventually, program
from support.paths import ROOT
from support.prometheus import series
from tools.cluster import wire
from tools.cluster.ports import HOST, free_ports

TOPIC = "watched"
RECORDS = 7
READ = 3


def scrape(cluster, node, path="/metrics"):
    status, text = cluster.admin(node, path)
    assert status == 200
    return text


@pytest.fixture(scope="module")
def scraped(tmp_path_factory):
    """Three brokers, and a group without members that has consumed part of a topic."""
    cluster = Cluster(tmp_path_factory.mktemp("scraped"))
    for broker, port in zip(cluster.brokers.values(), free_ports(3), strict=True):
        broker.settings["garam.http.listener"] = f"{HOST}:{port}"
    try:
        cluster.start()
        cluster.create_topic(TOPIC, 1, 3)
        producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap()})
        for _ in range(RECORDS):
            producer.produce(TOPIC, b"record")
        assert producer.flush(30) == 0
        consumer = confluent_kafka.Consumer({"bootstrap.servers": cluster.bootstrap(), "group.id": "reader"})
        consumer.commit(offsets=[confluent_kafka.TopicPartition(TOPIC, 0, READ)], asynchronous=False)
        consumer.close()
        yield cluster
    finally:
        cluster.close()


def test_the_manual_lists_every_metric(scraped):
    shown = subprocess.run([program(), "--metrics"], capture_output=True, text=True, check=True).stdout
    page = ROOT / "docs" / "metrics.md"
    assert page.read_text() == shown, "run: garamd --metrics > docs/metrics.md"
    named = set(re.findall(r"^\| `(\w+)`", shown, re.M))
    for path in ("/metrics", "/metrics/cluster"):
        assert set(re.findall(r"^# TYPE (\w+)", scrape(scraped, 1, path), re.M)) <= named


@pytest.mark.extended
def test_promtool_accepts_the_metrics(scraped):
    """The kafka_ metrics keep the names that existing dashboards use, even if promtool objects."""
    for path in ("/metrics", "/metrics/cluster"):
        checked = subprocess.run(["promtool", "check", "metrics"], input=scrape(scraped, 1, path),
                                 capture_output=True, text=True, check=False)
        complaints = (checked.stdout + checked.stderr).splitlines()
        assert [line for line in complaints if not line.startswith("kafka_")] == []


@pytest.mark.extended
def test_lag_matches_kafkas_tool(scraped):
    shown = kafka_tools.run("kafka-consumer-groups", scraped, "--describe", "--group", "reader")
    row = next(line.split() for line in shown.splitlines() if f" {TOPIC} " in line)
    assert row[3:6] == [str(READ), str(RECORDS), str(RECORDS - READ)]
    where = f'topic="{TOPIC}",partition="0"}}'
    for node in scraped.brokers:
        page = series(scrape(scraped, node, "/metrics/cluster"))
        assert page[f'kafka_consumergroup_lag{{consumergroup="reader",{where}'] == RECORDS - READ
        assert page["garam_cluster_scrape_partial"] == 0
    pages = [series(scrape(scraped, node)) for node in scraped.brokers]
    lags = [page.get(f'garam_group_lag_records{{group="reader",{where}') for page in pages]
    assert sorted(lag for lag in lags if lag is not None) == [RECORDS - READ], "only the coordinator has it"
    written = f'kafka_server_brokertopicmetrics_messagesin_total{{topic="{TOPIC}"}}'
    assert sum(page.get(written, 0) for page in pages) == RECORDS


def test_the_lag_of_a_share_group_leaves_out_finished_records(scraped):
    scraped.create_topic("jobs", 1, 3)
    with scraped.connect_leader("jobs") as leader:
        for age_s in 3000, 2000, 1000:
            batch = wire.batch([b"job"] * 4, timestamp=int(time.time() - age_s) * 1000)
            assert leader.produce("jobs", 0, batch)[0] == wire.NONE
    share.set_group_configs(scraped, "workers", {"share.auto.offset.reset": "earliest",
                                                 "errors.deadletterqueue.topic.name": "dlq.missing"})

    def shown():
        """The group's series on all brokers, by name."""
        return [(name.partition("{")[0], value) for node in scraped.brokers
                for name, value in series(scrape(scraped, node)).items() if '{group="workers"' in name]

    with share.ShareConsumer(scraped, "workers", ["jobs"]) as consumer:
        assert len(consumer.join().receive("jobs").counts) == 12
        outcomes = [(0, 3, share.ACCEPT), (6, 8, share.ACCEPT), (9, 10, share.REJECT)]
        assert consumer.acknowledge("jobs", outcomes) == share.NONE
        assert share.offsets(scraped, "workers") == {("jobs", 0): (4, 5)}
        found = shown()
    values = dict(found)
    assert len(values) == len(found), "only the coordinator has them"
    assert 2000 <= values.pop("garam_group_lag_seconds") < 3000
    assert values.pop("garam_group_rebalances_total") > 0
    assert values == {"garam_group_state": 1, "garam_group_members": 1, "garam_group_lag_records": 5,
                      "garam_share_group_start_offset": 4, "garam_share_group_archiving_records": 2}
    assert "workers" not in scrape(scraped, 1, "/metrics/cluster")
    with scraped[1].connect() as connection:
        connection.delete_topic("jobs")
    eventually(lambda: "garam_share_group_start_offset" not in dict(shown()), what="the topic's series end")


def test_a_new_leader_counts_the_gap(scraped):
    dead = scraped.leader(TOPIC).node
    scraped[dead].kill()

    def gaps():
        pages = [series(scrape(scraped, node)) for node in scraped.brokers if node != dead]
        changes = f'garam_raft_leader_changes_total{{topic="{TOPIC}",reason="timeout"}}'
        seconds = f'garam_partition_unavailable_seconds_total{{topic="{TOPIC}"}}'
        return [page[seconds] for page in pages if page.get(changes, 0) == 1 and page[seconds] > 0]

    eventually(lambda: len(gaps()) == 1, 20, "the new leader reports the gap")
    assert gaps()[0] < 10
    alive = next(node for node in scraped.brokers if node != dead)
    assert series(scrape(scraped, alive, "/metrics/cluster"))["garam_cluster_scrape_partial"] == 1
    scraped[dead].start()
    scraped.wait_ready()


def test_an_unread_transaction_marker_has_no_age(make_cluster):
    cluster = make_cluster(1, {"garam.http.listener": f"{HOST}:{free_ports(1)[0]}",
                               "offsets.topic.num.partitions": 1, "transaction.state.log.num.partitions": 1}).start()
    cluster.create_topic(TOPIC, 1)
    producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap(), "transactional.id": "writer"})
    producer.init_transactions(30)
    consumer = confluent_kafka.Consumer({"bootstrap.servers": cluster.bootstrap(), "group.id": "reader"})
    consumer.commit(offsets=[confluent_kafka.TopicPartition(TOPIC, 0, 1)], asynchronous=False)
    consumer.close()

    def lag(unit):
        return series(scrape(cluster, 1))[f'garam_group_lag_{unit}{{group="reader",topic="{TOPIC}",partition="0"}}']

    for records, seconds in (1, 0), (3, 600):
        producer.begin_transaction()
        producer.produce(TOPIC, b"record", timestamp=int(time.time() - 600) * 1000)
        producer.commit_transaction(30)
        eventually(lambda records=records: lag("records") == records, what="the marker is written")
        assert lag("seconds") == pytest.approx(seconds, rel=0.2)


def test_an_offline_partition_makes_the_lag_of_its_topic_unknown(make_cluster):
    cluster = make_cluster(3, {"offsets.topic.num.partitions": 1})
    cluster[1].settings["garam.http.listener"] = f"{HOST}:{free_ports(1)[0]}"
    cluster.start().create_topic(TOPIC, 3, 1)
    consumer = confluent_kafka.Consumer({"bootstrap.servers": cluster.bootstrap(), "group.id": "reader"})
    consumer.commit(offsets=[confluent_kafka.TopicPartition(TOPIC, each, 0) for each in range(3)], asynchronous=False)
    consumer.close()

    def lags():
        return [name for name in series(scrape(cluster, 1, "/metrics/cluster")) if "consumergroup_lag" in name]

    eventually(lambda: len(lags()) == 4, what="three partitions and their sum")
    cluster[2].kill()
    eventually(lambda: len(lags()) == 2 and "lag_sum" not in str(lags()), what="two partitions, and no sum")
