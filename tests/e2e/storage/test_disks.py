"""Brokers whose disks have rotted while they were down, or fail and stall under them."""
import re
import struct

import pytest

from support import syscalls
from support.cluster import await_line, eventually
from support.copies import delete_records
from tools.cluster import wire

TOPIC = "rotten"
PARTITIONS = 3
VALUE = b"." * 50_000
RECORDS = 80  # Of each partition: about four segments.
VICTIM = 2


@pytest.fixture(scope="module")
def broker_settings():
    # A healed broker leads again what it is to lead, so that all is read through it.
    return {"garam.leader.settle.ms": 300}


def value(partition, number):
    return b"%d/%d " % (partition, number) + VALUE


def fill(cluster):
    cluster.create_topic(TOPIC, PARTITIONS, 3, {"segment.bytes": "1048576"})
    for partition in range(PARTITIONS):
        with cluster.connect_leader(TOPIC, partition) as connection:
            for number in range(RECORDS):
                got = connection.produce(TOPIC, partition,
                                         wire.batch([value(partition, number)]))
                assert got.error == wire.NONE
    cluster.wait_whole(TOPIC, PARTITIONS)


def led_by(cluster, node):
    """The partition that the broker is to lead."""
    return next(i for i, nodes in enumerate(cluster.replicas(TOPIC)) if nodes[0] == node)


def segments(broker, partition):
    return sorted(broker.data.glob(f"{TOPIC}-{partition}.*[0-9]/*.log"))


def flip_a_byte(path, at):
    with open(path, "r+b") as file:
        file.seek(at)
        byte = file.read(1)[0]
        file.seek(at)
        file.write(bytes([byte ^ 0x10]))


def check_all_readable_through(cluster, node):
    eventually(lambda: cluster.leaders(TOPIC)[led_by(cluster, node)] == node, 30,
               "the healed broker leads")
    for partition in range(PARTITIONS):
        found = cluster.read_partition(TOPIC, partition)
        read = [record for one in found for record in wire.records(one)]
        assert len(read) == RECORDS
        for number, record in enumerate(read):
            assert record.value == value(partition, number)


@pytest.mark.parametrize("where", ["middle", "last"])
def test_a_flipped_byte_is_found_said_and_healed(three, where):
    fill(three)
    victim = three[VICTIM]
    partition = led_by(three, VICTIM)
    assert victim.terminate() == 0
    paths = segments(victim, partition)
    assert len(paths) > 3
    damaged = paths[len(paths) // 2] if where == "middle" else paths[-1]
    flip_a_byte(damaged, damaged.stat().st_size // 2)
    victim.start()
    three.wait_ready()
    eventually(lambda: f"{damaged.name} is damaged" in victim.log_text(), 60, "the damage is found")
    eventually(lambda: "has recovered any records" in victim.log_text(), 60, "it is healed")
    three.wait_whole(TOPIC, PARTITIONS)
    aside = list(victim.data.glob(f"{TOPIC}-{partition}.*.damaged/{damaged.name}"))
    assert len(aside) == 1, "the files are kept"
    check_all_readable_through(three, VICTIM)


def test_a_corrupt_leader_epoch_does_not_let_a_short_log_win_an_election(three):
    three.create_topic(TOPIC, 1, 3)
    three.wait_whole(TOPIC, 1)
    leader, victim, other = (three[node] for node in three.replicas(TOPIC)[0])

    def append(numbers):
        with three.connect_leader(TOPIC, 0) as connection:
            for number in numbers:
                assert connection.produce(TOPIC, 0, wire.batch([b"record %d." % number])).error == wire.NONE

    append(range(10))
    eventually(lambda: any(b"record 9." in path.read_bytes() for path in segments(victim, 0)), 30, "it is replicated")
    victim.kill()
    append(range(10, 20))
    leader.kill()
    other.kill()
    [segment] = segments(victim, 0)
    last_batch = segment.read_bytes().rindex(struct.pack(">qi", 9, len(wire.batch([b"record 9."])) - 12))
    flip_a_byte(segment, last_batch + 15)
    victim.start()
    other.start()
    eventually(lambda: TOPIC in three.metadata().topics, 30, "a broker knows the topic")
    read = [record.value for one in three.read_partition(TOPIC, 0) for record in wire.records(one)]
    assert read == [b"record %d." % number for number in range(20)]


def test_a_reader_that_meets_damage_is_never_given_it(three):
    fill(three)
    partition = led_by(three, VICTIM)
    for broker in three.brokers.values():  # What they have in memory goes.
        assert broker.terminate() == 0
    victim = three[VICTIM]
    damaged = segments(victim, partition)[1]
    flip_a_byte(damaged, damaged.stat().st_size // 2)
    for broker in three.brokers.values():
        broker.start(**{"garam.scrub.mb.per.second": 0})
    three.wait_ready()
    three.wait_whole(TOPIC, PARTITIONS)
    eventually(lambda: three.leaders(TOPIC)[partition] == VICTIM, 30, "the damaged broker leads")
    assert "is damaged" not in victim.log_text()

    def read_everything():
        offset = 0
        while offset < RECORDS:
            with three.connect_leader(TOPIC, partition) as connection:
                got = connection.fetch(TOPIC, partition, offset)
            if got.error != wire.NONE:
                return False  # Only ever refused, ...
            for one in wire.batches(got.data):
                for record in wire.records(one):  # ... and never given what was not written.
                    assert record.value == value(partition, offset)
                    offset += 1
        return True

    eventually(read_everything, 30, "all is read", pause=0.2)
    assert f"{damaged.name} is damaged" in victim.log_text()
    eventually(lambda: "has recovered any records" in victim.log_text(), 60, "it is healed")
    check_all_readable_through(three, VICTIM)


def test_the_only_replica_reports_a_producer_state_that_it_cannot_rebuild_and_serves_the_other_records(make_cluster):
    cluster = make_cluster(1)
    cluster.start()
    broker = cluster[1]
    cluster.create_topic(TOPIC, 1, 1, {"segment.bytes": "1048576"})
    with cluster.connect_leader(TOPIC) as connection:
        for number in range(RECORDS):
            assert connection.produce(TOPIC, 0, wire.batch([value(0, number)])).error == wire.NONE
    broker.kill()
    flip_a_byte(segments(broker, 0)[0], 10 * len(VALUE) + len(VALUE) // 2)
    broker.start()
    await_line(broker, f"{TOPIC}-0: cannot rebuild the producer state")
    with cluster.connect_leader(TOPIC) as connection:
        for offset in 9, 11:
            first, *_ = wire.batches(connection.fetch(TOPIC, 0, offset).data)
            assert [record.value for record in wire.records(first)] == [value(0, offset)]

    (end,) = re.findall(r"until the records below offset (\d+) are deleted", broker.log_text())
    assert int(end) == int(segments(broker, 0)[1].stem)
    delete_records(cluster, TOPIC, int(end))
    await_line(broker, f"{TOPIC}-0: rebuilding the producer state again")


def test_a_damaged_key_value_store_makes_another_node_of_it(three):
    fill(three)
    three.create_topic("single", 3, 1)  # One partition is on the victim only.
    for partition in range(3):
        with three.connect_leader("single", partition) as connection:
            assert connection.produce("single", partition, wire.batch([b"kept"])).error == wire.NONE
    victim = three[VICTIM]
    victim.kill()
    journal = max((victim.data / "kv").glob("*.log"), key=lambda path: path.stat().st_size)
    flip_a_byte(journal, journal.stat().st_size // 2)
    victim.start()
    three.wait_ready()
    assert f"{journal} is damaged" in victim.log_text()
    assert (victim.data / "kv.damaged" / journal.name).exists()
    assert "rejoins its partitions as a new replica" in victim.log_text()
    for partition in range(3):
        (found,) = three.read_partition("single", partition)
        assert [record.value for record in wire.records(found)] == [b"kept"]
    # In sync again only as somebody new: what it was is not let in.
    three.wait_whole(TOPIC, PARTITIONS, seconds=60)
    check_all_readable_through(three, VICTIM)


@pytest.fixture
def trace(tmp_path):
    """trace(broker, …) changes the broker's system calls until the test ends; skips where it may not."""
    traces = []

    def start(broker, **how):
        try:
            traces.append(syscalls.Trace(broker.process.pid, tmp_path / "calls", **how))
        except syscalls.NotPermitted as error:
            pytest.skip(f"tracing is not allowed here: {error}")
        return traces[-1]

    yield start
    for one in traces:
        one.stop()


def produce(cluster, partition, number):
    with cluster.connect_leader(TOPIC, partition) as connection:
        got = connection.produce(TOPIC, partition, wire.batch([value(partition, number)]))
    assert got.error == wire.NONE


def test_a_sync_that_fails_is_final_and_the_isr_goes_on_without_it(three, trace):
    fill(three)
    victim = three[VICTIM]
    partition = next(i for i in range(PARTITIONS) if three.leader(TOPIC, i) is not victim)
    failing = trace(victim, sync_error="EIO", path=segments(victim, partition)[-1],
                    calls=syscalls.SYNCS)
    produce(three, partition, RECORDS)

    def is_out_of_the_isr():
        shown = three.metadata([TOPIC], node=three.leader(TOPIC, partition).node).topics[TOPIC]
        return VICTIM not in next(p.isr for p in shown.partitions if p.index == partition)

    eventually(is_out_of_the_isr, 5, "out of the ISR, long before replica.lag.time.max.ms")
    assert "accepts no more writes" in victim.log_text()
    failing.stop()
    produce(three, partition, RECORDS + 1)
    assert is_out_of_the_isr(), "a later sync proves nothing"
    victim.kill()
    victim.start()
    three.wait_ready()
    three.wait_whole(TOPIC, PARTITIONS)
    found = three.read_partition(TOPIC, partition)
    assert sum(len(wire.records(one)) for one in found) == RECORDS + 2


def test_a_disk_that_stalls_briefly_changes_no_leader_and_holds_nobody_up(make_cluster, broker_settings, trace):
    three = make_cluster(3, {**broker_settings, "garam.degraded.ms": 60_000}).start()
    fill(three)
    eventually(lambda: three.leaders(TOPIC)[led_by(three, VICTIM)] == VICTIM, 30, "all lead")

    def epochs():
        return {p.index: p.epoch for p in three.metadata([TOPIC], node=1).topics[TOPIC].partitions}

    before = epochs()
    # No sync returns while the trace runs, so a write that waited for this disk would time out.
    stall = trace(three[VICTIM], sync_delay=3600, calls=syscalls.SYNCS)
    for number in range(RECORDS, RECORDS + 10):
        for partition in range(PARTITIONS):
            produce(three, partition, number)
    stall.stop()
    assert {call.is_done() for call in stall.calls()} == {False}
    assert epochs() == before
    three.wait_whole(TOPIC, PARTITIONS)
