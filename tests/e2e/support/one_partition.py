"""Writes and reads the topic "orders" through one broker."""
from support import kcat
from support.layouts import health
from tools.cluster.ports import HOST


def address(broker):
    return f"{HOST}:{broker.port}"


def write(broker, value):
    kcat.produce(address(broker), "orders", f"{value}\n".encode(), "-X", "acks=all")


def read(broker):
    return kcat.consume(address(broker), "orders", "%s\n")


def assert_whole(broker):
    assert health(broker, "--wait", "60").code == 0
    write(broker, "after")
    assert read(broker) == ["before", "after"]
