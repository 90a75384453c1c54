"""Backups and migrations of a source that is read-only, has open transactions, compacts or is truncated."""
import contextlib
import re
import select
import shutil
import signal
import subprocess
import time

import confluent_kafka
import pytest

from support import copies
from support.admin_client import admin_call
from support.cluster import Cluster, eventually, pause_process
from support.copies import SECONDS, begin, cut_over, garam, manifest_of, short_timeout
from support.majority_loss import await_replicated
from support.share_wire import call_coordinator
from tools.cluster import wire

SETTINGS = {**copies.SETTINGS, "log.retention.check.interval.ms": 100}
DAY_MS = 86_400_000
CONTROL = 0x20


@pytest.fixture(scope="module", params=["garam", pytest.param("kafka", marks=pytest.mark.long)])
def source(request, tmp_path_factory):
    with contextlib.ExitStack() as stack:
        with pytest.MonkeyPatch.context() as patch:
            if request.param == "kafka":
                patch.setenv("GARAMD", "kafka")
            made = stack.enter_context(contextlib.closing(Cluster(tmp_path_factory.mktemp("source"), 1, SETTINGS)))
            made.start()
        yield made


@pytest.fixture
def destination(make_cluster):
    return make_cluster(1, SETTINGS).start()


@contextlib.contextmanager
def running(cluster, *words):
    with subprocess.Popen(copies.command(cluster, *words), stdout=subprocess.PIPE, text=True) as process:
        try:
            yield process
        finally:
            process.kill()


@contextlib.contextmanager
def following(source, destination, *words):
    with running(destination, "migrate", "--from", source.bootstrap(), *words) as process:
        assert select.select([process.stdout], [], [], SECONDS)[0]
        assert "Following the source" in process.stdout.readline()
        yield process


@contextlib.contextmanager
def rolled_back(source, topic, folder):
    """The only broker loses what it stores inside the block."""
    source[1].terminate()
    shutil.copytree(source[1].data, folder / "older")
    source.start().wait_whole(topic)
    yield
    source[1].terminate()
    shutil.rmtree(source[1].data)
    shutil.move(folder / "older", source[1].data)
    source.start().wait_whole(topic)


def test_a_read_only_source_changes_no_backup_and_completes_no_migration(make_cluster, destination, tmp_path):
    source = make_cluster(3, SETTINGS).start()
    source.create_topic("t", 1)
    copies.write(source, "t", 5)
    copies.commit(source, "billing", "t", 3)
    garam(source, "backup", tmp_path / "good")
    good = manifest_of(tmp_path / "good")
    short = short_timeout(tmp_path)
    with running(destination, "migrate", "--from", source.bootstrap(), "--from-config", short[1], "--cut-over",
                 "--quiet-period", 2) as midway:
        eventually(lambda: "t" in destination.metadata().topics and copies.offsets_of(destination, "t") == (0, 5))
        pause_process(midway)
        await_replicated(source)
        for node in {1, 2, 3} - {source.metadata().topics["t"].partitions[0].leader}:
            source[node].kill()
        eventually(lambda: "read-only" in garam(source, "topic", "describe", "t"), 30, pause=0.2)
        midway.send_signal(signal.SIGCONT)
        assert midway.wait(SECONDS) == 1
    refusal = re.compile("read-only|no controller")  # The latter if __consumer_offsets is offline.
    assert refusal.search(cut_over(source, destination, "--from-config", short[1], "--force", code=1))
    assert "garam.restore.id" in copies.own_configs(destination, "t")
    assert refusal.search(garam(source, "backup", tmp_path / "good", *short, code=1))
    assert "new directory" in garam(source, "backup", tmp_path / "good", "--allow-stale", code=1)
    assert manifest_of(tmp_path / "good") == good
    output = garam(source, "backup", tmp_path / "rest", "--allow-stale", *short)
    assert "may lack" in output and copies.copied_records(output) == 5


def test_one_read_only_partition_stops_its_backup_and_offset_resets(make_cluster, tmp_path):
    cluster = make_cluster(5, {**SETTINGS, "offsets.topic.replication.factor": 5}).start()
    cluster.create_topic("whole", 1, 5)
    copies.commit(cluster, "billing", "whole", 0)
    cluster.create_topic("t", 1, 3)
    await_replicated(cluster)
    for node in cluster.metadata(["t"]).topics["t"].partitions[0].replicas[1:]:
        cluster[node].kill()
    eventually(lambda: "read-only" in garam(cluster, "topic", "describe", "t"), 30, pause=0.2)
    assert "t-0 may be out of date" in garam(cluster, "group", "reset", "billing", "t", "--to", "9", code=1)
    assert "t-0 may be out of date" in garam(cluster, "backup", tmp_path / "backup", code=1)
    garam(cluster, "backup", tmp_path / "backup", "--topic", "whole")


def test_a_backup_needs_a_controller(make_cluster, tmp_path):
    cluster = make_cluster(1, SETTINGS).start()
    cluster.add(2).start()
    cluster.wait_ready()
    cluster[2].terminate()
    cluster.create_topic("unknown-to-2", 1, 1)
    cluster[1].kill()
    cluster[2].start()
    eventually(lambda: cluster.metadata(node=2), 30)
    assert "no controller" in garam(cluster, "backup", tmp_path / "backup", *short_timeout(tmp_path), code=1)


def test_offsets_are_copied_only_with_the_output_behind_an_open_transaction(source, destination, tmp_path):
    only, at_once = ("--topic", "job-.*"), ("--transaction-wait", 0)
    backup = ("backup", tmp_path / "backup", *only)
    for topic in "job-in", "job-out":
        source.create_topic(topic, 1)
    copies.write(source, "job-in", 1)
    other = begin(source, "other", "job-out")
    garam(source, *backup, *at_once)  # The transaction hides no committed record yet.

    job, consumer = begin(source, "job", "job-out"), copies.consumer_of(source, "job")
    # Wait for the group's coordinator: without one, librdkafka's producer can block beyond its timeout.
    call_coordinator(source, "job", "OffsetFetch", 7, group_id="job", topics=None)
    job.send_offsets_to_transaction([confluent_kafka.TopicPartition("job-in", 0, 1)],
                                    consumer.consumer_group_metadata(), SECONDS)
    job.commit_transaction(SECONDS)
    consumer.close()
    assert copies.committed(source, "job", "job-in")[0] == 1
    assert "job-out-0 has an open transaction" in garam(source, *backup, *at_once, code=1)
    assert not manifest_of(tmp_path / "backup")["topics"][0]["partitions"][0]["groups"]
    assert "job-out-0 has an open transaction" in cut_over(source, destination, *only, *at_once, "--force", code=1)

    with running(source, *backup) as waiting:
        other.abort_transaction(SECONDS)
        assert waiting.wait(SECONDS) == 0
    garam(destination, "restore", tmp_path / "backup")
    assert copies.committed(destination, "job", "job-in")[0] == 1
    assert [record[4] for record in copies.read(destination, "job-out")] == [b"job"]


def test_a_key_that_is_compacted_during_a_backup_is_saved(source, destination, tmp_path):
    source.create_topic("keys", 1, configs={"cleanup.policy": "compact", "segment.ms": "1000",
                                            "min.cleanable.dirty.ratio": "0", "delete.retention.ms": "1"})
    producer, begin_ms = copies.producer_of(source), int(time.time() * 1000) - 600_000

    def write(key, second, size=1):
        producer.produce("keys", b"x" * size, key, 0, timestamp=begin_ms + 1000 * second)
        copies.flush(producer)

    def await_offsets(*offsets):
        eventually(lambda: tuple(record[1] for record in copies.read(source, "keys")) == offsets, 60, pause=0.2)

    write("first", 0, 30_000)
    write("slow", 0, 200_000)
    write("replaced", 0)
    words = ("backup", tmp_path / "backup", "--topic", "keys")
    with running(source, *words, "--rate", "100K") as backup:
        eventually((tmp_path / "backup" / "00000001.data").exists)
        pause_process(backup)
        write("replaced", 5)
        write("last", 10)
        await_offsets(0, 1, 3, 4)
        backup.send_signal(signal.SIGCONT)
        assert backup.wait(SECONDS) == 0
    garam(destination, "restore", tmp_path / "backup")
    assert b"replaced" in [record[3] for record in copies.read(destination, "keys")]

    for second in 15, 20, 25:
        write("later", second)
    await_offsets(0, 1, 3, 4, 6, 7)
    assert "warning" not in garam(source, *words)


def test_a_backup_has_the_output_for_input_that_is_deleted_meanwhile(source, destination, tmp_path):
    for topic in "purge-a", "purge-in", "purge-out", "purge-scratch":
        source.create_topic(topic, 1)
    for size in 30_000, 100_000:
        copies.write(source, "purge-a", 1, value_bytes=size)
    copies.write(source, "purge-in", 3)
    with running(source, "backup", tmp_path / "backup", "--topic", "purge-.*", "--rate", "100K") as backup:
        eventually((tmp_path / "backup" / "00000001.data").exists)
        pause_process(backup)
        copies.write(source, "purge-out", 3)
        admin_call(source, "delete_records", [confluent_kafka.TopicPartition("purge-in", 0, 3)])
        admin_call(source, "delete_topics", ["purge-scratch"])
        backup.send_signal(signal.SIGCONT)
        assert backup.wait(SECONDS) == 0
    garam(destination, "restore", tmp_path / "backup")
    assert len(copies.read(destination, "purge-in") + copies.read(destination, "purge-out")) == 3


def test_markers_keep_old_records_as_in_the_source(source, destination, tmp_path):
    old_ms = int(time.time() * 1000) - 30 * DAY_MS
    source.create_topic("old", 1, configs={"segment.ms": str(60 * DAY_MS), "retention.ms": "-1"})
    begin(source, "old", "old", timestamp=old_ms).commit_transaction(SECONDS)
    eventually(lambda: copies.offsets_of(source, "old") == (0, 2), what="the marker")
    garam(source, "backup", tmp_path / "backup", "--topic", "old")
    garam(destination, "restore", tmp_path / "backup", "--rename", "old=restored")
    cut_over(source, destination, "--topic", "old")
    for topic in "old", "restored":
        garam(destination, "config", "set", "--topic", topic, f"retention.ms={DAY_MS}")
    destination.kill_all()
    destination.start().create_topic("plain", 1)
    for end in 1, 2:
        with destination.connect_leader("plain") as connection:
            connection.produce("plain", 0, wire.batch([b"x"], timestamp=old_ms))
        eventually(lambda end=end: copies.offsets_of(destination, "plain") == (end, end), what="retention")
    for topic in "old", "restored":
        assert copies.read(destination, topic) == copies.read(source, "old")
        assert destination.read_partition(topic, 0)[-1].attributes & CONTROL


def test_a_cut_over_fails_if_the_copy_has_lost_records_that_a_group_needs(source, destination):
    source.create_topic("expiring", 1)
    copies.write(source, "expiring", 3)
    copies.commit(source, "slow", "expiring", 1)
    words = ("--topic", "expiring", "--config", "retention.ms=1")
    with following(source, destination, *words):
        eventually(lambda: copies.offsets_of(destination, "expiring") == (3, 3), what="retention")
    assert "group slow has not finished" in cut_over(source, destination, *words, code=1)
    copies.commit(source, "slow", "expiring", 3)
    assert "has deleted offsets 0 to 2" in cut_over(source, destination, *words)


def test_copies_of_an_empty_log_notice_that_its_offsets_are_used_again(make_cluster, destination, tmp_path):
    source = make_cluster(1, SETTINGS).start()
    source.create_topic("refilled", 1)
    with rolled_back(source, "refilled", tmp_path):
        copies.write(source, "refilled", 3)
        copies.delete_records(source, "refilled", 3)
        with following(source, destination):
            garam(source, "backup", tmp_path / "backup")
    copies.write(source, "refilled", 5)
    assert "The source was truncated" in cut_over(source, destination, code=1)
    assert copies.copied_records(garam(source, "backup", tmp_path / "backup")) == 5
    assert copies.copied_records(garam(source, "backup", tmp_path / "backup")) == 0


@pytest.mark.parametrize("saved", [0, 1])
def test_a_backup_of_an_empty_log_notices_a_truncation_after_compaction(make_cluster, tmp_path, saved):
    source = make_cluster(1, SETTINGS).start()
    source.create_topic("t", 1, configs={**copies.EAGER_COMPACTION, "cleanup.policy": "compact,delete"})
    backup = ("backup", tmp_path / "backup")
    with rolled_back(source, "t", tmp_path):
        copies.write(source, "t", saved)
        garam(source, *backup)
        copies.write(source, "t", 6 - saved)
        copies.delete_records(source, "t", 6)
        garam(source, *backup)
    copies.fill_compacted(source, "t")  # It lacks offset 5.
    assert "was truncated" in garam(source, *backup)
    assert "warning" not in garam(source, *backup)


@pytest.mark.parametrize("is_changed", [False, True])
def test_a_repeated_cut_over_checks_that_the_source_has_not_changed(make_cluster, is_changed):
    source, destination = make_cluster(1, SETTINGS).start(), make_cluster(1, SETTINGS).start()
    for topic in "a", "b":
        source.create_topic(topic, 1)
        copies.write(source, topic, 3)
    with following(source, destination):
        ids = {topic: copies.own_configs(destination, topic)["garam.restore.id"] for topic in "ab"}

    # This is what a cut-over leaves if it is interrupted after opening the first topic.
    state = "".join(f"{restore_id}=3\n" for restore_id in ids.values())
    selection, checksum = wire.crc32c(b"\n\n"), wire.crc32c(state.encode())
    garam(destination, "config", "set", "--topic", "b",
          f"garam.restore.id={ids['b']},opening={selection:08x},source={checksum:08x}")
    garam(destination, "config", "unset", "--topic", "a", "garam.restore.id")
    assert "run it again with --cut-over" in garam(destination, "migrate", "--from", source.bootstrap(), code=1)
    if is_changed:
        copies.write(source, "b", 2)
        assert "have changed since an interrupted cut-over" in cut_over(source, destination, code=1)
        garam(destination, "topic", "delete", "a")
    assert copies.copied_records(cut_over(source, destination)) == (5 if is_changed else 0)
    for topic in "a", "b":
        copies.assert_same(source, destination, topic)
        copies.write(destination, topic, 1)


def test_copies_do_not_continue_a_log_that_was_replaced_meanwhile(make_cluster, destination, tmp_path):
    source = make_cluster(1, SETTINGS).start()
    for topic in "truncated", "recreated":
        source.create_topic(topic, 1)
        copies.write(source, topic, 3)
    source[1].terminate()
    shutil.copytree(source[1].data, tmp_path / "older")
    source.start().wait_whole("truncated")
    copies.write(source, "truncated", 3)
    backup = ("backup", tmp_path / "backup", "--topic", "recreated")
    with following(source, destination):
        garam(source, *backup)
    source[1].terminate()
    shutil.rmtree(source[1].data)
    shutil.move(tmp_path / "older", source[1].data)
    source.start().wait_whole("truncated")
    copies.write(source, "truncated", 5)
    assert "has truncated topic truncated" in cut_over(source, destination, "--topic", "truncated", code=1)

    garam(source, "topic", "delete", "recreated")
    source.create_topic("recreated", 1)
    begin(source, "open", "recreated")
    copies.write(source, "recreated", 5)
    assert "from another topic" in cut_over(source, destination, "--topic", "recreated", code=1)
    garam(source, *backup, "--transaction-wait", 0, code=1)
    assert "that backup has not finished" in garam(destination, "restore", tmp_path / "backup", code=1)


def test_a_migration_of_many_topics_notices_every_kind_of_change(make_cluster, destination):
    source = make_cluster(1, SETTINGS).start()
    for number in range(60):
        source.create_topic(f"t{number:02}", 1)
    with following(source, destination) as follower:
        cut_over(source, destination, "--topic", "t00")
        copies.write(source, "t58", 1)
        garam(source, "config", "set", "--topic", "t59", "retention.ms=99999999")
        source.create_topic("new", 1)
        eventually(lambda: copies.offsets_of(destination, "t58") == (0, 1) and "new" in destination.metadata().topics)
        eventually(lambda: "retention.ms" in copies.own_configs(destination, "t59"), pause=0.2)
        for cluster in source, destination:
            garam(cluster, "topic", "delete", "t00")
        source.create_topic("t00", 1)
        eventually(lambda: "t00" in destination.metadata().topics, what="the copy of the topic that was created again")
        cut_over(source, destination, "--topic", "new|t[0-5].")
        assert follower.wait(SECONDS) == 0
