"""Where brokers listen, and restarts at other addresses: the configuration overrides the stored addresses."""
import confluent_kafka
import pytest
from confluent_kafka.admin import AdminClient

from support import kcat
from support.cluster import PATIENCE, eventually
from support.processes import listening_sockets
from tools.cluster.ports import HOST, free_ports


def addresses_listened_on(broker):
    return {address for address, _ in listening_sockets(broker.process)}


def group_of(cluster):
    return confluent_kafka.Consumer({"bootstrap.servers": cluster.bootstrap(), "group.id": "readers"})


def succeeds(call):
    """Whether the client's call succeeds. It raises until a coordinator or broker is available."""
    try:
        return call() or True
    except confluent_kafka.KafkaException:
        return False


def commit(cluster, topic, offset):
    consumer = group_of(cluster)
    partition = confluent_kafka.TopicPartition(topic, 0, offset)
    eventually(lambda: succeeds(lambda: consumer.commit(offsets=[partition], asynchronous=False)), what="a commit")
    consumer.close()


def committed(cluster, topic):
    consumer = group_of(cluster)
    [partition] = consumer.committed([confluent_kafka.TopicPartition(topic, 0)], timeout=20 * PATIENCE)
    consumer.close()
    return partition.offset


def rotated(ports):
    """Gives each broker the former ports of the next one, so that another broker responds at every address."""
    half = len(ports) // 2
    return ports[1:half] + ports[:1] + ports[half + 1:] + ports[half:half + 1]


@pytest.mark.parametrize("where", [lambda ports: free_ports(len(ports)), rotated], ids=["free", "rotated"])
def test_three_brokers_restart_on_other_ports_and_keep_their_data(three, where):
    three.create_topic("kept", 1, 3)
    kcat.produce(three.bootstrap(), "kept", b"one\ntwo\n", "-X", "acks=all")
    commit(three, "kept", 1)
    for broker in three.brokers.values():
        assert broker.terminate() == 0
    three.move(where(three.ports))
    three.start()
    three.wait_whole("kept", 1)
    shown = {node: port for node, (_, port) in three.metadata().brokers.items()}
    assert shown == {node: broker.port for node, broker in three.brokers.items()}
    assert kcat.consume(three.bootstrap(), "kept", "%s\n") == ["one", "two"]
    assert committed(three, "kept") == 1
    kcat.produce(three.bootstrap(), "kept", b"three\n", "-X", "acks=all")


def test_one_broker_moves_while_the_others_keep_running(three):
    three.create_topic("kept", 1, 3)
    assert three[2].terminate() == 0
    ports = list(three.ports)
    ports[1], ports[4] = free_ports(2)
    three.move(ports)
    three[2].start()
    three.wait_ready()
    three.wait_whole("kept", 1)


def test_another_cluster_may_take_over_the_old_addresses(make_cluster):
    moved, other = make_cluster(3).start(), make_cluster(3)
    for broker in moved.brokers.values():
        assert broker.terminate() == 0
    other.move(moved.ports)
    other.start()
    moved.move(free_ports(6))
    first, *rest = moved.brokers.values()
    first.start()

    def has_met_the_other_cluster():
        assert first.is_running(), "the other cluster made the broker exit"
        return all(f"node {broker.node} is no longer at" in first.log_text() for broker in rest)

    eventually(has_met_the_other_cluster)
    for broker in rest:
        broker.start()
    moved.wait_ready()


def test_brokers_listen_only_on_the_configured_address(healthy):
    for broker in healthy.running():
        assert addresses_listened_on(broker) == {HOST}


def test_a_cluster_forms_where_there_is_only_ipv6(make_cluster):
    cluster = make_cluster(3)
    for broker in cluster.brokers.values():
        for key in ("listeners", "advertised.listeners", "controller.quorum.voters"):
            broker.settings[key] = broker.settings[key].replace(HOST, "[::1]")
        broker.start()
    servers = cluster.bootstrap().replace(HOST, "[::1]")
    admin = AdminClient({"bootstrap.servers": servers, "log_level": 0})
    eventually(lambda: succeeds(lambda: admin.list_topics(timeout=1)), what="a broker that responds")
    eventually(lambda: len(admin.list_topics(timeout=10).brokers) == 3, what="three brokers")
    kcat.produce(servers, "t", b"one\n", "-X", "acks=all")
    assert kcat.consume(servers, "t", "%s\n") == ["one"]
    for broker in cluster.running():
        assert addresses_listened_on(broker) == {"::1"}
