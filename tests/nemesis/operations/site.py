"""The cluster of one sequence, with its clients and commands."""
import pathlib
import random
import signal
import subprocess
from collections.abc import Callable, Iterable

from operations import events
from operations.client import Client, Failed
from operations.commands import Commands, Ended, GaveUp
from operations.nodes import Nodes
from operations.sequence import Layout
from operations.workloads import Workloads
from support.cluster import PATIENCE, looks


def retried[Result](client: Client, what: str, attempt: Callable[[], Result]) -> Result:
    for _ in looks(20, 0.1):
        client.refresh()
        try:
            return attempt()
        except Failed as failure:
            reason = str(failure)
    raise GaveUp(f"cannot {what}: {reason}")


class Site:
    def __init__(self, seed: int, layout: Layout, directory: pathlib.Path, programs: pathlib.Path) -> None:
        self.directory = directory
        self.history = events.History(directory / "history")
        self.nodes = Nodes(layout, directory, programs)
        self.commands = Commands(programs, directory, self.history)
        self.client = Client(self.nodes, random.Random(seed))
        self.workloads = Workloads(self.client, self.history, seed, layout.transaction_version)
        self.started: set[int] = set()  # The nodes that should be running.

    def run(self, line: str, seconds: float = 30, patient: bool = False) -> Ended:
        """Runs a command while the applications are stopped."""
        self.client.refresh()
        return self.commands.run(self.client.bootstrap(), line, seconds, patient=patient)

    def run_under_load(self, line: str, seconds: float = 15) -> Ended:
        return self.commands.run(self.client.bootstrap(), line, seconds, self.workloads.round)

    def start(self, number: int) -> None:
        self.note_exits()
        if not self.nodes[number].is_running():
            self.nodes[number].start()
            self.started.add(number)

    def stop(self, number: int) -> None:
        if self.nodes[number].is_running():
            self.nodes[number].process.terminate()
            if not self.await_exit(number, 30):
                raise GaveUp(f"node {number} does not stop")

    def kill(self, numbers: Iterable[int]) -> None:
        self.note_exits()
        for number in numbers:
            self.started.discard(number)
            self.nodes[number].kill()

    def await_exit(self, number: int, seconds: float) -> bool:
        try:
            self.nodes[number].process.wait(seconds * PATIENCE)
        except subprocess.TimeoutExpired:
            return False
        self.note_exits()
        return True

    def note_exits(self) -> None:
        """A node may refuse to run, but must not crash."""
        for number in self.started.intersection(self.nodes.down()):
            self.started.remove(number)
            node = self.nodes[number]
            code = node.process.returncode
            if code not in (0, -signal.SIGTERM):
                self.history.tell(f"node {number} has exited with {code}: {node.last_line()}")
                if code < 0:
                    self.history.add(events.Crashed(number, f"signal {-code}: {node.last_line()}"))

    def health(self) -> list[Ended]:
        """Runs `garam health` on one broker for each distinct view of the cluster."""
        self.client.refresh()
        reports = {view: self.commands.run(self.nodes[node].address, "garam health")
                   for view, node in self.distinct_views().items()}
        self.client.refresh()  # A view that has changed meanwhile may not be the one that the command saw.
        self.history.add(events.Healthy(sorted((view[0], list(view[1])) for view, report in reports.items()
                                               if report.ok and view in self.distinct_views())))
        return list(reports.values())

    def distinct_views(self) -> dict[tuple[str, tuple[int, ...], bool], int]:
        """One broker for each cluster ID and broker list, with and without the topics."""
        return {(view.cluster, tuple(sorted(view.brokers)), node in self.client.members()): node
                for node, view in self.client.views.items()}
