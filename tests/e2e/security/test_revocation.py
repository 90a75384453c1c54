"""Certificate revocation lists on client listeners, on the HTTP listener and between nodes."""
import pytest

from support import secure
from support.cluster import PATIENCE, await_line, eventually
from support.peers import use_tls_controller_listener
from support.secure_http import call
from tools.cluster import wire
from tools.cluster.ports import HOST, free_ports

pytestmark = pytest.mark.garam_only
KEY = "garam.ssl.crl.location"


def start(make_cluster, key=KEY):
    security = secure.configure(make_cluster(1, {"garam.http.listener": f"{HOST}:{free_ports(1)[0]}"}), "SSL")
    broker = security.cluster[1]
    broker.settings["listener.security.protocol.map"] += ",GARAM_HTTP:SSL"
    broker.settings[key] = security.authority.revoke()
    security.cluster.start()
    return security, broker


@pytest.mark.parametrize("key", [KEY, f"listener.name.ssl.{KEY}"])
def test_a_revocation_ends_open_connections_even_while_the_key_store_is_invalid(make_cluster, key):
    security, broker = start(make_cluster, key)
    with security.connect("alice") as alice, security.connect("bob") as bob:
        assert alice.metadata().brokers
        broker.settings["ssl.keystore.location"].write_text("damaged")
        security.authority.revoke(security.identity("alice"))
        await_line(broker, "listener SSL has reloaded its revocation lists")
        with pytest.raises((wire.ConnectionLost, OSError)):
            alice.metadata()
        assert bob.metadata().brokers
    assert not security.can_log_in("alice")
    await_line(broker, "'CN=alice' has been revoked by the CA")
    assert "not enforced" not in broker.log_text()


def test_the_http_listener_refuses_a_revoked_certificate(make_cluster):
    security, broker = start(make_cluster)
    metrics = call(security, "/metrics", certificate="admin")[1]
    assert 'garam_revocation_list_expiry_timestamp_seconds{listener="SSL"}' in metrics
    security.authority.revoke(security.identity("admin"))
    await_line(broker, "listener GARAM_HTTP has reloaded its revocation lists")
    with pytest.raises(OSError):
        call(security, "/metrics", certificate="admin")


def test_expired_and_missing_lists_are_reported(make_cluster):
    security, broker = start(make_cluster)
    security.authority.revoke(expired=True)
    await_line(broker, "listener SSL: the revocation list of CN=authority expired")
    assert not security.can_log_in("bob")
    path = security.authority.revoke(security.identity("alice"))
    eventually(lambda: security.can_log_in("bob"), what="the new list is in force")
    path.unlink()
    await_line(broker, "listener SSL keeps its previous revocation lists")
    assert security.can_log_in("bob") and not security.can_log_in("alice")
    broker.kill()
    broker.start()
    assert broker.process.wait(30 * PATIENCE) == 1
    assert KEY in broker.log_text().splitlines()[-1]


def test_a_list_without_client_certificates_causes_a_warning(make_cluster):
    security = secure.configure(make_cluster(1), "SASL_SSL")
    security.cluster[1].start(**{KEY: security.authority.revoke()})
    await_line(security.cluster[1], "not enforced for clients")


def test_a_node_with_a_revoked_certificate_leaves_the_cluster(make_cluster, tmp_path):
    authority = secure.Authority(tmp_path / "nodes")
    cluster = make_cluster(3, {KEY: authority.revoke()})
    use_tls_controller_listener(cluster, authority)
    third = authority.issue("broker-3")
    cluster.start()
    authority.revoke(third)
    await_line(cluster[1], "'CN=broker-3' has been revoked")
    eventually(lambda: sorted(cluster.metadata(node=1).brokers) == [1, 2], 30, "broker 3 has left")
    authority.issue("broker-3")
    eventually(lambda: sorted(cluster.metadata(node=1).brokers) == [1, 2, 3], 30, "broker 3 has returned")
