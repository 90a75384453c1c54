"""`garam cluster recover` and unclean elections, after most replicas are gone for good."""
import shutil
import subprocess

import confluent_kafka
import pytest

from support import garam_tools, kcat, share_wire as share
from support.cluster import await_line, eventually
from support.layouts import with_controllers
from support.majority_loss import (SETTINGS, VALUES, WAIT, address, await_replicated, dump, fill, garam, lose_majority,
                                   recover, values_of)
from support.manual import play_page
from support.transactional_producer import NEW_EPOCHS, OLD, Producer
from support.transactions import await_committed
from support.writer import Writers
from tools.cluster import wire


@pytest.fixture(scope="module")
def broker_settings():
    return SETTINGS


def await_three_replicas(cluster):
    def all_have_three():
        topics = cluster.metadata(node=1).topics.values()
        return all(len(each.replicas) == len(each.isr) == 3 for topic in topics for each in topic.partitions)

    eventually(all_have_three, 120, pause=0.2)
    # A new replica joins the ISR before it votes.
    eventually(lambda: garam(cluster, "health").code == 0, WAIT, "a healthy cluster", pause=0.2)


def commit_transaction(cluster, topic, value):
    producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap(), "transactional.id": "payer"})
    producer.init_transactions(WAIT)
    producer.begin_transaction()
    producer.produce(topic, value)
    producer.commit_transaction(WAIT)


def test_the_commands_of_the_manual(tmp_path):
    play_page("docs/recovery.md", tmp_path)


def test_a_reassignment_that_the_restoration_would_undo_fails(three):
    three.create_topic("t", 1, 3)
    lose_majority(three)
    recover(three, "--lost", "2,3", "--yes")
    eventually(lambda: three.metadata(node=1).topics["t"].partitions[0].replicas == [1], WAIT)
    ended = garam(three, "cluster", "reassign", "t", "--replicas", "1")
    assert ended.code == 1 and "t-0 is being restored to 3 replicas" in ended.err


def test_two_disks_are_deleted_under_load(three, tmp_path):
    fill(three)
    for topic in ("codecs", "paid", "load"):
        three.create_topic(topic, 1)
    for codec in wire.CODECS:
        kcat.produce(three.bootstrap(), "codecs", f"{codec * 50}\n".encode() * 20, "-z", codec)
    commit_transaction(three, "paid", b"before")
    await_committed(three, "paid", [b"before"])
    await_replicated(three)
    writers = Writers(["reconnecting"], three, "load", 1, 500, tmp_path)
    try:
        writers.wait_acks(0, 100)
        for node in (2, 3):
            three[node].kill()
            three[node].wipe()
        plan = recover(three, "--lost", "2,3")
        assert (plan["fenced_brokers"], plan["executed"]) == ([2, 3], False)
        (end,) = [each["end_offset"] for each in plan["partitions"] if each["topic"] == "load"]
        held = [ack for ack in writers.acks() if ack.offset < end]
    finally:
        writers.close()
    assert held and recover(three, "--lost", "2,3", "--yes")["offline"] == []
    for node in (2, 3):
        three[node].start()
    await_three_replicas(three)

    three[1].kill()  # The new brokers alone must have everything.
    eventually(lambda: all(each.leader in (2, 3) for topic in three.metadata().topics.values()
                           for each in topic.partitions), what="the new brokers lead")
    stored = kcat.consume(three.bootstrap(), "load", "%o %s\n")
    assert len(stored) == end and {f"{ack.offset} {ack.value.decode()}" for ack in held} <= set(stored)
    assert kcat.consume(three.bootstrap(), "codecs", "%s\n") == [name * 50 for name in wire.CODECS for _ in range(20)]
    commit_transaction(three, "paid", b"after")
    await_committed(three, "paid", [b"before", b"after"])
    kcat.produce(three.bootstrap(), "t", b"new\n")
    resumed = garam_tools.run_words("consume", ["t", "--group", "before", "--end", "--brokers", three.bootstrap()])
    assert resumed.out == "new\n"


def test_a_fenced_broker_returns_and_its_files_can_be_read(three):
    fill(three)
    lose_majority(three)
    assert "broker 3 is down" in garam(three, "cluster", "recover", "--lost", "2", "--yes").err
    recover(three, "--lost", "2,3", "--yes")
    kcat.produce(address(three), "t", b"new\n")
    three[2].start()
    assert three[2].process.wait(60) != 0 and "was declared lost" in three[2].log_text()
    three[2].start()
    eventually(lambda: all(len(each.isr) == 2 for each in three.metadata(["t"], node=1).topics["t"].partitions), 60)
    assert values_of(three, "t") == sorted([*VALUES, "new"])

    (segment,) = three[2].data.glob("fenced_*/t-0.*/*.log")
    assert dump(segment).count("payload: 0-") == 10 and "isvalid: false" not in dump(segment)
    with open(segment, "r+b") as file:
        file.seek(file.read(1 << 16).index(b"0-9"))
        file.write(b"X")
    assert "isvalid: false" in dump(segment)


@pytest.mark.long
@pytest.mark.parametrize("victim", ["command", "broker"])
def test_a_recovery_is_killed_and_repeated(three, victim):
    fill(three)
    three.create_topic("wide", 300)
    lose_majority(three)
    words = ["cluster", "recover", "--lost", "2,3", "--yes", "--brokers", address(three)]
    with subprocess.Popen([garam_tools.program(), *words], stdout=subprocess.DEVNULL) as command:
        try:
            eventually(lambda: "recovering the cluster" in three[1].log_text(), 60, pause=0.001)
            if victim == "broker":
                three[1].kill()
        finally:
            command.kill()
    if victim == "broker":
        three[1].start()
        eventually(lambda: three.metadata(node=1), 60)
    assert recover(three, "--lost", "2,3", "--yes")["offline"] == []
    kcat.produce(address(three), "t", b"new\n")
    assert values_of(three, "t") == sorted([*VALUES, "new"])


@pytest.mark.long
@pytest.mark.parametrize("generation", [NEW_EPOCHS, OLD], ids=["own epoch", "shared epoch"])
def test_a_survivor_that_lacks_a_marker_and_records(make_cluster, generation):
    """Broker 1 gets back an earlier copy of one partition, while the internal topics are up to date."""
    cluster = make_cluster(1, SETTINGS).start()
    cluster.create_topic("behind", 1)
    producer = Producer(cluster, "behind", generation).began()
    assert cluster[1].terminate() == 0
    (log,) = cluster[1].data.glob("behind-0.*")
    earlier = shutil.copytree(log, cluster[1].data.parent / "earlier")
    cluster.start()
    assert producer.end(True) == wire.NONE
    kcat.produce(address(cluster), "behind", b"lost\n")
    await_committed(cluster, "behind", [b"x", b"lost"])
    assert garam(cluster, "consume", "behind", "--group", "ahead", "--end").code == 0
    share.alter_offsets(cluster, "workers", {"behind": {0: 3}})
    assert cluster[1].terminate() == 0
    shutil.rmtree(log)
    shutil.rmtree(cluster[1].data / "kv")
    earlier.rename(log)
    cluster.start()

    result = recover(cluster, "--yes")
    (ended,) = result["ended_transactions"]
    assert (ended["transactional_id"], ended["committed"]) == (producer.name, generation == NEW_EPOCHS)
    await_committed(cluster, "behind", [b"x"] if generation == NEW_EPOCHS else [])
    assert sorted(offset["group"] for offset in result["offsets_beyond_end"]) == ["ahead", "workers"]
    for offset in result["offsets_beyond_end"]:
        assert offset["reset"] == (offset["group"] == "ahead")
        assert offset["reset"] or garam(cluster, *offset["command"].split()[1:]).code == 0
    again = recover(cluster, "--yes")
    assert again["ended_transactions"] == again["offsets_beyond_end"] == []


@pytest.mark.long
def test_a_partition_without_a_survivor_starts_empty_only_on_request(three):
    three.create_topic("single", 3, 1)
    for partition in range(3):
        kcat.produce(three.bootstrap(), "single", b"old\n", "-p", partition)
    three[3].kill()
    eventually(lambda: "broker 3 is down" in garam(three, "health").out)
    (offline,) = recover(three, "--lost", "3", "--yes", code=1)["offline"]
    assert three.leaders("single")[offline["partition"]] == -1
    recover(three, "--lost", "3", "--yes", "--allow-empty")
    kcat.produce(address(three), "single", b"new\n", "-p", offline["partition"])
    assert values_of(three, "single") == ["new", "old", "old"]


@pytest.mark.long
@pytest.mark.parametrize("way", ["command", "setting"])
def test_an_unclean_election_of_one_of_three_replicas(make_cluster, way):
    cluster = make_cluster(4)
    with_controllers(cluster, 1, "controller.quorum.voters")
    for node in cluster.brokers.values():
        node.start()
    cluster.wait_ready([1, 2, 3])
    with cluster[1].connect(30) as connection:
        configs = {"unclean.leader.election.enable": str(way == "setting").lower(), "min.insync.replicas": "1"}
        assert connection.create_topic("unclean", 1, 3, configs)[0] == wire.NONE
    kcat.produce(address(cluster), "unclean", b"before\n")
    segment = eventually(lambda: next(cluster[1].data.glob("unclean-0.*/*.log"), None), what="a log on broker 1")
    eventually(lambda: "payload: before" in dump(segment), what="broker 1 has the record")
    for node in (2, 3):
        cluster[node].kill()
    if way == "command":
        eventually(lambda: "read-only" in garam(cluster, "health").out, WAIT, pause=0.2)
        elected = garam_tools.call("kafka-leader-election", address(cluster), "--election-type", "unclean",
                                   "--topic", "unclean", "--partition", 0)
        assert elected.code == 0, elected
    # Broker 1 could store an earlier write twice: once as the old leader, and again when kcat retries.
    await_line(cluster[1], "became the leader, because a recovery or an unclean election chose it")
    kcat.produce(address(cluster), "unclean", b"after\n")
    for node in (2, 3):
        cluster[node].start()
    cluster.wait_whole("unclean", nodes=[1, 2, 3], seconds=60)
    assert values_of(cluster, "unclean") == ["after", "before"]
