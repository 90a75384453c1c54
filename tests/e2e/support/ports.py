"""Ports for the servers of a test. Test processes that run at the same time never get the same port.

A port that is free now may belong to a broker that another test has killed and will start again. Each
process therefore reserves a block of ports, by an abstract socket that the kernel releases at its exit.
"""
import functools
import itertools
import socket

HOST = "127.0.0.1"
# Below the ephemeral ports, and below those that `garam experiment` chooses from.
PORTS = range(10000, 20000)
BLOCK = 1000


def is_free(port):
    with socket.socket() as probe:
        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            probe.bind((HOST, port))
            return True
        except OSError:
            return False


@functools.cache
def own_block():
    for first in PORTS[::BLOCK]:
        reservation = socket.socket(socket.AF_UNIX)
        try:
            reservation.bind(f"\0garam-test-ports-{first}")
        except OSError:
            reservation.close()
            continue
        reservation.detach()  # Stays open until the process exits.
        return range(first, first + BLOCK)
    raise AssertionError("other test processes have reserved all ports")


@functools.cache
def candidates():
    """Cycles through the block, so that a port is reused as late as possible."""
    return itertools.cycle(own_block())


def free_ports(count):
    ports = list(itertools.islice(filter(is_free, itertools.islice(candidates(), BLOCK)), count))
    assert len(ports) == count, f"no {count} free ports"
    return ports
