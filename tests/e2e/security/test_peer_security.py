"""The connections between brokers are authenticated and encrypted, and stay available while they change."""
import contextlib
import time

import pytest

from support import ledger, secure
from support.cluster import PATIENCE, await_line, eventually
from support.layouts import with_controllers
from support.peers import GRPC_PREFACE, control_port, response_to, use_tls_controller_listener
from support.writer import Writers
from tools.cluster.ports import free_ports

TOPIC = "orders"
PARTITIONS = 6
WARNING = "connections between nodes"


@contextlib.contextmanager
def no_write_fails(cluster, directory):
    """Writes during the block, and checks afterwards that the log has every record."""
    cluster.create_topic(TOPIC, PARTITIONS)
    writers = Writers(["reconnecting"], cluster, TOPIC, PARTITIONS, round(600 / PATIENCE), directory)
    try:
        writers.wait_acks(0, 10)
        yield writers
        writers.wait_acks(time.monotonic(), 10)
        writers.stop()
        assert not writers.writers[0].errors
        ledger.check(cluster, TOPIC, PARTITIONS, writers.acks())
    finally:
        writers.close()


def start_again(cluster, broker):
    broker.start()
    cluster.wait_ready()
    cluster.wait_whole(TOPIC)


def restart_one_by_one(cluster, settings):
    for broker in cluster.brokers.values():
        assert broker.terminate() == 0
        broker.settings |= settings
        start_again(cluster, broker)


@pytest.mark.parametrize("protocol, cause", [
    ("SSL", "the certificate CN=alice does not identify a node"),
    ("SASL_PLAINTEXT", "the two nodes have different secrets"),
    ("SASL_SSL", "the two nodes have different secrets"),
])
def test_a_clients_credentials_do_not_make_a_broker(make_cluster, protocol, cause):
    security = secure.configure(make_cluster(3), protocol)
    cluster = security.cluster.start()
    assert WARNING not in cluster[1].log_text()
    key = f"listener.name.{protocol.lower()}.plain.sasl.jaas.config"
    newcomer = cluster.add(4)
    if security.sasl:
        as_alice = {key: newcomer.settings[key].replace('username="broker" password="broker-secret"',
                                                        'username="alice" password="alice-secret"')}
    else:
        as_alice = {"ssl.keystore.location": security.identity("alice").pem}
    newcomer.start(**as_alice)
    await_line(cluster[1], cause)
    await_line(newcomer, "cannot connect to a node")
    assert sorted(cluster.metadata(node=1).brokers) == [1, 2, 3]
    assert "garamd ready" not in newcomer.log_text()
    assert "-secret" not in cluster[1].log_text() + newcomer.log_text()

    newcomer.kill()
    newcomer.start()
    cluster.wait_ready()


def test_cve_2023_30450_neither_port_serves_a_connection_that_does_not_authenticate(make_cluster):
    cluster = secure.configure(make_cluster(3), "SASL_SSL").cluster
    for broker, port in zip(cluster.brokers.values(), free_ports(3), strict=True):
        broker.settings["garam.stream.port"] = port
    cluster.start().create_topic(TOPIC, PARTITIONS)
    for port in (control_port(cluster, 1), cluster[1].settings["garam.stream.port"]):
        for first_bytes in (GRPC_PREFACE, b"GR\1\1", b"\x16\3\1\2", b""):
            assert response_to(port, first_bytes) == b""
    await_line(cluster[1], "did not authenticate as a node")


def test_a_broker_warns_if_only_clients_log_in(make_cluster):
    security = secure.configure(make_cluster(1, {"sasl.mechanism.inter.broker.protocol": "OAUTHBEARER"}),
                                mechanisms=("OAUTHBEARER",))
    broker = security.cluster[1]
    broker.start()
    await_line(broker, "garamd ready")
    (warning,) = [line for line in broker.log_text().splitlines() if WARNING in line]
    assert "garam.peer.secret" in warning
    broker.kill()
    broker.start(**{"garam.peer.security": "require"})
    assert broker.process.wait(30 * PATIENCE) == 1
    assert "neither a certificate nor a secret" in broker.log_text()


@pytest.mark.parametrize("settings", [{}, {"garam.peer.secret": "shared"}], ids=["open_controller", "secret"])
def test_brokers_share_their_tls_port_with_nodes_and_reach_a_controller_without_tls(make_cluster, settings):
    cluster = secure.configure(make_cluster(3, settings), "SASL_SSL").cluster
    with_controllers(cluster, 1, "controller.quorum.voters")
    for node in cluster.brokers.values():
        node.start()
    cluster.wait_ready([1, 2])
    with cluster[1].connect() as connection:
        assert connection.create_topic(TOPIC, PARTITIONS, 2)[0] == 0
    cluster.wait_whole(TOPIC, PARTITIONS, nodes=[1, 2])
    assert "give both listeners the same protocol" in cluster[1].log_text()
    assert response_to(cluster[1].port, GRPC_PREFACE) == b""


def test_a_killed_broker_is_found_dead_and_loses_no_write(make_cluster, tmp_path):
    # With these timeouts, only the closed connections can reveal the death in time.
    cluster = make_cluster(3, {"garam.peer.secret": "shared", "garam.shards": 2, "garam.suspect.ms": 600_000})
    use_tls_controller_listener(cluster, secure.Authority(tmp_path / "authority"))
    with no_write_fails(cluster.start(), tmp_path) as writers:
        victim = cluster.leads_most(TOPIC)
        witness = next(broker for broker in cluster.running() if broker is not victim)
        before = len(witness.log_text())
        victim.kill()
        eventually(lambda: f"node {victim.node} is down" in witness.log_text()[before:])
        writers.wait_acks(time.monotonic(), 10)
        start_again(cluster, victim)


def test_certificates_and_their_authority_change_under_load(make_cluster, tmp_path):
    cluster = make_cluster(3)
    old, new = secure.Authority(tmp_path / "old"), secure.Authority(tmp_path / "new")
    use_tls_controller_listener(cluster, old)
    trusted = tmp_path / "trusted.pem"
    trusted.write_text(old.certificate.read_text())
    for broker in cluster.brokers.values():
        broker.settings["ssl.truststore.location"] = trusted

    def replace(texts):
        lengths = {node: len(broker.log_text()) for node, broker in cluster.brokers.items()}
        for path, text in texts.items():
            path.with_suffix(".next").write_text(text)
            path.with_suffix(".next").replace(path)
        eventually(lambda: all(f"{name} has reloaded" in cluster[node].log_text()[length:]
                               for node, length in lengths.items() for name in ("GARAM_PEERS", "GARAM_PEERS_OUTGOING")))

    with no_write_fails(cluster.start(), tmp_path):
        replace({trusted: old.certificate.read_text() + new.certificate.read_text()})
        replace({broker.settings["ssl.keystore.location"]: new.issue(f"broker-{node}").pem.read_text()
                 for node, broker in cluster.brokers.items()})
        replace({trusted: new.certificate.read_text()})
        # The restarted broker knows only the new authority, so the others must use their new files.
        cluster[3].kill()
        start_again(cluster, cluster[3])


def test_a_cluster_with_tls_gets_a_secret_without_a_failed_write(make_cluster, tmp_path):
    use_tls_controller_listener(cluster := make_cluster(3), secure.Authority(tmp_path / "authority"))
    with no_write_fails(cluster.start(), tmp_path):
        for mode in ("accept", "connect", "require"):
            restart_one_by_one(cluster, {"garam.peer.security": mode, "garam.peer.secret": "shared"})


def test_an_open_cluster_is_secured_in_three_rounds_without_a_failed_write(make_cluster, tmp_path):
    cluster = make_cluster(3).start()
    with no_write_fails(cluster, tmp_path):
        use_tls_controller_listener(cluster, secure.Authority(tmp_path / "authority"))
        for mode in ("accept", "connect", "require"):
            assert response_to(control_port(cluster, 1), GRPC_PREFACE) != b""
            restart_one_by_one(cluster, {"garam.peer.security": mode, "garam.peer.secret": "shared"})
        assert response_to(control_port(cluster, 1), GRPC_PREFACE) == b""
