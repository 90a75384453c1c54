"""Topics with two replicas stay available when one broker dies, as on Kafka, and lose no acknowledged record."""
import json
import pathlib
import signal
import statistics
import time
import typing

import pytest
from confluent_kafka.admin import NewTopic

from support import copies, garam_tools, kafka_tools, ledger
from support.admin_client import admin_call, alter
from support.cluster import PATIENCE, Broker, Cluster, eventually
from support.failover import terminate
from support.layouts import health, with_controllers
from support.majority_loss import recover_through
from support.two_replicas import await_members, create, move, produce, stored, wait_leader
from support.writer import Writers
from tools.cluster import wire
from tools.cluster.ports import HOST, free_ports

CLIENT = "reconnecting"  # librdkafka.
RATE = round(600 / PATIENCE)  # Records per second, over all partitions of a topic.
GAP_MAX = 3.0  # Seconds that a partition may go without an acknowledgement. Generous, for busy machines.
FREEZE = 3.0
NOT_ENOUGH_REPLICAS = 19
UNCLEAN_EPOCH_STEP = 2_000


# --- under writers --------------------------------------------------------------------------------


class LoadedCluster:
    """A cluster with a topic of two replicas and one of three, both written to with acks=all."""

    def __init__(self, cluster: Cluster, partitions: int, directory: pathlib.Path) -> None:
        self.cluster = cluster
        self.partitions = partitions
        self.writers: dict[str, Writers] = {}
        self.gaps: dict[str, list[float]] = {}
        for topic, replicas in (("two", 2), ("three", 3)):
            cluster.create_topic(topic, partitions, replicas)
            (directory / topic).mkdir()
            self.writers[topic] = Writers([CLIENT], cluster, topic, partitions, RATE, directory / topic)
            self.gaps[topic] = []

    def wait_acks(self) -> None:
        """Waits for a new acknowledgement in every partition of both topics."""
        for writers in self.writers.values():
            writers.wait_acks(time.monotonic(), 1)

    def kill(self, victim: Broker) -> None:
        self.wait_acks()
        at = time.monotonic()
        victim.kill()
        self.wait_acks()
        victim.start()
        self._catch_up(f"kill -9 of broker {victim.node}", at)

    def freeze(self, victim: Broker) -> None:
        self.wait_acks()
        at = time.monotonic()
        victim.signal(signal.SIGSTOP)
        time.sleep(FREEZE)  # The pause itself is the fault under test.
        victim.signal(signal.SIGCONT)
        self.wait_acks()
        self._catch_up(f"SIGSTOP of broker {victim.node} for {FREEZE:.0f} s", at)

    def _catch_up(self, what: str, at: float) -> None:
        """Waits until the broker has caught up, and records the longest gap between acknowledgements."""
        until = time.monotonic()
        self.cluster.wait_ready()
        for topic, writers in self.writers.items():
            self.cluster.wait_whole(topic, self.partitions)
            self.gaps[topic].append(writers.longest_gap(CLIENT, at, until))
        shown = ", ".join(f"{topic} {gaps[-1] * 1000:.0f} ms" for topic, gaps in self.gaps.items())
        print(f"{what}: longest gaps {shown}")

    def settle(self) -> None:
        """Checks that the logs contain every acknowledged record."""
        for topic, writers in self.writers.items():
            writers.stop()
            (writer,) = writers.writers
            assert not writer.errors, writer.errors[:5]
            extra = ledger.check(self.cluster, topic, self.partitions, writers.acks())
            print(f"{topic}: {len(writers.acks())} acknowledged and found, {extra} more in the log")

    def close(self) -> None:
        for writers in self.writers.values():
            writers.close()


@pytest.mark.parametrize("partitions, kills, freezes", [
    pytest.param(3, 2, 1, id="short"),
    pytest.param(12, 20, 3, id="long", marks=pytest.mark.long),
])
def test_failures_lose_nothing_and_stall_writes_only_briefly(
        three: Cluster, tmp_path: pathlib.Path, partitions: int, kills: int, freezes: int) -> None:
    loaded = LoadedCluster(three, partitions, tmp_path)
    try:
        loaded.wait_acks()  # After this, the partitions have their witnesses: see await_members.
        for number in range(kills):
            loaded.kill(three[1 + number % 3])
        for number in range(freezes):
            loaded.freeze(three[3 - number % 3])
        loaded.settle()
    finally:
        loaded.close()
    two, with_three = loaded.gaps["two"], loaded.gaps["three"]
    assert max(two) <= FREEZE + GAP_MAX * PATIENCE
    # The gaps with two replicas equal those with three, apart from the noise of a busy machine.
    assert statistics.median(two) <= 1.5 * statistics.median(with_three) + 0.5 * PATIENCE


# --- step by step ---------------------------------------------------------------------------------


def test_min_insync_replicas_is_lowered_to_the_replication_factor(three: Cluster) -> None:
    create(three, "capped", [1, 2], min_insync_replicas="3")

    def acknowledged() -> bool:
        with three[1].connect() as leader:
            return leader.produce("capped", 0, wire.batch([b"all"])).error == wire.NONE

    eventually(acknowledged, what="acks=all is acknowledged")


def test_min_insync_replicas_is_kept_with_one_broker_dead(three: Cluster) -> None:
    create(three, "strict", [1, 2], min_insync_replicas="2")
    three[2].kill()

    def refused() -> bool:
        with three[1].connect() as leader:
            return leader.produce("strict", 0, wire.batch([b"all"])).error == NOT_ENOUGH_REPLICAS

    eventually(refused, what="acks=all is refused")
    with three[1].connect() as leader:
        assert leader.produce("strict", 0, wire.batch([b"one"]), acks=1).error == wire.NONE
    # With acks=1, the response may come before the leader can commit without the dead replica.
    eventually(lambda: "one" in stored(three, "strict"), what="the record can be read")
    three[2].start()
    three.wait_whole("strict", 1)
    produce(three, "strict", "both")


def test_an_out_of_sync_replica_leads_only_with_unclean_elections(three: Cluster) -> None:
    for topic, unclean in (("careful", "false"), ("careless", "true")):
        create(three, topic, [1, 2], unclean_leader_election_enable=unclean)
        produce(three, topic, "both have it")
    three[2].kill()
    for topic in ("careful", "careless"):
        produce(three, topic, "1 has it")
    three[1].kill()
    three[2].settings["garam.http.listener"] = f"{HOST}:{free_ports(1)[0]}"
    three[2].start()
    three.wait_ready()

    wait_leader(three, "careless", 2)
    produce(three, "careless", "2 has it")
    _, metrics = three.admin(2, "/metrics")
    assert 'garam_raft_leader_changes_total{topic="careless",reason="unclean"} 1\n' in metrics
    assert "\nkafka_controller_controllerstats_uncleanleaderelections_total 1\n" in metrics
    eventually(lambda: "partition careful-0 has no leader" in three[2].log_text(), what="broker 2 says why")
    (line,) = [line for line in three[2].log_text().splitlines() if "careful-0 has no leader" in line]
    assert "unclean.leader.election.enable=true" in line
    shown = three.metadata(["careful"], node=3).topics["careful"].partitions[0]
    assert (shown.error, shown.leader) == (wire.LEADER_NOT_AVAILABLE, -1)

    three[1].start()
    three.wait_ready()
    for topic, values in (("careful", ["both have it", "1 has it"]),
                          ("careless", ["both have it", "2 has it"])):
        three.wait_whole(topic, 1)
        assert stored(three, topic) == values
    three[2].kill()
    wait_leader(three, "careless", 1)
    assert stored(three, "careless") == ["both have it", "2 has it"]


def test_a_lost_deletion_hides_no_later_record(three: Cluster) -> None:
    create(three, "trimmed", [1, 2], unclean_leader_election_enable="true")
    three[2].kill()
    copies.write(three, "trimmed", 20)
    copies.delete_records(three, "trimmed", 8)
    terminate(three[1])
    three[2].start()
    wait_leader(three, "trimmed", 2)
    produce(three, "trimmed", "new")
    three[1].start()
    three.wait_whole("trimmed", 1)
    three[2].kill()
    wait_leader(three, "trimmed", 1)
    assert stored(three, "trimmed") == ["new"]


def test_a_value_that_was_compacted_away_returns_if_the_later_commit_is_lost(make_cluster) -> None:
    three = make_cluster(3, {**copies.SETTINGS, "log.cleaner.backoff.ms": 100}).start()
    create(three, "table", [1, 2], unclean_leader_election_enable="true")
    alter(three, "table", cleanup_policy="compact", segment_bytes="1048576", min_cleanable_dirty_ratio="0.01")
    producer = copies.producer_of(three)
    producer.produce("table", "old value", "key", 0)
    copies.flush(producer)
    transaction = copies.begin(three, "new value", "table", key="key")
    for key in "abc":
        producer.produce("table", bytes(600_000), key, 0)
        copies.flush(producer)
    three.wait_whole("__transaction_state")
    three[2].kill()
    transaction.commit_transaction(copies.SECONDS)

    def has_old_value() -> bool:
        return any(b"old value" in path.read_bytes() for path in three[1].data.glob("table-0.*/*.log"))

    eventually(lambda: not has_old_value(), what="the compaction")
    terminate(three[1])
    three[2].start()
    wait_leader(three, "table", 2)
    three[1].start()
    three.wait_whole("table", 1)
    assert has_old_value()


def test_unclean_elections_can_be_enabled_on_an_offline_partition(three: Cluster) -> None:
    create(three, "given-up", [1, 2])
    three[2].kill()
    produce(three, "given-up", "lost")
    three[1].kill()
    three[2].start()
    three.wait_ready()
    eventually(lambda: "partition given-up-0 has no leader" in three[2].log_text(), what="broker 2 says why")
    alter(three, "given-up", unclean_leader_election_enable="true")
    wait_leader(three, "given-up", 2)
    produce(three, "given-up", "kept")
    assert stored(three, "given-up") == ["kept"]


def test_the_witness_is_drained_and_unregistered(make_cluster: typing.Callable[..., Cluster]) -> None:
    four = make_cluster(3)
    four[2].settings["garam.http.listener"] = f"{HOST}:{free_ports(1)[0]}"
    four.start()
    create(four, "kept", [1, 2])  # Broker 3 is the only possible witness.
    produce(four, "kept", "first")
    four.add(4).start()
    four.wait_ready([1, 2, 3, 4])
    status, text = four.admin(2, "/admin/brokers/3/drain", post=True)
    assert status == 202, text
    eventually(lambda: json.loads(four.admin(2, "/admin/brokers/3")[1])["partitions"] == 0,
               what="broker 3 is empty")
    ended = garam_tools.call("kafka-cluster", four.bootstrap(), "unregister", "--id", 3)
    assert ended.code == 0, ended.err
    terminate(four[3])
    assert four.replicas("kept") == [[1, 2]]
    await_members(four, "kept")
    four[1].kill()
    wait_leader(four, "kept", 2)
    produce(four, "kept", "second")
    assert stored(four, "kept") == ["first", "second"]


def test_a_replica_moves_to_the_witness_while_another_is_dead(
        three: Cluster, tmp_path: pathlib.Path) -> None:
    create(three, "moved", [1, 2])
    produce(three, "moved", "first")
    three[2].kill()
    produce(three, "moved", "second")
    eventually(lambda: 2 not in three.metadata().brokers, what="broker 2 is no longer listed")
    plan = tmp_path / "plan.json"
    plan.write_text(kafka_tools.assignment("moved", [[1, 3]]))
    ended = garam_tools.call("kafka-reassign-partitions", three.bootstrap(), "--reassignment-json-file",
                             plan, "--execute")
    assert ended.code == 0, ended.err
    eventually(lambda: three.replicas("moved") == [[1, 3]], what="the move")
    three.wait_whole("moved", 1)
    produce(three, "moved", "third")
    three[2].start()  # Broker 2 can now become the witness.
    three.wait_ready()
    assert stored(three, "moved") == ["first", "second", "third"]


@pytest.mark.long
def test_a_replica_and_then_the_witness_lose_their_disks(make_cluster, request):
    cluster = with_one_controller(make_cluster(4), request)
    create(cluster, "alone", [1, 2])
    cluster[2].kill()
    produce(cluster, "alone", "first")
    cluster[3].kill()
    for node in 2, 3:
        cluster[node].wipe()
        cluster[node].start()
        cluster.wait_ready()
    cluster.wait_whole("alone", 1)
    await_members(cluster, "alone")
    cluster[1].kill()
    produce(cluster, "alone", "second")
    assert stored(cluster, "alone") == ["first", "second"]


def replace_disk(broker):
    broker.kill()
    broker.wipe()
    broker.start()


def with_one_controller(cluster, request):
    """Starts the last node as a dedicated controller, which does not respond to the requests of clients."""
    (controller,) = with_controllers(cluster, 1, "controller.quorum.voters")
    del cluster.brokers[controller.node]
    request.addfinalizer(controller.kill)
    controller.start()
    return cluster.start()


def await_registration(cluster):
    """Waits until broker 1 has applied the registrations of the brokers that run."""
    cluster.wait_ready()
    cluster.create_topic("later", 1, replicas=1)


def start_move(cluster, replicas):
    move(cluster[1], {"alone": replicas})
    eventually(lambda: set(replicas) <= set(cluster.replicas("alone")[0]), what="the start of the move")


def await_no_majority(cluster):
    await_registration(cluster)
    eventually(lambda: "without a majority" in health(cluster[1]).out, what="a read-only partition", pause=0.2)


def test_a_new_partition_is_recovered_after_one_of_its_brokers_has_returned_empty(three):
    """Broker 2 is down at the creation, so no leader has added a witness."""
    three[2].kill()
    admin_call(three, "create_topics", [NewTopic("alone", 1, replica_assignment=[[2, 1]])])
    replace_disk(three[2])
    three.wait_ready()
    recover_through(three[1])
    produce(three, "alone", "first")
    assert stored(three, "alone") == ["first"]


def test_a_partition_without_a_witness_continues_when_the_earlier_directory_returns(make_cluster, request, tmp_path):
    cluster = with_one_controller(make_cluster(3), request)
    create(cluster, "alone", [1, 2])
    produce(cluster, "alone", "first")
    cluster[2].kill()
    earlier = cluster[2].data.rename(tmp_path / "earlier")
    cluster[2].start()
    await_no_majority(cluster)
    cluster[2].kill()
    cluster[2].wipe()
    earlier.rename(cluster[2].data)
    cluster[2].start()
    cluster.wait_whole("alone", 1)
    produce(cluster, "alone", "second")
    assert stored(cluster, "alone") == ["first", "second"]


def test_a_leader_without_a_witness_steps_down_when_its_outgoing_replica_is_emptied(make_cluster, request):
    """It cannot commit, and a recovery skips partitions that have a leader. Broker 3 is down, so it is no witness."""
    cluster = with_one_controller(make_cluster(4), request)
    kill_witness(cluster, 3)
    admin_call(cluster, "create_topics", [NewTopic("alone", 1, replica_assignment=[[1, 2]])])
    produce(cluster, "alone", "first")
    start_move(cluster, [1, 3])
    replace_disk(cluster[2])
    cluster[3].start()
    await_no_majority(cluster)
    recover_through(cluster[1])
    produce(cluster, "alone", "second")
    assert stored(cluster, "alone") == ["first", "second"]


@pytest.mark.parametrize("witness_returns", [True, False])
def test_an_outgoing_replica_is_emptied_while_the_witness_is_down(make_cluster, request, witness_returns):
    """Broker 3 is the witness and the new replica. The leader of the idle partition steps down."""
    cluster = with_one_controller(make_cluster(4, {"replica.lag.time.max.ms": 600_000}), request)
    create(cluster, "alone", [1, 2], min_insync_replicas="1")
    produce(cluster, "alone", "first")
    cluster[3].kill()
    start_move(cluster, [1, 3])
    replace_disk(cluster[2])
    await_no_majority(cluster)
    if witness_returns:
        cluster[3].start()
    else:
        recover_through(cluster[1], "--lost", "3")
    produce(cluster, "alone", "second")
    assert stored(cluster, "alone") == ["first", "second"]


def test_an_excluded_outgoing_replica_that_is_emptied_causes_no_unclean_election(make_cluster, request):
    """Broker 3 is the witness, and the move waits for broker 4."""
    cluster = with_one_controller(make_cluster(5), request)
    create(cluster, "alone", [1, 2], min_insync_replicas="1", unclean_leader_election_enable="true")
    cluster[4].kill()
    start_move(cluster, [1, 4])
    cluster[2].kill()
    produce(cluster, "alone", "first")
    replace_disk(cluster[2])
    await_registration(cluster)
    kill_witness(cluster, 3)
    produce(cluster, "alone", "second")
    for node in 3, 4:
        cluster[node].start()
    eventually(lambda: list(cluster.replicas("alone")[0]) == [1, 4], what="the reassignment")
    assert cluster.metadata(["alone"]).topics["alone"].partitions[0].epoch < UNCLEAN_EPOCH_STEP
    assert stored(cluster, "alone") == ["first", "second"]


def kill_witness(cluster, node):
    """Until broker 1 has noticed, it could propose a configuration that needs the witness."""
    cluster[node].kill()
    eventually(lambda: node not in cluster.metadata(node=1).brokers, what=f"broker {node} is down")


def test_an_unregistered_witness_returns_empty_while_a_replica_is_down(make_cluster):
    """Broker 3 is the witness, and cannot agree to its replacement by broker 4."""
    cluster = make_cluster(5).start()
    create(cluster, "alone", [1, 2], min_insync_replicas="1")
    cluster[2].kill()
    produce(cluster, "alone", "first")
    kill_witness(cluster, 3)
    words = ["unregister", "--bootstrap-server", f"{HOST}:{cluster[1].port}", "--id", "3"]
    eventually(lambda: garam_tools.run_words("kafka-cluster", words).code == 0)
    copies.garam(cluster, "topic", "create", "other")  # The controller chooses witnesses before it responds.
    for node, value in (3, "second"), (2, "third"):
        cluster[node].wipe()
        cluster[node].start()
        cluster.wait_ready()
        produce(cluster, "alone", value)
    cluster.wait_whole("alone", 1)
    assert stored(cluster, "alone") == ["first", "second", "third"]


@pytest.mark.parametrize("count", [2, pytest.param(4, marks=pytest.mark.extended)])
def test_a_dead_replica_moves_away_after_the_witness_has_lost_its_disk(make_cluster, count):
    cluster = make_cluster(count + 3).start()
    create(cluster, "alone", list(range(1, count + 1)), min_insync_replicas="1")
    cluster[count].kill()
    produce(cluster, "alone", "first")
    witness = cluster[count + 1]
    witness.kill()
    witness.wipe()
    witness.start()
    cluster.wait_ready()
    target = [*range(1, count), count + 2]
    move(cluster[1], {"alone": target})
    eventually(lambda: list(cluster.replicas("alone")[0]) == target, 60, "the reassignment")
    assert stored(cluster, "alone") == ["first"]


@pytest.mark.parametrize("count", [2, pytest.param(4, marks=pytest.mark.extended)])
def test_a_move_ends_after_a_recovery_without_the_outgoing_replica_and_the_witness(make_cluster, count):
    cluster = make_cluster(count + 3).start()
    create(cluster, "alone", list(range(1, count + 1)), min_insync_replicas="1")
    cluster[count].kill()
    produce(cluster, "alone", "first")
    kill_witness(cluster, count + 1)
    target = [*range(1, count), count + 2]
    move(cluster[1], {"alone": target})
    recover_through(cluster[1], "--lost", f"{count},{count + 1}")
    eventually(lambda: list(cluster.replicas("alone")[0]) == target, 60, "the reassignment")
    assert stored(cluster, "alone") == ["first"]


def test_two_of_four_replicas_continue_after_a_recovery_without_the_witness(make_cluster):
    cluster = make_cluster(5).start()
    create(cluster, "alone", [1, 2, 3, 4], min_insync_replicas="3")
    cluster[4].kill()
    produce(cluster, "alone", "first")
    for node in 5, 3:
        cluster[node].kill()
    recover_through(cluster[1], "--lost", "3,4,5")
    eventually(lambda: list(cluster.replicas("alone")[0]) == [1, 2], 60, "the lost replicas are removed")
    produce(cluster, "alone", "second")
    assert stored(cluster, "alone") == ["first", "second"]


def test_replicas_move_to_an_emptied_witness_without_elections(make_cluster):
    cluster = make_cluster(3).start()
    topics = [f"moved-{number}" for number in range(8)]
    for topic in topics:
        create(cluster, topic, [1, 2])
    cluster[3].kill()
    move(cluster[1], {topic: [1, 3] for topic in topics})
    cluster[3].wipe()
    cluster[3].start()
    eventually(lambda: all(list(cluster.replicas(topic)[0]) == [1, 3] for topic in topics), 60, "the reassignments")
    shown = cluster.metadata(topics).topics
    assert max(shown[topic].partitions[0].epoch for topic in topics) < 10
