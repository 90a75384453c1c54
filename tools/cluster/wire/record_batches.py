"""Builds and reads record batches of magic 2."""
import struct
import time
from collections.abc import Sequence
from typing import NamedTuple

from tools.cluster.wire.encoding import MalformedResponse, Reader, varint

CODECS = {"none": 0, "gzip": 1, "snappy": 2, "lz4": 3, "zstd": 4}
NO_PRODUCER = (-1, -1, -1)
HEADER_BYTES = 61


class Batch(NamedTuple):
    base_offset: int
    last_offset: int
    leader_epoch: int
    attributes: int
    count: int  # type: ignore[assignment]  # It hides tuple.count.
    raw: bytes


class Record(NamedTuple):
    offset: int
    key: bytes | None
    value: bytes | None


def _crc_of_byte(crc: int) -> int:
    for _ in range(8):
        crc = crc >> 1 ^ (0x82F63B78 if crc & 1 else 0)
    return crc


_CRC_TABLE = [_crc_of_byte(byte) for byte in range(256)]


def crc32c(data: bytes) -> int:
    crc = 0xFFFFFFFF
    for byte in data:
        crc = crc >> 8 ^ _CRC_TABLE[(crc ^ byte) & 0xFF]
    return crc ^ 0xFFFFFFFF


def _sized(data: bytes | None) -> bytes:
    return varint(-1) if data is None else varint(len(data)) + data


def record(value: bytes, key: bytes | None = None, offset_delta: int = 0) -> bytes:
    return _sized(b"\0" + varint(0) + varint(offset_delta) + _sized(key) + _sized(value) + varint(0))


def batch_of(payload: bytes, count: int, attributes: int = 0, timestamp: int | None = None,
             producer: tuple[int, int, int] = NO_PRODUCER) -> bytes:
    """A batch around records that are already encoded, and compressed if `attributes` names a codec.

    `producer` is the ID, the epoch and the first sequence number.
    """
    timestamp = int(time.time() * 1000) if timestamp is None else timestamp
    checked = struct.pack(">hiqqqhii", attributes, count - 1, timestamp, timestamp, *producer, count) + payload
    return struct.pack(">qiibI", 0, 9 + len(checked), -1, 2, crc32c(checked)) + checked


def batch(values: Sequence[bytes], attributes: int = 0, timestamp: int | None = None,
          producer: tuple[int, int, int] = NO_PRODUCER, key: bytes | None = None) -> bytes:
    """An uncompressed batch in which all records have the same key."""
    payload = b"".join(record(value, key, delta) for delta, value in enumerate(values))
    return batch_of(payload, len(values), attributes, timestamp, producer)


def batches(data: bytes) -> list[Batch]:
    """The complete batches in the records of a fetch response, whose last batch may be truncated."""
    found = []
    at = 0
    while at + HEADER_BYTES <= len(data):
        base, length, epoch, magic = struct.unpack_from(">qiib", data, at)
        end = at + 12 + length
        if end > len(data):
            break
        if magic != 2:
            raise MalformedResponse(f"a batch has magic {magic}")
        attributes, last_delta = struct.unpack_from(">hi", data, at + 21)
        (count,) = struct.unpack_from(">i", data, at + 57)
        found.append(Batch(base, base + last_delta, epoch, attributes, count, bytes(data[at:end])))
        at = end
    return found


def crc_is_right(found: Batch) -> bool:
    return int.from_bytes(found.raw[17:21], "big") == crc32c(found.raw[21:])


def records(found: Batch) -> list[Record]:
    """The records of an uncompressed batch, without their headers."""
    if found.attributes & 7:
        raise ValueError("the batch is compressed")
    reader = Reader(found.raw, HEADER_BYTES)

    def sized() -> bytes | None:
        size = reader.varint()
        return None if size < 0 else reader.take(size)

    out = []
    for _ in range(found.count):
        reader.varint(), reader.take(1), reader.varint()  # The length, the attributes and the timestamp delta.
        out.append(Record(found.base_offset + reader.varint(), sized(), sized()))
        for _ in range(2 * reader.varint()):
            sized()
    return out
