"""Runs the programs of clients/labs/, and collects their output."""
import re
import signal
import subprocess
import sys
import threading

from support.paths import CLIENTS

LABS = CLIENTS / "labs"
PYTHON = sys.executable  # A test can replace it.
WAIT = 90
EVENT = r"read partition=(\d+) offset=(\d+) event=(\d+)"
DEAD = r"dlq partition=(\d+) offset=(\d+)"


class Terminal:
    """A running program, and the lines that it has printed."""

    def __init__(self, cluster, program, *options):
        self.lines = []
        self.process = subprocess.Popen(
            [PYTHON, "-u", str(LABS / program), "--bootstrap",
             cluster.bootstrap().split(",")[0], *map(str, options)],
            stdout=subprocess.PIPE, text=True)
        self._reader = threading.Thread(target=self._take, daemon=True)
        self._reader.start()

    def _take(self):
        for line in self.process.stdout:
            self.lines.append(line.strip())

    def found(self, pattern):
        """Returns the numbers that the pattern captures in each matching line."""
        matches = [re.match(pattern, line) for line in list(self.lines)]
        return [tuple(map(int, match.groups())) for match in matches if match]

    def end(self, number=signal.SIGINT):
        if self.process.poll() is None:
            self.process.send_signal(number)
        self.process.wait(30)
        self._reader.join(30)

    def ended(self):
        assert self.process.wait(WAIT) == 0
        self._reader.join(30)
        return self
