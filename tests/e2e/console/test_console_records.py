"""The console's API for records: pages, the live tail, searches and producing."""
import base64
import json
import struct

import confluent_kafka
import confluent_kafka.admin
import pytest

from support.cluster import eventually
from support.console import web_console
from support.console.records_support import TIME, produce, transactional_producer


@pytest.fixture(scope="module")
def broker_settings():
    return {"log.cleaner.backoff.ms": 50, "transaction.state.log.num.partitions": 1}


def steps(api, topic, route="page", **request):
    """The responses up to the end of the cursor."""
    for _ in range(1000):
        step = api.post(f"/topics/{topic}/records/{route}", request)
        yield step
        if step["cursor"] is None:
            return
        request["cursor"] = step["cursor"]
    raise AssertionError("the cursor does not end")


def read(api, topic, route="page", **request):
    return [record for step in steps(api, topic, route, **request) for record in step["records"]]


def texts(records):
    return [record["value"]["text"] for record in records]


def offsets(records):
    return [int(record["offset"]) for record in records]


def search(api, topic, query, **request):
    return offsets(read(api, topic, "search", query=query, start="oldest", **request))


def test_pages_merge_partitions_by_time_from_every_start(healthy, api):
    healthy.create_topic("paged", 4)
    # Partition 0 has the oldest records, and partition 3 has none.
    produce(healthy, "paged", [{"value": str(i), "partition": 0 if i < 40 else 1 + i % 3 % 2, "timestamp": TIME + i}
                               for i in range(100)])
    every = [str(i) for i in range(100)]
    assert texts(read(api, "paged", limit=7)) == every[::-1]
    assert texts(read(api, "paged", start="oldest", limit=7)) == every
    assert texts(read(api, "paged", start="time", timestamp=str(TIME + 90))) == every[90:]
    assert texts(read(api, "paged", start="offset", offset="35", partition=0)) == every[35:40]
    assert read(api, "paged", start="time", timestamp=str(TIME + 1000)) == read(api, "paged", partition=3) == []
    first = api.post("/topics/paged/records/page", {"start": "oldest", "limit": 10})
    assert (len(first["records"]), first["offsets_left"], first["partitions"]) == (10, "90", 4)

    produce(healthy, "paged", [{"value": "later", "partition": 1}])
    assert texts(read(web_console.Api(healthy[2]), "paged", cursor=first["cursor"])) == every[10:]


def test_a_page_says_how_many_partitions_it_leaves_out(healthy, api):
    healthy.create_topic("wide", 210, 1)
    produce(healthy, "wide", [{"value": str(i), "partition": i} for i in range(210)])
    pages = list(steps(api, "wide", limit=100))
    assert pages[0]["unmerged_partitions"] >= 10
    assert sorted(record["partition"] for page in pages for record in page["records"]) == list(range(210))


def test_invalid_requests(healthy, api):
    for topic in "strict", "other":
        healthy.create_topic(topic, 1)
    produce(healthy, "strict", [{"value": "a"}, {"value": "b"}])
    cursor = api.post("/topics/strict/records/page", {"limit": 1})["cursor"]
    topic_id = cursor.split(",")[0]
    for request in [{"limit": 0}, {"limit": 201}, {"partition": 1}, {"partition": -1}, {"start": "offset"},
                    {"start": "x"}, {"start": "time", "timestamp": "-2"}, {"cursor": ""},
                    {"cursor": cursor + ",0:0:1"},
                    *({"cursor": f"{topic_id},f,{item}"} for item in ("1:0:1", "0:2:1", "0:-1:1", "0:1"))]:
        assert api.error("POST", "/topics/strict/records/page", request).status == 400, request
    for request in [{}, {"query": "(", "kind": "regex"}, {"query": "a" * 513}, {"query": "a", "kind": "script"},
                    {"query": "a", "kind": "field"}, {"query": "a", "in": "x"}]:
        assert api.error("POST", "/topics/strict/records/search", request).status == 400, request
    assert api.error("POST", "/topics/other/records/page", {"cursor": cursor}).status == 409
    for direction in "fb":
        beyond = api.post("/topics/strict/records/page", {"cursor": f"{topic_id},{direction},0:5:{2**63 - 1}"})
        assert (beyond["records"], beyond["failures"][0]["error"]["code"]) == ([], "OFFSET_NOT_AVAILABLE")
    for offset in 2, -1, 2**63 - 1:
        assert api.error("GET", f"/topics/strict/partitions/0/records/{offset}").status == 404
    assert api.error("POST", "/topics/absent/records", {"value": {"text": "a"}}).status == 404
    assert "absent" not in healthy.metadata(None).topics


def test_nulls_binary_values_and_headers(healthy, api):
    healthy.create_topic("odd", 1)
    headers = [("a", b"1"), ("a", None), ("a", b""), ("raw", b"\xff\x00"),
               ("springDeserializerExceptionValue", b"text"),
               ("kafka_dlt-original-offset", struct.pack(">q", 2**53 + 1))]
    produce(healthy, "odd", [{"key": b"", "value": None, "headers": headers}, {"key": None, "value": b"\xc3("}])
    first, second = read(api, "odd", start="oldest")
    assert (first["key"], first["value"]) == ({"size": "0", "is_cut": False, "text": ""}, None)
    assert (second["key"], second["value"]) == (None, {"size": "2", "is_cut": False, "base64": "wyg="})
    assert [header["name"] for header in first["headers"]] == [name for name, _ in headers]
    values = [header["value"] for header in first["headers"][:5]]
    assert [value and value.get("text", value.get("base64")) for value in values] == ["1", None, "", "/wA=", "dGV4dA=="]
    assert first["headers"][5]["number"] == "9007199254740993"
    assert search(api, "odd", "9007199254740993") == [0]


@pytest.mark.parametrize("codec", ["none", "gzip", "snappy", "lz4", "zstd"])
def test_codecs(healthy, api, codec):
    healthy.create_topic(codec, 1)
    values = [f"record {i} " + "x" * 500 for i in range(300)]
    produce(healthy, codec, [{"value": value} for value in values], {"compression.type": codec})
    records = read(api, codec, limit=130)
    assert texts(records) == values[::-1]
    assert {record["compression"] for record in records} == {codec}
    assert search(api, codec, "record 298 ") == [298]


def test_large_records_are_cut_and_can_be_downloaded(healthy, api):
    healthy.create_topic("large", 1)
    large = "한".encode() * 1_000_000 + b"needle"
    produce(healthy, "large", [{"value": large, "headers": [("long", b"h" * 5000), ("short", b"s")]},
                               {"value": bytes(60 << 20)}, {"value": b"[" * 100_000}, {"value": b"needle"}],
            {"compression.type": "zstd", "message.max.bytes": 100 << 20})
    listed, bomb, _, _ = read(api, "large", start="oldest")
    assert listed["is_cut"] and listed["value"] == {"size": str(len(large)), "is_cut": True, "text": "한" * 682}
    assert [header["value"]["is_cut"] for header in listed["headers"]] == [True, False]
    assert bomb["is_too_large"] and int(bomb["size"]) > 60 << 20
    path = "/topics/large/partitions/0/records"
    assert api.get(f"{path}/0")["value"]["text"] == "한" * (2**20 // 3)
    assert base64.b64decode(api.get(f"{path}/0/bytes", part="value")["bytes"]["base64"]) == large
    assert base64.b64decode(api.get(f"{path}/0/bytes", part="header", index=0)["bytes"]["base64"]) == b"h" * 5000
    assert api.error("GET", f"{path}/0/bytes", part="header", index=2).status == 400
    assert api.error("GET", f"{path}/1/bytes", part="value").status == 409
    assert search(api, "large", "needle") == [0, 3]
    assert offsets(read(api, "large", "search", query="needle")) == [3, 0]
    by_field = steps(api, "large", "search", kind="field", field="a", query="1", start="oldest")
    assert sum(step["unexamined_records"] for step in by_field) == 2


def test_searches(healthy, api):
    healthy.create_topic("found", 1)
    order = {"name": "김철수", "id": 2**53 + 1}
    produce(healthy, "found", [{"value": json.dumps(order)}, {"value": json.dumps(order, ensure_ascii=False)},
                               {"key": "김철수", "value": json.dumps({"id": 2**53})}, {"headers": [("Who", "김철수")]}])
    assert search(api, "found", "김철수") == search(api, "found", "김.수", kind="regex") == [0, 1, 2, 3]
    assert [search(api, "found", "철수", **{"in": part}) for part in ("value", "key", "headers")] == [[0, 1], [2], [3]]
    assert (search(api, "found", "who"), search(api, "found", "who", is_case_sensitive=True)) == ([3], [])
    assert search(api, "found", "김철수", kind="field", field="name") == [0, 1]
    assert search(api, "found", str(2**53), kind="field", field="id") == [2]
    assert search(api, "found", str(2**53), kind="field", field="id", comparison="greater") == [0, 1]


@pytest.mark.parametrize("start", ["oldest", "newest"])
def test_a_search_takes_bounded_steps_and_finds_each_match_once(healthy, api, start):
    topic = f"steps-{start}"
    healthy.create_topic(topic, 2, 1)
    # The sizes change abruptly, so that a backward search guesses its windows wrongly.
    sizes = [300_000 if 2000 <= i < 2250 else 10 for i in range(6000)]
    produce(healthy, topic, [{"key": str(i), "partition": i % 2, "value": b"." * size + (b"" if i % 49 else b"hit")}
                             for i, size in enumerate(sizes)], {"compression.type": "lz4"})
    done = list(steps(api, topic, "search", query="hit", start=start, limit=200))
    assert sorted(int(record["key"]["text"]) for step in done for record in step["records"]) == list(range(0, 6000, 49))
    assert sum(int(step["offsets_read"]) for step in done) == 6000
    assert len(done) > 2 and max(int(step["bytes_read"]) for step in done) < sum(sizes) * 0.6
    assert len(read(api, topic, "search", query="hit", start=start, limit=9)) == len(range(0, 6000, 49))


def test_transactions(healthy, api):
    healthy.create_topic("txn", 1)
    first, second = transactional_producer(healthy, "first"), transactional_producer(healthy, "second")

    def write(producer, value):
        producer.begin_transaction()
        producer.produce("txn", value)
        producer.flush()

    def states(count):
        eventually(lambda: len(read(api, "txn")) == count)
        return [record.get("transaction") or record["marker"] for record in read(api, "txn", start="oldest", limit=1)]

    write(first, "kept")
    first.commit_transaction()
    write(first, "dropped")
    first.abort_transaction()
    write(first, "pending")
    write(second, "behind")
    second.commit_transaction()
    assert states(7) == ["committed", "commit", "aborted", "abort", "open", "committed", "commit"]
    assert search(api, "txn", "pending") == [4]
    first.abort_transaction()
    assert states(8)[4:] == ["aborted", "committed", "commit", "abort"]


def test_offsets_that_compaction_or_deletion_removed(healthy, api):
    healthy.create_topic("compacted", 1, configs={"cleanup.policy": "compact,delete", "segment.bytes": str(1 << 20),
                                                  "min.cleanable.dirty.ratio": "0.01"})
    produce(healthy, "compacted", [{"key": "first", "value": "a"}] + 2500 * [{"key": "same", "value": "b" * 1000}],
            {"batch.size": 50_000})
    eventually(lambda: offsets(next(steps(api, "compacted", start="oldest", limit=2))["records"])[1] > 500)
    backward = offsets(read(api, "compacted", limit=200))
    assert backward == sorted(set(backward), reverse=True)
    assert (backward[0], backward[-1]) == (2500, 0) and backward[-2] > 500
    assert api.error("GET", "/topics/compacted/partitions/0/records/1").status == 404

    cursors = [next(steps(api, "compacted", start=start, limit=1))["cursor"] for start in ("oldest", "newest")]
    admin = confluent_kafka.admin.AdminClient({"bootstrap.servers": healthy.bootstrap()})
    for future in admin.delete_records([confluent_kafka.TopicPartition("compacted", 0, 2499)]).values():
        future.result()
    assert [offsets(read(api, "compacted", cursor=cursor)) for cursor in cursors] == [[2499, 2500], [2499]]


def test_the_tail_returns_new_records_and_counts_what_it_skips(healthy, api):
    healthy.create_topic("tailed", 2)
    request = {"limit": 3}

    def poll():
        step = api.post("/topics/tailed/records/tail", request)
        request["cursor"] = step["cursor"]
        return texts(step["records"]), step["offsets_left"]

    assert poll() == ([], "0")
    produce(healthy, "tailed", [{"value": str(i), "partition": i % 2, "timestamp": TIME + i} for i in range(10)])
    assert poll() == (["9", "8", "7"], "7")
    assert poll() == ([], "0")
    produce(healthy, "tailed", [{"value": "last", "partition": 0}])
    assert poll() == (["last"], "0")


def test_produced_records_reach_a_consumer_byte_for_byte(healthy, api):
    healthy.create_topic("written", 7)
    headers = [{"name": "a", "value": {"base64": "/wA="}}, {"name": "a", "value": None},
               {"name": "한", "value": {"text": ""}}]
    path = "/topics/written/records"
    java = api.post(path, {"key": {"text": "anna"}, "value": None, "headers": headers})
    crc = api.post(path, {"key": {"text": "anna"}, "value": {"text": ""}, "partitioner": "librdkafka"})
    assert java["partition"] != crc["partition"]
    for place, partitioner in (java, "murmur2"), (crc, "consistent"):
        produce(healthy, "written", [{"key": "anna"}], {"partitioner": partitioner})
        assert offsets(read(api, "written", partition=place["partition"])) == [1, 0]
    consumer = confluent_kafka.Consumer({"bootstrap.servers": healthy.bootstrap(), "group.id": "unused",
                                         "check.crcs": True})
    consumer.assign([confluent_kafka.TopicPartition("written", java["partition"], 0)])
    record = eventually(lambda: consumer.consume(1, 0.2))[0]
    consumer.close()
    assert (record.key(), record.value()) == (b"anna", None)
    assert record.headers() == [("a", b"\xff\0"), ("a", None), ("한", b"")]

    for value in {"text": "a", "is_cut": True}, {"base64": "*"}, {}, "a":
        assert api.error("POST", path, {"value": value}).status == 400
    assert api.error("POST", path, {"value": {"text": "a" * (2 << 20)}}).code == "MESSAGE_TOO_LARGE"
    assert api.error("POST", path, {"partition": 7}).status == 400


def test_a_leader_is_killed_during_a_search_and_between_two_equal_produce_requests(three):
    three.create_topic("events", 3)
    produce(three, "events", [{"value": f"hit {i}", "partition": i % 3} for i in range(300)])
    victim = three[three.leaders("events")[2]]
    api = web_console.Api(next(broker for broker in three.running() if broker is not victim))
    record = {"value": {"text": "once"}, "partition": 2, **api.post("/producer-ids")}
    place = api.post("/topics/events/records", record)
    first = api.post("/topics/events/records/search", {"query": "hit", "limit": 20})
    victim.kill()
    rest = read(api, "events", "search", query="hit", cursor=first["cursor"])
    assert sorted(texts(first["records"] + rest)) == sorted(f"hit {i}" for i in range(300))
    assert api.post("/topics/events/records", record) == place
    assert texts(read(api, "events", "search", query="once")) == ["once"]


def test_the_other_partitions_are_read_while_one_has_no_leader(three):
    three.create_topic("single", 3, 1)
    produce(three, "single", [{"value": "hit", "partition": i} for i in range(3)])
    victim = three[three.leaders("single")[0]]
    api = web_console.Api(next(broker for broker in three.running() if broker is not victim))
    tail = api.post("/topics/single/records/tail")
    produce(three, "single", [{"value": "new", "partition": 0}])
    victim.kill()
    for route, request in ("page", {}), ("search", {"query": "hit"}):
        done = list(steps(api, "single", route, **request))
        assert sorted(record["partition"] for step in done for record in step["records"]) == [1, 2]
        assert [failure["partitions"] for failure in done[0]["failures"]] == [[0]]
    tail = api.post("/topics/single/records/tail", {"cursor": tail["cursor"]})
    assert tail["failures"] and not tail["records"]
    victim.start()
    added = eventually(lambda: api.post("/topics/single/records/tail", {"cursor": tail["cursor"]})["records"])
    assert texts(added) == ["new"]
