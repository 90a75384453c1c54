"""Cuts one broker off from the others for a minute under load, while clients can reach all three.

usage: cut_off_scenario.py DIRECTORY
It must run in a private network namespace, and imports tests/nemesis/network.py. test_read_only.py runs it.
"""
import pathlib
import sys
import time

from network import Network, address
from support import kcat
from support.cluster import Cluster, eventually
from support.writer import Writers
from tools.cluster.broker import address_settings

TOPIC, PARTITIONS, RATE, CUT_SECONDS = "cut", 6, 300, 60
CLIENT_PORT, CONTROL_PORT = 9092, 9093


class WiredCluster(Cluster):
    """Each broker has its own network namespace."""

    def __init__(self, directory: pathlib.Path, network: Network) -> None:
        super().__init__(directory)
        voters = ",".join(f"{node}@{address(node)}:{CONTROL_PORT}" for node in self.brokers)
        for node, broker in self.brokers.items():
            broker.host, broker.port, broker.enter = address(node), CLIENT_PORT, network.enter_command(node)
            broker.settings |= address_settings("PLAINTEXT", CLIENT_PORT, voters, broker.host)
            broker.settings["garam.control.listener"] = f"{broker.host}:{CONTROL_PORT}"

    def bootstrap(self) -> str:
        return ",".join(f"{broker.host}:{broker.port}" for broker in self.brokers.values())


def cut_and_heal(cluster: WiredCluster, network: Network, writers: Writers) -> None:
    links = [(1, 2), (2, 1), (1, 3), (3, 1)]
    writers.wait_acks(0, 20)
    for link in links:
        network.cut(*link)
    end = time.monotonic() + CUT_SECONDS
    eventually(lambda: "read-only: brokers 2 and 3 are down" in cluster[1].log_text(), 30)
    kcat.produce(f"{address(1)}:{CLIENT_PORT}", TOPIC, b"through the broker that is cut off\n")
    while time.monotonic() < end:
        writers.wait_acks(time.monotonic(), 20)
    for link in links:
        network.heal(*link)
    cluster.wait_whole(TOPIC, seconds=60)
    writers.stop()
    stored = set(kcat.consume(cluster.bootstrap(), TOPIC))
    assert {f"{ack.partition} {ack.offset} {ack.value.decode()}" for ack in writers.acks()} <= stored


def main(directory: pathlib.Path) -> None:
    network = Network([1, 2, 3])
    cluster = WiredCluster(directory, network)
    try:
        cluster.start()
        cluster.create_topic(TOPIC, PARTITIONS)
        writers = Writers(["librdkafka", "kafka-python"], cluster, TOPIC, PARTITIONS, RATE, directory)
        try:
            cut_and_heal(cluster, network, writers)
        finally:
            writers.close()
    finally:
        cluster.close()
        network.close()


if __name__ == "__main__":
    main(pathlib.Path(sys.argv[1]))
