"""Decides whether a history is right. It does no I/O. docs/nemesis.md explains each rule."""
import collections
import typing
from collections.abc import Iterable
from itertools import combinations

from operations import events
from operations.events import COMPACTED, INPUTS, JOB, OFFSETS, PLAIN, READERS, RESULTS, TRANSACTIONS, WORKERS

EXAMPLES_MAX = 4


class Violation(typing.NamedTuple):
    rule: str
    text: str


class CopyStart(typing.NamedTuple):
    """The model when a backup or a cut-over began."""
    owed: list[events.Written]
    oldest_commit: int


def values_of(logs: dict[str, events.Log], topic: str) -> list[str]:
    return [value for _, value in logs.get(topic, [])]


class Model:
    def __init__(self) -> None:
        self.violations: list[Violation] = []
        self.written: dict[str, events.Written] = {}  # By value, in the order of the writes.
        self.transactions: dict[str, bool] = {}  # Those with a commit request, and whether it was acknowledged.
        self.seen: set[str] = set()
        self.delivered: dict[str, set[str]] = collections.defaultdict(set)
        self.redriven: set[str] = set()
        self.commits = [events.OffsetCommit(events.NO_OFFSET, True)]
        self.commits_before_loss = 0
        self.may_be_lost: set[str] = set()
        self.before_loss: set[str] = set()  # The job and redrive need not process these values exactly once.
        self.truncated: set[str] = set()
        self.copies: dict[str, CopyStart] = {}

    def apply(self, event: events.Event) -> None:
        match event:
            case events.Written():
                self.written[event.value] = event
            case events.TransactionCommit():
                self.transactions[event.transaction] = event.acknowledged
            case events.OffsetCommit():
                self.commits.append(event)
            case events.OffsetFetched():
                self._check_offset("stale-offset", "the coordinator", event.offset, self._oldest_commit())
            case events.Delivered():
                self.delivered[event.group].update(event.values)
            case events.Seen():
                self._check_visible(event.topic, event.values)
            case events.LossAnnounced():
                self._allow_loss(event)
            case events.CopyBegan():
                self.copies[event.name] = CopyStart(self._owed(), self._oldest_commit())
            case events.Copied():
                self._check_copy(event)
            case events.Redriven():
                self.redriven.update(event.values)
            case events.Drained():
                self._report("incomplete-drain", f"broker {event.node} still has", event.remaining)
            case events.Healthy():
                self._report("two-clusters", "both are healthy", (
                    f"brokers {one} and {other}" for (one_id, one), (other_id, other) in combinations(event.views, 2)
                    if one_id != other_id or set(one).isdisjoint(other)))
            case events.Stuck():
                self.violations.append(Violation("stuck", event.reason))
            case events.Crashed():
                self.violations.append(Violation("crash", f"node {event.node}: {event.reason}"))
            case events.FinalRead():
                self._check_final(event)

    def _report(self, rule: str, text: str, found: Iterable[str]) -> None:
        if items := list(dict.fromkeys(found)):
            more = f" and {len(items) - EXAMPLES_MAX} more" if len(items) > EXAMPLES_MAX else ""
            self.violations.append(Violation(rule, f"{text}: {', '.join(items[:EXAMPLES_MAX])}{more}"))

    def _owed(self) -> list[events.Written]:
        """The records that must be readable."""
        return [record for record in self.written.values()
                if record.offset is not None and record.value not in self.may_be_lost
                and (not record.transaction or self.transactions.get(record.transaction))]

    def _allow_loss(self, loss: events.LossAnnounced) -> None:
        for record in self.written.values():
            # A coordinator that has lost a commit does not write its remaining markers.
            is_affected = record.topic in loss.topics or (record.transaction and TRANSACTIONS in loss.topics)
            if is_affected and record.value not in loss.held.get(record.topic, []):
                self.may_be_lost.add(record.value)
        if OFFSETS in loss.topics:
            self.commits_before_loss = len(self.commits)
        if loss.topics:
            self.before_loss.update(self.written)
        self.truncated.update(loss.topics)

    def _oldest_commit(self) -> int:
        """The index of the oldest commit that may be served. A replica in sync can lag by one commit."""
        acknowledged = [n for n in range(self.commits_before_loss, len(self.commits)) if self.commits[n].acknowledged]
        return acknowledged[-2] if len(acknowledged) > 1 else 0

    def _check_offset(self, rule: str, place: str, offset: int, oldest: int) -> None:
        # A commit without an acknowledgement may take effect at any later time.
        allowed = {commit.offset for n, commit in enumerate(self.commits) if n >= oldest or not commit.acknowledged}
        if offset not in allowed:
            self.violations.append(Violation(
                rule, f"{place} has offset {offset} for {READERS}, which had committed {self.commits[oldest].offset}"))

    def _check_visible(self, place: str, values: list[str]) -> None:
        new = [value for value in values if value not in self.seen]
        self.seen.update(new)
        self._report("unknown-record", f"nobody wrote to {place}", (v for v in new if v not in self.written))
        records = [self.written[value] for value in new if value in self.written]
        self._report("aborted-visible", f"{place} shows", (
            record.value for record in records if record.transaction and record.transaction not in self.transactions))

    def _check_logs(self, rule: str, place: str, logs: dict[str, events.Log], owed: list[events.Written]) -> None:
        for topic in sorted(logs.keys() - {events.LETTERS}):  # A share group also gets aborted records.
            self._check_visible(f"{topic} in {place}", values_of(logs, topic))
        present = {(topic, offset, value) for topic, log in logs.items() for offset, value in log}
        order = {value: n for n, value in enumerate(self.written)}
        newest = {self.written[value].key: order[value]
                  for value in sorted(order.keys() & values_of(logs, COMPACTED), key=order.__getitem__)}
        self._report(rule, f"{place} lacks", (
            f"{record.value} at {record.topic}:{record.offset}" for record in owed
            if (record.topic, record.offset, record.value) not in present
            and not (record.topic == COMPACTED and newest.get(record.key, -1) > order[record.value])))

    def _results(self, logs: dict[str, events.Log]) -> collections.Counter[str]:
        """The number of the job's results for each input."""
        return collections.Counter(self.written[v].source for v in values_of(logs, RESULTS) if v in self.written)

    def _check_copy(self, copy: events.Copied) -> None:
        start = self.copies[copy.name]
        # A later run that fails may have saved a truncated topic.
        owed = [record for record in start.owed if record.value not in self.may_be_lost]
        self._check_logs("incomplete-copy", copy.name, copy.logs, owed)
        if PLAIN not in self.truncated:  # Otherwise the offset may have been lowered to the end of the log.
            self._check_offset("incomplete-copy", copy.name, copy.offsets[READERS], start.oldest_commit)
        processed = {**self.delivered, JOB: self._results(copy.logs).keys() | self.before_loss}
        for group, topic in INPUTS.items():
            if topic not in self.truncated:
                self._report("inconsistent-copy", f"in {copy.name}, {group} skips", (
                    value for offset, value in copy.logs.get(topic, [])
                    if offset < copy.offsets[group] and value not in processed.get(group, ())))

    def _check_final(self, final: events.FinalRead) -> None:
        self._check_logs("lost", "the cluster", final.logs, self._owed())
        owed = {record.value for record in self._owed()}
        exact = owed - self.before_loss
        copies = collections.Counter(value for topic in final.logs for value in values_of(final.logs, topic)
                                     if topic != events.LETTERS)
        letters = set(values_of(final.logs, events.LETTERS))
        self._report("duplicate", "stored too often", (v for v in sorted(exact) if copies[v] > 1 + (v in letters)))
        self._report("incomplete-redrive", "not sent", (v for v in sorted(exact & self.redriven) if copies[v] < 2))
        for group in (READERS, WORKERS):
            self._report("skipped", f"{group} never got", (
                v for v in values_of(final.logs, INPUTS[group]) if v in owed and v not in self.delivered[group]))
        results = self._results(final.logs)
        self._report("not-exactly-once", "the job wrote", (
            f"{results[v]} results for {v}" for v in values_of(final.logs, PLAIN) if v in exact and results[v] != 1))


def check(history: list[events.Event]) -> list[Violation]:
    model = Model()
    for event in history:
        model.apply(event)
    if not any(isinstance(event, events.FinalRead | events.Stuck) for event in history):
        model.violations.append(Violation("unfinished", "the history ends before the final read"))
    return list(dict.fromkeys(model.violations))
