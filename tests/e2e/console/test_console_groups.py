"""The console's group routes and pages."""
import re
import signal
import time

import confluent_kafka
import pytest
from playwright.sync_api import expect

from support.cluster import eventually
from support.console import browser
from support.console.group_setup import WAIT, ClassicMember, begin_transaction, commit, committed, produce
from support.console.web_console import page_url, run_command
from support.labs import Terminal
from support.streams_member import StreamsMember, Subtopology

HOUR_MS = 3_600_000


@pytest.fixture(scope="module")
def broker_settings():
    return {"offsets.topic.num.partitions": "3", "transaction.state.log.num.partitions": "3",
            "group.initial.rebalance.delay.ms": "0"}


def listed(api, **query):
    return {group["id"]: group for group in api.get("/groups", **query)["groups"]}


def stat(page, label):
    return page.locator(".stat", has=page.get_by_text(label, exact=True)).locator(".stat-value")


def test_the_consumer_lab(healthy, page):
    """Four consumers join a topic with three partitions, and then leave until the last has all three."""
    healthy.create_topic("event-stream", 3)
    Terminal(healthy, "stream_producer.py", "--count", 30).ended()
    owners, idle = (page.get_by_role("list", name=name, exact=True).locator(".member")
                    for name in ("Members", "Idle members"))
    rebalances = page.get_by_role("list", name="Rebalances").get_by_role("listitem")
    consumers = []

    def expect_stable(count, cause):
        # kafka-python may add a rebalance when it learns the topic's partitions.
        newest = rebalances.filter(has_text=f"A member {cause}").first
        expect(newest).to_contain_text(re.compile(rf"took [\d.]+ m?s · {count} member"))
        expect(page.locator(".page-header")).to_contain_text("Stable")
        expect(owners).to_have_count(min(count, 3))
        expect(idle).to_have_count(max(count - 3, 0))
        expect(page.locator(".lines path")).to_have_count(3)

    try:
        page.goto(page_url(healthy[1], "#/groups?group=event-group"))
        expect(page.get_by_role("alert")).to_contain_text("GROUP_ID_NOT_FOUND")
        for count in 1, 2, 3, 4:
            consumers.append(Terminal(healthy, "stream_consumer.py"))
            expect_stable(count, "joined")
        browser.screenshots(page, "group-lab", lambda _: expect(page.locator(".rebalances")).to_be_visible())
        for count in 3, 2, 1:
            consumers[count].end()
            expect_stable(count, "left")
        expect(owners).to_contain_text("3 partitions")
        expect(rebalances.filter(has_text="A member joined")).to_have_count(4)
        expect(rebalances.filter(has_text="A member left")).to_have_count(3)
        consumers[0].end()
        expect(page.get_by_text("Unassigned", exact=True)).to_have_count(3)
        expect(stat(page, "Lag")).to_have_text("0")
    finally:
        for each in consumers:
            each.end(signal.SIGKILL)


def test_lists_every_type_of_group(healthy, api, page):
    healthy.create_topic("typed", 2)
    produce(healthy, "typed", 0, 10)
    produce(healthy, "typed", 1, 5)
    commit(healthy, "typed-offsets", "typed", {0: 4})
    ClassicMember(healthy, b"typed-classic", b"app", "typed", [0])
    ClassicMember(healthy, b"typed-connect", b"worker", "typed", [0], protocol="connect")
    streams = StreamsMember(healthy, "typed-streams", "a", Subtopology("typed", "typed-streams-changelog"))
    eventually(lambda: streams.send().active == {"0": [0, 1]}, WAIT, "the tasks")
    consumer = confluent_kafka.Consumer({"bootstrap.servers": healthy.bootstrap(), "group.id": "typed-new",
                                         "group.protocol": "consumer"})
    consumer.subscribe(["typed"])
    try:
        eventually(lambda: consumer.poll(0.1) or len(consumer.assignment()) == 2, WAIT, "the assignment")
        eventually(lambda: listed(api)["typed-new"]["state"] == "Stable", WAIT, "the consumer's acknowledgement")
        groups = {name: group for name, group in listed(api).items() if name.startswith("typed")}
        assert {name: (each["type"], each["state"], each["members"], each["lag"]) for name, each in groups.items()} == {
            "typed-classic": ("classic", "Stable", 1, "15"), "typed-connect": ("classic", "Stable", 1, None),
            "typed-new": ("consumer", "Stable", 1, "15"), "typed-offsets": ("classic", "Empty", 0, "6"),
            "typed-streams": ("streams", "Stable", 1, "15")}
        assert {name: api.get("/group", id=name)["group"] for name in groups} == groups
        assert listed(api, topic="typed").keys() == groups.keys() - {"typed-connect"}
        assert [bool(each["member"]) for each in api.get("/group", id="typed-classic")["partitions"]] == [True, False]
        page.goto(page_url(healthy[1], "#/groups"))
        expect(page.get_by_role("row", name="typed-new").get_by_role("cell")).to_have_text(
            ["typed-new", "Stable", "consumer", "typed", "1", "15"])
        browser.screenshots(page, "groups")
    finally:
        consumer.close()
    page.get_by_role("link", name="typed-connect").click()
    expect(page.get_by_text("This group uses the protocol connect")).to_be_visible()
    expect(page.get_by_role("button", name="Reset offsets")).to_have_count(0)


def test_lag_in_time_and_lag_of_a_marker(healthy, api, page):
    healthy.create_topic("aged", 2)
    now_ms = int(time.time() * 1000)
    for hours in 30, 20, 10:
        produce(healthy, "aged", 1, 5, timestamp=now_ms - hours * HOUR_MS)
    begin_transaction(healthy, "aged", 3).commit_transaction(WAIT)
    commit(healthy, "slow", "aged", {0: 2, 1: 7})
    commit(healthy, "done", "aged", {0: 3, 1: 15})
    eventually(lambda: listed(api)["done"]["lag"] == "1", what="the marker is written")
    markers = {name: group["is_only_markers"] for name, group in listed(api, topic="aged").items()}
    assert markers == {"done": True, "slow": False}
    slow = api.get("/group", id="slow")
    assert [(each["lag"], int(each["lag_ms"]) // HOUR_MS) for each in slow["partitions"]] == [("2", 0), ("8", 20)]
    api.post("/topics/aged/delete-records", {"partitions": [{"partition": 1, "before": "10"}]})
    page.goto(page_url(healthy[1], "#/groups?group=slow"))
    expect(stat(page, "Time behind")).to_contain_text("10 h")
    commit(healthy, "slow", "aged", {0: 3, 1: 15})
    expect(page.get_by_text("The lag consists only of transaction markers")).to_be_visible()
    expect(stat(page, "Time behind")).to_have_text("0 ms")
    heights = {point.split(",")[1] for point in page.locator(".history polyline").first.get_attribute("points").split()}
    assert len(heights) == 2, "the history has the lag before and after the commit"
    browser.screenshots(page, "group-marker")


def test_ids_may_be_html_or_not_utf8(healthy, api, page):
    healthy.create_topic("odd", 1)
    produce(healthy, "odd", 0, 5)
    html = b"<img src=x onerror=alert(1)>"
    group, twin = html + b"\xff&%+ '", html + b"\\xff&%+ '"
    for each in group, twin:
        commit(healthy, each, "odd", {0: 2**53 + 1})
    member = ClassicMember(healthy, group, b"<script>\xfe</script>", "odd", [0])
    page.goto(page_url(healthy[1], "#/groups?topic=odd"))
    page.get_by_role("row", name="Stable").get_by_role("link", name="<img").click()
    page.reload()
    expect(page.get_by_role("heading", level=1)).to_have_text("<img src=x onerror=alert(1)>\\xff&%+ '")
    for name in "Members", "Rebalances":
        expect(page.get_by_role("list", name=name, exact=True)).to_contain_text("<script>\\xfe</script>")
    expect(page.get_by_role("row", name="odd-0")).to_contain_text("9,007,199,254,740,993")
    expect(page.locator("main img, main script")).to_have_count(0)
    browser.screenshots(page, "group-odd")
    member.leave()
    page.get_by_role("button", name="Reset offsets").click()
    expect(page.get_by_role("dialog").get_by_role("row", name="odd-0")).to_contain_text("9,007,199,254,740,993")
    run_command(browser.shown_command(page))
    assert (committed(healthy, group), committed(healthy, twin)) == ({("odd", 0): 0}, {("odd", 0): 2**53 + 1})
    page.keyboard.press("Escape")
    page.get_by_role("button", name="Delete group").click()
    page.get_by_role("dialog").get_by_role("button", name="Delete group").click()
    expect(page.get_by_role("heading", name="Groups", exact=True)).to_be_visible()
    assert [each["ref"].count("%5C") for each in api.get("/groups", topic="odd")["groups"]] == [1], "the twin is left"


def test_previews_each_kind_of_reset(healthy, api):
    healthy.create_topic("planned", 2, configs={"retention.ms": "-1"})
    for timestamp in 1000, 2000:
        produce(healthy, "planned", 0, 5, timestamp=timestamp)
    commit(healthy, "planner", "planned", {0: 6})

    def preview(to, number=None, **scope):
        response = api.get("/group/reset", id="planner", to=to, number=number, **scope)
        return [(each["to"], each["note"]) for each in response["partitions"]]

    assert preview("earliest") == [("0", None)]
    assert preview("latest", topic="planned") == [("10", None), ("0", None)]
    assert preview("time", 1001) == [("5", None)]
    assert preview("time", 2001) == [("10", "no_record_at_time")]
    assert preview("offset", 2**63 - 1) == [("10", "above_end")]
    assert preview("shift", -(2**63)) == [("0", "below_start")]
    assert preview("shift", -2, topic="planned") == [("4", None), (None, "no_offset_to_shift")]
    assert preview("offset", 3, topic="planned", partition=0) == [("3", None)]
    for query in {"to": "soon"}, {"to": "time"}, {"to": "offset", "number": -1}, {"to": "latest", "partition": 0}, {
            "to": "latest", "topic": "planned", "partition": 2}:
        assert api.error("GET", "/group/reset", id="planner", **query).status == 400
    assert api.error("GET", "/group/reset", id="planner", to="latest", topic="missing").status == 404
    offset = {"topic": "planned", "partition": 0, "offset": "1"}
    for offsets in [], [offset, offset], [{**offset, "offset": "-1"}]:
        assert api.error("POST", "/group/offsets", {"offsets": offsets}, id="planner").status == 400
    assert committed(healthy, "planner") == {("planned", 0): 6}


def test_a_reset_waits_for_members_and_applies_its_preview(healthy, api, page):
    healthy.create_topic("replayed", 2)
    for partition in 0, 1:
        produce(healthy, "replayed", partition, 10)
    commit(healthy, "replayer", "replayed", {0: 4, 1: 6})
    member = ClassicMember(healthy, b"replayer", b"blocker", "replayed", [0, 1])
    assert api.error("DELETE", "/group", id="replayer").code == "NON_EMPTY_GROUP"
    page.goto(page_url(healthy[1], "#/groups?group=replayer"))
    dialog = page.get_by_role("dialog")
    new_offsets = dialog.locator("td.name")

    def open_reset(_):
        page.locator(".page-header button").first.click()
        expect(dialog.locator(".blocking")).to_contain_text("blocker")

    browser.screenshots(page, "group-reset", open_reset)
    dialog.get_by_role("button", name="Reset offsets").click()
    expect(dialog.get_by_role("alert")).to_contain_text("NON_EMPTY_GROUP")
    member.leave()
    dialog.get_by_role("button", name="Check again").click()
    expect(dialog.locator(".blocking")).to_have_count(0)

    dialog.get_by_label("Reset to").select_option("shift")
    dialog.get_by_label("Shift", exact=True).fill("-5")
    expect(new_offsets).to_have_text(["0", "1"])
    run_command(browser.shown_command(page))
    assert committed(healthy, "replayer") == {("replayed", 0): 0, ("replayed", 1): 1}
    dialog.get_by_label("Reset to").select_option("time")
    expect(new_offsets).to_have_text(["0", "0"])
    run_command(browser.shown_command(page))
    assert set(committed(healthy, "replayer").values()) == {0}

    dialog.get_by_label("Reset to").select_option("latest")
    expect(new_offsets).to_have_text(["10", "10"])
    produce(healthy, "replayed", 0, 3)
    dialog.get_by_role("button", name="Reset offsets").click()
    expect(stat(page, "Lag")).to_have_text("3")
    assert set(committed(healthy, "replayer").values()) == {10}
