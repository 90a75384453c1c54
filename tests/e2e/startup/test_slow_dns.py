"""Brokers that know each other by name, when DNS lookups are slow or never complete."""
import os
import pathlib
import subprocess
import sys

import pytest

from support import garam_tools, silent_dns
from support.cluster import eventually
from support.namespaces import unshare

AS_ROOT = os.geteuid() == 0


@pytest.fixture
def hosts(tmp_path):
    (tmp_path / "hosts").mkdir()
    return tmp_path / "hosts"


@pytest.fixture
def enter(tmp_path, hosts):
    """A command prefix that enters a network namespace whose only DNS server is silent_dns."""
    resolver = tmp_path / "resolv.conf"
    resolver.write_text(f"nameserver {silent_dns.ADDRESS}\noptions timeout:30 attempts:5\n")
    command = ["setpriv", "--pdeathsig", "KILL", *unshare("--net", "--mount"),
               "sh", "-c", 'ip link set lo up && mount --bind "$0" /etc/resolv.conf && exec "$@"', resolver,
               sys.executable, pathlib.Path(silent_dns.__file__), hosts]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as server:
        assert server.stdout.readline() == "ready\n"
        yield ["nsenter", "--target", str(server.pid), "--net", "--mount",
               *([] if AS_ROOT else ["--user", "--preserve-credentials"])]
        server.kill()


class NamedBrokers:
    """Three voters that know each other by name."""

    def __init__(self, make_cluster, hosts, enter):
        voters = ",".join(f"{node}@kafka{node}:9093" for node in (1, 2, 3))
        self.cluster = make_cluster(3, {"controller.quorum.voters": voters})
        self.hosts = hosts
        self.enter = enter
        for node in (1, 2, 3):
            self.start(node)
        self.garam("health", "--wait", "50")
        self.garam("topic", "create", "orders")
        self.garam("health", "--wait", "50")

    def start(self, node):
        (self.hosts / f"kafka{node}").write_text(f"127.0.1.{node}")
        self.cluster[node].enter = self.enter
        self.cluster[node].start(**{"garam.control.listener": f"127.0.1.{node}:9093"})

    def garam(self, *words):
        command = [*self.enter, garam_tools.program(), *words, "--brokers", f"127.0.0.1:{self.cluster[1].port}"]
        subprocess.run(command, check=True, timeout=60, stdout=subprocess.DEVNULL)


def test_a_returning_broker_replicates_while_a_dead_ones_name_is_looked_up(make_cluster, hosts, enter):
    brokers = NamedBrokers(make_cluster, hosts, enter)
    cluster = brokers.cluster
    for node in (2, 3):
        (hosts / f"kafka{node}").unlink()
        cluster[node].kill()
    eventually(lambda: "no leader, with 1 of 3 replicas reachable" in cluster[1].log_text())
    brokers.start(3)
    brokers.garam("produce", "orders", "pear")
    assert cluster[1].terminate() == 0
    assert "continuing the shutdown" not in cluster[1].log_text()


def test_brokers_replicate_although_each_lookup_takes_longer_than_a_handshake_may(make_cluster, hosts, enter):
    brokers = NamedBrokers(make_cluster, hosts, enter)
    for node in (1, 2, 3):
        brokers.cluster[node].kill()
    (hosts / ".delay").write_text("0.3")
    for node in (1, 2, 3):
        brokers.start(node)
    brokers.garam("health", "--wait", "30")
    brokers.garam("produce", "orders", "pear")
