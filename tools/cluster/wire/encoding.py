"""The primitive types of Kafka's protocol. Tests also build malformed requests from them."""
import struct
from collections.abc import Iterable
from typing import Any


class MalformedResponse(ValueError):
    """A response does not match its schema or its request."""


def string(text: str | bytes | None) -> bytes:
    """A string of a version that is not flexible."""
    if text is None:
        return struct.pack(">h", -1)
    data = text.encode() if isinstance(text, str) else text
    return struct.pack(">h", len(data)) + data


def array(items: Iterable[bytes]) -> bytes:
    """An array of a version that is not flexible."""
    parts = list(items)
    return struct.pack(">i", len(parts)) + b"".join(parts)


def unsigned_varint(value: int) -> bytes:
    out = bytearray()
    while value >= 0x80:
        out.append(value & 0x7F | 0x80)
        value >>= 7
    return bytes([*out, value])


def varint(value: int) -> bytes:
    """A zig-zag varint, as in records."""
    return unsigned_varint((value << 1) ^ (value >> 63))


class Reader:
    """Reads values in order. Raises MalformedResponse at the end of the data."""

    def __init__(self, data: bytes, at: int = 0) -> None:
        self.data, self.at = data, at

    def take(self, size: int) -> bytes:
        if self.at + size > len(self.data):
            raise MalformedResponse(f"{size} bytes at position {self.at} are beyond the end, {len(self.data)}")
        self.at += size
        return self.data[self.at - size:self.at]

    def fixed(self, form: struct.Struct) -> Any:
        return form.unpack(self.take(form.size))[0]

    def unsigned_varint(self) -> int:
        value = shift = 0
        while True:
            (byte,) = self.take(1)
            value |= (byte & 0x7F) << shift
            shift += 7
            if byte < 0x80:
                return value

    def varint(self) -> int:
        value = self.unsigned_varint()
        return (value >> 1) ^ -(value & 1)
