"""The topic and group pages with brokers down, with many groups, without rights and in restricted modes."""
import pytest
from playwright.sync_api import expect

from support import secure
from support.cluster import eventually
from support.console import browser, web_console
from support.console.group_setup import WAIT, ClassicMember, commit, coordinator, produce, try_commit
from support.console.web_console import Api, ApiError, page_url


@pytest.fixture(scope="module")
def broker_settings():
    return {"offsets.topic.num.partitions": "3", "group.initial.rebalance.delay.ms": "0"}


def test_the_pages_outlive_the_coordinator_and_the_majority(three, page):
    three.create_topic("orders", 3)
    three.create_topic("single", 3, replicas=1)
    produce(three, "orders", 0, 10)
    commit(three, "app", "orders", {0: 4})
    commit(three, "app", "single", {0: 0, 1: 0, 2: 0})
    ClassicMember(three, b"app", b"before", "orders", [0]).leave()
    first = coordinator(three, "app")
    last, second = (broker for broker in three.running() if broker is not first)
    page.goto(page_url(last, "#/groups?group=app"))
    rebalances = page.get_by_role("list", name="Rebalances")
    expect(rebalances).to_contain_text("before")
    first.kill()
    ClassicMember(three, b"app", b"after", "orders", [0])
    expect(rebalances).to_contain_text("after")
    expect(rebalances).to_contain_text("before")
    expect(page.get_by_role("cell", name="LEADER_NOT_AVAILABLE")).to_have_count(1)
    error = Api(last).get("/groups")["error"]
    assert not error or error["code"] != "REQUEST_TIMED_OUT", "the list does not wait for the dead broker"
    second.kill()
    expect(page.get_by_role("cell", name="LEADER_NOT_AVAILABLE")).to_have_count(2)
    expect(page.get_by_text("≥ 6")).to_be_visible()
    page.goto(page_url(last, "#/groups"))
    expect(page.get_by_role("row", name="app")).to_contain_text("≥ 6")
    page.goto(page_url(last, "#/topics"))
    expect(page.get_by_role("row", name="single")).to_contain_text("2 offline")
    expect(page.get_by_role("row", name="orders")).to_contain_text("3 read-only")
    expect(page.get_by_role("row", name="orders")).to_contain_text("3 offline")
    errors = {each["error"]["message"] for each in Api(last).get("/topics/single")["partitions"] if each["error"]}
    assert errors == {f"The partition has no leader, and broker {each.node} is down." for each in (first, second)}
    page.get_by_role("link", name="single").click()
    expect(page.get_by_text("No leader", exact=True)).to_have_count(2)
    browser.screenshots(page, "topic-down")


def test_a_thousand_groups_and_many_partitions(make_cluster, broker_settings, page):
    cluster = web_console.start(web_console.enable(make_cluster(1, broker_settings)))
    api = Api(cluster[1])
    cluster.create_topic("wide", 120, configs={"retention.ms": "-1"})
    produce(cluster, "wide", 119, 1200, timestamp=1000)
    commit(cluster, "all", "wide", dict.fromkeys(range(120), 0))
    with cluster[1].connect() as connection:
        for number in range(1200):
            eventually(lambda n=number: try_commit(connection, f"group-{n}", "wide", {119: n}), WAIT, "the commit")
    lags = {group["id"]: int(group["lag"]) for group in api.get("/groups")["groups"]}
    assert lags == {"all": 1200, **{f"group-{number}": 1200 - number for number in range(1200)}}
    topic = api.get("/topics/wide", first=100)
    assert (len(topic["partitions"]), len(topic["groups"]), topic["group_count"]) == (20, 20, 1201)
    group = api.get("/group", id="all")
    assert (len(group["partitions"]), group["partition_count"]) == (50, 120)
    assert int(group["lag_ms"]) > 10**12, "the oldest record counts, although its partition is on another page"
    page.goto(page_url(cluster[1], "#/groups"))
    expect(page.get_by_text("1–50 of 1,201")).to_be_visible()
    page.get_by_role("link", name="all", exact=True).click()
    page.get_by_role("button", name="Next page").first.click()
    expect(page.get_by_role("row", name="wide-99")).to_be_visible()


def test_a_user_sees_what_the_acls_allow(make_cluster, broker_settings, page):
    cluster = make_cluster(1, broker_settings)
    security = web_console.enable_secured(cluster)
    web_console.start(cluster)
    for topic in "open", "secret":
        cluster.create_topic(topic, 1)
        produce(cluster, topic, 0, 5)
        commit(cluster, f"{topic}-app", topic, {0: 1})
    security.add_acl("alice", "Describe", "topic", "open")
    security.add_acl("alice", "Describe", "group", "open-app")
    alice = Api(cluster[1], "alice")
    assert [(each["name"], each["bytes"]) for each in alice.get("/topics", sizes=True)["topics"]] == [("open", None)]
    assert [(each["id"], each["lag"]) for each in alice.get("/groups")["groups"]] == [("open-app", "4")]
    assert alice.get("/group", id="open-app")["lag_ms"] is None, "a timestamp is part of a record"
    assert alice.get("/topics/open")["group_count"] == 1
    assert "kafka-acls" not in cluster[1].log_text(), "a page that only polls causes no denials"
    assert Api(cluster[1], secure.ADMIN).get("/group", id="open-app")["lag_ms"] is not None
    for method, path, body, query in [
        ("GET", "/topics/secret", None, {}), ("GET", "/topics/open/configs", None, {}),
        ("DELETE", "/topics/open", None, {}),
        ("POST", "/topics", {"name": "new"}, {}), ("POST", "/topics/open/partitions", {"count": 2}, {}),
        ("PATCH", "/topics/open/configs", {"reset": ["retention.ms"]}, {}),
        ("DELETE", "/group", None, {"id": "open-app"}),
        ("GET", "/group", None, {"id": "secret-app"}), ("GET", "/group/rebalances", None, {"id": "secret-app"}),
        ("GET", "/group/reset", None, {"id": "secret-app", "to": "latest"}),
        ("POST", "/group/offsets", {"offsets": [{"topic": "open", "partition": 0, "offset": "0"}]}, {"id": "open-app"}),
    ]:
        assert alice.error(method, path, body, **query).status == 403, path
    eventually(lambda: "kafka-acls" in cluster[1].log_text(), what="a denial in the log")
    deletion = alice.post("/topics/open/delete-records", {"partitions": [{"partition": 0, "before": "-1"}]})
    assert deletion["partitions"][0]["error"]["code"] == "TOPIC_AUTHORIZATION_FAILED"
    page.goto(page_url(cluster[1], "#/topics?topic=open&tab=configuration"))
    browser.log_in(page, "alice")
    expect(page.get_by_role("alert")).to_contain_text("You do not have permission")
    page.get_by_role("link", name="Partitions").click()
    expect(page.get_by_role("link", name="open-app")).to_be_visible()


def test_metadata_mode_has_no_actions_and_no_links_to_records(make_cluster, broker_settings, page):
    cluster = web_console.start(web_console.enable(make_cluster(1, broker_settings), "metadata"))
    cluster.create_topic("orders", 1)
    commit(cluster, "app", "orders", {0: 0})
    with pytest.raises(ApiError):
        Api(cluster[1]).delete("/group", id="app")
    for link, text in [("topics", "Healthy"), ("topics?topic=orders", "0 offsets"), ("groups?group=app", "Unassigned"),
                       ("topics?topic=orders&tab=configuration", "cleanup.policy")]:
        page.goto(page_url(cluster[1], f"#/{link}"))
        expect(page.get_by_text(text, exact=True)).to_be_visible()
        expect(page.locator("main .button, main a[href^='#/records']")).to_have_count(0)
