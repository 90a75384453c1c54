"""The history of a sequence: what the clients and the operator were told, in order.

Every topic has one partition, and every value is written once, so a value identifies its record.
"""
import dataclasses
import json
import pathlib
import time

PLAIN, COMPACTED, RESULTS, QUEUE, LETTERS = TOPICS = "plain", "table", "results", "queue", "dlq.queue"
OFFSETS, TRANSACTIONS = INTERNAL_TOPICS = "__consumer_offsets", "__transaction_state"
READERS, JOB, WORKERS = "readers", "job", "workers"  # The consumer group, the exactly-once job, the share group.
INPUTS = {READERS: PLAIN, JOB: PLAIN, WORKERS: QUEUE}
NO_OFFSET = -1

type Log = list[tuple[int, str]]  # The offsets and values that a read_committed consumer gets.


class Event:
    pass


@dataclasses.dataclass
class Written(Event):
    topic: str
    value: str
    offset: int | None  # None if the write is not acknowledged.
    key: str = ""
    transaction: str = ""
    source: str = ""  # For a result of the job, the value of its input.


@dataclasses.dataclass
class TransactionCommit(Event):
    transaction: str
    acknowledged: bool


@dataclasses.dataclass
class OffsetCommit(Event):
    """A commit or a reset for the consumer group."""
    offset: int
    acknowledged: bool


@dataclasses.dataclass
class OffsetFetched(Event):
    offset: int


@dataclasses.dataclass
class Delivered(Event):
    group: str
    values: list[str]


@dataclasses.dataclass
class Seen(Event):
    """A read_committed consumer has read these values."""
    topic: str
    values: list[str]


@dataclasses.dataclass
class LossAnnounced(Event):
    topics: list[str]
    held: dict[str, list[str]]  # By topic, the committed values in the files of the running brokers.


@dataclasses.dataclass
class CopyBegan(Event):
    name: str


@dataclasses.dataclass
class Copied(Event):
    """What the destination has after a restore or a cut-over that exited with 0."""
    name: str
    logs: dict[str, Log]
    offsets: dict[str, int]  # By group.


@dataclasses.dataclass
class Redriven(Event):
    """A redrive has exited with 0."""
    values: list[str]  # Those that had a letter and were committed before it began.


@dataclasses.dataclass
class Drained(Event):
    """A drain has exited with 0."""
    node: int
    remaining: list[str]  # The topics that still have a replica there.


@dataclasses.dataclass
class Healthy(Event):
    """The cluster ID and the brokers that each broker listed for which `garam health` succeeded."""
    views: list[tuple[str, list[int]]]


@dataclasses.dataclass
class Stuck(Event):
    """The operator cannot continue by following the commands' messages."""
    reason: str


@dataclasses.dataclass
class Crashed(Event):
    node: int
    reason: str


@dataclasses.dataclass
class FinalRead(Event):
    logs: dict[str, Log]


class History:
    """Writes the events to a file, and the operator's transcript to standard output."""

    def __init__(self, path: pathlib.Path) -> None:
        self.file = path.open("w", buffering=1)
        self.began = time.monotonic()

    def add(self, event: Event) -> None:
        print(json.dumps([round(time.monotonic() - self.began, 2), type(event).__name__, vars(event)]), file=self.file)

    def tell(self, text: str) -> None:
        print(f"{time.monotonic() - self.began:7.2f}  " + text.strip().replace("\n", "\n" + " " * 11), flush=True)


def load(path: pathlib.Path) -> list[Event]:
    kinds = {kind.__name__: kind for kind in Event.__subclasses__()}
    return [kinds[kind](**fields) for _, kind, fields in map(json.loads, path.read_text().splitlines())]
