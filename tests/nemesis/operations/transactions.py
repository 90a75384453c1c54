"""A transactional producer that keeps its epoch through an outage, as a standard client does."""
import collections
import dataclasses
import functools
from collections.abc import Callable

from operations import batches
from operations.client import Client, Failed, Position, commit_of
from operations.events import JOB, OFFSETS, TRANSACTIONS, History, TransactionCommit, Written
from support.cluster import looks
from tools.cluster.wire import Message

TIMEOUT_MS = 20_000
INVALID_PRODUCER_EPOCH, CONCURRENT_TRANSACTIONS = 47, 51
RETRIABLE = {3, 5, 6, 7, 13, 14, 15, 16, 19, 20, CONCURRENT_TRANSACTIONS, 56}


class Producer:
    """Queues its requests, and `flush` sends them."""

    def __init__(self, name: str, client: Client, history: History, version: int) -> None:
        self.name, self.client, self.history, self.has_new_epochs = name, client, history, version == 2
        self.transactional_id = name
        self.id, self.epoch, self.count = -1, -1, 0
        self.sequences: collections.Counter[str] = collections.Counter()
        self.transaction = ""  # The name of the open transaction.
        self.pending: list[Callable[[], object]] = [self._init]

    def begin(self) -> None:
        self.count += 1
        self.transaction = f"{self.name}{self.count}"

    def write(self, topic: str, sources: list[str]) -> None:
        """Writes one record for each of `sources`."""
        records = [Written(topic, f"{self.transaction}/{source}", None, "", self.transaction, source)
                   for source in sources]
        if not self.has_new_epochs:
            self.pending.append(functools.partial(self._add, topic))
        self.pending.append(functools.partial(self._produce, topic, records))

    def commit_offset(self, position: Position) -> None:
        if not self.has_new_epochs:
            self.pending.append(
                lambda: self.client.call(TRANSACTIONS, "AddOffsetsToTxn", 3, group_id=JOB, **self._identity()))
        self.pending.append(lambda: self.client.call(OFFSETS, "TxnOffsetCommit", 5 if self.has_new_epochs else 3,
                                                     group_id=JOB, topics=commit_of(position), **self._identity()))

    def end(self, commit: bool) -> None:
        self.pending.append(functools.partial(self._end, commit))

    def flush(self) -> None:
        """Raises Failed. The next call repeats the request or, after a fatal error, aborts the transaction."""
        for _ in looks(0.5, 0.02):
            try:
                while self.pending:
                    self.pending[0]()
                    del self.pending[0]
                return
            except Failed as failure:
                if failure.code not in RETRIABLE:
                    self.transaction, self.pending = "", [self._init]
                if failure.code == INVALID_PRODUCER_EPOCH:  # As docs/recovery.md advises.
                    self.pending += [self._rename, self._init]
                if failure.code != CONCURRENT_TRANSACTIONS:
                    raise
        raise Failed(self.transactional_id, CONCURRENT_TRANSACTIONS)

    def _identity(self) -> Message:
        return {"transactional_id": self.transactional_id, "producer_id": self.id, "producer_epoch": self.epoch}

    def _adopt(self, response: Message) -> None:
        self.id, self.epoch = response["producer_id"], response["producer_epoch"]
        self.sequences.clear()

    def _rename(self) -> None:
        self.transactional_id = f"{self.name}-after-{self.count}"

    def _init(self) -> None:
        self._adopt(self.client.call(TRANSACTIONS, "InitProducerId", 4, transactional_id=self.transactional_id,
                                     transaction_timeout_ms=TIMEOUT_MS))

    def _add(self, topic: str) -> None:
        fields = {**self._identity(), "topics": [{"name": topic, "partitions": [0]}]}
        self.client.call(TRANSACTIONS, "AddPartitionsToTxn", 3,
                         **{f"v3_and_below_{name}": value for name, value in fields.items()})

    def _produce(self, topic: str, records: list[Written]) -> None:
        for record in records:
            self.history.add(record)
        batch = batches.build("", [record.value for record in records], (self.id, self.epoch, self.sequences[topic]),
                              batches.TRANSACTIONAL)
        first = self.client.produce(topic, batch, 12 if self.has_new_epochs else 9, self.transactional_id)
        self.sequences[topic] += len(records)
        for offset, record in enumerate(records, first):
            self.history.add(dataclasses.replace(record, offset=offset))

    def _end(self, commit: bool) -> None:
        if commit:
            self.history.add(TransactionCommit(self.transaction, acknowledged=False))
        response = self.client.call(TRANSACTIONS, "EndTxn", 5 if self.has_new_epochs else 3, committed=commit,
                                    **self._identity())
        if self.has_new_epochs:
            self._adopt(response)
        if commit:
            self.history.add(TransactionCommit(self.transaction, acknowledged=True))
        self.transaction = ""
