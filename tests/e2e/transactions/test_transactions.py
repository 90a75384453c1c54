"""Transactions through real clients: the records of a transaction are all visible, or none is."""
import subprocess
import threading

import confluent_kafka
import kafka
import pytest

from support import client_programs
from support.cluster import eventually
from support.transactions import await_committed, read_all, transactional, write, write_non_transactional

WAIT = 60
# Programs that copy records from one topic to another in transactions.
TRANSFERS = {
    "librdkafka": lambda: client_programs.python("transfer"),
    "java": lambda: client_programs.java("Transfer"),
    "franz-go": lambda: client_programs.go("transfer"),
    "kafkajs": lambda: client_programs.js("transfer"),
}


def test_committed_records_are_seen_and_aborted_ones_are_not(healthy):
    healthy.create_topic("both", 3)
    producer = transactional(healthy, "both")
    for number, ends in enumerate([producer.commit_transaction, producer.abort_transaction] * 3):
        producer.begin_transaction()
        write(producer, "both", b"%d" % number)
        assert producer.flush(WAIT) == 0
        ends(WAIT)
    await_committed(healthy, "both", [b"0", b"2", b"4"] * 3)
    assert read_all(healthy, "both", "read_uncommitted") == [b"%d" % n for n in range(6)] * 3


def test_an_open_transaction_blocks_read_committed_consumers(healthy):
    healthy.create_topic("open", 1)
    producer = transactional(healthy, "open")
    producer.begin_transaction()
    write(producer, "open", b"in", 1)
    assert producer.flush(WAIT) == 0
    write_non_transactional(healthy, "open")
    assert read_all(healthy, "open") == []
    assert read_all(healthy, "open", "read_uncommitted") == [b"in", b"beside"]
    producer.commit_transaction(WAIT)
    await_committed(healthy, "open", [b"in", b"beside"])


def test_a_new_producer_with_the_same_id_fences_the_old_one(healthy):
    healthy.create_topic("fenced", 1)
    zombie = transactional(healthy, "fenced")
    zombie.begin_transaction()
    write(zombie, "fenced", b"zombie", 1)
    assert zombie.flush(WAIT) == 0
    successor = transactional(healthy, "fenced")
    successor.begin_transaction()
    write(successor, "fenced", b"heir", 1)
    successor.commit_transaction(WAIT)
    with pytest.raises(confluent_kafka.KafkaException) as fenced:
        zombie.commit_transaction(WAIT)
    assert fenced.value.args[0].code() == confluent_kafka.KafkaError._FENCED, fenced.value
    await_committed(healthy, "fenced", [b"heir"])


def test_the_transaction_of_a_silent_producer_times_out(healthy):
    healthy.create_topic("silent", 1)
    silent = transactional(healthy, "silent", **{"transaction.timeout.ms": 1000})
    silent.begin_transaction()
    write(silent, "silent", b"lost", 1)
    assert silent.flush(WAIT) == 0
    write_non_transactional(healthy, "silent")
    eventually(lambda: read_all(healthy, "silent") == [b"beside"], WAIT, "the transaction has timed out")


def move_one(consumer, producer, to, abort):
    """Copies one record and commits its offset in one transaction. Returns False at the end of the partition."""
    message = consumer.poll(WAIT)
    assert message is not None
    if message.error() is not None:
        return False
    producer.begin_transaction()
    producer.produce(to, message.value())
    producer.send_offsets_to_transaction(consumer.position(consumer.assignment()),
                                         consumer.consumer_group_metadata(), WAIT)
    if abort:
        producer.abort_transaction(WAIT)
        consumer.seek(confluent_kafka.TopicPartition(message.topic(), message.partition(), message.offset()))
    else:
        producer.commit_transaction(WAIT)
    return True


def test_offsets_and_records_are_committed_atomically(healthy):
    for topic in "orders", "bills":
        healthy.create_topic(topic, 1)
    source = confluent_kafka.Producer({"bootstrap.servers": healthy.bootstrap()})
    for number in range(20):
        source.produce("orders", b"%d" % number)
    assert source.flush(WAIT) == 0
    producer = transactional(healthy, "biller")
    moves = 0
    for _ in range(2):  # The second consumer starts at the first one's committed offset.
        consumer = confluent_kafka.Consumer({
            "bootstrap.servers": healthy.bootstrap(), "group.id": "billers", "enable.auto.commit": False,
            "auto.offset.reset": "earliest", "enable.partition.eof": True,
            "isolation.level": "read_committed"})
        consumer.subscribe(["orders"])
        for _ in range(15):
            if not move_one(consumer, producer, "bills", abort=moves % 3 == 1):
                break
            moves += 1
        consumer.close()
    await_committed(healthy, "bills", [b"%d" % number for number in range(20)])


@pytest.mark.parametrize("client", TRANSFERS)
def test_a_client_is_killed_and_moves_each_record_once(healthy, client):
    source, target = f"{client}-in", f"{client}-out"
    for topic in source, target:
        healthy.create_topic(topic, 2)
    producer = confluent_kafka.Producer({"bootstrap.servers": healthy.bootstrap()})
    for number in range(400):
        producer.produce(source, b"%d" % number, partition=number % 2)
    assert producer.flush(WAIT) == 0
    command = ["setpriv", "--pdeathsig", "KILL", *TRANSFERS[client](), healthy.bootstrap(),
               f"moves-{client}", source, target]
    for dies_after in 100, 250, 400:
        with subprocess.Popen(command) as program:
            try:
                eventually(lambda at=dies_after: len(read_all(healthy, target)) >= at, WAIT,
                           f"{dies_after} records are moved")
            finally:
                program.kill()
    wanted = [b"%d" % number for first in (0, 1) for number in range(first, 400, 2)]
    assert read_all(healthy, target) == wanted


def test_kafka_python_commits_and_aborts(healthy):
    healthy.create_topic("python", 1)
    producer = kafka.KafkaProducer(bootstrap_servers=healthy.bootstrap(), transactional_id="python")
    producer.init_transactions()
    commit, abort = producer.commit_transaction, producer.abort_transaction
    for number, end in enumerate([commit, abort, commit, abort, commit]):
        producer.begin_transaction()
        producer.send("python", b"%d" % number).get(WAIT)
        end()
    producer.close()
    consumer = kafka.KafkaConsumer("python", bootstrap_servers=healthy.bootstrap(),
                                   auto_offset_reset="earliest", isolation_level="read_committed",
                                   consumer_timeout_ms=WAIT * 1000, metadata_max_age_ms=500)  # See docs/clients.md.
    assert [next(consumer).value for _ in range(3)] == [b"0", b"2", b"4"]
    consumer.close()


@pytest.mark.extended
def test_a_thousand_producers_commit_at_once(healthy):
    healthy.create_topic("crowd", 3)
    subprocess.run([*client_programs.go("crowd"), healthy.bootstrap(), "crowd", "1000"], check=True)
    await_committed(healthy, "crowd", [b"one of many"] * 1000)


def test_transactions_stay_atomic_when_brokers_are_killed(three):
    three.create_topic("whole", 3)
    done, committed, failures = threading.Event(), [], []

    def produce(name):
        try:
            producer = transactional(three, name)
            for number in range(10_000):
                if done.is_set():
                    return
                value = f"{name}-{number}".encode()
                while value not in committed:
                    producer.begin_transaction()
                    write(producer, "whole", value)
                    try:
                        producer.commit_transaction(WAIT)
                        committed.append(value)
                    except confluent_kafka.KafkaException as error:
                        if not error.args[0].txn_requires_abort():
                            raise
                        producer.abort_transaction(WAIT)
        except Exception as error:  # pylint: disable=broad-except  # Shown by the test.
            failures.append(error)

    writers = [threading.Thread(target=produce, args=(f"w{number}",)) for number in range(4)]
    for writer in writers:
        writer.start()
    for node in 1, 2, 3:
        before = len(committed)
        eventually(lambda at=before: len(committed) > at + 20 or failures, WAIT, "transactions are committed")
        three[node].kill()
        before = len(committed)
        eventually(lambda at=before: len(committed) > at + 20 or failures, WAIT, "commits continue")
        three[node].start()
        three.wait_ready()
    done.set()
    for writer in writers:
        writer.join()
    assert not failures, failures
    await_committed(three, "whole", committed * 3, ordered=False)
