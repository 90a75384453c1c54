"""The settings of a compacted topic, and a producer of updates to its keys."""
import random

import confluent_kafka

SEGMENT = 1 << 20
# Tombstones expire after a second, and dirty segments are cleaned at once.
TOPIC = {"cleanup.policy": "compact", "segment.bytes": str(SEGMENT),
         "min.cleanable.dirty.ratio": "0.01", "delete.retention.ms": "1000"}


class Writer:
    """Updates numbered keys. `values` has the last value of each."""

    def __init__(self, cluster, topic, keys, value_bytes=100):
        self.cluster = cluster
        self.topic = topic
        self.keys = keys
        self.filler = b"." * value_bytes
        self.values = {}
        self.written = 0
        self.random = random.Random(7)

    def update(self, count, deletes=0.05):
        """Writes `count` updates of random keys with acks=all."""
        producer = confluent_kafka.Producer({
            "bootstrap.servers": self.cluster.bootstrap(), "acks": "all", "linger.ms": 5,
            "enable.idempotence": True, "message.timeout.ms": 120_000})
        failed = []

        def on_delivery(error, _):
            if error is not None:
                failed.append(error)

        for _ in range(count):
            key = b"key-%d" % self.random.randrange(self.keys)
            self.written += 1
            value = b"%d " % self.written + self.filler
            if self.random.random() < deletes:
                value = None
                self.values.pop(key, None)
            else:
                self.values[key] = value
            while True:
                try:
                    producer.produce(self.topic, key=key, value=value, partition=0,
                                     on_delivery=on_delivery)
                    break
                except BufferError:
                    producer.poll(0.1)
            producer.poll(0)
        assert producer.flush(120) == 0
        assert not failed, failed[:3]

    def end_segment(self):
        """Makes every replica roll the segment that has the last update."""
        producer = confluent_kafka.Producer({
            "bootstrap.servers": self.cluster.bootstrap(), "acks": "all",
            "batch.num.messages": 1, "message.timeout.ms": 120_000})
        for _ in range(3):
            # Batches that arrive together may go into one segment, whatever their size.
            producer.produce(self.topic, key=b"the end", value=b"." * 600_000, partition=0)
            assert producer.flush(60) == 0
