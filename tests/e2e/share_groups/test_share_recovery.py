"""Share groups on partitions that are read-only or truncated, and their stored states across restarts."""
import signal
import time

import pytest

from support import share_wire as share, two_replicas
from support.cluster import eventually
from support.majority_loss import garam, recover
from support.releases import broker_of, enable_share_groups
from support.share_wire import ACCEPT, NONE, RELEASE, WAIT

pytestmark = pytest.mark.garam_only
SETTINGS = share.FAST_SETTINGS | {"group.share.record.lock.duration.ms": 60000}


def member(cluster):
    share.set_group_configs(cluster, "workers", {"share.auto.offset.reset": "earliest"})
    return share.ShareConsumer(cluster, "workers", ["jobs"]).join()


def accept(consumer, offsets):
    for offset in offsets:
        assert consumer.acknowledge("jobs", [(offset, offset, ACCEPT)]) == NONE


@pytest.mark.long
@pytest.mark.parametrize("loss", ["recovered", "wiped"])
def test_every_record_at_a_reused_offset_is_delivered(make_cluster, loss):
    cluster = make_cluster(3, SETTINGS).start()
    cluster.create_topic("jobs", 3, 1)
    (partition,) = (index for index in range(3) if cluster.leader("jobs", index).node == 3)
    share.produce(cluster, "jobs", 20, partition=partition)
    with member(cluster) as consumer:
        consumer.receive("jobs", partition)
        assert consumer.acknowledge("jobs", [(0, 4, ACCEPT), (6, 19, ACCEPT)], partition) == NONE
        consumer.close()
    share.alter_offsets(cluster, "reset", {"jobs": {partition: 20}})
    cluster[3].kill()
    eventually(lambda: "broker 3 is down" in garam(cluster, "health").out)
    if loss == "wiped":
        cluster[3].wipe()
        cluster[3].start()
        cluster.wait_ready()
    recover(cluster, "--yes", "--allow-empty", *(["--lost", "3"] if loss == "recovered" else []))
    share.produce(cluster, "jobs", 30, partition=partition)
    groups = ("workers", "reset")
    eventually(lambda: all(share.offsets(cluster, group)["jobs", partition] == (0, 30) for group in groups),
               WAIT, "the lag of groups without members", pause=0.2)
    with member(cluster) as consumer:
        assert consumer.receive("jobs", partition).ranges == [(0, 29, 1)]


@pytest.mark.long
def test_an_idle_group_has_the_right_start_after_an_unclean_election(make_cluster):
    cluster = make_cluster(3, SETTINGS).start()
    two_replicas.create(cluster, "jobs", [1, 2], unclean_leader_election_enable="true")
    share.produce(cluster, "jobs", 10)
    with member(cluster) as consumer:
        kept = len(consumer.receive("jobs").counts)
        accept(consumer, range(kept))
        cluster[2].kill()
        two_replicas.produce(cluster, "jobs", "lost")
        consumer.receive("jobs")
        accept(consumer, [kept])
    cluster[1].kill()
    cluster[2].start()
    two_replicas.wait_leader(cluster, "jobs", 2)
    share.produce(cluster, "jobs", 30)
    assert share.offsets(cluster, "workers")["jobs", 0] == (kept, 30)
    eventually(lambda: f"from offset {kept} on count as new" in cluster[2].log_text(), WAIT, "the load")


@pytest.mark.long
def test_offsets_without_an_epoch_skip_no_record_after_a_recovery(make_cluster):
    cluster = make_cluster(3, SETTINGS)
    for broker in cluster.brokers.values():
        broker.program = broker_of("72d49aba")
    cluster.start().create_topic("jobs", 3, 1)
    (partition,) = (index for index in range(3) if cluster.leader("jobs", index).node == 3)
    share.produce(cluster, "jobs", 20, partition=partition)
    with member(cluster) as consumer:
        consumer.receive("jobs", partition)
        assert consumer.acknowledge("jobs", [(0, 19, ACCEPT)], partition) == NONE
    assert share.alter_offsets(cluster, "released", {"jobs": {partition: 20}})["error_code"] == NONE
    for broker in cluster.brokers.values():
        broker.kill()
        broker.program = None
    for node in (1, 2):
        cluster[node].start()
    cluster.wait_ready()
    assert share.alter_offsets(cluster, "offline", {"jobs": {partition: 20}})["error_code"] == NONE
    eventually(lambda: "broker 3 is down" in garam(cluster, "health").out)
    recover(cluster, "--yes", "--allow-empty", "--lost", "3")
    share.produce(cluster, "jobs", 30, partition=partition)
    for group in ("workers", "released", "offline"):
        with share.ShareConsumer(cluster, group, ["jobs"]).join() as consumer:
            assert consumer.receive("jobs", partition).ranges == [(0, 29, 1)], group


@pytest.mark.long
def test_the_leader_fits_a_reset_of_an_older_release_without_a_member(make_cluster):
    cluster = make_cluster(1, SETTINGS)
    restart(cluster, broker_of("72d49aba"))
    cluster.create_topic("jobs", 1)
    share.produce(cluster, "jobs", 20)
    for group, start in (("within", 5), ("beyond", 50)):
        assert share.alter_offsets(cluster, group, {"jobs": {0: start}})["error_code"] == NONE
    restart(cluster)
    eventually(lambda: share.offsets(cluster, "beyond")["jobs", 0] == (20, 0), WAIT, pause=0.2)
    with share.ShareConsumer(cluster, "within", ["jobs"]).join() as consumer:
        assert consumer.receive("jobs").ranges == [(5, 19, 1)]


def test_last_attempts_get_every_second_fetch_beside_a_busy_partition(make_cluster):
    cluster = make_cluster(1, SETTINGS | {"group.share.delivery.count.limit": 2, "garam.shards": 1}).start()
    cluster.create_topic("jobs", 8)
    share.produce(cluster, "jobs", 10)
    with member(cluster) as consumer:
        consumer.receive("jobs")
        assert consumer.acknowledge("jobs", [(0, 9, RELEASE)]) == NONE
        keys = [(consumer.ids["jobs"], index) for index in range(8)]
        delivered = []
        for _ in range(8 + 2 * 10):
            share.produce(cluster, "jobs", 1, partition=7)
            response = consumer.session("jobs").fetch({key: [] for key in keys})
            last, new = (share.Fetched.of(response, keys[index]).counts for index in (0, 7))
            assert not last or len(last) + len(new) == 1
            delivered += last
        assert delivered == list(range(10))


@pytest.mark.extended
def test_the_lag_of_a_read_only_partition_is_reported(make_cluster):
    cluster = make_cluster(3, SETTINGS).start()
    cluster.create_topic("jobs", 1, 3)
    share.produce(cluster, "jobs", 17)
    assert share.alter_offsets(cluster, "workers", {"jobs": {0: 4}})["error_code"] == NONE
    assert garam(cluster, "health", "--wait", "30").code == 0
    for node, problem in ((2, "broker 2 is down"), (3, "read-only")):
        cluster[node].kill()
        eventually(lambda problem=problem: problem in garam(cluster, "health").out, WAIT, pause=0.2)
    eventually(lambda: "13" in garam(cluster, "group", "lag").out.split(), WAIT, "the lag", pause=0.2)


@pytest.mark.long
def test_a_fetch_waits_on_a_read_only_partition(make_cluster):
    cluster = make_cluster(3, SETTINGS).start()
    cluster.create_topic("jobs", 1, 3)
    share.produce(cluster, "jobs", 1)
    with member(cluster) as consumer:
        cluster[2].kill()
        cluster[3].kill()
        eventually(lambda: "read-only" in garam(cluster, "health").out, WAIT, pause=0.2)
        eventually(lambda: consumer.fetch("jobs").error == NONE, WAIT, "a fetch without an error", pause=0.2)
        began = time.monotonic()
        assert consumer.fetch("jobs", max_wait_ms=300).ranges == []
        assert time.monotonic() - began >= 0.25


@pytest.mark.long
def test_a_read_only_partition_does_not_end_the_locks_of_another(make_cluster):
    cluster = make_cluster(5, SETTINGS | {"offsets.topic.replication.factor": 5}).start()
    with cluster[1].connect() as connection:
        connection.call("CreateTopics", 5, timeout_ms=WAIT * 1000, topics=[
            {"name": name, "num_partitions": -1, "replication_factor": -1,
                        "assignments": [{"partition_index": 0, "broker_ids": nodes}]}
            for name, nodes in (("jobs", [1]), ("stuck", [1, 4, 5]))])
    share.produce(cluster, "jobs", 5)
    share.produce(cluster, "stuck", 1)
    stuck = (share.topic_id(cluster, "stuck"), 0)
    with member(cluster) as consumer:
        consumer.receive("jobs")
        session = consumer.session("jobs")
        for node in (4, 5):
            cluster[node].signal(signal.SIGSTOP)
        end = time.monotonic() + 15
        while time.monotonic() < end:
            assert session.fetch({stuck: []}, max_wait_ms=300)["error_code"] == NONE
        accept(consumer, range(5))


@pytest.mark.parametrize("change", ["reset", "deletion"])
def test_new_offsets_reach_a_member_that_keeps_its_session(make_cluster, change):
    cluster = make_cluster(1, SETTINGS).start()
    cluster.create_topic("jobs", 1)
    share.produce(cluster, "jobs", 5)
    with member(cluster) as consumer:
        consumer.receive("jobs")
        accept(consumer, range(4))
        assert share.heartbeat(cluster, "workers", consumer.member, -1)["error_code"] == NONE
        response = (share.alter_offsets(cluster, "workers", {"jobs": {0: 0}}) if change == "reset"
                    else share.delete_offsets(cluster, "workers", ["jobs"]))
        assert response["error_code"] == NONE
        share.produce(cluster, "jobs", 5)
        consumer.epoch = 0
        assert consumer.join().receive("jobs").ranges == [(0, 9, 1)]


def restart(cluster, program=None):
    cluster[1].kill()
    cluster[1].program = program
    cluster.start()


def test_scattered_acknowledgements_cost_little_and_survive_a_crash(make_cluster):
    cluster = make_cluster(1, SETTINGS).start()
    cluster.create_topic("jobs", 1)
    share.produce(cluster, "jobs", 600)
    with member(cluster) as consumer:
        eventually(lambda: "at level 9" in cluster[1].log_text(), WAIT, "cluster level 9")
        consumer.receive("jobs")
        accept(consumer, range(1, 600, 2))
        restart(cluster)
    segments = cluster[1].data.glob("__consumer_offsets-*/*.log")
    assert 0 < sum(len(segment.read_bytes().rstrip(b"\0")) for segment in segments) < 300 * 600
    with member(cluster) as consumer:
        assert list(consumer.receive("jobs").counts) == list(range(0, 600, 2))


@pytest.mark.long
def test_acknowledgements_survive_an_upgrade_and_a_rollback(make_cluster):
    released = broker_of("72d49aba")
    cluster = make_cluster(1, SETTINGS)
    restart(cluster, released)
    cluster.create_topic("jobs", 1)
    share.produce(cluster, "jobs", 100)
    left = list(range(100))
    for program in (None, released, None, None):
        with member(cluster) as consumer:
            assert list(consumer.receive("jobs").counts) == left
            accept(consumer, left[1::2])
            left = left[::2]
            restart(cluster, program)
    assert enable_share_groups(cluster[1])[0] == NONE
    assert cluster[1].terminate() == 0
    cluster[1].program = released
    cluster[1].start()
    assert cluster[1].process.wait(WAIT) != 0
    assert "start a newer garamd" in cluster[1].log_text()
