"""Ports for the servers of tests and benchmarks. Two processes never get the same port.

A port that is free now may belong to a broker that another process has killed and will start again. A block of ports
is therefore reserved by an abstract socket, which the kernel releases when its process ends.
"""
import functools
import itertools
import socket
import weakref
from collections.abc import Iterator

HOST = "127.0.0.1"
# A pool lists the first port of each block. These are below the ephemeral ports.
TEST_POOL = range(10000, 20000, 1000)  # Also below the ports that `garam experiment` chooses from.
BENCHMARK_POOL = range(21000, 30000, 300)
# Browsers refuse to connect to these ports: the "bad ports" of the Fetch standard, from 1024 on.
REFUSED_BY_BROWSERS = frozenset({1719, 1720, 1723, 2049, 3659, 4045, 4190, 5060, 5061, 6000, 6566, *range(6665, 6670),
                                 6679, 6697, 10080})


class Block:
    """Stays reserved until it is released or no longer referenced."""

    def __init__(self, ports: range, reservation: socket.socket) -> None:
        self.ports = ports
        self.release = weakref.finalize(self, reservation.close)


def why_taken(port: int) -> str | None:
    """The system's reason why a server cannot listen on the port, or None if it can."""
    with socket.socket() as probe:
        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            probe.bind((HOST, port))
        except OSError as error:
            return error.strerror
    return None


def is_free(port: int) -> bool:
    return why_taken(port) is None


def can_serve_pages(port: int) -> bool:
    return port not in REFUSED_BY_BROWSERS and is_free(port)


def _reserve_each(pool: range) -> Iterator[Block]:
    """Reserves one block of the pool after another, and skips those that are already reserved."""
    for first in pool:
        reservation = socket.socket(socket.AF_UNIX)
        try:
            reservation.bind(f"\0garam-test-ports-{first}")
        except OSError:
            reservation.close()
        else:
            yield Block(range(first, first + pool.step), reservation)


def reserve_unused(pool: range) -> Block:
    """Returns a block whose ports are all free. Raises OSError if the pool has none."""
    for block in _reserve_each(pool):
        if all(map(is_free, block.ports)):
            return block
        block.release()
    raise OSError(f"no {pool.step} consecutive ports are free from {pool.start} to {pool.stop - 1}")


@functools.cache
def own_block() -> Block:
    """The block of this test process. Other programs may use some of its ports."""
    block = next(_reserve_each(TEST_POOL), None)
    if block is None:
        raise RuntimeError("other test processes have reserved all ports")
    return block


@functools.cache
def _candidates() -> Iterator[int]:
    """Cycles through the block, so that a port is reused as late as possible."""
    return itertools.cycle(own_block().ports)


def free_ports(count: int) -> list[int]:
    """Returns free ports from the block of this process. Each of them can serve the console."""
    ports = list(itertools.islice(filter(can_serve_pages, itertools.islice(_candidates(), TEST_POOL.step)), count))
    if len(ports) < count:
        raise RuntimeError(f"fewer than {count} ports are free")
    return ports
