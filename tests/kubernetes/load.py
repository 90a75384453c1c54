"""The clients of the nemesis, whose history the checker of `garam experiment` compares with the final logs."""
import contextlib
import os
import pathlib
import re
import subprocess
import time
import typing

import clients
import report
from namespace import run, wait

TOPIC = "load"
PARTITIONS = 3
# This producer of tests/nemesis/clients.cc pauses for a second after each burst. The others write every 200 ms.
BURST_CLIENT = "3"
DECLARED_TOPIC = {"name": TOPIC, "partitions": PARTITIONS, "replicas": 3}


def stalls(history: pathlib.Path) -> list[tuple[int, int]]:
    """The start and end, in ns, of each time from a producer's attempt until its partition acknowledged a write."""
    found, waiting = [], {}
    for line in history.read_text().splitlines():
        if line.startswith("write"):
            _, partition, client, _, _, start, end, error, *_ = line.split()
            if client == BURST_CLIENT:
                continue
            waiting.setdefault((partition, client), int(start))
            if error == "0":
                found.append((waiting.pop((partition, client)), int(end)))
    return found


class Load(clients.Clients):
    """Writes and reads TOPIC until finish(). `prefix` wraps the command.

    Give it the settings of admin. Its clients reconnect after as little as 100 ms, and brokers that hash a SCRAM
    user's password each time would not keep up on a busy machine.
    """

    def __init__(self, directory: pathlib.Path, bootstrap: str, settings: str = os.devnull,
                 prefix: typing.Sequence[str] = ()) -> None:
        self.history = directory / "history"
        self.steps: list[tuple[str, int, int]] = []
        self.process = subprocess.Popen(
            [*prefix, clients.PROGRAM, "run", self.history, bootstrap, settings, "-1", "1", TOPIC],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.await_writes()

    def await_writes(self) -> None:
        now = time.monotonic_ns()
        wait(lambda: not self.ask("silent", now), "every partition acknowledges a write")

    @contextlib.contextmanager
    def step(self, name: str) -> typing.Iterator[None]:
        """finish() reports the longest write stall that began during the step."""
        start = time.monotonic_ns()
        self.ask("fault", name)
        yield
        self.await_writes()
        self.steps.append((name, start, time.monotonic_ns()))

    def finish(self) -> None:
        """Asserts that no record was lost, duplicated or moved. The brokers 0 to 2 must lead all partitions."""
        unread = {f"{TOPIC}-{partition}" for partition in range(PARTITIONS)}

        def has_read_all() -> bool:
            for broker in range(3):
                unread.difference_update(self.ask("read", broker).split())
            return not unread

        try:
            self.ask("stop")
            wait(has_read_all, "the final logs are read")
        finally:
            self.close()
        all_stalls = stalls(self.history)
        for name, first, last in self.steps:
            longest = max(end - start for start, end in all_stalls if first <= start <= last)
            report.add(longest / 1e9, f"longest write stall: {name}")
        counts, violations = run(clients.PROGRAM, "check", self.history, check=False).stdout.split("violations:")
        # How long pods take to return depends on the machine.
        assert [line for line in violations.splitlines()[1:] if "write stall" not in line] == []
        assert re.search(r"[1-9]\d* records acknowledged", counts)
