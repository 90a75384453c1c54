"""Blocks of ports for clusters. Two clusters never get the same block, even in different processes.

A port that is free now may belong to a broker that another run has killed and will start again. A block is therefore
reserved by an abstract socket, which the kernel releases when its process ends.
"""

import socket
import weakref

# Above the ports of the end-to-end tests, and below the ephemeral ports.
PORTS = range(21000, 30000)
BLOCK = 300


class Block:
    """Stays reserved until it is released or no longer referenced."""

    def __init__(self, first: int, reservation: socket.socket) -> None:
        self.first = first
        self.release = weakref.finalize(self, reservation.close)


def is_free(port: int) -> bool:
    with socket.socket() as probe:
        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            probe.bind(("127.0.0.1", port))
        except OSError:
            return False
        return True


def reserve(ports: range = PORTS) -> Block:
    """Returns the first block that is not reserved and has no port in use."""
    for first in ports[::BLOCK]:
        reservation = socket.socket(socket.AF_UNIX)
        block = Block(first, reservation)
        try:
            reservation.bind(f"\0garam-bench-ports-{first}")
            if all(is_free(port) for port in range(first, first + BLOCK)):
                return block
        except OSError:
            pass
        block.release()
    raise OSError(f"no {BLOCK} consecutive ports are free from {ports.start} to {ports.stop - 1}")
