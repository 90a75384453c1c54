"""The delivery of records to share groups, with raw requests. Unmarked tests also pass with GARAMD=kafka."""
import contextlib
import itertools
import time
import typing
from collections.abc import Iterator

import pytest

from support import share_wire as share
from support.cluster import Cluster, eventually, lasting
from support.compaction import TOPIC as COMPACTED, Writer
from support.kafka_broker import IS_KAFKA
from support.share_wire import (ACCEPT, CLOSE, GAP, INVALID_RECORD_STATE, NONE, NOT_LEADER_OR_FOLLOWER, RECORD_LIMIT,
                                REJECT, RELEASE, RENEW, SHARE_SESSION_NOT_FOUND, WAIT, Fetched, Session, ShareConsumer)
from support.transactional_producer import NEW_EPOCHS, Producer
from tools.cluster import wire

NAMES = (f"queue-{number}" for number in itertools.count())


@pytest.fixture(scope="module")
def broker_settings() -> dict[str, int]:
    return share.FAST_SETTINGS | {"log.cleaner.backoff.ms": 50, "transaction.state.log.num.partitions": 1}


class Queue:
    """A topic and a share group with the same name."""

    def __init__(self, cluster: Cluster, stack: contextlib.ExitStack) -> None:
        self.cluster, self.stack, self.name = cluster, stack, next(NAMES)

    def create(self, *batch_sizes: int, topic: dict[str, str] | None = None, **configs: typing.Any) -> ShareConsumer:
        """Returns the first member. `configs` are the group's share.* keys, with underscores for dots."""
        self.cluster.create_topic(self.name, 1, configs=topic)
        self.produce(*batch_sizes)
        configs = {"auto_offset_reset": "earliest", **configs}
        share.set_group_configs(self.cluster, self.name,
                                {"share." + key.replace("_", "."): value for key, value in configs.items()})
        return self.member()

    def member(self) -> ShareConsumer:
        return self.stack.enter_context(ShareConsumer(self.cluster, self.name, [self.name])).join()

    def produce(self, *batch_sizes: int) -> None:
        share.produce(self.cluster, self.name, *batch_sizes)

    def receive(self, member: ShareConsumer, **fields: typing.Any) -> list[tuple[int, int, int]]:
        return member.receive(self.name, **fields).ranges

    def is_idle_for(self, member: ShareConsumer) -> bool:
        return member.fetch(self.name, max_wait_ms=100) == Fetched(NONE, NONE, [], [])

    def acknowledge(self, member: ShareConsumer, *acknowledgements: share.Acknowledgement) -> None:
        assert member.acknowledge(self.name, acknowledgements) == NONE

    def await_offsets(self, start: int, lag: int) -> None:
        """Kafka may report an earlier start offset."""
        def differences() -> tuple[int, int] | None:
            shown = share.offsets(self.cluster, self.name)[self.name, 0]
            return None if shown[1] == lag and (IS_KAFKA or shown[0] == start) else shown

        assert lasting(differences, WAIT, pause=0.02) is None, f"expected {(start, lag)}"

    def drain(self, member: ShareConsumer, last: int) -> list[int]:
        """Accepts all offsets through `last`. Returns those that had a record of a producer."""
        offsets: list[int] = []
        while not offsets or offsets[-1] < last:
            fetched = member.receive(self.name)
            acquired = fetched.counts
            offsets += [record.offset for batch in fetched.batches if not batch.attributes & 0x20
                        for record in wire.records(batch) if record.offset in acquired]
            self.acknowledge(member, *((first, end, ACCEPT) for first, end, _ in fetched.ranges))
        return offsets


@pytest.fixture
def queue(healthy: Cluster) -> Iterator[Queue]:
    with contextlib.ExitStack() as stack:
        yield Queue(healthy, stack)


# ---- Acquiring -----------------------------------------------------------------------------------


def test_batch_optimized_acquires_whole_batches(queue: Queue) -> None:
    a, b = queue.create(4, 4, 4), queue.member()
    fetched = a.receive(queue.name, max_records=5)
    assert fetched.ranges == [(0, 7, 1)]
    assert fetched.values == {offset: b"%d" % (offset % 4) for offset in range(8)}
    assert queue.receive(b) == [(8, 11, 1)]
    assert queue.is_idle_for(a)


def test_record_limit_acquires_a_part_of_a_batch(queue: Queue) -> None:
    a, b = queue.create(4, 4, 4), queue.member()
    fetched = a.receive(queue.name, max_records=5, share_acquire_mode=RECORD_LIMIT)
    assert fetched.ranges == [(0, 4, 1)]
    assert [(batch.base_offset, batch.last_offset) for batch in fetched.batches] == [(0, 3), (4, 7)]
    assert queue.receive(b, max_records=2, share_acquire_mode=RECORD_LIMIT) == [(5, 6, 1)]


def test_batch_size_divides_the_ranges_at_the_ends_of_batches(queue: Queue) -> None:
    assert queue.receive(queue.create(3, 3, 3, 3, 3), batch_size=5) == [(0, 5, 1), (6, 11, 1), (12, 14, 1)]


def test_max_bytes_allows_the_first_batch(queue: Queue) -> None:
    assert queue.receive(queue.create(3, 3), max_bytes=1) == [(0, 2, 1)]


def test_an_unfinished_record_stops_the_window(queue: Queue) -> None:
    a = queue.create(50, 50, 50, partition_max_record_locks=100)
    assert queue.receive(a) == [(0, 99, 1)]
    queue.acknowledge(a, (1, 99, ACCEPT))
    assert queue.is_idle_for(a)
    queue.await_offsets(0, 51)
    fetched = a.fetch(queue.name, acknowledgements=[(0, 0, ACCEPT)], max_wait_ms=WAIT * 1000)
    assert (fetched.acknowledge_error, fetched.ranges) == (NONE, [(100, 149, 1)])


@pytest.mark.parametrize(("reset", "first"), [("earliest", 0), ("by_duration:PT1H", 2), ("latest", 4)])
def test_the_first_start_offset(queue: Queue, reset: str, first: int) -> None:
    a = queue.create(auto_offset_reset=reset)
    with queue.cluster.connect_leader(queue.name) as connection:
        old = wire.batch([b"a", b"b"], timestamp=int(time.time() - 7200) * 1000)
        assert connection.produce(queue.name, 0, old).error == NONE
    queue.produce(2)
    if reset == "latest":
        assert a.fetch(queue.name, max_wait_ms=1000).ranges == []
        queue.produce(1)
    assert queue.receive(a)[0][0] == first


# ---- Acknowledging -------------------------------------------------------------------------------


def test_only_released_records_are_delivered_again(queue: Queue) -> None:
    a = queue.create(6)
    queue.receive(a)
    queue.acknowledge(a, (0, 5, [ACCEPT, RELEASE, REJECT, GAP, RELEASE, RELEASE]))
    queue.await_offsets(1, 3)
    assert a.receive(queue.name).counts == {1: 2, 4: 2, 5: 2}


def test_a_record_is_archived_at_the_delivery_limit(queue: Queue) -> None:
    a = queue.create(1, delivery_count_limit=2)
    for count in (1, 2):
        assert queue.receive(a) == [(0, 0, count)]
        queue.acknowledge(a, (0, 0, RELEASE))
    queue.await_offsets(1, 0)
    assert queue.is_idle_for(a)


def test_a_range_that_keeps_failing_is_divided(queue: Queue) -> None:
    a, sizes = queue.create(16), []
    for count in range(1, 6):
        counts = a.receive(queue.name).counts
        assert counts[0] == count
        sizes.append(len(counts))
        queue.acknowledge(a, (0, max(counts), RELEASE))
    assert sizes == [16, 16, 16, 8, 1]


def test_a_lock_expires_unless_it_is_renewed(queue: Queue) -> None:
    a, b = queue.create(2, record_lock_duration_ms=2000), queue.member()
    key = (a.ids[queue.name], 0)
    session, other = a.session(queue.name), b.session(queue.name)
    queue.receive(a)

    def renews_and_sees_an_expired_lock() -> dict[int, int]:
        renewed = session.fetch({key: [(0, 0, RENEW)]}, is_renew_ack=True)
        assert Fetched.of(renewed, key) == Fetched(NONE, NONE, [], [])
        assert renewed["acquisition_lock_timeout_ms"] == 2000
        return Fetched.of(other.fetch({key: []}, max_wait_ms=100), key).counts

    assert eventually(renews_and_sees_an_expired_lock, WAIT) == {1: 2}
    assert a.acknowledge(queue.name, [(1, 1, ACCEPT)]) == INVALID_RECORD_STATE
    queue.acknowledge(a, (0, 0, ACCEPT))


# ---- Sessions ------------------------------------------------------------------------------------
# The locks last longer than these tests wait.

LONG_LOCKS = {"record_lock_duration_ms": 60_000}


def test_closing_a_session_releases_the_records_that_it_does_not_acknowledge(queue: Queue) -> None:
    a = queue.create(4, **LONG_LOCKS)
    queue.receive(a)
    assert a.acknowledge(queue.name, [(0, 1, ACCEPT)], share_session_epoch=CLOSE) == NONE
    assert queue.member().receive(queue.name).counts == {2: 2, 3: 2}


def send_waiting_fetch(session: Session) -> None:
    session.connection.send("ShareFetch", 2, group_id=session.group, member_id=session.member,
                            share_session_epoch=session.epoch, max_wait_ms=600_000, min_bytes=1, max_records=1,
                            batch_size=1)


@pytest.mark.parametrize("requests", [0, *(pytest.param(count, marks=pytest.mark.garam_only) for count in (1, 2))])
def test_a_closed_connection_releases_its_records_while_requests_wait(queue: Queue, requests: int) -> None:
    a, b = queue.create(4, **LONG_LOCKS), queue.member()
    queue.receive(a)
    for _ in range(requests):
        send_waiting_fetch(a.session(queue.name))
    assert queue.is_idle_for(b)
    a.disconnect()
    assert queue.receive(b) == [(0, 3, 2)]


@pytest.mark.garam_only  # Kafka ends only one session of a connection.
def test_a_replaced_session_keeps_its_records_and_outlives_its_old_connection(queue: Queue) -> None:
    a, b = queue.create(4, **LONG_LOCKS), queue.member()
    queue.receive(a)
    old, a.sessions = a.session(queue.name), {}
    witness = Session(queue.cluster.leader(queue.name), queue.name, "witness")
    with old, witness:
        assert old.fetch(member_id="witness", share_session_epoch=share.OPEN)["error_code"] == NONE
        assert queue.is_idle_for(a)
        old.connection.close()
        eventually(lambda: witness.acknowledge(share_session_epoch=99)["error_code"] == SHARE_SESSION_NOT_FOUND, WAIT,
                   "the broker has seen the end of the old connection")
    assert queue.is_idle_for(b)
    queue.acknowledge(a, (0, 1, ACCEPT))
    a.disconnect()
    assert b.receive(queue.name).counts == {2: 2, 3: 2}


# ---- Changes of the log --------------------------------------------------------------------------


@pytest.mark.parametrize(("isolation", "expected"), [("read_committed", [2, 4]), ("read_uncommitted", [0, 2, 4])])
def test_transactions(queue: Queue, isolation: str, expected: list[int]) -> None:
    a = queue.create(isolation_level=isolation)
    for commit in (False, True):
        Producer(queue.cluster, queue.name, NEW_EPOCHS).ended(commit)
    queue.produce(1)
    assert queue.drain(a, 4) == expected
    queue.await_offsets(5, 0)


@pytest.mark.garam_only
def test_transactions_continue_behind_a_delayed_record(queue: Queue) -> None:
    a = queue.create(1, partition_max_record_locks=100)
    share.set_group_configs(queue.cluster, queue.name, {"garam.share.retry.backoff.ms": 3_600_000})
    assert queue.receive(a) == [(0, 0, 1)]
    queue.acknowledge(a, (0, 0, RELEASE))
    for offset in range(1, 120, 2):
        Producer(queue.cluster, queue.name, NEW_EPOCHS).ended(True)
        assert queue.receive(a) == [(offset, offset, 1)]
        queue.acknowledge(a, (offset, offset, ACCEPT))
    share.set_group_configs(queue.cluster, queue.name, {"garam.share.retry.backoff.ms": 0})
    assert queue.drain(a, 0) == [0]
    queue.await_offsets(121, 0)


def test_read_committed_waits_for_an_open_transaction(queue: Queue) -> None:
    a = queue.create(isolation_level="read_committed")
    producer = Producer(queue.cluster, queue.name, NEW_EPOCHS).began()
    queue.produce(1)
    assert queue.is_idle_for(a)
    assert producer.end(commit=True) == NONE
    assert queue.drain(a, 1) == [0, 1]


def test_the_start_follows_deleted_records(queue: Queue) -> None:
    a = queue.create(4, 4, 4)
    assert queue.receive(a, max_records=1) == [(0, 3, 1)]
    with queue.cluster.connect_leader(queue.name) as connection:
        connection.call("DeleteRecords", 2, timeout_ms=10_000,
                        topics=[{"name": queue.name, "partitions": [{"partition_index": 0, "offset": 6}]}])
    first = 4 if IS_KAFKA else 6  # Kafka also delivers the deleted records of a batch.
    assert a.receive(queue.name).counts == dict.fromkeys(range(first, 12), 1)
    queue.acknowledge(a, (0, 3, RELEASE), (first, 11, ACCEPT))
    assert queue.is_idle_for(a)
    queue.await_offsets(12, 0)


def test_compaction_removes_records_of_the_window(queue: Queue) -> None:
    a = queue.create(topic=COMPACTED)
    writer = Writer(queue.cluster, queue.name, keys=5)
    writer.update(50, deletes=0)
    queue.acknowledge(a, *((first, last, RELEASE) for first, last, _ in queue.receive(a)))
    writer.update(50, deletes=0)
    writer.end_segment()

    def left() -> list[int]:
        batches = queue.cluster.read_partition(queue.name, 0)
        return [record.offset for batch in batches for record in wire.records(batch)]

    eventually(lambda: len([offset for offset in left() if offset < 100]) == 5, WAIT, "the compaction", pause=0.1)
    kept = left()
    assert [offset for offset in queue.drain(a, kept[-1]) if offset < 100] == kept[:5]
    queue.await_offsets(kept[-1] + 1, 0)


def test_a_reset_reaches_a_window_that_is_in_memory(queue: Queue) -> None:
    a = queue.create(4, 4)
    queue.drain(a, 7)
    a.close()
    assert share.alter_offsets(queue.cluster, queue.name, {queue.name: {0: 2}})["error_code"] == NONE
    assert queue.member().receive(queue.name).counts == dict.fromkeys(range(2, 8), 1)


# ---- Quotas and leaders --------------------------------------------------------------------------


def set_fetch_quota(cluster: Cluster, bytes_per_second: int | None) -> None:
    with cluster.running()[0].connect() as connection:
        connection.call("AlterClientQuotas", 1, entries=[{
            "entity": [{"entity_type": "client-id", "entity_name": wire.CLIENT_ID}],
            "ops": [{"key": "consumer_byte_rate", "value": bytes_per_second or 0, "remove": not bytes_per_second}]}])


@pytest.mark.garam_only
def test_a_throttled_member_loses_no_delivery(queue: Queue) -> None:
    a, counts = queue.create(), {}
    key, session = (a.ids[queue.name], 0), a.session(queue.name)
    produced = itertools.count(1)

    def is_throttled() -> bool:
        queue.produce(100)
        total = 100 * next(produced)
        response = session.fetch({key: []}, max_wait_ms=5000)
        fetched = Fetched.of(response, key)
        counts.update(fetched.counts)
        assert counts == dict.fromkeys(range(total), 1)
        if not response["throttle_time_ms"]:
            queue.acknowledge(a, (total - 100, total - 1, ACCEPT))
        return bool(response["throttle_time_ms"])

    set_fetch_quota(queue.cluster, 500)
    try:
        eventually(is_throttled, WAIT)
    finally:
        set_fetch_quota(queue.cluster, None)


def test_a_follower_names_the_leader(queue: Queue) -> None:
    a, leader = queue.create(1), queue.cluster.leader(queue.name)
    key = (a.ids[queue.name], 0)
    with Session(queue.cluster[leader.node % 3 + 1], queue.name, a.member) as session:
        response = session.fetch({key: []}, max_wait_ms=WAIT * 1000)
    partition = share.partitions_in(response)[key]
    assert (partition["error_code"], partition["current_leader"]["leader_id"]) == (NOT_LEADER_OR_FOLLOWER, leader.node)
    assert [(node["node_id"], node["port"]) for node in response["node_endpoints"]] == [(leader.node, leader.port)]


def test_a_new_leader_delivers_the_records_that_were_not_acknowledged(queue: Queue) -> None:
    a, leader = queue.create(8, **LONG_LOCKS), queue.cluster.leader(queue.name)
    queue.receive(a)
    queue.acknowledge(a, (0, 1, ACCEPT), (3, 3, RELEASE), (4, 5, [REJECT, ACCEPT]))
    leader.kill()
    try:
        assert a.receive(queue.name).counts == {2: 1, 3: 2, 6: 1, 7: 1}
        queue.acknowledge(a, (2, 3, ACCEPT), (6, 7, ACCEPT))
        queue.await_offsets(8, 0)
        # The Java share consumer stays with the old leader for as long as that is listed.
        with queue.cluster.connect_leader(queue.name) as java:
            java.call("ApiVersions", 3, client_software_name="apache-kafka-java", client_software_version="4.4.0")
            assert leader.node not in java.metadata([queue.name]).brokers
    finally:
        leader.start()
        queue.cluster.wait_ready()
