"""Commands whose standard output cannot be written."""
import os
import subprocess

import pytest

from support import garam_tools
from support.cluster import PATIENCE

RECORDS = 50_000  # Several times the commands' output buffer, and that of a pipe.
CONSOLE = "kafka-console-consumer --bootstrap-server $GARAM_BROKERS --topic numbers --from-beginning"


@pytest.fixture(scope="module")
def broker_settings():
    return {"group.initial.rebalance.delay.ms": "0"}


@pytest.fixture(scope="module")
def shell(shared):
    def run(line, stdout=subprocess.PIPE):
        return subprocess.run(["bash", "-c", f'garam() {{ {garam_tools.program()} "$@"; }}; {line}'], stdout=stdout,
                              stderr=subprocess.PIPE, text=True, check=False, timeout=20 * PATIENCE,
                              env={**os.environ, "GARAM_BROKERS": shared.bootstrap()})

    shared.create_topic("numbers", 3)
    assert run(f"seq {RECORDS} | garam produce numbers && garam consume numbers -g lagging --count 1").returncode == 0
    return run


def has_failed(ended):
    return ended.returncode == 1 and "the output is incomplete" in ended.stderr


@pytest.mark.parametrize("command", ["consume numbers -e", "topic list", "group lag lagging --watch",
                                     "kafka-topics --list --bootstrap-server $GARAM_BROKERS"])
def test_a_full_disk_is_a_failure_and_a_closed_stream_is_not(shell, command):
    assert has_failed(shell(f"garam {command} > /dev/full"))
    assert shell(f"garam {command} >&-").returncode == 0


def test_a_full_pipe_that_does_not_block_is_a_failure(shell):
    reader, writer = os.pipe()
    with open(reader), open(writer, "w"):
        os.set_blocking(writer, False)
        assert has_failed(shell("garam consume numbers -e", stdout=writer))


@pytest.mark.parametrize(("group", "command"), [("own", "consume numbers -e"), ("console", CONSOLE)])
def test_a_group_skips_no_record_after_a_failed_write(shell, tmp_path, group, command):
    file = tmp_path / "records"
    assert has_failed(shell(f"trap '' XFSZ; ulimit -f 100; garam {command} --group {group} > {file}"))
    written = file.read_text().split("\n")[:-1]  # The last line is cut short.
    resumed = shell(f"garam consume numbers -e --group {group}").stdout.split()
    assert len(resumed) < RECORDS
    assert {*map(int, written + resumed)} == {*range(1, RECORDS + 1)}
