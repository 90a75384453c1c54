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
    """Returns free ports from the block of this process."""
    ports = list(itertools.islice(filter(is_free, itertools.islice(_candidates(), TEST_POOL.step)), count))
    if len(ports) < count:
        raise RuntimeError(f"fewer than {count} ports are free")
    return ports
