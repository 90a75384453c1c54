"""Dead letters of share groups (KIP-1191). The tests without `garam_only` also pass with GARAMD=kafka."""
import contextlib
import re
import time
import typing
from collections.abc import Iterator

import pytest

from support import share_wire as share
from support.cluster import Cluster, eventually
from support.kafka_broker import IS_KAFKA
from support.share_queue import KeyAndValue, Queue
from support.share_wire import ACCEPT, NONE, REJECT, RELEASE, WAIT
from tools.cluster import wire
from tools.cluster.ports import HOST, free_ports

COPY = {"errors.deadletterqueue.copy.record.enable": "true"}
REJECTED, EXHAUSTED = b"Offset rejected by client.", b"Offset delivery count exceeded the threshold."
TOPIC_RESOURCE, BROKER_RESOURCE = 2, 4


@pytest.fixture(scope="module")
def shared(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    count = 1 if IS_KAFKA else 3
    with contextlib.closing(Cluster(tmp_path_factory.mktemp("shared"), count, share.FAST_SETTINGS)) as cluster:
        for broker, port in zip(cluster.brokers.values(), free_ports(count), strict=True):
            broker.settings["garam.http.listener"] = f"{HOST}:{port}"
        yield cluster.start()


def set_config(cluster: Cluster, kind: int, name: str, key: str, value: str) -> None:
    with cluster.running()[0].connect() as connection:
        (result,) = connection.call("IncrementalAlterConfigs", 1, resources=[{
            "resource_type": kind, "resource_name": name,
            "configs": [{"name": key, "config_operation": share.SET, "value": value}]}])["responses"]
    assert result["error_code"] == NONE, result


def metric(cluster: Cluster, series: str) -> float:
    """The sum over the running brokers."""
    pages = (cluster.admin(broker.node, "/metrics")[1] for broker in cluster.running())
    return sum(float(value) for page in pages for value in re.findall(rf"^{re.escape(series)} (\S+)$", page, re.M))


def await_log(cluster: Cluster, text: str) -> None:
    eventually(lambda: any(text in broker.log_text() for broker in cluster.running()), WAIT, f"'{text}' in a log")


def offset_of(letter: typing.Any) -> int:
    return int(dict(letter.headers)["__dlq.errors.offset"])


def contents(letters: list[typing.Any]) -> dict[int, KeyAndValue]:
    """By source offset. A failover may repeat a letter."""
    return {offset_of(letter): (letter.key, letter.value) for letter in letters}


def test_a_rejected_record_gets_a_letter_with_headers_only(healthy: Cluster) -> None:
    queue = Queue(healthy, partition=3)
    queue.create_letter_topic(partitions=2)
    queue.produce([(b"key", b"value")] * 3)
    before_ms = int(time.time() * 1000)
    queue.deliver([(0, 2, [ACCEPT, REJECT, ACCEPT])])
    (letter,) = queue.await_letters(1, partition=1)
    assert (letter.key, letter.value) == (None, None)
    assert letter.timestamp >= before_ms
    assert letter.headers == [
        ("__dlq.errors.topic", queue.topic.encode()), ("__dlq.errors.partition", b"3"), ("__dlq.errors.offset", b"1"),
        ("__dlq.errors.group", queue.group.encode()), ("__dlq.errors.delivery.count", b"1"),
        ("__dlq.errors.message", REJECTED)]
    assert healthy.read_partition(queue.letter_topic, 0) == []


def test_a_record_at_the_delivery_limit_gets_a_letter(healthy: Cluster) -> None:
    queue = Queue(healthy, {"share.delivery.count.limit": 2})
    queue.create_letter_topic()
    queue.produce([(None, b"poison")])
    queue.deliver([(0, 0, RELEASE)], [(0, 0, RELEASE)])
    (letter,) = queue.await_letters(1)
    assert letter.headers[-2:] == [("__dlq.errors.delivery.count", b"2"), ("__dlq.errors.message", EXHAUSTED)]


@pytest.mark.parametrize("codec", ["none", "gzip"])
def test_a_letter_copies_the_key_and_the_value(healthy: Cluster, codec: str) -> None:
    queue = Queue(healthy, COPY)
    queue.create_letter_topic()
    records: list[KeyAndValue] = [(b"a", b"1" * 1000), (b"b", b"accepted"), (None, b"\xff\0"), (b"d", None), (b"", b"")]
    queue.produce(records, codec)
    queue.deliver([(0, 4, [REJECT, ACCEPT, REJECT, REJECT, REJECT])])
    letters = queue.await_letters(4)
    assert len(letters) == 4
    assert contents(letters) == {offset: records[offset] for offset in (0, 2, 3, 4)}
    assert all("trace" not in dict(letter.headers) for letter in letters)


def test_letters_have_the_compression_of_their_topic(healthy: Cluster) -> None:
    queue = Queue(healthy, COPY)
    queue.create_letter_topic({"compression.type": "gzip"})
    queue.produce([(b"key", b"value")])
    queue.deliver([(0, 0, REJECT)])
    assert contents(queue.await_letters(1)) == {0: (b"key", b"value")}
    (batch,) = healthy.read_partition(queue.letter_topic, 0)
    assert batch.attributes == wire.CODECS["gzip"]


def test_a_missing_topic_is_created_if_the_broker_allows_it(healthy: Cluster) -> None:
    set_config(healthy, BROKER_RESOURCE, "", "errors.deadletterqueue.auto.create.topics.enable", "true")
    try:
        queue = Queue(healthy)
        queue.produce([(None, b"value")])
        queue.deliver([(0, 0, REJECT)])
        assert len(queue.await_letters(1)) == 1
    finally:
        set_config(healthy, BROKER_RESOURCE, "", "errors.deadletterqueue.auto.create.topics.enable", "false")


@pytest.mark.garam_only
def test_a_full_window_of_rejected_records_gets_one_letter_each_in_order(healthy: Cluster) -> None:
    queue = Queue(healthy, COPY)
    queue.create_letter_topic({"max.message.bytes": "50000"})
    records: list[KeyAndValue] = [(None, b"%d" % offset) for offset in range(2000)]
    queue.produce(records)
    written = metric(healthy, "garam_share_dead_letters_written_total")
    queue.deliver([(0, 1999, REJECT)])
    assert [(letter.key, letter.value) for letter in queue.await_letters(2000)] == records
    assert metric(healthy, "garam_share_dead_letters_written_total") == written + 2000


@pytest.mark.garam_only
def test_a_record_that_is_too_large_gets_a_letter_with_headers_only(healthy: Cluster) -> None:
    queue = Queue(healthy, COPY)
    queue.create_letter_topic({"max.message.bytes": "2000"})
    queue.produce([(b"a", b"small"), (b"b", b"x" * 2000), (b"c", b"small")])
    queue.deliver([(0, 2, REJECT)])
    assert contents(queue.await_letters(3)) == {0: (b"a", b"small"), 1: (None, None), 2: (b"c", b"small")}
    assert metric(healthy, 'garam_share_dead_letters_without_record_total{reason="too_large"}') == 1
    await_log(healthy, f"because they exceed max.message.bytes of {queue.letter_topic}")


@pytest.mark.garam_only
def test_keyless_letters_get_keys_in_a_compacted_topic(healthy: Cluster) -> None:
    queue = Queue(healthy, COPY)
    queue.create_letter_topic({"cleanup.policy": "compact"})
    queue.produce([(None, b"value"), (None, None)])
    queue.deliver([(0, 1, REJECT)])
    keys, values = zip(*contents(queue.await_letters(2)).values(), strict=True)
    assert all(keys) and keys[0] != keys[1] and values == (b"value", b"")


@pytest.mark.garam_only
def test_a_last_attempt_in_a_compressed_batch_is_acquired_alone(healthy: Cluster) -> None:
    queue = Queue(healthy, {"share.delivery.count.limit": 2})
    queue.create_letter_topic()
    queue.produce([(None, bytes(1000))] * 3, "gzip")
    queue.deliver([(0, 2, RELEASE)], [(0, 0, RELEASE)])  # Leaving would exhaust any other acquired record.
    queue.deliver([(1, 1, ACCEPT)], [(2, 2, ACCEPT)])
    assert list(contents(queue.await_letters(1))) == [0]


@pytest.mark.garam_only
def test_letters_wait_until_an_operator_has_corrected_their_topic(healthy: Cluster) -> None:
    missing, disabled, working = (Queue(healthy) for _ in range(3))
    disabled.create_letter_topic({"errors.deadletterqueue.group.enable": "false"})
    working.create_letter_topic()
    failures = metric(healthy, "garam_share_dead_letter_failures_total")
    for queue in (missing, disabled, working):
        queue.produce([(None, b"value")])
        queue.deliver([(0, 0, REJECT)])
    assert len(working.await_letters(1)) == 1
    await_log(healthy, f"the dead-letter topic {missing.letter_topic} does not exist")
    await_log(healthy, f"topic {disabled.letter_topic} does not accept dead letters")
    assert [queue.start_offset() for queue in (missing, disabled)] == [0, 0]
    assert metric(healthy, "garam_share_dead_letter_failures_total") >= failures + 2

    missing.create_letter_topic()
    set_config(healthy, TOPIC_RESOURCE, disabled.letter_topic, "errors.deadletterqueue.group.enable", "true")
    assert [len(queue.await_letters(1)) for queue in (missing, disabled)] == [1, 1]


@pytest.mark.garam_only
def test_removing_the_topic_setting_discards_the_waiting_letters(healthy: Cluster) -> None:
    queue = Queue(healthy)
    queue.produce([(None, b"value")])
    queue.deliver([(0, 0, REJECT)])
    await_log(healthy, f"the dead-letter topic {queue.letter_topic} does not exist")
    share.set_group_configs(healthy, queue.group, {"errors.deadletterqueue.topic.name": ""})
    eventually(lambda: queue.start_offset() == 1, WAIT, "the record is archived")
    await_log(healthy, f"{queue.topic}-0: archiving records without their dead letters")


@pytest.mark.garam_only
def test_a_waiting_record_that_is_deleted_still_gets_its_letter(healthy: Cluster) -> None:
    queue = Queue(healthy, COPY)
    queue.produce([(None, b"deleted"), (None, b"deleted")])
    queue.produce([(None, b"kept")])
    queue.deliver([(0, 2, REJECT)])
    with healthy.connect_leader(queue.topic) as connection:
        (result,) = connection.call("DeleteRecords", 2, timeout_ms=10_000, topics=[
            {"name": queue.topic, "partitions": [{"partition_index": 0, "offset": 2}]}])["topics"]
    assert result["partitions"][0]["low_watermark"] == 2
    queue.create_letter_topic()
    assert contents(queue.await_letters(3)) == {0: (None, None), 1: (None, None), 2: (None, b"kept")}
    assert metric(healthy, 'garam_share_dead_letters_without_record_total{reason="unreadable"}') == 2


@pytest.mark.garam_only
@pytest.mark.parametrize("killed", ["leader", "all"])
def test_waiting_letters_are_written_after_a_crash_without_a_consumer(healthy: Cluster, killed: str) -> None:
    queue = Queue(healthy, COPY)
    queue.produce([(None, b"first"), (None, b"accepted"), (None, b"last")])
    queue.deliver([(0, 2, [REJECT, ACCEPT, REJECT])])
    try:
        if killed == "leader":
            healthy.leader(queue.topic).kill()
        else:
            healthy.kill_all()
            healthy.start()
        healthy.wait_ready()
        queue.create_letter_topic()
        letters = queue.await_letters(2)
        assert contents(letters) == {0: (None, b"first"), 2: (None, b"last")}
        assert {dict(letter.headers)["__dlq.errors.message"] for letter in letters} == {REJECTED}
    finally:
        for broker in healthy.brokers.values():
            if not broker.is_running():
                broker.start()
