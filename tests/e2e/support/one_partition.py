"""Writes, reads and recovers the topic "orders" through one broker."""
from support import garam_tools, kcat
from support.cluster import eventually
from support.layouts import health
from tools.cluster.ports import HOST


def address(broker):
    return f"{HOST}:{broker.port}"


def write(broker, value):
    kcat.produce(address(broker), "orders", f"{value}\n".encode(), "-X", "acks=all")


def read(broker):
    return kcat.consume(address(broker), "orders", "%s\n")


def recover(broker, *options):
    words = ["recover", *options, "--yes", "--brokers", address(broker)]
    eventually(lambda: garam_tools.run_words("cluster", words).code == 0, 30, "a recovery", pause=0.2)


def assert_whole(broker):
    assert health(broker, "--wait", "60").code == 0
    write(broker, "after")
    assert read(broker) == ["before", "after"]
