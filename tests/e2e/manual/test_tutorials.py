"""Follows all tutorials one after another, in one shell and on one cluster."""
import re
import sys

import pytest

from support.manual import source_shell, tour
from support.paths import ROOT
from support.shell import commands_of

FLOWS = '$ before=$(cat consumer-*.log | wc -l)\n~ test "$(cat consumer-*.log | wc -l)" -gt $((before + 2))'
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
    page = (ROOT / "docs/tutorial.md").read_text()
    for name, program in re.findall(r"Save this as `(.*?)`.*?```python\n(.*?)```", page, re.DOTALL):
        (directory / name).write_text(program)
    script = "".join(re.findall(r"```sh\n(.*?)```", page, re.DOTALL)).replace("\\\n", "").replace("|\n", "|")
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
