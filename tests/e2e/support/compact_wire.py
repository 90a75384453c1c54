"""The compact encodings of Kafka's flexible message versions. kafka_wire.py has the older encodings."""
from __future__ import annotations

import struct
import typing

from support import kafka_wire


def length(number: int) -> bytes:
    """An unsigned varint."""
    out = bytearray()
    while number >= 0x80:
        out.append(number & 0x7F | 0x80)
        number >>= 7
    return bytes([*out, number])


def text(value: str | None) -> bytes:
    return b"\0" if value is None else length(len(value.encode()) + 1) + value.encode()


def array(items: typing.Iterable[bytes] | None) -> bytes:
    if items is None:
        return b"\0"
    parts = list(items)
    return length(len(parts) + 1) + b"".join(parts)


class Reader:
    """Reads the fields of a response in order."""

    def __init__(self, data: bytes) -> None:
        self.data, self.at = data, 0

    def number(self, form: str) -> int:
        (value,) = struct.unpack_from(">" + form, self.data, self.at)
        self.at += struct.calcsize(">" + form)
        return int(value)

    def length(self) -> int:
        value = shift = 0
        while True:
            byte = self.number("B")
            value |= (byte & 0x7F) << shift
            shift += 7
            if byte < 0x80:
                return value

    def text(self) -> str | None:
        size = self.length()
        if size == 0:
            return None
        self.at += size - 1
        return self.data[self.at - size + 1:self.at].decode()

    def array(self, item: typing.Callable[[], typing.Any]) -> list[typing.Any] | None:
        size = self.length()
        return None if size == 0 else [item() for _ in range(size - 1)]

    def struct(self, *fields: typing.Callable[[], typing.Any]) -> tuple[typing.Any, ...]:
        values = tuple(field() for field in fields)
        assert self.length() == 0, "no tagged fields"
        return values


def call(connection: kafka_wire.Connection, api: int, version: int, fields: bytes) -> Reader:
    """Sends a request without tagged fields, and returns a reader of the response body."""
    reader = Reader(connection.call(api, version, b"\0" + fields + b"\0").data[4:])
    assert reader.length() == 0, "no tagged fields in the header"
    return reader
