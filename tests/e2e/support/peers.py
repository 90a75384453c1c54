"""The listeners on which brokers accept connections from each other."""
import socket

from support.cluster import PATIENCE
from tools.cluster.ports import HOST

GRPC_PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"


def control_port(cluster, node):
    return cluster.ports[len(cluster.brokers) + node - 1]


def use_tls_controller_listener(cluster, authority):
    """Clients stay on PLAINTEXT. Each broker has a certificate with a subject of its own."""
    for node, broker in cluster.brokers.items():
        broker.settings |= {
            "listeners": f"PLAINTEXT://{HOST}:{broker.port},CONTROLLER://{HOST}:{control_port(cluster, node)}",
            "controller.listener.names": "CONTROLLER",
            "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:SSL",
            "ssl.keystore.location": authority.issue(f"broker-{node}").pem,
            "ssl.truststore.location": authority.certificate,
            "garam.peer.principals": ";".join(f"User:CN=broker-{each}" for each in cluster.brokers),
        }


def response_to(port, first_bytes):
    with socket.create_connection((HOST, port), timeout=10 * PATIENCE) as connection:
        connection.sendall(first_bytes)
        try:
            return connection.recv(100)
        except ConnectionResetError:
            return b""
