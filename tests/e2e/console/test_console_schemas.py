"""The console with a schema registry."""
import base64
import concurrent.futures
import json
import ssl
import struct
import uuid

import pytest
from playwright.sync_api import expect

from support import schema_registry, secure
from support.cluster import Cluster, eventually, refusal
from support.console import browser, web_console
from support.console.letters_support import create_pair, share_letter, spring_headers, stored
from support.console.records_support import produce
from support.console.web_console import Api, page_url
from support.schema_registry import avro_string, varint

LOGIN = "console:registry-password"
BIG = 2**53 + 1
ORDER = {"type": "record", "name": "Order", "namespace": "shop", "fields": [
    {"name": "id", "type": "long"}, {"name": "name", "type": "string"}, {"name": "qty", "type": "int"}]}


def order(qty, name="박"):
    return varint(BIG) + avro_string(name) + varint(qty)


def settings_for(registry):
    return {"garam.console.schema.registry.url": registry.url, "garam.console.basic.auth.user.info": LOGIN}


@pytest.fixture(scope="module")
def registry():
    with schema_registry.Registry("Basic " + base64.b64encode(LOGIN.encode()).decode()) as made:
        yield made


@pytest.fixture(scope="module")
def schema(registry):
    return registry.register("orders-value", ORDER)


@pytest.fixture(scope="module")
def shared(tmp_path_factory, registry):
    """Broker 3 has no registry."""
    made = web_console.enable(Cluster(tmp_path_factory.mktemp("schemas")))
    for node in 1, 2:
        made[node].settings |= settings_for(registry)
    try:
        yield web_console.start(made)
    finally:
        made.close()


def records_of(api, topic, **request):
    return api.post(f"/topics/{topic}/records/page", {"start": "oldest", **request})["records"]


def search(api, topic, **request):
    """The offsets of the matches, and the number of records that were not decoded."""
    offsets, undecoded, cursor = [], 0, {}
    while cursor is not None:
        step = api.post(f"/topics/{topic}/records/search", request | cursor)
        offsets += [int(each["offset"]) for each in step["records"]]
        undecoded += step["undecoded_records"]
        cursor = step["cursor"] and {"cursor": step["cursor"]}
    return sorted(offsets), undecoded


def bytes_of(encoded):
    return base64.b64decode(encoded["bytes"]["base64"])


def test_records_are_decoded_or_have_a_reason(healthy, api, schema):
    healthy.create_topic("mixed", 1)
    produce(healthy, "mixed", [
        {"value": schema.framed(order(1))}, {"value": order(2), "headers": [("__value_schema_id", schema.header())]},
        {"value": schema.framed(b"\x80")}, {"value": b"\0\0\0\3\0unknown"}, {"value": "plain"}])
    framed, by_header, broken, unknown, plain = (each.get("decoded_value") for each in records_of(api, "mixed"))
    assert json.loads(framed.pop("json")["text"]) == {"id": BIG, "name": "박", "qty": 1}
    assert framed == {"format": "avro", "schema_id": schema.id, "schema_name": "shop.Order"}
    assert by_header["schema_guid"] == str(schema.guid) and json.loads(by_header["json"]["text"])["qty"] == 2
    assert broken["reason"] and unknown["schema_id"] == 768 and not unknown["is_temporary"] and plain is None
    assert not any("decoded_value" in each for each in records_of(api, "mixed", value_format="bytes"))

    without = records_of(Api(healthy[3]), "mixed")[0]["decoded_value"]
    assert without["schema_id"] == schema.id and "none is configured" in without["reason"]
    assert search(api, "mixed", kind="field", field="$.id", query=str(BIG)) == ([0, 1], 2)
    assert search(Api(healthy[3]), "mixed", kind="field", field="$.id", query=str(BIG)) == ([], 4)


def test_a_search_counts_each_undecoded_record_once(healthy, api, schema):
    healthy.create_topic("counted", 1)
    produce(healthy, "counted", [{"value": schema.framed(order(number) if number % 2 else b"")}
                                 for number in range(400)])
    for start in "oldest", "newest":
        assert search(api, "counted", kind="field", field="qty", comparison="less", query="100", start=start, limit=7) \
            == (list(range(1, 100, 2)), 200)
    tail = api.post("/topics/counted/records/search-tail", {"kind": "field", "field": "qty", "query": "7"})
    assert [each["offset"] for each in tail["records"]] == ["7"] and tail["undecoded_records"] == 200


def test_a_search_counts_the_letters_whose_fields_it_cannot_see(healthy, api, schema):
    healthy.create_topic("dlq.unseen", 1)
    produce(healthy, "dlq.unseen", [share_letter("unseen", 0), share_letter("unseen", 1, value=order(1)),
                                    share_letter("unseen", 2, value=schema.framed(order(1))),
                                    {"key": "deleted", "headers": [("a", "b")]}, {"key": b"\xff", "value": "{}"}])
    step = api.post("/topics/dlq.unseen/records/search-tail", {"kind": "field", "field": "qty", "query": "1"})
    assert [each["offset"] for each in step["records"]] == ["2"] and "retry_cursor" not in step
    assert (step["unexamined_records"], step["undecoded_records"]) == (1, 1)


def test_a_match_in_the_key_has_its_decoded_value(healthy, api, schema):
    healthy.create_topic("parts", 1)
    produce(healthy, "parts", [{"key": schema.framed(order(1)), "value": schema.framed(order(2))}])
    step = api.post("/topics/parts/records/search-tail", {"kind": "field", "field": "qty", "query": "1", "in": "key"})
    [record] = step["records"]
    assert [json.loads(record[f"decoded_{part}"]["json"]["text"])["qty"] for part in ("key", "value")] == [1, 2]


def test_numeric_keys_leave_the_look_ups_for_values(healthy, api, registry, schema):
    """Each key looks like another schema ID, and the only match has a schema that no earlier record has."""
    newer = registry.register("keyed-value", ORDER | {"doc": "newer"})
    healthy.create_topic("keyed", 1)
    produce(healthy, "keyed", [{"key": struct.pack(">q", (1000 + number) << 24),
                                "value": (newer if number == 45 else schema).framed(order(number))}
                               for number in range(50)])
    assert search(api, "keyed", kind="field", field="qty", query="45", start="oldest")[0] == [45]


def test_numbers_and_uuids(healthy, api):
    healthy.create_topic("numbers", 1)
    key = uuid.uuid4()
    produce(healthy, "numbers", [{"key": struct.pack(">q", -BIG), "value": struct.pack(">d", 1.5)}])
    [record] = records_of(api, "numbers", key_format="long", value_format="double")
    assert [record[f"decoded_{part}"]["json"]["text"] for part in ("key", "value")] == [str(-BIG), "1.5"]
    assert search(api, "numbers", kind="field", field="$", query="1.5", value_format="double") == ([0], 0)
    assert "reason" in records_of(api, "numbers", key_format="int")[0]["decoded_key"]
    assert api.error("POST", "/topics/numbers/records/page", {"key_format": "java"}).status == 400
    encoded = api.post("/topics/numbers/records/encode", {"format": "uuid", "json": str(key)})
    assert bytes_of(encoded) == str(key).encode()


def test_encoding_and_correcting(healthy, api, registry, schema):
    healthy.create_topic("encoded", 1)
    text = json.dumps({"id": BIG, "name": "박", "qty": 3})
    assert "orders-value" in api.get("/topics/encoded/subjects")["subjects"]
    encoded = api.post("/topics/encoded/records/encode", {"subject": "orders-value", "json": text})
    assert bytes_of(encoded) == schema.framed(order(3)) and encoded["schema_id"] == schema.id
    assert api.error("POST", "/topics/encoded/records/encode", {"subject": "orders-value", "json": "{}"}).status == 400
    assert api.error("POST", "/topics/encoded/records/encode", {"subject": "none", "json": text}).status == 404
    assert api.error("POST", "/topics/encoded/records/encode", {"subject": "s" * 1025, "json": text}).status == 400
    assert Api(healthy[3]).error("GET", "/topics/encoded/subjects").status == 409

    produce(healthy, "encoded", [{"value": schema.framed(order(-1))}])
    path = "/topics/encoded/partitions/0/records/0/correct"
    assert bytes_of(api.post(path, {"part": "value", "json": text})) == schema.framed(order(3))
    assert api.error("POST", path, {"part": "key", "json": text}).status == 409
    assert len(stored(healthy, "encoded")) == 1
    assert {method for method, _ in registry.requests} == {"GET"}


@pytest.mark.parametrize(("kind", "text", "before", "after", "is_validated"), [
    # Field 9 is not in the schema.
    ("PROTOBUF", 'syntax = "proto3"; message Item { int32 qty = 1; }', b"\0\x08\1\x48\7", b"\0\x08\2\x48\7", True),
    ("JSON", {"type": "object"}, b'{"qty":1}', b'{"qty":2}', False)], ids=["protobuf", "json"])
def test_other_formats_are_found_and_corrected(healthy, api, registry, kind, text, before, after, is_validated):
    item = registry.register(f"{kind}-value", text, kind)
    healthy.create_topic(kind, 1)
    produce(healthy, kind, [{"value": item.framed(before)}])
    assert search(api, kind, kind="field", field="qty", query="1") == ([0], 0)
    edited = records_of(api, kind)[0]["decoded_value"]["json"]["text"].replace("1", "2", 1)
    corrected = api.post(f"/topics/{kind}/partitions/0/records/0/correct", {"part": "value", "json": edited})
    assert (bytes_of(corrected), corrected["is_validated"]) == (item.framed(after), is_validated)


def test_a_registry_with_certificates_and_a_token(make_cluster, tmp_path):
    authority = secure.Authority(tmp_path / "authority")
    context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=authority.certificate)
    context.verify_mode = ssl.CERT_REQUIRED
    context.load_cert_chain(authority.issue("registry", names=[f"IP:{schema_registry.HOST}"]).pem)
    with schema_registry.Registry("Bearer token", context) as secured:
        secured.register("secured-value", ORDER)
        settings = {"schema.registry.url": secured.url, "bearer.auth.token": "token"}
        for store, path in ("truststore", authority.certificate), ("keystore", authority.issue("console").pem):
            settings |= {f"schema.registry.ssl.{store}.location": path, f"schema.registry.ssl.{store}.type": "PEM"}
        cluster = make_cluster(1, {f"garam.console.{key}": str(value) for key, value in settings.items()})
        web_console.start(web_console.enable(cluster)).create_topic("secured", 1)
        assert Api(cluster[1]).get("/topics/secured/subjects")["subjects"] == ["secured-value"]


def test_the_registry_needs_write_on_a_topic_and_its_password_stays_secret(make_cluster, registry, schema):
    cluster = make_cluster(1, settings_for(registry))
    security = web_console.enable_secured(cluster)
    web_console.start(cluster).create_topic("orders", 1)
    alice = Api(cluster[1], "alice")
    security.add_acl("alice", "Read", "topic", "orders")
    eventually(lambda: alice.get("/topics")["topics"])
    assert alice.error("GET", "/topics/orders/subjects").status == 403
    assert alice.error("POST", "/topics/orders/records/encode", {"subject": "orders-value", "json": "{}"}).status == 403
    assert alice.get("/topic-contents")["topics"] == [{"name": "orders", "offsets": "0"}]
    security.add_acl("alice", "Write", "topic", "orders")
    eventually(lambda: alice.raw("GET", "/console/api/v1/topics/orders/subjects")[0] == 200)
    configs = json.dumps(Api(cluster[1], "admin").get("/cluster/brokers/1/configs"))
    assert "garam.console.basic.auth.user.info" in configs
    assert "registry-password" not in configs + cluster[1].log_text()


def test_wrong_settings_end_the_start(make_cluster, tmp_path):
    broker = web_console.enable(make_cluster(1))[1]
    url = {"garam.console.schema.registry.url": "https://localhost:1"}
    for settings, expected in (
            ({"garam.console.schema.registry.url": "http://me:hidden@localhost:1"}, "without a user"),
            ({"garam.console.bearer.auth.token": "hidden"}, "needs garam.console.schema.registry.url"),
            (url | {"garam.console.basic.auth.user.info": "hidden"}, "USER:PASSWORD"),
            (url | {"garam.console.schema.registry.ssl.truststore.location": str(tmp_path / "absent")}, "absent")):
        said = refusal(broker, **settings)
        assert expected in said and "hidden" not in said


def test_a_hung_registry_delays_only_records_with_a_schema(make_cluster):
    with schema_registry.Registry() as hung, concurrent.futures.ThreadPoolExecutor(6) as pool:
        cluster = web_console.start(web_console.enable(make_cluster(1, settings_for(hung))))
        api, framed = Api(cluster[1]), hung.register("late-value", ORDER).framed(order(1))
        for topic, value in ("late", framed), ("plain", "text"):
            cluster.create_topic(topic, 1)
            produce(cluster, topic, [{"value": value}] * 100)
        hung.responding.clear()
        waiting = [pool.submit(search, api, "late", kind="field", field="qty", query="1"),
                   *(pool.submit(records_of, api, "late") for _ in range(5))]
        eventually(lambda: hung.requests)
        assert len(search(api, "plain", query="text")[0]) == 100 and len(records_of(api, "plain")) == 50
        assert waiting[0].result() == ([], 100)
        for each in waiting[1:]:
            assert [record["decoded_value"]["is_temporary"] for record in each.result()] == [True] * 50
        hung.responding.set()
        eventually(lambda: "json" in records_of(api, "late")[0]["decoded_value"], 60, pause=0.2)


@pytest.mark.parametrize("search_words", ["&kind=field&field=qty&q=1", ""], ids=["filtered", "unfiltered"])
def test_a_live_tail_reads_records_again_once_their_schema_arrives(make_cluster, page, search_words):
    with schema_registry.Registry() as slow:
        cluster = web_console.start(web_console.enable(make_cluster(1, settings_for(slow))))
        cluster.create_topic("late", 1)
        produce(cluster, "late", [{"value": '{"qty": 1}'}])
        page.goto(page_url(cluster[1], f"#/records?topic=late&tail=true{search_words}"))
        rows, notice = page.locator("tr.summary"), page.get_by_text("1 record could not be decoded")
        expect(rows).to_have_count(1)
        slow.responding.clear()
        produce(cluster, "late", [{"value": slow.register("late-value", ORDER).framed(order(1))}])
        expect(notice).to_be_visible()
        produce(cluster, "late", [{"value": '{"qty": 1, "name": "plain"}'}])
        expect(rows.first).to_contain_text("plain")
        expect(notice).to_be_visible()
        slow.responding.set()
        expect(rows.nth(1)).to_contain_text(str(BIG), timeout=60_000)
        expect(rows.locator(".toggle")).to_have_text(["2", "1", "0"])
        expect(notice).to_have_count(0)


def test_the_editor_offers_a_number_format_once(healthy, page):
    healthy.create_topic("longs", 1)
    produce(healthy, "longs", [{"value": struct.pack(">q", 7)}])
    page.goto(page_url(healthy[1], "#/records?topic=longs&partition=0&offset=0&value_format=long"))
    page.get_by_role("button", name="Edit and produce").click()
    encodings = page.get_by_role("dialog").locator(".editor select").nth(1)
    expect(encodings.locator("option:checked")).to_have_text("Long")
    expect(encodings.locator("option", has_text="Long")).to_have_count(1)


def test_browse_search_and_produce(healthy, page, registry, schema, tmp_path):
    healthy.create_topic("orders", 1)
    produce(healthy, "orders", [{"key": struct.pack(">i", 7), "value": schema.framed(order(1))},
                                {"value": schema.framed(order(2, "김"))}, {"value": b"\0\0\0\3\0unknown"}])
    page.goto(page_url(healthy[1], "#/records?topic=orders"))
    rows = page.locator("tr.summary")
    expect(rows.first).to_contain_text("ID 768")
    page.get_by_label("Read keys as").select_option("int")
    page.get_by_role("button", name="Show").click()
    expect(rows.last.locator(".key")).to_have_text("7")

    def open_rows(_):
        rows.first.click()
        rows.last.click()

    browser.screenshots(page, "records-schema", open_rows)
    expect(page.locator(".record").first).to_contain_text("Not decoded")
    expect(page.locator(".record").last).to_contain_text(f"Avro · ID {schema.id}")
    expect(page.locator(".record").last).to_contain_text(f'"id": {BIG}, "name": "박"')

    page.goto(page_url(healthy[1], "#/records?topic=orders&kind=field&field=name&q=김&tail=true"))
    expect(rows).to_have_count(1)
    expect(page.get_by_text("1 record could not be decoded")).to_be_visible()
    dialog = page.get_by_role("dialog")

    def open_dialog(_):
        page.locator(".page-header .primary").click()
        dialog.locator(".editor select").nth(1).select_option("subject")
        dialog.locator("textarea").nth(1).fill(json.dumps({"id": BIG, "name": "김", "qty": 5}, ensure_ascii=False))
        expect(dialog).to_contain_text("shop.Order")

    browser.screenshots(page, "records-produce-schema", open_dialog)
    dialog.get_by_role("button", name="Produce").click()
    expect(rows).to_have_count(2)
    assert stored(healthy, "orders")[-1].value() == schema.framed(order(5, "김"))

    page.get_by_role("link", name="End live tail").click()
    expect(page.locator(".list-status")).to_contain_text("Finished2 matches")
    (tmp_path / "login").write_text(f"basic.auth.user.info={LOGIN}")
    command = (f"export GARAM_SCHEMA_REGISTRY={registry.url} GARAM_COMMAND_CONFIG={tmp_path}/login\n"
               + page.locator(".command code").inner_text())
    assert [json.loads(line)["offset"] for line in web_console.run_command(command).splitlines()] == [1, 3]


@pytest.mark.parametrize("kind", ["copy", "reference"])
def test_a_dead_letter_is_corrected_with_its_schema(healthy, page, schema, kind):
    """A share group's letter has no value, and refers to its original by offset."""
    create_pair(healthy, kind)
    value = schema.framed(order(-1))
    produce(healthy, kind, [{"value": value}])
    produce(healthy, f"dlq.{kind}", [{"value": value, "headers": spring_headers(kind, 0, 0)} if kind == "copy"
                                     else share_letter(kind, 0)])
    page.goto(page_url(healthy[1], f"#/records?topic=dlq.{kind}&partition=0&offset=0"))
    page.get_by_role("link", name="Open as a dead letter").click()
    dialog = page.get_by_role("dialog")

    def open_form(_):
        page.locator(".page-header button").click()
        expect(dialog.locator(".destination")).to_be_visible()

    browser.screenshots(page, f"dead-letters-schema-{kind}", open_form)
    assert "--record" not in browser.shown_command(page)
    editor, send = dialog.get_by_label("Value", exact=True), dialog.get_by_role("button", name="Send", exact=True)
    shown = editor.input_value()
    editor.fill(shown.replace("-1", '"many"'))
    expect(dialog.locator(".editor .danger")).to_contain_text("qty")
    expect(send).to_be_disabled()
    editor.fill(shown.replace("-1", "4"))
    expect(send).to_be_enabled()
    command = browser.shown_command(page)
    send.click()
    expect(dialog).to_have_count(0)
    web_console.run_command(f"{command} --again")
    assert [each.value() for each in stored(healthy, kind)] == [value, *2 * [schema.framed(order(4))]]
