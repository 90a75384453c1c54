"""A broker starts with every key and boundary value of the releases (tests/released_settings/)."""
import pathlib
import urllib.request

import pytest

from support.cluster import Broker, eventually
from support.paths import ROOT
from tools.cluster.ports import HOST, free_ports

TABLES = sorted((ROOT / "tests" / "released_settings").glob("*.txt"))
ANY_VALUE = ["0", "9223372036854775807", "-1", "1", "a.B"]
# The test sets the addresses and directories itself.
OWN = {"listeners", "advertised.listeners", "listener.security.protocol.map", "controller.listener.names",
       "controller.quorum.voters", "controller.quorum.bootstrap.servers", "garam.control.listener",
       "garam.http.listener", "garam.stream.port", "log.dirs", "log.dir", "zookeeper.connect"}


def columns(table: pathlib.Path) -> list[dict[str, str]]:
    rows = [line.lstrip("&").split() for line in table.read_text().splitlines() if line and line[0] != "#"]
    values = {key: given or ANY_VALUE for key, *given in rows if key not in OWN}
    return [{key: each[column] for key, each in values.items() if column < len(each)}
            for column in range(max(map(len, values.values())))]


def log_of_a_start(directory: pathlib.Path, settings: dict[str, str]) -> str:
    """Starts a single broker, waits until it is ready, stops it and returns its log."""
    port, http = free_ports(2)
    broker = Broker(directory, 1, port, {"listeners": f"PLAINTEXT://{HOST}:{port}", "log.dirs": directory / "data",
                                         "garam.http.listener": f"{HOST}:{http}", **settings})

    def is_ready() -> bool:
        if not broker.is_running():
            pytest.fail(f"the broker has ended: {broker.log_text()[-1000:]}")
        try:
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(
                    f"http://{HOST}:{http}/ready", timeout=5):
                return True
        except OSError:
            return False

    broker.start()
    try:
        eventually(is_ready, what="the broker is ready", pause=0.05)
        assert broker.terminate() == 0
    finally:
        broker.kill()
    return broker.log_text()


@pytest.mark.parametrize("settings", [pytest.param(settings, id=f"{table.stem}-{number}")
                                      for table in TABLES for number, settings in enumerate(columns(table))])
def test_a_broker_starts_with_the_settings_of_a_release(tmp_path: pathlib.Path, settings: dict[str, str]) -> None:
    log_of_a_start(tmp_path, settings)


def test_no_log_level_hides_that_a_setting_is_not_enforced(tmp_path: pathlib.Path) -> None:
    log = log_of_a_start(tmp_path, {"create.topic.policy.class.name": "a.B", "garam.log.level": "error"})
    assert "create.topic.policy.class.name: this setting is not enforced" in log
