"""A DNS lookup of a dead broker's name that never completes delays neither the live brokers nor a shutdown."""
import os
import pathlib
import subprocess
import sys

import pytest

import garam_tools
import silent_dns
from cluster import eventually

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
    command = ["setpriv", "--pdeathsig", "KILL", "unshare", "--net", "--mount",
               *([] if AS_ROOT else ["--map-root-user"]),
               "sh", "-c", 'ip link set lo up && mount --bind "$0" /etc/resolv.conf && exec "$@"', resolver,
               sys.executable, pathlib.Path(silent_dns.__file__), hosts]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as server:
        assert server.stdout.readline() == "ready\n"
        yield ["nsenter", "--target", str(server.pid), "--net", "--mount",
               *([] if AS_ROOT else ["--user", "--preserve-credentials"])]
        server.kill()


def test_a_returning_broker_replicates_while_a_dead_ones_name_is_looked_up(make_cluster, hosts, enter):
    voters = ",".join(f"{node}@kafka{node}:9093" for node in (1, 2, 3))
    cluster = make_cluster(3, {"controller.quorum.voters": voters})

    def start(node):
        (hosts / f"kafka{node}").write_text(f"127.0.1.{node}")
        cluster[node].enter = enter
        cluster[node].start(**{"garam.control.listener": f"127.0.1.{node}:9093"})

    def garam(*words):
        command = [*enter, garam_tools.program(), *words, "--brokers", f"127.0.0.1:{cluster[1].port}"]
        subprocess.run(command, check=True, timeout=60, stdout=subprocess.DEVNULL)

    for node in (1, 2, 3):
        start(node)
    garam("health", "--wait", "50")
    garam("topic", "create", "orders")
    garam("health", "--wait", "50")
    for node in (2, 3):
        (hosts / f"kafka{node}").unlink()
        cluster[node].kill()
    eventually(lambda: "no leader, with 1 of 3 replicas reachable" in cluster[1].log_text())
    start(3)
    garam("produce", "orders", "pear")
    assert cluster[1].terminate() == 0
    assert "continuing the shutdown" not in cluster[1].log_text()
