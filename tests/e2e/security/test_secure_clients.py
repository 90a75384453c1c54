"""Each client library writes a record and reads it in a group, with each way of logging in and minimal ACLs."""
import subprocess

import confluent_kafka
import kafka
import pytest
from kafka.net.sasl.oauth import AbstractTokenProvider

from support import client_programs, kafka_tools, kcat, secure
from support.cluster import PATIENCE, Cluster, eventually

USER = "alice"
MECHANISMS = tuple(secure.MODULES)
CERTIFICATE = "certificate"


def started(directory, protocol):
    # Sessions are short, so that the slower clients re-authenticate.
    settings = {"group.initial.rebalance.delay.ms": 0, "connections.max.reauth.ms": 3000}
    security = secure.configure(Cluster(directory, 1, settings), protocol, mechanisms=MECHANISMS)
    try:
        security.cluster.start()
        for operation, resource_type in (("Write", "topic"), ("Read", "topic"), ("Read", "group")):
            security.add_acl(USER, operation, resource_type, "by-", prefixed=True)
        if security.sasl:
            for mechanism in secure.SCRAM_MECHANISMS:
                security.add_scram_user(USER, mechanism)
        yield security
    finally:
        security.cluster.close()


@pytest.fixture(scope="module")
def with_sasl(tmp_path_factory):
    yield from started(tmp_path_factory.mktemp("sasl"), "SASL_SSL")


@pytest.fixture(scope="module")
def with_certificates(tmp_path_factory):
    yield from started(tmp_path_factory.mktemp("certificates"), "SSL")


def secret_of(security, mechanism):
    if mechanism == CERTIFICATE:
        return str(security.identity(USER).pem)
    return secure.unsigned_token(USER) if mechanism == "OAUTHBEARER" else secure.password_of(USER)


def by_java(security, mechanism, topic):
    common = ("--topic", topic, "--command-config", security.properties_file(USER, mechanism))
    bootstrap = security.cluster.bootstrap()
    kafka_tools.call("kafka-console-producer", bootstrap, *common, text="hello\n")
    return kafka_tools.call("kafka-console-consumer", bootstrap, *common, "--group", topic, "--from-beginning",
                            "--max-messages", 1, "--timeout-ms", 30_000).out


def by_kcat(security, mechanism, topic):
    options = [f"-X{key}={value}" for key, value in security.rdkafka_settings(USER, mechanism).items()]
    kcat.produce(security.cluster.bootstrap(), topic, b"hello\n", *options)
    return kcat.run("-b", security.cluster.bootstrap(), *options, "-Xauto.offset.reset=earliest", "-c", 1, "-G", topic,
                    topic).decode()


def by_librdkafka(security, mechanism, topic):
    settings = {"bootstrap.servers": security.cluster.bootstrap(), **security.rdkafka_settings(USER, mechanism)}
    producer = confluent_kafka.Producer({**settings, "enable.idempotence": True})
    producer.produce(topic, b"hello")
    assert producer.flush(30 * PATIENCE) == 0
    consumer = confluent_kafka.Consumer({**settings, "group.id": topic, "auto.offset.reset": "earliest"})
    try:
        consumer.subscribe([topic])
        return eventually(lambda: consumer.consume(1, 0.2))[0].value().decode()
    finally:
        consumer.close()


def by_kafka_python(security, mechanism, topic):
    class Tokens(AbstractTokenProvider):
        def token(self):
            return secure.unsigned_token(USER)

    settings = {"bootstrap_servers": security.cluster.bootstrap(), "security_protocol": security.protocol,
                "ssl_context": security.tls_context(None if security.sasl else USER)}
    if security.sasl:
        settings |= {"sasl_mechanism": mechanism, "sasl_plain_username": USER,
                     "sasl_plain_password": secure.password_of(USER), "sasl_oauth_token_provider": Tokens()}
    producer = kafka.KafkaProducer(**settings)
    producer.send(topic, b"hello").get(30 * PATIENCE)
    producer.close()
    consumer = kafka.KafkaConsumer(topic, group_id=topic, auto_offset_reset="earliest", consumer_timeout_ms=30_000,
                                   **settings)
    try:
        return next(consumer).value.decode()
    finally:
        consumer.close()


def by_program(command, security, mechanism, topic):
    words = [security.cluster.bootstrap(), topic, security.authority.certificate, mechanism, USER,
             secret_of(security, mechanism)]
    ended = subprocess.run([*command, *words], capture_output=True, text=True, timeout=60 * PATIENCE, check=False)
    assert ended.returncode == 0, ended.stderr
    return ended.stdout


CLIENTS = {
    "java": by_java,
    "kcat": by_kcat,
    "librdkafka": by_librdkafka,
    "kafka-python": by_kafka_python,
    "franz-go": lambda *words: by_program(client_programs.go("login"), *words),
    "kafkajs": lambda *words: by_program(client_programs.js("login"), *words),
}


@pytest.mark.parametrize("mechanism", [*MECHANISMS, CERTIFICATE])
@pytest.mark.parametrize("client", CLIENTS)
def test_a_client_writes_and_reads(request, client, mechanism):
    security = request.getfixturevalue("with_certificates" if mechanism == CERTIFICATE else "with_sasl")
    request.node.clusters_made = [security.cluster]
    topic = f"by-{client}-{mechanism}"
    security.cluster.create_topic(topic, 1)
    assert CLIENTS[client](security, mechanism, topic).strip() == "hello"
