"""Takes a cluster of three brokers through the loss of two, and runs `garam cluster recover`."""
import json

from support import garam_tools, kcat
from support.cluster import PATIENCE, eventually
from tools.cluster.ports import HOST

CAUSE = "read-only: brokers 2 and 3 are down"
SETTINGS = {"group.initial.rebalance.delay.ms": 0}
VALUES = sorted(f"{partition}-{number}" for partition in range(3) for number in range(10))
WAIT = 30


def address(cluster, node=1):
    return f"{HOST}:{cluster[node].port}"


def garam(cluster, *words, text=""):
    return garam_tools.run_words(words[0], [*words[1:], "--brokers", address(cluster)], text, 60 * PATIENCE)


def fill(cluster):
    """Writes VALUES to topic t, and creates __consumer_offsets."""
    cluster.create_topic("t", 3, 3, {"min.insync.replicas": "2"})
    for partition in range(3):
        lines = "".join(f"{partition}-{number}\n" for number in range(10))
        kcat.produce(cluster.bootstrap(), "t", lines.encode(), "-p", partition)
    assert sorted(garam(cluster, "consume", "t", "--group", "before", "--end").out.split()) == VALUES


def await_replicated(cluster):
    assert garam(cluster, "health", "--wait", "30").code == 0
    for topic in cluster.metadata().topics:
        cluster.wait_whole(topic)


def await_read_only(cluster, internal=True):
    def all_are_read_only():
        status = json.loads(garam(cluster, "topic", "list", *["--internal"] * internal, "--json").out or "[]")
        return status and all(topic["read_only"] == topic["partitions"] for topic in status)

    eventually(lambda: CAUSE in garam(cluster, "health").out, WAIT, "a read-only cluster", pause=0.2)
    eventually(all_are_read_only, WAIT, pause=0.2)


def lose_majority(cluster):
    """Kills broker 3, and after the failover broker 2."""
    await_replicated(cluster)
    cluster[3].kill()
    eventually(lambda: all(partition.leader in (1, 2) for topic in cluster.metadata(node=1).topics.values()
                           for partition in topic.partitions), what="brokers 1 and 2 lead")
    cluster[2].kill()
    await_read_only(cluster)


def recover(cluster, *words, code=0):
    ended = garam(cluster, "cluster", "recover", "--json", *words)
    assert ended.code == code, ended
    return json.loads(ended.out)


def recover_through(broker, *options):
    """Repeats the command against one broker until it succeeds."""
    words = ["recover", *options, "--yes", "--brokers", f"{HOST}:{broker.port}"]
    eventually(lambda: garam_tools.run_words("cluster", words).code == 0, 30, "a recovery", pause=0.2)


def values_of(cluster, topic):
    return sorted(kcat.consume(address(cluster), topic, "%s\n"))


def dump(segment):
    return garam_tools.run_words("kafka-dump-log", ["--files", str(segment), "--print-data-log"]).out
