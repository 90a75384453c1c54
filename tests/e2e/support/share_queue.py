"""A share group with a dead-letter topic."""
import itertools
import typing
from collections.abc import Sequence

from kafka.record.default_records import DefaultRecordBatch, DefaultRecordBatchBuilder

from support import share_wire as share
from support.cluster import Cluster, eventually
from support.kafka_broker import IS_KAFKA
from support.share_wire import NONE, WAIT
from tools.cluster import wire

ACCEPTS_LETTERS = {"errors.deadletterqueue.group.enable": "true"}
NUMBERS = itertools.count()
type KeyAndValue = tuple[bytes | None, bytes | None]


class Queue:
    """A new topic, and a share group that reads one of its partitions and names a dead-letter topic."""

    def __init__(self, cluster: Cluster, settings: dict[str, typing.Any] | None = None, partition: int = 0) -> None:
        number = next(NUMBERS)
        self.cluster, self.partition, self.end_offset = cluster, partition, 0
        self.topic, self.group, self.letter_topic = f"jobs-{number}", f"workers:{number}", f"dlq.jobs-{number}"
        cluster.create_topic(self.topic, partition + 1)
        share.set_group_configs(cluster, self.group, {
            "share.auto.offset.reset": "earliest", "errors.deadletterqueue.topic.name": self.letter_topic,
            **(settings or {})})

    def create_letter_topic(self, configs: dict[str, str] | None = None, partitions: int = 1) -> None:
        self.cluster.create_topic(self.letter_topic, partitions, len(self.cluster.running()),
                                  ACCEPTS_LETTERS | (configs or {}))

    def produce(self, records: Sequence[KeyAndValue], codec: str = "none") -> None:
        builder = DefaultRecordBatchBuilder(2, wire.CODECS[codec], False, -1, -1, -1, 1 << 30)
        for position, (key, value) in enumerate(records):
            builder.append(position, None, key, value, [("trace", b"1")])
        batch = bytes(builder.build())

        def is_appended() -> bool:
            with self.cluster.connect_leader(self.topic, self.partition) as connection:
                return bool(connection.produce(self.topic, self.partition, batch).error == NONE)

        eventually(is_appended, WAIT)
        self.end_offset += len(records)

    def deliver(self, *deliveries: Sequence[share.Acknowledgement]) -> None:
        """A member fetches and acknowledges once for each argument, and then leaves."""
        with share.ShareConsumer(self.cluster, self.group, [self.topic]).join() as consumer:
            for acknowledgements in deliveries:
                consumer.receive(self.topic, self.partition)
                assert consumer.acknowledge(self.topic, acknowledgements, self.partition) == NONE
            consumer.close()

    def start_offset(self) -> int:
        return share.offsets(self.cluster, self.group)[self.topic, self.partition][0]

    def await_letters(self, count: int, partition: int = 0) -> list[typing.Any]:
        """Returns the letters once there are `count` and the group has finished all records."""
        def letters() -> list[typing.Any]:
            if self.cluster.metadata([self.letter_topic]).topics[self.letter_topic].error != NONE:
                return []
            batches = self.cluster.read_partition(self.letter_topic, partition)
            assert all(map(wire.crc_is_right, batches))
            return [record for batch in batches for record in DefaultRecordBatch(batch.raw)]

        eventually(lambda: len(letters()) >= count, WAIT, f"{count} dead letters", pause=0.05)
        if not IS_KAFKA:
            eventually(lambda: self.start_offset() == self.end_offset, WAIT, "archived records")
        return letters()
