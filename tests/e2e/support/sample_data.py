"""The topics and groups that the tests of commands inspect."""
import confluent_kafka

from support.cluster import eventually

FIRST_TIME_MS = 1_700_000_000_000
WAIT = 20


def records(cluster):
    """Writes ten records to each partition of `orders`, and five to `logs`. Their timestamps are a second apart."""
    cluster.create_topic("orders", 3)
    cluster.create_topic("logs", 1)
    producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap(), "acks": "all"})
    for topic, partitions, count in (("orders", 3, 10), ("logs", 1, 5)):
        for number in range(count):
            for partition in range(partitions):
                producer.produce(topic, b"x", partition=partition,
                                 timestamp=FIRST_TIME_MS + 1000 * number)
    assert producer.flush(WAIT) == 0


def idle_group(cluster):
    """Writes the records, and commits offsets for the group `g`."""
    records(cluster)
    consumer = confluent_kafka.Consumer({"bootstrap.servers": cluster.bootstrap(), "group.id": "g"})
    consumer.commit(asynchronous=False, offsets=[
        confluent_kafka.TopicPartition(topic, partition, offset)
        for topic, partition, offset in
        (("orders", 0, 4), ("orders", 1, 5), ("orders", 2, 6), ("logs", 0, 2))])
    consumer.close()


def active_group(cluster, settings=None):
    """Writes the records, and returns the only member of the group `active`. It has committed nothing."""
    records(cluster)
    consumer = confluent_kafka.Consumer({
        "bootstrap.servers": cluster.bootstrap(), "group.id": "active", "client.id": "reader",
        "enable.auto.commit": False, **(settings or {})})
    consumer.subscribe(["orders"])
    eventually(lambda: (consumer.poll(0.1), len(consumer.assignment()) == 3)[1], WAIT, "an assignment")
    return consumer
