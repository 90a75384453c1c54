"""Backup, restore and migration. Each copy goes to a new single broker, which is read and then removed."""
import contextlib
import itertools
from collections.abc import Iterator

from operations import events
from operations.client import Client
from operations.commands import GaveUp
from operations.nodes import Node
from operations.site import Site, retried
from support.cluster import looks

DESTINATION = 20
SLOW_RATE = "3K"


class Copies:
    def __init__(self, site: Site) -> None:
        self.site = site
        self.node = Node(site.directory, DESTINATION, site.nodes.programs)
        self.numbers = itertools.count(1)
        self.saved = ""  # The name of the last backup run that succeeded.
        self.has_failed = False  # Whether the last run has.

    def backup(self, slowly: bool) -> None:
        """All runs use one directory."""
        name = self._begin("backup")
        self.has_failed = not self.site.run_under_load(f"garam backup saved {f'--rate {SLOW_RATE}' * slowly}").ok
        if not self.has_failed:
            self.saved = name

    def last_backup(self) -> None:
        """The cluster is healthy and idle, so this run must succeed."""
        self.saved, self.has_failed = self._begin("backup"), False
        self.site.commands.require(self.site.client.bootstrap(), "garam backup saved")
        self.restore()

    def restore(self) -> None:
        if not self.saved:
            return
        with self._destination() as client:
            ended = self.site.commands.run(self.node.address, "garam restore saved --replicas 1", patient=True)
            if ended.ok:
                self._read(client, self.saved)
            elif not self.has_failed:
                raise GaveUp(f"{self.saved} cannot be restored: {ended.text}")

    def migrate(self, follow: bool) -> None:
        """The applications return to the source afterwards."""
        site = self.site
        if not site.client.members():
            return
        line = f"garam migrate --from {site.client.bootstrap()} --from-config {site.commands.config} --replicas 1"
        with self._destination() as client:
            if follow:
                site.commands.run(self.node.address, line, 1.5, site.workloads.round)
            site.workloads.end_transactions()
            name = self._begin("migration")
            if site.commands.run(self.node.address, f"{line} --cut-over --quiet-period 1", 15).ok:
                self._read(client, name)

    def _begin(self, kind: str) -> str:
        name = f"{kind} {next(self.numbers)}"
        self.site.history.tell(name)
        self.site.history.add(events.CopyBegan(name))
        return name

    @contextlib.contextmanager
    def _destination(self) -> Iterator[Client]:
        node = self.node
        node.wipe()
        node.start()
        try:
            client = Client({DESTINATION: node}, self.site.client.chance)
            for _ in looks(30, 0.05):
                client.refresh()
                if any(view.brokers for view in client.views.values()):
                    break
            else:
                raise GaveUp(f"the destination does not start: {node.last_line()}")
            yield client
        finally:
            node.kill()

    def _read(self, client: Client, name: str) -> None:
        def read() -> events.Copied:
            topics = client.partitions().keys()
            return events.Copied(name, client.read_all(), {
                group: client.committed(group).offset if {topic, events.OFFSETS} <= topics else events.NO_OFFSET
                for group, topic in events.INPUTS.items()})

        self.site.history.add(retried(client, f"read {name}", read))
