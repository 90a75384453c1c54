"""Runs Garam's commands, and writes them to the transcript."""
import os
import pathlib
import select
import subprocess
import time
import typing
from collections.abc import Callable

from operations.events import History
from support.cluster import PATIENCE
from tools.cluster import pidfd

API_TIMEOUT_MS = 4000  # Many commands run while brokers are down, and would wait for 20 s or more.
ROUND_SECONDS = 0.3


class Ended(typing.NamedTuple):
    code: int | None  # None if the command was interrupted.
    out: str
    err: str

    @property
    def ok(self) -> bool:
        return self.code == 0

    @property
    def text(self) -> str:
        return " ".join((self.out + self.err).split())


class GaveUp(Exception):
    """The sequence cannot continue. The argument is the reason."""


class Commands:
    def __init__(self, programs: pathlib.Path, directory: pathlib.Path, history: History) -> None:
        self.programs, self.directory, self.history = programs, directory, history
        self.config = "client.properties"
        timeout = int(API_TIMEOUT_MS * PATIENCE)
        (directory / self.config).write_text(f"default.api.timeout.ms={timeout}\nrequest.timeout.ms={timeout}\n")

    def run(self, brokers: str, line: str, seconds: float = 30, meanwhile: Callable[[], object] = lambda: None,
            patient: bool = False) -> Ended:
        """Kills the command after `seconds`. A `patient` command has its default timeouts."""
        if not brokers:
            return Ended(1, "", "no broker responds")
        program, *words = line.split()
        words += ["--brokers" if program == "garam" else "--bootstrap-server", brokers]
        self.history.tell(f"$ {program} {' '.join(words)}")
        words += [] if patient else ["--command-config", self.config]
        out, err = self.directory / "command.out", self.directory / "command.err"
        with out.open("w") as stdout, err.open("w") as stderr:
            process = subprocess.Popen(["setpriv", "--pdeathsig", "KILL", self.programs / program, *words],
                                       cwd=self.directory, stdin=subprocess.DEVNULL, stdout=stdout, stderr=stderr)
        ended = Ended(self._wait(process, seconds, meanwhile), out.read_text(), err.read_text())
        self.history.tell(f"{'interrupted' if ended.code is None else f'exit {ended.code}'}: {ended.out}{ended.err}")
        if ended.code is not None and ended.code not in (0, 1):
            raise GaveUp(f"`{line}` ended with code {ended.code}: {ended.text}")
        return ended

    def require(self, brokers: str, line: str) -> None:
        if not (ended := self.run(brokers, line, seconds=60, patient=True)).ok:
            raise GaveUp(f"`{line}` failed: {ended.text}")

    @staticmethod
    def _wait(process: subprocess.Popen[bytes], seconds: float, meanwhile: Callable[[], object]) -> int | None:
        deadline, pause = time.monotonic() + seconds * PATIENCE, ROUND_SECONDS
        exited = pidfd.of_process(process.pid)
        try:
            while not select.select([exited], [], [], pause)[0] and time.monotonic() < deadline:
                meanwhile()
                pause = min(1.3 * pause, 2.0)
            return process.poll()
        finally:
            os.close(exited)
            process.kill()
            process.wait()
