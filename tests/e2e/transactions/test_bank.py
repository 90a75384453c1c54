"""Money transfers while brokers and workers are killed: no transfer is lost, duplicated or partly visible."""
import collections
import random
import subprocess
import threading
import time
from collections.abc import Callable

import confluent_kafka
import pytest

from clients.python.bank_worker import CLIENT, LEDGER, ORDERS, RECEIPTS
from support import client_programs
from support.cluster import Cluster, eventually

WORKERS = 8
PARTITIONS = 4
ORDERS_PER_SECOND = 100
PAUSE_S = 3  # Between two kills.
CATCH_UP_S = 30  # After the last kill. A stuck worker takes longer.
WAIT = 120


class Worker:
    """A worker process that restart_if_exited() keeps running."""

    def __init__(self, cluster: Cluster, number: int) -> None:
        self.command = ["setpriv", "--pdeathsig", "KILL", *client_programs.python("bank_worker"), cluster.bootstrap(),
                        f"bank-{number}"]
        self.process = subprocess.Popen(self.command, stderr=subprocess.DEVNULL)

    def restart_if_exited(self) -> None:
        if self.process.poll() is not None:
            self.process = subprocess.Popen(self.command, stderr=subprocess.DEVNULL)

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()


class Auditor(threading.Thread):
    """Reads committed records. At the end of each ledger partition, the entries must sum to zero."""

    def __init__(self, cluster: Cluster) -> None:
        super().__init__()
        self.consumer = confluent_kafka.Consumer({
            **CLIENT, "bootstrap.servers": cluster.bootstrap(), "group.id": "auditor", "enable.auto.commit": False,
            "isolation.level": "read_committed", "enable.partition.eof": True})
        self.sums: collections.Counter[int] = collections.Counter()
        self.entries: collections.Counter[str] = collections.Counter()
        self.receipts: collections.Counter[str] = collections.Counter()
        self.entries_read = 0
        self.audits = 0
        self.wrong: list[str] = []
        self.done = threading.Event()

    def run(self) -> None:
        self.consumer.assign([confluent_kafka.TopicPartition(topic, partition, 0)
                              for topic in (LEDGER, RECEIPTS) for partition in range(PARTITIONS)])
        while not self.done.is_set():
            message = self.consumer.poll(0.2)
            if message is not None:
                self.take(message)
        self.consumer.close()

    def take(self, message: confluent_kafka.Message) -> None:
        partition = message.partition() or 0
        if message.error() is not None:
            at_end = message.error().code() == confluent_kafka.KafkaError._PARTITION_EOF
            if at_end and message.topic() == LEDGER:
                self.audits += 1
                if self.sums[partition]:
                    self.wrong.append(f"partition {partition} adds up to {self.sums[partition]}")
        elif message.topic() == LEDGER:
            number, change = message.value().decode().split()
            self.sums[partition] += int(change)
            self.entries[number] += 1
            self.entries_read += 1
        else:
            self.receipts[message.value().decode()] += 1


class Faults:
    """Kills a broker or a worker every few seconds, after restarting the previously killed broker."""

    def __init__(self, cluster: Cluster, workers: list[Worker], rng: random.Random) -> None:
        self.cluster, self.workers, self.rng = cluster, workers, rng
        self.next = time.monotonic() + PAUSE_S
        self.dead: int | None = None

    def step(self) -> None:
        if time.monotonic() > self.next:
            self.next += PAUSE_S
            self.heal()
            self.dead = self.rng.choice([1, 2, 3, None])
            if self.dead is None:
                self.rng.choice(self.workers).kill()
            else:
                self.cluster[self.dead].kill()
        for worker in self.workers:
            worker.restart_if_exited()

    def heal(self) -> None:
        if self.dead is not None:
            self.cluster[self.dead].start()
            self.cluster.wait_ready()
            self.dead = None


def order_until(enough: Callable[[float], bool], cluster: Cluster, rng: random.Random,
                meanwhile: Callable[[], None]) -> int:
    """Writes orders at a steady rate until `enough(elapsed seconds)` is true; returns their number."""
    producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap(), "enable.idempotence": True})
    number, began = 0, time.monotonic()
    while not enough(time.monotonic() - began):
        while number < (time.monotonic() - began) * ORDERS_PER_SECOND:
            payer, payee = rng.sample(range(100), 2)
            producer.produce(ORDERS, f"{number} {payer} {payee} {rng.randint(1, 999)}",
                             partition=number % PARTITIONS)
            number += 1
        producer.poll(0.02)
        meanwhile()
    assert producer.flush(WAIT) == 0
    return number


@pytest.mark.parametrize("seconds", [15, pytest.param(600, marks=pytest.mark.long)])
def test_no_transfer_is_lost_duplicated_or_partly_visible(three: Cluster, seconds: int) -> None:
    for topic in ORDERS, LEDGER, RECEIPTS:
        three.create_topic(topic, PARTITIONS)
    rng = random.Random(22)
    workers = [Worker(three, number) for number in range(WORKERS)]
    faults = Faults(three, workers, rng)
    auditor = Auditor(three)
    auditor.start()

    def audited_enough(elapsed: float) -> bool:
        """The faults continue until the audits have run: the workers need longer to start on a busy machine."""
        assert elapsed < seconds + WAIT, f"only {auditor.audits} audits ran during the faults"
        return elapsed > seconds and auditor.audits > seconds

    def all_booked() -> bool:
        for worker in workers:
            worker.restart_if_exited()
        # Each partition gets its marker independently, so the ledger may be behind the receipts.
        return len(auditor.receipts) == ordered and auditor.entries_read >= 2 * ordered

    try:
        ordered = order_until(audited_enough, three, rng, faults.step)
        faults.heal()
        eventually(all_booked, CATCH_UP_S, f"{ordered} transfers are booked")
    finally:
        auditor.done.set()
        auditor.join()
        for worker in workers:
            worker.kill()
    print(f"\n{ordered} transfers, {auditor.audits} audits")
    assert not auditor.wrong, auditor.wrong[:5]
    assert set(auditor.receipts.values()) == {1}
    assert len(auditor.entries) == ordered and set(auditor.entries.values()) == {2}
