"""Makes the requests of one Kafka API fail on a broker."""
import contextlib
import socket
import socketserver
import threading

from tools.cluster.ports import HOST


def read_frame(stream):
    size = stream.read(4)
    return size + stream.read(int.from_bytes(size, "big"))


@contextlib.contextmanager
def dropping(broker, api_key):
    """Yields the address of a relay to the broker, which closes a connection when it gets a request of that API."""
    class Handler(socketserver.StreamRequestHandler):
        def handle(self):
            with (contextlib.suppress(ConnectionError), socket.create_connection((HOST, broker.port)) as upstream,
                  upstream.makefile("rb") as responses):
                while (request := read_frame(self.rfile)) and int.from_bytes(request[4:6], "big") != api_key:
                    upstream.sendall(request)
                    self.wfile.write(read_frame(responses))

    with socketserver.ThreadingTCPServer((HOST, 0), Handler) as server:
        server.daemon_threads = True
        threading.Thread(target=server.serve_forever).start()
        try:
            yield f"{HOST}:{server.server_address[1]}"
        finally:
            server.shutdown()
