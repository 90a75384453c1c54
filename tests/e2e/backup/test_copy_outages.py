"""Backups, cut-overs and offset resets with offline or read-only partitions, or after an interruption."""
import json
import time

import confluent_kafka
import pytest
from confluent_kafka import admin

from support import copies, garam_tools, two_replicas
from support.cluster import eventually
from support.copies import SECONDS, SETTINGS, begin, cut_over, garam, manifest_of, short_timeout
from support.majority_loss import await_replicated
from tools.cluster import wire

OFFSETS = "__consumer_offsets"
GROUPS = "cab"  # By their partition of OFFSETS.
WITH_ACLS = {**SETTINGS, "offsets.topic.replication.factor": 1, "allow.everyone.if.no.acl.found": "true",
             "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer"}


def allow(cluster, user, kind, name, pattern="literal"):
    """Also hides the resource from the other users."""
    client = admin.AdminClient({"bootstrap.servers": cluster.bootstrap()})
    acl = admin.AclBinding(kind, name, pattern, f"User:{user}", "*", "all", "allow")
    client.create_acls([acl])[acl].result(SECONDS)


def fill(cluster, replicas):
    cluster.create_topic("t", 1, replicas)
    copies.write(cluster, "t", 5)
    for group in GROUPS:
        copies.commit(cluster, group, "t", 3)
    await_replicated(cluster)
    return cluster.metadata().topics[OFFSETS].partitions


def test_offline_partitions_stop_a_backup_unless_it_may_be_stale(make_cluster, tmp_path):
    cluster = make_cluster(3, WITH_ACLS).start()
    kept = {GROUPS[index] for index, partition in enumerate(fill(cluster, 3)) if partition.leader != 3}
    cluster.create_topic("spread", 3, 1)
    copies.write(cluster, "spread", 3, partitions=3)
    allow(cluster, "admin", "topic", OFFSETS)
    eventually(lambda: all(OFFSETS not in cluster.metadata(node=node).topics for node in (1, 2, 3)))
    output = garam(cluster, "backup", tmp_path / "good")
    assert "3 groups" in output and "warning" not in output
    cluster[3].terminate()
    eventually(lambda: all(len(cluster.metadata(node=node).brokers) == 2 for node in (1, 2)), 30)
    backup = ("backup", tmp_path / "rest", *short_timeout(tmp_path))
    assert "cannot list all groups" in garam(cluster, *backup, "--topic", "t", code=1)
    output = garam(cluster, *backup, "--allow-stale")
    assert "groups without a coordinator" in output and "skipping partition spread-" in output
    assert copies.copied_records(output) == 7
    assert {group["id"] for group in manifest_of(tmp_path / "rest")["topics"][1]["partitions"][0]["groups"]} == kept


def test_a_cut_over_needs_force_if_the_user_cannot_check_the_coordinators(make_cluster, tmp_path):
    source, destination = make_cluster(1, WITH_ACLS).start(), make_cluster(1, SETTINGS).start()
    fill(source, 1)
    for group in GROUPS:
        allow(source, "ANONYMOUS", "group", group)
    allow(source, "admin", "group", "*")
    allow(source, "admin", "topic", OFFSETS)
    eventually(lambda: "cannot check that all groups" in garam(source, "backup", tmp_path / "backup"))
    assert "add --force" in cut_over(source, destination, code=1)
    assert "t" not in destination.metadata().topics
    assert "3 groups" in cut_over(source, destination, "--force")
    allow(source, "ANONYMOUS", "group", "a", "prefixed")
    eventually(lambda: "warning" not in garam(source, "backup", tmp_path / "backup"))


def test_a_stale_backup_names_an_open_transaction_and_stays_marked(make_cluster, tmp_path):
    cluster, directory = make_cluster(1, SETTINGS).start(), tmp_path / "backup"
    fill(cluster, 1)
    producer = begin(cluster, "open", "t")
    copies.write(cluster, "t", 4)
    assert "t-0 has an open transaction, so offsets 5 to 9" in garam(cluster, "backup", directory, "--allow-stale")
    assert "t was saved with --allow-stale" in garam(cluster, "backup", directory, "--verify")
    assert "t was saved with --allow-stale" in garam(cluster, "restore", directory, "--rename", "t=copy")
    producer.commit_transaction(SECONDS)
    assert copies.copied_records(garam(cluster, "backup", directory, "--topic", "t")) == 5
    assert "--allow-stale" not in garam(cluster, "backup", directory, "--verify")


def test_a_stale_backup_saves_the_records_if_a_broker_cannot_list_its_groups(make_cluster, tmp_path):
    cluster = make_cluster(3, {**SETTINGS, "garam.read.only.enable": "false"}).start()
    fill(cluster, 1)
    for node in {1, 2, 3} - {cluster.metadata().topics["t"].partitions[0].leader}:
        cluster[node].kill()
    eventually(lambda: all(each.leader < 0 for each in cluster.metadata().topics[OFFSETS].partitions), 30)
    output = garam(cluster, "backup", tmp_path / "backup", "--allow-stale", *short_timeout(tmp_path))
    assert "skipping the offsets of all groups" in output and copies.copied_records(output) == 5


def test_a_reset_ignores_other_coordinators_and_a_dry_run_accepts_read_only_partitions(make_cluster):
    cluster = make_cluster(5, SETTINGS).start()
    for topic, replicas in (OFFSETS, "1:2:3,3:4:5,3:4:5"), ("t", "1:2:3"), ("stale", "3:4:5"):
        assert garam_tools.call("kafka-topics", cluster.bootstrap(), "--create", "--topic", topic,
                                "--replica-assignment", replicas).code == 0
    group = GROUPS[0]
    await_replicated(cluster)
    copies.write(cluster, "t", 5)
    copies.commit(cluster, group, "t", 3)
    copies.commit(cluster, group, "stale", 0)
    for node in 4, 5:
        cluster[node].kill()
    eventually(lambda: "read-only" in garam(cluster, "topic", "describe", "stale"), 30, pause=0.2)

    def reset(topic, *words):
        return garam_tools.call("kafka-consumer-groups", cluster.bootstrap(), "--group", group, "--topic", topic,
                                "--reset-offsets", "--export", *words).out

    assert "stale,0,0" in reset("stale", "--to-current", "--dry-run")
    assert "may be out of date" in reset("stale", "--to-current", "--execute")
    assert "t,0,4" in reset("t", "--shift-by", "1", "--execute")


@pytest.mark.long
def test_a_copied_offset_skips_no_record_after_an_unclean_election(make_cluster, tmp_path):
    cluster = make_cluster(3, SETTINGS).start()
    two_replicas.create(cluster, "jobs", [1, 2], unclean_leader_election_enable="true")
    two_replicas.produce(cluster, "jobs", "kept")
    cluster[2].kill()
    two_replicas.produce(cluster, "jobs", "lost")
    settings = {"bootstrap.servers": cluster.bootstrap(), "group.id": "readers", "enable.auto.commit": False}
    with confluent_kafka.Consumer(settings) as consumer:
        lost = consumer.get_watermark_offsets(confluent_kafka.TopicPartition("jobs", 0), SECONDS)[1] - 1
        consumer.assign([confluent_kafka.TopicPartition("jobs", 0, lost)])
        consumer.commit(consumer.poll(SECONDS), asynchronous=False)
    cluster[1].kill()
    cluster[2].start()
    two_replicas.wait_leader(cluster, "jobs", 2)
    two_replicas.produce(cluster, "jobs", "new")
    cluster[1].start()
    garam(cluster, "health", "--wait", int(SECONDS))
    assert "was truncated after its commit" in garam(cluster, "backup", tmp_path / "backup")
    garam(cluster, "restore", tmp_path / "backup", "--rename", "jobs=copy")
    with confluent_kafka.Consumer(settings) as consumer:
        assert consumer.committed([confluent_kafka.TopicPartition("copy", 0)], SECONDS)[0].offset == lost


def test_no_copy_keeps_a_key_whose_tombstone_has_expired(make_cluster, tmp_path):
    source, destination = (make_cluster(1, SETTINGS).start() for _ in range(2))
    last_values = {"deleted": None, "replaced": "new"}
    for topic in last_values:
        source.create_topic(topic, 1, configs={"cleanup.policy": "compact", "segment.ms": "1000",
                                               "min.cleanable.dirty.ratio": "0", "delete.retention.ms": "1"})
    producer, begin_ms = copies.producer_of(source), int(time.time() * 1000) - 600_000

    def write(second, key, value=None):
        for topic, last in last_values.items():
            producer.produce(topic, value or last, key, 0, timestamp=begin_ms + 1000 * second)
        copies.flush(producer)

    write(0, "key", "old")
    garam(source, "backup", tmp_path / "finished")
    source.create_topic("blocked", 1)
    blocker = begin(source, "open", "blocked")
    copies.write(source, "blocked", 1)
    garam(source, "backup", tmp_path / "unfinished", "--transaction-wait", 0, code=1)
    migrate = ("migrate", "--from", source.bootstrap())
    finish = (*migrate, "--cut-over", "--quiet-period", 0)
    garam(destination, *finish, code=1)
    for second, key, value in (5, "key", "older"), (10, "key", None), (15, "other", "value"):
        write(second, key, value)
    eventually(lambda: [copies.read(source, topic)[0][1] for topic in last_values] == [3, 2], 60, pause=0.2)
    garam(source, "backup", tmp_path / "finished", "--transaction-wait", 0, code=1)
    blocker.abort_transaction(SECONDS)

    for name in "finished", "unfinished":
        output = garam(source, "backup", tmp_path / name)
        assert "topic deleted had tombstones that expired" in output and "topic replaced" not in output
        garam(destination, "restore", tmp_path / name, "--topic", "deleted", "--rename", f"deleted={name}")
        assert copies.read(destination, name) == copies.read(source, "deleted")
        assert "warning" not in garam(source, "backup", tmp_path / name)
        until = time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(begin_ms // 1000 + 2))
        restore = ("restore", tmp_path / name, "--until", until, "--topic")
        assert "--topic deleted@1" in garam(destination, *restore, "deleted", "--rename", "deleted=past", code=1)
        assert "is compacted" in garam(destination, *restore, "deleted@1", "--rename", f"deleted@1={name}-past")
        assert len(copies.read(destination, f"{name}-past")) == 1
    for words in migrate, finish, (*finish, "--force"):
        assert "topic deleted has keys that the source has deleted" in garam(destination, *words, code=1)
    garam(destination, *finish, "--topic", "replaced")
    garam(destination, *finish, "--topic", "deleted", "--no-key-check")


def back_up_without_key_check(cluster, directory, topic):
    """Leaves the directory as release 72d49aba would."""
    garam(cluster, "topic", "alter", topic, "--set", "delete.retention.ms=3600000")
    garam(cluster, "backup", directory)
    head, body = (directory / "manifest.jsonl").read_text().replace(',"keys_checked":1', "").split("\n", 1)
    head = json.dumps({**json.loads(head), "crc32c": wire.crc32c(body.encode())})
    (directory / "manifest.jsonl").write_text(f"{head}\n{body}")


def test_the_keys_that_a_release_has_saved_are_checked(make_cluster, tmp_path):
    cluster, directory = make_cluster(1, SETTINGS).start(), tmp_path / "backup"
    cluster.create_topic("other", 1)
    cluster.create_topic("keys", 1, configs={"cleanup.policy": "compact", "segment.ms": "1000",
                                             "min.cleanable.dirty.ratio": "0", "delete.retention.ms": "1"})
    producer, begin_ms = copies.producer_of(cluster), int(time.time() * 1000) - 600_000
    for second, key, value in (0, "gone", "old"), (5, "gone", None), (10, "kept", "value"):
        producer.produce("keys", value, key, 0, timestamp=begin_ms + 1000 * second)
        copies.flush(producer)
        if second == 0:
            garam(cluster, "backup", directory)
    eventually(lambda: len(copies.read(cluster, "keys")) == 1, 60, pause=0.2)
    back_up_without_key_check(cluster, directory, "keys")
    garam(cluster, "backup", directory, "--topic", "other")
    assert "had tombstones that expired" in garam(cluster, "backup", directory)
    assert manifest_of(directory)["topics"][-1]["keys_checked"] == 1
    garam(cluster, "restore", directory, "--topic", "keys", "--rename", "keys=copy")
    assert copies.read(cluster, "copy") == copies.read(cluster, "keys")
