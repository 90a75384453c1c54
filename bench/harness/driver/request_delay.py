"""A TCP proxy for an HTTP server that delays each GET request, and does not limit the rate of the responses."""

import contextlib
import os
import socket
import socketserver
import threading
import time
from collections.abc import Iterator

HOST = "127.0.0.1"
SPLICE_BYTES = 1 << 20


class Proxy(socketserver.ThreadingTCPServer):
    daemon_threads = True
    request_queue_size = 256

    def __init__(self, target_port: int) -> None:
        super().__init__((HOST, 0), Forwarder)
        self.target_port, self.delay_s = target_port, 0.0
        self.gets: list[bytes] = []  # The headers of the GET requests so far.


def splice_all(source: socket.socket, target: socket.socket) -> None:
    """Forwards without a copy, until one side closes."""
    reader, writer = os.pipe()
    with contextlib.suppress(OSError), open(reader, "rb"), open(writer, "wb"):
        while left := os.splice(source.fileno(), writer, SPLICE_BYTES):
            while left:
                left -= os.splice(reader, target.fileno(), left)
        target.shutdown(socket.SHUT_RDWR)


class Forwarder(socketserver.BaseRequestHandler):
    server: Proxy

    def handle(self) -> None:
        with contextlib.suppress(OSError), socket.create_connection((HOST, self.server.target_port)) as target:
            for side in (self.request, target):
                side.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            responses = threading.Thread(target=splice_all, args=(target, self.request), daemon=True)
            responses.start()
            while data := self.request.recv(SPLICE_BYTES):
                if data.startswith(b"GET /"):
                    self.server.gets.append(data)
                    time.sleep(self.server.delay_s)
                target.sendall(data)
            target.shutdown(socket.SHUT_RDWR)
            responses.join()


@contextlib.contextmanager
def running(target_port: int) -> Iterator[Proxy]:
    with Proxy(target_port) as proxy:
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        try:
            yield proxy
        finally:
            proxy.shutdown()
