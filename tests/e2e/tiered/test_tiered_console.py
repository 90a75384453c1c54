"""What the console and `garam` show of a tiered topic, also while its object store is slow or fails."""
import concurrent.futures
import json
import re
import time

import pytest
from playwright.sync_api import expect

from support import garam_lines, tiering
from support.cluster import eventually
from support.console import browser, web_console
from support.console.letters_support import found_topics, spring_headers
from support.console.records_support import produce
from support.object_stores import MockS3

pytestmark = pytest.mark.garam_only

TOPIC = "history"
RECORDS = 55  # Five sealed segments, and half of one.
UPLOADED = 50
TIME = int(time.time()) * 1000 - 60_000


@pytest.fixture
def store():
    with MockS3() as server:
        yield server


@pytest.fixture
def cluster(make_cluster, store):
    """One broker. Partition 0 of TOPIC has all three parts, and none of its blocks has been downloaded."""
    made = web_console.start(web_console.enable(make_cluster(1, store.settings() | tiering.PROMPT)))
    made.create_topic("plain", 1)
    made.create_topic(TOPIC, 2, configs=tiering.TIERED)
    tiering.write(made, TOPIC, range(RECORDS), timestamp_of=lambda number: TIME + number)
    tiering.await_local_start(made, TOPIC, 30)
    eventually(lambda: tiering.offset_of(made, TOPIC, tiering.EARLIEST_PENDING) == UPLOADED, what="the last upload")
    return made


@pytest.fixture
def api(cluster):
    return web_console.Api(cluster[1])


def garam(cluster, words, code=0):
    return garam_lines.run(words, cluster.bootstrap(), code)


def read_page(api, **request):
    return api.post(f"/topics/{TOPIC}/records/page", {"partition": 0, "limit": 200, **request})


def offsets_in(response):
    return [int(record["offset"]) for record in response["records"]]


def follow(api, route, **request):
    """The offsets in all responses of a page or a search."""
    offsets = []

    def has_ended():
        step = api.post(f"/topics/{TOPIC}/records/{route}", {"partition": 0, **request})
        offsets.extend(offsets_in(step))
        request["cursor"] = step["cursor"]
        return step["cursor"] is None

    eventually(has_ended, 90, "the last step")
    return offsets


def test_the_api_and_the_command_show_the_parts(cluster, api):
    tiering.write(cluster, TOPIC, range(2), partition=1)
    detail = api.get(f"/topics/{TOPIC}")
    assert [each["tiers"] for each in detail["partitions"]] == [{"local_start": "30", "uploaded_end": "50"},
                                                                {"local_start": "0", "uploaded_end": "0"}]
    assert int(detail["partitions"][0]["bytes"]) < 26 * tiering.RECORD_BYTES
    assert {each["name"]: each["is_tiered"] for each in api.get("/topics")["topics"]} == {TOPIC: True, "plain": False}
    assert "tiers" not in api.get("/topics/plain")["partitions"][0]

    described = json.loads(garam(cluster, f"topic describe {TOPIC} --json").stdout)["partitions"]
    assert [(each["remote_only"], each["both"], each["local_only"]) for each in described] == [(30, 20, 5), (0, 0, 2)]
    heading, first, _ = garam(cluster, f"topic describe {TOPIC}").stdout.strip().splitlines()[-3:]
    assert heading.split()[-4:] == ["END-OFFSET", "REMOTE-ONLY", "BOTH", "LOCAL-ONLY"]
    assert first.split()[-4:] == ["55", "30", "20", "5"]
    assert "remote" not in garam(cluster, "topic describe plain --json").stdout
    assert garam(cluster, "topic describe plain").stdout.splitlines()[1].endswith("END-OFFSET")


def test_the_parts_of_an_offline_partition_are_unknown(make_cluster, store):
    three = web_console.start(web_console.enable(make_cluster(3, store.settings())))
    three.create_topic(TOPIC, 3, 1, tiering.TIERED)
    offline = three.replicas(TOPIC).index([3])
    three[3].kill()
    eventually(lambda: all(three.leaders(TOPIC, node)[offline] < 0 for node in (1, 2)), what="no leader")
    unknown = [number == offline for number in range(3)]
    shown = web_console.Api(three[1]).get(f"/topics/{TOPIC}")["partitions"]
    assert [each["tiers"] is None for each in shown] == unknown
    described = json.loads(garam(three, f"topic describe {TOPIC} --json").stdout)["partitions"]
    assert [each["remote_only"] is None for each in described] == unknown


def test_pages_and_searches_include_the_remote_records(api):
    assert follow(api, "page", start="newest") == list(reversed(range(RECORDS)))
    assert follow(api, "page", start="oldest") == list(range(RECORDS))
    assert follow(api, "search", start="oldest", query="7:") == [7, 17, 27, 37, 47]
    assert eventually(lambda: offsets_in(read_page(api, start="time", timestamp=str(TIME + 13))))[0] == 13


def test_a_download_that_outlasts_a_request_is_reported_and_continued(api, store):
    store.hang()
    waiting = read_page(api, start="oldest")
    assert not waiting["records"] and waiting["offsets_left"] == str(RECORDS)
    assert [each["partitions"] for each in waiting["failures"]] == [[0]]
    assert read_page(api, start="time", timestamp=str(TIME + 13))["failures"]
    assert api.error("GET", f"/topics/{TOPIC}/partitions/0/records/3").status == 503
    store.resume()
    assert follow(api, "page", cursor=waiting["cursor"]) == list(range(RECORDS))


def test_an_outage_is_an_error_and_not_the_end_of_the_records(cluster, api, store):
    store.stop()

    def names_the_store(**request):
        """On a slow machine, a request can also time out."""
        failed = read_page(api, **request)
        (error,) = [each["error"] for each in failed["failures"]]
        assert not failed["records"]
        return error["code"] == "KAFKA_STORAGE_ERROR" and "object store" in error["message"]

    eventually(lambda: names_the_store(start="oldest"))
    eventually(lambda: names_the_store(start="time", timestamp=str(TIME + 13)))
    assert not garam(cluster, f"consume {TOPIC} --end --from 2001-01-01T00:00Z", code=1).stdout
    assert offsets_in(read_page(api, limit=3)) == [54, 53, 52]
    assert api.get(f"/topics/{TOPIC}")["partitions"][0]["tiers"]["local_start"] == "30"


def test_a_dead_letter_topic_is_found_during_an_outage(cluster, api, store):
    cluster.create_topic("failed", 1, configs=tiering.TIERED)
    produce(cluster, "failed", [{"value": tiering.value_of(number), "headers": spring_headers("plain", 0, number)}
                                for number in range(35)], {"batch.num.messages": 1})
    tiering.await_local_start(cluster, "failed", 1)
    store.stop()
    assert found_topics(api)["failed"]["source"] == "plain"


def test_consume_waits_for_the_store_instead_of_ending(cluster, store):
    store.failures["GET"] = (503, "SlowDown")
    before = store.requests["GET"]
    with concurrent.futures.ThreadPoolExecutor() as pool:
        consumed = pool.submit(garam, cluster, f"consume {TOPIC} --end")
        eventually(lambda: store.requests["GET"] >= before + 3 or consumed.done(), 60, "three downloads fail")
        store.failures.clear()
        lines = consumed.result().stdout.splitlines()
    assert [int(line.partition(":")[0]) for line in lines] == list(range(RECORDS))


def test_the_page_draws_the_parts(cluster, page):
    tiering.write(cluster, TOPIC, range(2), partition=1)
    page.goto(web_console.page_url(cluster[1], "#/topics"))
    expect(page.get_by_role("row", name=TOPIC)).to_contain_text(re.compile("Tiered.*MiB local"))
    browser.screenshots(page, "tiered-topics")
    page.get_by_role("link", name=TOPIC, exact=True).click()
    first, second = (page.locator("li.partition").nth(number) for number in range(2))
    expect(first.locator(".parts .commit")).to_have_text(
        ["Remote only0–29", "Remote and local30–49", "Local only50–54"])
    expect(second.locator(".parts .commit")).to_have_text(["Local only0–1"])
    widths = [part.bounding_box()["width"] for part in first.locator(".strip .tier").all()]
    assert [round(RECORDS * width / sum(widths)) for width in widths] == [30, 20, 5]
    expect(page.locator(".stats")).to_contain_text("Local size")
    browser.screenshots(page, "tiered-topic")

    def hide_parts(route):
        detail = route.fetch().json()
        detail["partitions"][0]["tiers"] = None
        route.fulfill(json=detail)

    page.route(re.compile(f"/api/v1/topics/{TOPIC}(\\?|$)"), hide_parts)
    expect(first).to_contain_text("The remote and local parts are unknown.")
    expect(first.locator(".tier")).to_have_count(0)


def test_a_search_from_a_remote_time_waits_for_a_slow_store_and_admits_an_outage(cluster, store, page):
    link = web_console.page_url(cluster[1], f"#/records?topic={TOPIC}&partition=0&time={TIME + 13}&q=7:")
    status = page.locator(".list-status")
    store.stop()
    page.goto(link)
    expect(status).to_contain_text(re.compile("^Incomplete.*object store"))
    expect(page.get_by_text("No record matches")).to_have_count(0)
    browser.screenshots(page, "tiered-search", lambda _: expect(status.locator(".notice")).to_be_visible())
    store.start().hang()
    with page.expect_response(re.compile("/records/search")) as timed_out:
        page.reload()
    assert timed_out.value.json()["failures"][0]["error"]["code"] == "REQUEST_TIMED_OUT"
    store.resume()
    expect(status).to_contain_text("Finished4 matches")
