"""Configures a cluster with ZooKeeper or with dedicated controllers."""
from support import garam_tools
from tools.cluster.ports import HOST


def with_zookeeper(cluster, address):
    for broker in cluster.brokers.values():
        del broker.settings["controller.quorum.voters"]
        broker.settings.update({"broker.id": broker.settings.pop("node.id"), "zookeeper.connect": address})
    return cluster


def with_controllers(cluster, count, key):
    """Turns the last `count` nodes into dedicated controllers, which `key` lists. Returns them."""
    controllers = list(cluster.brokers.values())[-count:]
    with_id = key == "controller.quorum.voters"
    listed = ",".join(f"{node.node}@" * with_id + f"{HOST}:{node.port}" for node in controllers)
    for node in cluster.brokers.values():
        del node.settings["controller.quorum.voters"]
        node.settings.update({key: listed, "controller.listener.names": "CONTROLLER", "process.roles": "broker"})
    for node in controllers:
        del node.settings["advertised.listeners"]
        node.settings.update({"process.roles": "controller", "listeners": f"CONTROLLER://{HOST}:{node.port}"})
    return controllers


def health(broker, *options):
    return garam_tools.run_words("health", ["--brokers", f"{HOST}:{broker.port}", *options])
