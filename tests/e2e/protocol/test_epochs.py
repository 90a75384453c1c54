"""The end offsets of leader epochs, which consumers request to validate a position from an older leader.

The expected values are Kafka's responses. GARAMD=kafka runs the test against Kafka's broker.
"""
import struct

from support import kafka_wire as wire

OFFSET_FOR_LEADER_EPOCH = 23
DELETE_RECORDS = 21
TOPIC = "epochs"
UNKNOWN = (wire.NONE, -1, -1)


def end_of(connection, epoch):
    """OffsetForLeaderEpoch version 3: (error, epoch, end offset)."""
    part = struct.pack(">iii", 0, -1, epoch)
    reader = connection.call(OFFSET_FOR_LEADER_EPOCH, 3, struct.pack(">i", -1) + wire.array(
        [wire.string(TOPIC) + wire.array([part])]))
    reader.number("i")

    def partition():
        error, _, found, offset = (reader.number(form) for form in "hiiq")
        return error, found, offset

    ((_, (result,)),) = reader.array(lambda: (reader.string(), reader.array(partition)))
    return result


def fetch_after(connection, epoch, offset):
    """Fetch version 12 by a consumer at `offset` in `epoch`. Returns (error, bytes, diverging epoch)."""
    part = struct.pack(">iiqiqi", 0, -1, offset, epoch, -1, 1 << 20) + b"\0"
    body = struct.pack(">iiiibii", -1, 10, 1, 1 << 20, 0, 0, -1)
    name = bytes([len(TOPIC) + 1]) + TOPIC.encode()
    reader = connection.call(wire.FETCH, 12, b"\0" + body + b"\2" + name + b"\2" + part + b"\0\1\1\0")
    reader.take(1 + 4 + 2 + 4 + 1 + len(name) + 1 + 4)
    error = reader.number("h")
    reader.take(24)
    aborted = reader.take(1)[0]
    assert aborted <= 1
    reader.take(4)
    size, shift, byte = 0, 0, 0x80
    while byte & 0x80:
        byte = reader.take(1)[0]
        size |= (byte & 0x7f) << shift
        shift += 7
    reader.take(max(size - 1, 0))
    diverging = None
    for _ in range(reader.take(1)[0]):
        tag, _ = reader.take(1)[0], reader.take(1)[0]
        assert tag == 0
        diverging = reader.number("i"), reader.number("q")
        reader.take(1)
    return error, max(size - 1, 0), diverging


def delete_before(connection, offset):
    part = struct.pack(">iq", 0, offset)
    reader = connection.call(DELETE_RECORDS, 1, wire.array(
        [wire.string(TOPIC) + wire.array([part])]) + struct.pack(">i", 10_000))
    reader.number("i")
    ((_, ((_, start, error),)),) = reader.array(lambda: (reader.string(), reader.array(
        lambda: tuple(reader.number(form) for form in "iqh"))))
    assert (error, start) == (wire.NONE, offset)


def write_three(cluster):
    """Writes three records and returns their leader epoch."""
    with cluster.connect_leader(TOPIC) as connection:
        for _ in range(3):
            assert connection.produce(TOPIC, 0, wire.batch([b"record"])).error == wire.NONE
    return cluster.read_partition(TOPIC, 0)[-1].leader_epoch


def restart(cluster, times=1):
    for _ in range(times):
        cluster[1].terminate()
        cluster[1].start()
        cluster.wait_ready()


def test_the_end_offset_of_every_epoch_matches_kafka(make_cluster):
    cluster = make_cluster(1).start()
    cluster.create_topic(TOPIC, 1)
    first = write_three(cluster)
    restart(cluster)
    second = write_three(cluster)
    restart(cluster, times=2)  # One epoch in between has no records.
    last = write_three(cluster)
    assert first < second < last - 1

    with cluster.connect_leader(TOPIC) as leader:
        assert end_of(leader, -1) == UNKNOWN
        assert end_of(leader, first) == (wire.NONE, first, 3)
        assert end_of(leader, second) == (wire.NONE, second, 6)
        assert end_of(leader, last - 1) == (wire.NONE, second, 6)
        assert end_of(leader, last) == (wire.NONE, last, 9)
        assert end_of(leader, last + 1) == UNKNOWN
        assert fetch_after(leader, first, 3)[::2] == (wire.NONE, None)
        assert fetch_after(leader, first, 4) == (wire.NONE, 0, (first, 3))
        assert fetch_after(leader, last - 1, 6) == (wire.NONE, 0, (second, 6))
        assert fetch_after(leader, first, 100) == (wire.NONE, 0, (first, 3))
        assert fetch_after(leader, last, 9) == (wire.NONE, 0, None)
        assert fetch_after(leader, last, 100) == (wire.NONE, 0, (last, 9))
        assert fetch_after(leader, last + 1, 6)[0] == wire.OFFSET_OUT_OF_RANGE

        delete_before(leader, 4)
        assert fetch_after(leader, first, 3)[0] == wire.OFFSET_OUT_OF_RANGE
        assert end_of(leader, first) == (wire.NONE, first, 4)
        assert end_of(leader, second) == (wire.NONE, second, 6)
        assert fetch_after(leader, first, 4)[::2] == (wire.NONE, None)

        # The log is empty. A consumer that had read everything continues from here.
        delete_before(leader, 9)
        for epoch in (first, second, last - 1, last):
            assert end_of(leader, epoch) == (wire.NONE, epoch, 9)
            assert fetch_after(leader, epoch, 9) == (wire.NONE, 0, None)
        assert end_of(leader, last + 1) == UNKNOWN
    restart(cluster)
    with cluster.connect_leader(TOPIC) as leader:
        assert end_of(leader, first) == (wire.NONE, first, 9)
        assert end_of(leader, last) == (wire.NONE, last, 9)
