"""Producers for the tests of the console's records."""
import time

import confluent_kafka

from support.cluster import PATIENCE

TIME = int(time.time()) * 1000 - 60_000
WAIT_S = 30 * PATIENCE


def produce(cluster, topic, records, settings=None):
    """Each record holds the keyword arguments of Producer.produce."""
    errors = []
    producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap(), "acks": "all", "linger.ms": 100,
                                         "max.in.flight": 1, **(settings or {})})
    producer.list_topics(topic, WAIT_S)
    for record in records:
        producer.produce(topic, **record, on_delivery=lambda error, _: error and errors.append(error))
    assert producer.flush(WAIT_S) == 0 and not errors


def transactional_producer(cluster, transactional_id):
    producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap(), "transactional.id": transactional_id,
                                         "transaction.timeout.ms": 600_000})
    producer.init_transactions(WAIT_S)
    return producer
