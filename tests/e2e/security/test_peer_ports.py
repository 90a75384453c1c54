"""In every layout and with every pair of listener protocols, no port admits a client as a node if its listener
authenticates."""
import itertools
import socket
import ssl

import pytest

from support import secure
from support.cluster import PATIENCE, await_line, eventually
from support.layouts import with_controllers, with_zookeeper
from support.peers import GRPC_PREFACE, response_to
from support.processes import listening_sockets
from support.releases import broker_of
from tools.cluster import wire
from tools.cluster.ports import HOST, free_ports

AUTHENTICATING = ("mTLS", "SASL_PLAINTEXT", "SASL_SSL")
PROTOCOLS = ("PLAINTEXT", "SSL", *AUTHENTICATING)
TLS_BIT, SECRET_BIT, REPLICATION_BIT = 1, 2, 4
OFFER_BYTES, PROOF_BYTES, ACCEPTED = 52, 64, b"\1"
HTTP2_SETTINGS = b"\4"
VOTERS, BOOTSTRAP_SERVERS = "controller.quorum.voters", "controller.quorum.bootstrap.servers"


def listening_ports(node):
    return {port for _, port in listening_sockets(node.process)}


def completes_handshake(port, bits, context):
    """Runs the handshake between nodes without a secret or a token."""
    connection = socket.create_connection((HOST, port), timeout=10 * PATIENCE)
    try:
        connection.sendall(b"GS" + bytes([0x10 | bits, 0]))
        offer = connection.recv(OFFER_BYTES)
        if not offer.startswith(b"GS"):
            return False
        if offer[2] & bits & TLS_BIT:
            connection = context.wrap_socket(connection, server_hostname="localhost")
        connection.sendall(bytes(PROOF_BYTES))
        return connection.recv(1) == ACCEPTED
    except (ConnectionError, ssl.SSLError):
        return False
    finally:
        connection.close()


def admits_client(security, port):
    """Whether a client, with or without its certificate, is served as a node."""
    contexts = (security.tls_context(), security.tls_context("alice"))
    attempts = itertools.product(range((TLS_BIT | SECRET_BIT | REPLICATION_BIT) + 1), contexts)
    return (any(completes_handshake(port, *attempt) for attempt in attempts)
            or response_to(port, GRPC_PREFACE)[3:4] == HTTP2_SETTINGS)


def assert_open_ports(security, node, wanted):
    # A client listener with TLS waits for the fifth byte of a record header, so it gets only the longer request.
    only_for_clients = {node.port} if node.settings.get("process.roles") == "broker,controller" else set()
    assert all(response_to(port, GRPC_PREFACE)[3:4] != HTTP2_SETTINGS for port in only_for_clients)
    admitted = [admits_client(security, port) for port in listening_ports(node) - only_for_clients]
    assert admitted == [wanted, wanted], f"the control port and the replication port of node {node.node}"


def configure(cluster, inter_broker, controller="PLAINTEXT"):
    """Gives the two listeners these protocols, and replication a port of its own."""
    name, controller_protocol = (protocol.replace("mTLS", "SSL") for protocol in (inter_broker, controller))
    security = secure.configure(cluster, name, mechanisms=("PLAIN",))
    settings = {
        "listener.security.protocol.map": f"{name}:{name},CONTROLLER:{controller_protocol}",
        "super.users": "User:admin;User:broker;User:ANONYMOUS",
        "ssl.client.auth": "none",
    }
    if controller_protocol.endswith("SSL"):
        settings |= {"ssl.keystore.location": security.issue_broker_certificate().pem,
                     "ssl.truststore.location": security.authority.certificate}
    if controller.startswith("SASL"):
        settings["listener.name.controller.plain.sasl.jaas.config"] = \
            f'{secure.MODULES["PLAIN"]} required username="node" password="node-secret";'
    for listener, protocol in ((name.lower(), inter_broker), ("controller", controller)):
        if protocol == "mTLS":
            settings[f"listener.name.{listener}.ssl.client.auth"] = "required"
    for node in cluster.brokers.values():
        node.settings |= {**settings, "garam.stream.port": free_ports(1)[0]}
    return security


def assert_replicates(cluster, topic):
    """Brokers 1 and 2 receive a new topic from the controller, and commit a record together."""
    cluster.wait_ready([1, 2])
    with cluster[1].connect(30 * PATIENCE) as connection:
        assert connection.create_topic(topic, 1, 2)[0] == wire.NONE
    cluster.wait_whole(topic, 1, nodes=[1, 2])
    with cluster.connect_leader(topic, 0) as connection:
        assert connection.produce(topic, 0, wire.batch([b"value"])).error == wire.NONE


def start(cluster):
    for node in cluster.brokers.values():
        node.start()
    assert_replicates(cluster, "first")


@pytest.mark.parametrize("controller", PROTOCOLS)
@pytest.mark.parametrize("inter_broker", PROTOCOLS)
def test_combined_nodes(make_cluster, inter_broker, controller):
    security = configure(cluster := make_cluster(2), inter_broker, controller)
    for node, port in zip(cluster.brokers.values(), cluster.ports[2:], strict=True):
        node.settings["listeners"] += f",CONTROLLER://{HOST}:{port}"
        node.settings |= {"controller.listener.names": "CONTROLLER", "process.roles": "broker,controller"}
    start(cluster)
    assert_open_ports(security, cluster[1], inter_broker not in AUTHENTICATING and controller not in AUTHENTICATING)


@pytest.mark.parametrize("controller", PROTOCOLS)
@pytest.mark.parametrize("inter_broker", PROTOCOLS)
def test_dedicated_controllers(make_cluster, inter_broker, controller):
    security = configure(cluster := make_cluster(3), inter_broker, controller)
    with_controllers(cluster, 1, VOTERS)
    start(cluster)
    assert_open_ports(security, cluster[1], inter_broker not in AUTHENTICATING and controller not in AUTHENTICATING)
    assert_open_ports(security, cluster[3], controller not in AUTHENTICATING)


@pytest.mark.parametrize("inter_broker", PROTOCOLS)
def test_zookeeper_layout(make_cluster, inter_broker):
    security = configure(cluster := make_cluster(1), inter_broker)
    with_zookeeper(cluster, f"{HOST}:{free_ports(1)[0]}").start()
    assert_open_ports(security, cluster[1], inter_broker not in AUTHENTICATING)


@pytest.mark.parametrize("layout", ["zookeeper", "dedicated"])
def test_a_sasl_port_is_closed_if_the_broker_has_no_password(make_cluster, layout):
    security = configure(cluster := make_cluster(1 if layout == "zookeeper" else 2), "SASL_PLAINTEXT")
    cluster[1].settings["listener.name.sasl_plaintext.plain.sasl.jaas.config"] = \
        f'{secure.MODULES["PLAIN"]} required user_admin="admin-secret";'
    if layout == "zookeeper":
        with_zookeeper(cluster, f"{HOST}:{free_ports(1)[0]}")
    else:
        with_controllers(cluster, 1, VOTERS)[0].start()
    cluster[1].start()
    cluster.wait_ready([1])
    assert_open_ports(security, cluster[1], False)
    assert "refuses other brokers" in cluster[1].log_text()


def test_a_listener_at_the_address_of_a_stopped_broker_receives_no_token(make_cluster):
    configure(cluster := make_cluster(3), "SASL_SSL")
    with_controllers(cluster, 1, VOTERS)
    start(cluster)
    cluster[3].kill()
    cluster[2].kill()
    with socket.create_server((HOST, cluster[2].port)) as server:
        server.settimeout(30 * PATIENCE)
        with server.accept()[0] as connection:
            assert connection.recv(4).startswith(b"GS")
            connection.sendall(b"GS\x10\4".ljust(OFFER_BYTES, b"\0"))
            assert connection.recv(PROOF_BYTES) == b""
    await_line(cluster[1], "this node requires TLS between nodes")


@pytest.mark.parametrize("key, controllers", [(VOTERS, 1), (BOOTSTRAP_SERVERS, 3)])
def test_restarts_cause_no_failed_login(make_cluster, key, controllers):
    configure(cluster := make_cluster(2 + controllers), "SASL_SSL")
    with_controllers(cluster, controllers, key)
    start(cluster)
    for node in cluster.brokers.values():
        await_line(node, "garamd ready")
        node.kill()
        node.start()
        # Otherwise the next restart could leave the controllers without a majority.
        eventually(lambda node=node: node.log_text().count("garamd ready") == 2, 40, "the node is ready again")
        assert_replicates(cluster, f"after-{node.node}")
    assert not [line for node in cluster.brokers.values() for line in node.log_text().splitlines()
                if "GARAM_PEERS" in line and "fail" in line]


@pytest.mark.long
@pytest.mark.parametrize("order", [(1, 2, 3, 4, 5), (5, 4, 3, 2, 1)], ids=["brokers_first", "controllers_first"])
@pytest.mark.parametrize("inter_broker, controller", [("SASL_SSL", "PLAINTEXT"), ("mTLS", "PLAINTEXT"),
                                                      ("mTLS", "SSL"), ("SASL_PLAINTEXT", "SSL")])
def test_a_rolling_upgrade_closes_the_brokers_ports(make_cluster, inter_broker, controller, order):
    released = broker_of("72d49aba")
    security = configure(cluster := make_cluster(5), inter_broker, controller)
    with_controllers(cluster, 3, VOTERS)
    for node in cluster.brokers.values():
        node.program = released
    start(cluster)
    assert admits_client(security, cluster[1].port)
    for step, program in (("upgrade", None), ("rollback", released)):
        for node in order:
            assert cluster[node].terminate() == 0
            cluster[node].program = program
            cluster[node].log.unlink()
            cluster[node].start()
            await_line(cluster[node], "garamd ready")
            assert_replicates(cluster, f"{step}-{node}")
        if program is None:
            eventually(lambda: not admits_client(security, cluster[1].port), what="the broker's port is closed")
