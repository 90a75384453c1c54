"""Commands with input as users write it."""
import subprocess

import pytest

from support import garam_tools, secure
from support.cluster import PATIENCE, eventually


@pytest.mark.parametrize("line", [
    "kafka-acls {} --list", "kafka-cluster cluster-id {}", "kafka-configs {} --describe --broker 1",
    "kafka-features {} describe", "kafka-metadata-quorum {} describe --status", "kafka-reassign-partitions {} --list"])
def test_bootstrap_controller_fails_at_once(line):
    words = line.format("--bootstrap-controller 127.0.0.1:1").split()
    ended = subprocess.run([garam_tools.program(), *words], capture_output=True, text=True, timeout=20, check=False)
    assert ended.returncode == 1 and "Use --bootstrap-server" in ended.stdout + ended.stderr


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_standard_input_from_a_windows_editor(make_cluster, encoding):
    cluster = make_cluster(1)
    security = secure.configure(cluster)
    cluster.start()
    cluster.create_topic("prices", 1)

    def garam(*words, text=""):
        login = "--brokers", cluster.bootstrap(), "--command-config", security.properties_file(secure.ADMIN)
        return subprocess.check_output([garam_tools.program(), *words, *login], input=text.encode(encoding),
                                       timeout=60 * PATIENCE)

    garam("produce", "prices", "--from-json", text='{"value": {"price": 19.99}}\r\n{"value": 25000000000000000001}')
    assert garam("consume", "prices", "--end") == b'{"price":19.99}\n25000000000000000001\n'
    garam("user", "create", "dana", text="two words\r\n")
    eventually(lambda: security.can_log_in("dana", "two words", "SCRAM-SHA-256"))
