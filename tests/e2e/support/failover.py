"""Stops and pauses brokers while two clients write, and checks that no acknowledged record is lost."""
import signal
import time

from support import ledger
from support.cluster import PATIENCE, eventually
from support.writer import Writers

PARTITIONS = 12
CLIENTS = ["librdkafka", "kafka-python"]
# Records per second of each client, over all partitions. At a higher rate, all connections of kafka-python are busy,
# so it keeps asking the killed broker for metadata.
RATE = round(1500 / PATIENCE)
GAP_MAX = 3.0  # Bounds noise only; `garam experiment failover` measures.
PAUSE = 3.0
TAKEN_OVER = 2.0


class Scene:
    """A cluster with a topic that two clients write to."""

    def __init__(self, cluster, topic, acks_min, directory):
        self.cluster = cluster
        self.topic = topic
        self.acks_min = acks_min
        cluster.create_topic(topic, PARTITIONS)
        self.writers = Writers(CLIENTS, cluster, topic, PARTITIONS, RATE, directory)

    def between(self, since, what):
        """Waits for enough acknowledgements since an event; returns librdkafka's longest gap."""
        counts = self.writers.wait_acks(since, self.acks_min)
        gaps = {c: self.writers.longest_gap(c, since, since + GAP_MAX) for c in CLIENTS}
        shown = ", ".join(f"{client} {gap * 1000:.0f} ms" for client, gap in gaps.items())
        print(f"{what}: acknowledged per partition {counts}, longest gaps {shown}")
        return gaps["librdkafka"]

    def end(self, name, end_it, victim=None):
        """Ends a broker, by default the one that leads most. Restarts it when the others have taken over."""
        victim = victim or self.cluster.leads_most(self.topic)
        at = time.monotonic()
        end_it(victim)
        others = [broker.node for broker in self.cluster.running()]
        self.writers.wait_acks(time.monotonic(), 1)
        victim.start()
        self.cluster.wait_ready()
        self.cluster.wait_whole(self.topic)
        gap = self.between(at, f"{name} of broker {victim.node}, {others} go on")
        assert gap <= GAP_MAX * PATIENCE

    def pause(self):
        """Sends SIGSTOP to the broker that leads most, and waits until others lead its partitions."""
        victim = self.cluster.leads_most(self.topic)
        watching = next(n for n in self.cluster.brokers if n != victim.node)
        at = time.monotonic()
        victim.signal(signal.SIGSTOP)
        try:
            eventually(
                lambda: not {victim.node, -1} & set(
                    self.cluster.leaders(self.topic, node=watching).values()),
                seconds=TAKEN_OVER, what=f"others lead the partitions of the paused broker {victim.node}")
            print(f"SIGSTOP of broker {victim.node}: others lead after {time.monotonic() - at:.3f} s")
            time.sleep(max(0.0, at + PAUSE - time.monotonic()))  # The pause itself.
        finally:
            victim.signal(signal.SIGCONT)
        self.cluster.wait_whole(self.topic)
        # No bound on the gap: a stock client waits for the answer of the broker that stands still.
        self.between(at, f"SIGSTOP of broker {victim.node} for {PAUSE:.0f} s")

    def settle(self):
        """Stops the writers, and compares their acknowledgements with the log."""
        self.writers.stop()
        acks = self.writers.acks()
        given_up = [error for writer in self.writers.writers for error in writer.errors]
        extra = ledger.check(self.cluster, self.topic, PARTITIONS, acks)
        print(f"{len(acks)} acknowledged and found, {extra} more in the log (sent again or never "
              f"acknowledged), {len(given_up)} given up by the clients")
        assert not given_up, given_up[:5]


def terminate(broker):
    assert broker.terminate() == 0, "SIGTERM is a clean stop"
