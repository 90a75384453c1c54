"""The end offsets of leader epochs, which consumers request to validate a position from an older leader.

The expected values are Kafka's responses. GARAMD=kafka runs the test against Kafka's broker.
"""
from tools.cluster import wire

TOPIC = "epochs"
UNKNOWN = (wire.NONE, -1, -1)


def end_of(connection, epoch):
    """Returns the error, the epoch and its end offset."""
    topics = [{"topic": TOPIC, "partitions": [{"partition": 0, "leader_epoch": epoch}]}]
    found = wire.only_partition(connection.call("OffsetForLeaderEpoch", 3, replica_id=-1, topics=topics)["topics"])
    return found["error_code"], found["leader_epoch"], found["end_offset"]


def fetch_after(connection, epoch, offset):
    """A fetch by a consumer at `offset` in `epoch`. Returns (error, bytes, diverging epoch)."""
    wanted = {"partition": 0, "fetch_offset": offset, "last_fetched_epoch": epoch, "partition_max_bytes": 1 << 20}
    found = wire.only_partition(connection.call("Fetch", 12, max_wait_ms=10, min_bytes=1, max_bytes=1 << 20,
                                                topics=[{"topic": TOPIC, "partitions": [wanted]}])["responses"])
    assert not found["aborted_transactions"] and not found.keys() & {"current_leader", "snapshot_id"}
    diverging = found.get("diverging_epoch")
    return found["error_code"], len(found["records"] or b""), diverging and tuple(diverging.values())


def delete_before(connection, offset):
    topics = [{"name": TOPIC, "partitions": [{"partition_index": 0, "offset": offset}]}]
    found = wire.only_partition(connection.call("DeleteRecords", 1, topics=topics, timeout_ms=10_000)["topics"])
    assert (found["error_code"], found["low_watermark"]) == (wire.NONE, offset)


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
