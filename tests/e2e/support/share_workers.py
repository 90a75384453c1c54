"""Members of a share group as processes (share_worker.py), and the scenario that kills one of them and a broker."""
import collections
import json
import subprocess
import threading
import typing

import confluent_kafka

from support import share_wire
from support.cluster import Cluster, eventually
from tools.cluster import wire

WAIT = 60  # Seconds.
PARTITIONS = 3
# The partitions of a killed member are assigned to the others when its session times out.
SETTINGS = {**share_wire.FAST_SETTINGS, "group.share.min.session.timeout.ms": 2000,
            "group.share.session.timeout.ms": 2000}
FROM_EARLIEST = {"share.auto.offset.reset": "earliest"}

type Position = tuple[int, int]  # A partition and an offset.


class Delivery(typing.NamedTuple):
    position: Position
    value: str
    count: int


class Worker:
    """A process that prints the events of share_worker.py. It is killed at the end of its `with` block."""

    def __init__(self, command: list[str]) -> None:
        self.process = subprocess.Popen(["setpriv", "--pdeathsig", "KILL", *command], stdin=subprocess.PIPE,
                                        stdout=subprocess.PIPE, text=True)
        self.deliveries: list[Delivery] = []
        self.confirmed: list[Position] = []
        self.failed_at: dict[int, float] = {}  # By delivery count: the seconds on the worker's clock, the first time.
        self._reader = threading.Thread(target=self._read_events, daemon=True)
        self._reader.start()

    def __enter__(self) -> typing.Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.kill()

    def _read_events(self) -> None:
        for line in self.process.stdout:
            match json.loads(line) if line.startswith('["') and line.endswith("\n") else None:
                case ["read", partition, offset, value, count]:
                    self.deliveries.append(Delivery((partition, offset), value, count))
                case ["confirmed", partition, offsets]:
                    self.confirmed.extend((partition, offset) for offset in offsets)
                case ["failed", count, nanoseconds]:
                    self.failed_at.setdefault(count, nanoseconds / 1e9)
                case _:
                    print(line, end="")  # Spring logs to the standard output.

    def counts_of(self, value: str) -> list[int]:
        return [delivery.count for delivery in list(self.deliveries) if delivery.value == value]

    def kill(self) -> None:
        self.process.kill()
        self.process.wait(WAIT)
        self._reader.join(WAIT)


def produce(cluster: Cluster, topic: str, values: list[str], partitions: int = 1) -> set[Position]:
    """Writes the values to the partitions in turn, in batches of ten records. Returns their positions."""
    producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap(), "enable.idempotence": True,
                                         "batch.num.messages": 10, "linger.ms": 1000, "log_level": 2})
    producer.list_topics(topic, WAIT)
    positions = set()
    for number, value in enumerate(values):
        producer.produce(topic, value, partition=number % partitions, on_delivery=lambda error, record: (
            error or positions.add((record.partition(), record.offset()))))
    assert producer.flush(WAIT) == 0 and len(positions) == len(values)
    return positions


def await_no_lag(cluster: Cluster, group: str, partitions: int) -> None:
    """Waits until the stored state has every record as finished. Kafka's stored start offset may still be behind."""
    eventually(lambda: [lag for _, lag in share_wire.offsets(cluster, group).values()] == [0] * partitions, WAIT,
               f"no lag in {group}", pause=0.05)


class KillScenario:
    """Two workers consume a topic. One is killed while it holds records, and then a broker is killed."""

    def __init__(self, cluster: Cluster, group: str, topic: str) -> None:
        self.cluster, self.group, self.topic = cluster, group, topic
        self.produced: set[Position] = set()
        self.workers: list[Worker] = []
        cluster.create_topic(topic, PARTITIONS)
        share_wire.set_group_configs(cluster, group, FROM_EARLIEST)

    def run(self, command: list[str], after_kills: typing.Sequence[str] = ()) -> None:
        """`after_kills` are the values of additional records, which are written while the broker is down."""
        with Worker(command) as first, Worker(command) as second:
            self.workers = [first, second]
            self._produce(["job"] * 90)
            eventually(self._both_are_assigned, WAIT, "two members with partitions", pause=0.05)
            await_no_lag(self.cluster, self.group, PARTITIONS)
            self._kill_a_worker()
            confirmed_before = self._kill_a_broker()
            last = self._produce(["job"] * 90 + [*after_kills])
            await_no_lag(self.cluster, self.group, PARTITIONS)
            eventually(lambda: len({partition for partition, _ in last & set(self._confirmations())}) == PARTITIONS,
                       WAIT, "a confirmation from each leader")
        deliveries = self._deliveries()
        assert set(deliveries) == self.produced
        assert {position: deliveries[position] for position in confirmed_before} == confirmed_before
        # Workers acknowledge all that they receive, so a later delivery would be confirmed a second time.
        assert [position for position, times in self._confirmations().items() if times > 1] == []

    def _kill_a_worker(self) -> None:
        self._produce(["hang"])
        (victim,) = eventually(lambda: [each for each in self.workers if each.counts_of("hang")], WAIT, "a hang")
        (survivor,) = set(self.workers) - {victim}
        self._produce(["job"] * 90)
        victim.kill()
        await_no_lag(self.cluster, self.group, PARTITIONS)
        assert eventually(lambda: survivor.counts_of("hang"), WAIT, "the held record") == [2]

    def _kill_a_broker(self) -> dict[Position, int]:
        """Kills the group's coordinator, which also leads a partition, while records are being consumed.

        Returns the records that were confirmed before, with the number of their deliveries."""
        victim = self.cluster[self.cluster.coordinator(self.group, wire.GROUP)]
        led = [partition for partition, node in self.cluster.leaders(self.topic).items() if node == victim.node]
        assert led
        backlog = {position for position in self._produce(["job"] * 900) if position[0] in led}
        eventually(lambda: backlog & set(self._confirmations()), WAIT, "a confirmation from that broker")
        confirmed = self._confirmations()
        deliveries = self._deliveries()
        victim.kill()
        return {position: deliveries[position] for position in confirmed}

    def _produce(self, values: list[str]) -> set[Position]:
        positions = produce(self.cluster, self.topic, values, PARTITIONS)
        self.produced |= positions
        return positions

    def _deliveries(self) -> collections.Counter[Position]:
        return collections.Counter(each.position for worker in self.workers for each in list(worker.deliveries))

    def _confirmations(self) -> collections.Counter[Position]:
        return collections.Counter(position for worker in self.workers for position in list(worker.confirmed))

    def _both_are_assigned(self) -> bool:
        assert all(worker.process.poll() is None for worker in self.workers), "a worker has exited"
        members = share_wire.describe_group(self.cluster, self.group)["members"]
        return len([member for member in members if member["assignment"]["topic_partitions"]]) == 2
