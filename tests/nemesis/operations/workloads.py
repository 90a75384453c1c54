"""The applications. They work in rounds, after each of the operator's steps and while a command runs."""
import contextlib
import functools
import itertools
import random
from collections.abc import Callable

from operations import batches, events
from operations.client import Client, Failed, Position, commit_of
from operations.events import COMPACTED, INPUTS, JOB, OFFSETS, PLAIN, QUEUE, READERS, RESULTS, WORKERS
from operations.transactions import Producer
from support import share_wire
from tools.cluster import wire

KEYS = 3
PAYERS = ("pay", "bill", "refund")


class Workloads:
    def __init__(self, client: Client, history: events.History, seed: int, transaction_version: int) -> None:
        self.client, self.history, self.chance = client, history, random.Random(seed)
        self.topics = [PLAIN, COMPACTED, QUEUE]  # Those that get records outside transactions.
        self.numbers = itertools.count(1)
        self.payers = [Producer(name, client, history, transaction_version) for name in PAYERS]
        self.job = Producer(JOB, client, history, transaction_version)
        self.member = share_wire.new_member_id()
        self.attempted: set[str] = set()  # The values that the share group has got before.
        self.spares_payments = seed % 2 == 0  # One letter about an aborted record makes every redrive exit with 1.
        self.watched = dict.fromkeys((RESULTS, QUEUE), Position(0))
        self.failures: list[str] = []

    def round(self, with_payments: bool = True) -> bool:
        """Gives each application one turn. Returns whether all requests have succeeded."""
        self.client.refresh()
        writers = [functools.partial(self._write, topic) for topic in self.topics if topic in self.client.partitions()]
        payments = self._each_payer(self._pay if with_payments else Producer.flush)
        return self._run(*writers, *payments, self._consume, self._transform, self._share, self._watch)

    def end_transactions(self) -> None:
        self.client.refresh()
        self._run(*self._each_payer(self._end_payment), self.job.flush)

    def catch_up(self) -> bool:
        """A round without new input. Returns whether all groups have finished and no transaction is open."""
        self.client.refresh()
        return self._run(*self._each_payer(self._end_payment), self._consume, self._transform, self._share, self._watch,
                         self._find_lag)

    def _run(self, *turns: Callable[[], None]) -> bool:
        earlier, self.failures = self.failures, []
        for turn in turns:
            try:
                turn()
            except Failed as failure:
                self.failures.append(str(failure))
        if self.failures != earlier:
            self.history.tell(f"clients: {'; '.join(dict.fromkeys(self.failures)) or 'no errors'}")
        return not self.failures

    def _find_lag(self) -> None:
        positions = [(group, topic, self.client.committed(group, stable=True)) for group, topic in INPUTS.items()]
        positions += [("a read_committed consumer", topic, position) for topic, position in self.watched.items()]
        for reader, topic, position in positions:
            if position.offset < (end := self.client.end(topic)):
                self.failures.append(f"{reader} is at offset {position.offset} of {end} in {topic}")

    def _write(self, topic: str) -> None:
        """The plain topic's producer is idempotent, and is a new one in each round."""
        producer = batches.NO_PRODUCER
        if topic == PLAIN:
            with contextlib.suppress(Failed):
                response = self.client.call(topic, "InitProducerId", 1, transactional_id=None)
                producer = (response["producer_id"], response["producer_epoch"], 0)
        key, values = f"k{self.chance.randrange(KEYS)}", [f"r{next(self.numbers)}" for _ in range(2)]
        first = None
        try:
            first = self.client.produce(topic, batches.build(key, values, producer))
        finally:
            for delta, value in enumerate(values):
                self.history.add(events.Written(topic, value, None if first is None else first + delta, key))

    def _each_payer(self, turn: Callable[[Producer], None]) -> list[Callable[[], None]]:
        return [functools.partial(turn, payer) for payer in self.payers]

    def _end_payment(self, payer: Producer) -> None:
        payer.flush()
        if payer.transaction:
            payer.end(commit=self.chance.random() < 0.5)
            payer.flush()

    def _pay(self, payer: Producer) -> None:
        """Either ends a transaction or begins one, so that transactions stay open during the operator's steps."""
        payer.flush()
        if payer.transaction:
            self._end_payment(payer)
        elif self.chance.random() < 0.8:
            payer.begin()
            for topic in (RESULTS, QUEUE):
                payer.write(topic, [topic])
            payer.flush()

    def _consume(self) -> None:
        """Continues from the committed offset, as a consumer does after a restart."""
        position = self.client.committed(READERS)
        self.history.add(events.OffsetFetched(position.offset))
        fetched = self.client.resume(PLAIN, position)
        if fetched.next == position:
            return
        self.history.add(events.Delivered(READERS, [value for _, value in fetched.log]))
        commit = events.OffsetCommit(fetched.next.offset, acknowledged=False)
        try:
            self.client.call(OFFSETS, "OffsetCommit", 6, group_id=READERS, topics=commit_of(fetched.next))
            commit.acknowledged = True
        finally:
            self.history.add(commit)

    def _transform(self) -> None:
        self.job.flush()
        fetched = self.client.resume(PLAIN, self.client.committed(JOB, stable=True))
        if fetched.log:
            self.job.begin()
            self.job.write(RESULTS, [value for _, value in fetched.log])
            self.job.commit_offset(fetched.next)
            self.job.end(commit=self.chance.random() < 0.8)
            self.job.flush()

    def _watch(self) -> None:
        for topic, position in self.watched.items():
            fetched = self.client.resume(topic, position)
            self.watched[topic] = fetched.next
            if fetched.log:
                self.history.add(events.Seen(topic, [value for _, value in fetched.log]))

    def _share(self) -> None:
        """Leaves the group after each turn, because a reset and a cut-over need an empty group."""
        heartbeat = functools.partial(self.client.call, OFFSETS, "ShareGroupHeartbeat", 1, group_id=WORKERS,
                                      member_id=self.member)
        try:
            assignment = heartbeat(subscribed_topic_names=[QUEUE])["assignment"]
            for topic in assignment["topic_partitions"] if assignment else []:
                self._work_on((topic["topic_id"], 0))
        finally:
            with contextlib.suppress(Failed):
                heartbeat(member_epoch=-1)

    def _work_on(self, partition: tuple[bytes, int]) -> None:
        member = {"group_id": WORKERS, "member_id": self.member}
        fetched = share_wire.Fetched.of(self.client.call(
            QUEUE, "ShareFetch", 1, **member, max_wait_ms=100, min_bytes=1, max_bytes=1 << 20, max_records=500,
            batch_size=500, topics=share_wire.topics_field({partition: []})), partition)
        values = dict(batches.without_aborted(fetched.batches, []))
        acquired = sorted(fetched.counts)
        self.history.add(events.Delivered(WORKERS, [values[offset] for offset in acquired if offset in values]))
        results = [(offset, offset, self._result_for(values.get(offset))) for offset in acquired]
        self.client.call(QUEUE, "ShareAcknowledge", 1, **member, share_session_epoch=share_wire.CLOSE,
                         topics=share_wire.topics_field({partition: results}))

    def _result_for(self, value: str | None) -> int:
        """Only the first attempt can fail, so a value has at most one dead letter."""
        if value is None:
            return share_wire.GAP
        if value in self.attempted:
            return share_wire.ACCEPT
        self.attempted.add(value)
        reject = share_wire.RELEASE if self.spares_payments and value.startswith(PAYERS) else share_wire.REJECT
        return self.chance.choices((share_wire.ACCEPT, share_wire.RELEASE, reject), (3, 1, 1))[0]

    def create_coordinators(self) -> None:
        for kind in (wire.GROUP, wire.TRANSACTION):
            with contextlib.suppress(Failed):
                self.client.call(PLAIN, "FindCoordinator", 1, key=JOB, key_type=kind)
