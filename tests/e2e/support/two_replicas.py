"""Topics with one partition on chosen brokers. With two replicas, such a partition also has a witness."""
from confluent_kafka import Producer
from confluent_kafka.admin import NewTopic

from support.admin_client import admin_call
from support.cluster import PATIENCE, Broker, Cluster, eventually
from tools.cluster import wire

MARK = "what lies before this is committed"


def create(cluster: Cluster, topic: str, replicas: list[int], **configs: str) -> None:
    """Creates a topic with one partition and waits for its witness. The first replica is the preferred leader."""
    admin_call(cluster, "create_topics", [NewTopic(
        topic, 1, replica_assignment=[replicas],
        config={key.replace("_", "."): value for key, value in configs.items()})])
    cluster.wait_whole(topic, 1)
    wait_leader(cluster, topic, replicas[0])
    await_members(cluster, topic)


def produce(cluster: Cluster, topic: str, value: str, seconds: float = 20) -> None:
    """Produces to partition 0 with acks=all, and checks that the record is acknowledged."""
    results: list[object] = []
    producer = Producer({"bootstrap.servers": cluster.bootstrap(), "acks": "all",
                         "message.timeout.ms": int(seconds * PATIENCE * 1000)})
    producer.produce(topic, value, partition=0, on_delivery=lambda error, _: results.append(error))
    assert producer.flush(seconds * PATIENCE + 5) == 0
    (error,) = results
    assert error is None, error  # Comparing a KafkaError with == None raises a TypeError.


def await_members(cluster: Cluster, topic: str) -> None:
    """Waits for the witness, which clients cannot see. Adding it takes two log entries, one before each record."""
    produce(cluster, topic, MARK)
    produce(cluster, topic, MARK)


def stored(cluster: Cluster, topic: str) -> list[str]:
    """Returns the values in partition 0 as the leader serves them, without MARK records."""
    values = [record.value.decode() for batch in cluster.read_partition(topic, 0)
              for record in wire.records(batch)]
    return [value for value in values if value != MARK]


def wait_leader(cluster: Cluster, topic: str, leader: int) -> None:
    """Waits until every running broker reports `leader` as the leader."""
    eventually(lambda: all(cluster.leaders(topic, node=broker.node)[0] == leader
                           for broker in cluster.running()), what=f"{leader} leads {topic}")


def move(broker: Broker, replicas: dict[str, list[int]]) -> None:
    """Starts the reassignment of each topic's partition."""
    with broker.connect() as connection:
        connection.call("AlterPartitionReassignments", 0, timeout_ms=5000, topics=[
            {"name": topic, "partitions": [{"partition_index": 0, "replicas": nodes}]}
            for topic, nodes in replicas.items()])


def keep_only(cluster: Cluster, topic: str, node: int) -> None:
    """Reassigns the partition to one of its replicas."""
    move(cluster[node], {topic: [node]})
    eventually(lambda: list(cluster.replicas(topic)[0]) == [node], 60, "the reassignment")
