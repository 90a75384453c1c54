"""Converts between dictionaries and the messages that proto/kafka/schemas describes.

A field that is left out has its default. Tagged fields are read, but not written. A string may be given as bytes, and
invalid UTF-8 in a response becomes surrogates.
"""
import functools
import importlib.util
import pathlib
import re
import struct
import sys
import types
from typing import Any

from tools.cluster.wire.encoding import MalformedResponse, Reader, unsigned_varint

PROTOCOL = pathlib.Path(__file__).resolve().parents[3] / "proto" / "kafka"
FORMS = {name: struct.Struct(f">{form}") for name, form in {
    "int8": "b", "int16": "h", "uint16": "H", "int32": "i", "uint32": "I", "int64": "q", "bool": "?", "float64": "d",
    "error_code": "h", "uuid": "16s"}.items()}
NO_TAGS = b"\0"

type Message = dict[str, Any]
# The classes of proto/kafka/schema.py, which is loaded by its path.
type Schema = Any
type Layout = Any
type Field = Any


@functools.cache
def _schema_parser() -> types.ModuleType:
    spec = importlib.util.spec_from_file_location("kafka_schema", PROTOCOL / "schema.py")
    assert spec and spec.loader
    sys.modules[spec.name] = module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module


@functools.cache
def _schema_of(api: str) -> Schema:
    stem = re.sub(r"(?<!^)([A-Z])", r"_\1", api).lower()
    return _schema_parser().parse_schema(PROTOCOL / "schemas" / f"{stem}.txt")


def _default_of(field: Field) -> Any:
    if field.default == "null":
        return None
    if field.array:
        return []
    if field.is_struct:
        return {}
    if field.type in ("string", "bytes", "records", "uuid"):
        return b""
    return field.default == "true" if field.type == "bool" else int(field.default or "0", 0)


class Codec:
    """One version of a request or a response."""

    def __init__(self, api: str, kind: str, version: int) -> None:
        message = _schema_of(api).message(kind)
        self.root, self.structs, self.version = message.root, message.structs, version
        self.flexible = version in message.flexible
        self.untagged = {layout.name: [field for field in layout.fields if version in field.versions and field.tag < 0]
                         for layout in (self.root, *self.structs.values())}

    def write_struct(self, layout: Layout, values: Message) -> bytes:
        fields = self.untagged[layout.name]
        if unknown := values.keys() - {field.name for field in fields}:
            raise TypeError(f"version {self.version} of {layout.name} has no field {min(unknown)}")
        parts = [self.write_field(field, values.get(field.name, _default_of(field))) for field in fields]
        return b"".join(parts) + NO_TAGS * self.flexible

    def write_field(self, field: Field, value: Any) -> bytes:
        if field.array:
            items = b"".join(self.write_item(field, item) for item in value or ())
            return self.write_length("array", -1 if value is None else len(value)) + items
        if field.is_struct and self.version in field.nullable:
            return b"\xff" if value is None else b"\1" + self.write_item(field, value)
        return self.write_item(field, value)

    def write_item(self, field: Field, value: Any) -> bytes:
        if form := FORMS.get(field.type):
            return form.pack(value)
        if field.is_struct:
            return self.write_struct(self.structs[field.type], value)
        data = value.encode(errors="surrogateescape") if isinstance(value, str) else value
        return self.write_length(field.type, -1 if data is None else len(data)) + (data or b"")

    def write_length(self, kind: str, size: int) -> bytes:
        return unsigned_varint(size + 1) if self.flexible else self.length_form(kind).pack(size)

    @staticmethod
    def length_form(kind: str) -> struct.Struct:
        return FORMS["int16" if kind == "string" else "int32"]

    def read_length(self, reader: Reader, kind: str) -> int:
        return reader.unsigned_varint() - 1 if self.flexible else int(reader.fixed(self.length_form(kind)))

    def read_struct(self, reader: Reader, layout: Layout) -> Message:
        values = {field.name: self.read_field(reader, field) for field in self.untagged[layout.name]}
        for _ in range(reader.unsigned_varint() if self.flexible else 0):
            tag = reader.unsigned_varint()
            content = Reader(reader.take(reader.unsigned_varint()))
            values |= {field.name: self.read_field(content, field) for field in layout.fields if field.tag == tag}
        return values

    def read_field(self, reader: Reader, field: Field) -> Any:
        if field.array:
            count = self.read_length(reader, "array")
            return None if count < 0 else [self.read_item(reader, field) for _ in range(count)]
        if field.is_struct and self.version in field.nullable and reader.fixed(FORMS["int8"]) < 0:
            return None
        return self.read_item(reader, field)

    def read_item(self, reader: Reader, field: Field) -> Any:
        if form := FORMS.get(field.type):
            return reader.fixed(form)
        if field.is_struct:
            return self.read_struct(reader, self.structs[field.type])
        size = self.read_length(reader, field.type)
        if size < 0:
            return None
        data = reader.take(size)
        return data.decode(errors="surrogateescape") if field.type == "string" else data


_codec_of = functools.cache(Codec)


def api_key(api: str) -> int:
    return int(_schema_of(api).key)


def encode_request(api: str, version: int, fields: Message) -> bytes:
    """Returns the bytes that follow the client ID. Raises TypeError for a field that the version lacks."""
    codec = _codec_of(api, "request", version)
    return NO_TAGS * codec.flexible + codec.write_struct(codec.root, fields)


def decode_response(api: str, version: int, data: bytes) -> Message:
    """Reads the bytes that follow the correlation ID. Raises MalformedResponse."""
    codec, reader = _codec_of(api, "response", version), Reader(data)
    if codec.flexible and api != "ApiVersions" and reader.take(1) != NO_TAGS:
        raise MalformedResponse(f"the header of the {api} response has tagged fields")
    values = codec.read_struct(reader, codec.root)
    if reader.at != len(data):
        raise MalformedResponse(f"{len(data) - reader.at} bytes follow the {api} response")
    return values
