"""The port of the JMX exporter's -javaagent option, and the names that its dashboards query."""
import contextlib
import http.client
import socket

import confluent_kafka
import pytest

from support import secure
from support.cluster import PATIENCE, eventually
from support.prometheus import series
from support.secure_http import basic
from tools.cluster.ports import HOST, free_ports

pytestmark = pytest.mark.garam_only

# The names of Confluent's rules that differ from Strimzi's, or that only Confluent's dashboards query.
NAMES = {
    "kafka_controller_controllerstats": "uncleanleaderelectionspersec",
    "kafka_coordinator_group_groupmetadatamanager": "numgroupsdead",
    "kafka_network": "acceptor_acceptorblockedpercent socketserver_networkprocessoravgidlepercent",
    "kafka_server_brokertopicmetrics": "bytesinpersec bytesoutpersec totalfetchrequestspersec "
                                       "totalproducerequestspersec fetchmessageconversionspersec "
                                       "producemessageconversionspersec",
    "kafka_server_fetchsessioncache": "incrementalfetchsessionevictionspersec numincrementalfetchsessions",
    "kafka_server_kafkarequesthandlerpool": "requesthandleravgidlepercent_oneminuterate",
    "kafka_server_raft_metrics": "append_records_rate commit_latency_avg current_epoch current_leader "
                                 "fetch_records_rate high_watermark",
    "kafka_server_replicamanager": "isrexpandspersec isrshrinkspersec",
    "kafka_server_socketservermetrics": "connection_close_rate connection_count connection_creation_rate connections",
}


def add_exporter(broker):
    """Returns the port."""
    (port,) = free_ports(1)
    broker.enter = ["env", f"KAFKA_OPTS=-javaagent:jmx_prometheus_javaagent.jar={HOST}:{port}:kafka.yml"]
    return port


def call(port, path, method="GET", **headers):
    with contextlib.closing(http.client.HTTPConnection(HOST, port, timeout=10 * PATIENCE)) as connection:
        connection.request(method, path, headers=headers)
        response = connection.getresponse()
        return response.status, response.read().decode()


def test_the_port_serves_only_the_metrics(make_cluster):
    cluster = make_cluster(1, {"garam.http.listener": f"{HOST}:{free_ports(1)[0]}", "garam.console.mode": "read-write"})
    port = add_exporter(cluster[1])
    cluster.start().create_topic("orders", 1, 1)
    producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap()})
    producer.produce("orders", b"pears")
    assert producer.flush(30) == 0

    values = series(call(port, "/metrics")[1])
    expected = {f"{prefix}_{name}" for prefix, names in NAMES.items() for name in names.split()}
    assert expected - {name.partition("{")[0] for name in values} == set()
    assert values['kafka_server_brokertopicmetrics_messagesinpersec{topic="orders"}'] == 1
    assert values["kafka_server_kafkaserver_brokerstate"] == 3
    software = 'client_software_name="confluent-kafka-python"'
    assert software in call(port, "/")[1]
    del producer
    eventually(lambda: software not in call(port, "/")[1], what="the closed connections are not counted")

    assert {call(port, path)[0] for path in ("/console/", "/admin/brokers/1", "/ready")} == {404}
    assert call(port, "/admin/brokers/1/drain", "POST")[0] == 404
    assert cluster[1].terminate() == 0


def test_the_port_has_the_http_listeners_logins_and_acls(make_cluster):
    cluster = make_cluster(1)
    security = secure.configure(cluster, "SASL_PLAINTEXT")
    cluster[1].settings["listener.security.protocol.map"] += ",GARAM_HTTP:SASL_PLAINTEXT"
    port = add_exporter(cluster[1])
    cluster.start()
    paths = "/", "/metrics", "/metrics/cluster"
    assert {call(port, path)[0] for path in paths} == {401}
    assert {call(port, path, Authorization=basic("alice"))[0] for path in paths} == {403}
    security.add_acl("alice", "Describe", "cluster")
    assert {call(port, path, Authorization=basic("alice"))[0] for path in paths} == {200}


def test_a_port_in_use_is_a_warning(make_cluster):
    cluster = make_cluster(1, {"garam.log.level": "error"})
    port = add_exporter(cluster[1])
    with socket.create_server((HOST, port)):
        cluster.start()
    assert f"cannot listen on the -javaagent address {HOST}:{port}" in cluster[1].log_text()
    assert cluster[1].terminate() == 0


def test_a_missing_key_store_only_closes_the_port(make_cluster, tmp_path):
    cluster = make_cluster(1)
    secure.configure(cluster, "SASL_PLAINTEXT")
    cluster[1].settings["listener.security.protocol.map"] += ",GARAM_HTTP:SSL"
    cluster[1].settings["listener.name.garam_http.ssl.keystore.type"] = "PEM"
    cluster[1].settings["listener.name.garam_http.ssl.keystore.location"] = str(tmp_path / "missing.pem")
    port = add_exporter(cluster[1])
    cluster.start()
    assert "the exporter's port stays closed" in cluster[1].log_text()
    with socket.socket() as probe:
        assert probe.connect_ex((HOST, port)) != 0
