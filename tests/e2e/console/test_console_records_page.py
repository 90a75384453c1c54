"""The console's records page in a browser, and the rights that its API needs."""
import json
import struct

import pytest
from playwright.sync_api import expect

from support.cluster import eventually
from support.console import browser, web_console
from support.console.records_support import TIME, produce, transactional_producer

HTML = '<img src="x" onerror="alert(1)"><script>alert(2)</script>'


@pytest.fixture(scope="module")
def broker_settings():
    return {"transaction.state.log.num.partitions": 1}


def open_records(page, cluster, query):
    page.goto(web_console.page_url(cluster[1], f"#/records?{query}"))
    return page.locator("tr.summary")


def order(number):
    name = ["김철수", "Anna", "이영희"][number % 3]
    return json.dumps({"order": number, "customer": {"name": name}, "items": [], "paid": True})


def stored(api, topic):
    """The partition and the contents of each record."""
    records = api.post(f"/topics/{topic}/records/page")["records"]
    return [(record["partition"], [record[name] for name in ("key", "value", "headers")]) for record in records]


def test_browse_and_search(healthy, page):
    healthy.create_topic("orders", 3)
    produce(healthy, "orders", [{"key": f"order-{i}", "value": order(i), "partition": i % 3, "timestamp": TIME + i}
                                for i in range(240)])
    rows = open_records(page, healthy, "")
    page.get_by_role("link", name="orders").click()
    # The page leaves out a partition that responds too slowly, and then loads again.
    for row, number in enumerate((239, 238, 237)):
        expect(rows.nth(row)).to_contain_text(f"order-{number}")
    page.get_by_role("button", name="Next page").click()
    expect(rows.first).to_contain_text("order-189")
    page.get_by_role("button", name="Previous page").click()
    expect(rows.first).to_contain_text("order-239")
    expect(page.locator("tr.gap")).to_have_count(0)
    assert "order-239" in web_console.run_command(page.locator(".command code").inner_text())

    page.get_by_label("Start at").select_option("oldest")
    page.get_by_label("Search for").fill("김철수")
    page.keyboard.press("Enter")
    expect(page.locator(".list-status [role=status]")).to_have_text("Stopped")
    expect(page.get_by_label("Search for")).to_be_focused()
    expect(rows).to_have_count(50)
    expect(rows.first).to_contain_text("김철수")
    page.get_by_role("button", name="Continue").click()
    expect(page.locator(".list-status")).to_contain_text("Finished80 matches · 240 of 240 offsets")
    assert len(web_console.run_command(page.locator(".command code").inner_text()).splitlines()) == 80

    page.get_by_label("Search by").select_option("field")
    page.get_by_label("Field", exact=True).fill("order")
    page.get_by_label("Comparison").select_option("greater")
    page.get_by_label("Search for").fill("234")
    page.keyboard.press("Enter")
    expect(rows).to_have_count(5)
    assert len(web_console.run_command(page.locator(".command code").inner_text()).splitlines()) == 5
    browser.screenshots(page, "records-search", lambda _: expect(rows).to_have_count(5))


def test_a_search_can_be_stopped_and_continued(healthy, page):
    healthy.create_topic("stopped", 1)
    produce(healthy, "stopped", [{"value": "needle"}])
    held = []
    page.route("**/records/search", lambda route: held.append(route))
    rows = open_records(page, healthy, "topic=stopped&q=needle")
    page.get_by_role("button", name="Stop").click()
    expect(page.locator(".list-status [role=status]")).to_have_text("Stopped")
    page.unroute_all(behavior="ignoreErrors")
    expect(rows).to_have_count(0)
    page.get_by_role("button", name="Continue").click()
    expect(page.locator(".list-status [role=status]")).to_have_text("Finished")
    expect(rows).to_have_count(1)


def test_a_record_is_shown_exactly(healthy, page):
    healthy.create_topic("payments", 1)
    value = ('{"id":9007199254740993,"price":1.10,"name":"\\ud55c\\uae00","note":' + json.dumps(HTML)
             + ',"tags":[ ],"a":[{"b":null}]}')
    headers = [(HTML, HTML), ("trace", "a"), ("trace", None), ("kafka_dlt-original-offset", struct.pack(">q", 42)),
               ("springDeserializerExceptionValue", b"\xac\xed\x00\x05")]
    large = b"0123456789" * 30_000
    produce(healthy, "payments", [{"key": HTML, "value": value, "headers": headers}, {"key": "", "value": None},
                                  {"value": b"\x00\xff\x10"}, {"value": large}])
    producer = transactional_producer(healthy, "payer")
    for end in producer.commit_transaction, producer.abort_transaction, lambda: None:
        producer.begin_transaction()
        producer.produce("payments", order(1))
        producer.flush()
        end()

    rows = open_records(page, healthy, "topic=payments&partition=0&offset=0")
    shown = page.get_by_role("group", name="Value", exact=True)
    expect(shown).to_contain_text('"id": 9007199254740993, "price": 1.10, "name": "한글"')
    assert json.loads(shown.inner_text()) == json.loads(value)
    expect(page.locator(".record-headers dt")).to_have_text([name for name, _ in headers])
    expect(page.locator(".record-headers dd")).to_have_text(
        [HTML, "a", "null", "42 00 00 00 00 00 00 00 2a", "ac ed 00 05"])
    expect(page.locator("main img, main script")).to_have_count(0)
    expect(rows.locator(".badge")).to_have_text(["committed", "commit marker", "aborted", "abort marker", "open"])
    expect(rows.nth(1).locator(".bytes-absent")).to_have_text(["empty", "null"])
    expect(rows.nth(2)).to_contain_text("00 ff 10")
    browser.screenshots(page, "records", lambda _: expect(page.locator(".record")).to_be_visible())

    page.get_by_role("group", name="Format of Value").get_by_role("button", name="Hex").click()
    expect(shown).to_contain_text("0000 7b 22 69 64")
    page.get_by_role("button", name="Record 0 of").click()
    page.get_by_role("button", name="Record 3 of").press("Enter")
    expect(shown).to_have_text("0123456789" * 10_000)
    with page.expect_download() as download:
        page.get_by_role("button", name="Download Value").click()
    assert download.value.path().read_bytes() == large
    producer.abort_transaction()


def test_compaction_gaps_are_shown(healthy, api, page):
    healthy.create_topic("gaps", 1)
    produce(healthy, "gaps", [{"value": str(i)} for i in range(5)])
    # test_console_records.py tests the API with real compaction.
    response = api.post("/topics/gaps/records/page")
    del response["records"][1:3]
    page.route("**/records/page", lambda route: route.fulfill(json=response))
    open_records(page, healthy, "topic=gaps")
    expect(page.locator("tr.gap")).to_have_text(["2 offsets of partition 0 removed by compaction"])


def test_produce_and_tail(healthy, api, page):
    healthy.create_topic("live", 7)
    rows = open_records(page, healthy, "topic=live&tail=true")
    expect(page.get_by_text("Waiting for records")).to_be_visible()
    page.get_by_role("button", name="Produce").click()
    dialog = page.get_by_role("dialog")
    dialog.get_by_label("Partitioning").select_option("librdkafka")
    dialog.get_by_label("Key", exact=True).fill("anna")
    dialog.get_by_label("Value", exact=True).fill("it's\n한글")
    dialog.get_by_role("button", name="Add a header").click()
    page.keyboard.type("raw")
    dialog.get_by_label("Encoding of Header value").select_option("hex")
    dialog.get_by_label("Header value", exact=True).fill("ff 00")
    expect(dialog.get_by_role("button", name="Produce")).to_be_enabled()
    web_console.run_command(browser.shown_command(page))
    dialog.get_by_role("button", name="Produce").click()
    expect(rows).to_have_count(2)
    by_page, by_command = stored(api, "live")
    _, (_, value, headers) = by_page
    assert by_page == by_command and value["text"] == "it's\n한글" and headers[0]["value"]["base64"] == "/wA="

    page.get_by_role("button", name="Pause").click()
    produce(healthy, "live", [{"value": f"burst {i}", "partition": 0} for i in range(60)])
    expect(rows).to_have_count(2)
    page.get_by_role("button", name="Resume").click()
    expect(rows.first).to_contain_text("burst 59")
    expect(page.get_by_text("10 offsets were skipped")).to_be_visible()


def test_a_record_whose_response_is_lost_is_written_once(healthy, api, page):
    healthy.create_topic("lost", 3)
    produce(healthy, "lost", [{"value": b"a\r\nb", "partition": 0, "headers": [("source", "shop"), ("empty", None)]}])

    def open_dialog(_):
        page.locator(".detail .button:not(.icon-only)").click()

    def lose_response(route):
        route.fetch()
        route.abort()

    # Chromium may miss a request if the first route is added after the page has loaded.
    page.route("**/topics/lost/records", lose_response, times=1)
    open_records(page, healthy, "topic=lost&partition=0&offset=0")
    browser.screenshots(page, "records-produce", open_dialog)
    send = page.get_by_role("dialog").get_by_role("button", name="Produce")
    send.click()
    expect(page.get_by_text("The record may have been written.")).to_be_visible()
    assert len(stored(api, "lost")) == 2
    send.click()
    expect(page.get_by_text("Produced to partition")).to_be_visible()
    (_, copy), (_, original) = stored(api, "lost")
    assert copy == original


def test_a_user_who_may_not_read(make_cluster, page):
    cluster = make_cluster(1)
    security = web_console.enable_secured(cluster)
    web_console.start(cluster).create_topic("secret", 1)
    web_console.Api(cluster[1], "admin").post("/topics/secret/records", {"value": {"text": "hidden"}})
    api = web_console.Api(cluster[1], "alice")
    one = "/topics/secret/partitions/0/records/0"

    def statuses():
        errors = [api.error("POST", f"/topics/secret/records{route}", {"query": "h"})
                  for route in ("", "/page", "/tail", "/search")]
        errors += [api.error("GET", one), api.error("GET", f"{one}/bytes", part="value")]
        return {error.status for error in errors}

    assert statuses() == {403}
    security.add_acl("alice", "Describe", "topic", "secret")
    eventually(lambda: api.get("/topics")["topics"])
    assert statuses() == {403}
    rows = open_records(page, cluster, "topic=secret")
    browser.log_in(page, "alice")
    expect(page.get_by_role("alert")).to_contain_text("TOPIC_AUTHORIZATION_FAILED")
    security.add_acl("alice", "Read", "topic", "secret")
    eventually(lambda: api.raw("GET", f"/console/api/v1{one}")[0] == 200)
    page.get_by_role("button", name="Show").click()
    expect(rows).to_contain_text(["hidden"])
    assert api.error("POST", "/topics/secret/records").status == 403


def test_read_only_mode_does_not_offer_to_produce(make_cluster, page):
    cluster = web_console.start(web_console.enable(make_cluster(1), "read-only"))
    cluster.create_topic("kept", 1)
    produce(cluster, "kept", [{"value": "a"}])
    open_records(page, cluster, "topic=kept&partition=0&offset=0")
    expect(page.locator(".record")).to_be_visible()
    expect(page.get_by_role("button", name="produce")).to_have_count(0)
    assert web_console.Api(cluster[1]).error("POST", "/topics/kept/records").status == 403
