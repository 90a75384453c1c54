"""Batch compression: the topic's codec, rejected batches, and that decompressing large batches does not block
other clients."""
import contextlib
import pathlib

import confluent_kafka
import pytest

from support.compressed import batch_of_zeros
from tools.cluster import wire

CODES = {"uncompressed": 0, "gzip": 1, "snappy": 2, "lz4": 3, "zstd": 4}
ONE_MIB = 1 << 20


def created(cluster, name, partitions=1, **configs):
    cluster.create_topic(name, partitions,
                         configs={key.replace("_", "."): str(value) for key, value in configs.items()})
    return name


def read_all(cluster, topic, count):
    consumer = confluent_kafka.Consumer({"bootstrap.servers": cluster.bootstrap(), "group.id": topic,
                                         "auto.offset.reset": "earliest"})
    consumer.assign([confluent_kafka.TopicPartition(topic, 0, 0)])
    try:
        found = [consumer.poll(10) for _ in range(count)]
        assert all(message and not message.error() for message in found), found
        return [message.value() for message in found]
    finally:
        consumer.close()


@pytest.mark.parametrize("kind", CODES)
def test_batches_are_stored_with_the_topics_codec(shared, kind):
    topic = created(shared, f"stored-{kind}", compression_type=kind)
    values = [b"%d " % i * 1000 for i in range(3)]
    for codec in ("none", "lz4"):
        producer = confluent_kafka.Producer({"bootstrap.servers": shared.bootstrap(),
                                             "compression.type": codec, "linger.ms": 50})
        for value in values:
            producer.produce(topic, value, partition=0)
        assert producer.flush(20) == 0
    assert read_all(shared, topic, 6) == values * 2
    with shared.connect_leader(topic) as connection:
        found = wire.batches(connection.fetch(topic, 0, 0).data)
    assert {batch.attributes & 7 for batch in found} == {CODES[kind]}
    assert all(wire.crc_is_right(batch) for batch in found)


def test_a_record_that_decompresses_beyond_the_limit_is_rejected(shared):
    topic = created(shared, "unpacked-limit", max_decompressed_message_bytes=1000)
    with shared.connect_leader(topic) as connection:
        small, large = (batch_of_zeros(size) for size in (900, 1100))
        assert connection.produce(topic, 0, small).error == wire.NONE
        assert connection.produce(topic, 0, large).error == wire.INVALID_RECORD


def test_offloaded_decompression_preserves_the_order_of_batches(shared):
    topic = created(shared, "unpacked-in-order")
    large = batch_of_zeros(20 * ONE_MIB)
    with shared.connect_leader(topic) as connection:
        sent = [connection.send_produce(topic, 0, data)
                for data in (large, wire.batch([b"small"]), large, wire.batch([b"small"]))]
        assert [connection.receive_produce(each) for each in sent] == [
            wire.Produced(wire.NONE, offset) for offset in range(4)]


def cpu_ticks(broker):
    """The CPU time of the broker's event loops, and that of its other threads."""
    ticks = {True: 0, False: 0}
    for thread in pathlib.Path(f"/proc/{broker.process.pid}/task").glob("*/stat"):
        with contextlib.suppress(OSError):  # The thread has ended.
            name, fields = thread.read_text().rsplit(") ", 1)
            ticks["(garam-shard-" in name] += sum(map(int, fields.split()[11:13]))
    return ticks[True], ticks[False]


@pytest.mark.garam_only
def test_decompressing_large_batches_does_not_block_other_clients(shared):
    """Each batch has 40 KB and decompresses to 40 MiB. The event loops, which serve all clients, must not do that."""
    topic = created(shared, "unpacked-much", partitions=8)
    leader = shared.leads_most(topic)
    led = [index for index, node in shared.leaders(topic).items() if node == leader.node]
    large = batch_of_zeros(40 * ONE_MIB)
    before = cpu_ticks(leader)
    with leader.connect(timeout=60) as connection, leader.connect() as other:
        for index in led * 4:
            sent = connection.send_produce(topic, index, large, timeout=60)
            assert other.produce(topic, led[0], wire.batch([b"small"])).error == wire.NONE
            assert connection.receive_produce(sent).error == wire.NONE
    loops, other_threads = (now - then for now, then in zip(cpu_ticks(leader), before, strict=True))
    assert loops < other_threads
