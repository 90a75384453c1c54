"""The cluster layouts of Kafka's tutorials: with ZooKeeper, dedicated controllers and dynamic quorums."""
import re

import pytest

from support import garam_tools, kcat, secure
from support.cluster import await_line, eventually
from support.layouts import health, with_controllers, with_zookeeper
from support.zookeeper import ZooKeeper
from tools.cluster import properties, wire
from tools.cluster.ports import HOST, free_ports


@pytest.fixture(scope="module")
def zookeeper(tmp_path_factory):
    server = ZooKeeper(tmp_path_factory.mktemp("zookeeper")).start()
    yield server
    server.stop()


def assert_one_cluster(cluster, nodes, topic):
    """Checks that the cluster consists of `nodes`, and that a record produced through each can be consumed."""
    cluster.wait_ready(nodes)
    with cluster[nodes[0]].connect(30) as connection:
        assert sorted(connection.metadata().brokers) == nodes
        assert connection.metadata().controller in nodes
        assert connection.create_topic(topic, 1, len(nodes)) == (wire.NONE, None)
    for node in nodes:
        kcat.produce(f"{HOST}:{cluster[node].port}", topic, f"{node}\n".encode())
    assert kcat.consume(f"{HOST}:{cluster[nodes[-1]].port}", topic, "%s\n") == [str(node) for node in nodes]


def test_a_zookeeper_layout_with_leftover_voters_gets_its_first_scram_users(make_cluster, tmp_path):
    security = secure.configure(make_cluster(1), mechanisms=("SCRAM-SHA-256",))
    broker = with_zookeeper(security.cluster, f"{HOST}:{free_ports(1)[0]}")[1]
    file = tmp_path / "server.properties"
    properties.write(file, broker.settings)
    assert garam_tools.run_words("kafka-storage", ["format", "-c", str(file), "-t", "MkU3OEVBNTcwNTJENDM2Qg",
                                                   "--add-scram", "SCRAM-SHA-256=[name=bob,password=two]"]).code == 0
    broker.settings.update({"controller.quorum.voters": f"1@{HOST}:{broker.port}",
                            "garam.initial.users": "SCRAM-SHA-256=[name=admin,password=one]"})
    broker.start_session = lambda connection: security.start_session(connection, "admin", "one", "SCRAM-SHA-256")
    security.cluster.start()
    assert security.can_log_in("bob", "two", "SCRAM-SHA-256")


@pytest.mark.extended
def test_brokers_wait_for_zookeeper_form_one_cluster_and_then_do_not_need_it(make_cluster, tmp_path, request):
    server = ZooKeeper(tmp_path / "zookeeper")
    request.addfinalizer(server.stop)
    unreachable = f"{HOST}:{free_ports(1)[0]}"
    cluster = with_zookeeper(make_cluster(3, {"offsets.topic.replication.factor": 3}),
                             f"{unreachable},{server.address}/kafka/one")
    for broker in cluster.brokers.values():
        broker.start()
    await_line(cluster[1], "because offsets.topic.replication.factor implies several brokers")
    server.start()
    assert_one_cluster(cluster, [1, 2, 3], "first")
    server.stop()
    cluster.kill_all()
    cluster.start()
    assert_one_cluster(cluster, [1, 2, 3], "second")

    # Like `docker compose down` when only the brokers have volumes, and one of those is emptied.
    cluster.kill_all()
    server.wipe()
    cluster[1].wipe()
    server.start()
    cluster.start()
    assert kcat.consume(f"{HOST}:{cluster[1].port}", "first", "%s\n") == ["1", "2", "3"]


@pytest.mark.extended
def test_brokers_use_a_zookeeper_with_tls_only_if_they_trust_it(make_cluster, tmp_path, request):
    authority = secure.Authority(tmp_path / "authority")
    server = ZooKeeper(tmp_path / "zookeeper", authority)
    request.addfinalizer(server.stop)
    settings = {"zookeeper.ssl.client.enable": "true", "zookeeper.ssl.keystore.location": authority.issue("broker").pem,
                "zookeeper.ssl.truststore.location": secure.Authority(tmp_path / "other").certificate}
    cluster = with_zookeeper(make_cluster(2, settings), f"{HOST}:{server.start().secure_port}")
    cluster[1].start()
    eventually(lambda: re.search("no connection to .*certificate", cluster[1].log_text()), 40)
    with pytest.raises(AssertionError):  # Without a ZooKeeper, it would start alone after 3 s.
        eventually(lambda: "starts a cluster alone" in cluster[1].log_text(), 5)
    cluster[1].kill()
    for broker in cluster.brokers.values():
        broker.settings["zookeeper.ssl.truststore.location"] = authority.certificate
    assert_one_cluster(cluster.start(), [1, 2], "secured")


@pytest.mark.extended
def test_tls_to_a_plaintext_zookeeper_names_the_setting(make_cluster, zookeeper):
    cluster = with_zookeeper(make_cluster(1, {"zookeeper.ssl.client.enable": "true"}), zookeeper.address)
    cluster[1].start()
    eventually(lambda: "set zookeeper.ssl.client.enable to false" in cluster[1].log_text(), 40)
    assert "set security.protocol" not in cluster[1].log_text()


@pytest.mark.extended
def test_topic_creation_in_a_new_cluster_waits_for_more_brokers(make_cluster, zookeeper):
    cluster = with_zookeeper(make_cluster(3), f"{zookeeper.address}/later")
    cluster[3].start()
    cluster.wait_ready([3])
    with cluster[3].connect(30) as connection:
        cluster[1].start()
        cluster[2].start()
        assert connection.create_topic("early", 1, 3) == (wire.NONE, None)
    assert health(cluster[1], "--wait", "30").code == 0


@pytest.mark.extended
def test_an_emptied_broker_waits_for_its_cluster_until_all_are_empty(make_cluster, zookeeper):
    cluster = with_zookeeper(make_cluster(2), f"{zookeeper.address}/emptied").start()
    for broker in cluster.brokers.values():
        assert broker.terminate() == 0
        broker.wipe()
        broker.log.unlink()
    cluster[1].start()
    await_line(cluster[1], "waiting for node.id 2 of ZooKeeper's list")
    cluster[2].start()
    assert_one_cluster(cluster, [1, 2], "again")


@pytest.mark.extended
def test_two_clusters_on_one_zookeeper_path_are_unhealthy(make_cluster, zookeeper):
    """An earlier release ignored ZooKeeper, so each of its brokers formed a separate cluster."""
    cluster = with_zookeeper(make_cluster(2), "")
    for broker in cluster.brokers.values():
        broker.start()
        cluster.wait_ready([broker.node])
        broker.kill()
        broker.start(**{"zookeeper.connect": f"{zookeeper.address}/shared"})
    for broker in cluster.brokers.values():
        await_line(broker, " E two clusters share one ZooKeeper path")
        ended = health(broker)
        assert ended.code == 1 and "two clusters share one ZooKeeper path" in ended.out


def test_a_single_broker_starts_without_its_zookeeper(make_cluster):
    cluster = with_zookeeper(make_cluster(1), f"{HOST}:{free_ports(1)[0]}").start()
    assert_one_cluster(cluster, [1], "alone")
    for line in ("Transitioning from RECOVERY to RUNNING", "Kafka Server started", "[KafkaServer id=1] started"):
        await_line(cluster[1], line)
    assert cluster[1].terminate() == 0
    assert not re.search(r"^\S+ [WE] ", cluster[1].log_text(), re.MULTILINE), "a first start has no warnings"


@pytest.mark.parametrize("key", ["controller.quorum.voters", "controller.quorum.bootstrap.servers"])
def test_three_controllers_and_three_brokers(make_cluster, key):
    cluster = make_cluster(6, {"garam.cluster.id": "MkU3OEVBNTcwNTJENDM2Qk"})
    controllers = with_controllers(cluster, 3, key)
    for node in cluster.brokers.values():
        node.start()
    assert_one_cluster(cluster, [1, 2, 3], "first")
    assert health(cluster[1], "--wait", "30").code == 0
    await_line(controllers[0], "garamd ready: controller 4 of cluster MkU3OEVBNTcwNTJENDM2Qk")
    controllers[0].kill()
    assert_one_cluster(cluster, [1, 2, 3], "second")
    eventually(lambda: "controller 4 is down" in health(cluster[1]).out)


@pytest.mark.parametrize("way", ["standalone", "initial-controllers"])
def test_kafka_storage_formats_a_dynamic_quorum(make_cluster, way):
    cluster = make_cluster(4)
    controllers = with_controllers(cluster, 3, "controller.quorum.bootstrap.servers")
    listed = ",".join(f"{node.node}@{HOST}:{node.port}:JEXY6aqzQY-32P5TStzaFg" for node in controllers)
    options = ({4: ["--standalone"]} if way == "standalone"
               else {node.node: ["--initial-controllers", listed] for node in controllers})
    for node in cluster.brokers.values():
        properties.write(node.config, node.settings)
        words = ["format", "-t", "the-id", "-c", str(node.config)]
        assert garam_tools.run_words(
            "kafka-storage", words + options.get(node.node, ["--no-initial-controllers"])).code == 0
        node.start()
    assert_one_cluster(cluster, [1], "first")
    eventually(lambda: any(re.search(r"metadata voters:( [234]){3}\n", node.log_text())
                           for node in controllers))


def test_brokers_that_have_run_alone_do_not_serve_as_one_cluster(make_cluster):
    cluster = make_cluster(2, {"garam.cluster.id": "the-same"})
    for broker in cluster.brokers.values():
        broker.start(**{"controller.quorum.voters": ""})
        cluster.wait_ready([broker.node])
        broker.kill()
    cluster[1].start()
    cluster.wait_ready([1])
    assert "this broker runs alone" in health(cluster[1]).out
    cluster[2].start()
    assert cluster[2].process.wait(60) == 1
    assert "this node has run alone" in cluster[2].log_text().splitlines()[-1]
    cluster[2].wipe()
    cluster[2].start()
    assert_one_cluster(cluster, [1, 2], "joined")
    assert health(cluster[1], "--wait", "30").code == 0
