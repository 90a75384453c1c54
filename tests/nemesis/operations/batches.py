"""Builds record batches, and finds the committed records in fetch responses and in segment files."""
import struct
from collections.abc import Iterable, Iterator

from operations.events import Log
from tools.cluster import wire

TRANSACTIONAL, CONTROL = 0x10, 0x20
COMMIT_KEY = b"\0\0\0\1"
FRAME_HEAD = struct.Struct(">qiib")  # The offset, the length of the rest, the epoch and the magic.
NO_PRODUCER = (-1, -1, -1)


def build(key: str, values: list[str], producer: tuple[int, int, int], attributes: int = 0) -> bytes:
    """`producer` is the ID, the epoch and the sequence number."""
    return wire.batch([value.encode() for value in values], attributes, producer=producer, key=key.encode())


def producer_of(batch: wire.Batch) -> int:
    return int.from_bytes(batch.raw[43:51], "big", signed=True)


def records_of(batch: wire.Batch) -> Log:
    return [(record.offset, record.value.decode()) for record in wire.records(batch) if record.value]


def without_aborted(batches: list[wire.Batch], aborted: list[tuple[int, int]]) -> Log:
    """Filters as a consumer does. `aborted` has the producer ID and the first offset of each transaction."""
    log: Log = []
    for batch in batches:
        begun = [each for each in aborted if each[0] == producer_of(batch) and each[1] <= batch.last_offset]
        if batch.attributes & CONTROL:
            aborted = [each for each in aborted if each not in begun]
        elif not (begun and batch.attributes & TRANSACTIONAL):
            log += records_of(batch)
    return log


def in_segment(data: bytes) -> Iterator[wire.Batch]:
    """Skips the private frames (docs/disk-format.md)."""
    at = 0
    while at + FRAME_HEAD.size <= len(data):
        _, length, _, magic = FRAME_HEAD.unpack_from(data, at)
        if length <= 0:
            return
        if magic == 2:
            yield from filter(wire.crc_is_right, wire.batches(data[at:at + 12 + length]))
        at += 12 + length


def committed(batches: Iterable[wire.Batch]) -> Log:
    """The records outside transactions, and those that a commit marker follows."""
    log: Log = []
    pending: dict[int, Log] = {}
    for batch in batches:
        if batch.attributes & CONTROL:
            ended = pending.pop(producer_of(batch), [])
            if any(marker.key == COMMIT_KEY for marker in wire.records(batch)):
                log += ended
        elif batch.attributes & TRANSACTIONAL:
            pending.setdefault(producer_of(batch), []).extend(records_of(batch))
        else:
            log += records_of(batch)
    return log
