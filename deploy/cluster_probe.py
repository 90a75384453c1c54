"""Asks a broker, in Kafka's protocol, which brokers the cluster has. Standard library only."""
import contextlib
import socket
import ssl
import struct
import typing

METADATA, SASL_HANDSHAKE, SASL_AUTHENTICATE = 3, 17, 36


class Login(typing.NamedTuple):
    """The credentials for a SASL_SSL listener with the mechanism PLAIN."""

    authority_file: str
    user: str
    password: str


class ProbeError(Exception):
    """The broker does not answer, or not yet as a member of a cluster."""


def _string(text):
    data = text.encode()
    return struct.pack(">h", len(data)) + data


def _receive(connection, size):
    data = b""
    while len(data) < size:
        part = connection.recv(size - len(data))
        if not part:
            raise ProbeError("the connection was closed")
        data += part
    return data


def _brokers_of(body):
    """The (id, host, port) list of a Metadata response of version 1, and the controller's id."""
    at = 4
    (count,) = struct.unpack_from(">i", body, at)
    at += 4
    brokers = []
    for _ in range(count):
        node, size = struct.unpack_from(">ih", body, at)
        at += 6
        host = body[at : at + size].decode()
        at += size
        port, rack = struct.unpack_from(">ih", body, at)
        at += 6 + max(rack, 0)
        brokers.append((node, host, port))
    (controller,) = struct.unpack_from(">i", body, at)
    return brokers, controller


def _call(connection: socket.socket, api: int, body: bytes) -> bytes:
    """Sends a request of version 1, and returns the response with its correlation id."""
    request = struct.pack(">hhi", api, 1, 1) + _string("garam-dev") + body
    connection.sendall(struct.pack(">i", len(request)) + request)
    (size,) = struct.unpack(">i", _receive(connection, 4))
    return bytes(_receive(connection, size))


def _log_in(connection: socket.socket, login: Login) -> None:
    token = f"\0{login.user}\0{login.password}".encode()
    for api, body in (SASL_HANDSHAKE, _string("PLAIN")), (SASL_AUTHENTICATE, struct.pack(">i", len(token)) + token):
        (error,) = struct.unpack_from(">h", _call(connection, api, body), 4)
        if error:
            raise ProbeError(f"the login of {login.user} failed with error {error}")


def brokers(host, port, timeout=1.0, login=None):
    """Returns ([(id, host, port)], controller id) as this broker knows them; -1 is no controller."""
    try:
        with contextlib.ExitStack() as closing:
            connection = closing.enter_context(socket.create_connection((host, port), timeout))
            if login:
                context = ssl.create_default_context(cafile=login.authority_file)
                connection = closing.enter_context(context.wrap_socket(connection, server_hostname=host))
                _log_in(connection, login)
            # An empty list of topics: brokers only.
            return _brokers_of(_call(connection, METADATA, struct.pack(">i", 0)))
    except (OSError, struct.error) as error:
        raise ProbeError(str(error)) from error
