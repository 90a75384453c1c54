"""Kafka Streams keeps exactly-once results while its instances are killed one after another."""
import collections
import pathlib
import time

import confluent_kafka
import pytest

import maven
from programs import Program, Programs, Reader
from support.cluster import Cluster, eventually, lasting

PARTITIONS = 3
USERS = 10
ORDERS = 3000  # Per call of Shop.write.
WAIT = 120


def is_late(order: int) -> bool:
    return order % 7 == 0


class Shop:
    """Writes orders and payments, and computes the expected results."""

    def __init__(self, cluster: Cluster):
        self.producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap(), "log_level": 2})
        for topic in ("orders", "payments", "counts", "paid"):
            cluster.create_topic(topic, PARTITIONS)
        self.counts, self.paid = Reader(cluster, "counts"), Reader(cluster, "paid")
        self.begin = int(time.time() * 1000) - 60_000
        self.orders = 0

    def write(self) -> None:
        for order in range(self.orders, self.orders + ORDERS):
            paid = self.begin + (20_000 if is_late(order) else 5_000)
            self.producer.produce("orders", f"user {order % USERS}", str(order), timestamp=self.begin)
            self.producer.produce("payments", str(order * 10), str(order), timestamp=paid)
        self.orders += ORDERS
        assert self.producer.flush(WAIT) == 0

    def mistakes(self) -> list[str]:
        """Describes the results that do not, or not yet, match the expected ones."""
        found = []
        by_user = collections.defaultdict(list)
        for user, count in self.counts.read():
            by_user[user].append(int(count))
        for number in range(USERS):
            counts = by_user[f"user {number}"]
            if counts != list(range(1, self.orders // USERS + 1)):
                found.append(f"user {number} has {len(counts)} counts that end with {counts[-5:]}")
        paid = collections.Counter(self.paid.read())
        expected = collections.Counter((str(order), f"user {order % USERS} {order * 10}")
                                       for order in range(self.orders) if not is_late(order))
        if paid != expected:
            found.append(f"paid: {(expected - paid).total()} missing, {(paid - expected).total()} too many")
        return found


@pytest.fixture(scope="module")
def broker_settings() -> dict[str, int]:
    """With the streams protocol, the broker sets the session timeout."""
    return {"group.streams.min.session.timeout.ms": 6000, "group.streams.session.timeout.ms": 6000,
            "group.streams.min.heartbeat.interval.ms": 1000, "group.streams.heartbeat.interval.ms": 1000}


@pytest.mark.parametrize("protocol", ["classic", "streams"])
def test_results_are_exact(three: Cluster, tmp_path: pathlib.Path, protocol: str) -> None:
    shop = Shop(three)
    with Programs(tmp_path) as programs:

        def start(name: str) -> Program:
            return programs.start(*maven.java("streams"), "Shop", three.bootstrap(), str(tmp_path / name),
                                  protocol)

        def runs(program: Program) -> bool:
            return "RUNNING" in program.log.read_text()

        first, second = start("first"), start("second")
        shop.write()
        eventually(lambda: shop.counts.read() and runs(first) and runs(second), WAIT, "both work")
        shop.write()
        first.kill()

        # The new instance has an empty state directory, so it must restore the counts from the changelog.
        third = start("third")
        eventually(lambda: runs(third), WAIT, "the third runs")
        shop.write()
        second.kill()
        mistakes = lasting(shop.mistakes, WAIT)
        assert not mistakes, "\n".join(mistakes)
