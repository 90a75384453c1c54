"""Large fetch responses, which a broker sends from the page cache, never contain other bytes than were produced."""
import concurrent.futures
import contextlib
import os
import random
import resource
import socket
import struct
import threading
import time

import confluent_kafka
import pytest

from support import secure
from support.cluster import eventually
from support.processes import thread_names
from tools.cluster import wire

pytestmark = pytest.mark.garam_only

TOPIC = "large"
MIB = 1 << 20
KAFKA_STORAGE_ERROR = 56
# Where the records begin in the frame of a response to Connection.send_fetch.
RECORDS_AT = 52 + len(TOPIC)
SETTINGS = {"garam.scrub.mb.per.second": 0, "log.cleaner.backoff.ms": 50, "log.retention.check.interval.ms": 50,
            "log.segment.delete.delay.ms": 0}
# With this, a large response stays in the broker while its client does not read.
SMALL_SEND_BUFFER = {"socket.send.buffer.bytes": 65536}
# With this, the broker has less than the last megabyte of a log in its own memory.
SMALL_BATCH_CACHE = {"garam.memory.budget.bytes": 8 * MIB}
# A log begins with a Raft entry, so a read from offset 0 always verifies the file. One from here may trust the cache.
SECOND = 1


@pytest.fixture(scope="module")
def batches():
    """Batches of one record and about 100 KB. They are reused, because computing a CRC in Python is slow."""
    return [wire.batch([random.Random(number).randbytes(97_000 + 1001 * number)], key=b"key") for number in range(7)]


def start(make_cluster, settings=None, segment_bytes=1 << 30):
    cluster = make_cluster(1, SETTINGS | (settings or {})).start()
    cluster.create_topic(TOPIC, 1, 1, {"segment.bytes": str(segment_bytes)})
    return cluster


def produce(cluster, batches, count, partition=0):
    """Returns the batches as a fetch must return them."""
    epoch = cluster.metadata([TOPIC]).topics[TOPIC].partitions[partition].epoch
    stored = []
    with cluster[1].connect() as connection:
        for offset in range(count):
            batch = batches[(offset + partition) % len(batches)]
            assert connection.produce(TOPIC, partition, batch) == (wire.NONE, offset)
            stored.append(struct.pack(">q4si", offset, batch[8:12], epoch) + batch[16:])
    return stored


def send_threads(broker):
    return {name for name in thread_names(broker.process) if name.startswith("garam-send")}


def has_sent_ranges(broker):
    return bool(send_threads(broker))


def first_segment(broker):
    return min(broker.data.glob(f"{TOPIC}-0.*/*.log"))


def begin_fetch(broker, offset, size_max):
    """Returns a connection on which the response has begun to arrive, and is unread."""
    connection = broker.connect()
    connection.send_fetch(TOPIC, 0, offset, size_max=size_max)
    if not connection.socket.recv(1, socket.MSG_PEEK):
        connection.close()
        raise wire.ConnectionLost("the connection was closed")
    return connection


def finish_fetch(connection, stored):
    """Reads until the response or the connection ends. What arrives of the records must be a prefix of `stored`.

    Returns whether the response was complete and had records.
    """
    frame = bytearray()

    def is_complete():
        return len(frame) >= 4 and len(frame) == 4 + int.from_bytes(frame[:4], "big")

    with connection, contextlib.suppress(ConnectionResetError):
        while not is_complete() and (part := connection.socket.recv(MIB)):
            frame += part
    is_prefix = b"".join(stored).startswith(frame[RECORDS_AT:])
    assert is_prefix, "the client has received other bytes"
    return is_complete() and len(frame) > RECORDS_AT


@pytest.mark.parametrize("protocol", ["PLAINTEXT", "SSL"])
def test_fetches_return_the_produced_batches_across_segments_and_a_restart(make_cluster, batches, protocol):
    cluster = make_cluster(1, SETTINGS)
    if protocol == "SSL":
        secure.configure(cluster, protocol, authorizer=False)
    broker = cluster.start()[1]
    cluster.create_topic(TOPIC, 3, 1, {"segment.bytes": str(2 * MIB)})
    stored = [produce(cluster, batches, count, partition) for partition, count in enumerate((70, 1, 50))]
    assert len(list(broker.data.glob(f"{TOPIC}-0.*/*.log"))) > 2

    def read_all(size_max):
        found = [[] for _ in stored]
        with broker.connect() as connection:
            while any(len(read) < len(expected) for read, expected in zip(found, stored, strict=True)):
                wanted = [{"partition": partition, "fetch_offset": len(read), "partition_max_bytes": size_max}
                          for partition, read in enumerate(found)]
                (topic,) = connection.call("Fetch", 12, max_wait_ms=500, min_bytes=1, max_bytes=2 * size_max,
                                           topics=[{"topic": TOPIC, "partitions": wanted}])["responses"]
                assert any(result["records"] for result in topic["partitions"])
                for result in topic["partitions"]:
                    assert result["error_code"] == wire.NONE
                    found[result["partition_index"]] += [one.raw for one in wire.batches(result["records"] or b"")]
        return found

    for is_restarted in (False, True):
        if is_restarted:
            assert broker.terminate() == 0
            cluster.start().wait_whole(TOPIC)
        for size_max in (350_000, MIB, 16 * MIB):
            is_equal = read_all(size_max) == stored
            assert is_equal, f"with at most {size_max} bytes per partition"
        assert has_sent_ranges(broker) == (protocol == "PLAINTEXT")


def test_a_smaller_response_does_not_share_a_thread_with_replays(make_cluster, batches):
    cluster = start(make_cluster, SMALL_BATCH_CACHE)
    broker, stored = cluster[1], produce(cluster, batches, 30)[SECOND:]
    assert finish_fetch(begin_fetch(broker, SECOND, 350_000), stored)
    assert send_threads(broker) == {"garam-send"}
    assert finish_fetch(begin_fetch(broker, SECOND, MIB), stored)
    assert send_threads(broker) == {"garam-send", "garam-send-blk"}


def test_read_committed_skips_the_aborted_transactions_of_a_large_response(make_cluster):
    cluster = start(make_cluster, SMALL_BATCH_CACHE, segment_bytes=2 * MIB)
    servers = {"bootstrap.servers": cluster.bootstrap()}
    producer = confluent_kafka.Producer(servers | {"transactional.id": "large", "batch.size": 100_000})
    producer.init_transactions(30)
    committed = []
    for number in range(12):
        values = [random.Random(f"{number}/{i}").randbytes(40_000) for i in range(5 + number)]
        producer.begin_transaction()
        for value in values:
            producer.produce(TOPIC, value, partition=0)
        assert producer.flush(30) == 0
        if number % 3 == 1:
            producer.abort_transaction(30)
        else:
            producer.commit_transaction(30)
            committed += values
    consumer = confluent_kafka.Consumer(servers | {"group.id": "large", "isolation.level": "read_committed",
                                                   "check.crcs": True, "enable.auto.commit": False})
    with contextlib.closing(consumer):
        consumer.assign([confluent_kafka.TopicPartition(TOPIC, 0, 0)])
        is_equal = [message.value() for message in consumer.consume(len(committed), 30)] == committed
    assert is_equal
    assert has_sent_ranges(cluster[1])


def evict(file, position=0):
    os.fsync(file.fileno())
    os.posix_fadvise(file.fileno(), position, 0, os.POSIX_FADV_DONTNEED)


def can_evict(directory):
    with open(directory / "probe", "w+b", buffering=0) as file:
        file.write(b"x" * 4096)
        evict(file)
        blocks = resource.getrusage(resource.RUSAGE_THREAD).ru_inblock
        os.pread(file.fileno(), 1, 0)
        return resource.getrusage(resource.RUSAGE_THREAD).ru_inblock > blocks


def damage_the_disk(file, position, evicted_from=0):
    """Leaves no trace in memory or in the modification time."""
    before = os.stat(file.fileno())
    os.pwrite(file.fileno(), b"damage", position)
    evict(file, evicted_from)
    os.utime(file.fileno(), ns=(before.st_atime_ns, before.st_mtime_ns))


def overwrite_cached_bytes(file, position):
    """The kernel takes modification times from a coarse clock, so the write is repeated until its time is later."""
    began = time.time_ns()
    eventually(lambda: os.pwrite(file.fileno(), b"damage", position) and os.stat(file.fileno()).st_mtime_ns > began)


@pytest.mark.parametrize("damage", [damage_the_disk, overwrite_cached_bytes])
def test_damage_to_recently_written_batches_is_found_before_it_is_served(make_cluster, batches, tmp_path, damage):
    if damage is damage_the_disk and not can_evict(tmp_path):
        pytest.skip("the temporary directory's file system keeps its pages in memory, as tmpfs does")
    cluster = start(make_cluster, SMALL_BATCH_CACHE)
    broker, stored, damaged = cluster[1], produce(cluster, batches, 30), 3
    segment = first_segment(broker)
    with open(segment, "r+b", buffering=0) as file:
        damage(file, file.read().index(stored[damaged]) + 50_000)
    # A broker that finds the damage after it has begun the response closes the connection.
    assert any(finish_fetch(begin_fetch(broker, SECOND, 4 * MIB), stored[SECOND:damaged]) for _ in range(2))
    with broker.connect() as connection:
        assert connection.fetch(TOPIC, 0, damaged).error == KAFKA_STORAGE_ERROR
    assert finish_fetch(begin_fetch(broker, damaged + 1, 4 * MIB), stored[damaged + 1:])
    eventually(lambda: f"{segment.name} is damaged" in broker.log_text(), what="the damage is logged")
    assert has_sent_ranges(broker)


def test_damage_that_the_kernel_reads_ahead_is_found_before_it_is_served(make_cluster, batches, tmp_path):
    if not can_evict(tmp_path):
        pytest.skip("the temporary directory's file system keeps its pages in memory, as tmpfs does")
    cluster = start(make_cluster, SMALL_BATCH_CACHE)
    broker, stored, damaged = cluster[1], produce(cluster, batches, 60), 26
    with open(first_segment(broker), "r+b", buffering=0) as file:
        damage_the_disk(file, file.read().index(stored[damaged]) + 50_000, evicted_from=2 * MIB)
    for offset in range(SECOND, damaged):
        assert any(finish_fetch(begin_fetch(broker, offset, 350_000), stored[offset:damaged]) for _ in range(2))
    with broker.connect() as connection:
        assert connection.fetch(TOPIC, 0, damaged).error == KAFKA_STORAGE_ERROR
    assert has_sent_ranges(broker)


def remove_first_segment(broker, cause):
    with broker.connect() as connection:
        if cause == "deletion":
            assert connection.delete_topic(TOPIC) == wire.NONE
            return
        name, value = {"retention": ("retention.bytes", "1"), "compaction": ("cleanup.policy", "compact")}[cause]
        change = {"resource_type": 2, "resource_name": TOPIC,
                  "configs": [{"name": name, "config_operation": 0, "value": value}]}
        (result,) = connection.call("IncrementalAlterConfigs", 1, resources=[change])["responses"]
        assert result["error_code"] == wire.NONE


@pytest.mark.parametrize("cause", ["deletion", "retention", "compaction"])
@pytest.mark.parametrize("waits_in", ["broker", "socket"])
def test_a_stalled_client_gets_the_right_bytes_of_a_segment_that_is_removed(make_cluster, batches, waits_in, cause):
    """A socket refers to the file's cached pages until its peer has read them, also after the broker has let go."""
    cluster = start(make_cluster, SMALL_SEND_BUFFER if waits_in == "broker" else {}, segment_bytes=7 * MIB)
    broker, stored = cluster[1], produce(cluster, batches, 80)
    offsets, size_max = ([SECOND], 8 * MIB) if waits_in == "broker" else (range(SECOND, 70, 3), 450_000)
    stalled = {offset: begin_fetch(broker, offset, size_max) for offset in offsets}
    segment = first_segment(broker)
    # The broker would not truncate a file that is open for reading.
    with open(segment, "rb", buffering=0, opener=lambda path, _: os.open(path, os.O_PATH)) as file:
        remove_first_segment(broker, cause)
        eventually(lambda: not segment.exists() or segment.stat().st_ino != os.stat(file.fileno()).st_ino,
                   what="the segment has left the log")
        # A response that is waiting in the broker keeps the file. A topic's deletion may end that response.
        keeps_file = waits_in == "broker" and cause != "deletion"
        if keeps_file:
            assert finish_fetch(stalled.pop(SECOND), stored[SECOND:])
        eventually(lambda: os.stat(file.fileno()).st_size <= 2 * MIB, what="the file is freed")
    for offset, connection in stalled.items():
        assert finish_fetch(connection, stored[offset:]) or waits_in == "broker"
    assert has_sent_ranges(broker)
    assert "is damaged" not in broker.log_text()
    assert broker.terminate() == 0


def test_a_broker_stops_cleanly_while_it_sends_large_responses(make_cluster, batches):
    cluster = start(make_cluster, SMALL_SEND_BUFFER)
    broker, stored = cluster[1], produce(cluster, batches, 80)[SECOND:]
    stalled = begin_fetch(broker, SECOND, 8 * MIB)
    readers = 3
    is_reading = threading.Semaphore(0)

    def read_until_the_stop():
        with contextlib.suppress(wire.ConnectionLost, ConnectionResetError):
            while True:
                begin_fetch(broker, SECOND, 8 * MIB).close()  # The broker sends to a socket that has been reset.
                finish_fetch(begin_fetch(broker, SECOND, 8 * MIB), stored)
                is_reading.release()

    with concurrent.futures.ThreadPoolExecutor(readers) as pool:
        reads = [pool.submit(read_until_the_stop) for _ in range(readers)]
        have_read = all(is_reading.acquire(timeout=30) for _ in range(2 * readers))
        assert broker.terminate() == 0
    for read in reads:
        read.result()
    assert have_read
    assert not finish_fetch(stalled, stored)
