"""A broker that is configured by the security variables of the Apache, Confluent and Bitnami images."""
import pytest

from support import secure
from support.cluster import eventually
from tools.cluster import wire
from tools.cluster.ports import HOST


def prepare(make_cluster, protocol):
    """Returns the secure.Security of one broker whose file has no security key."""
    cluster = make_cluster(1)
    cluster.listener = protocol
    cluster.move(cluster.ports)
    return secure.Security(cluster, protocol)


def start(security, variables, user, password=None):
    broker = security.cluster[1]
    broker.enter = ["env", *(f"{name}={value}" for name, value in variables.items())]
    broker.start_session = lambda connection: security.start_session(connection, user, password)
    security.cluster.start()
    return broker


def is_served(security, user, password=None, mechanism="PLAIN"):
    try:
        with security.connect(user, password, mechanism) as connection:
            return 1 in connection.metadata().brokers
    except (secure.LoginFailed, wire.ConnectionLost, OSError):
        return False


def write(path, text):
    path.write_text(text)
    return path


def test_apaches_variables_for_tls_and_a_jaas_file(make_cluster, tmp_path):
    security = prepare(make_cluster, "SASL_SSL")
    own = security.issue_broker_certificate()
    secure.openssl("pkcs12", "-export", "-inkey", own.key, "-in", own.certificate, "-passout", "pass:store-secret",
                   "-out", tmp_path / "broker.jks")
    jaas = write(tmp_path / "jaas.conf", f'KafkaServer {{ {secure.MODULES["PLAIN"]} required username="broker" '
                                         'password="broker-secret" user_alice="alice-secret"; };')
    credentials = write(tmp_path / "credentials", "store-secret\n")
    broker = start(security, {
        "KAFKA_SSL_KEYSTORE_FILENAME": tmp_path / "broker.jks", "KAFKA_SSL_KEYSTORE_CREDENTIALS": credentials,
        "KAFKA_SSL_KEY_CREDENTIALS": credentials, "KAFKA_OPTS": f"-Xmx1g -Djava.security.auth.login.config={jaas}",
        "KAFKA_LISTENER_NAME_SASL_SSL_SASL_ENABLED_MECHANISMS": "PLAIN", "KAFKA_GARAM_LOG_LEVEL": "debug"}, "alice")
    assert not is_served(security, "alice", "wrong")
    assert not is_served(security, "broker")
    for secret in "store-secret", "alice-secret", "broker-secret":  # CVE-2026-33558
        assert secret not in broker.log_text()


def test_bitnamis_users_log_in_with_plain_and_scram(make_cluster, tmp_path):
    security = prepare(make_cluster, "SASL_PLAINTEXT")
    start(security, {
        "KAFKA_CLIENT_USERS": "alice,bob", "KAFKA_CLIENT_PASSWORDS_FILE": write(tmp_path / "passwords", "one,two\n"),
        "KAFKA_CFG_INTER_BROKER_LISTENER_NAME": "SASL_PLAINTEXT", "KAFKA_INTER_BROKER_USER": "broker",
        "KAFKA_INTER_BROKER_PASSWORD": "broker-secret"}, "alice", "one")
    for mechanism in "PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512":
        eventually(lambda mechanism=mechanism: is_served(security, "bob", "two", mechanism), what=mechanism)
        assert not is_served(security, "bob", "one", mechanism)
        assert not is_served(security, "user", "bitnami", mechanism)


def test_bitnamis_pem_files_require_a_client_certificate(make_cluster, tmp_path):
    security = prepare(make_cluster, "SSL")
    own = security.issue_broker_certificate()
    for name, source in ("keystore.pem", own.certificate), ("keystore.key", own.key), \
            ("truststore.pem", security.authority.certificate):
        write(tmp_path / f"kafka.{name}", source.read_text())
    start(security, {"KAFKA_TLS_TYPE": "PEM", "KAFKA_CERTS_DIR": tmp_path}, "alice")
    assert not is_served(security, None)


@pytest.mark.parametrize("variable", ["KAFKA_LISTENER_NAME_SASL_PLAINTEXT_PLAIN_SASL_JAAS_CONFG", "KAFKA_SUPER_USER"])
def test_a_misspelled_variable_is_a_warning(make_cluster, variable):
    broker = start(prepare(make_cluster, "SASL_PLAINTEXT"), {
        "KAFKA_SASL_ENABLED_MECHANISMS": "PLAIN", variable: "hunter2",
        "KAFKA_LISTENER_NAME_SASL_PLAINTEXT_PLAIN_SASL_JAAS_CONFIG":
            f'{secure.MODULES["PLAIN"]} required \\\n  user_alice=\\"alice-secret\\";'}, "alice")
    assert variable in broker.log_text() and "did you mean" in broker.log_text()
    assert "hunter2" not in broker.log_text()


def test_a_key_store_is_replaced_by_alter_configs(make_cluster):
    security = secure.configure(make_cluster(1), "SASL_SSL")
    security.cluster.start()
    renewed = security.authority.issue("renewed", "/CN=broker", ("DNS:localhost", f"IP:{HOST}", "DNS:renewed"))

    def alter(user):
        config = {"name": "listener.name.sasl_ssl.ssl.keystore.location", "value": str(renewed.pem)}
        broker_1 = {"resource_type": 4, "resource_name": "1", "configs": [config]}
        with security.connect(user) as connection:
            (result,) = connection.call("IncrementalAlterConfigs", 0, resources=[broker_1])["responses"]
        return result["error_code"]

    def is_renewed():
        with security.connect(None) as connection:
            return ("DNS", "renewed") in connection.socket.getpeercert()["subjectAltName"]

    assert alter("alice") == 31  # CLUSTER_AUTHORIZATION_FAILED; CVE-2026-112375
    assert not is_renewed()
    assert alter(secure.ADMIN) == wire.NONE
    eventually(is_renewed)
