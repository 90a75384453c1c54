"""Measures how long processes take, without the time for which a busy machine keeps them from running."""
import contextlib
import pathlib
import time
from collections.abc import Iterable


class Stopwatch:
    """Counts elapsed time, less the time that the caller and the threads of the processes wait for a processor.

    Computing, sleeping and waiting for a timeout all count. Waits that overlap are each subtracted, so load can only
    lower the result. The kernel discards the statistics of a thread that exits: its wait since the last reading counts.
    """

    def __init__(self, pids: Iterable[int]) -> None:
        self._tasks = [pathlib.Path(f"/proc/{pid}/task") for pid in pids]
        self._waits_ns: dict[pathlib.Path, int] = {}
        self._start = self._now()

    def seconds(self) -> float:
        return self._now() - self._start

    def lap(self) -> float:
        """Returns the seconds, and starts again from zero."""
        seconds = self.seconds()
        self._start += seconds
        return seconds

    def _now(self) -> float:
        threads = [pathlib.Path("/proc/thread-self")]
        for tasks in self._tasks:
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                threads += tasks.iterdir()
        for thread in threads:
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                self._waits_ns[thread] = int((thread / "schedstat").read_text().split()[1])
        return time.monotonic() - sum(self._waits_ns.values()) / 1e9
