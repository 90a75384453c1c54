"""TLS and SASL logins on the wire, the reloading of files, and the log lines that explain a refusal."""
import os
import ssl
import struct

import pytest

from support import secure
from support.cluster import eventually
from tools.cluster import wire
from tools.cluster.ports import HOST

SASL_AUTHENTICATION_FAILED = 58
BROKER_CONFIGS = 4


def start(make_cluster, protocol, settings=None, **options):
    security = secure.configure(make_cluster(1, settings), protocol, **options)
    security.cluster.start()
    return security


def await_log(security, text):
    eventually(lambda: text in security.cluster[1].log_text(), what=f"the log line '{text}'")


@pytest.mark.parametrize("mechanism", secure.SCRAM_MECHANISMS)
def test_scram_rejects_a_wrong_password_and_an_unknown_user_alike(make_cluster, mechanism):
    security = start(make_cluster, "SASL_PLAINTEXT")
    security.add_scram_user("carol", mechanism)
    for user in ("carol", "nobody"):
        with pytest.raises(secure.LoginFailed) as failure:
            security.connect(user, "wrong", mechanism)
        assert failure.value.args == (
            SASL_AUTHENTICATION_FAILED,
            f"Authentication failed during authentication due to invalid credentials with SASL mechanism {mechanism}")


def test_scram_checks_the_final_nonce_cve_2024_56128(make_cluster):
    security = start(make_cluster, "SASL_PLAINTEXT")
    security.add_scram_user("carol", "SCRAM-SHA-256")
    with security.connect(None) as connection, pytest.raises(secure.LoginFailed):
        secure.handshake(connection, "SCRAM-SHA-256")
        secure.scram(lambda token: secure.authenticate(connection, token), "carol", secure.password_of("carol"),
                     "SCRAM-SHA-256", final_nonce=lambda own, whole: "x" + whole)


def test_plain_rejects_another_authorization_id_cve_2017_12610(make_cluster):
    security = start(make_cluster, "SASL_PLAINTEXT")
    with security.connect(None) as connection, pytest.raises(secure.LoginFailed):
        secure.handshake(connection, "PLAIN")
        secure.authenticate(connection, b"admin\0alice\0alice-secret")


def test_scram_works_with_bare_tokens(make_cluster):
    security = start(make_cluster, "SASL_SSL")
    security.add_scram_user("carol", "SCRAM-SHA-512")
    with security.connect(None) as connection:
        def send(token):
            connection.send_raw(struct.pack(">i", len(token)) + token)
            return connection.receive_frame(), 0

        assert secure.handshake(connection, "SCRAM-SHA-512", version=0)[0] == wire.NONE
        secure.scram(send, "carol", secure.password_of("carol"), "SCRAM-SHA-512")
        assert connection.metadata().brokers


def test_a_session_ends_with_its_token(make_cluster):
    security = start(make_cluster, "SASL_PLAINTEXT", mechanisms=("PLAIN", "OAUTHBEARER"))
    with security.connect(None) as connection:
        token = secure.unsigned_token("alice", seconds=600)
        assert 0 < secure.log_in(connection, "alice", token, "OAUTHBEARER") <= 600_000
    assert not security.can_log_in("alice", secure.unsigned_token("alice", seconds=-600), "OAUTHBEARER")


def test_a_certificate_of_another_authority_is_rejected(make_cluster, tmp_path):
    security = start(make_cluster, "SSL")
    security.identities["mallory"] = secure.Authority(tmp_path / "other").issue(secure.ADMIN)
    for user in ("mallory", None):
        with pytest.raises((wire.ConnectionLost, OSError)), security.connect(user) as connection:
            connection.metadata()


@pytest.mark.garam_only
def test_the_log_explains_each_kind_of_mismatch(make_cluster):
    with_tls, without_tls = start(make_cluster, "SASL_SSL"), start(make_cluster, "SASL_PLAINTEXT")
    with with_tls.cluster[1].connect_plain() as connection, pytest.raises(wire.ConnectionLost):
        connection.metadata()
    await_log(with_tls, "security.protocol")
    with with_tls.connect(None) as connection, pytest.raises(wire.ConnectionLost):
        connection.metadata()
    await_log(with_tls, "Set security.protocol=SASL_SSL, sasl.mechanism to one of PLAIN")
    with pytest.raises(OSError):
        with_tls.start_session(without_tls.cluster[1].connect_plain(), None)
    await_log(without_tls, "this listener does not use TLS")


@pytest.mark.garam_only
def test_the_log_has_no_secret_cve_2026_33558(make_cluster):
    security = start(make_cluster, "SASL_SSL", {"garam.log.level": "debug"})
    security.add_scram_user("carol", "SCRAM-SHA-256")
    assert not security.can_log_in("alice", "mistyped-secret")
    await_log(security, 'user "alice" from')
    assert "-secret" not in security.cluster[1].log_text()


@pytest.mark.garam_only
def test_a_changed_key_store_is_reloaded_unless_it_is_invalid(make_cluster):
    security = start(make_cluster, "SASL_SSL")

    def presented():
        with security.connect(None) as connection:
            return connection.socket.getpeercert(binary_form=True)

    with security.connect("alice") as earlier:
        renewed = security.issue_broker_certificate(days=3)
        expected = ssl.PEM_cert_to_DER_cert(renewed.certificate.read_text())
        eventually(lambda: presented() == expected, what="the new certificate")
        await_log(security, "Replace the key store")
        renewed.pem.write_text("not a key store")
        await_log(security, "keeps its previous certificates")
        assert presented() == expected
        assert earlier.metadata().brokers


def set_listener_key(security, key, value):
    config = {"name": f"listener.name.{security.protocol.lower()}.{key}", "value": str(value)}
    with security.connect(secure.ADMIN) as connection:
        response = connection.call("IncrementalAlterConfigs", 1, resources=[
            {"resource_type": BROKER_CONFIGS, "resource_name": "1", "configs": [config]}])
    assert response["responses"][0]["error_code"] == 0


@pytest.mark.garam_only
@pytest.mark.parametrize("key_store", ["static", "missing"])
def test_an_authority_that_was_removed_dynamically_stays_removed_after_a_restart(make_cluster, tmp_path, key_store):
    security = secure.configure(make_cluster(1), "SSL", authorizer=False)
    broker, removed = security.cluster[1], secure.Authority(tmp_path / "removed")
    security.identities["former"] = removed.issue("former")
    broker.settings["ssl.truststore.location"] = both = tmp_path / "both.pem"
    both.write_text(removed.certificate.read_text() + security.authority.certificate.read_text())
    security.cluster.start()
    assert security.can_log_in("former")
    set_listener_key(security, "ssl.truststore.location", security.authority.certificate)
    eventually(lambda: not security.can_log_in("former"), what="the new trust store")
    if key_store == "missing":
        set_listener_key(security, "ssl.keystore.location", tmp_path / "missing.pem")
    broker.terminate()
    broker.start()
    eventually(lambda: security.can_log_in("alice"), what="the first login")
    assert not security.can_log_in("former")


@pytest.mark.garam_only
def test_a_dynamic_key_store_is_loaded_once_its_file_exists(make_cluster, tmp_path):
    security = start(make_cluster, "SASL_SSL")
    set_listener_key(security, "ssl.keystore.location", tmp_path / "later.pem")
    await_log(security, "keeps its previous certificates")
    security.authority.issue("later", "/CN=broker", ("DNS:localhost", f"IP:{HOST}")).pem.rename(tmp_path / "later.pem")
    await_log(security, "has reloaded its certificates")


@pytest.mark.garam_only
def test_a_dynamic_key_without_effect_is_reported(make_cluster):
    security = start(make_cluster, "SASL_SSL")
    set_listener_key(security, "ssl.client.auth", "required")
    await_log(security, "have no effect: listener.name.sasl_ssl.ssl.client.auth")


@pytest.mark.garam_only
def test_a_certificate_without_the_advertised_name_is_reported(make_cluster):
    security = secure.configure(make_cluster(1), "SASL_SSL")
    security.authority.issue("broker", names=("DNS:localhost",))
    security.cluster.start()
    assert f"advertised as {HOST}, but its certificate is for localhost" in security.cluster[1].log_text()


@pytest.mark.garam_only
def test_a_user_that_is_added_to_the_jaas_file_needs_no_restart(make_cluster, tmp_path):
    def write_jaas(*users):
        options = " ".join(f'user_{user}="{secure.password_of(user)}"' for user in users)
        own = f'username="broker" password="{secure.password_of("broker")}"'
        jaas.write_text(f"KafkaServer {{ {secure.MODULES['PLAIN']} required {own} {options}; }};")

    jaas = tmp_path / "jaas.conf"
    write_jaas(secure.ADMIN)
    security = secure.configure(make_cluster(1), mechanisms=("PLAIN",))
    del security.cluster[1].settings["listener.name.sasl_plaintext.plain.sasl.jaas.config"]
    security.cluster[1].enter = ["env", f"KAFKA_OPTS=-Djava.security.auth.login.config={jaas}"]
    security.cluster.start()
    assert not security.can_log_in("carol")
    write_jaas(secure.ADMIN, "carol")
    eventually(lambda: security.can_log_in("carol"))


@pytest.mark.garam_only
def test_unfinished_handshakes_do_not_lock_out_other_clients(make_cluster):
    settings = {"garam.login.max.connections": 50, "garam.login.timeout.ms": 600_000}
    security = start(make_cluster, "SASL_SSL", settings)
    stalled = [security.cluster[1].connect_plain() for _ in range(300)]
    try:
        assert stalled[0].is_closed()
        assert security.can_log_in("alice")
    finally:
        for connection in stalled:
            connection.close()


def test_large_records_pass_through_tls_in_both_directions(make_cluster):
    security = start(make_cluster, "SASL_SSL")
    security.cluster.create_topic("large", 1)
    values = [os.urandom(size) for size in (1, 16_383, 16_384, 16_385, 200_000)]
    with security.connect(secure.ADMIN) as connection:
        pipelined = [connection.send_produce("large", 0, wire.batch([value])) for value in values]
        assert [connection.receive_produce(request).error for request in pipelined] == [wire.NONE] * len(values)
    stored = security.cluster.read_partition("large", 0)
    assert [record.value for batch in stored for record in wire.records(batch)] == values


@pytest.mark.garam_only
@pytest.mark.parametrize("prefix", ["", "listener.name.sasl_plaintext."])
def test_a_key_keeps_scram_users_off_plain(make_cluster, prefix):
    security = start(make_cluster, "SASL_PLAINTEXT", {f"{prefix}garam.sasl.plain.scram.users.enable": "false"})
    security.add_scram_user("carol", "SCRAM-SHA-256")
    assert security.can_log_in("alice") and not security.can_log_in("carol")


@pytest.mark.garam_only
def test_the_log_level_hides_neither_audit_lines_nor_security_warnings(make_cluster):
    cluster = make_cluster(1, {"garam.log.level": "error"})
    security = secure.configure(cluster, mechanisms=("PLAIN", "OAUTHBEARER"))
    cluster.start()
    security.add_acl("bob", "Read", "topic", "orders")
    assert not security.can_log_in("alice", "wrong")
    for text in ("logged in", "failed to log in", "User:bob", "accepts unsigned OAUTHBEARER tokens"):
        await_log(security, text)
    assert "garamd ready" not in cluster[1].log_text()
