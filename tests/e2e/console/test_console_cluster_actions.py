"""The Cluster page's actions, its limits, and how it groups events."""
import json

import pytest
from playwright.sync_api import expect

from support.cluster import eventually
from support.console import browser, web_console
from support.console.web_console import Api, page_url


@pytest.fixture(scope="module")
def broker_settings():
    return {"auto.leader.rebalance.enable": "false"}


def open_dialog(page, name):
    page.get_by_role("button", name=name).click()
    return page.get_by_role("dialog")


def hosts(cluster, topic):
    return sorted(broker for replicas in cluster.replicas(topic) for broker in replicas)


def test_drain_and_reassignment(three, page):
    three.create_topic("orders", 6, 2)
    page.goto(page_url(three[1]))
    dialog = open_dialog(page, "Drain a broker")
    expect(dialog).to_contain_text("4 partitions change, with 4 replicas to copy")
    assert web_console.run_command(browser.shown_command(page) + " --dry-run").count("orders") == 4
    assert hosts(three, "orders").count(3) == 4
    dialog.get_by_role("button", name="Start moves").click()
    expect(page.get_by_text("The reassignment has finished")).to_be_visible()
    expect(page.locator("[data-topic='orders'] [data-broker='3'] .tile")).to_have_count(0)

    def preview(_):
        page.locator(".page-header button").nth(1).click()
        expect(page.locator(".preview-table")).to_have_count(2)

    browser.screenshots(page, "cluster-reassign", preview)
    dialog.get_by_label("Replication factor").fill("4")
    expect(dialog).to_contain_text("needs 4 brokers")
    expect(dialog.get_by_role("button", name="Start moves")).to_be_disabled()
    dialog.get_by_label("Replication factor").fill("")
    dialog.get_by_role("button", name="Start moves").click()
    eventually(lambda: hosts(three, "orders") == [1] * 4 + [2] * 4 + [3] * 4)


def test_progress_and_preferred_election(three, page):
    three.create_topic("orders", 6, 3)
    three.create_topic("single", 1, 1)
    [[source]] = three.replicas("single")
    lost, serving = source % 3 + 1, source
    api = Api(three[serving])
    three[lost].kill()
    page.goto(page_url(three[serving]))
    move = {"topic": "single", "partition": 0, "from": [source], "to": [lost]}
    assert api.post("/cluster/reassignments", {"moves": [move]}) == {"started": 1}
    expect(page.get_by_text("Reassigning: 0 of 1 partition has moved")).to_be_visible()
    expect(page.locator(f"[data-broker='{lost}'] .tile.adding")).to_have_count(1)
    assert api.post("/cluster/reassignments", {"moves": [move]}) == {"started": 1}
    plan = api.get("/cluster/election-plan", topic="orders")
    assert (plan["count"], plan["ready"]) == (2, 0)
    assert api.post("/cluster/elections", {"topics": ["orders"]})["failed_count"] == 2

    three[lost].start()
    expect(page.get_by_text("The reassignment has finished")).to_be_visible()
    three.wait_whole("orders")
    expect(page.locator("[data-topic='orders'] .skew").first).to_contain_text("Leader skew")
    dialog = open_dialog(page, "Elect preferred leaders")
    expect(dialog).to_contain_text("2 of 2 partitions can get the preferred leader now")
    command = browser.shown_command(page)
    dialog.get_by_role("button", name="Elect", exact=True).click()
    expect(page.locator(f"[data-topic='orders'] [data-broker='{lost}'] .tile.leader")).to_have_count(2)
    expect(page.locator(".skew")).to_have_count(0)
    assert "Every partition has its preferred leader" in web_console.run_command(command)


def test_moves_are_cancelled(three, page, tmp_path):
    three.create_topic("first", 1, 2)
    [first] = three.replicas("first")
    [lost] = {1, 2, 3} - set(first)
    three[lost].kill()
    api = Api(three[first[0]])
    moves = [{"topic": "first", "partition": 0, "from": first, "to": [first[0], lost]}]
    eventually(lambda: api.raw("POST", "/console/api/v1/cluster/reassignments", json.dumps({"moves": moves}))[0] == 200)
    [listed] = api.get("/cluster/reassignments")["moves"]
    assert (sorted(listed["from"]), listed["to"]) == (sorted(first), [first[0], lost])
    assert api.get("/cluster/reassignments", topic="second")["moves"] == []
    page.goto(page_url(three[first[0]]))

    def preview(_):
        page.locator(".moves button").click()
        expect(page.locator(".preview-table")).to_contain_text("first-0")

    browser.screenshots(page, "cluster-cancel", preview)
    command = browser.shown_command(page)
    page.get_by_role("dialog").get_by_role("button", name="Cancel the moves").click()
    expect(page.get_by_text("Cancelled 1 move")).to_be_visible()
    expect(page.locator(".moves")).to_have_count(0)
    eventually(lambda: sorted(three.replicas("first")[0]) == sorted(first))
    again = api.delete("/cluster/reassignments", {"partitions": [{"topic": "first", "partition": 0}]})
    assert again == {"cancelled": 0}

    api.post("/cluster/reassignments", {"moves": moves})
    assert "Successfully cancelled" in web_console.run_command(command, cwd=tmp_path)


def test_a_stale_or_invalid_plan_moves_nothing(healthy, api):
    healthy.create_topic("stale", 2, 1)
    [first], [second] = before = healthy.replicas("stale")
    valid = {"topic": "stale", "partition": 0, "from": [first], "to": [first % 3 + 1]}
    stale = {"topic": "stale", "partition": 1, "from": [second % 3 + 1], "to": [(second + 1) % 3 + 1]}

    def refusal(*moves):
        return api.error("POST", "/cluster/reassignments", {"moves": list(moves)})

    assert refusal(valid, stale).status == refusal(valid | {"topic": "none"}).status == 409
    assert refusal().status == refusal(valid | {"to": []}).status == 400
    assert refusal(valid | {"to": [9]}).code == "INVALID_REPLICA_ASSIGNMENT"
    assert healthy.replicas("stale") == before
    for query in {"broker": 9}, {"topic": "none"}, {"replicas": 0}:
        assert api.error("GET", "/cluster/spread-plan", **query).status == 400
    assert api.error("GET", "/cluster/drain-plan").status == 400


def test_many_topics_and_partitions_are_summarised(healthy, api):
    healthy.create_topic("many", 65, 1)
    with healthy[1].connect() as connection:
        for number in range(50):
            connection.create_topic(f"many-{number}", 1, 1)
    eventually(lambda: api.get("/cluster", topic="man")["matching_topics"] == 51)
    topics = api.get("/cluster", topic="man")["topics"]
    assert len(topics) == 50
    assert ["partitions" in topic for topic in topics[:2]] == [False, True]
    assert len(api.get("/cluster", topic="many")["topics"][0]["partitions"]) == 65


def test_configuration_and_stories(healthy, page):
    browser.use_source(page.context)
    page.goto(page_url(healthy[1]))
    page.get_by_role("link", name="Broker 2").click()
    expect(page.get_by_role("row").filter(has_text="auto.leader.rebalance.enable")).to_contain_text("false")
    assert "node.id=2" in web_console.run_command(page.locator(".command code").inner_text())
    browser.screenshots(page, "cluster-configs")

    # Broker 3 shuts down and returns. The columns are time, reporter, kind, cause and broker.
    rows = [(-4000, 1, "started", "", None), (0, 1, "leader_elected", "transfer", 3),
            (200, 1, "broker_down", "disconnected", 3), (201, 2, "broker_down", "disconnected", 3),
            (5000, 3, "started", "", None), (5010, 3, "broker_up", "connected", 1),
            (5011, 1, "broker_up", "restarted", 3), (5100, 1, "joined_isr", "", 3),
            (9000, 3, "leader_elected", "transfer", 1), (200_000, 1, "left_isr", "behind", 3),
            # The disk of broker 2 hangs, and then its process ends.
            (300_000, 2, "broker_down", "hung_disk", 2), (300_010, 1, "leader_elected", "transfer", 2),
            (305_000, 1, "broker_down", "disconnected", 2),
            # Soon after broker 1 starts, broker 3 is silent for a moment, and then its process ends.
            (400_000, 1, "started", "", None), (401_000, 1, "broker_down", "silent", 3),
            (401_200, 1, "broker_up", "connected", 3), (404_000, 1, "broker_down", "disconnected", 3)]
    events = [{"key": str(time), "time_ms": time, "reporter": reporter, "kind": kind, "cause": cause}
              | ({"broker": broker} if broker else {}) for time, reporter, kind, cause, broker in rows]
    stories = page.evaluate("""async (events) => {
        const { storiesOf, stepsOf } = await import("./cluster/stories.js");
        const times = (step) => step.map((event) => event.time_ms);
        return storiesOf(events).map((story) => [story.type, story.subject, stepsOf(story).map(times)]);
    }""", events)
    assert stories == [["down", 3, [[404_000]]], ["up", 3, [[401_200]]], ["down", 3, [[401_000]]],
                       ["up", 1, [[400_000]]], ["down", 2, [[305_000]]], ["down", 2, [[300_000], [300_010]]],
                       ["replicas", "", [[200_000]]], ["up", 3, [[5000], [5011], [5100], [9000]]],
                       ["down", 3, [[0], [200, 201]]], ["up", 1, [[-4000]]]]
