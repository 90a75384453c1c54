"""can-stop, the wait after SIGTERM (garam.shutdown.wait.ms), and /serving."""
import json
import os
import shutil
import signal
import subprocess
import sys

import pytest

from support import garam_tools, layouts, releases, secure
from support.cluster import PATIENCE, await_line, eventually
from support.namespaces import private_network
from support.paths import E2E, ROOT, python_environment
from support.secure_http import basic, call
from support.small_disks import give_small_disk, little_space
from support.syscalls import delayed_syncs
from tools.cluster import wire
from tools.cluster.ports import HOST, free_ports

pytestmark = pytest.mark.garam_only

TOPIC = "orders"
PARTITIONS = 3
WAIT = "garam.shutdown.wait.ms"
SECONDS = 30 * PATIENCE


def with_http(cluster):
    for broker, port in zip(cluster.brokers.values(), free_ports(len(cluster.brokers)), strict=True):
        broker.settings["garam.http.listener"] = f"{HOST}:{port}"
    return cluster


def start(cluster):
    with_http(cluster).start().create_topic(TOPIC, PARTITIONS, 3, {"min.insync.replicas": "2"})
    write_to_all(cluster)
    return cluster


@pytest.fixture
def cluster(make_cluster):
    """Three brokers that wait without a limit, any one of which can stop."""
    made = start(make_cluster(3, {WAIT: -1}))
    for node in made.brokers:
        await_status(made, node, f"/admin/brokers/{node}/can-stop", 200)
    return made


def write_to_all(cluster, value=b"x"):
    def write(partition):
        with cluster.connect_leader(TOPIC, partition) as connection:
            return connection.produce(TOPIC, partition, wire.batch([value])).error == wire.NONE

    for partition in range(PARTITIONS):
        eventually(lambda partition=partition: write(partition), what="a write")


def await_status(cluster, node, path, status, text=""):
    def matches():
        response = cluster.admin(node, path)
        return response[0] == status and text in response[1]

    eventually(matches, 30, f"{path} of broker {node} is {status} with {text!r}", 0.05)


def garam(cluster, *words):
    return garam_tools.run_words(words[0], [*map(str, words[1:]), "--brokers", cluster.bootstrap()], "", 3 * SECONDS)


def can_stop(cluster, *words):
    return garam(cluster, "cluster", "can-stop", *words)


def await_waiting(broker):
    await_line(broker, "waiting until this node can stop")


def throttle(cluster, rate):
    for node in 1, 2:
        ended = garam(cluster, "config", "set", "--broker", node, f"leader.replication.throttled.rate={rate}")
        assert ended.code == 0, ended


def test_a_broker_waits_while_a_wiped_broker_copies_and_then_stops(cluster):
    for _ in range(6):
        write_to_all(cluster, b"." * 900_000)
    assert garam(cluster, "config", "set", "--topic", TOPIC, "leader.replication.throttled.replicas=*").code == 0
    throttle(cluster, 1000)
    cluster[3].kill()
    cluster[3].wipe()
    cluster[3].start()
    assert eventually(lambda: cluster.admin(3, "/serving"))[0] == 503
    cluster[1].signal(signal.SIGTERM)
    await_waiting(cluster[1])
    await_status(cluster, 3, "/ready", 200)
    await_status(cluster, 3, "/serving", 503, f"still catching up: {PARTITIONS}")
    reasons = [f"{TOPIC}-{index}: broker 3 is still copying it" for index in range(PARTITIONS)]
    refusal = {"broker": 1, "can_stop": False, "unknown": None, "blocking": {"count": PARTITIONS, "examples": reasons},
               "unprotected": {"count": 0, "examples": []}, "waiting_brokers": [1]}
    await_status(cluster, 2, "/admin/brokers/1/can-stop", 409, json.dumps(refusal, separators=(",", ":")))

    cluster[1].signal(signal.SIGTERM)
    write_to_all(cluster)
    assert "\ngaram_shutdown_waiting 1\n" in cluster.admin(1, "/metrics")[1]
    assert cluster.admin(1, "/serving") == (200, "serving\n")
    eventually(lambda: "node 1 waits until it can stop" in garam(cluster, "health").out, what="garam health names it")
    eventually(lambda: json.loads(can_stop(cluster, 1, "--json").out) == refusal, what="the same object as the route's")

    throttle(cluster, 1_000_000_000)
    assert cluster[1].wait(SECONDS) == 0
    assert "this node can stop now" in cluster[1].log_text()
    write_to_all(cluster)
    await_status(cluster, 3, "/serving", 200)


def test_two_brokers_that_are_told_at_once_stop_one_after_the_other(cluster):
    told = [cluster[1], cluster[2]]
    for broker in told:
        broker.signal(signal.SIGTERM)
    (first,) = eventually(lambda: [broker for broker in told if not broker.is_running()], what="a stop")
    (second,) = set(told) - {first}
    await_status(cluster, second.node, f"/admin/brokers/{second.node}/can-stop", 409, f"broker {first.node} is down")
    write_to_all(cluster)
    assert second.is_running()
    first.start()
    assert second.wait(SECONDS) == 0
    write_to_all(cluster)


def test_nobody_waits_once_all_brokers_have_been_told(cluster):
    assert cluster[1].terminate() == 0
    cluster[2].signal(signal.SIGTERM)
    await_waiting(cluster[2])
    cluster[3].signal(signal.SIGTERM)
    assert [cluster[node].wait(SECONDS) for node in (2, 3)] == [0, 0]
    cluster.start()
    for broker in cluster.running():
        broker.signal(signal.SIGTERM)
    assert [broker.wait(SECONDS) for broker in cluster.brokers.values()] == [0, 0, 0]


def test_brokers_do_not_wait_for_a_dedicated_controller_that_keeps_running(make_cluster):
    made = with_http(make_cluster(4, {WAIT: -1}))
    (controller,) = layouts.with_controllers(made, 1, "controller.quorum.voters")
    brokers = [made[node] for node in (1, 2, 3)]
    for node in made.brokers.values():
        node.start()
    made.wait_ready([1, 2, 3])
    for node in made.brokers.values():
        await_line(node, "garamd ready")
        await_status(made, node.node, "/serving", 200)
    for broker in brokers:
        broker.signal(signal.SIGTERM)
    assert [broker.wait(SECONDS) for broker in brokers] == [0, 0, 0]
    assert controller.terminate() == 0


def test_a_loss_of_contact_does_not_end_the_wait_but_sigint_does(cluster):
    cluster[3].kill()
    cluster[1].signal(signal.SIGTERM)
    await_waiting(cluster[1])
    cluster[2].signal(signal.SIGSTOP)
    await_line(cluster[1], "waiting until this node can stop: no controller responds")
    await_status(cluster, 1, "/admin/brokers/1/can-stop", 503, "no controller responds")
    cluster[2].signal(signal.SIGCONT)
    write_to_all(cluster)
    cluster[1].signal(signal.SIGINT)
    assert cluster[1].wait(SECONDS) == 0
    assert "not waiting" not in cluster[1].log_text()


def test_the_wait_ends_at_its_limit(make_cluster):
    made = start(make_cluster(3, {WAIT: 500}))
    made[3].kill()
    assert made[1].terminate() == 0
    assert "garam.shutdown.wait.ms has passed" in made[1].log_text()


def test_a_broker_without_a_cluster_does_not_wait(make_cluster):
    made = with_http(make_cluster(3, {WAIT: -1}))
    made[1].start()
    await_status(made, 1, "/serving", 503, "not in a cluster yet")
    await_status(made, 1, "/admin/brokers/1/can-stop", 503)
    assert made[1].terminate() == 0


def test_a_broker_whose_disk_hangs_is_not_serving_and_does_not_wait(cluster):
    cluster[3].kill()
    with delayed_syncs(cluster[1]):
        await_status(cluster, 1, "/serving", 503, "its disk hangs")
        cluster[1].signal(signal.SIGTERM)
        await_line(cluster[1], "not waiting for a safe stop, because the disk hangs")


def test_a_short_stall_of_the_disk_does_not_end_the_wait(cluster):
    cluster[3].kill()
    cluster[1].signal(signal.SIGTERM)
    await_waiting(cluster[1])
    with delayed_syncs(cluster[1]):
        await_line(cluster[1], "its disk hangs")
    eventually(lambda: "not waiting" in cluster[1].log_text() or cluster.admin(1, "/serving")[0] == 200, 30)
    assert "not waiting" not in cluster[1].log_text()
    write_to_all(cluster)


def test_a_broker_does_not_wait_for_a_partition_that_is_offline_for_good(cluster):
    assert garam_tools.call("kafka-topics", cluster.bootstrap(), "--create", "--topic", "pair",
                            "--replica-assignment", "1:2")[0] == 0
    cluster.wait_whole("pair")
    await_status(cluster, 1, "/admin/brokers/2/can-stop", 200)
    assert cluster[2].terminate() == 0

    def write():
        with cluster[1].connect() as connection:
            return connection.produce("pair", 0, wire.batch([b"x"])).error == wire.NONE

    eventually(write, what="a write that broker 2 lacks")
    cluster[1].kill()
    cluster[1].wipe()
    for node in 1, 2:
        cluster[node].start()
    for node in 1, 2:
        await_status(cluster, node, "/serving", 200)
    await_status(cluster, 3, "/admin/brokers/2/can-stop?allow_unprotected=true", 200, "pair-0: it is offline")
    assert cluster[2].terminate() == 0


def test_a_broker_with_a_full_disk_does_not_count_although_it_is_in_sync(make_cluster):
    made = make_cluster(3, {WAIT: -1})
    give_small_disk(made[3])
    with_http(made).start().create_topic(TOPIC, 1, 3)
    with little_space(made[3]):
        await_status(made, 1, "/admin/brokers/1/can-stop", 409, "broker 3 has a full disk")
        await_status(made, 1, "/admin/brokers/3/can-stop", 200)
        made[1].signal(signal.SIGTERM)
        await_waiting(made[1])
    assert made[1].wait(SECONDS) == 0


@pytest.mark.parametrize("degraded_ms", [2000, 0])
def test_a_broker_whose_replica_has_failed_does_not_wait_for_another_such_broker(make_cluster, degraded_ms):
    made = make_cluster(3, {WAIT: -1, "garam.degraded.ms": degraded_ms})
    for node in 2, 3:
        give_small_disk(made[node])
    with_http(made).start().create_topic(TOPIC, 1, 3)

    def both_have_failed():
        with made.connect_leader(TOPIC, 0) as connection:
            connection.produce(TOPIC, 0, wire.batch([b"x" * 500_000]), timeout=0.2)
        return all("the replica rejects writes" in made[node].log_text() for node in (2, 3))

    with little_space(made[2]), little_space(made[3]):
        eventually(both_have_failed, 30, "two failed replicas")
        assert made[2].terminate() == 0
        await_status(made, 3, "/admin/brokers/3/can-stop", 409, f"{TOPIC}-0: broker 2 is down")


def test_a_broker_whose_replica_has_failed_says_so_and_does_not_wait_for_a_rebuild_that_needs_it(cluster):
    assert cluster[2].terminate() == 0
    (log,) = cluster[2].data.rglob(f"{TOPIC}-0.*")
    shutil.move(log, cluster[2].data.parent / "hidden")
    log.touch()
    cluster[2].start()
    await_status(cluster, 2, "/serving", 503, "cannot open or write 1 of its replicas")
    await_status(cluster, 1, "/admin/brokers/3/can-stop", 409, '"count":1,')
    cluster[3].kill()
    cluster[3].wipe()
    cluster[3].start()
    assert cluster[2].terminate() == 0
    log.unlink()
    shutil.move(cluster[2].data.parent / "hidden", log)
    cluster[2].start()
    cluster.wait_whole(TOPIC)


@pytest.mark.long
def test_a_broker_waits_while_the_other_two_cannot_reach_each_other(tmp_path):
    scenario = E2E / "majority_loss" / "broken_link_scenario.py"
    environment = {**python_environment(ROOT / "tests" / "nemesis"), "PATH": os.environ["PATH"] + ":/usr/sbin:/sbin"}
    subprocess.run([*private_network(), sys.executable, scenario, tmp_path], env=environment, check=True,
                   timeout=10 * SECONDS)


def test_the_survivor_keeps_serving_even_after_a_restart(cluster):
    await_status(cluster, 1, "/serving", 200)
    cluster[2].kill()
    cluster[3].kill()
    await_status(cluster, 1, "/ready", 503)
    assert cluster.admin(1, "/serving")[0] == 200
    assert cluster[1].terminate() == 0
    cluster[1].start()
    await_status(cluster, 1, "/serving", 200)
    with cluster[1].connect() as connection:
        assert [connection.fetch(TOPIC, index, 0).error for index in range(PARTITIONS)] == [wire.NONE] * PARTITIONS
    assert cluster.admin(1, "/ready")[0] == 503


def test_partitions_that_never_tolerate_a_stop_must_be_allowed(cluster):
    cluster.create_topic("single", 3, 1)
    cluster.create_topic("pair", 3, 2)
    refused = can_stop(cluster, 1, "--wait", 100_000)
    assert refused.code == 1 and refused.out.startswith("no: broker 1 cannot stop now\n")
    assert "it has only one replica" in refused.out and "--allow-unprotected" in refused.out
    allowed = can_stop(cluster, 1, "--allow-unprotected", "--wait", int(SECONDS))
    assert allowed.code == 0 and allowed.out.startswith("yes: broker 1 can stop now\n")
    await_status(cluster, 2, "/admin/brokers/1/can-stop", 409)
    await_status(cluster, 2, "/admin/brokers/1/can-stop?allow_unprotected=true", 200)
    unknown = can_stop(cluster, 9, "--wait", 100_000)
    assert unknown.code != 0 and "broker 9 is not registered" in unknown.err
    assert "is not a broker ID" in can_stop(cluster, "one").err

    assert cluster[1].terminate() == 0
    assert "not waiting for partitions that never tolerate this stop: single-" in cluster[1].log_text()
    blocked = can_stop(cluster, 2, "--allow-unprotected", "--wait", 1)
    assert blocked.code == 1
    cluster[1].start()
    assert can_stop(cluster, 2, "--allow-unprotected", "--wait", int(SECONDS)).code == 0

    # The only replica of a partition is lost, and that must not keep the broker out of service.
    cluster[3].kill()
    cluster[3].wipe()
    cluster[3].start()
    await_status(cluster, 3, "/serving", 200)


def test_the_verdict_needs_describe_and_counts_hidden_topics(make_cluster):
    made = with_http(make_cluster(1))
    security = secure.configure(made, "SASL_SSL")
    made[1].settings["listener.security.protocol.map"] += ",GARAM_HTTP:SASL_SSL"
    made.start().create_topic("confidential", 1, 1)
    path = "/admin/brokers/1/can-stop"
    words = [1, "--command-config", security.properties_file("alice"), "--wait", 100_000, "--json"]
    eventually(lambda: call(security, "/serving", tls=False) == (200, "serving\n"), what="/serving without a login")
    assert [call(security, path, login)[0] for login in (None, basic("alice"))] == [401, 403]
    denied = can_stop(made, *words)
    assert denied.code != 0 and not denied.out
    security.add_acl("alice", "Describe", "cluster")
    hidden = can_stop(made, *words)
    assert hidden.code == 1 and json.loads(hidden.out)["unprotected"] == {"count": 2, "examples": [
        "cluster metadata: it has only one voter", "a topic that you may not describe: it has only one replica"]}
    assert call(security, path, basic("alice"))[0] == 409


@pytest.mark.long
@pytest.mark.parametrize("release", releases.RELEASES_SINCE_0_2)
def test_a_broker_waits_among_brokers_of_an_earlier_release(make_cluster, release):
    made = make_cluster(3)
    made[3].settings[WAIT] = -1
    made[1].program = made[2].program = releases.broker_of(release)
    start(made)
    assert can_stop(made, 1, "--wait", int(SECONDS)).code == 0
    assert made[2].terminate() == 0
    made[3].signal(signal.SIGTERM)
    await_status(made, 3, "/admin/brokers/3/can-stop", 409, "broker 2 is down")
    write_to_all(made)
    made[2].start()
    assert made[3].wait(SECONDS) == 0
    write_to_all(made)
