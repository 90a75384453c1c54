"""The errors that clients get for misusing transactions. GARAMD=kafka checks the tables against Kafka."""
import itertools
from collections.abc import Callable

import pytest

from support import kafka_tools
from support.cluster import Cluster, eventually
from support.transactional_producer import CONCURRENT_TRANSACTIONS, GENERATIONS, NAMES, NEW_EPOCHS, WAIT, Producer
from tools.cluster.wire import TRANSACTION

NONE, UNKNOWN_TOPIC, INVALID_REQUEST, INVALID_PRODUCER_EPOCH, INVALID_TXN_STATE = 0, 3, 42, 47, 48
INVALID_PRODUCER_ID_MAPPING, INVALID_TRANSACTION_TIMEOUT, AUTHORIZATION_FAILED = 49, 50, 53
OPERATION_NOT_ATTEMPTED, THROTTLING_QUOTA_EXCEEDED, PRODUCER_FENCED, TRANSACTION_ABORTABLE = 55, 89, 90, 120
TOPIC = "misused"
COMMIT, ABORT = True, False

# The expected error code: one for all GENERATIONS, or a tuple with one for each.
MISUSES: dict[str, tuple[Callable[[Producer], int], int | tuple[int, int, int]]] = {
    "a timeout that is too large": (lambda p: p.init(timeout_ms=2**31 - 1), INVALID_TRANSACTION_TIMEOUT),
    "no timeout": (lambda p: p.init(timeout_ms=0), INVALID_TRANSACTION_TIMEOUT),
    "an empty transactional id": (lambda p: p.init(name=""), INVALID_REQUEST),
    "a commit without a transaction": (lambda p: p.end(COMMIT), INVALID_TXN_STATE),
    "an abort without a transaction": (lambda p: p.end(ABORT), (INVALID_TXN_STATE, INVALID_TXN_STATE, NONE)),
    "a commit after a commit": (lambda p: p.ended(COMMIT).end(COMMIT), NONE),
    "an abort after a commit": (lambda p: p.ended(COMMIT).end(ABORT), INVALID_TXN_STATE),
    "a commit after an abort": (lambda p: p.ended(ABORT).end(COMMIT), INVALID_TXN_STATE),
    "an unknown topic added": (lambda p: p.add("not-there", error_of="not-there"), UNKNOWN_TOPIC),
    "a topic added with an unknown one": (lambda p: p.add("not-there"), OPERATION_NOT_ATTEMPTED),
    "records for a partition that was not added": (
        lambda p: p.began().write(partition=1), (INVALID_TXN_STATE, TRANSACTION_ABORTABLE, NONE)),
    "offsets of a group that was not added": (
        lambda p: p.began().commit_offset(), (INVALID_TXN_STATE, TRANSACTION_ABORTABLE, NONE)),
    "records after the commit": (
        lambda p: p.ended(COMMIT).write(), (INVALID_TXN_STATE, TRANSACTION_ABORTABLE, INVALID_PRODUCER_EPOCH)),
    "records without a transactional id": (lambda p: p.began().write(named=False), AUTHORIZATION_FAILED),
    "replaced: a commit": (lambda p: p.began().replaced().end(COMMIT), PRODUCER_FENCED),
    "replaced: a partition added": (lambda p: p.replaced().add(), PRODUCER_FENCED),
    "replaced: a group added": (lambda p: p.replaced().add_offsets(), PRODUCER_FENCED),
    "replaced: offsets": (lambda p: p.replaced().commit_offset(), INVALID_PRODUCER_EPOCH),
    "replaced: records": (lambda p: p.began().replaced().write(), INVALID_PRODUCER_EPOCH),
    "replaced: a new epoch": (lambda p: p.replaced().init(as_itself=True), PRODUCER_FENCED),
    "timed out: a commit": (lambda p: p.timed_out().end(COMMIT), (PRODUCER_FENCED, PRODUCER_FENCED, INVALID_TXN_STATE)),
    "timed out: an abort": (lambda p: p.timed_out().end(ABORT), (PRODUCER_FENCED, PRODUCER_FENCED, NONE)),
    "timed out: records": (lambda p: p.timed_out().write(), INVALID_PRODUCER_EPOCH),
    "timed out: a new epoch": (lambda p: p.timed_out().init(as_itself=True), NONE),
    "another's producer id: a commit": (lambda p: p.began().with_wrong_id().end(COMMIT), INVALID_PRODUCER_ID_MAPPING),
    "another's producer id: a partition added": (lambda p: p.with_wrong_id().add(), INVALID_PRODUCER_ID_MAPPING),
    "another's producer id: records": (lambda p: p.with_wrong_id().write(), INVALID_PRODUCER_ID_MAPPING),
}

# The steps for clients/java/Steps.java, the producer's timeout in ms, and the only expected failure.
MINUTE, SHORT = 60_000, 3000
JAVA_MISUSES: dict[str, tuple[int, str]] = {
    "init": (2**31 - 1, "init: KafkaException Unexpected error in InitProducerIdResponse; The transaction timeout"),
    "init begin send replaced commit": (MINUTE, "commit: ProducerFencedException"),
    "init begin send replaced abort": (MINUTE, "abort: ProducerFencedException"),
    "init begin send replaced offsets": (MINUTE, "offsets: ProducerFencedException"),
    "init begin send replaced send": (MINUTE, "send: InvalidProducerEpochException"),
    "init replaced begin send": (MINUTE, "send: InvalidProducerEpochException"),
    "init begin send timed-out commit": (SHORT, "commit: InvalidTxnStateException"),
    "init begin send timed-out send abort begin send commit": (SHORT, "send: InvalidProducerEpochException"),
}


@pytest.fixture(scope="module")
def broker_settings() -> dict[str, int]:
    return {"transaction.abort.timed.out.transaction.cleanup.interval.ms": 100}  # Kafka's interval between checks.


def with_topic(cluster: Cluster) -> Cluster:
    if TOPIC not in cluster.metadata().topics:
        cluster.create_topic(TOPIC, 2)
    return cluster


def failure_in_java(cluster: Cluster, steps: str, timeout_ms: int) -> str:
    arguments = [with_topic(cluster).bootstrap(), next(NAMES), TOPIC, str(timeout_ms), *steps.split()]
    ended = kafka_tools.MACHINE.call("Steps", arguments)
    assert ended.code == 0 and len(ended.out.splitlines()) == 1, ended
    return str(ended.out)


@pytest.mark.parametrize("misuse", MISUSES)
def test_a_misuse_has_kafkas_error(healthy: Cluster, misuse: str) -> None:
    act, codes = MISUSES[misuse]
    errors = tuple(act(Producer(with_topic(healthy), TOPIC, generation)) for generation in GENERATIONS)
    assert errors == (codes if isinstance(codes, tuple) else (codes,) * len(GENERATIONS))


@pytest.mark.extended
@pytest.mark.parametrize("steps", JAVA_MISUSES)
def test_the_java_producer_fails_as_on_kafka(healthy: Cluster, steps: str) -> None:
    timeout_ms, failure = JAVA_MISUSES[steps]
    assert failure_in_java(healthy, steps, timeout_ms).startswith(failure)


@pytest.mark.extended
def test_the_java_producer_fails_after_its_id_expires(make_cluster: Callable[..., Cluster]) -> None:
    cluster = make_cluster(1, {"transactional.id.expiration.ms": 100,
                               "transaction.remove.expired.transaction.cleanup.interval.ms": 100}).start()
    assert failure_in_java(cluster, "init forgotten begin send", MINUTE).startswith("send: InvalidPidMappingException")


def test_no_transaction_begins_while_the_previous_one_is_ending(make_cluster: Callable[..., Cluster]) -> None:
    cluster = make_cluster(3).start()
    cluster.create_topic(TOPIC, 1, 1)
    leader = cluster.leader(TOPIC)
    producers = (Producer(cluster, TOPIC, NEW_EPOCHS) for _ in itertools.count())
    producer = next(one for one in producers if cluster.coordinator(one.name, TRANSACTION) != leader.node).began()
    leader.kill()  # The only replica is down, so the marker cannot be written.
    assert producer.end(COMMIT) == NONE
    producer.retriable -= {CONCURRENT_TRANSACTIONS}
    assert {producer.add(), producer.add_offsets(), producer.init()} == {CONCURRENT_TRANSACTIONS}
    leader.start()
    eventually(lambda: producer.add() == NONE, WAIT, "the next transaction begins")


def test_a_partition_enforces_its_transaction_limits(make_cluster: Callable[..., Cluster]) -> None:
    cluster = with_topic(make_cluster(1, {"garam.partition.transactions.open.max": 1,
                                          "garam.partition.transactions.aborted.max": 1}).start())
    first, second, third = (Producer(cluster, TOPIC, NEW_EPOCHS) for _ in range(3))
    first.began()
    assert second.write() == THROTTLING_QUOTA_EXCEEDED
    first.ended(COMMIT)
    second.ended(ABORT)
    assert third.write() == THROTTLING_QUOTA_EXCEEDED
    assert third.write(partition=1) == NONE
