"""Voters return with empty data directories, while other brokers still have the cluster's data."""
import os
import shutil

import pytest

import garam_tools
import kcat
from cluster import eventually
from ports import HOST
from test_layouts import await_line, health, with_controllers
from test_start import refusal

FIXED_ID = {"garam.cluster.id": "AAECAwQFBgcICQoLDA0ODw"}
VOTERS = "controller.quorum.voters"
TWO_CLUSTERS = "belong to two clusters that were formed separately"


def address(broker):
    return f"{HOST}:{broker.port}"


def write(broker, value):
    kcat.produce(address(broker), "orders", f"{value}\n".encode(), "-X", "acks=all")


def read(broker):
    return kcat.consume(address(broker), "orders", "%s\n")


def empty(nodes):
    for node in nodes:
        node.kill()
        node.wipe()
        node.log.unlink()


def recover(broker, lost):
    words = ["recover", "--lost", ",".join(str(node.node) for node in lost), "--yes", "--brokers", address(broker)]
    eventually(lambda: garam_tools.run_words("cluster", words).code == 0, 30, "a recovery", pause=0.2)


def assert_whole(broker):
    assert health(broker, "--wait", "60").code == 0
    write(broker, "after")
    assert read(broker) == ["before", "after"]


def recovered_pair(make_cluster, settings):
    """Broker 1 was the only voter. It is empty and down, and broker 2 has recovered the cluster."""
    cluster = make_cluster(1, settings)
    cluster.add(2)
    cluster.start().create_topic("orders", 1, 2)
    write(cluster[2], "before")
    empty([cluster[1]])
    recover(cluster[2], [cluster[1]])
    return cluster


@pytest.mark.parametrize("count, key, controllers_first, release", [
    (1, VOTERS, True, None),
    (1, "controller.quorum.bootstrap.servers", False, None),
    (3, VOTERS, True, None),
    pytest.param(3, VOTERS, False, None, marks=pytest.mark.extended),
    pytest.param(1, VOTERS, True, "72d49aba", marks=pytest.mark.extended),
])
def test_emptied_controllers_join_their_cluster_after_a_recovery(make_cluster, count, key, controllers_first, release):
    creator = os.environ.get(f"GARAMD_{release}")
    if release and not creator:
        pytest.skip(f"GARAMD_{release} is not set")
    cluster = make_cluster(1 + count, FIXED_ID)
    broker, controllers = cluster[1], with_controllers(cluster, count, key)
    for node in cluster.brokers.values():
        node.program = creator
        node.start()
        node.program = None
    for node in cluster.brokers.values():
        await_line(node, "garamd ready")
    write(broker, "before")
    if controllers_first:
        assert broker.terminate() == 0
    empty(controllers)
    for node in controllers:
        node.start()
    if controllers_first:
        await_line(controllers[0], "garamd ready")
        broker.start()
    await_line(broker, f"run `garam cluster recover --lost {','.join(str(node.node) for node in controllers)}`")
    assert health(broker).code == 1
    recover(broker, controllers)
    for node in controllers:
        eventually(lambda node=node: "garamd ready" in node.log_text().split("joining cluster")[-1])
    assert_whole(broker)


@pytest.mark.parametrize("settings", [FIXED_ID, {}], ids=["fixed-id", "random-id"])
def test_the_only_voter_joins_the_recovered_cluster(make_cluster, settings):
    cluster = recovered_pair(make_cluster, settings)
    cluster[1].start()
    cluster.wait_ready()
    assert_whole(cluster[1])


def test_a_second_cluster_with_records_is_kept_and_both_are_unhealthy(make_cluster):
    cluster = recovered_pair(make_cluster, FIXED_ID)
    assert cluster[2].terminate() == 0
    cluster[1].start()
    cluster.wait_ready()
    write(cluster[1], "second")
    cluster[1].kill()
    cluster[2].start()
    cluster[1].start()
    for broker in cluster.brokers.values():
        await_line(broker, TWO_CLUSTERS)
        eventually(lambda broker=broker: TWO_CLUSTERS in health(broker).out)
    assert (read(cluster[1]), read(cluster[2])) == (["second"], ["before"])
    empty([cluster[1]])
    cluster[1].start()
    cluster.wait_ready()
    assert_whole(cluster[2])


def test_the_data_is_found_in_any_directory_of_log_dirs(make_cluster, tmp_path):
    cluster = make_cluster(1).start()
    broker, other = cluster[1], tmp_path / "other"
    write(broker, "before")
    broker.kill()
    broker.start(**{"log.dirs": f"{other},{broker.data}"})
    assert_whole(broker)
    broker.kill()
    broker.start(**{"log.dirs": other})
    cluster.wait_ready()
    broker.kill()
    assert "list only the one to use" in refusal(broker, **{"log.dirs": f"{other},{broker.data}"})


def test_a_copy_in_log_dirs_is_refused_but_a_link_is_not(make_cluster, tmp_path):
    cluster = make_cluster(1).start()
    broker, copy, link = cluster[1], tmp_path / "copy", tmp_path / "link"
    broker.kill()
    link.symlink_to(broker.data)
    broker.start(**{"log.dirs": f"{link},{broker.data}"})
    cluster.wait_ready()
    broker.kill()
    shutil.copytree(broker.data, copy)
    assert "list only the one to use" in refusal(broker, **{"log.dirs": f"{copy},{broker.data}"})


def test_data_without_its_identity_is_refused(make_cluster, tmp_path):
    broker = make_cluster(1).start()[1]
    assert broker.terminate() == 0
    (broker.data / "node.identity").unlink()
    assert "but no node.identity" in refusal(broker)
    assert "but no node.identity" in refusal(broker, **{"log.dirs": f"{tmp_path / 'new'},{broker.data}"})
