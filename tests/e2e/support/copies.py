"""Writes topics and compares their copies, for the tests of garam backup, restore and migrate."""
import json
import os
import pathlib
import re
import subprocess
import time

import confluent_kafka
from confluent_kafka import admin

from support import garam_tools
from support.cluster import PATIENCE, eventually
from support.manual import tour
from support.shell import Shell, commands_of

SECONDS = 30 * PATIENCE
SETTINGS = {"log.cleaner.backoff.ms": 100, "offsets.topic.num.partitions": 3, "transaction.state.log.num.partitions": 1,
            "group.initial.rebalance.delay.ms": 0}
EAGER_COMPACTION = {"cleanup.policy": "compact", "segment.ms": "1000", "min.cleanable.dirty.ratio": "0"}
CODECS = ("none", "gzip", "snappy", "lz4", "zstd")


def command(cluster, *words):
    return [garam_tools.program(), *map(str, words), "--brokers", cluster.bootstrap()]


def garam(cluster, *words, code=0):
    """Returns the command's output and errors, after checking its exit code."""
    ended = subprocess.run(command(cluster, *words), capture_output=True, text=True, errors="replace",
                           timeout=2 * SECONDS, check=False)
    assert ended.returncode == code, ended.stdout + ended.stderr
    return ended.stdout + ended.stderr


def copied_records(output):
    return int(re.search(r"copied (\d+) record", output).group(1))


def producer_of(cluster, **settings):
    return confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap(), "retry.backoff.ms": 10,
                                     **{key.replace("_", "."): value for key, value in settings.items()}})


def flush(producer):
    assert producer.flush(SECONDS) == 0


def write(cluster, topic, count, partitions=1, value_bytes=10, **settings):
    producer = producer_of(cluster, **settings)
    failures = []
    for number in range(count):
        producer.produce(topic, os.urandom(value_bytes // 2) * 2, f"key-{number}", number % partitions,
                         headers=[("number", str(number)), ("null", None)],
                         on_delivery=lambda error, _: error and failures.append(error))
    flush(producer)
    assert not failures


def write_transactions(cluster, topic):
    """Interleaves committed and aborted transactions of two producers. The log ends with an aborted one."""
    first, second = (producer_of(cluster, transactional_id=f"{topic}-{name}") for name in "ab")
    for producer in first, second:
        producer.init_transactions(SECONDS)
    for commits in (first, second, None):
        for producer in first, second:
            producer.begin_transaction()
            producer.produce(topic, b"committed" if producer is commits else b"aborted", partition=0)
            flush(producer)
        for producer in first, second:
            (producer.commit_transaction if producer is commits else producer.abort_transaction)(SECONDS)
    eventually(lambda: offsets_of(cluster, topic) == (0, 12), what="all markers")


def write_compacted(cluster, topic):
    cluster.create_topic(topic, 1, configs=EAGER_COMPACTION)
    fill_compacted(cluster, topic)


def fill_compacted(cluster, topic):
    """Writes to an empty topic, and waits until compaction has removed whole batches and parts of batches."""
    producer = producer_of(cluster, compression_type="zstd", linger_ms=1000)
    begin_ms = int(time.time() * 1000) - 600_000
    for number, keys in enumerate(["abc", "bd", "d", "de", "f"]):
        for key in keys:
            producer.produce(topic, None if key == "e" else key * 100, key, 0, timestamp=begin_ms + number * 5000)
        flush(producer)
    eventually(lambda: [record[1] for record in read(cluster, topic)] == [0, 2, 3, 6, 7, 8], 60, "compaction", 0.2)


def consumer_of(cluster, group="reader", **settings):
    return confluent_kafka.Consumer({
        "bootstrap.servers": cluster.bootstrap(), "group.id": group, "enable.auto.commit": False, "check.crcs": True,
        "auto.offset.reset": "earliest", "fetch.wait.max.ms": 10, "fetch.error.backoff.ms": 10,
        **{key.replace("_", "."): value for key, value in settings.items()}})


def read(cluster, topic, isolation="read_committed"):
    """Reads every partition to its end with librdkafka."""
    partitions = set(cluster.leaders(topic))
    consumer = consumer_of(cluster, enable_partition_eof=True, isolation_level=isolation)
    consumer.list_topics(topic, SECONDS)  # Otherwise the consumer waits for its next metadata refresh.
    consumer.assign([confluent_kafka.TopicPartition(topic, partition, confluent_kafka.OFFSET_BEGINNING)
                     for partition in partitions])
    records = []
    while partitions:
        message = consumer.poll(SECONDS)
        assert message is not None, f"the consumer did not reach the end of {topic}"
        if message.error():
            assert message.error().code() == confluent_kafka.KafkaError._PARTITION_EOF, message.error()
            partitions.discard(message.partition())
        else:
            records.append((message.partition(), message.offset(), message.timestamp(), message.key(),
                            message.value(), message.headers()))
    consumer.close()
    return sorted(records)


def offsets_of(cluster, topic, partition=0):
    """The log start offset and the high watermark."""
    with cluster.connect_leader(topic, partition) as connection:
        return tuple(connection.list_offset(topic, partition, which)[1] for which in (-2, -1))


def assert_same(source, destination, topic):
    records = read(source, topic)
    assert records and read(destination, topic, "read_uncommitted") == records
    for partition in source.leaders(topic):
        assert offsets_of(destination, topic, partition) == offsets_of(source, topic, partition)


def commit(cluster, group, topic, offset, metadata=None, **extra):
    consumer = consumer_of(cluster, group)
    if metadata is not None:
        extra["metadata"] = metadata
    consumer.commit(offsets=[confluent_kafka.TopicPartition(topic, 0, offset, **extra)], asynchronous=False)
    consumer.close()


def committed(cluster, group, topic):
    """The offset and the metadata of partition 0."""
    consumer = consumer_of(cluster, group)
    (found,) = consumer.committed([confluent_kafka.TopicPartition(topic, 0)], SECONDS)
    consumer.close()
    return found.offset, found.metadata or None


def own_configs(cluster, topic):
    client = admin.AdminClient({"bootstrap.servers": cluster.bootstrap()})
    (described,) = client.describe_configs([admin.ConfigResource("topic", topic)]).values()
    return {name: entry.value for name, entry in described.result(SECONDS).items()
            if entry.source == admin.ConfigSource.DYNAMIC_TOPIC_CONFIG.value}


def play_page(page, directory, brokers, replacements):
    """Runs a page's commands and compares their standard output with the page's."""
    wrapper = pathlib.Path(directory) / "garam"
    wrapper.write_text(f'#!/bin/sh\nexec "{garam_tools.program()}" "$@" 2>>errors\n')
    wrapper.chmod(0o755)
    session = re.sub(r"(?<=\s)\d+(\.\d+)?(?= record| MiB|\s+\d|\s+\*)|(?<=\()\d+\.\d|\d{4}-\S+Z$", "*", tour(page),
                     flags=re.MULTILINE)
    for text, replacement in replacements.items():
        assert text in session
        session = session.replace(text, replacement)
    shell = Shell([], directory, {**os.environ, "GARAM_BROKERS": brokers, "PATH": f"{directory}:{os.environ['PATH']}"})
    try:
        shell.play(commands_of(session))
    finally:
        shell.close()
        print((wrapper.parent / "errors").read_text())


def manifest_of(directory):
    return json.loads((directory / "manifest.jsonl").read_text().splitlines()[1])


def delete_records(cluster, topic, before):
    client = admin.AdminClient({"bootstrap.servers": cluster.bootstrap()})
    for future in client.delete_records([confluent_kafka.TopicPartition(topic, 0, before)]).values():
        future.result(SECONDS)


def cut_over(source, destination, *words, code=0):
    return garam(destination, "migrate", "--from", source.bootstrap(), "--cut-over", "--quiet-period", 0, *words,
                 code=code)


def short_timeout(folder):
    (folder / "short").write_text("default.api.timeout.ms=2000\nrequest.timeout.ms=2000\n")
    return "--command-config", folder / "short"


def begin(cluster, name, topic, **record):
    """Returns a producer whose open transaction has one record."""
    producer = producer_of(cluster, transactional_id=name)
    producer.init_transactions(SECONDS)
    producer.begin_transaction()
    producer.produce(topic, name, partition=0, **record)
    flush(producer)
    return producer
