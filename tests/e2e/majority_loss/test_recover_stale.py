"""Recoveries and unclean elections from a survivor that was down, or whose log is damaged."""
import confluent_kafka
import pytest

from support import garam_tools, kafka_tools, kcat
from support.cluster import await_line, eventually
from support.layouts import health, with_controllers
from support.majority_loss import WAIT, address, await_replicated, dump, garam, recover, values_of
from support.transactional_producer import NEW_EPOCHS, OLD, Producer
from support.transactions import await_committed
from tools.cluster import wire

SMALL = {"offsets.topic.num.partitions": 1, "transaction.state.log.num.partitions": 1}
# By default, the controller adds replicas to an internal topic until it has three.
AS_ASSIGNED = {**SMALL, "offsets.topic.replication.factor": 1, "transaction.state.log.replication.factor": 1}


def stop_after_storing(broker, value):
    """Returns the segment of topic t that has the value."""
    segment = eventually(lambda: next(broker.data.glob("t-0.*/*.log"), None), what="a log")
    eventually(lambda: f"payload: {value}" in dump(segment), what="the record is stored")
    assert broker.terminate() == 0
    return segment


def continue_with_broker_1(cluster, lost=(2, 3)):
    for node in lost:
        cluster[node].kill()
    cluster[1].start()
    eventually(lambda: cluster.metadata(node=1), WAIT)


def assign(cluster, coordinators, replicas):
    for topic, assignment in (("__transaction_state", coordinators), ("t", replicas)):
        created = garam_tools.call("kafka-topics", address(cluster), "--create", "--topic", topic,
                                   "--replica-assignment", assignment, "--config", "min.insync.replicas=1",
                                   "--config", "unclean.leader.election.enable=true")
        assert created.code == 0, created
    await_replicated(cluster)


def add_broker_4_while_1_is_down(cluster):
    assert cluster[1].terminate() == 0
    cluster.add(4).start()
    cluster.wait_ready([2, 3, 4])
    cluster.create_topic("t", 1, 3, {"min.insync.replicas": "3"})
    kcat.produce(cluster.bootstrap(), "t", b"new\n")


def test_a_running_broker_that_the_survivor_does_not_know_keeps_its_records(three):
    add_broker_4_while_1_is_down(three)
    continue_with_broker_1(three)
    (planned,) = recover(three, "--lost", "2,3")["partitions"]
    assert (planned["topic"], planned["survivor"]) == ("t", 4)
    recover(three, "--lost", "2,3", "--yes")
    assert values_of(three, "t") == ["new"]


@pytest.mark.long
def test_a_lost_broker_that_the_survivor_does_not_know_is_fenced(three):
    add_broker_4_while_1_is_down(three)
    continue_with_broker_1(three, lost=(2, 3, 4))
    recover(three, "--lost", "2,3", "--yes")
    three[4].start()
    assert three[4].process.wait(60) != 0 and "recovered without this data directory" in three[4].log_text()
    three[4].start()
    three.wait_ready([1, 4])
    assert list(three[4].data.glob("fenced_*/t-0.*/*.log"))


@pytest.mark.long
def test_a_replica_that_was_moved_to_lost_brokers_keeps_its_files(three, tmp_path):
    three.create_topic("t", 1, 3)
    kcat.produce(three.bootstrap(), "t", b"only\n")
    segment = stop_after_storing(three[1], "only")
    plan = tmp_path / "plan.json"
    plan.write_text(kafka_tools.assignment("t", [[2]]))
    moved = garam_tools.call("kafka-reassign-partitions", address(three, 2), "--reassignment-json-file", str(plan),
                             "--execute")
    assert moved.code == 0, moved
    three.add(4).start()
    three.wait_ready([2, 3, 4])
    eventually(lambda: list(three.metadata(["t"], node=4).topics["t"].partitions[0].replicas) == [2], WAIT, "the move")
    assert not list(three[3].data.glob("*.moved_*"))
    continue_with_broker_1(three)
    eventually(lambda: not segment.exists(), WAIT, "broker 1 learns of the move")
    recover(three, "--lost", "2,3", "--yes", "--allow-empty")
    (kept,) = three[1].data.glob("t-0.*.moved_*/*.log")
    assert "payload: only" in dump(kept) and str(kept.parent) in three[1].log_text()


@pytest.mark.long
def test_a_damaged_last_replica_starts_empty_only_on_request(three):
    three.create_topic("t", 1, 3)
    kcat.produce(three.bootstrap(), "t", b"only\n")
    with open(stop_after_storing(three[1], "only"), "r+b") as file:
        file.write(b"damage")
    continue_with_broker_1(three)
    assert [each["topic"] for each in recover(three, "--lost", "2,3", "--yes", code=1)["offline"]] == ["t"]
    recover(three, "--yes", "--allow-empty")
    kcat.produce(address(three), "t", b"new\n")
    assert values_of(three, "t") == ["new"]
    assert not list(three[1].data.glob("t-0.*.damaged")), "later damage would replace the logs in it"
    (kept,) = three[1].data.glob("t-0.*.damaged.moved_*/*.log")
    assert b"only" in kept.read_bytes()


@pytest.mark.long
def test_an_empty_start_keeps_the_damaged_log_of_each_replica(three):
    three.create_topic("t", 1, 3)
    kcat.produce(three.bootstrap(), "t", b"only\n")
    for node in (1, 2):
        with open(stop_after_storing(three[node], "only"), "r+b") as file:
            file.write(b"damage")
    continue_with_broker_1(three, lost=(3,))
    three[2].start()
    recover(three, "--lost", "3", "--yes", "--allow-empty")
    for node in (1, 2):
        eventually(lambda node=node: list(three[node].data.glob("t-0.*.damaged.moved_*/*.log")), WAIT, "the old log")


def test_a_recovery_does_not_commit_a_transaction_whose_abort_was_lost(make_cluster):
    cluster = make_cluster(3, SMALL).start()
    cluster.create_topic("t", 1, 3)
    producer = Producer(cluster, "t", OLD).began()
    await_replicated(cluster)
    stop_after_storing(cluster[1], "x")
    assert producer.end(False) == wire.NONE
    continue_with_broker_1(cluster)
    warnings = " ".join(recover(cluster, "--lost", "2,3")["warnings"])
    assert "An acknowledged commit may be aborted" in warnings and "a coordinator that restarts" in warnings
    assert "An acknowledged commit" in garam(cluster, "cluster", "recover", "--lost", "2,3").out
    recover(cluster, "--lost", "2,3", "--yes")
    assert producer.end(True) != wire.NONE
    assert producer.init() == producer.began().end(True) == wire.NONE
    await_committed(cluster, "t", [b"x"])


@pytest.mark.long
@pytest.mark.parametrize("replicas", ["2:1", "2:3:1"], ids=["witness", "no majority"])
@pytest.mark.parametrize("generation", [NEW_EPOCHS, OLD], ids=["own epoch", "shared epoch"])
def test_an_unclean_election_does_not_commit_a_transaction_whose_abort_was_lost(make_cluster, generation, replicas):
    """The coordinator, on broker 5, loses nothing."""
    cluster = make_cluster(5, AS_ASSIGNED).start()
    assign(cluster, "5", replicas)
    producer = Producer(cluster, "t", generation).began()
    stop_after_storing(cluster[1], "x")
    assert producer.end(False) == wire.NONE
    describe = ("kafka-transactions", address(cluster, 5), "describe", "--transactional-id", producer.name)
    eventually(lambda: "CompleteAbort" in garam_tools.call(*describe).out, pause=0.2)
    continue_with_broker_1(cluster, lost=[int(node) for node in replicas.split(":")[:-1]])
    kcat.produce(address(cluster), "t", b"elected\n")
    if generation == OLD:
        assert producer.add() == wire.NONE and producer.write() != wire.NONE
        assert producer.init() == wire.NONE
    assert producer.began().end(True) == wire.NONE
    await_committed(cluster, "t", [b"elected", b"x"])


@pytest.mark.long
@pytest.mark.parametrize("coordinators", ["3", "2:3"], ids=["same coordinator", "new coordinator"])
def test_a_commit_across_an_unclean_election_is_applied_or_rejected(make_cluster, coordinators):
    cluster = make_cluster(3, AS_ASSIGNED).start()
    assign(cluster, coordinators, "2:1")
    ongoing = [Producer(cluster, "t", each).began() for each in (NEW_EPOCHS, OLD)]
    decided = [Producer(cluster, "t", each).began() for each in (NEW_EPOCHS, OLD) if coordinators == "3"]
    stop_after_storing(cluster[1], "x")
    kcat.produce(address(cluster, 2), "t", b"lost\n")
    cluster[2].kill()
    for producer in decided:
        assert producer.end(True) == wire.NONE
    continue_with_broker_1(cluster, lost=[])
    kcat.produce(address(cluster), "t", b"elected\n")
    for producer in ongoing:
        assert producer.end(True) != wire.NONE
        assert producer.end(False) == wire.NONE
    await_committed(cluster, "t", [b"x"] * len(decided) + [b"elected"])


@pytest.mark.long
def test_an_earlier_unclean_election_fails_no_transaction_at_a_restart(make_cluster):
    cluster = make_cluster(5, AS_ASSIGNED).start()
    assign(cluster, "3", "2:1")
    kcat.produce(address(cluster), "t", b"kept\n")
    stop_after_storing(cluster[1], "kept")
    kcat.produce(address(cluster, 2), "t", b"lost\n")
    cluster[2].kill()
    continue_with_broker_1(cluster, lost=[])
    kcat.produce(address(cluster), "t", b"elected\n")
    producer = Producer(cluster, "t", OLD).began()
    for node in (1, 3, 4, 5):
        assert cluster[node].terminate() == 0
    for node in (3, 4, 5):
        cluster[node].start()
    eventually(lambda: garam_tools.call("kafka-transactions", address(cluster, 3), "list").out.count("Ongoing"), WAIT)
    cluster[1].start()
    cluster.leader("t")
    kcat.produce(address(cluster), "t", b"restarted\n")
    assert producer.end(True) == wire.NONE
    await_committed(cluster, "t", [b"kept", b"elected", b"x", b"restarted"])


@pytest.mark.long
def test_no_plan_omits_the_partition_of_a_broker_that_has_just_started_empty(make_cluster):
    cluster = make_cluster(3, SMALL).start()
    assign(cluster, "1", "3")
    kcat.produce(address(cluster), "t", b"lost\n")
    cluster[3].kill()
    eventually(lambda: "broker 3 is down" in garam(cluster, "health").out)
    cluster[3].wipe()
    with cluster[1].connect() as first, cluster[2].connect() as second:
        def plan():
            responses = (each.call("RecoverCluster", 0) for each in (first, second))
            return next((each for each in responses if each["error_code"] == wire.NONE), None)

        cluster[3].start()
        assert [each["topic"] for each in eventually(plan, WAIT, pause=0.001)["partitions"]] == ["t"]


@pytest.mark.long
def test_a_transaction_continues_after_a_recovery_without_loss(make_cluster):
    cluster = make_cluster(3, AS_ASSIGNED).start()
    assign(cluster, "1", "1:3")
    producer = Producer(cluster, "t", OLD).began()
    cluster[3].kill()
    eventually(lambda: 3 not in cluster.metadata(node=1).brokers, WAIT)
    assert recover(cluster, "--lost", "3", "--yes")["warnings"] == []
    eventually(lambda: list(cluster.metadata(["t"]).topics["t"].partitions[0].replicas) == [1, 2], WAIT)
    assert producer.write() == producer.end(True) == wire.NONE
    await_committed(cluster, "t", [b"x", b"x"])


@pytest.mark.long
@pytest.mark.parametrize("count", [1, 3])
def test_dedicated_controllers_vote_again_after_a_recovery(make_cluster, count):
    cluster = make_cluster(1 + count, SMALL)
    controllers = with_controllers(cluster, count, "controller.quorum.voters")
    for node in cluster.brokers.values():
        node.start()
    for node in cluster.brokers.values():
        await_line(node, "garamd ready")
    kcat.produce(address(cluster), "t", b"before\n")
    for node in controllers:
        node.kill()
        node.wipe()
    recover(cluster, "--lost", ",".join(str(node.node) for node in controllers), "--yes")
    for node in controllers:
        node.start()

    def has_no_vote():
        rows = garam_tools.call("kafka-metadata-quorum", address(cluster), "describe", "--replication").out
        return [row.split()[0] for row in rows.splitlines() if "Observer" in row] == ["1"]

    eventually(has_no_vote, WAIT, pause=0.2)
    kcat.produce(address(cluster), "new", b"after\n")
    assert values_of(cluster, "t") == ["before"]


@pytest.mark.long
def test_librdkafka_continues_after_a_rejected_commit(make_cluster):
    cluster = make_cluster(5, AS_ASSIGNED).start()
    assign(cluster, "5", "2:1")
    producer = confluent_kafka.Producer({"bootstrap.servers": address(cluster, 5), "transactional.id": "a"})
    producer.init_transactions(WAIT)
    producer.begin_transaction()
    producer.produce("t", b"aborted")
    assert producer.flush(WAIT) == 0
    stop_after_storing(cluster[1], "aborted")
    kcat.produce(address(cluster, 2), "t", b"lost\n")
    continue_with_broker_1(cluster, lost=[2])
    kcat.produce(address(cluster), "t", b"elected\n")
    with pytest.raises(confluent_kafka.KafkaException) as raised:
        producer.commit_transaction(WAIT)
    assert raised.value.args[0].txn_requires_abort()
    producer.abort_transaction(WAIT)
    producer.begin_transaction()
    producer.produce("t", b"again")
    producer.commit_transaction(WAIT)
    await_committed(cluster, "t", [b"elected", b"again"])


@pytest.mark.long
def test_health_names_a_missing_controller_beside_another_problem(make_cluster):
    cluster = make_cluster(4, SMALL)
    with_controllers(cluster, 1, "controller.quorum.voters")
    for node in cluster.brokers.values():
        node.start()
    cluster.wait_ready([1, 2, 3])
    for node in 3, 4:
        cluster[node].kill()
    eventually(lambda: "broker 3 is down" in health(cluster[1]).out, WAIT, pause=0.2)
    assert "no controller responds" in health(cluster[1]).out


@pytest.mark.long
def test_a_group_without_a_leader_epoch_is_named_after_an_unclean_election(make_cluster):
    cluster = make_cluster(3, SMALL).start()
    assign(cluster, "3", "2:1")
    kcat.produce(address(cluster), "t", b"kept\n")
    with confluent_kafka.Consumer({"bootstrap.servers": address(cluster), "group.id": "g"}) as consumer:
        consumer.committed([confluent_kafka.TopicPartition("t", 0)], WAIT)
        consumer.commit(offsets=[confluent_kafka.TopicPartition("t", 0, 2)], asynchronous=False)
    stop_after_storing(cluster[1], "kept")
    kcat.produce(address(cluster, 2), "t", b"lost\n")
    continue_with_broker_1(cluster, lost=[2])
    kcat.produce(address(cluster), "t", 3 * b"new\n")
    cluster[2].start()
    await_replicated(cluster)
    for _ in range(2):
        (named,) = recover(cluster, "--yes")["offsets_past_truncation"]
        assert (named["group"], named["committed_offset"], named["truncation_offset"]) == ("g", 2, 1)
    assert garam(cluster, *named["command"].split()[1:]).code == 0
    assert recover(cluster, "--yes")["offsets_past_truncation"] == []
