"""Dead letters through the API and through `garam dlq`."""
import base64
import os

import confluent_kafka
import pytest

from support import secure
from support.cluster import eventually
from support.console import web_console
from support.console.letters_support import (HISTORY, dlq, dlq_json, fill, found_topics, send, spring_headers, states,
                                             stored, values)
from support.console.records_support import WAIT_S, produce, transactional_producer


def commit(cluster, group, topic, partition, offset):
    consumer = confluent_kafka.Consumer({"bootstrap.servers": cluster.bootstrap(), "group.id": group})
    eventually(lambda: consumer.commit(offsets=[confluent_kafka.TopicPartition(topic, partition, offset)],
                                       asynchronous=False), WAIT_S)
    consumer.close()


def test_finds_topics_by_name_and_by_headers(healthy, api):
    for name in "find", "find-dlq", "error.find.billing", "find-rejects", "find-retry-1000", "find-dlq-report":
        healthy.create_topic(name, 2)
    produce(healthy, "find-rejects", [{"value": "x", "partition": 1, "headers": [("__connect.errors.topic", "find")]}])
    produce(healthy, "find-retry-1000", [{"value": "x", "headers": [("kafka_original-topic", "find")]}])
    produce(healthy, "find", [{"value": "came back", "headers": spring_headers("find", 0, 0)}])

    fields = "convention", "source", "is_source_guessed", "offsets", "is_retry"
    found = {name: tuple(topic[field] for field in fields)
             for name, topic in found_topics(api).items() if "find" in name}
    assert found == {"find-dlq": ("none", "find", True, "0", False),
                     "error.find.billing": ("spring-cloud-stream", "find", True, "0", False),
                     "find-rejects": ("connect", "find", False, "1", False),
                     "find-retry-1000": ("spring-retryable-topic", "find", False, "1", True)}
    assert {row["topic"] for row in dlq_json(healthy, "list")[0] if "find" in row["topic"]} == set(found)


def test_sends_a_letter_with_its_own_headers_to_its_partition(healthy, api):
    healthy.create_topic("one", 3)
    healthy.create_topic("one-dlt", 1)
    own = [("__TypeId__", b"Order"), ("trace", b"\x00\xff"), ("trace", None)]
    produce(healthy, "one", [{"key": "k", "value": b"\xfe", "partition": 2, "headers": own}])
    produce(healthy, "one-dlt", [{"key": "k", "value": b"\xfe", "headers": own + spring_headers("one", 2, 0)}])
    commit(healthy, "app", "one", 2, 1)
    commit(healthy, "bystander", "one", 2, 1)

    detail = api.get("/dead-letters/one-dlt/letters/0/0")
    assert detail["original"]["record"]["value"]["base64"] == "/g=="
    assert "Orders.java:41" in detail["failure"]["stack_trace"] and detail["letter"]["last_send"] is None
    assert send(api, "one-dlt", letters=["0:0"]) == [
        {"letter": "0:0", "state": "sent", "topic": "one", "partition": 2, "offset": "1"}]
    record = stored(healthy, "one")[1]
    assert (record.partition(), record.key(), record.value(), record.headers()) == (2, b"k", b"\xfe", own)

    def groups():
        (letter,) = api.get("/dead-letters/one-dlt/letters")["letters"]
        return [(each["group"], each["is_consumed"]) for each in letter["last_send"]["groups"]]

    eventually(lambda: groups() == [("app", False)])
    commit(healthy, "app", "one", 2, 2)
    eventually(lambda: groups() == [("app", True)])
    (shown,) = dlq_json(healthy, "show", "one-dlt", "0:0")
    assert (shown["state"], shown["sent_to"], shown["consumed_by"]) == ("sent", "one:2:1", ["app"])
    assert "consumed by  app" in dlq(healthy, "show", "one-dlt", "0:0").stdout
    assert api.get("/dead-letters/one-dlt/letters", unsent=True)["letters"] == []


def test_sends_one_cause_and_skips_aborted_and_open_letters(healthy, api):
    expected = fill(healthy, "causes", 120, partitions=2)
    produce(healthy, "causes-dlt", [{"value": "other", "partition": 0,
                                     "headers": spring_headers("causes", 0, 0, exception="Other")}])
    producer = transactional_producer(healthy, "causes")
    ends = {"aborted": producer.abort_transaction, "committed": producer.commit_transaction, "open": None}
    for value, end in ends.items():
        producer.begin_transaction()
        producer.produce("causes-dlt", value, partition=0, headers=spring_headers("causes", 0, 0, "order 1 is bad"))
        producer.flush(WAIT_S)
        if end:
            end(WAIT_S)

    causes = api.get("/dead-letters/causes-dlt/causes")["causes"]
    assert [(each["message"], each["letters"]) for each in causes] == [("order # is bad", 121), ("bad", 1)]
    assert [row["cause"] for row in dlq_json(healthy, "show", "causes-dlt")[0]] == [each["id"] for each in causes]
    page = api.get("/dead-letters/causes-dlt/letters", cause=causes[0]["id"])
    assert (len(page["letters"]), page["cursor"]) == (50, "0:50")
    assert api.error("GET", "/dead-letters/causes-dlt/letters/0/61").status == 404
    assert send(api, "causes-dlt", letters=["0:61", "0:62", "0:65"]) == []

    assert dlq_json(healthy, "redrive", "causes-dlt", "--cause", causes[0]["id"], "--dry-run") == [[
        {"topic": "causes", "partition": 0, "letters": 61}, {"topic": "causes", "partition": 1, "letters": 60}]]
    assert values(healthy, "causes") == []
    assert "121 sent" in dlq(healthy, "redrive", "causes-dlt", "--cause", causes[0]["id"]).stderr
    assert values(healthy, "causes") == sorted([*expected, b"committed"])
    assert [each["sent"] for each in api.get("/dead-letters/causes-dlt/causes")["causes"]] == [121, 0]
    producer.abort_transaction(WAIT_S)


def test_corrections(healthy, api):
    fill(healthy, "fix", 3)
    healthy.create_topic("fix-elsewhere", 1)
    send(api, "fix-dlt", letters=["0:0"], target="fix-elsewhere", correction={
        "key": {"text": "새 키"}, "value": {"base64": base64.b64encode(b"\xff").decode()},
        "headers": [{"name": "fixed", "value": {"text": "yes"}}]})
    dlq(healthy, "redrive", "fix-dlt", "0:1", "--key", "k")
    dlq(healthy, "redrive", "fix-dlt", "0:2", "--record", '{"value": null, "headers": [{"key": "h", "value": ""}]}')

    def contents(topic):
        return [(each.key(), each.value(), each.headers()) for each in stored(healthy, topic)]

    assert contents("fix-elsewhere") == [("새 키".encode(), b"\xff", [("fixed", b"yes")])]
    assert contents("fix") == [(b"k", b"1", None), (None, None, [("h", b"")])]


def test_a_letter_without_contents_is_sent_from_its_original(healthy, api):
    healthy.create_topic("jobs", 1)
    healthy.create_topic("dlq.jobs", 1)
    produce(healthy, "jobs", [{"key": "k", "value": "job", "headers": [("own", "1")]}])
    produce(healthy, "dlq.jobs", [{"headers": [("__dlq.errors.topic", "jobs"), ("__dlq.errors.partition", "0"),
                                               ("__dlq.errors.offset", offset)]} for offset in ("0", "77")])
    assert states(send(api, "dlq.jobs")) == ["sent", "failed"]
    assert [(each.key(), each.value(), each.headers()) for each in stored(healthy, "jobs")] == 2 * [
        (b"k", b"job", [("own", b"1")])]
    assert api.get("/dead-letters/dlq.jobs/letters/0/1")["original"]["error"]["code"] == "NOT_FOUND"


def test_a_rejected_letter_does_not_hold_up_the_others(healthy, api):
    expected = fill(healthy, "small", 300, configs={"max.message.bytes": "1000"})
    produce(healthy, "small-dlt", [{"value": os.urandom(2000), "headers": spring_headers("small", 0, 0)},
                                   {"value": "last", "headers": spring_headers("small", 0, 0)}])
    outcomes = send(api, "small-dlt")
    assert states(outcomes) == 300 * ["sent"] + ["failed", "sent"]
    assert outcomes[300]["error"]["code"] == "MESSAGE_TOO_LARGE"
    assert states(send(api, "small-dlt", letters=["0:300"], correction={"value": {"text": "short"}})) == ["sent"]
    assert values(healthy, "small") == sorted([*expected, b"last", b"short"])


def test_malformed_headers_and_requests(healthy, api):
    healthy.create_topic("odd", 1)
    healthy.create_topic("odd-dlq", 1)
    produce(healthy, "odd-dlq", [{"value": "x", "headers": headers} for headers in (
        [], spring_headers(b"\xff<", 0, 0, b"\xff\x1b[31m"), spring_headers("no-such-topic", 0, 0),
        spring_headers("odd-dlq", 0, 0), spring_headers(HISTORY, 0, 0), spring_headers("odd", 2**31 - 1, 2**63 - 1),
        [(name, None) for name, _ in spring_headers("", 0, 0)])])
    for offset in range(7):
        api.get(f"/dead-letters/odd-dlq/letters/0/{offset}")
    assert len(dlq_json(healthy, "show", "odd-dlq", *(f"0:{offset}" for offset in range(7)))) == 7
    assert states(send(api, "odd-dlq")) == 5 * ["failed"] + ["sent", "failed"]
    assert "add --to odd." in dlq(healthy, "redrive", "odd-dlq", "0:0", code=1).stderr

    path = "/dead-letters/odd-dlq/send"
    for body in {}, {"letters": ["0"]}, {"letters": ["0:0", "0:1"], "target": "odd", "correction": {}}:
        assert api.error("POST", path, body).status == 400
    for partition, start in (1, "0"), (-1, "0"), (0, str(-2**63)):
        assert api.error("POST", path, {"ranges": [{"partition": partition, "from": start, "to": "1"}]}).status == 404
    assert api.post(path, {"letters": [], "target": "odd"})["outcomes"] == []
    assert api.error("GET", "/dead-letters/no-such-topic").status == 404
    for words in [], ["--all", "0:0"], ["0:7"], ["x"], ["--all", "--value", "v"], ["--cause", ""]:
        assert "hint:" in dlq(healthy, "redrive", "odd-dlq", "--to", "odd", *words, code=1).stderr
    assert values(healthy, "odd") == [b"x"]


@pytest.mark.parametrize("mode", ["metadata", "read-only"])
def test_modes(make_cluster, mode):
    cluster = web_console.start(web_console.enable(make_cluster(1), mode))
    api = web_console.Api(cluster[1])
    fill(cluster, "orders", 1)
    assert api.error("POST", "/dead-letters/orders-dlt/send", {"letters": ["0:0"]}).status == 403
    if mode == "metadata":
        assert api.error("GET", "/dead-letters/orders-dlt/letters").status == 403
    else:
        assert api.post("/dead-letters/orders-dlt/preview")["destinations"][0]["letters"] == 1
        assert cluster.metadata([HISTORY]).topics[HISTORY].error, "a preview creates no topic"


def test_needs_exactly_the_documented_rights(make_cluster):
    security = web_console.enable_secured(make_cluster(1))
    cluster = web_console.start(security.cluster)
    for topic in "orders", "orders-dlt":
        cluster.create_topic(topic, 1)
    produce(cluster, "orders-dlt", [{"value": "x", "headers": spring_headers("orders", 0, 0)}],
            security.rdkafka_settings(secure.ADMIN))
    alice, path, body = web_console.Api(cluster[1], "alice"), "/dead-letters/orders-dlt", {"letters": ["0:0"]}
    assert found_topics(alice) == {} and alice.error("GET", f"{path}/letters").status == 403

    security.add_acl("alice", "Read", "topic", "orders-dlt")
    detail = alice.get(f"{path}/letters/0/0")
    assert detail["original"]["error"]["code"] == detail["history_error"]["code"] == "TOPIC_AUTHORIZATION_FAILED"
    assert HISTORY in alice.error("POST", f"{path}/send", body).message

    for operation, topic in ("Read", HISTORY), ("Describe", "orders"), ("Write", HISTORY), ("Create", HISTORY):
        security.add_acl("alice", operation, "topic", topic)
        assert states(alice.post(f"{path}/send", body)["outcomes"]) == ["failed"]
    security.add_acl("alice", "Write", "topic", "orders")
    assert [(each["state"], each["offset"]) for each in alice.post(f"{path}/send", body)["outcomes"]] == [("sent", "0")]
