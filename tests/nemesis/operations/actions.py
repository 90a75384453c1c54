"""Carries out a sequence: the setup, each step, and the end."""
import contextlib
import json

from operations import events
from operations.client import Failed
from operations.commands import GaveUp
from operations.copies import Copies
from operations.events import COMPACTED, LETTERS, PLAIN, QUEUE, RESULTS, WORKERS
from operations.repairs import Repairs
from operations.sequence import Step
from operations.site import Site, retried
from support.cluster import looks

SETUP = (
    f"garam topic create {PLAIN} {RESULTS} {QUEUE} -p 1 {{tiering}}",
    f"garam topic create {COMPACTED} -p 1 -c cleanup.policy=compact -c segment.ms=200 -c min.cleanable.dirty.ratio=0",
    f"garam topic create {LETTERS} -p 1 -c errors.deadletterqueue.group.enable=true {{tiering}}",
    f"garam config set --group {WORKERS} share.auto.offset.reset=earliest errors.deadletterqueue.topic.name={LETTERS} "
    "errors.deadletterqueue.copy.record.enable=true",
)
TIERING = "-c remote.storage.enable=true -c local.retention.ms=1"
LEADER_SECONDS = 5  # A partition becomes read-only after 3 s.
MOVE_SECONDS = 5
FINISH_SECONDS = 40  # Longer than the timeouts of transactions and of record locks.
THROTTLE_BYTES = 2000
REASSIGN = "kafka-reassign-partitions --reassignment-json-file moves.json"


class Operator:
    def __init__(self, site: Site) -> None:
        self.site, self.repairs, self.copies = site, Repairs(site), Copies(site)

    def set_up(self) -> None:
        site = self.site
        for number in site.nodes:
            site.start(number)
        for _ in looks(30, 0.1):
            site.client.refresh()
            if sum(len(view.brokers) for view in site.client.views.values()) == len(site.nodes.brokers()) ** 2:
                break
        for line in SETUP:
            site.commands.require(site.nodes.brokers()[0].address,
                                  line.format(tiering=TIERING * site.nodes.layout.tiered))
        site.client.await_leaders(30)
        site.workloads.create_coordinators()
        self._await_full_round()
        site.commands.require(site.client.bootstrap(), "garam health --wait 30")

    def take(self, step: Step) -> None:
        site = self.site
        if not self._change_nodes(step):
            self._run_command(step)
        elif site.client.await_leaders(LEADER_SECONDS) and not site.workloads.round(with_payments=False):
            site.client.await_leaders(LEADER_SECONDS)  # The leaders had not noticed the step yet.
        site.workloads.round()
        site.workloads.round(with_payments=False)
        site.note_exits()
        if len(site.distinct_views()) > 1:
            site.health()

    def finish(self) -> None:
        site = self.site
        self.repairs.heal()
        self._await_full_round()
        if not any(site.workloads.catch_up() for _ in looks(FINISH_SECONDS, 0.3)):
            raise GaveUp(f"the cluster is healthy, but the groups do not finish: {'; '.join(site.workloads.failures)}")
        if site.nodes.layout.tiered:
            retried(site.client, "tier the last records", self._check_tiered)
        site.history.add(events.FinalRead(retried(site.client, "read the topics", site.client.read_all)))
        self.copies.last_backup()

    def _check_tiered(self) -> None:
        client = self.site.client
        if client.local_start(PLAIN) < client.end(PLAIN):
            raise Failed(f"{PLAIN} still has local records", 0)

    def _await_full_round(self) -> None:
        workloads = self.site.workloads
        if not any(workloads.round() for _ in looks(FINISH_SECONDS, 0.5)):
            raise GaveUp(f"the cluster is healthy, but requests fail: {'; '.join(workloads.failures)}")

    def _change_nodes(self, step: Step) -> bool:
        """Takes the step if it is one that changes the nodes or their leaderships."""
        site, repairs = self.site, self.repairs
        for_each = {"stop": site.stop, "wipe": repairs.wipe, "start": repairs.start, "add": self._add,
                    "kill": lambda number: site.kill([number])}
        once = {"recover": repairs.recover, "elect": lambda: repairs.elect(step.subject), "heal": repairs.heal}
        if step.action in for_each:
            for number in step.nodes:
                for_each[step.action](number)
        elif step.action in once:
            once[step.action]()
        return step.action in for_each | once

    def _run_command(self, step: Step) -> None:
        site = self.site
        match step.action:
            case "drain":
                self._drain(step.nodes[0])
            case "balance":
                site.run_under_load("garam cluster reassign", MOVE_SECONDS)
            case "reassign":
                move = {"topic": step.subject, "partition": 0, "replicas": step.nodes}
                (site.directory / "moves.json").write_text(json.dumps({"version": 1, "partitions": [move]}))
                site.run_under_load(f"{REASSIGN} --execute --additional {f'--throttle {THROTTLE_BYTES}' * step.slowly}")
                self.repairs.is_throttled |= step.slowly
            case "cancel":
                site.run_under_load(f"{REASSIGN} --cancel")
            case "create":
                site.run_under_load(f"garam topic create {step.subject} -p 1")
                site.workloads.topics.append(step.subject)
            case "backup":
                self.copies.backup(step.slowly)
            case "restore":
                self.copies.restore()
            case "migrate":
                self.copies.migrate(follow=step.slowly)
            case "reset":
                topic = events.INPUTS[step.subject]
                self.repairs.reset(step.subject, 0, f"garam group reset {step.subject} {topic} --to earliest")
            case "redrive":
                self._redrive()
            case _:
                raise ValueError(f"unknown step: {step}")

    def _add(self, number: int) -> None:
        self.site.nodes.add(number)
        self.repairs.wipe(number)
        self.repairs.start(number)

    def _drain(self, number: int) -> None:
        client = self.site.client
        if not self.site.run_under_load(f"garam cluster drain {number}", MOVE_SECONDS).ok:
            return
        for _ in looks(MOVE_SECONDS, 0.1):  # Other brokers may learn of the moves later than the command.
            client.refresh()
            remaining = [topic for topic, partition in client.partitions().items() if number in partition.replicas]
            if not remaining:
                break
        self.site.history.add(events.Drained(number, remaining))

    def _redrive(self) -> None:
        client, due = self.site.client, set()
        with contextlib.suppress(Failed):
            due = {value for _, value in client.read(LETTERS)} & {value for _, value in client.read(QUEUE)}
        if self.site.run_under_load(f"garam dlq redrive {LETTERS} --all").ok:
            self.site.history.add(events.Redriven(sorted(due)))
