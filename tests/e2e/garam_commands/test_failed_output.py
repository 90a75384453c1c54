"""Commands whose standard output cannot be written."""
import os
import pty
import subprocess

import pytest

from support import garam_tools
from support.cluster import PATIENCE, eventually

RECORDS = 50_000  # Several times the commands' output buffer, and that of a pipe.
CONSOLE = "kafka-console-consumer --bootstrap-server $GARAM_BROKERS --topic numbers --from-beginning"
AS_LONG = "--value-deserializer=org.apache.kafka.common.serialization.LongDeserializer"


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


@pytest.mark.parametrize("make_output", [os.pipe, pty.openpty])
@pytest.mark.parametrize("command", ["consume numbers -e", CONSOLE])
def test_a_full_pipe_or_terminal_that_does_not_block_is_a_failure(shell, make_output, command):
    reader, writer = make_output()
    with open(reader), open(writer, "w"):
        os.set_blocking(writer, False)
        assert has_failed(shell(f"garam {command}", stdout=writer))


def test_a_reader_that_stalls_beyond_the_poll_interval_gets_no_record_twice(shell, shared):
    def state():
        return shell("garam kafka-consumer-groups --bootstrap-server $GARAM_BROKERS --describe --state "
                     "--group stalled").stdout

    settings = ("max.poll.interval.ms=6000", "session.timeout.ms=6000", "auto.commit.interval.ms=100")
    command = [garam_tools.program(), *CONSOLE.replace("$GARAM_BROKERS", shared.bootstrap()).split(),
               "--group=stalled", f"--max-messages={RECORDS}", *(f"--command-property={each}" for each in settings)]
    with subprocess.Popen(command, stdout=subprocess.PIPE, bufsize=0) as consumer:
        try:
            first = consumer.stdout.read(1)
            eventually(lambda: "Empty" in state(), what="the blocked consumer leaves its group", pause=0.2)
            rest, _ = consumer.communicate(timeout=30 * PATIENCE)
        finally:
            consumer.kill()
    assert sorted(map(int, (first + rest).split())) == [*range(1, RECORDS + 1)]


@pytest.mark.parametrize(("group", "command"), [("own", "consume numbers -e"), ("console", CONSOLE)])
def test_a_group_skips_no_record_after_a_failed_write(shell, tmp_path, group, command):
    file = tmp_path / "records"
    assert has_failed(shell(f"trap '' XFSZ; ulimit -f 100; garam {command} --group {group} > {file}"))
    written = file.read_text().split("\n")[:-1]  # The last line is cut short.
    resumed = shell(f"garam consume numbers -e --group {group}").stdout.split()
    assert len(resumed) < RECORDS
    assert {*map(int, written + resumed)} == {*range(1, RECORDS + 1)}


def test_a_stalled_standard_error_does_not_hold_back_the_commits_of_a_file(shell, shared, tmp_path):
    def committed():
        lines = shell("garam kafka-consumer-groups --bootstrap-server $GARAM_BROKERS --describe --group noisy").stdout
        return any(row[:2] == ["noisy", "malformed"] and row[3] not in ("-", "0")
                   for row in map(str.split, lines.splitlines()))

    shared.create_topic("malformed", 1)
    assert shell(f"seq {RECORDS} | garam produce malformed").returncode == 0
    command = [garam_tools.program(), "kafka-console-consumer", f"--bootstrap-server={shared.bootstrap()}",
               "--topic=malformed", "--group=noisy", "--from-beginning", "--skip-message-on-error", AS_LONG,
               "--command-property=auto.commit.interval.ms=100"]
    with open(tmp_path / "records", "w") as file, \
            subprocess.Popen(command, stdout=file, stderr=subprocess.PIPE) as consumer:
        try:
            eventually(committed, pause=0.2)
        finally:
            consumer.kill()


def test_skipped_records_do_not_hide_a_failed_write(shell, shared):
    shared.create_topic("mixed", 1)
    assert shell("printf '%s\\n' 12345678 bad 12345678 bad | garam produce mixed").returncode == 0
    ended = shell(f"garam {CONSOLE.replace('numbers', 'mixed')} --skip-message-on-error {AS_LONG} > /dev/full")
    assert has_failed(ended) and ended.stderr.count("skipping this message") <= 1
