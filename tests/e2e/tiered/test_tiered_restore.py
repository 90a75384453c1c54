"""garam restore from a tiered cluster's object store, backups in a bucket, and copies of tiered topics."""
import json
import os
import subprocess

import pytest

from support import copies, layouts, object_stores, prometheus, secure, share_wire, two_replicas
from support.cluster import await_line, eventually
from support.copies import garam
from support.object_stores import BUCKET
from support.tiering import await_snapshot
from tools.cluster.ports import HOST, free_ports

URL = f"s3://{BUCKET}/main"
SETTINGS = {**copies.SETTINGS, **share_wire.FAST_SETTINGS, "garam.remote.roll.ms": 1,
            "log.retention.check.interval.ms": 50, "garam.remote.block.bytes": 256,
            "garam.remote.snapshot.interval.ms": 200}
TIERED = {"remote.storage.enable": "true", "local.retention.ms": "1", "file.delete.delay.ms": "0"}
EARLIEST_LOCAL = -4
AGE = "garam_remote_snapshot_age_seconds"


@pytest.fixture
def s3(request, tmp_path, monkeypatch):
    """The commands find the server in their environment, and nothing else."""
    is_real = getattr(request, "param", None) == "seaweedfs"
    with object_stores.SeaweedFs(tmp_path / "seaweedfs") if is_real else object_stores.MockS3() as server:
        for name in [name for name in os.environ if name.startswith("AWS_")]:
            monkeypatch.delenv(name)
        for name, value in {**server.environment(), "AWS_EC2_METADATA_DISABLED": "true",
                            "AWS_CONFIG_FILE": str(tmp_path / "none"),
                            "AWS_SHARED_CREDENTIALS_FILE": str(tmp_path / "none")}.items():
            monkeypatch.setenv(name, value)
        yield server


def settings_of(s3):
    return {**SETTINGS, **s3.settings(), "rsm.config.key.prefix": "main/"}


def printed(cluster, *words):
    ended = subprocess.run(copies.command(cluster, *words), capture_output=True, text=True, timeout=copies.SECONDS,
                           check=False)
    assert ended.returncode == 0, ended.stderr
    return ended.stdout


def await_only_remote(cluster, topic, partition=0):
    def local_start():
        with cluster.connect_leader(topic, partition) as connection:
            topics = [{"name": topic, "partitions": [{"partition_index": partition, "timestamp": EARLIEST_LOCAL}]}]
            (found,) = connection.call("ListOffsets", 8, replica_id=-1, topics=topics)["topics"]
            return found["partitions"][0]["offset"]

    end = copies.offsets_of(cluster, topic, partition)[1]
    eventually(lambda: local_start() == end, 60, f"{topic}-{partition} is only remote", 0.05)


def write_segments(cluster, topic, count):
    """Each has ten records, or is divided further."""
    for _ in range(count):
        copies.write(cluster, topic, 10, value_bytes=100, batch_num_messages=2)
        await_only_remote(cluster, topic)


def newest_snapshot(s3):
    with s3.lock:
        return json.loads(s3.objects[max(key for key in s3.objects if key.endswith(".jsonl"))].splitlines()[1])


def segments_of(s3):
    return [key for key in s3.keys("main/") if key.endswith(".log")]


def offsets_in(key):
    end, base = key.rsplit("/", 1)[1].split("-")[:2]
    return range(int(base), int(end))


@pytest.mark.parametrize("s3", ["mock", pytest.param("seaweedfs", marks=pytest.mark.extended)], indirect=True)
def test_a_cluster_is_restored_after_all_brokers_are_wiped(make_cluster, s3):
    cluster = make_cluster(3, {**settings_of(s3), "authorizer.class.name": secure.AUTHORIZER,
                               "super.users": "User:ANONYMOUS"}).start()
    for topic, partitions in ("orders", 2), ("payments", 1):
        cluster.create_topic(topic, partitions, configs=TIERED)
    cluster.create_topic("plain", 1, configs={"retention.ms": "123456789"})
    copies.write(cluster, "plain", 7)
    copies.write_transactions(cluster, "payments")
    copies.write(cluster, "orders", 20, 2, compression_type="zstd")
    await_only_remote(cluster, "orders")
    leader = cluster.leader("orders")
    assert leader.terminate() == 0  # The next objects have another epoch.
    leader.start()
    cluster.wait_ready()
    write_segments(cluster, "orders", 2)
    copies.delete_records(cluster, "orders", 3)
    for topic, partition in ("orders", 1), ("payments", 0):
        await_only_remote(cluster, topic, partition)
    expected = {topic: copies.read(cluster, topic) for topic in ("orders", "payments")}
    assert [record[4] for record in expected["payments"]] == [b"committed"] * 2

    # An open transaction keeps the following segments from being uploaded.
    unfinished = copies.producer_of(cluster, transactional_id="open", transaction_timeout_ms=900_000)
    unfinished.init_transactions(copies.SECONDS)
    unfinished.begin_transaction()
    unfinished.produce("payments", "open", partition=0)
    copies.flush(unfinished)
    copies.write(cluster, "payments", 4)
    for topic, offset in ("orders", 25), ("payments", 15), ("plain", 7):
        copies.commit(cluster, "billing", topic, offset, "note")
    assert share_wire.alter_offsets(cluster, "workers", {"payments": {0: 14}})["error_code"] == 0
    garam(cluster, "acl", "allow", "alice", "read", "topic:orders")
    acls = printed(cluster, "acl", "list")
    assert "alice" in acls
    eventually(lambda: any(key.endswith(f"-{3:020}") for key in s3.keys()), what="the start marker", pause=0.05)
    await_snapshot(s3.keys)

    del unfinished  # It would create its topic in the new cluster.
    cluster.kill_all()
    for broker in cluster.brokers.values():
        broker.wipe()
    cluster.start()
    before = s3.keys()
    (old_id,) = {key.split("/")[1] for key in before}
    output = garam(cluster, "restore", URL, "--acls")
    for text in ("Restored 3 topics and the offsets of 2 groups", "Added 1 ACL", "the snapshot is from 20",
                 "payments-0 lacks offsets 12 to 16, which were not uploaded", "a transaction may be incomplete",
                 "topic plain was not tiered, so it lacks its 7 offsets"):
        assert text in output
    assert "orders-" not in output
    for topic, records in expected.items():
        assert copies.read(cluster, topic, "read_uncommitted") == records
        assert copies.own_configs(cluster, topic) == TIERED
    assert [copies.offsets_of(cluster, topic) for topic in ("orders", "payments", "plain")] == [
        (3, 30), (0, 12), (0, 0)]
    assert [copies.committed(cluster, "billing", topic) for topic in ("orders", "payments", "plain")] == [
        (25, "note"), (12, "note"), (0, "note")]
    assert share_wire.offsets(cluster, "workers")["payments", 0][0] == 12
    assert copies.own_configs(cluster, "plain") == {"retention.ms": "123456789"}
    assert printed(cluster, "acl", "list") == acls

    write_segments(cluster, "orders", 1)
    assert len(copies.read(cluster, "orders")) == len(expected["orders"]) + 10
    assert s3.keys(f"main/{old_id}/") == before
    output = garam(cluster, "restore", URL, code=1)
    assert "has the objects of 2 clusters" in output and old_id in output
    result = json.loads(printed(cluster, "restore", f"{URL}/{old_id}", "-t", "payments", "--rename", "payments=again",
                                "--json"))
    assert result["missing"] == [
        {"topic": "payments", "partition": 0, "first_offset": 12, "last_offset": 16, "cause": "not_uploaded"}]
    assert copies.read(cluster, "again") == expected["payments"]


def test_missing_and_damaged_objects_are_named_and_a_restore_continues(make_cluster, s3):
    source = make_cluster(1, settings_of(s3)).start()
    destination = make_cluster(1, copies.SETTINGS).start()
    source.create_topic("orders", 1, configs=TIERED)
    write_segments(source, "orders", 4)
    records = copies.read(source, "orders")
    await_snapshot(s3.keys)
    source.kill_all()
    segments = segments_of(s3)
    (marker,) = [key for key in s3.keys() if "/start-" in key]

    def restore(name, *words, code=1):
        return garam(destination, "restore", URL, "--rename", f"orders={name}", *words, code=code)

    for key in segments[0], segments[1], segments[-1], marker:
        intact = s3.drop(key)
        assert key[:key.rindex("/") + 21] in restore("copy").split("error:")[1]
        s3.objects[key] = intact[:-1]
        assert f"{key} with {'the leader epochs' if key == marker else 'offsets'}" in restore("copy").split("error:")[1]
        s3.objects[key] = intact
    snapshot = [key for key in s3.keys() if key.endswith(".jsonl")][-1]
    s3.corrupt(snapshot, 100)
    assert f"{snapshot} is damaged" in restore("copy")
    s3.corrupt(snapshot, 100)
    assert "copy" not in printed(destination, "topic", "list")

    for position in 200, -1:
        s3.corrupt(segments[-1], position)
        assert f"{segments[-1]} is damaged" in restore("copy")
        s3.corrupt(segments[-1], position)
    writes = s3.requests["PUT"] + s3.requests["DELETE"]
    output = restore("copy", code=0)
    assert 0 < copies.copied_records(output) < len(records)
    assert "skipping remote.storage.enable=true" in output and "skipping local.retention.ms=1" in output
    assert copies.read(destination, "copy") == records
    assert copies.own_configs(destination, "copy") == {"file.delete.delay.ms": "0"}

    intact = s3.drop(segments[1])
    s3.corrupt(segments[-1], 50)
    assert f"{segments[-1]} is damaged" in restore("gap", "--allow-incomplete")
    s3.corrupt(segments[-1], 50)
    s3.objects[segments[1]] = intact
    assert "the missing objects of topic gap have changed" in restore("gap")
    s3.drop(segments[1])
    assert "the restore is incomplete" in restore("rest", "--allow-incomplete")
    assert copies.read(destination, "rest") == [each for each in records if each[1] not in offsets_in(segments[1])]
    copies.write(destination, "rest", 1)
    assert s3.requests["PUT"] + s3.requests["DELETE"] == writes


def test_a_directory_store_is_restored_with_topics_that_are_newer_than_the_snapshot(make_cluster, tmp_path):
    root = tmp_path / "objects"
    source = make_cluster(1, {**SETTINGS, "remote.log.storage.system.enable": "true", "rsm.config.dir": root}).start()
    destination = make_cluster(1, copies.SETTINGS).start()
    copies.write_compacted(source, "old")
    garam(source, "config", "set", "--topic", "old", "cleanup.policy=delete", *map("=".join, TIERED.items()))
    await_only_remote(source, "old")
    source.create_topic("late", 1, configs={"remote.log.delete.on.disable": "true"})
    await_snapshot(lambda: map(str, root.glob("*/cluster/[0-9]*")))
    (snapshots,) = root.glob("*/cluster")
    assert source[1].terminate() == 0
    kept = {path: path.read_bytes() for path in snapshots.glob("*.jsonl")}
    source.start()
    source.create_topic("new", 1, configs=TIERED)
    garam(source, "config", "set", "--topic", "late", *map("=".join, TIERED.items()))
    for topic in "new", "late":
        write_segments(source, topic, 1)
    expected = {topic: copies.read(source, topic) for topic in ("old", "new", "late")}
    source.kill_all()
    for path in snapshots.iterdir():
        path.unlink()
    for path, contents in kept.items():
        path.write_bytes(contents)

    output = garam(destination, "restore", root, code=1)
    assert "Restored 2 topics" in output and "lacks 1 topic that the snapshot does not name" in output
    options = output.split("restore it with ")[1].splitlines()[0].replace("NAME", "new").split()
    garam(destination, "restore", snapshots.parent, *options)
    assert {topic: copies.read(destination, topic) for topic in expected} == expected

    until = ["--topic", "old", "--rename", "old=early", "--until", "2001-01-01T00:00"]
    assert copies.copied_records(garam(destination, "restore", f"file://{root}", *until)) == 0


@pytest.mark.extended
def test_an_offline_partition_does_not_end_the_snapshots(make_cluster, s3):
    cluster = make_cluster(3, settings_of(s3)).start()
    cluster.create_topic("orders", 3, 1, TIERED)
    # The group's offset is from before an unclean election, and only the partition's leader can check it.
    two_replicas.create(cluster, "jobs", [3, 1], unclean_leader_election_enable="true")
    copies.commit(cluster, "workers", "jobs", 1, leader_epoch=1)
    cluster[1].kill()
    two_replicas.produce(cluster, "jobs", "lost")
    cluster[3].kill()
    cluster[1].start()
    two_replicas.wait_leader(cluster, "jobs", 1)
    cluster[3].start()
    cluster.wait_ready()
    two_replicas.keep_only(cluster, "jobs", 1)
    await_snapshot(s3.keys)
    cluster[1].kill()
    eventually(lambda: newest_snapshot(s3)["topics"][0].get("stale"), 120, "a snapshot with an offline partition", 0.2)
    assert "the logs may lack more offsets" in garam(cluster, "restore", URL, "-t", "orders", "--rename=orders=copy")


def test_an_authorizer_without_super_users_gives_a_warning_and_no_partial_snapshot(make_cluster, s3):
    cluster = make_cluster(1, {**settings_of(s3), "authorizer.class.name": secure.AUTHORIZER,
                               "allow.everyone.if.no.acl.found": "true"}).start()
    cluster.create_topic("orders", 1, configs=TIERED)
    await_line(cluster[1], "every broker needs super.users")
    health = copies.command(cluster, "health")
    eventually(lambda: b"failures of tiered storage" in subprocess.run(health, capture_output=True, check=False).stdout,
               what="a problem in garam health", pause=0.2)
    assert not [key for key in s3.keys() if "/cluster/" in key]


def test_snapshots_with_logins_dedicated_controllers_and_failures(make_cluster, s3):
    cluster = make_cluster(4, settings_of(s3))
    security = secure.configure(cluster)
    (controller,) = layouts.with_controllers(cluster, 1, "controller.quorum.voters")
    cluster[1].settings["rsm.config.storage.s3.bucket.name"] = "absent"
    cluster[2].settings["garam.http.listener"] = f"{HOST}:{free_ports(1)[0]}"
    cluster[2].settings["super.users"] += ";User:ANONYMOUS"
    cluster[3].settings["super.users"] = f"User:{secure.ADMIN}"
    for broker in cluster.brokers.values():
        broker.start()
    del cluster.brokers[controller.node]
    try:
        cluster.wait_ready()
        check_snapshots(cluster, security, s3)
    finally:
        cluster.brokers[controller.node] = controller


def check_snapshots(cluster, security, s3):
    def age():
        return prometheus.series(cluster.admin(2, "/metrics")[1]).get(AGE)

    cluster.create_topic("plain", 3)
    assert age() is None and not s3.requests
    cluster.create_topic("orders", 3, configs=TIERED)
    security.add_acl("alice", "Read", "topic", "orders")
    security.add_scram_user("carol", "SCRAM-SHA-256")
    login = "--command-config", security.properties_file(secure.ADMIN)
    garam(cluster, "group", "reset", "billing", "orders", "--to", "earliest", *login)
    await_line(cluster[1], "cannot update the cluster's snapshots in s3://absent/main, and will retry: cannot list")
    await_snapshot(s3.keys)
    snapshot = newest_snapshot(s3)
    assert [topic["name"] for topic in snapshot["topics"]] == ["orders", "plain"]
    assert [group["id"] for group in snapshot["topics"][0]["partitions"][0]["groups"]] == ["billing"]
    assert [acl["principal"] for acl in snapshot["acls"]] == ["User:alice"]
    assert snapshot["users"] == [{"name": "carol", "credentials": [{"mechanism": 1, "iterations": 4096}]}]
    assert age() is not None

    s3.failures = {"LIST": (403, "AccessDenied")}
    eventually(lambda: age() > 1, what="the age grows")
    s3.hang()
    requests = s3.requests["LIST"]
    eventually(lambda: s3.requests["LIST"] > requests, what="a hanging request")
    assert cluster[2].terminate() == 0 and "timed out while stopping threads" not in cluster[2].log_text()


@pytest.mark.parametrize("s3", ["mock", pytest.param("seaweedfs", marks=pytest.mark.extended)], indirect=True)
def test_a_backup_in_a_bucket_is_continued_verified_and_restored(make_cluster, s3):
    source, destination = (make_cluster(1, copies.SETTINGS).start() for _ in range(2))
    url = f"s3://{BUCKET}/backups/main"
    assert "has neither a backup nor" in garam(destination, "restore", url, code=1)
    # A run reads the copy of such a topic again, to look for deleted keys.
    source.create_topic("orders", 2, configs={"cleanup.policy": "compact", "delete.retention.ms": "1"})
    copies.write(source, "orders", 80, 2, value_bytes=500_000)
    assert copies.copied_records(garam(source, "backup", url)) == 80
    copies.write(source, "orders", 5, 2)
    copies.commit(source, "billing", "orders", 41)
    assert copies.copied_records(garam(source, "backup", url)) == 5
    assert len(s3.keys("backups/main/0")) >= 3
    assert "is not a backup" in garam(source, "backup", f"s3://{BUCKET}/backups", code=1)
    assert "The backup is intact: 85 records" in garam(source, "backup", "--verify", url)
    garam(destination, "restore", url)
    copies.assert_same(source, destination, "orders")
    assert copies.committed(destination, "billing", "orders") == (41, None)


def test_backup_and_migration_copy_remote_records_through_delays_and_outages(make_cluster, s3, tmp_path):
    source = make_cluster(1, {**settings_of(s3), "remote.fetch.max.wait.ms": 1,
                              "garam.remote.snapshot.interval.ms": 3_600_000}).start()
    destination = make_cluster(1, copies.SETTINGS).start()
    for topic in "saved", "migrated":
        source.create_topic(topic, 1, configs=TIERED)
        copies.write_transactions(source, topic)
        write_segments(source, topic, 1)
    backup = "backup", tmp_path / "backup", "--topic", "saved"
    migrate = "migrate", "--from", source.bootstrap(), "--cut-over", "--quiet-period", 0, "--topic", "migrated"

    s3.delay = 0.02  # Fetches return no records while a block is being downloaded.
    s3.failures = {"GET": (403, "AccessDenied")}
    assert "saved-0" in garam(source, *backup, *copies.short_timeout(tmp_path), code=1)
    for cluster, words in (source, backup), (destination, migrate):
        s3.failures = {"GET": (403, "AccessDenied")}
        enough = s3.requests["GET"] + 3  # The broker repeats a download only after it has reported the failure.
        with subprocess.Popen(copies.command(cluster, *words)) as running:
            eventually(lambda enough=enough: s3.requests["GET"] >= enough, 60, "failed downloads")
            s3.failures = {}
            assert running.wait(2 * copies.SECONDS) == 0
    write_segments(source, "saved", 1)
    assert copies.copied_records(garam(source, *backup)) == 10
    garam(destination, "restore", tmp_path / "backup")
    for topic in "saved", "migrated":
        copies.assert_same(source, destination, topic)


def test_a_restore_explains_a_missing_prefix_and_disabled_uploads(make_cluster, tmp_path):
    root = tmp_path / "objects"
    cluster = make_cluster(1, {**SETTINGS, "remote.log.storage.system.enable": "true", "rsm.config.dir": root,
                               "rsm.config.key.prefix": "main/"}).start()
    cluster.create_topic("frozen", 1, configs=TIERED)
    write_segments(cluster, "frozen", 1)
    garam(cluster, "config", "set", "--topic", "frozen", "remote.log.copy.disable=true", "local.retention.ms=-2")
    await_snapshot(lambda: map(str, root.glob("main/*/cluster/[0-9]*")))
    assert "rsm.config.key.prefix" in garam(cluster, "restore", root, code=1)
    warning = "has remote.log.copy.disable=true"
    assert f"topic kept {warning}" in garam(cluster, "restore", root / "main", "--rename", "frozen=kept",
                                            "--config", "remote.storage.enable=true")
    assert warning not in garam(cluster, "restore", root / "main", "--topic", "frozen", "--rename", "frozen=uploaded",
                                "--config", "remote.log.copy.disable=false")
