"""`./dev cluster`: start, look, kill, start again, stop."""
import json
import os
import pathlib
import re
import shlex
import signal
import socket
import ssl
import subprocess
import urllib.error
import urllib.request

import pytest
from confluent_kafka.admin import AdminClient, NewTopic

from support import kcat
from support.cluster import PATIENCE, eventually
from support.paths import ROOT
from tools.cluster import wire
from tools.cluster.ports import HOST, is_free, own_block

CONTROL = 10000


def free_port(count=4):
    """From the start of the block, which then also holds the HTTP ports, 552 above."""
    for port in own_block().ports[:400:count]:
        if all(is_free(port + i) and is_free(port + CONTROL + i) for i in range(count)):
            return port
    raise AssertionError("no free ports")


def is_gone(pid):
    """True if the process has ended; init may not have taken notice of it yet."""
    try:
        return pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(") ", 1)[1][0] == "Z"
    except OSError:
        return True


class Dev:
    def __init__(self, data):
        self.data = data
        self.port = free_port()

    def command(self, *arguments):
        return [ROOT / "dev", "cluster", "--data", self.data, *map(str, arguments)]

    def run(self, *arguments):
        return subprocess.run(self.command(*arguments), stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, timeout=60 * PATIENCE, check=False)

    def ok(self, *arguments):
        result = self.run(*arguments)
        assert result.returncode == 0, result.stderr
        return result.stdout

    def refused(self, *arguments):
        result = self.run(*arguments)
        assert result.returncode != 0
        lines = result.stderr.strip().splitlines()
        assert len(lines) == 1, lines
        return lines[0]

    def pid(self, node):
        return int((self.data / f"broker-{node}.pid").read_text())

    def brokers(self, node=1):
        with wire.Connection(self.port + node - 1) as connection:
            return set(connection.metadata().brokers)


@pytest.fixture
def dev(tmp_path):
    made = Dev(tmp_path / "data")
    yield made
    made.run("--stop")


def test_a_detached_cluster_is_ready_and_survives_kill_and_start(dev):
    out = dev.ok("--port", dev.port, "--detach", "--set", "num.partitions=2")
    bootstrap = ",".join(f"{HOST}:{dev.port + i}" for i in range(3))
    assert f"bootstrap servers: {bootstrap}" in out
    pages = re.findall(r"http://[\w.:]+/metrics[\w/]*", out)
    assert len(pages) == 4
    for page in pages:
        with urllib.request.urlopen(page, timeout=10 * PATIENCE) as answer:
            assert b"# TYPE " in answer.read()
    assert dev.brokers() == {1, 2, 3}
    kcat.produce(bootstrap, "t", b"one\n")
    os.kill(dev.pid(2), signal.SIGKILL)
    eventually(lambda: dev.brokers() == {1, 3}, what="broker 2 leaves the list")
    dev.ok("--start", 2)
    eventually(lambda: dev.brokers() == {1, 2, 3}, what="broker 2 is back")
    assert kcat.consume(bootstrap, "t", "%s\n") == ["one"]
    assert "is already running" in dev.refused("--start", 2)
    assert "are already running" in dev.refused("--detach")
    pids = [dev.pid(node) for node in (1, 2, 3)]
    assert "stopped 3 brokers" in dev.ok("--stop")
    assert all(is_gone(pid) for pid in pids)
    assert list(dev.data.glob("*.pid")) == []
    assert "--brokers 3" in dev.refused("--detach", "--brokers", 5)
    dev.ok("--detach")
    assert kcat.consume(bootstrap, "t", "%s\n") == ["one"]
    dev.ok("--stop")
    # By one: where the brokers remember each other, somebody else is now.
    moved = f"{HOST}:{dev.port + 1}"
    assert moved in dev.ok("--detach", "--port", dev.port + 1)
    assert kcat.consume(moved, "t", "%s\n") == ["one"]


def test_a_secured_cluster_prints_working_settings_and_stays_secured(dev):
    out = dev.ok("--port", dev.port, "--secure", "--detach")
    assert "spring.kafka.security.protocol=SASL_SSL" in out
    (command,) = re.findall(r"^kcat -L (.*)$", out.replace("\\\n", ""), re.MULTILINE)
    login = shlex.split(command)
    kcat.run("-P", *login, "-t", "t", stdin=b"one\n")
    with pytest.raises(wire.ConnectionLost):
        dev.brokers()
    assert (dev.data / "broker-1.properties").stat().st_mode & 0o077 == 0
    context = ssl.create_default_context(cafile=dev.data / "security" / "ca.pem")
    with pytest.raises(urllib.error.HTTPError, match="401"):
        urllib.request.urlopen(re.findall(r"https://[\w./:]+", out)[0], timeout=10 * PATIENCE, context=context)
    os.kill(dev.pid(2), signal.SIGKILL)
    eventually(lambda: is_gone(dev.pid(2)), what="broker 2 has ended")
    dev.ok("--start", 2)
    dev.ok("--stop")
    dev.ok("--detach")
    assert kcat.run("-C", *login, "-t", "t", "-o", "beginning", "-e", "-q") == b"one\n"


@pytest.mark.parametrize("store", ["objects", "own"])
def test_a_tiered_cluster_uploads_to_its_directory_and_stays_tiered(dev, store):
    options = ["--set", f"rsm.config.dir={dev.data / store}"] if store == "own" else []
    dev.ok("--port", dev.port, "--brokers", 1, "--tiered", *options, "--detach")
    dev.ok("--stop")
    dev.ok("--detach", "--set", "garam.remote.roll.ms=1", "--set", "log.retention.check.interval.ms=100")
    admin = AdminClient({"bootstrap.servers": f"{HOST}:{dev.port}"})
    admin.create_topics([NewTopic("t", 1, config={"remote.storage.enable": "true"})])["t"].result()
    kcat.run("-P", "-b", f"{HOST}:{dev.port}", "-t", "t", stdin=b"a tiered record\n")
    eventually(lambda: any(b"a tiered record" in path.read_bytes() for path in dev.data.glob(f"{store}/*/*/*/*")),
               what="the record is in an object")


def as_from_a_terminal():
    """What a script starts in the background ignores Ctrl-C, and whatever that starts as well."""
    signal.signal(signal.SIGINT, signal.SIG_DFL)


def test_ctrl_c_stops_a_cluster_in_the_foreground(dev):
    process = subprocess.Popen(dev.command("--port", dev.port, "--brokers", 1), text=True,
                               stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                               preexec_fn=as_from_a_terminal)
    try:
        awaited = {"brokers ready", "broker-1  | "}  # Two threads print them, in either order.
        while awaited:
            line = process.stdout.readline()
            assert line, awaited
            awaited = {text for text in awaited if text not in line}
        pid = dev.pid(1)
        process.send_signal(signal.SIGINT)
        assert process.wait(30) == 0
        assert is_gone(pid)
    finally:
        process.kill()


def test_a_stale_pid_file_harms_no_stranger(dev):
    stranger = subprocess.Popen(["sleep", "600"])
    try:
        dev.ok("--port", dev.port, "--brokers", 1, "--detach")
        dev.ok("--stop")
        (dev.data / "broker-1.pid").write_text(f"{stranger.pid}\n")
        assert "no broker" in dev.ok("--stop")
        assert stranger.poll() is None
    finally:
        stranger.kill()
        stranger.wait()


def test_what_it_cannot_do_it_says_in_one_line(dev):
    with socket.create_server((HOST, dev.port + 1)):
        assert str(dev.port + 1) in dev.refused("--port", dev.port, "--detach")
    with socket.create_server((HOST, dev.port + CONTROL)):
        assert str(dev.port + CONTROL) in dev.refused("--port", dev.port, "--detach")
    assert "--brokers" in dev.refused("--brokers", 8)
    assert "key=value" in dev.refused("--set", "nothing")
    assert "no cluster" in dev.refused("--stop")


def test_the_console_is_at_the_printed_address(dev):
    address = re.search(r"^console: (\S+)$", dev.ok("--port", dev.port, "--detach"), re.MULTILINE)[1]
    with urllib.request.urlopen(f"{address}brokers.json", timeout=10 * PATIENCE) as response:
        assert json.load(response)["urls"] == [f"http://{HOST}:{dev.port + 552 + i}" for i in range(3)]
    dev.ok("--stop")
    assert "console: " not in dev.ok("--port", dev.port, "--detach", "--set", "garam.console.mode=off")


def test_metrics_move_out_of_the_way(dev):
    with socket.create_server((HOST, dev.port + 552)):
        assert f":{dev.port + 553}/metrics;" in dev.ok("--port", dev.port, "--brokers", 1, "--detach")
