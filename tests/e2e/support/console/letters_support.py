"""Writes dead letters, and reads what has been sent again."""
import json
import struct
import subprocess

import confluent_kafka

from support import garam_tools
from support.cluster import PATIENCE, eventually
from support.console.records_support import WAIT_S, produce

HISTORY = "__garam_dead_letters"


def spring_headers(topic, partition, offset, message="bad", exception="java.lang.IllegalStateException", group="app"):
    """The headers of Spring's DeadLetterPublishingRecoverer."""
    values = {
        "exception-fqcn": "org.springframework.kafka.listener.ListenerExecutionFailedException",
        "exception-cause-fqcn": exception, "exception-message": message,
        "exception-stacktrace": f"{exception}: {message}\n\tat shop.Orders.accept(Orders.java:41)\n",
        "original-topic": topic, "original-partition": struct.pack(">i", partition),
        "original-offset": struct.pack(">q", offset), "original-consumer-group": group}
    return [(f"kafka_dlt-{name}", value) for name, value in values.items()]


def text_headers(prefix, topic, offset, **more):
    """The headers of Kafka Connect, Kafka Streams or a share group, about partition 0."""
    values = {"topic": topic, "partition": 0, "offset": offset, **more}
    return [(prefix + name, str(value)) for name, value in values.items()]


def share_letter(topic, offset, group="workers", **contents):
    return {**contents, "headers": text_headers("__dlq.errors.", topic, offset, group=group)}


def create_pair(cluster, topic, **topic_options):
    """Creates `topic` and dlq.TOPIC."""
    cluster.create_topic(topic, 1, **topic_options)
    cluster.create_topic(f"dlq.{topic}", 1)


def fill(cluster, topic, count, partitions=1, **topic_options):
    """Creates `topic`, and TOPIC-dlt with Spring's letters whose values are numbers. Returns the values, sorted."""
    cluster.create_topic(topic, partitions, **topic_options)
    cluster.create_topic(f"{topic}-dlt", partitions)
    produce(cluster, f"{topic}-dlt", (
        {"value": str(number), "partition": number % partitions,
         "headers": spring_headers(topic, number % partitions, number, f"order {number} is bad")}
        for number in range(count)), {"queue.buffering.max.messages": 0})
    return sorted(str(number).encode() for number in range(count))


def stored(cluster, topic):
    """All records of a topic, as a read_uncommitted consumer sees them."""
    consumer = confluent_kafka.Consumer({"bootstrap.servers": cluster.bootstrap(), "group.id": "none", "log_level": 2,
                                         "isolation.level": "read_uncommitted", "enable.partition.eof": True,
                                         "enable.auto.commit": False, "fetch.wait.max.ms": 10})
    open_partitions = set(cluster.leaders(topic))
    consumer.assign([confluent_kafka.TopicPartition(topic, each, confluent_kafka.OFFSET_BEGINNING)
                     for each in open_partitions])
    records = []

    def is_read():
        for message in consumer.consume(50_000, 0.05):
            if not message.error():
                records.append(message)
            elif message.error().code() == confluent_kafka.KafkaError._PARTITION_EOF:  # noqa: SLF001
                open_partitions.discard(message.partition())
        return not open_partitions

    eventually(is_read, WAIT_S, f"the end of {topic}")
    consumer.close()
    return sorted(records, key=lambda record: (record.partition(), record.offset()))


def values(cluster, topic):
    return sorted(record.value() for record in stored(cluster, topic))


def dlq_words(cluster, *words):
    return [garam_tools.program(), "dlq", *words, "--brokers", cluster.bootstrap()]


def dlq(cluster, *words, code=0):
    """Runs `garam dlq`, which must exit with `code`."""
    ended = subprocess.run(dlq_words(cluster, *words), capture_output=True, text=True, errors="replace",
                           timeout=120 * PATIENCE, check=False)
    assert ended.returncode == code, ended.stdout[-2000:] + ended.stderr
    return ended


def dlq_json(cluster, *words, code=0):
    """The JSON value of each line."""
    return [json.loads(line) for line in dlq(cluster, *words, "--json", code=code).stdout.splitlines()]


def found_topics(api):
    """The dead-letter topics by name."""
    topics, cursor = [], ""
    while cursor is not None:
        step = api.get("/dead-letters", cursor=cursor)
        topics, cursor = topics + step["topics"], step["cursor"]
    return {topic["name"]: topic for topic in topics}


def send(api, topic, **selection):
    """Previews a selection and sends it, as the page does. Returns the outcomes."""
    preview = api.post(f"/dead-letters/{topic}/preview", selection)
    selection.pop("letters", None)
    outcomes, ranges = [], preview["ranges"]
    while ranges:
        step = api.post(f"/dead-letters/{topic}/send", {**selection, "ranges": ranges, "topic_id": preview["topic_id"]})
        assert step["interruption"] is None
        outcomes, ranges = outcomes + step["outcomes"], step["remaining"]
    return outcomes


def states(outcomes):
    return [outcome["state"] for outcome in outcomes]
