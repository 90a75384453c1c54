"""Copies records from one topic to another, and commits the consumed offsets in the same transactions.

  transfer.py BOOTSTRAP NAME FROM TO

NAME is the group ID and the transactional ID. The transfer programs in clients/ do the same.
"""
import sys

import confluent_kafka

WAIT = 60
RECORDS_MAX = 10


def transfer(bootstrap: str, name: str, source: str, target: str) -> None:
    consumer = confluent_kafka.Consumer({
        "bootstrap.servers": bootstrap, "group.id": name, "auto.offset.reset": "earliest",
        "enable.auto.commit": False, "isolation.level": "read_committed", "session.timeout.ms": 6000})
    producer = confluent_kafka.Producer({"bootstrap.servers": bootstrap, "transactional.id": name})
    producer.init_transactions(WAIT)
    consumer.subscribe([source])
    while True:
        records = [record for record in consumer.consume(RECORDS_MAX, 0.2) if record.error() is None]
        if not records:
            continue
        producer.begin_transaction()
        for record in records:
            producer.produce(target, record.value(), partition=record.partition() or 0)
        producer.send_offsets_to_transaction(consumer.position(consumer.assignment()),
                                             consumer.consumer_group_metadata(), WAIT)
        producer.commit_transaction(WAIT)


if __name__ == "__main__":
    transfer(*sys.argv[1:])
