"""Secures the cluster of a run: SASL_SSL for clients and peers, an authorizer, and certificates that are replaced."""
import pathlib
import ssl

from names import name
from share_groups import group_of
from support import secure
from support.cluster import Cluster, eventually

PROTOCOL = "SASL_SSL"
USER = "alice"  # Not a super user, so that the ACLs decide on each request.
SESSION_MS = 20_000
CONNECT_SECONDS = 0.5


class Secured:
    def __init__(self, cluster: Cluster) -> None:
        """The cluster has not started."""
        self.cluster = cluster
        self.security = secure.Security(cluster, PROTOCOL)
        self.certificates: dict[int, bytes] = {}
        settings = self.security.broker_settings(secure.USERS, ("PLAIN",), authorizer=True)
        for node, broker in cluster.brokers.items():
            listener = f"{PROTOCOL}://{broker.host}:{broker.port}"
            broker.settings |= settings | {
                "listeners": listener,
                "advertised.listeners": listener,
                "listener.security.protocol.map": f"{PROTOCOL}:{PROTOCOL}",
                "ssl.keystore.location": self.rotate(node),
                "connections.max.reauth.ms": SESSION_MS,
                "garam.peer.security": "require",
            }
            broker.start_session = lambda connection: self.security.start_session(connection, secure.ADMIN)

    def allow_clients(self, topics: list[str]) -> None:
        for topic in topics:
            for operation in ("Read", "Write"):
                self.security.add_acl(USER, operation, "topic", topic)
            self.security.add_acl(USER, "Read", "group", group_of(topic))
        self.security.add_acl(USER, "Alter", "cluster")  # For reassignments.

    def client_properties(self) -> pathlib.Path:
        return self.security.properties_file(USER)

    def rotate(self, node: int) -> pathlib.Path:
        """Replaces the broker's key store with a new key and certificate, and returns its path."""
        names = ("DNS:localhost", f"DNS:{name(node)}", f"IP:{self.cluster[node].host}")
        made = self.security.authority.issue(f"broker-{node}", subject="/CN=broker", names=names)
        self.certificates[node] = ssl.PEM_cert_to_DER_cert(made.certificate.read_text())
        return made.pem

    def check_rotated(self, node: int) -> None:
        """Fails if the broker keeps its old certificate. Another fault may keep it from responding at all."""
        address = (self.cluster[node].host, self.cluster[node].port)

        def lacks_old_certificate() -> bool:
            try:
                shown = ssl.get_server_certificate(address, timeout=CONNECT_SECONDS)
            except OSError:
                return True
            return ssl.PEM_cert_to_DER_cert(shown) == self.certificates[node]

        eventually(lacks_old_certificate, what=f"broker {node} uses its new certificate", pause=0.1)
