"""S8: many idle connections, and all of them connecting at once."""

import contextlib
import selectors
import socket
import struct
import time
from collections.abc import Iterator

from harness.driver import load, procfs, scenarios
from harness.driver.cluster import Cluster
from harness.trial import Trial
from tools.cluster import wire

TIMEOUT_S = 120
RATE = 1000
GREETING = (wire.request_frame("ApiVersions", 0)
            + wire.request_frame("Metadata", 4, topics=[], allow_auto_topic_creation=False))


def count_frames(received: bytes) -> int:
    count, at = 0, 0
    while at + 4 <= len(received):
        at += 4 + int.from_bytes(received[at:at + 4])
        count += at <= len(received)
    return count


def greet_all(sockets: list[socket.socket]) -> None:
    """Sends the greeting on each connecting socket, and waits for both responses."""
    deadline = time.monotonic() + TIMEOUT_S
    with selectors.DefaultSelector() as selector:
        for each in sockets:
            selector.register(each, selectors.EVENT_WRITE, (each, bytearray()))
        while waiting := len(selector.get_map()):
            if time.monotonic() > deadline:
                raise load.LoadError(f"{waiting} connections got no response in {TIMEOUT_S} s")
            for key, _ in selector.select(1):
                connection, received = key.data
                if key.events == selectors.EVENT_WRITE:
                    connection.sendall(GREETING)
                    selector.modify(connection, selectors.EVENT_READ, key.data)
                elif data := connection.recv(4096):
                    received += data
                    if count_frames(received) == 2:
                        selector.unregister(connection)
                else:
                    raise load.LoadError("a broker closed a new connection")


@contextlib.contextmanager
def connected(cluster: Cluster, count: int) -> Iterator[float]:
    """Opens the connections at once, spread over the brokers. Yields the seconds until all had their responses."""
    with contextlib.ExitStack() as stack:
        began = time.monotonic()
        sockets = [stack.enter_context(socket.socket()) for _ in range(count)]
        for number, each in enumerate(sockets):
            # Closing then resets the connection, so its port is free again immediately.
            each.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            each.setblocking(False)
            each.connect_ex(("127.0.0.1", cluster.port(1 + number % cluster.brokers)))
        greet_all(sockets)
        yield time.monotonic() - began


def total_rss_kib(cluster: Cluster) -> float:
    return float(sum(procfs.usage_of([pid]).rss_mib for pid in cluster.pids())) * 1024


def idle_connections(trial: Trial) -> None:
    cluster, count = trial.cluster, trial.size.connections
    with trial.topic(1, "P") as topic:
        trial.note("without connections", scenarios.round_trip(cluster, trial.window, topic, 100, RATE))
        rss_before_kib = total_rss_kib(cluster)
        with connected(cluster, count) as connect_s:
            kib_per_connection = max(0, total_rss_kib(cluster) - rss_before_kib) / count
            beside = scenarios.round_trip(cluster, trial.window, topic, 100, RATE)
        trial.note("idle connections", beside | {"kib_per_connection": kib_per_connection, "connect_s": connect_s})
