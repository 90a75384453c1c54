"""garam backup and garam restore. The source has one broker, and the destination has three."""
import json
import os
import shutil
import struct
import subprocess
import time

import confluent_kafka
import kafka
import pytest

from support import copies, kafka_tools
from support.cluster import Cluster, eventually
from support.copies import delete_records, garam, manifest_of
from support.namespaces import unshare
from tools.cluster import wire

POLICY_VIOLATION = 44
FAR = 10**12


@pytest.fixture(scope="module")
def broker_settings():
    return {**copies.SETTINGS, "log.retention.check.interval.ms": 100}


@pytest.fixture(scope="module")
def source(tmp_path_factory, broker_settings):
    made = Cluster(tmp_path_factory.mktemp("source"), 1, {**broker_settings, "log.retention.ms": -1})
    try:
        yield made.start()
    finally:
        made.close()


@pytest.fixture
def directory(tmp_path):
    return tmp_path / "backup"


def delete_topic(cluster, topic):
    garam(cluster, "topic", "delete", topic)


def test_a_restore_has_the_same_offsets_records_configs_and_groups(source, healthy, directory):
    source.create_topic("all-plain", 3, configs={"segment.ms": "3600000"})
    source.create_topic("all-stamped", 1, configs={"message.timestamp.type": "LogAppendTime"})
    source.create_topic("all-transactions", 1)
    for codec in copies.CODECS:
        copies.write(source, "all-plain", 30, 3, 200, compression_type=codec)
    copies.write(source, "all-stamped", 5, enable_idempotence=True)
    copies.write_transactions(source, "all-transactions")
    copies.write_compacted(source, "all-compacted")
    delete_records(source, "all-plain", 13)
    copies.commit(source, "billing", "all-plain", 20, "note")
    odd_group = os.fsdecode(b"a\xc1")
    garam(source, "group", "reset", odd_group, "all-stamped", "--to", "3")

    assert "Saved 4 topics and the offsets of 2 groups" in garam(source, "backup", directory, "--topic", "all-.*")
    assert "The backup is intact: 150 records" in garam(source, "backup", "--verify", directory)
    garam(healthy, "restore", directory, "--replicas", 3)

    for topic in "all-plain", "all-stamped", "all-transactions", "all-compacted":
        copies.assert_same(source, healthy, topic)
    assert {batch.attributes & 7 for batch in healthy.read_partition("all-plain", 1)} == set(range(5))
    assert copies.own_configs(healthy, "all-plain") == {"segment.ms": "3600000", "retention.ms": "-1"}
    assert copies.committed(healthy, "billing", "all-plain") == (20, "note")
    lags = [garam(cluster, "group", "lag", odd_group, "--json") for cluster in (source, healthy)]
    assert lags[0] == lags[1] and "all-stamped" in lags[0]
    copies.write(healthy, "all-transactions", 1)
    assert copies.read(healthy, "all-transactions")[-1][1] == 12
    assert "already exists" in garam(healthy, "restore", directory, code=1)


def test_a_later_backup_adds_only_what_is_new_and_reports_changes(source, healthy, directory):
    def backup():
        return garam(source, "backup", directory, "--topic", "later-.*")

    for topic in "later-grown", "later-trimmed", "later-recreated", "later-deleted":
        source.create_topic(topic, 1)
        copies.write(source, topic, 4)
    before = {topic: copies.read(source, topic) for topic in ("later-trimmed", "later-recreated", "later-deleted")}
    assert copies.copied_records(backup()) == 16
    assert copies.copied_records(backup()) == 0

    garam(source, "topic", "alter", "later-grown", "--partitions", 2)
    source.wait_whole("later-grown", 2)
    copies.write(source, "later-grown", 2, 2)
    copies.write(source, "later-trimmed", 4)
    delete_records(source, "later-trimmed", 7)
    delete_topic(source, "later-deleted")
    delete_topic(source, "later-recreated")
    source.create_topic("later-recreated", 1)
    copies.write(source, "later-recreated", 5)
    output = backup()
    assert copies.copied_records(output) == 2 + 1 + 5
    assert "later-trimmed-0: the source deleted offsets 4 to 6" in output
    assert "later-deleted is no longer in the cluster" in output
    assert "kept as later-recreated@1" in output

    garam(healthy, "restore", directory)
    garam(healthy, "restore", directory, "--topic", "later-recreated@1", "--rename", "later-recreated@1=later-old")
    for topic in "later-grown", "later-recreated":
        copies.assert_same(source, healthy, topic)
    assert copies.read(healthy, "later-trimmed") == before["later-trimmed"] + copies.read(source, "later-trimmed")
    assert copies.read(healthy, "later-deleted") == before["later-deleted"]
    assert copies.read(healthy, "later-old") == before["later-recreated"]


def test_a_truncated_log_is_saved_again_even_if_it_has_grown_past_the_backup(make_cluster, directory, tmp_path):
    cluster = make_cluster(1).start()

    def restart(while_stopped=lambda: None):
        cluster[1].terminate()
        while_stopped()
        cluster.start().wait_whole("t")

    def roll_back():
        shutil.rmtree(cluster[1].data)
        shutil.move(tmp_path / "older", cluster[1].data)

    cluster.create_topic("t", 1)
    copies.write(cluster, "t", 3)
    garam(cluster, "backup", directory)
    restart(lambda: shutil.copytree(cluster[1].data, tmp_path / "older"))
    copies.write(cluster, "t", 3)
    assert copies.copied_records(garam(cluster, "backup", directory)) == 3
    restart(roll_back)
    restart()
    copies.write(cluster, "t", 5)
    output = garam(cluster, "backup", directory)
    assert "topic t was truncated" in output and copies.copied_records(output) == 8


def test_a_restore_can_stop_at_a_time_inside_a_batch(source, healthy, directory):
    source.create_topic("timed", 1)
    producer = copies.producer_of(source, compression_type="lz4", linger_ms=1000)
    for second in 1, 2, 5, 3, 6:
        producer.produce("timed", b"x" * 100, partition=0, timestamp=1_600_000_000_000 + second * 1000)
    copies.flush(producer)
    copies.commit(source, "timed-reader", "timed", 5)
    garam(source, "backup", directory, "--topic", "timed")
    garam(healthy, "restore", directory, "--until", "2020-09-13T12:26:44", "--rename", "timed=earlier")
    assert copies.read(healthy, "earlier") == copies.read(source, "timed")[:2]
    assert copies.committed(healthy, "timed-reader", "earlier") == (2, None)
    output = garam(healthy, "restore", directory, "--config", "retention.ms=60000")
    assert "older than its retention.ms=60000" in output
    eventually(lambda: copies.offsets_of(healthy, "timed") == (5, 5), what="retention")


def test_killed_runs_continue_and_the_topic_stays_closed_meanwhile(source, healthy, directory):
    source.create_topic("large", 2)
    copies.write(source, "large", 2000, 2, 2000, batch_size=20_000)

    def start(cluster, verb):
        return subprocess.Popen(copies.command(cluster, verb, directory, "--topic", "large", "--rate", "100K"))

    with start(source, "backup") as running:
        try:
            eventually(lambda: manifest_of(directory)["files"], what="a commit")
            assert "another backup is writing" in garam(source, "backup", directory, code=1)
        finally:
            running.kill()
    assert "has not finished" in garam(source, "backup", "--verify", directory, code=1)
    assert "has not finished" in garam(healthy, "restore", directory, code=1)
    assert 0 < copies.copied_records(garam(source, "backup", directory, "--topic", "large")) < 2000

    with start(healthy, "restore") as running:
        try:
            eventually(lambda: "large" in healthy.metadata().topics and copies.offsets_of(healthy, "large")[1] > 0)
        finally:
            running.kill()
    with healthy.connect_leader("large") as connection:
        assert connection.produce("large", 0, wire.batch([b"x"])).error == POLICY_VIOLATION
    producer = copies.producer_of(healthy, transactional_id="too-early")
    producer.init_transactions(copies.SECONDS)
    producer.begin_transaction()
    producer.produce("large", b"x", partition=0)
    with pytest.raises(confluent_kafka.KafkaException):
        producer.commit_transaction(copies.SECONDS)
    producer.abort_transaction(copies.SECONDS)
    # The next instance of the producer starts only after the partition has acknowledged the abort marker.
    copies.producer_of(healthy, transactional_id="too-early").init_transactions(copies.SECONDS)
    assert "to another time" in garam(healthy, "restore", directory, "--until", "2100-01-01", code=1)
    assert 0 < copies.copied_records(garam(healthy, "restore", directory)) < 2000
    copies.assert_same(source, healthy, "large")


def test_a_restore_that_was_killed_between_opening_two_topics_opens_the_rest(source, healthy, directory):
    for topic in "open-a", "open-b":
        source.create_topic(topic, 1)
        copies.write(source, topic, 2)
    copies.commit(source, "open-reader", "open-a", 1)
    garam(source, "backup", directory, "--topic", "open-.*")
    healthy.create_topic("open-input", 1)
    member = copies.consumer_of(healthy, "open-reader")
    member.subscribe(["open-input"])
    eventually(lambda: member.poll(0.05) is None and member.assignment(), what="an assignment")
    assert "has members" in garam(healthy, "restore", directory, code=1)
    member.close()

    garam(healthy, "config", "unset", "--topic", "open-a", "garam.restore.id")
    assert "open-a already exists" in garam(healthy, "restore", directory, code=1)
    no_selection = wire.crc32c(b"\n\n")
    marked = f"{copies.own_configs(healthy, 'open-b')['garam.restore.id']},opening={no_selection:08x}"
    garam(healthy, "config", "set", "--topic", "open-b", f"garam.restore.id={marked},source=00000000")
    assert "an interrupted restore opened these topics: open-a" in garam(healthy, "restore", directory, code=1)
    garam(healthy, "config", "set", "--topic", "open-b", f"garam.restore.id={marked}")
    assert copies.copied_records(garam(healthy, "restore", directory)) == 0
    copies.write(healthy, "open-b", 1)
    assert "only when a topic is created" in garam(
        healthy, "config", "set", "--topic", "open-b", f"garam.restore.id={marked}", code=1)


def test_a_full_disk_and_a_damaged_file_give_clear_errors(source, healthy, tmp_path):
    source.create_topic("fits", 1)
    source.create_topic("overflows", 1)
    copies.write(source, "fits", 3)
    copies.write(source, "overflows", 300, 1, 2000)
    script = """mount -t tmpfs -o size=256k tmpfs disk && "$@" --topic fits || exit 2
                "$@" --topic overflows; echo "exit code $?"; cp -r disk/backup ."""
    (tmp_path / "disk").mkdir()
    ended = subprocess.run([*unshare("--mount"), "sh", "-c",
                            script, "sh", *copies.command(source, "backup", "disk/backup")],
                           cwd=tmp_path, capture_output=True, text=True, timeout=copies.SECONDS, check=True)
    assert "No space left on device" in ended.stderr and "exit code 1" in ended.stdout
    directory = tmp_path / "backup"
    assert "The backup is intact: 3 records" in garam(source, "backup", "--verify", directory)

    data = directory / "00000001.data"
    intact = data.read_bytes()
    data.write_bytes(intact[:-1] + bytes([intact[-1] ^ 1]))
    for words in ("backup", "--verify"), ("restore",):
        assert "00000001.data is damaged" in garam(healthy, *words, directory, code=1)
    data.write_bytes(intact)
    garam(healthy, "restore", directory)
    copies.assert_same(source, healthy, "fits")


def write_backup(directory, topic, start, offsets, end, timestamp):
    """Writes a backup with one record at each of the offsets, as docs/design/backup.md describes the format."""
    batches = b"".join(struct.pack(">q", offset) + wire.batch([b"%d" % offset], timestamp=timestamp + number)[8:]
                       for number, offset in enumerate(offsets))
    headers = [struct.pack(">IiqqqII", 0, 0, low, high, count, len(data), wire.crc32c(data))
               for low, high, count, data in [(0, start, 0, b""), (start, end, len(offsets), batches)]]
    directory.mkdir()
    (directory / "00000001.data").write_bytes(b"".join(headers) + batches)
    partition = {"start_offset": start, "end_offset": end, "leader_epoch": -1, "records": len(offsets), "groups": []}
    body = json.dumps({
        "cluster_id": "elsewhere",
        "topics": [{"name": topic, "id": "4L6g3nShT-eMCtK--X86sw", "generation": 0, "replicas": 5, "saved_ms": 1,
                    "configs": [{"name": "remote.storage.enable", "value": "true"},
                                {"name": "segment.ms", "value": "1000"}],
                    "inherited": [], "partitions": [partition]}],
        "files": [{"bytes": 80 + len(batches), "crc32c": wire.crc32c(b"".join(headers))}]}) + "\n"
    head = json.dumps({"format": "garam-backup", "version": 1, "crc32c": wire.crc32c(body.encode())})
    (directory / "manifest.jsonl").write_text(f"{head}\n{body}")


@pytest.mark.extended
def test_clients_and_brokers_handle_large_offsets_and_gaps(make_cluster, broker_settings, directory):
    cluster = make_cluster(3, broker_settings).start()
    offsets, end, timestamp = [FAR + 5, FAR + 6, FAR + 2**33], FAR + 2**34, int(time.time() * 1000) - 60_000
    write_backup(directory, "far", FAR, offsets, end, timestamp)
    output = garam(cluster, "restore", directory)
    assert "skipping remote.storage.enable=true" in output and "replication factor 3 instead of 5" in output
    cluster.kill_all()
    cluster.start().wait_whole("far")

    eventually(lambda: copies.offsets_of(cluster, "far") == (FAR, end), what="the log's offsets")
    with cluster.connect_leader("far") as connection:
        assert [connection.list_offset("far", 0, timestamp + ms)[1] for ms in range(4)] == [*offsets, -1]
    assert [record[1] for record in copies.read(cluster, "far")] == offsets
    consumer = kafka.KafkaConsumer(bootstrap_servers=cluster.bootstrap(), fetch_max_wait_ms=10)
    partition = kafka.TopicPartition("far", 0)
    consumer.assign([partition])
    consumer.seek_to_beginning()
    seen = []
    eventually(lambda: seen.extend(consumer.poll(50).get(partition, [])) or consumer.position(partition) == end)
    consumer.close()
    assert [record.offset for record in seen] == offsets

    with cluster.connect_leader("far") as connection:
        assert connection.produce("far", 0, wire.batch([b"%d" % end])) == (wire.NONE, end)
    printed = kafka_tools.call("kafka-console-consumer", cluster.bootstrap(), "--topic", "far", "--partition", 0,
                               "--offset", "earliest", "--max-messages", 4)
    assert printed.out.split() == [str(offset) for offset in (*offsets, end)]

    # The new record has rolled the segment. Compaction removes its records, which have no keys, and its gaps.
    garam(cluster, "config", "set", "--topic", "far", "cleanup.policy=compact", "min.cleanable.dirty.ratio=0")
    eventually(lambda: [record[1] for record in copies.read(cluster, "far")] == [end], what="compaction", pause=0.1)


def test_the_commands_of_the_manual(make_cluster, tmp_path):
    old, new = make_cluster(1, copies.SETTINGS).start(), make_cluster(1, copies.SETTINGS).start()
    for topic in "orders", "payments":
        old.create_topic(topic, 3)
        copies.write(old, topic, 6, 3)
        copies.commit(old, "billing", topic, 1)
    tomorrow = time.strftime("%Y-%m-%dT%H:%M", time.gmtime(time.time() + 86_400))
    copies.play_page("docs/backup.md", tmp_path, old.bootstrap(),
                     {"new1:9092": new.bootstrap(), "2030-01-30T12:00": tomorrow})
    copies.assert_same(old, new, "orders")
    assert copies.read(old, "orders-old") == copies.read(old, "orders")
