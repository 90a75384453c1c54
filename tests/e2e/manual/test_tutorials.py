"""Follows all tutorials one after another, in one shell and on one cluster."""
import re
import sys

import confluent_kafka
import kafka
import pytest

from support.manual import source_shell, tour
from support.paths import ROOT
from support.shell import commands_of

PAGE = (ROOT / "docs/tutorial.md").read_text()
PROGRAMS = dict(re.findall(r"Save this as `(.*?)`.*?```python\n(.*?)```", PAGE, re.DOTALL))
RECORDS = "$(cat consumer-*.log | grep -c ^partition)"
FLOWS = f"$ before={RECORDS}\n~ test {RECORDS} -gt $((before + 2))"
# The steps that docs/tutorial.md gives in prose, by the beginning of the command that follows them.
PROSE = {
    "kafka-consumer-groups": "$ for n in 1 2 3; do python consumer.py &> consumer-$n.log & done\n…\n"
                             "$ python producer.py &> producer.log &\n…\n"
                             "~ grep -q \"'id': 4\" consumer-*.log",
    "garam dlq show": "~ grep -q 'sent a bad record' consumer-*.log",
    "./dev cluster --start 1": FLOWS,
    "./dev cluster --start 2": "~ test $(grep -c 'not confirmed' producer.log) -ge 3",
    "garam group reset": f"{FLOWS}\n$ jobs -r | wc -l\n4\n$ kill -INT $(jobs -p); wait\n…",
}
# The test's own Python has the client, and the following tutorials need the cluster.
REPLACED = {"python3 -m venv": f"alias python={sys.executable}", "./dev cluster --stop": "true", "rm -r .data": "true"}


def main_tutorial(directory):
    """Saves the page's programs, and returns its session. Every command must succeed, with any output."""
    for name, program in PROGRAMS.items():
        (directory / name).write_text(program)
    script = "".join(re.findall(r"```sh\n(.*?)```", PAGE, re.DOTALL)).replace("\\\n", "").replace("|\n", "|")
    assert all(f"\n{start}" in script for start in PROSE | REPLACED)
    session = []
    for line in re.findall(r"^[^#\n].*", script, re.MULTILINE):
        session += [steps for start, steps in PROSE.items() if line.startswith(start)]
        command = next((other for start, other in REPLACED.items() if line.startswith(start)), line)
        session.append(f"$ {command}\n…")
    return "\n".join(session)


def on_running_cluster(page):
    return tour(page).replace("./dev cluster --detach    # unless it is running", "true")


@pytest.mark.extended
def test_the_tutorials_work_in_a_row(tmp_path):
    with source_shell(tmp_path) as shell:
        for session in (tour("README.md"), main_tutorial(tmp_path), on_running_cluster("docs/share-groups.md"),
                        on_running_cluster("docs/recovery.md"), tour("docs/security.md")):
            shell.play(commands_of(session))


def test_the_tutorials_consumer_continues_after_a_connection_error(three, monkeypatch, capsys):
    """kafka-python raises the error only in some outages, so this test injects it."""
    three.create_topic("events", 1)
    producer = confluent_kafka.Producer({"bootstrap.servers": three.bootstrap()})
    producer.produce("events", b'"first"')
    assert producer.flush(30) == 0
    real_poll = kafka.KafkaConsumer.poll

    def fail(*_, **__):
        raise kafka.errors.KafkaConnectionError

    def poll(consumer, **options):
        return real_poll(consumer, **options | {"timeout_ms": 60_000})

    def press_ctrl_c(*_, **__):
        raise KeyboardInterrupt

    polls = iter([fail, poll, press_ctrl_c])
    monkeypatch.setattr(kafka.KafkaConsumer, "poll", lambda consumer, **options: next(polls)(consumer, **options))
    variables = {}
    exec(re.sub(r"servers = .*", f"servers = {three.bootstrap()!r}", PROGRAMS["consumer.py"]), variables)
    variables["producer"].close()
    assert capsys.readouterr().out == "a broker is unreachable, retrying\npartition 0: first\n"
