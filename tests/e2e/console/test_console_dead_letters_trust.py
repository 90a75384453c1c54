"""A topic that only a letter's headers name needs evidence or the user's consent."""
from support.console.letters_support import HISTORY, dlq, send, spring_headers, states, stored, text_headers, values
from support.console.records_support import produce

REFUSAL = "only the letter's headers say"


def create(cluster, *topics):
    for topic in topics:
        cluster.create_topic(topic, 1)


def test_another_topic_is_read_only_with_consent(healthy, api):
    create(healthy, "orders", "orders-dlt", "salaries")
    produce(healthy, "salaries", [{"value": "secret"}])
    produce(healthy, "orders-dlt", [{"headers": text_headers("__dlq.errors.", "salaries", 0)},
                                    {"value": "x", "headers": spring_headers("salaries", 0, 0)}])
    for offset in 0, 1:
        path = f"/dead-letters/orders-dlt/letters/0/{offset}"
        assert api.get(path)["needs_trust"] and "secret" not in str(api.get(path))
        assert api.get(path, trust=["salaries"])["original"]["record"]["value"]["text"] == "secret"
        assert "secret" not in dlq(healthy, "show", "orders-dlt", f"0:{offset}").stdout
        assert "secret" in dlq(healthy, "show", "orders-dlt", f"0:{offset}", "--trust", "salaries").stdout
    redrive = "redrive", "orders-dlt", "0:0", "--to", "orders"
    for correction in [], ["--key", "k"]:
        assert REFUSAL in dlq(healthy, *redrive, *correction, code=1).stderr
        preview = dlq(healthy, *redrive, *correction, "--trust", "salaries", "--dry-run").stderr
        assert f"read: {HISTORY}, orders-dlt, salaries." in preview and f"write: {HISTORY}, orders." in preview
    assert states(send(api, "orders-dlt", target="orders")) == ["failed", "sent"]
    assert values(healthy, "orders") == [b"x"]
    assert states(send(api, "orders-dlt", target="orders", trust=["salaries"])) == ["sent", "already_sent"]


def test_only_an_equal_original_returns_without_consent(healthy, api):
    create(healthy, "lines", "rejects")
    produce(healthy, "lines", [{"value": "real", "headers": [("role", "guest")]}])
    produce(healthy, "rejects", [
        {"value": value, "headers": [("role", "admin"), *text_headers("__connect.errors.", "lines", offset)]}
        for value, offset in (("real", 0), ("other", 0), ("real", 99))])
    preview = api.post("/dead-letters/rejects/preview")
    assert (preview["topics_read"], preview["topics_written"]) == ([HISTORY, "lines", "rejects"], [HISTORY, "lines"])
    assert states(send(api, "rejects")) == ["sent", "failed", "failed"]
    assert REFUSAL in dlq(healthy, "redrive", "rejects", "0:1", "--value", "real", code=1).stderr
    returned = stored(healthy, "lines")[1:]
    assert [(each.value(), each.headers()) for each in returned] == [(b"real", [("role", b"guest")])]
    dlq(healthy, "redrive", "rejects", "0:0", "--again", "--value", "corrected")
    dlq(healthy, "redrive", "rejects", "0:1", "--trust", "lines")
    dlq(healthy, "redrive", "rejects", "0:2", "--to", "lines")


def test_an_equal_original_does_not_go_to_another_topic(healthy, api):
    create(healthy, "pings", "echo", "echo-dlt")
    produce(healthy, "pings", [{"value": "ping", "headers": [("token", "secret")]}])
    produce(healthy, "echo-dlt", [{"value": "ping", "headers": text_headers(prefix, "pings", 0)}
                                  for prefix in ("__dlq.errors.", "__connect.errors.")])
    assert states(send(api, "echo-dlt", target="echo")) == ["failed", "sent"]
    copied = {"value": {"text": "ping"}, "headers": [{"name": "token", "value": {"text": "secret"}}]}
    assert states(send(api, "echo-dlt", letters=["0:0"], target="echo", correction=copied)) == ["failed"]
    assert [each.headers() for each in stored(healthy, "echo")] == [None]


def test_an_ambiguous_name_is_no_evidence(healthy, api):
    create(healthy, "pay", "error.pay.eu.app")
    produce(healthy, "error.pay.eu.app", 2 * [{"value": "x", "headers": spring_headers("pay", 0, 99)}])
    assert states(send(api, "error.pay.eu.app", letters=["0:0"])) == ["sent"]
    create(healthy, "pay.eu")
    assert states(send(api, "error.pay.eu.app", letters=["0:1"])) == ["failed"]
