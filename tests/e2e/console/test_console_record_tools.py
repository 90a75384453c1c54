"""The records page's field paths, filtered live tail, exports and editor."""
import csv
import io
import json

import pytest
from playwright.sync_api import expect

from support.console import browser, web_console
from support.console.letters_support import create_pair, stored, text_headers, values
from support.console.records_support import produce, transactional_producer


@pytest.fixture(scope="module")
def broker_settings():
    return {"transaction.state.log.num.partitions": 1}


def open_records(page, cluster, query):
    page.goto(web_console.page_url(cluster[1], f"#/records?{query}"))
    return page.locator("tr.summary")


def exported(page, file_format):
    page.get_by_role("button", name="Export").click()
    page.get_by_label("File format").select_option(file_format)
    with page.expect_download() as download:
        page.get_by_role("dialog").get_by_role("button", name="Export").click()
    expect(page.get_by_role("dialog")).to_have_count(0)
    return download.value.path()


def test_a_tail_returns_only_new_matches(healthy, api):
    healthy.create_topic("watched", 2)

    def add(*numbers):
        produce(healthy, "watched", [{"value": json.dumps({"items": [{"qty": number}]}), "partition": number % 2}
                                     for number in numbers])

    def tail(**more):
        step = api.post("/topics/watched/records/search-tail",
                        {"kind": "field", "field": "items[0].qty", "comparison": "greater", "query": "500", **more})
        assert step["offsets_left"] == "0"
        return sorted(json.loads(each["value"]["text"])["items"][0]["qty"] for each in step["records"]), step["cursor"]

    add(1, 501)
    found, cursor = tail()
    assert found == [501]
    add(502, 503, *range(300))
    found, cursor = tail(cursor=cursor)
    assert found == [502, 503]
    assert tail(cursor=cursor)[0] == []


def test_field_paths_and_their_commands(healthy, page):
    healthy.create_topic("paths", 1)
    produce(healthy, "paths", [{"value": json.dumps(each)} for each in (
        {"customer": {"id": 7}}, {"items": [{"qty": 7}]}, {"items": [{"qty": 1}, {"qty": 7}]}, {"a.b": 7},
        {"a": {"b": 7}})])
    rows = open_records(page, healthy, "topic=paths&kind=field&q=7")

    def search(path):
        page.get_by_label("Field", exact=True).fill(path)
        page.keyboard.press("Enter")

    for path, offsets in (("$.customer.id", [0]), ("items[0].qty", [1]), ("items[*].qty", [1, 2]), ('$["a.b"]', [3]),
                          ("a.b", [3, 4]), ("items.0.qty", [1]), ("$.items.1.qty", [2])):
        search(path)
        expect(rows.locator(".toggle")).to_have_text([str(each) for each in reversed(offsets)])
        lines = web_console.run_command(page.locator(".command code").inner_text()).splitlines()
        assert [json.loads(line)["offset"] for line in lines] == offsets, path
    search("items[x]")
    expect(page.get_by_role("alert")).to_contain_text("The field path is invalid: expected an index")


def test_the_live_tail_keeps_the_filter(healthy, page):
    healthy.create_topic("tailed", 1)
    produce(healthy, "tailed", [{"value": "red 1"}, {"value": "blue 1"}])
    rows = open_records(page, healthy, "topic=tailed&q=red")
    page.get_by_role("link", name="Live tail").click()
    expect(page.get_by_text("Shows the newest 200 matches.")).to_be_visible()
    produce(healthy, "tailed", [{"value": "blue 2"}, {"value": "red 2"}])
    expect(rows.locator(".value")).to_have_text(["red 2", "red 1"])
    page.get_by_label("Search for").fill("blue")
    page.keyboard.press("Enter")
    expect(rows.locator(".value")).to_have_text(["blue 2", "blue 1"])
    browser.screenshots(page, "records-tail", lambda _: expect(rows).to_have_count(2))
    page.get_by_role("link", name="End live tail").click()
    expect(page.locator(".list-status")).to_contain_text("Finished2 matches")


def test_exported_json_lines_are_produced_with_the_same_bytes(healthy, page, tmp_path):
    for topic in "source", "copy":
        healthy.create_topic(topic, 1, configs={"max.message.bytes": "3000000"})
    produce(healthy, "source", [
        {"key": b"\xff\x00", "value": '{"id": 9007199254740993, "price": 1.10, "name": "\\ubc15"}',
         "headers": [("a", b"\xfe"), ("a", None), ("long", "h" * 5000)]},
        {"key": "", "value": None}, {"value": "\ufeff박\r\n\x00\x7f\u2028"}, {"value": '{"base64": "AA=="}'},
        {"value": "가" * 3000}, {"value": bytes(range(256)) * 5000}], {"message.max.bytes": 3_000_000})
    expected = [(each.key(), each.value(), each.headers()) for each in stored(healthy, "source")]
    producer = transactional_producer(healthy, "exporter")
    producer.begin_transaction()
    producer.produce("source", "aborted")
    producer.flush()
    producer.abort_transaction()

    expect(open_records(page, healthy, "topic=source")).to_have_count(8)
    (tmp_path / "large").write_text("max.request.size=3000000")
    web_console.run_command(f"garam produce copy --from-json --file {exported(page, 'jsonl')} "
                            f"--command-config {tmp_path}/large --brokers {healthy.bootstrap()}")
    assert [(each.key(), each.value(), each.headers()) for each in stored(healthy, "copy")] == expected

    def open_dialog(_):
        expect(page.locator("tr.summary")).to_have_count(8)
        page.locator(".page-header button").first.click()
        expect(page.locator("dialog code")).to_be_visible()

    browser.screenshots(page, "records-export", open_dialog)


def test_no_exported_cell_is_a_formula(healthy, page):
    healthy.create_topic("cells", 1)
    cells = {"=1+1": "'=1+1", "+1": "'+1", "-1": "'-1", "@A1": "'@A1", "  =1": "'  =1", "\tx": "'\tx", "＝1": "'＝1",
             "a;=1": "a;'=1", "a\n=1": "a\n'=1", 'a-b, "박"': 'a-b, "박"', b"\xfb\xff": "base64:+/8=",
             "\0=1": "base64:AD0x", "\0박": "base64:AOuwlQ=="}
    produce(healthy, "cells", [{"key": text, "value": text} for text in cells])
    expect(open_records(page, healthy, "topic=cells")).to_have_count(len(cells))
    rows = list(csv.DictReader(io.StringIO(exported(page, "csv").read_bytes().decode("utf-8-sig"), newline="")))
    assert [(row["key"], row["value"]) for row in rows] == [(cell, cell) for cell in cells.values()]


def test_the_editor_changes_only_what_the_user_changes(healthy, page):
    healthy.create_topic("edited", 1)
    original = '{"id": 9007199254740993, "price": 1.10, "name": "\\ubc15", "tags": [ ], "qty": -1}\r\n'
    produce(healthy, "edited", [{"value": original}])
    open_records(page, healthy, "topic=edited&partition=0&offset=0")
    dialog = page.get_by_role("dialog")
    value, send = dialog.get_by_label("Value", exact=True), dialog.get_by_role("button", name="Produce")

    def produced(edit):
        page.get_by_role("button", name="Edit and produce").click()
        edit()
        send.click()
        expect(dialog).to_have_count(0)
        return stored(healthy, "edited")[-1].value().decode()

    def switch_encodings():
        expect(value).to_have_value(
            '{\n  "id": 9007199254740993,\n  "price": 1.10,\n  "name": "박",\n  "tags": [],\n  "qty": -1\n}')
        for encoding in "hex", "text", "json":
            dialog.get_by_label("Encoding of Value").select_option(encoding)

    def replace(old, new):
        return lambda: value.fill(value.input_value().replace(old, new))

    def break_and_format():
        value.fill('{"a":1.0,')
        expect(dialog.locator(".editor .danger")).to_contain_text("This is not valid JSON")
        expect(send).to_be_disabled()
        dialog.get_by_label("Encoding of Value").select_option("text")
        expect(dialog).to_contain_text("The text is sent as it is")
        value.fill('{"a":1.0,"b":"\\uae40"}')
        dialog.get_by_role("button", name="Format JSON").click()

    assert produced(switch_encodings) == original
    assert produced(replace("-1", "2")) == original.replace("-1", "2")
    assert produced(replace('"price"', '"new": [1, 2],\n"price"')) \
        == original.replace('"price"', '"new": [1, 2], "price"')
    assert produced(break_and_format) == '{\n  "a": 1.0,\n  "b": "김"\n}'
    assert len(values(healthy, "edited")) == 5


def test_the_editor_hides_and_loses_nothing(healthy, page):
    healthy.create_topic("careful", 1)
    produce(healthy, "careful", [{"key": b"a\r\n\xff", "value": '["\\ubc15\\u200b\\u202e\\u00a0", 1]'}])
    open_records(page, healthy, "topic=careful&partition=0&offset=0")
    page.get_by_role("button", name="Edit and produce").click()
    dialog = page.get_by_role("dialog")
    value = dialog.get_by_label("Value", exact=True)
    value.fill(value.input_value().replace(" 1", " 2"))
    for encoding in "null", "json":
        dialog.get_by_label("Encoding of Value").select_option(encoding)
    expect(value).to_have_value('[\n  "박\\u200b\\u202e\\u00a0",\n  2\n]')
    for encoding in "null", "hex", "text":
        expect(dialog).not_to_contain_text("Hex keeps them")
        dialog.get_by_label("Encoding of Key").select_option(encoding)
    expect(dialog).to_contain_text("Hex keeps them")
    dialog.get_by_role("button", name="Produce").click()
    expect(dialog).to_have_count(0)
    before, after = stored(healthy, "careful")
    assert (after.key(), after.value()) == (before.key(), before.value().replace(b" 1", b" 2"))


def test_the_header_names_of_a_dead_letter_fit_on_one_line(healthy, page):
    create_pair(healthy, "named")
    produce(healthy, "dlq.named", [{"headers": text_headers("__dlq.errors.", "named", 0, **{"delivery.count": 4})}])
    page.goto(web_console.page_url(healthy[1], "#/dead_letters?topic=dlq.named&letter=0:0"))
    names = page.locator(".record-headers dt")
    expect(names).to_have_count(4)
    assert len({name.bounding_box()["height"] for name in names.all()}) == 1
