"""Tiered topics with real clients, on a directory store."""
import time

import confluent_kafka
import kafka
import pytest

from support import share_wire as share
from support import tiering
from support.admin_client import admin_call, alter
from support.cluster import eventually
from support.copies import garam
from support.share_queue import Queue
from support.tiering import EARLIEST, EARLIEST_LOCAL, EARLIEST_PENDING, LATEST, LATEST_TIERED, TIERED
from tools.cluster import wire

INVALID_CONFIG = 40


@pytest.fixture(scope="module")
def store(tmp_path_factory):
    return tmp_path_factory.mktemp("objects")


@pytest.fixture(scope="module")
def broker_settings(store):
    return {**tiering.PROMPT, "remote.log.storage.system.enable": "true", "rsm.config.storage.root": store}


def objects_of(cluster, store, topic):
    described = admin_call(cluster, "describe_topics", confluent_kafka.TopicCollection([topic]))
    topic_id = str(described.topic_id).replace("+", "-").replace("/", "_")
    return lambda: sorted(path.name for path in store.glob(f"*/{topic_id}/*/*"))


def offsets(cluster, topic):
    return [tiering.offset_of(cluster, topic, which)
            for which in (LATEST, EARLIEST, EARLIEST_LOCAL, LATEST_TIERED, EARLIEST_PENDING)]


def refusal(cluster, topic, **configs):
    with pytest.raises(confluent_kafka.KafkaException) as refused:
        alter(cluster, topic, **configs)
    assert refused.value.args[0].code() == INVALID_CONFIG
    return refused.value.args[0].str()


def test_offsets_and_errors_are_those_of_kafka(healthy, store):
    """Kafka 4.3.1 with LocalTieredStorage gives these results for the same steps."""
    healthy.create_topic("steps", 1, configs=TIERED)
    objects = objects_of(healthy, store, "steps")
    assert offsets(healthy, "steps") == [0, 0, 0, -1, -1]
    tiering.write(healthy, "steps", range(55))
    eventually(lambda: offsets(healthy, "steps") == [55, 0, 30, 49, 50], what="the uploads and local deletions")
    with healthy.connect_leader("steps") as connection:
        fetched = connection.fetch("steps", 0, 0, wait=0)
    assert (fetched.error, fetched.high_watermark, wire.batches(fetched.data)[0].last_offset) == (wire.NONE, 55, 0)
    assert refusal(healthy, "steps", cleanup_policy="compact").startswith("Remote log storage only supports topics")
    assert refusal(healthy, "steps", remote_storage_enable="false").startswith("It is invalid to disable remote")
    assert "must be set to the identical value" in refusal(healthy, "steps", remote_log_copy_disable="true")
    alter(healthy, "steps", remote_log_copy_disable="true", local_retention_bytes=-2)
    assert offsets(healthy, "steps") == [55, 0, 30, 49, 50]
    alter(healthy, "steps", remote_storage_enable="false", remote_log_delete_on_disable="true")
    eventually(lambda: offsets(healthy, "steps") == [55, 30, 30, -1, -1], what="the disabling")
    eventually(lambda: not objects(), what="the deletion of the objects")


def test_a_cluster_without_a_store_rejects_tiered_topics(make_cluster):
    with make_cluster(1).start()[1].connect() as connection:
        error, message = connection.create_topic("tiered", 1, 1, TIERED)
        assert error == INVALID_CONFIG and "Tiered Storage functionality is disabled" in message
        assert connection.create_topic("plain", 1, 1, {"local.retention.ms": "20"})[0] == wire.NONE


def test_an_existing_topic_is_tiered_and_read_by_two_clients(healthy):
    began = int(time.time() * 1000) - 100_000
    healthy.create_topic("existing", 1, configs={"segment.bytes": str(tiering.SEGMENT_BYTES)})
    tiering.write(healthy, "existing", range(80), timestamp_of=lambda number: began + 10 * number)
    alter(healthy, "existing", remote_storage_enable="true", local_retention_ms=1)
    tiering.await_local_start(healthy, "existing", 80)
    eventually(lambda: all(len(list(broker.data.glob("existing-0.*/*.log*"))) == 1 for broker in healthy.running()),
               what="free disks")
    assert tiering.read(healthy, "existing", 80) == list(range(80))
    consumer = kafka.KafkaConsumer(bootstrap_servers=healthy.bootstrap(), consumer_timeout_ms=60_000)
    partition = kafka.TopicPartition("existing", 0)
    consumer.assign([partition])
    found = consumer.offsets_for_times({partition: began + 335})[partition]
    assert (found.offset, found.timestamp) == (34, began + 340)
    consumer.seek(partition, found.offset)
    assert next(consumer).value == tiering.value_of(34)
    consumer.close()


def test_read_committed_skips_the_remote_aborted_records(healthy):
    healthy.create_topic("payments", 1, configs={**TIERED, "local.retention.ms": "1"})
    producer = confluent_kafka.Producer({"bootstrap.servers": healthy.bootstrap(), "transactional.id": "payer"})
    producer.init_transactions(30)
    for first in range(0, 70, 7):
        producer.begin_transaction()
        for number in range(first, first + 7):
            producer.produce("payments", tiering.value_of(number))
        assert producer.flush(30) == 0
        (producer.commit_transaction if first % 2 else producer.abort_transaction)(30)
    tiering.await_local_start(healthy, "payments", 80)
    committed = [number for number in range(70) if number // 7 % 2]
    assert tiering.read(healthy, "payments", len(committed)) == committed
    assert tiering.read(healthy, "payments", 70, **{"isolation.level": "read_uncommitted"}) == list(range(70))


def test_a_share_group_gets_remote_records_and_copies_them_to_dead_letters(healthy):
    queue = Queue(healthy, {"errors.deadletterqueue.copy.record.enable": "true"})
    queue.create_letter_topic()
    queue.produce([(b"key", b"first"), (b"key", b"second")])
    alter(healthy, queue.topic, remote_storage_enable="true", local_retention_ms=1)
    tiering.await_local_start(healthy, queue.topic, 2)
    queue.deliver([(0, 0, share.ACCEPT), (1, 1, share.REJECT)])
    assert [letter.value for letter in queue.await_letters(1)] == [b"second"]


def test_retention_and_deletions_leave_no_segments(healthy, store):
    healthy.create_topic("short", 1, configs={**TIERED, "retention.bytes": "5000000"})
    objects = objects_of(healthy, store, "short")
    tiering.write(healthy, "short", range(105))

    def ends():
        return [int(name.partition("-")[0]) for name in tiering.segments_in(objects())]

    eventually(lambda: ends() == [60, 70, 80, 90, 100], what="the retention")
    assert tiering.offset_of(healthy, "short", EARLIEST) == 50
    admin_call(healthy, "delete_records", [confluent_kafka.TopicPartition("short", 0, 75)])
    eventually(lambda: ends() == [80, 90, 100], what="DeleteRecords")
    with healthy.running()[0].connect() as connection:
        assert connection.delete_topic("short") == wire.NONE
    eventually(lambda: not objects(), 60, "the topic's deletion")


def test_an_emptied_broker_copies_only_the_local_part(three):
    three.create_topic("history", 1, configs=TIERED)
    tiering.write(three, "history", range(105))
    tiering.await_local_start(three, "history", 80)
    emptied = three[three.replicas("history")[0][0]]
    emptied.kill()
    emptied.wipe()
    emptied.start()
    eventually(lambda: "installed a copy" in emptied.log_text() and three.leader("history") is emptied, 90,
               "the preferred replica leads again", pause=0.1)
    assert len(list(emptied.data.glob("history-0.*/*.log"))) <= 3
    assert tiering.read(three, "history", 105) == list(range(105))


def test_dynamic_rates_replace_the_static_ones(make_cluster, tmp_path):
    rates = [f"remote.log.manager.{kind}.max.bytes.per.second" for kind in ("copy", "fetch")]
    cluster = make_cluster(1, {**tiering.PROMPT, "remote.log.storage.system.enable": "true",
                               "rsm.config.storage.root": tmp_path, **dict.fromkeys(rates, 100)}).start()
    cluster.create_topic("slow", 1, configs=TIERED)
    tiering.write(cluster, "slow", range(55))
    garam(cluster, "config", "set", "--broker", 1, *(f"{rate}=1000000000" for rate in rates))
    tiering.await_local_start(cluster, "slow", 30)
    assert cluster[1].terminate() == 0
    cluster.start()
    assert tiering.read(cluster, "slow", 55) == list(range(55))
