"""Voters return with empty data directories, while other brokers still have the cluster's data."""
import shutil

import pytest

from support import garam_tools
from support.cluster import await_line, eventually, refusal
from support.layouts import health, with_controllers
from support.majority_loss import recover_through
from support.one_partition import address, assert_whole, read, write
from support.releases import broker_of

FIXED_ID = {"garam.cluster.id": "AAECAwQFBgcICQoLDA0ODw"}
VOTERS = "controller.quorum.voters"
TWO_CLUSTERS = "belong to two clusters that were formed separately"


def empty(nodes):
    for node in nodes:
        node.kill()
        node.wipe()
        node.log.unlink()


def recover(broker, lost):
    recover_through(broker, "--lost", ",".join(str(node.node) for node in lost))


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
    creator = release and broker_of(release)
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


def cluster_formed_again(make_cluster, settings):
    """Broker 1 was the only voter, and has formed a second cluster. Broker 2 has the first one, and is down."""
    cluster = make_cluster(1, settings)
    cluster.add(2)
    assert cluster.start()[2].terminate() == 0
    empty([cluster[1]])
    cluster[1].start()
    cluster.wait_ready()
    return cluster


def test_a_second_cluster_with_a_user_is_kept_and_reported_without_a_controller(make_cluster):
    cluster = cluster_formed_again(make_cluster, FIXED_ID)
    words = ["--bootstrap-server", address(cluster[1]), "--alter", "--entity-type", "users", "--entity-name", "alice",
             "--add-config", "SCRAM-SHA-256=[password=secret]"]
    assert garam_tools.run_words("kafka-configs", words).code == 0
    cluster[2].start()
    for broker in cluster.brokers.values():
        await_line(broker, "Choose the cluster to keep")
        assert TWO_CLUSTERS in health(broker).out


def test_a_second_cluster_with_only_initial_users_is_given_up(make_cluster):
    cluster = cluster_formed_again(make_cluster, {"garam.initial.users": "SCRAM-SHA-256=[name=admin,password=one]"})
    cluster[2].start()
    await_line(cluster[1], "joining cluster")


@pytest.mark.extended
def test_two_recoveries_that_have_fenced_each_other_are_both_unhealthy(make_cluster):
    cluster = make_cluster(3).start()
    cluster.create_topic("orders", 1, 3)
    cluster.kill_all()
    for survivor, lost in (1, 2), (2, 1):
        cluster[survivor].start()
        recover(cluster[survivor], [cluster[lost], cluster[3]])
        assert cluster[survivor].terminate() == 0
    cluster[1].start()
    cluster[2].start()
    eventually(lambda: all("run as two clusters" in health(broker).out for broker in (cluster[1], cluster[2])))


def grown_from_one(make_cluster, settings_of):
    """Broker 1 lists only itself. Brokers 2 and 3 have joined with settings_of(the list of all three), and vote."""
    cluster = make_cluster(3)
    voters = cluster[1].settings[VOTERS].split(",")
    cluster[1].settings[VOTERS] = voters[0]
    for node in 2, 3:
        cluster[node].settings.update({"garam.control.listener": voters[node - 1][2:], **settings_of(voters)})
    await_line(cluster.start()[1], "metadata voters: 1 2 3")
    return cluster


@pytest.mark.extended
def test_an_emptied_founder_that_lists_only_itself_forms_no_cluster(make_cluster):
    cluster = grown_from_one(make_cluster, lambda voters: {VOTERS: ",".join(voters)})

    def joins_without_a_restart():
        """It waits 300 ms for an announcement. On a busy machine, it may form a cluster and give that up."""
        empty([cluster[1]])
        cluster[1].start()
        await_line(cluster[1], "joining cluster")
        return "restarting" not in cluster[1].log_text()

    for _ in range(4):
        eventually(joins_without_a_restart)


@pytest.mark.extended
def test_an_unrelated_cluster_can_use_the_address_of_a_removed_node(make_cluster):
    cluster = grown_from_one(make_cluster,
                             lambda voters: {VOTERS: "", "controller.quorum.bootstrap.servers": voters[0][2:]})
    empty([cluster[1]])
    words = ["unregister", "--bootstrap-server", address(cluster[2]), "--id", "1"]
    assert garam_tools.run_words("kafka-cluster", words).code == 0
    cluster[1].start(**{"node.id": 9, VOTERS: "9" + cluster[1].settings[VOTERS][1:]})
    await_line(cluster[1], "garamd ready")
    assert "joining cluster" not in cluster[1].log_text()


def founders(node):
    return [line for line in (node.data / "node.identity").read_text().splitlines() if line.startswith("voter.")]


def drain(broker):
    assert health(broker, "--wait", "60").code == 0
    assert garam_tools.run_words("cluster", ["drain", str(broker.node), "--brokers", address(broker)]).code == 0


def upgrade(node):
    assert node.terminate() == 0
    node.program = None
    node.start()


@pytest.mark.extended
@pytest.mark.parametrize("upgraded_first", [False, True], ids=["before-the-upgrade", "after-the-upgrade"])
@pytest.mark.parametrize("history", ["newer-topic", "older-topic", "newer-broker"])
def test_the_manual_repairs_a_cluster_that_a_release_formed_twice(make_cluster, history, upgraded_first):
    """Follows "A cluster that was formed twice" in docs/upgrade.md."""
    release = broker_of("72d49aba")
    cluster = make_cluster(3, FIXED_ID)
    broker, (controller,) = cluster[1], with_controllers(cluster, 1, VOTERS)

    def start_release(*nodes):
        for node in nodes:
            node.program = release
            node.log.unlink(missing_ok=True)
            node.start()
            await_line(node, "garamd ready")
        eventually(lambda: f"node {nodes[-1].node} is up" in controller.log_text(), what="the controller hears it")

    start_release(controller, broker)
    if history == "older-topic":
        write(broker, "before")
    assert broker.terminate() == 0
    empty([controller])
    start_release(controller, broker)
    nodes = [controller, broker]
    if history != "older-topic":
        write(broker, "before")
    if history == "newer-broker":
        start_release(cluster[2])
        nodes.append(cluster[2])
        drain(broker)
    newer = [node for node in nodes if founders(node) == founders(controller)]
    assert broker not in newer
    if upgraded_first:
        for node in nodes:
            upgrade(node)
        if history == "older-topic":  # The controller's own metadata has no topic.
            await_line(broker, "run `garam cluster recover --lost 3`")
        else:
            eventually(lambda: TWO_CLUSTERS in health(broker).out, 30)

    if history == "newer-broker":
        if upgraded_first:
            assert [node.terminate() for node in nodes] == [0, 0, 0]
            start_release(*nodes)
        drain(cluster[2])
    for node in newer:
        assert node.terminate() == 0
    recover(broker, newer)
    if broker.program == release:
        upgrade(broker)
        assert health(broker, "--wait", "60").code == 0
    for node in newer:
        empty([node])
        node.program = None
        node.start()
        await_line(node, "garamd ready")
        assert founders(node) == founders(broker)
    assert_whole(broker)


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
