"""A member of a share group with confluent-kafka, which prints its events as JSON lists.

  share_worker.py BOOTSTRAP GROUP TOPIC [key=value…]

["read", partition, offset, value, delivery count] is a delivery. ["confirmed", partition, offsets] means that the
broker has confirmed their acknowledgements. The first delivery of the value "hang" blocks the worker for ever.
"""
import json
import sys
import threading
import time

import confluent_kafka


def report(*event):
    print(json.dumps(event), flush=True)


def on_commit(offsets, failure):
    if failure is None:
        for partition, confirmed in offsets.items():
            report("confirmed", partition.partition, sorted(confirmed))


def process(record):
    value, count = record.value().decode(), record.delivery_count()
    report("read", record.partition(), record.offset(), value, count)
    if (value, count) == ("hang", 1):
        threading.Event().wait()
    time.sleep(0.001)


def main(bootstrap, group, topic, *pairs):
    settings = dict(pair.split("=", 1) for pair in pairs)
    explicit = settings.get("share.acknowledgement.mode") == "explicit"
    consumer = confluent_kafka.ShareConsumer({"bootstrap.servers": bootstrap, "group.id": group, **settings})
    consumer.set_acknowledgement_commit_callback(on_commit)
    consumer.subscribe([topic])
    while True:
        for record in consumer.poll(0.2):
            assert record.error() is None, record.error()
            process(record)
            if explicit:
                consumer.acknowledge(record)
        if explicit:  # In implicit mode, the next poll acknowledges.
            consumer.commit_sync()


if __name__ == "__main__":
    main(*sys.argv[1:])
