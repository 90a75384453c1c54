"""One client's requests must not block other clients. Each case sends abusive requests to a broker with little
memory and few file descriptors, while a second client keeps working.

To add a case, write a function with `@abusive`. It gets the broker and a list of connections to close after
the test, and returns once it has sent its requests.
"""
import contextlib
import multiprocessing
import os
import pathlib
import re
import resource
import socket
import struct
import time
import urllib.request

import pytest

from support import cluster
from support.compressed import batch_of_zeros
from tools.cluster import wire
from tools.cluster.ports import HOST, free_ports

MIB = 1 << 20
SECONDS_MAX = 1.0
DESCRIPTORS = 400
MEMORY = 1024 * MIB
OLD_BATCH = wire.batch([os.urandom(900_000)])
ABUSIVE = []


def abusive(function):
    ABUSIVE.append(function)
    return function


@abusive
def announced_requests(broker, held):
    """Thirty connections each announce a request of 100 MiB, and then send nothing."""
    for _ in range(30):
        held.append(broker.connect())
        held[-1].send_raw(struct.pack(">i", 100 * MIB))


@abusive
def requests_that_stop_half_way(broker, held):
    for _ in range(40):
        held.append(broker.connect())
        with contextlib.suppress(TimeoutError, wire.ConnectionLost):
            held[-1].socket.settimeout(0.2)
            held[-1].send_raw(struct.pack(">i", 100 * MIB) + b"\0" * MIB)


@abusive
def idle_connections(broker, held):
    """Opens more connections than there are descriptors. Segments must still roll, and topics be created."""
    old = broker.connect(timeout=30)
    held.append(old)
    with contextlib.suppress(wire.ConnectionLost):
        while len(held) < 2 * DESCRIPTORS:
            held.append(broker.connect(timeout=0.3))
    for _ in range(3):
        assert old.produce("old", 0, OLD_BATCH).error == wire.NONE
    assert old.create_topic("made-meanwhile", 5)[0] == wire.NONE


@abusive
def silent_http_connections(broker, held):
    port = int(broker.settings["garam.http.listener"].rsplit(":")[-1])
    for _ in range(100):
        held.append(socket.create_connection((HOST, port), 5))
    with urllib.request.urlopen(f"http://{HOST}:{port}/health", timeout=5) as response:
        assert response.status == 200


@abusive
def a_topic_named_many_times(broker, held):
    held.append(broker.connect(timeout=60))
    held[-1].send("Metadata", 7, topics=[{"name": "many"}] * 30_000, allow_auto_topic_creation=False)
    assert len(held[-1].receive_frame()) < MIB


@abusive
def a_long_name_with_many_partitions(broker: cluster.Broker, held: list[wire.Connection]) -> None:
    """Each request has 430 KB, and would need 3 GB if the name were copied for each partition."""
    name, indexes = "n" * 30_000, range(100_000)
    for api, fields in (("AddPartitionsToTxn", {"v3_and_below_transactional_id": "id",
                                                "v3_and_below_topics": [{"name": name, "partitions": indexes}]}),
                        ("ElectLeaders", {"topic_partitions": [{"topic": name, "partitions": indexes}],
                                          "timeout_ms": 1000}),
                        ("OffsetFetch", {"group_id": "group",
                                         "topics": [{"name": name, "partition_indexes": indexes}]}),
                        ("DescribeLogDirs", {"topics": [{"topic": name, "partitions": indexes}]})):
        held.append(broker.connect(timeout=60))
        held[-1].send(api, 1, **fields)
        assert held[-1].is_closed()


@abusive
def unread_responses(broker, held):
    for _ in range(20):
        held.append(broker.connect())
        held[-1].send_fetch("old", 0, 0, size_max=50 * MIB)


@abusive
def highly_compressed_batches(broker, held):
    """Each batch has 100 KB and decompresses to 100 MiB."""
    held.append(broker.connect(timeout=60))
    batch = batch_of_zeros(100 * MIB)
    sent = [held[-1].send_produce("old", 0, batch, timeout=60) for _ in range(5)]
    for correlation in sent:
        held[-1].receive_produce(correlation)


@abusive
def groups_with_much_metadata(broker, held):
    protocols = [{"name": "range", "metadata": bytes(20 * MIB)}]
    for number in range(10):
        held.append(broker.connect(timeout=60))
        held[-1].send("JoinGroup", 2, group_id=f"group-{number}", session_timeout_ms=1_800_000,
                      rebalance_timeout_ms=1_800_000, protocol_type="consumer", protocols=protocols)


class Client:
    """Sends metadata, produce and fetch requests in a loop, and records the slowest response of each kind.

    It runs in its own process, so that a test that holds Python's global lock does not delay it.
    """

    def __init__(self, broker):
        context = multiprocessing.get_context("fork")
        self.slowest = {name: context.Value("d") for name in ("metadata", "produce", "fetch")}
        self.rounds = context.Value("i")
        self.stopped = context.Value("b")
        self.process = context.Process(target=self.run, args=(broker,))

    def timed(self, operation, *what):
        begun = time.monotonic()
        response = operation(*what)
        slowest = self.slowest[operation.__name__]
        slowest.value = max(slowest.value, time.monotonic() - begun)
        return response

    def run(self, broker):
        connection = broker.connect(timeout=30)
        batch = wire.batch([b"x" * 1000])
        while not self.stopped.value:
            self.timed(connection.metadata, ["watched"])
            made = self.timed(connection.produce, "watched", 0, batch)
            assert made.error == wire.NONE, made
            found = self.timed(connection.fetch, "watched", 0, made.base_offset)
            assert found.data, found
            self.rounds.value += 1
            time.sleep(0.01)

    def __enter__(self):
        self.process.start()
        return self

    def __exit__(self, *_):
        self.stopped.value = True
        self.process.join()

    def await_more_rounds(self, count):
        wanted = self.rounds.value + count
        cluster.eventually(lambda: not self.process.is_alive() or self.rounds.value >= wanted,
                           what="the second client is served")
        assert self.process.is_alive(), "the second client failed: see its standard error"


@pytest.fixture(scope="module")
def small(tmp_path_factory):
    """One broker with low resource limits, a topic with many partitions, and a topic with old records."""
    made = cluster.Cluster(tmp_path_factory.mktemp("small"), 1, {
        "garam.memory.budget.bytes": 64 * MIB, "log.segment.bytes": MIB,
        "garam.http.listener": f"{HOST}:{free_ports(1)[0]}"})
    try:
        made.start()
        made.create_topic("many", 100)
        made.create_topic("watched", 1)
        made.create_topic("old", 1)
        with made[1].connect() as connection:
            for _ in range(60):
                assert connection.produce("old", 0, OLD_BATCH).error == wire.NONE
        process = made[1].process.pid
        # A sanitizer maps terabytes, which count towards this limit.
        if not re.search(r"/lib[at]san\.so", pathlib.Path(f"/proc/{process}/maps").read_text()):
            resource.prlimit(process, resource.RLIMIT_DATA, (MEMORY, MEMORY))
        resource.prlimit(process, resource.RLIMIT_NOFILE, (DESCRIPTORS, DESCRIPTORS))
        yield made
    finally:
        made.close()


@pytest.mark.parametrize("abuse", ABUSIVE, ids=lambda function: function.__name__)
def test_others_are_served_meanwhile(request, small, abuse):
    request.node.clusters_made = [small]
    held = []
    try:
        with Client(small[1]) as second:
            second.await_more_rounds(3)
            abuse(small[1], held)
            second.await_more_rounds(30)
        seconds, what = max((slowest.value, name) for name, slowest in second.slowest.items())
        assert seconds < SECONDS_MAX * cluster.PATIENCE, f"{what} took {seconds:.1f} s"
    finally:
        for connection in held:
            connection.close()
    assert small[1].is_running()
    cluster.eventually(lambda: small[1].connect(2).metadata(["watched"]), what="new clients can connect again")
