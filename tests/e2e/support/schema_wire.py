"""Sends any request as a dictionary, with the layout that proto/kafka/schemas gives its API.

    call(connection, "DeleteGroups", 2, groups_names=["a"])["results"][0]["error_code"]

A field that is left out has its default. Tagged fields are read, but not written.
"""
import functools
import importlib.util
import re
import struct
import sys

from support import compact_wire
from support.paths import ROOT

PROTOCOL = ROOT / "proto" / "kafka"
FORMS = {"int8": "b", "int16": "h", "uint16": "H", "int32": "i", "uint32": "I", "int64": "q", "bool": "?",
         "float64": "d", "error_code": "h", "uuid": "16s"}


@functools.cache
def schema_parser():
    spec = importlib.util.spec_from_file_location("kafka_schema", PROTOCOL / "schema.py")
    sys.modules[spec.name] = module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module


@functools.cache
def schema_of(api):
    stem = re.sub(r"(?<!^)([A-Z])", r"_\1", api).lower()
    return schema_parser().parse_schema(PROTOCOL / "schemas" / f"{stem}.txt")


def default_of(field):
    if field.default == "null":
        return None
    if field.array:
        return []
    if field.is_struct:
        return {}
    if field.type in ("bytes", "records", "uuid"):
        return b""
    if field.type == "string":
        return field.default
    return field.default == "true" if field.type == "bool" else int(field.default or "0", 0)


class Codec:
    """One version of a request or a response."""

    def __init__(self, message, version):
        self.message, self.version = message, version
        self.flexible = version in message.flexible

    def untagged(self, layout):
        return [field for field in layout.fields if self.version in field.versions and field.tag < 0]

    def write_length(self, size, form):
        return compact_wire.length(size + 1) if self.flexible else struct.pack(">" + form, size)

    def write_struct(self, layout, values):
        fields = self.untagged(layout)
        assert values.keys() <= {field.name for field in fields}, f"{layout.name} lacks some of {list(values)}"
        parts = [self.write_field(field, values.get(field.name, default_of(field))) for field in fields]
        return b"".join(parts) + (b"\0" if self.flexible else b"")

    def write_field(self, field, value):
        if field.array:
            items = b"".join(self.write_item(field, item) for item in value or ())
            return self.write_length(-1 if value is None else len(value), "i") + items
        if field.is_struct and self.version in field.nullable:
            return b"\xff" if value is None else b"\1" + self.write_item(field, value)
        return self.write_item(field, value)

    def write_item(self, field, value):
        if field.is_struct:
            return self.write_struct(self.message.structs[field.type], value)
        if field.type in FORMS:
            return struct.pack(">" + FORMS[field.type], value)
        data = value.encode() if isinstance(value, str) else value
        form = "h" if field.type == "string" else "i"
        return self.write_length(-1 if data is None else len(data), form) + (data or b"")

    def read_length(self, reader, form):
        return reader.length() - 1 if self.flexible else reader.number(form)

    def read_struct(self, reader, layout):
        values = {field.name: self.read_field(reader, field) for field in self.untagged(layout)}
        for _ in range(reader.length() if self.flexible else 0):
            tag, size = reader.length(), reader.length()
            end = reader.at + size
            values |= {field.name: self.read_field(reader, field) for field in layout.fields if field.tag == tag}
            reader.at = end
        return values

    def read_field(self, reader, field):
        if field.array:
            count = self.read_length(reader, "i")
            return None if count < 0 else [self.read_item(reader, field) for _ in range(count)]
        if field.is_struct and self.version in field.nullable and reader.number("b") < 0:
            return None
        return self.read_item(reader, field)

    def read_item(self, reader, field):
        if field.is_struct:
            return self.read_struct(reader, self.message.structs[field.type])
        if field.type in FORMS:
            form = struct.Struct(">" + FORMS[field.type])
            reader.at += form.size
            return form.unpack_from(reader.data, reader.at - form.size)[0]
        size = self.read_length(reader, "h" if field.type == "string" else "i")
        if size < 0:
            return None
        reader.at += size
        data = reader.data[reader.at - size:reader.at]
        return data.decode() if field.type == "string" else data


def call(connection, api, version, /, **fields):
    """Returns the response as a dictionary."""
    schema = schema_of(api)
    request, response = (Codec(schema.message(kind), version) for kind in ("request", "response"))
    header_tags = b"\0" if request.flexible else b""
    frame = connection.call(schema.key, version, header_tags + request.write_struct(request.message.root, fields))
    reader = compact_wire.Reader(frame.data[frame.at:])
    if response.flexible and api != "ApiVersions":
        assert reader.length() == 0, "no tagged fields in the header"
    values = response.read_struct(reader, response.message.root)
    assert reader.at == len(reader.data), f"bytes after the {api} response"
    return values
