"""`garam cluster reassign` with partitions of different sizes."""
import json

import confluent_kafka

from support import garam_tools
from support.cluster import Cluster, eventually
from support.garam_lines import run

MIB = 1 << 20
# An even count alone would not do: the first partitions are the empty ones. The others are equal, because
# the plan for a few mixed sizes depends on how many batch headers the producer has added to each.
SIZES_MIB = [0] * 10 + [5] * 8
RECORD_BYTES = MIB // 8


def bytes_by_broker(cluster: Cluster) -> dict[int, int]:
    shown = garam_tools.call("kafka-log-dirs", cluster.bootstrap(), "--describe").out
    return {broker["broker"]: sum(partition["size"] for partition in broker["logDirs"][0]["partitions"])
            for broker in json.loads(shown.splitlines()[-1])["brokers"]}


def test_an_added_broker_gets_its_share_of_the_bytes(three):
    brokers = three.bootstrap()
    three.create_topic("skewed", len(SIZES_MIB), 3)
    producer = confluent_kafka.Producer({"bootstrap.servers": brokers, "acks": "all"})
    for partition, size in enumerate(SIZES_MIB):
        for _ in range(size * MIB // RECORD_BYTES):
            producer.produce("skewed", bytes(RECORD_BYTES), partition=partition)
    assert producer.flush(120) == 0
    three.add(4).start()
    three.wait_ready()

    shown = run("cluster reassign --dry-run", brokers).stderr
    assert shown.count("40.0 MiB  30.0 MiB") == 3 and "30.0 MiB to copy" in shown, shown
    assert "spread evenly" in run("cluster reassign", brokers).stdout
    eventually(lambda: [size // MIB for size in bytes_by_broker(three).values()] == [30] * 4,
               what="every broker has a quarter of the bytes")
    three.wait_whole("skewed")
    counts = [row["replicas"] for row in json.loads(run("cluster brokers --json", brokers).stdout)]
    assert max(counts) - min(counts) <= 1
    assert json.loads(run("cluster reassign --dry-run --json", brokers).stdout) == []

    three[4].kill()
    eventually(lambda: json.loads(run("cluster status --json", brokers).stdout)["brokers_down"] == [4],
               what="broker 4 is down")
    ended = run("cluster reassign --dry-run", brokers)
    assert "Broker 4 is down" in ended.stderr and "\n0 B to copy" in ended.stderr, ended.stderr
