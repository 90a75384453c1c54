"""`garam consume`, `garam produce` and `garam dlq` with a schema registry, schema files and primitive formats."""
import base64
import json
import os
import pty
import ssl
import struct
import subprocess
import uuid

import pytest

from support import garam_tools, schema_registry, secure, share_queue, share_wire
from support.cluster import PATIENCE
from support.console.letters_support import spring_headers, stored
from support.console.records_support import produce, transactional_producer
from support.schema_commands import consumed, garam, parsed
from support.schema_registry import avro_string, varint
from tools.cluster.ports import HOST, free_ports

ORDER = {"type": "record", "name": "shop.Order",
         "fields": [{"name": "id", "type": "long"}, {"name": "name", "type": "string"}]}
LARGE = 2 ** 63 - 1


def order(number, name):
    return varint(number) + avro_string(name)


@pytest.fixture(scope="module")
def broker_settings():
    return {"group.initial.rebalance.delay.ms": "0", "offsets.topic.num.partitions": "1",
            "transaction.state.log.num.partitions": "1"}


@pytest.fixture
def registry():
    """Its schema 1 is ORDER, with the subject orders-value."""
    with schema_registry.Registry() as started:
        started.register("orders-value", ORDER)
        yield started


@pytest.fixture
def topic(healthy):
    name = f"t-{uuid.uuid4().hex}"
    healthy.create_topic(name, 1)
    return name


@pytest.fixture
def orders(healthy, topic):
    """A topic with one order of schema 1."""
    produce(healthy, topic, [{"value": b"\0\0\0\0\1" + order(LARGE, "박")}])
    return topic


def values(cluster, topic):
    return [record.value() for record in stored(cluster, topic)]


def client_file(directory, settings):
    path = directory / "client.properties"
    path.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
    return "--command-config", path


def test_the_registry_comes_from_a_flag_the_environment_or_the_client_file(healthy, registry, orders, tmp_path):
    shown = f'{{"id":{LARGE},"name":"박"}}\n'
    file = client_file(tmp_path, {"schema.registry.url": registry.url})
    assert garam(healthy, "consume", orders, "-e", "--schema-registry", registry.url).stdout == shown
    assert garam(healthy, "consume", orders, "-e", environment={"GARAM_SCHEMA_REGISTRY": registry.url}).stdout == shown
    ended = garam(healthy, "consume", orders, "-e", *file, "--value-format", "auto")
    assert (ended.stdout, ended.stderr) == (shown, "")
    for words in ((), file, (*file, "--schema-registry", "")):
        assert set(consumed(healthy, orders, *words)[0]) == {
            "topic", "partition", "offset", "timestamp", "key", "value", "headers"}
    assert {method for method, _ in registry.requests} == {"GET"}


def test_without_a_registry_only_a_terminal_shows_the_schema_id(healthy, orders):
    assert garam(healthy, "consume", orders, "-e").stdout.startswith("\0\0\0\0\1")
    ours, theirs = pty.openpty()
    with os.fdopen(ours, "rb", 0) as terminal, os.fdopen(theirs, "wb", 0) as output:
        subprocess.run([garam_tools.program(), "consume", orders, "-e", "-b", healthy.bootstrap()], stdout=output,
                       check=True, timeout=60 * PATIENCE)
        assert terminal.readline().startswith(rb"[schema ID 1] \x00\x00\x00\x00\x01")


def test_undecodable_records_stay_bytes_and_json_lines_keep_all_bytes(healthy, registry, orders):
    produce(healthy, orders, [{"value": b"\0\0\0\0\1\x80"}, {"value": b"\0\0\0\0\x09\xff"}, {"value": b"text"}, {}])
    ended = garam(healthy, "consume", orders, "-e", "--json", "--schema-registry", registry.url, code=1)
    records = parsed(ended.stdout)
    assert records[0]["value_schema"] == {"format": "avro", "id": 1, "name": "shop.Order"}
    assert ["decoded_value" in record for record in records] == [True, False, False, False, False]
    assert ["value_error" in record for record in records] == [False, True, True, False, False]
    assert f"{orders}-0 offset 2 cannot be decoded: the schema registry does not have schema ID 9" in ended.stderr
    assert "2 records could not be decoded" in ended.stderr
    assert '"decoded_value" is ignored' in garam(healthy, "produce", orders, "--from-json", text=ended.stdout).stderr
    both = values(healthy, orders)
    assert both[5:] == both[:5]


def test_a_deeply_nested_record_can_be_produced_from_its_json_line(healthy, registry, topic):
    schema = registry.register("list", {"type": "record", "name": "Node",
                                        "fields": [{"name": "next", "type": ["null", "Node"]}]})
    produce(healthy, topic, [{"value": schema.framed(b"\2" * 90 + b"\0")}])
    line = garam(healthy, "consume", topic, "-e", "--json", "--schema-registry", registry.url).stdout
    garam(healthy, "produce", topic, "--from-json", "--schema-registry", registry.url, "--value-subject", "list",
          text=line)
    first, second = values(healthy, topic)
    assert first == second


def test_produce_chooses_a_version_or_an_id_and_stops_at_an_invalid_line(healthy, registry, topic):
    registry.register("orders-value", '"string"')
    words = ("produce", topic, "--schema-registry", registry.url)
    garam(healthy, *words, '"a"', "--value-subject", "orders-value", "--key", '"k"', "--key-schema-id", 2)
    ended = garam(healthy, *words, "--value-subject", "orders-value", "--value-version", 1, code=1,
                  text='{"id": 1, "name": "a"}\n{"id": "x", "name": "b"}\n{"id": 3, "name": "c"}\n')
    assert "standard input line 2: cannot encode the value" in ended.stderr and "Wrote 1 record" in ended.stdout
    assert "does not have subject 'other'" in garam(healthy, *words, "1", "--value-subject", "other", code=1).stderr
    assert f"--value-subject {topic}-value" in garam(healthy, *words, "1", code=1).stderr
    assert "none is configured" in garam(healthy, "produce", topic, "1", "--value-subject", "s", code=1).stderr
    assert [(record.key(), record.value()) for record in stored(healthy, topic)] == [
        (b"\0\0\0\0\2\2k", b"\0\0\0\0\2\2a"), (None, b"\0\0\0\0\1" + order(1, "a"))]


def test_references_are_fetched_by_subject(healthy, registry, topic):
    registry.register("orders", {"type": "array", "items": "shop.Order"},
                      references=[{"name": "shop.Order", "subject": "orders-value", "version": 1}])
    registry.register("common/money.proto", 'syntax = "proto3"; message Money { int32 won = 1; }', "PROTOBUF")
    registry.register("bills", 'syntax = "proto3"; import "common/money.proto"; message Bill { Money sum = 1; }',
                      "PROTOBUF", [{"name": "common/money.proto", "subject": "common/money.proto", "version": 1}])
    wanted = {"orders": [{"id": 1, "name": "a"}], "bills": {"sum": {"won": 5}}}
    for subject, value in wanted.items():
        garam(healthy, "produce", topic, json.dumps(value), "--schema-registry", registry.url,
              "--value-subject", subject)
    assert values(healthy, topic) == [b"\0\0\0\0\2\2\2\2a\0", b"\0\0\0\0\4\0\x0a\2\x08\5"]
    records = consumed(healthy, topic, "--schema-registry", registry.url)
    assert [record["decoded_value"] for record in records] == list(wanted.values())


def test_schema_files_replace_the_registry(healthy, topic, tmp_path):
    (tmp_path / "order.avsc").write_text(json.dumps(ORDER))
    (tmp_path / "shop").mkdir()
    (tmp_path / "shop/money.proto").write_text('syntax = "proto3"; message Money { int32 won = 1; }')
    (tmp_path / "shop/key.proto").write_text(
        'syntax = "proto3"; import "shop/money.proto"; message A {} message B { Money sum = 1; }')
    files = ("--value-schema", tmp_path / "order.avsc", "--key-schema", tmp_path / "shop/key.proto",
             "--key-message", "B")
    words = ("produce", topic, '{"id": 0, "name": "long"}', "--key", '{"sum": {"won": 5}}', *files)
    garam(healthy, *words)
    garam(healthy, *words, "--value-schema-id", 7, "--key-schema-id", 8)
    assert [(record.key(), record.value()) for record in stored(healthy, topic)] == [
        (b"\x0a\2\x08\5", order(0, "long")), (b"\0\0\0\0\x08\2\2\x0a\2\x08\5", b"\0\0\0\0\7" + order(0, "long"))]
    assert [(record["decoded_key"], record["decoded_value"]) for record in consumed(healthy, topic, *files)] == [
        ({"sum": {"won": 5}}, {"id": 0, "name": "long"})] * 2
    (tmp_path / "shop/money.proto").unlink()
    assert 'The import "shop/money.proto" is missing' in garam(healthy, *words, code=1).stderr


def test_a_proto_file_needs_no_import_that_defines_only_options(healthy, topic, tmp_path):
    file = tmp_path / "job.proto"
    file.write_text('syntax = "proto3"; import "validate/validate.proto"; '
                    "message Job { int32 size = 1 [(validate.rules).int32.gt = 0]; }")
    garam(healthy, "produce", topic, '{"size": 5}', "--value-schema", file, "--schema-registry", "")
    assert values(healthy, topic) == [b"\x08\5"]


def test_an_imported_message_is_not_written_with_the_id_of_its_importer(healthy, registry, topic):
    registry.register("money", 'syntax = "proto3"; message Money { int32 won = 1; }', "PROTOBUF")
    registry.register("bills", 'syntax = "proto3"; import "money.proto"; message Bill { Money sum = 1; }',
                      "PROTOBUF", [{"name": "money.proto", "subject": "money", "version": 1}])
    ended = garam(healthy, "produce", topic, '{"won": 5}', "--schema-registry", registry.url,
                  "--value-subject", "bills", "--value-message", "Money", code=1)
    assert "only imports the message Money" in ended.stderr


def test_a_json_line_needs_no_bytes_beside_its_decoded_fields(healthy, topic):
    garam(healthy, "produce", topic, "--from-json", "--key-format", "short", "--value-format", "short",
          text='{"decoded_key": 1, "value": null, "decoded_value": 2}\n{"decoded_key": 3, "value": null}\n')
    assert [(record.key(), record.value()) for record in stored(healthy, topic)] == [
        (b"\0\1", b"\0\2"), (b"\0\3", None)]


def test_keys_are_decoded_only_if_they_are_printed_or_searched(healthy, registry, topic):
    url = ("--schema-registry", registry.url)
    produce(healthy, topic, [{"key": struct.pack(">q", 1_700_000_000_000),
                              "value": registry.schemas[0].framed(order(1, "a"))}])
    assert garam(healthy, "consume", topic, "-e", *url).stdout == '{"id":1,"name":"a"}\n'
    assert "0:0" in garam(healthy, "dlq", "show", topic, "--field", "id=1", *url).stdout
    assert set(registry.requests) == {("GET", "/schemas/ids/1")}
    assert "The key at" in garam(healthy, "consume", topic, "-ev", *url, code=1).stderr
    assert "The key at" in garam(healthy, "dlq", "show", topic, "--contains", "name", *url, code=1).stderr


def test_the_avro_schema_bytes_has_no_length_after_a_schema_id(healthy, registry, topic):
    schema, url, text = registry.register("raw", '"bytes"'), ("--schema-registry", registry.url), "x" * 100
    garam(healthy, "produce", topic, f'"{text}"', '""', "--value-subject", "raw", *url)
    produce(healthy, topic, [{"value": schema.framed(b"\2a")}])
    assert [record["decoded_value"] for record in consumed(healthy, topic, *url)] == [text, "", "\2a"]
    assert values(healthy, topic)[:2] == [schema.framed(text.encode()), schema.framed(b"")]
    healthy.create_topic("raw", 1)
    garam(healthy, "dlq", "redrive", topic, "0:2", "--to", "raw", "--value", '"b"', *url)
    assert values(healthy, "raw") == [schema.framed(b"b")]


def test_letters_are_found_by_a_path_with_an_index(healthy, topic):
    produce(healthy, topic, [{"value": json.dumps({"items": [{"qty": each} for each in quantities]})}
                             for quantities in ([1, 5], [5, 1], [55], [])])
    for path, letters in ("items[0].qty", ["0:1"]), ("$.items[*].qty", ["0:0", "0:1"]):
        found = garam(healthy, "dlq", "show", topic, "--field", f"{path}=5", "--json")
        assert [row["letter"] for row in json.loads(found.stdout)] == letters
    assert "path is invalid" in garam(healthy, "dlq", "show", topic, "--field", "items[x]=5", code=1).stderr

    produce(healthy, topic, [{"value": order(7, "bad")}, {"value": "not JSON"}])
    found = garam(healthy, "dlq", "show", topic, "--field", "items.1.qty=5", "--json", code=1)
    assert [row["letter"] for row in json.loads(found.stdout)] == ["0:0"]
    assert "1 letter could not be searched by field" in found.stderr


def test_a_long_title_of_a_json_schema_is_not_repeated_for_each_record(healthy, registry, topic):
    schema = registry.register("titled", {"title": "x" * 900_000}, "JSON")
    produce(healthy, topic, [{"value": schema.framed(b"1")}])
    [record] = consumed(healthy, topic, "--schema-registry", registry.url)
    assert len(record["value_schema"]["name"]) == 512


def test_primitive_formats_match_kafkas_serializers(healthy, topic):
    formats = ("--key-format", "long", "--value-format", "double")
    garam(healthy, "produce", topic, "--key-separator", ":", *formats, text=f"{LARGE}:19.99\n-1:-Infinity\n")
    assert [record.key() + record.value() for record in stored(healthy, topic)] == [
        struct.pack(">qd", LARGE, 19.99), struct.pack(">qd", -1, float("-inf"))]
    assert garam(healthy, "consume", topic, "-ev", *formats).stdout.split("\n")[0].endswith(f" {LARGE} 19.99")
    assert "2 records could not" in garam(healthy, "consume", topic, "-ev", "--key-format", "int", code=1).stderr
    assert "the formats are" in garam(healthy, "consume", topic, "-e", "--key-format", "avro", code=1).stderr
    assert "cannot encode" in garam(healthy, "produce", topic, LARGE, "--value-format", "int", code=1).stderr


@pytest.mark.parametrize(("key", "secret", "header"), [
    ("basic.auth.user.info", "anna:s3cret", "Basic " + base64.b64encode(b"anna:s3cret").decode()),
    ("bearer.auth.token", "s3cret", "Bearer s3cret")])
def test_logins(healthy, registry, orders, tmp_path, key, secret, header):
    registry.authorization = header
    words = ("consume", orders, "-e", "--schema-registry", registry.url)
    assert "박" in garam(healthy, *words, *client_file(tmp_path, {key: secret})).stdout
    ended = garam(healthy, *words, *client_file(tmp_path, {key: secret + "x"}), code=1)
    assert "HTTP status 401" in ended.stderr and "s3cret" not in ended.stderr
    ended = garam(healthy, *words, *client_file(tmp_path, {"bearer.auth.client.secret": "s3cret"}), code=1)
    assert "bearer.auth.client.secret is not supported" in ended.stderr and "s3cret" not in ended.stderr


def test_tls_checks_both_certificates(healthy, orders, tmp_path):
    authority, other = secure.Authority(tmp_path / "authority"), secure.Authority(tmp_path / "other")
    context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=authority.certificate)
    context.verify_mode = ssl.CERT_REQUIRED
    context.load_cert_chain(authority.issue("registry", names=[f"IP:{HOST}"]).pem)
    trust = {"schema.registry.ssl.truststore.location": authority.certificate}
    identity = {"schema.registry.ssl.keystore.location": authority.issue("anna").pem}
    with schema_registry.Registry(tls=context) as registry:
        registry.register("orders-value", ORDER)

        def consume(settings, code, url=registry.url):
            return garam(healthy, "consume", orders, "-e", "--schema-registry", url,
                         *client_file(tmp_path, settings), code=code)

        assert "unavailable" in consume(trust, 1).stderr
        assert "unavailable" in consume({**dict.fromkeys(trust, other.certificate), **identity}, 1).stderr
        assert "unavailable" in consume(trust | identity, 1, registry.url.replace(HOST, "localhost")).stderr
        assert "https://" in consume(trust | identity, 1, registry.url.replace("https", "http")).stderr
        assert not registry.requests
        assert '"박"' in consume(trust | identity, 0).stdout


def test_an_absent_registry_is_reported_and_the_next_url_is_tried(healthy, registry, orders):
    absent = f"http://{HOST}:{free_ports(1)[0]}"
    assert "registry is unavailable" in consumed(healthy, orders, "--schema-registry", absent, code=1)[0]["value_error"]
    assert "decoded_value" in consumed(healthy, orders, "--schema-registry", f"{absent},{registry.url}")[0]


def test_a_registry_that_hangs_is_not_asked_for_each_record(healthy, registry, topic):
    produce(healthy, topic, [{"value": struct.pack(">bi", 0, number)} for number in range(1, 51)])
    registry.responding.clear()
    records = consumed(healthy, topic, "--schema-registry", registry.url, code=1)
    assert ["registry is unavailable" in record["value_error"] for record in records] == [True] * 50
    assert len(registry.requests) < 5


@pytest.mark.parametrize(("response", "reason"), [
    (b"\x1b[2J\xff\r\n\r\n", "invalid HTTP response"),
    (b"HTTP/1.1 200 OK\r\n\r\n<html>", "not JSON"),
    (b"HTTP/1.1 200 OK\r\n\r\n" + b"[" * 100_000, "not JSON"),
    (b'HTTP/1.1 200 OK\r\n\r\n{"schema": 5}', "no schema"),
    (b'HTTP/1.1 200 OK\r\n\r\n{"schema": "{"}', "cannot be used"),
    (b"HTTP/1.1 200 OK\r\nContent-Length: 2000000\r\n\r\n", "larger than 1 MiB"),
    (b"HTTP/1.1 302 Found\r\nLocation: /subjects\r\n\r\n", "HTTP status 302"),
], ids=["bytes", "html", "nesting", "type", "schema", "size", "redirect"])
def test_garbage_from_the_registry(healthy, registry, orders, response, reason):
    registry.garbage = response
    assert reason in consumed(healthy, orders, "--schema-registry", registry.url, code=1)[0]["value_error"]
    assert registry.requests == [("GET", "/schemas/ids/1")]


def test_dead_letters_are_found_shown_and_corrected(healthy, registry, topic):
    letters, url, schema = f"{topic}-dlt", ("--schema-registry", registry.url), registry.schemas[0]
    healthy.create_topic(letters, 1)
    records = [{"value": schema.framed(order(LARGE, "bad")), "headers": []},
               {"value": order(2, "bad"), "headers": [("__value_schema_id", schema.header())]},
               {"value": schema.framed(b"\x80"), "headers": []}]
    produce(healthy, topic, records)
    produce(healthy, letters, [{**record, "headers": record["headers"] + spring_headers(topic, 0, offset)}
                               for offset, record in enumerate(records)])

    def found(*words):
        ended = garam(healthy, "dlq", "show", letters, "--json", *words, code=1)
        return [row["letter"] for row in json.loads(ended.stdout)], ended.stderr

    assert found(*url, "--field", "name=bad", "--field", f"id={LARGE}")[0] == ["0:0"]
    matches, notes = found(*url, "--contains", '"name":"bad"')
    assert matches == ["0:0", "0:1"] and "1 record could not be decoded" in notes
    assert "3 records could not be decoded" in found("--field", "name=bad")[1]
    assert garam(healthy, "dlq", "show", letters, "0:1", *url).stdout.count('{"id":2,"name":"bad"}') == 2
    [shown] = parsed(garam(healthy, "dlq", "show", letters, "0:0", "--json", *url).stdout)
    assert shown["record"]["decoded_value"] == shown["original"]["decoded_value"] == {"id": LARGE, "name": "bad"}

    redrive, good = ("dlq", "redrive", letters, *url), json.dumps({"id": LARGE, "name": "good"})
    assert "cannot correct" in garam(healthy, *redrive, "0:0", "--value", '{"id": 1.5, "name": ""}', code=1).stderr
    assert "cannot be decoded" in garam(healthy, *redrive, "0:2", "--value", good, code=1).stderr
    assert "applies only to --value" in garam(healthy, *redrive, "--all", "--value-schema-id", 1, code=1).stderr
    garam(healthy, *redrive, "0:0", "--value", good)
    garam(healthy, *redrive, "0:1", "--value", good)
    garam(healthy, *redrive, "0:2", "--value", good, "--value-subject", "orders-value")
    corrected = order(LARGE, "good")
    assert [(record.value(), record.headers() or []) for record in stored(healthy, topic)[3:]] == [
        (schema.framed(corrected), []), (corrected, records[1]["headers"]), (schema.framed(corrected), [])]
    garam(healthy, *redrive, "0:1", "--again", "--value", "text", "--value-format", "bytes")
    assert [(record.value(), record.headers() or []) for record in stored(healthy, topic)[6:]] == [(b"text", [])]


def test_a_share_groups_letter_is_searched_and_corrected_through_its_original(healthy, registry):
    schema = registry.register("jobs", 'syntax = "proto3"; message Job { int32 size = 1; }', "PROTOBUF")
    queue, url, unknown_field = share_queue.Queue(healthy), ("--schema-registry", registry.url), b"\x10\x2a"
    queue.create_letter_topic()
    queue.produce([(None, schema.framed(b"\0\x08" + bytes([size]) + unknown_field)) for size in (1, 2)])
    queue.deliver([(0, 1, share_wire.REJECT)])
    queue.await_letters(2)
    [row] = json.loads(garam(healthy, "dlq", "show", queue.letter_topic, "--field", "size=2", "--json", *url).stdout)
    [shown] = parsed(garam(healthy, "dlq", "show", queue.letter_topic, row["letter"], "--json", *url).stdout)
    edited = json.dumps(shown["original"]["decoded_value"] | {"size": 3})
    garam(healthy, "dlq", "redrive", queue.letter_topic, row["letter"], "--value", edited, *url)
    assert values(healthy, queue.topic)[2:] == [schema.framed(b"\0\x08\3" + unknown_field)]


def test_a_share_groups_copy_keeps_a_schema_id_that_was_in_a_header(healthy, registry, topic):
    schema, url = registry.schemas[0], ("--schema-registry", registry.url)
    queue = share_queue.Queue(healthy, {"errors.deadletterqueue.copy.record.enable": "true"})
    queue.create_letter_topic()
    produce(healthy, queue.topic, [{"value": order(7, "bad"), "headers": [("__value_schema_id", schema.header())]}])
    queue.end_offset = 1
    queue.deliver([(0, 0, share_wire.REJECT)])
    queue.await_letters(1)
    search = ("dlq", "show", queue.letter_topic, "--field", "id=7")
    assert "0:0" in garam(healthy, *search, *url).stdout

    garam(healthy, "topic", "delete", queue.topic)
    assert "0:0" in garam(healthy, *search, *url).stdout
    assert consumed(healthy, queue.letter_topic, *url)[0]["decoded_value"] == {"id": 7, "name": "bad"}
    garam(healthy, "dlq", "redrive", queue.letter_topic, "0:0", "--to", topic, "--allow-unchecked")
    assert stored(healthy, topic)[0].headers() == [("__value_schema_id", schema.header())]


def test_internal_topics(healthy, orders):
    garam(healthy, "consume", orders, "-e", "--group", "readers")
    transactional_producer(healthy, "writer")
    queue = share_queue.Queue(healthy)
    queue.produce([(None, b"a")])
    queue.deliver([(0, 0, share_wire.ACCEPT)])
    records = consumed(healthy, "__consumer_offsets", "--value-format", "auto")
    assert {"OffsetCommit", "GroupMetadata", "ShareGroupMetadata", "SharePartitionState"} <= {
        record["key_schema"]["name"] for record in records}
    commit = next(record for record in records if record["decoded_key"]["data"].get("topic") == orders)
    assert commit["decoded_value"]["data"]["offset"] == 1
    record = consumed(healthy, "__transaction_state", "--value-format", "auto")[0]
    assert record["decoded_key"]["data"] == {"transactionalId": "writer"}
    assert record["decoded_value"]["data"]["transactionStatus"] == "Empty"
    assert "decoded_key" not in consumed(healthy, "__transaction_state")[0]
