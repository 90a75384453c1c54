"""Random records between other serializers and `garam`, in both directions. GARAM_SEED selects other ones."""
import base64
import io
import json
import os
import random
import subprocess

import fastavro
import pytest
from confluent_kafka.schema_registry import SchemaRegistryClient, header_schema_id_serializer
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import SerializationContext
from google.protobuf import descriptor_pb2, descriptor_pool, json_format, message_factory

from support import client_programs, kafka_jars, random_schemas, schema_registry
from support.cluster import PATIENCE
from support.console.letters_support import stored
from support.console.records_support import produce
from support.schema_commands import garam, parsed

FIRST_SEED = int(os.environ.get("GARAM_SEED", "0"))
SEEDS = range(FIRST_SEED, FIRST_SEED + 8)
RECORDS = 25


@pytest.fixture
def registry():
    with schema_registry.Registry() as started:
        yield started


def client_of(registry):
    return SchemaRegistryClient({"url": registry.url})


def framing(seed):
    """Odd seeds put the schema's GUID into a header."""
    return {"schema.id.serializer": header_schema_id_serializer} if seed % 2 else {}


def serialize(cluster, topic, serializer, values):
    """Creates the topic with the values, and the empty topic TOPIC-copy."""
    cluster.create_topic(topic, 1)
    cluster.create_topic(f"{topic}-copy", 1)
    contexts = [SerializationContext(topic, "value", []) for _ in values]
    produce(cluster, topic, [{"value": serializer(value, context), "headers": context.headers}
                             for value, context in zip(values, contexts, strict=True)])


def deserialize(cluster, topic, deserializer):
    return [deserializer(record.value(), SerializationContext(topic, "value", record.headers()))
            for record in stored(cluster, topic)]


@pytest.mark.parametrize("seed", SEEDS)
def test_avro(healthy, registry, seed):
    topic, avro = f"avro-{seed}", random_schemas.Avro(seed)
    values, shown = zip(*(avro.value() for _ in range(RECORDS)), strict=True)
    serialize(healthy, topic, AvroSerializer(client_of(registry), json.dumps(avro.schema), conf=framing(seed)), values)
    lines = garam(healthy, "consume", topic, "--end", "--json", "--schema-registry", registry.url).stdout
    assert list(shown) == [record["decoded_value"] for record in parsed(lines)]
    garam(healthy, "produce", f"{topic}-copy", "--from-json", "--schema-registry", registry.url,
          "--value-subject", f"{topic}-value", text=lines)
    assert deserialize(healthy, f"{topic}-copy", AvroDeserializer(client_of(registry))) == list(values)


def build_java_program(sources, directory):
    client_programs.run(["mvn", "-q", "-B", "-f", str(sources / "pom.xml"), kafka_jars.FETCH,
                         f"-DoutputDirectory={directory}"], directory)
    client_programs.run(["javac", "-d", str(directory), "-cp", f"{directory}/*", str(sources / "Reencode.java")],
                        directory)


def reencoded_by_java(schema, payloads):
    directory = client_programs.built("avro", build_java_program)
    lines = "".join(f"{json.dumps(schema)}\t{base64.b64encode(payload).decode()}\n" for payload in payloads)
    ended = subprocess.run(["java", "-Xmx64m", "-XX:TieredStopAtLevel=1", "-cp", f"{directory}:{directory}/*",
                            "Reencode"],
                           input=lines, capture_output=True, text=True, timeout=120 * PATIENCE, check=False)
    assert ended.returncode == 0, ended.stderr
    return [base64.b64decode(line) for line in ended.stdout.splitlines()]


def written_by_fastavro(schema, value):
    out = io.BytesIO()
    fastavro.schemaless_writer(out, schema, value)
    return out.getvalue()


@pytest.mark.extended
@pytest.mark.parametrize("seed", SEEDS[:4])
def test_avros_java_library(healthy, tmp_path, seed):
    topic, avro, file = f"java-{seed}", random_schemas.Avro(seed + len(SEEDS)), tmp_path / "schema.avsc"
    file.write_text(json.dumps(avro.schema))
    values, shown = zip(*(avro.value() for _ in range(4 * RECORDS)), strict=True)
    payloads = reencoded_by_java(avro.schema, [written_by_fastavro(avro.schema, value) for value in values])
    serialize(healthy, topic, lambda payload, _: b"\0\0\0\0\1" + payload, payloads)
    lines = garam(healthy, "consume", topic, "--end", "--value-schema", file).stdout
    assert list(shown) == parsed(lines)
    garam(healthy, "produce", f"{topic}-copy", "--value-schema", file, text=lines)
    payloads = reencoded_by_java(avro.schema, [record.value() for record in stored(healthy, f"{topic}-copy")])
    assert [fastavro.schemaless_reader(io.BytesIO(payload), avro.schema) for payload in payloads] == list(values)


def message_class(source, name):
    """Compiles `source` into a file of descriptors beside it."""
    descriptors = source.with_suffix(".desc")
    subprocess.run(["protoc", f"-I{source.parent}", "--include_imports", f"-o{descriptors}", source], check=True)
    pool = descriptor_pool.DescriptorPool()
    for file in descriptor_pb2.FileDescriptorSet.FromString(descriptors.read_bytes()).file:
        pool.Add(file)
    return message_factory.GetMessageClass(pool.FindMessageTypeByName(name))


@pytest.mark.parametrize("seed", SEEDS)
def test_protobuf(healthy, registry, tmp_path, seed):
    topic, protobuf, source = f"protobuf-{seed}", random_schemas.Protobuf(seed), tmp_path / "shop.proto"
    source.write_text(protobuf.source)
    message = message_class(source, protobuf.name)
    values = [protobuf.fill(message()) for _ in range(RECORDS)]
    serialize(healthy, topic, ProtobufSerializer(message, client_of(registry), framing(seed)), values)
    for schema in (("--schema-registry", registry.url), ("--value-schema", source),
                   ("--value-schema", source.with_suffix(".desc"))):
        lines = garam(healthy, "consume", topic, "--end", *schema).stdout
        assert [json_format.Parse(line, message()) for line in lines.split("\n")[:-1]] == values
    # The serializer has registered a descriptor, whereas other clients register the source.
    registry.register("source", protobuf.source, "PROTOBUF")
    options = ("produce", f"{topic}-copy", "--schema-registry", registry.url, "--value-message", protobuf.name)
    garam(healthy, *options, "--value-subject", f"{topic}-value", text=lines)
    garam(healthy, *options, "--value-subject", "source",
          text="\n".join(json_format.MessageToJson(value, indent=None) for value in values))
    assert deserialize(healthy, f"{topic}-copy", ProtobufDeserializer(message)) == values * 2
    indexes = b"" if seed % 2 else stored(healthy, topic)[0].value()[5:-values[0].ByteSize() or None]
    assert stored(healthy, f"{topic}-copy")[0].value()[5:].startswith(indexes)


@pytest.mark.parametrize("seed", SEEDS[:2])
def test_json_schema(healthy, registry, seed):
    topic, rng = f"json-{seed}", random.Random(seed)
    schema = json.dumps({"title": "Order", "type": "object", "properties": {"id": {"type": "integer"}}})
    values = [{"id": random_schemas.integer(rng, 64), random_schemas.text(rng): [random_schemas.real(rng, 64), None]}
              for _ in range(RECORDS)]
    serialize(healthy, topic, JSONSerializer(schema, client_of(registry), conf=framing(seed)), values)
    lines = garam(healthy, "consume", topic, "--end", "--schema-registry", registry.url).stdout
    assert [json.loads(line) for line in lines.split("\n")[:-1]] == values
    ended = garam(healthy, "produce", f"{topic}-copy", "--schema-registry", registry.url,
                  "--value-subject", f"{topic}-value", text=lines)
    assert ended.stderr.count("not validated") == 1
    deserializer = JSONDeserializer(schema, schema_registry_client=client_of(registry))
    assert deserialize(healthy, f"{topic}-copy", deserializer) == values


def test_ambiguous_message_indexes_are_refused(healthy, registry, tmp_path):
    """Python's index of Refund is the one that Java writes for Payment if the registered text has map<K, V>."""
    source = tmp_path / "events.proto"
    source.write_text("""syntax = "proto3"; message Event { map<string, string> tags = 1;
        message Refund { int32 refunded = 1; } message Payment { int32 paid = 1; } }""")
    refund = message_class(source, "Event.Refund")
    serialize(healthy, "events", ProtobufSerializer(refund, client_of(registry)), [refund(refunded=5)])
    consume, by_registry = ("consume", "events", "--end", "--json"), ("--schema-registry", registry.url)
    for schema in (by_registry, ("--value-schema", source, "--value-message", "Event.Refund")):
        assert parsed(garam(healthy, *consume, *schema).stdout)[0]["decoded_value"] == {"refunded": 5}

    registry.schemas[0].text = source.read_text()  # As a registry that normalizes schemas returns it.
    for schema in (by_registry, ("--value-schema", source), ("--value-schema", source.with_suffix(".desc"))):
        [record] = parsed(garam(healthy, *consume, *schema, code=1).stdout)
        assert "decoded_value" not in record and "Event.Refund or Event.Payment" in record["value_error"]
    for schema in ((*by_registry, "--value-message", "Event.Payment"),
                   ("--value-schema", source, "--value-message", "Event.Refund")):
        ended = garam(healthy, "produce", "events-copy", "{}", "--value-schema-id", "1", *schema, code=1)
        assert "Event.Refund or Event.Payment" in ended.stderr
