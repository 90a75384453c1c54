"""A TCP proxy that delays the bytes in both directions. Unlike netem, it needs no privileges and no kernel module.

Usage: delay_proxy.py ONE_WAY_MS PORT...

It forwards each port of FRONT_HOST to the same port of BACK_HOST, because brokers tell each other the ports on which
they listen. It prints `{}` when it listens, and exits at the end of its input. A connection that ends on one side is
closed on the other, after the same delay.
"""

import collections
import select
import socket
import sys
import time

FRONT_HOST, BACK_HOST = "127.0.0.1", "127.0.0.2"
#: For each direction of a connection. With a delay of 1 ms, this limits it to 4 GB/s.
HELD_BYTES_MAX = 4 << 20
BUFFER = memoryview(bytearray(256 << 10))


class Direction:
    """The bytes on their way from one socket to another. Both sockets are non-blocking."""

    def __init__(self, source: socket.socket, target: socket.socket) -> None:
        self.source, self.target = source, target
        self.chunks: collections.deque[tuple[float, bytes]] = collections.deque()  # An empty chunk is the end.
        self.held_bytes = 0
        self.has_ended = False

    @property
    def can_receive(self) -> bool:
        return not self.has_ended and self.held_bytes < HELD_BYTES_MAX

    def receive(self, due: float) -> None:
        try:
            count = self.source.recv_into(BUFFER)
        except ConnectionError:
            count = 0
        self.chunks.append((due, bytes(BUFFER[:count])))
        self.held_bytes += count
        self.has_ended = count == 0

    def send(self, now: float) -> bool:
        """Sends what is due. Returns False if the connection must be closed."""
        while self.chunks and self.chunks[0][0] <= now:
            due, chunk = self.chunks[0]
            if not chunk:
                return False
            try:
                count = self.target.send(chunk)
            except BlockingIOError:
                break
            except ConnectionError:
                return False
            self.held_bytes -= count
            if count < len(chunk):
                self.chunks[0] = due, chunk[count:]
                break
            self.chunks.popleft()
        return True


def accept(listener: socket.socket) -> list[Direction]:
    front, back = listener.accept()[0], socket.socket()
    for end in (front, back):
        end.setblocking(False)
        end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    back.connect_ex((BACK_HOST, listener.getsockname()[1]))  # If this fails, so does the first receive().
    return [Direction(front, back), Direction(back, front)]


def serve(delay_s: float, listeners: list[socket.socket]) -> None:
    """Waits with select(), because epoll rounds its timeout up to a millisecond."""
    directions: dict[socket.socket, Direction] = {}  # By their source.
    while True:
        now = time.monotonic()
        for source, direction in list(directions.items()):
            if source in directions and not direction.send(now):
                for end in (source, direction.target):
                    del directions[end]
                    end.close()
        waits = {each.target: each.chunks[0][0] - now for each in directions.values() if each.chunks}
        sources = [source for source, each in directions.items() if each.can_receive]
        blocked = [target for target, seconds in waits.items() if seconds <= 0]
        timeout = min((seconds for seconds in waits.values() if seconds > 0), default=None)
        for ready in select.select([sys.stdin, *listeners, *sources], blocked, [], timeout)[0]:
            if not isinstance(ready, socket.socket):  # The input has ended.
                return
            if ready in directions:
                directions[ready].receive(time.monotonic() + delay_s)
            else:
                directions |= {each.source: each for each in accept(ready)}


def main() -> None:
    listeners = [socket.create_server((FRONT_HOST, int(port))) for port in sys.argv[2:]]
    print("{}", flush=True)
    serve(float(sys.argv[1]) / 1000, listeners)


if __name__ == "__main__":
    main()
