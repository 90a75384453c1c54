"""Brokers start without their data directories, and then return to them."""
import json
import signal

import pytest

from support import garam_tools
from support.cluster import await_line, eventually
from support.copies import garam
from support.layouts import health, with_controllers
from support.majority_loss import recover_through
from support.one_partition import address, assert_whole, read, write


def start_without_directories(brokers, tmp_path):
    """The other directories join the cluster, but cannot register. The brokers are down afterwards."""
    for broker in brokers:
        broker.kill()
        broker.log.unlink()
    for broker in brokers:
        broker.start(**{"log.dirs": tmp_path / f"wrong-{broker.node}"})
    for broker in brokers:
        await_line(broker, "waiting for a controller")
    for broker in brokers:
        broker.kill()
        broker.log.unlink()


def start_on(broker, directory):
    broker.kill()
    broker.log.unlink()
    broker.start(**{"log.dirs": directory})
    await_line(broker, "garamd ready")


def create_on(broker, topic, assignment):
    words = ["--bootstrap-server", address(broker), "--create", "--topic", topic, "--replica-assignment", assignment,
             "--config", "min.insync.replicas=1"]
    assert garam_tools.run_words("kafka-topics", words).code == 0


def controller_and_followers(cluster):
    controller = cluster[cluster.metadata().controller]
    return controller, [broker for broker in cluster.running() if broker is not controller]


@pytest.mark.parametrize("count", [2, 3])
def test_voters_return_to_their_directories_after_an_immediate_start_without_them(make_cluster, tmp_path, count):
    cluster = make_cluster(count).start()
    cluster.create_topic("orders", 1, count)
    write(cluster[1], "before")
    survivor, others = controller_and_followers(cluster)
    start_without_directories(others, tmp_path)
    for broker in others:
        broker.start()
    assert_whole(survivor)


def test_a_voter_returns_to_its_directory_after_another_voter_has_become_silent(make_cluster, tmp_path):
    cluster = make_cluster(3).start()
    cluster.create_topic("orders", 1, 3)
    write(cluster[1], "before")
    _, prepared = controller_and_followers(cluster)
    start_without_directories(prepared, tmp_path)
    for broker in prepared:
        broker.start()
    assert health(cluster[1], "--wait", "60").code == 0
    controller, others = controller_and_followers(cluster)
    returning, silent = sorted(others, key=lambda broker: broker not in prepared)
    silent.signal(signal.SIGSTOP)
    start_without_directories([returning], tmp_path)
    silent.kill()
    returning.start()
    await_line(returning, "garamd ready")
    create_on(controller, "new", f"{controller.node}:{returning.node}")
    write(controller, "after")
    assert read(controller) == ["before", "after"]


@pytest.mark.parametrize("assignment", ["2", "1:2:4"], ids=["only-replica", "no-majority"])
def test_a_directory_that_returns_before_its_partition_is_rebuilt_keeps_its_replica(make_cluster, tmp_path, assignment):
    cluster = make_cluster(3)
    cluster.add(4)
    create_on(cluster.start()[1], "orders", assignment)
    cluster.wait_whole("orders")
    write(cluster[1], "before")
    cluster[4].kill()
    start_on(cluster[2], tmp_path / "wrong")
    for node in 2, 4:
        cluster[node].kill()
        cluster[node].start()
    cluster.wait_ready()
    cluster.wait_whole("orders")
    assert_whole(cluster[1])
    cluster[4].kill()
    write(cluster[1], "needs broker 2")


def move_to(broker, tmp_path, node, *options):
    plan = tmp_path / "plan.json"
    plan.write_text(json.dumps({"version": 1, "partitions": [{"topic": "orders", "partition": 0, "replicas": [node]}]}))
    moved = garam_tools.call("kafka-reassign-partitions", address(broker), "--execute", "--reassignment-json-file",
                             plan, *options)
    assert moved.code == 0, moved


def kept_logs(broker):
    return b"".join(path.read_bytes() for path in broker.data.glob("orders-0.*.moved_*/*.log"))


def test_a_directory_that_returns_after_an_empty_start_keeps_the_files(make_cluster, tmp_path):
    cluster = make_cluster(3).start()
    create_on(cluster[1], "orders", "2")
    write(cluster[1], "before")
    cluster[2].kill()
    create_on(cluster[1], "meanwhile", "1")
    start_on(cluster[2], tmp_path / "wrong")
    recover_through(cluster[1], "--allow-empty")
    write(cluster[1], "after")
    start_on(cluster[2], cluster[2].data)
    eventually(lambda: b"before" in kept_logs(cluster[2]))
    eventually(lambda: cluster.leaders("orders", node=1)[0] == -1, what="the partition is offline")
    assert "has been unregistered" not in cluster[2].log_text()
    start_on(cluster[2], tmp_path / "wrong")
    assert health(cluster[1], "--wait", "60").code == 0
    assert read(cluster[1]) == ["after"]


def test_a_directory_that_returns_to_a_metadata_snapshot_keeps_the_files(make_cluster, tmp_path):
    cluster = make_cluster(3, {"garam.metadata.segment.bytes": 65536}).start()
    create_on(cluster[1], "orders", "2")
    write(cluster[1], "before")
    start_on(cluster[2], tmp_path / "wrong")
    recover_through(cluster[1], "--allow-empty")
    move_to(cluster[1], tmp_path, 1)
    eventually(lambda: cluster.replicas("orders") == [[1]])
    for number in range(12):
        garam(cluster, "config", "set", "--broker", 1, f"padding={number}{'x' * 30_000}")
    start_on(cluster[2], cluster[2].data)
    eventually(lambda: b"before" in kept_logs(cluster[2]))


@pytest.mark.extended
def test_a_directory_that_returns_keeps_the_files_of_an_unfinished_reassignment(make_cluster, tmp_path):
    """Broker 2 becomes the only voter while there is no controller, so the metadata still has it as a target."""
    cluster = make_cluster(3)
    (controller,) = with_controllers(cluster, 1, "controller.quorum.voters")
    for node in cluster.brokers.values():
        node.start()
    cluster.wait_ready([1, 2])
    create_on(cluster[1], "orders", "1")
    for _ in range(12):
        write(cluster[1], "x" * 500_000)
    move_to(cluster[1], tmp_path, 2, "--throttle", "700000")
    eventually(lambda: any(cluster[2].data.glob("orders-0.*/*.log")), what="the copy has begun")
    controller.kill()
    eventually(lambda: cluster.leaders("orders", node=2)[0] == 2, 60)
    write(cluster[2], "only on broker 2")
    cluster[2].kill()
    controller.start()
    start_on(cluster[2], tmp_path / "wrong")
    start_on(cluster[2], cluster[2].data)
    eventually(lambda: b"only on broker 2" in kept_logs(cluster[2]))
    eventually(lambda: cluster.leaders("orders", node=1)[0] == -1, what="the closed replica is not the leader")
    recover_through(cluster[1])
    assert health(cluster[1], "--wait", "60").code == 0
    assert len(read(cluster[1])) == 12
