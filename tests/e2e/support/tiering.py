"""Tiered topics whose records are large, so that a few of them fill a segment."""
from time import time_ns

import confluent_kafka

from support.cluster import PATIENCE, eventually
from tools.cluster import wire

SEGMENT_BYTES = 1 << 20
RECORD_BYTES = 100_000  # Ten records fill a segment.
EARLIEST, LATEST, EARLIEST_LOCAL, LATEST_TIERED, EARLIEST_PENDING = -2, -1, -4, -5, -6
KAFKA_STORAGE_ERROR = 56
#: Broker settings with which uploads and deletions follow promptly.
PROMPT = {"log.retention.check.interval.ms": 200, "log.segment.delete.delay.ms": 200,
          "remote.log.manager.task.retry.backoff.ms": 100, "remote.log.manager.task.retry.backoff.max.ms": 500,
          "garam.remote.block.bytes": 256 << 10}
TIERED = {"remote.storage.enable": "true", "segment.bytes": str(SEGMENT_BYTES), "local.retention.bytes": "2000000"}


def value_of(number):
    return f"{number}:".encode().ljust(RECORD_BYTES, b".")


def write(cluster, topic, numbers, partition=0, timestamp_of=lambda number: 0, bootstrap=None):
    """Writes one batch for each number. A timestamp of 0 is the current time."""
    failures = []
    producer = confluent_kafka.Producer({"bootstrap.servers": bootstrap or cluster.bootstrap(),
                                         "enable.idempotence": True, "batch.num.messages": 1})
    for number in numbers:
        producer.produce(topic, value_of(number), partition=partition, timestamp=timestamp_of(number),
                         on_delivery=lambda error, _: error and failures.append(error))
    assert producer.flush(60 * PATIENCE) == 0 and not failures


def offset_of(cluster, topic, time, partition=0):
    """Asks the leader until it responds without an error."""
    def ask():
        with cluster.connect_leader(topic, partition) as connection:
            response = connection.call("ListOffsets", 11, replica_id=-1, timeout_ms=10_000, topics=[
                {"name": topic, "partitions": [
                    {"partition_index": partition, "current_leader_epoch": -1, "timestamp": time}]}])
        found = response["topics"][0]["partitions"][0]
        return found if found["error_code"] == wire.NONE else None

    return eventually(ask, what=f"offset {time} of {topic}")["offset"]


def await_local_start(cluster, topic, at_least, partition=0, seconds=60):
    eventually(lambda: offset_of(cluster, topic, EARLIEST_LOCAL, partition) >= at_least, seconds,
               f"{topic} starts locally at {at_least}", pause=0.05)


def consumer_of(cluster, topic, partitions=1, **settings):
    """It starts at offset 0, and gets an error instead of a reset of its offset."""
    consumer = confluent_kafka.Consumer({"bootstrap.servers": cluster.bootstrap(), "group.id": "none",
                                         "enable.auto.commit": False, "auto.offset.reset": "error", **settings})
    consumer.assign([confluent_kafka.TopicPartition(topic, partition, 0) for partition in range(partitions)])
    return consumer


def take(consumer, count, seconds=60):
    """Returns the numbers of the next records."""
    numbers = []

    def has_all():
        for message in consumer.consume(count - len(numbers), 0.1):
            assert not message.error(), message.error()
            numbers.append(int(message.value().partition(b":")[0]))
            assert message.value() == value_of(numbers[-1])
        return len(numbers) == count

    eventually(has_all, seconds, f"{count} records")
    return numbers


def read(cluster, topic, count, **settings):
    consumer = consumer_of(cluster, topic, **settings)
    try:
        return take(consumer, count)
    finally:
        consumer.close()


def segments_in(keys):
    return [key for key in keys if key.endswith(".log")]


def await_snapshot(list_keys):
    """Waits until a snapshot has been taken or confirmed whose reads began after this call."""
    def newest():
        names = [key.rsplit(".", 1)[0] for key in list_keys() if "/cluster/" in key]
        return max((int(name.rsplit("-", 1)[1]) for name in names), default=0)

    now_ms = time_ns() // 1_000_000
    eventually(lambda: newest() > now_ms, 60, "a snapshot", 0.05)
