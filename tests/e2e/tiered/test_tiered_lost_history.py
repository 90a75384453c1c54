"""A store that has the objects of a history which an unclean election or a recovery has replaced."""
import pathlib
import shutil

import pytest

from support import copies, garam_tools, majority_loss, tiering, two_replicas
from support import share_wire as share
from support.cluster import eventually
from support.copies import garam
from tools.cluster import wire

TIERED = {"remote.storage.enable": "true", "file.delete.delay.ms": "0"}


class Store:
    def __init__(self, root: pathlib.Path):
        self.root = root
        root.mkdir()

    def having(self, value):
        return [path for path in self.root.glob("*/*/*/*.log") if value.encode() in path.read_bytes()]

    def upload(self, cluster, *values):
        for value in values:
            two_replicas.produce(cluster, "jobs", value)
            eventually(lambda value=value: self.having(value), 60, f"the upload of {value}", 0.05)

    def await_snapshot(self):
        tiering.await_snapshot(lambda: map(str, self.root.glob("*/cluster/*-*")))

    def restore(self, cluster, name, *words, code=0, topic="jobs"):
        return garam(cluster, "restore", self.root, "--topic", topic, "--rename", f"{topic}={name}", "--replicas", 1,
                     "--config", "remote.storage.enable=false", *words, code=code)


@pytest.fixture
def store(tmp_path):
    return Store(tmp_path / "store")


def settings_of(store):
    return {**copies.SETTINGS, "log.retention.check.interval.ms": 50, "garam.remote.snapshot.interval.ms": 200,
            "remote.log.storage.system.enable": "true", "rsm.config.storage.root": store.root}


@pytest.fixture
def cluster(make_cluster, store):
    return make_cluster(3, {**settings_of(store), "garam.remote.roll.ms": 1}).start()


def values_of(cluster, topic):
    return [value for record in copies.read(cluster, topic) if (value := record[4].decode()) != two_replicas.MARK]


def recover(cluster, *words):
    """Broker 1 survives, and has been stopped."""
    cluster[2].kill()
    cluster[3].kill()
    cluster[1].start()
    eventually(lambda: majority_loss.garam(cluster, "cluster", "recover", "--lost", "2,3", "--yes", *words).code == 0,
               60, "the recovery", 0.5)


def test_records_that_an_unclean_election_has_lost_are_not_restored(cluster, store):
    two_replicas.create(cluster, "jobs", [1, 2], unclean_leader_election_enable="true", **TIERED)
    store.upload(cluster, "kept")
    cluster[2].kill()
    store.upload(cluster, "lost-1", "lost-2", "lost-3", "lost-4")
    cluster[1].kill()
    cluster[2].start()
    two_replicas.wait_leader(cluster, "jobs", 2)
    store.upload(cluster, "new-1", "new-2")
    cluster[1].start()
    cluster.wait_whole("jobs")
    # The lost history has also enabled tiering again, which began a higher generation.
    (lost,) = store.having("lost-1")
    end, base, epoch, generation, rest = lost.name.split("-", 4)
    shutil.copy(lost, lost.with_name(f"{end}-{base}-{epoch}-{int(generation) + 1}-{rest}"))
    lost.with_name(f"start-{int(generation) + 1:020}-{int(epoch):010}-{0:020}").touch()
    store.await_snapshot()
    assert "jobs-0 had lost records" in store.restore(cluster, "copy")
    assert values_of(cluster, "copy") == ["kept", "new-1", "new-2"]

    for path in store.having("new-"):
        path.unlink()
    assert "are missing" in store.restore(cluster, "incomplete", code=1)

    copies.delete_records(cluster, "jobs", copies.offsets_of(cluster, "jobs")[1])
    store.await_snapshot()
    store.restore(cluster, "empty")
    assert values_of(cluster, "empty") == []


def test_a_group_offset_from_a_lost_history_is_lowered_although_the_partition_is_offline(cluster, store):
    two_replicas.create(cluster, "jobs", [1, 2], unclean_leader_election_enable="true", **TIERED)
    copies.commit(cluster, "workers", "jobs", 0)
    cluster.wait_whole("__consumer_offsets")
    store.upload(cluster, "kept")
    cluster[2].kill()
    store.upload(cluster, "lost-1", "lost-2", "lost-3")
    end, _, epoch, _ = max(store.having("lost-3")).name.split("-", 3)
    copies.commit(cluster, "workers", "jobs", int(end), leader_epoch=int(epoch))
    cluster[1].kill()
    cluster[2].start()
    two_replicas.wait_leader(cluster, "jobs", 2)
    values = [f"new-{number}" for number in range(5)]
    store.upload(cluster, *values)
    cluster[1].start()
    cluster.wait_whole("jobs")
    two_replicas.keep_only(cluster, "jobs", 2)
    cluster[2].kill()
    store.await_snapshot()
    warnings = store.restore(cluster, "copy")
    offset, _ = copies.committed(cluster, "workers", "copy")
    assert f"group workers gets offset {offset} in jobs-0" in warnings
    assert [record[4].decode() for record in copies.read(cluster, "copy") if record[1] >= offset] == values
    assert "group workers" not in store.restore(cluster, "records-only", "--no-groups")

    for marker in store.root.glob("*/*/*/start-*"):
        marker.write_text("damaged")
    store.restore(cluster, "incomplete", "--allow-incomplete", code=1)
    assert copies.committed(cluster, "workers", "incomplete")[0] <= offset


def test_a_group_skips_no_record_if_a_second_election_brings_back_the_first_history(make_cluster, store):
    cluster = make_cluster(3, {**settings_of(store), **share.FAST_SETTINGS, "garam.remote.roll.ms": 1}).start()
    two_replicas.create(cluster, "jobs", [1, 2], unclean_leader_election_enable="true", **TIERED)
    copies.commit(cluster, "workers", "jobs", 0)
    cluster.wait_whole("__consumer_offsets")
    share.alter_offsets(cluster, "queue", {"jobs": {0: 0}})
    cluster[2].kill()
    store.upload(cluster, "first-1", "first-2", "first-3")
    cluster[1].kill()
    cluster[2].start()
    two_replicas.wait_leader(cluster, "jobs", 2)
    store.upload(cluster, "second-1", "second-2")
    end, _, epoch, _ = max(store.having("second-2")).name.split("-", 3)
    copies.commit(cluster, "workers", "jobs", int(end), leader_epoch=int(epoch))
    assert share.alter_offsets(cluster, "queue", {"jobs": {0: int(end)}})["error_code"] == 0
    cluster[2].kill()
    cluster[1].start()
    two_replicas.wait_leader(cluster, "jobs", 1)
    store.upload(cluster, "first-4")
    cluster[2].start()
    cluster.wait_whole("jobs")
    store.await_snapshot()
    store.restore(cluster, "copy")
    garam(cluster, "cluster", "recover", "--yes")
    first = min(record[1] for record in copies.read(cluster, "jobs") if record[4] == b"first-1")
    for topic in "copy", "jobs":
        assert copies.committed(cluster, "workers", topic)[0] <= first, topic
    eventually(lambda: share.offsets(cluster, "queue")["jobs", 0][0] <= first, what="the cut of the share group")


def test_a_paused_leader_forgets_the_remote_records_of_its_lost_history(cluster, store):
    two_replicas.create(cluster, "jobs", [1, 2], unclean_leader_election_enable="true", local_retention_bytes="1",
                        **TIERED)
    cluster[2].kill()
    store.upload(cluster, "lost-1", "lost-2")
    tiering.await_local_start(cluster, "jobs", 4)
    assert values_of(cluster, "jobs") == ["lost-1", "lost-2"]
    values = [f"new-{number}" for number in range(9)]
    with cluster.paused(1):
        cluster[2].start()
        two_replicas.wait_leader(cluster, "jobs", 2)
        store.upload(cluster, *values)
        tiering.await_local_start(cluster, "jobs", 11)
    cluster.wait_whole("jobs")
    cluster[2].kill()
    two_replicas.wait_leader(cluster, "jobs", 1)
    assert values_of(cluster, "jobs") == values


def test_a_rebuilt_replica_detects_a_retried_batch(cluster, store):
    two_replicas.create(cluster, "jobs", [1, 2], unclean_leader_election_enable="true")
    cluster[2].kill()
    copies.write(cluster, "jobs", 100, batch_num_messages=1)
    assert cluster[1].terminate() == 0
    cluster[2].start()
    two_replicas.wait_leader(cluster, "jobs", 2)
    cluster[1].start()
    cluster.wait_whole("jobs")
    garam(cluster, "config", "set", "--topic", "jobs", "remote.storage.enable=true", "local.retention.bytes=1")
    batch = wire.batch([b"once"], producer=(777, 0, 0))
    with cluster.connect_leader("jobs") as connection:
        assert connection.produce("jobs", 0, batch).error == wire.NONE
    store.upload(cluster, "later")
    eventually(lambda: not any(b"once" in path.read_bytes() for path in cluster[1].data.glob("jobs-0.*[0-9]/*.log")),
               what="the local deletion on broker 1")
    cluster[2].kill()
    two_replicas.wait_leader(cluster, "jobs", 1)
    with cluster[1].connect() as connection:
        eventually(lambda: connection.produce("jobs", 0, batch).error == wire.NONE, what="the retry")
    assert values_of(cluster, "jobs") == ["once", "later"]


def test_a_restore_is_refused_if_no_leader_has_reached_the_store_since_an_unclean_election(cluster, store):
    two_replicas.create(cluster, "jobs", [1, 2], unclean_leader_election_enable="true", **TIERED)
    store.upload(cluster, "kept")
    cluster[2].kill()
    store.upload(cluster, "lost")
    cluster[1].kill()
    cluster[2].start(**{"remote.log.storage.system.enable": "false"})
    two_replicas.wait_leader(cluster, "jobs", 2)
    cluster[1].start()
    cluster.wait_whole("jobs")
    two_replicas.keep_only(cluster, "jobs", 2)
    store.await_snapshot()
    assert "may have records that the cluster had lost" in store.restore(cluster, "copy", code=1)


def test_an_object_that_depends_on_lost_offsets_does_not_delay_the_local_deletion(make_cluster, store):
    cluster = make_cluster(3, settings_of(store)).start()
    two_replicas.create(cluster, "jobs", [1, 2], unclean_leader_election_enable="true", segment_bytes="1048576",
                        remote_copy_lag_ms="3600000", **TIERED)
    producer = copies.begin(cluster, "debit", "jobs")
    tiering.write(cluster, "jobs", range(12))
    producer.commit_transaction(copies.SECONDS)
    two_replicas.produce(cluster, "jobs", "kept")
    cluster[2].kill()
    copies.write(cluster, "jobs", 5000)
    garam(cluster, "config", "set", "--topic", "jobs", "remote.copy.lag.ms=0")
    eventually(lambda: store.having("debit"), what="the upload")
    cluster[1].kill()
    cluster[2].start()
    two_replicas.wait_leader(cluster, "jobs", 2)
    eventually(lambda: len(store.having("debit")) == 2, what="the second upload")
    garam(cluster, "config", "set", "--topic", "jobs", "local.retention.ms=1")
    tiering.await_local_start(cluster, "jobs", 10, seconds=20)


def test_a_transaction_whose_commit_was_lost_stays_aborted_in_the_store(cluster, store):
    cluster.create_topic("jobs", 1, 3, TIERED)
    producer = copies.begin(cluster, "debit", "jobs")
    eventually(lambda: any(cluster[1].data.glob("jobs-0.*/*1.log")), what="the next segment on broker 1")
    assert cluster[1].terminate() == 0
    producer.produce("jobs", "credit", partition=0)
    producer.commit_transaction(copies.SECONDS)
    eventually(lambda: store.having("credit"), 60, "the upload of the transaction", 0.05)
    recover(cluster)
    store.upload(cluster, "after")
    assert len(store.having("debit")) == 2
    assert majority_loss.garam(cluster, "config", "set", "--topic", "jobs", "local.retention.ms=1").code == 0
    tiering.await_local_start(cluster, "jobs", copies.offsets_of(cluster, "jobs")[1])
    assert values_of(cluster, "jobs") == ["after"]
    store.await_snapshot()
    store.restore(cluster, "copy")
    assert values_of(cluster, "copy") == ["after"]


def test_local_segments_are_uploaded_again_if_a_recovery_loses_a_disabling(cluster, store):
    cluster.create_topic("jobs", 1, 3, TIERED)
    store.upload(cluster, "first", "second", "third")
    assert cluster[1].terminate() == 0
    garam(cluster, "config", "set", "--topic", "jobs", "remote.storage.enable=false",
          "remote.log.delete.on.disable=true")
    eventually(lambda: not any(store.root.glob("*/*/0/*")), what="the deletion of all objects")
    recover(cluster)
    eventually(lambda: store.having("first"), what="the second upload")


def test_a_new_leader_uploads_again_what_an_unfinished_disabling_has_deleted(cluster, store):
    cluster.create_topic("jobs", 1, 3, TIERED)
    store.upload(cluster, "first", "second", "third")
    store.having("first")[0].unlink()
    cluster[cluster.leaders("jobs")[0]].kill()
    eventually(lambda: store.having("first"), what="the second upload")


def test_a_snapshot_from_before_a_partition_started_again_hides_no_record(cluster, store, tmp_path):
    two_replicas.create(cluster, "jobs", [2], **TIERED)
    store.upload(cluster, "old-1", "old-2")
    copies.delete_records(cluster, "jobs", 2)
    copies.commit(cluster, "workers", "jobs", 3)
    store.await_snapshot()
    cluster.kill_all()
    (snapshots,) = store.root.glob("*/cluster")
    shutil.copytree(snapshots, tmp_path / "snapshots")
    recover(cluster, "--allow-empty")
    values = [f"new-{number}" for number in range(5)]
    store.upload(cluster, *values)
    cluster[1].kill()
    shutil.rmtree(snapshots)
    shutil.copytree(tmp_path / "snapshots", snapshots)
    cluster[1].start(**{"remote.log.storage.system.enable": "false"})
    cluster.wait_ready()
    assert "started again, so its earlier objects" in store.restore(cluster, "copy")
    assert values_of(cluster, "copy") == values
    assert copies.committed(cluster, "workers", "copy")[0] == 0

    for name, damage in ("damaged", lambda marker: marker.write_text("damaged")), ("missing", pathlib.Path.unlink):
        for marker in list(store.root.glob("*/*/*/start-*")):
            damage(marker)
        store.restore(cluster, name, "--allow-incomplete", code=1)
        assert values_of(cluster, name) == values
        assert copies.committed(cluster, "workers", name)[0] == 0


def test_a_recovery_that_loses_changes_of_topics_disowns_their_objects(cluster, store):
    cluster.create_topic("jobs", 1, 3, TIERED)
    cluster.create_topic("plain", 1, 3)
    store.upload(cluster, "kept")
    assert cluster[1].terminate() == 0

    def run(*words, node=1):
        option = "--bootstrap-server" if words[0].startswith("kafka-") else "--brokers"
        ended = garam_tools.run_words(words[0], [*words[1:], option, majority_loss.address(cluster, node)])
        assert ended.code == 0, ended.err

    def write(value, topic, partition, node=1):
        run("produce", topic, "--partition", str(partition), value, node=node)
        eventually(lambda: store.having(value), 60, f"the upload of {value}", 0.05)

    run("kafka-topics", "--alter", "--topic", "jobs", "--partitions", "3", node=2)
    run("config", "set", "--topic", "plain", "remote.storage.enable=true", node=2)
    for value, topic, partition in ("lost-1", "jobs", 1), ("lost-2", "jobs", 2), ("lost-3", "plain", 0):
        write(value, topic, partition, node=2)
    recover(cluster)
    run("kafka-topics", "--alter", "--topic", "jobs", "--partitions", "2")
    write("new", "jobs", 1)
    run("config", "set", "--topic", "jobs", "local.retention.ms=1")
    tiering.await_local_start(cluster, "jobs", 1, partition=1)
    assert values_of(cluster, "jobs") == ["kept", "new"]
    store.await_snapshot()
    assert "jobs-2 had lost records" in store.restore(cluster, "copy")
    assert (values_of(cluster, "copy"), len(cluster.leaders("copy"))) == (["kept", "new"], 2)
    assert "plain-0 had lost records" in store.restore(cluster, "other", topic="plain")
    assert values_of(cluster, "other") == []
