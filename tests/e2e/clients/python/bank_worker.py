"""Books money transfers: each order atomically becomes two ledger entries and a receipt.

  bank_worker.py BOOTSTRAP NAME

Workers share the orders as one group; NAME is the worker's transactional id.
"""
import sys

import confluent_kafka

WAIT = 60
ORDERS, LEDGER, RECEIPTS = "orders", "ledger", "receipts"


# librdkafka rebootstraps when all brokers seem to be down. A transactional producer then waits forever for its
# group's coordinator (https://github.com/confluentinc/librdkafka/issues/5511).
CLIENT = {"metadata.recovery.strategy": "none"}


def rewind(consumer: confluent_kafka.Consumer) -> None:
    """Seeks to the committed offsets, so that the uncommitted orders are read again."""
    for part in consumer.committed(consumer.assignment(), WAIT):
        part.offset = max(part.offset, 0)
        consumer.seek(part)


def book(consumer: confluent_kafka.Consumer, producer: confluent_kafka.Producer,
         orders: list[confluent_kafka.Message]) -> None:
    producer.begin_transaction()
    for order in orders:
        number, payer, payee, amount = order.value().decode().split()
        partition = order.partition() or 0
        for account, change in (payer, -int(amount)), (payee, int(amount)):
            producer.produce(LEDGER, f"{number} {change}", account, partition)
        producer.produce(RECEIPTS, number)
    producer.send_offsets_to_transaction(consumer.position(consumer.assignment()),
                                         consumer.consumer_group_metadata(), WAIT)
    producer.commit_transaction(WAIT)


def work(bootstrap: str, name: str) -> None:
    """Runs until the producer is fenced or has another fatal error."""
    producer = confluent_kafka.Producer({
        **CLIENT, "bootstrap.servers": bootstrap, "transactional.id": name, "transaction.timeout.ms": 20_000})
    producer.init_transactions(WAIT)
    consumer = confluent_kafka.Consumer({
        **CLIENT, "bootstrap.servers": bootstrap, "group.id": "bank", "auto.offset.reset": "earliest",
        "enable.auto.commit": False, "isolation.level": "read_committed", "session.timeout.ms": 6000})
    consumer.subscribe([ORDERS])
    while True:
        orders = [order for order in consumer.consume(20, 0.2) if order.error() is None]
        if not orders:
            continue
        try:
            book(consumer, producer, orders)
        except confluent_kafka.KafkaException as error:
            if not error.args[0].txn_requires_abort():
                raise
            producer.abort_transaction(WAIT)
            rewind(consumer)


if __name__ == "__main__":
    work(*sys.argv[1:])
