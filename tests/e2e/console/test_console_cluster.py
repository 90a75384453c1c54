"""The Cluster page while brokers fail and return."""
import json
import re
import signal
import threading

import confluent_kafka
import pytest
from playwright.sync_api import expect

from support import secure, syscalls
from support.cluster import eventually
from support.console import browser, web_console
from support.console.web_console import Api, page_url


@pytest.fixture(scope="module")
def broker_settings():
    return {"group.initial.rebalance.delay.ms": "0", "offsets.topic.num.partitions": "3"}


@pytest.fixture
def orders(three):
    """A cluster in which a producer writes to `orders`, and the group `billing` reads it."""
    for topic, partitions, replicas in ("orders", 6, 3), ("payments", 3, 3), ("shipments", 12, 3), ("clicks", 90, 3):
        three.create_topic(topic, partitions, replicas)
    stop = threading.Event()
    consumer = confluent_kafka.Consumer(
        {"bootstrap.servers": three.bootstrap(), "group.id": "billing", "client.id": "billing-1"})
    producer = confluent_kafka.Producer({"bootstrap.servers": three.bootstrap()})

    def run():
        consumer.subscribe(["orders"])
        while not stop.wait(0.02):
            for partition in range(6) if len(producer) < 1000 else ():
                producer.produce("orders", b"x" * 1000, partition=partition)
            producer.poll(0)
            consumer.consume(100, 0)

    thread = threading.Thread(target=run)
    thread.start()
    yield three
    stop.set()
    thread.join()
    producer.purge()
    three.kill_all()


def tiles(page, topic, broker, state):
    return page.locator(f"[data-topic='{topic}'] [data-broker='{broker}'] .tile.{state}")


def story(page, title):
    return page.locator(".story", has=page.get_by_role("heading", name=title)).first


def await_partitions(steps, count, change):
    """Changes that are more than a second apart are separate steps."""
    eventually(lambda: sum(map(int, re.findall(rf"(\d+) partitions? {change}", steps.inner_text()))) == count,
               what=f"{count} partitions {change}", pause=0.1)


def reports(api, **query):
    brokers = api.get("/cluster/events", **query)["brokers"]
    return {broker["id"]: broker["report"] for broker in brokers if "report" in broker}


def test_a_failover_and_the_return(orders, page):
    page.goto(page_url(orders[1]))
    expect(tiles(page, "orders", 3, "leader")).to_have_count(2)
    expect(story(page, "Group billing rebalanced")).to_contain_text(re.compile("billing-1 joined.*1 member · 6 moved"))
    expect(page.locator(".stat", has_text="Produced")).to_contain_text("KiB/s")
    expect(page.locator("[data-topic='clicks'] .summary")).to_have_count(3)
    expect(page.locator("[data-topic='__consumer_offsets']")).to_have_count(0)
    led = sum(list(orders.leaders(topic).values()).count(3) for topic in ("orders", "payments", "shipments", "clicks"))

    orders[3].kill()
    expect(tiles(page, "orders", 3, "down")).to_have_count(6)
    expect(page.locator("[data-topic='orders'] .tile.leader")).to_have_count(6)
    failure = story(page, "Broker 3 went down")
    expect(failure).to_contain_text("Brokers 1, 2 lost the connection to it")
    expect(failure).to_contain_text(re.compile(rf"{led} partitions had new leaders [\d.]+\sm?s after the failure"))
    expect(failure).to_contain_text("Broker 3 left the ISR of")
    # Only broker 3 has reported this.
    expect(story(page, "Broker 3 started")).to_contain_text("The process started")
    browser.screenshots(page, "cluster", lambda _: expect(page.locator(".failover")).to_be_visible())

    orders[3].start()
    expect(tiles(page, "orders", 3, "down")).to_have_count(0)
    expect(story(page, "Broker 3 started")).to_contain_text("Broker 3 caught up and joined the ISR")
    page.get_by_label("Internal topics").check()
    page.get_by_label("Filter topics").fill("OFFSETS")
    expect(page.locator("[data-topic]")).to_have_text([re.compile("__consumer_offsets")])
    assert page.url.endswith("?internal=true&topic=OFFSETS")


def test_a_hung_disk_is_shown_although_no_partition_is_under_replicated(three, page):
    three.create_topic("single", 3, 1)
    page.goto(page_url(three[1]))
    expect(page.get_by_text("Healthy", exact=True)).to_be_visible()
    with syscalls.delayed_syncs(three[2]):
        expect(story(page, "The disk of broker 2 stopped responding")).to_be_visible()
        expect(page.get_by_text("Degraded", exact=True)).to_be_visible()
        expect(page.locator(".notice.warn")).to_contain_text(f"broker 2: its disk hangs ({three[2].data})")
    expect(story(page, "Broker 2 recovered")).to_be_visible()
    expect(page.get_by_text("Healthy", exact=True)).to_be_visible()


def test_the_size_of_an_offline_topic_is_unknown(three, page):
    three.create_topic("single", 1, 1)
    leader = three.leaders("single")[0]
    three[leader].kill()
    page.goto(page_url(three[leader % 3 + 1], "#/topics?topic=single"))
    expect(page.locator(".stat", has_text="Size")).to_contain_text("The partitions are offline")


def test_one_broker_is_left(three, page):
    three.create_topic("orders", 3, 3)
    page.goto(page_url(three[2]))
    expect(page.locator(".tile.leader[title]")).to_have_count(3)
    three[3].kill()
    expect(story(page, "Broker 3 went down")).to_be_visible()
    three[2].kill()
    expect(tiles(page, "orders", 1, "read_only")).to_have_count(3)
    expect(page.get_by_text("No controller")).to_be_visible()
    # On a busy machine, broker 1 can miss the heartbeats before it notices the closed connection.
    second = story(page, re.compile("(Broker|브로커) 2 (went down|stopped responding|중단|응답 없음)"))
    await_partitions(second, 3, "became read-only on broker 1")
    both = second.or_(story(page, re.compile("3 (went down|중단)")))
    browser.screenshots(page, "cluster-one-left", lambda _: expect(both).to_have_count(2))
    api = Api(three[1])
    assert [broker["id"] for broker in api.get("/cluster/disks")["brokers"]] == [1]
    assert api.error("GET", "/cluster/brokers/2/configs").status == 404
    assert api.get("/cluster/election-plan")["ready"] == 0
    three[2].start()
    await_partitions(story(page, "Broker 2 started"), 3, "(?:is|are) no longer read-only on broker 1")


def test_a_frozen_broker_leaves_a_partial_result(three):
    three.create_topic("orders", 3, 3)
    api = Api(three[1])
    cursors = [report["cursor"] for report in reports(api).values()]
    three[3].signal(signal.SIGSTOP)
    assert 3 not in reports(api)

    def silences():
        return [event for report in reports(api, after=cursors).values() for event in report["events"]
                if (event["kind"], event["cause"], event.get("broker")) == ("broker_down", "silent", 3)]

    eventually(lambda: {event["reporter"] for event in silences()} == {1, 2})
    assert all(event["kind"] != "started" for event in reports(api, after=cursors)[1]["events"])
    assert [broker["is_up"] for broker in api.get("/cluster")["brokers"]] == [True, True, False]
    assert api.error("GET", "/cluster/events", after="1.x").status == 400


def test_rights_and_secrets(make_cluster, page):
    cluster = make_cluster(1, {})
    security = web_console.enable_secured(cluster, "read-only")
    web_console.start(cluster)
    for topic in "open", "hidden":
        cluster.create_topic(topic, 1, 1)
    security.add_acl("alice", "Describe", "topic", "open")
    page.goto(page_url(cluster[1]))
    browser.log_in(page, "alice")
    expect(page.locator("[data-topic]")).to_have_text([re.compile("open")])
    expect(page.get_by_text("CLUSTER_AUTHORIZATION_FAILED")).to_be_visible()
    expect(page.get_by_role("button", name="Drain a broker")).to_have_count(0)

    alice = Api(cluster[1], "alice")
    for path in "disks", "spread-plan", "brokers/1/configs":
        assert alice.error("GET", f"/cluster/{path}").status == 403
    security.add_acl("alice", "Describe", "cluster")
    assert {event["topic"] for event in reports(alice)[1]["events"] if "topic" in event} == {"open"}

    secret = secure.password_of("bob")
    [key] = [key for key, value in cluster[1].settings.items() if secret in str(value)]
    configs = Api(cluster[1], secure.ADMIN).get("/cluster/brokers/1/configs")["configs"]
    assert [config["is_sensitive"] for config in configs if config["name"] == key] == [True]
    assert secret not in json.dumps(configs)
