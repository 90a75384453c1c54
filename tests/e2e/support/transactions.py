"""Writes transactions and reads their records, with librdkafka."""
import confluent_kafka

from support.cluster import Cluster, lasting

WAIT = 60


def transactional(cluster, name, **settings):
    """A librdkafka producer that may begin transactions."""
    producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap(), "linger.ms": 1,
                                         "transactional.id": name, **settings})
    producer.init_transactions(WAIT)
    return producer


def read_all(cluster, topic, isolation="read_committed"):
    """Returns the values of all records that are visible at this isolation level, ordered by partition."""
    consumer = confluent_kafka.Consumer({
        "bootstrap.servers": cluster.bootstrap(), "group.id": f"reads-{topic}",
        "isolation.level": isolation, "enable.partition.eof": True, "enable.auto.commit": False})
    partitions = consumer.list_topics(topic, WAIT).topics[topic].partitions
    consumer.assign([confluent_kafka.TopicPartition(topic, partition, 0) for partition in partitions])
    values, ended = {partition: [] for partition in partitions}, set()
    while len(ended) < len(partitions):
        message = consumer.poll(WAIT)
        assert message is not None, f"{topic} has no end for {isolation}: {values}"
        if message.error() is None:
            values[message.partition()].append(message.value())
        else:
            assert message.error().code() == confluent_kafka.KafkaError._PARTITION_EOF, message.error()
            ended.add(message.partition())
    consumer.close()
    return [value for partition in sorted(values) for value in values[partition]]


def await_committed(cluster: Cluster, topic: str, values: list[bytes], ordered: bool = True) -> None:
    """Waits for `values`. A commit is acknowledged before its markers are written, so records appear a bit later."""
    def read() -> list[bytes]:
        found = read_all(cluster, topic)
        return found if ordered else sorted(found)

    wanted = values if ordered else sorted(values)
    if lasting(lambda: read() != wanted, WAIT):
        assert read() == wanted


def write(producer, topic, value, partitions=3):
    for partition in range(partitions):
        producer.produce(topic, value, partition=partition)


def write_non_transactional(cluster, topic):
    """Writes one record outside any transaction."""
    producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap()})
    write(producer, topic, b"beside", 1)
    assert producer.flush(WAIT) == 0
