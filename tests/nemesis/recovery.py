"""After the faults: the cluster comes back, and every broker shows what it has."""
import time

from clients import name_of
from support.cluster import eventually

RECOVERY_SECONDS = 60.0
READ_ATTEMPTS = 4
RETURNS = 3


class NoRecovery(Exception):
    """What is missing, in one line."""


def wait_for(condition, what):
    """Like eventually, but what is missing is in the error. `condition` returns it, or "" when whole."""
    missing = ["nothing was seen"]

    def nothing_missing():
        missing[0] = condition()
        return not missing[0]

    try:
        eventually(nothing_missing, RECOVERY_SECONDS, what, pause=0.05)
    except AssertionError as error:
        raise NoRecovery(f"{error}; last: {missing[0]}") from error


def _not_whole(cluster, topics):
    for broker in cluster.brokers.values():
        if not broker.is_running():
            return f"broker {broker.node} is not running"
        shown = cluster.metadata(topics, node=broker.node)
        for topic in shown.topics.values():
            for part in topic.partitions:
                if part.error or part.leader < 0 or set(part.isr) != set(part.replicas):
                    return (f"broker {broker.node} shows {name_of(topic.name, part.index)} with "
                            f"leader {part.leader}, ISR {sorted(part.isr)}, error {part.error}")
    return ""


def wait_whole(cluster, topics):
    """The seconds that it took."""
    began = time.monotonic()
    wait_for(lambda: _not_whole(cluster, topics), "every ISR is full")
    return time.monotonic() - began


def bring_home(cluster, topics, partitions, nodes, move):
    """Moves every partition to `nodes`, by `move`, so that each of these has everything."""
    turns = [nodes[n:] + nodes[:n] for n in range(len(nodes))]
    wanted = {name: turns[n % len(nodes)] for n, name in enumerate(partitions)}

    def elsewhere():
        shown = cluster.metadata(topics, node=nodes[0])
        away = {name_of(topic.name, part.index) for topic in shown.topics.values()
                for part in topic.partitions if set(part.replicas) != set(nodes)}
        return ", ".join(sorted(away))

    def refused():
        return ", ".join(name for name, replicas in wanted.items() if not move(name, replicas))

    wait_for(refused, "everything goes home")
    wait_for(elsewhere, "everything is home")
    wait_whole(cluster, topics)


def wait_back(cluster, topics, clients):
    """(seconds until every partition took a write, seconds until all is whole). NoRecovery."""
    healed = time.monotonic_ns()
    written = []

    def missing():
        silent = clients.ask("silent", healed)
        if silent:
            return f"no write was acknowledged on {silent}"
        if not written:
            written.append(seconds())
        return _not_whole(cluster, topics)

    def seconds():
        return (time.monotonic_ns() - healed) / 1e9

    wait_for(missing, "the cluster is back")
    return written[0], seconds()


class FinalReader:
    """Reads every partition from every broker: only who leads serves it, so each has to lead."""

    def __init__(self, cluster, topics, partitions, clients):
        self.cluster = cluster
        self.topics = topics
        self.missing = {node: set(partitions) for node in cluster.brokers}
        self.clients = clients

    def read_all(self):
        """Returns {node: partitions that it never came to lead}."""
        for node in self.cluster.brokers:
            self._read_led(node)
        for attempt in range(READ_ATTEMPTS):
            for node in self.cluster.brokers:
                if self.missing[node]:
                    self._make_lead(node, attempt)
        return {node: sorted(missing) for node, missing in self.missing.items() if missing}

    def _make_lead(self, node, attempt):
        """Leaves the node alone with the wish to lead, until one comes back that has its vote."""
        others = [other for other in self.cluster.brokers.values() if other.node != node]
        first, second = others if attempt % 2 else reversed(others)
        code = first.terminate()
        if code != 0:
            raise NoRecovery(f"broker {first.node} stopped with code {code}")
        for _ in range(RETURNS):
            second.kill()
            second.start()
            wait_for(lambda: self._leaderless(node), f"leaders among brokers {node}, {second.node}")
            self._read_led(node)
            if not self.missing[node]:
                break
        first.start()
        wait_for(lambda: _not_whole(self.cluster, self.topics), "the cluster is back")

    def _leaderless(self, node):
        shown = self.cluster.metadata(self.topics, node=node)
        running = {broker.node for broker in self.cluster.running()}
        return ", ".join(name_of(topic.name, part.index) for topic in shown.topics.values()
                         for part in topic.partitions if part.leader not in running)

    def _read_led(self, node):
        self.missing[node] -= set(self.clients.ask("read", node).split())
