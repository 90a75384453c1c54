"""This build opens the data of each release, and upgrades a release's cluster while clients write to it.

GARAMD_<commit> names the broker of a release for the tests that run it; `./dev soak` builds these brokers.
"""
import json
import lzma
import tarfile
import time

import confluent_kafka
import pytest
from confluent_kafka import ConsumerGroupTopicPartitions, TopicPartition
from confluent_kafka.admin import ConfigResource, ConfigSource

from support import garam_tools, group_members, share_wire
from support.admin_client import admin_call
from support.cluster import PATIENCE, eventually, lasting
from support.copies import garam
from support.failover import Scene, terminate
from support.releases import (FIRST_RELEASE, RELEASES, RELEASES_0_1, RELEASES_SINCE_0_2, STORED, broker_of,
                              enable_share_groups)
from support.secure import AUTHORIZER
from support.transactions import await_committed, read_all, transactional, write
from support.two_replicas import create, produce, stored
from tools.cluster import wire

WAIT = 30 * PATIENCE  # Seconds.
PARTITIONS = 3
GROUP = "readers"
WITH_ACLS = {"authorizer.class.name": AUTHORIZER, "allow.everyone.if.no.acl.found": "true"}
# The stored data is as old as its release.
NO_EXPIRATION = {"log.retention.ms": -1, "offsets.retention.minutes": 2**31 - 1,
                 "transactional.id.expiration.ms": 100 * 365 * 86_400_000}
DESCRIBE_USERS = "kafka-configs --describe --entity-type users"

# --- reading a cluster's contents -----------------------------------------------------------------


def read_topic(cluster, topic):
    """Everything that a consumer sees: [partition, offset, key, value, timestamp, headers]."""
    consumer = confluent_kafka.Consumer({
        "bootstrap.servers": cluster.bootstrap(), "group.id": "nobody", "enable.auto.commit": False,
        "enable.partition.eof": True})
    consumer.assign([TopicPartition(topic, partition, confluent_kafka.OFFSET_BEGINNING)
                     for partition in range(PARTITIONS)])
    found, ended = [], set()
    deadline = time.monotonic() + WAIT
    while len(ended) < PARTITIONS:
        assert time.monotonic() < deadline, f"{topic}: the ends of {ended} only were reached"
        for message in consumer.consume(1000, timeout=0.2):
            error = message.error()
            if error and error.code() == confluent_kafka.KafkaError._PARTITION_EOF:
                ended.add(message.partition())
            elif not error:
                found.append(as_row(message))
    consumer.close()
    return sorted(found, key=lambda row: row[:2])


def as_row(message):
    key, value = (text and text.decode() for text in (message.key(), message.value()))
    headers = [[name, content.decode()] for name, content in message.headers() or []]
    return [message.partition(), message.offset(), key, value, message.timestamp()[1], headers]


def latest(rows):
    """Returns the latest value of each key, without deleted keys."""
    values = {row[2]: row[3] for row in rows}
    return {key: value for key, value in values.items() if value is not None}


def committed(cluster, group, topic):
    return {str(partition): offset for partition, offset in group_members.committed(cluster, group, topic).items()}


def own_configs(cluster, topic):
    found = admin_call(cluster, "describe_configs", [ConfigResource(ConfigResource.Type.TOPIC, topic)])
    return {entry.name: entry.value for entry in found.values()
            if entry.source == ConfigSource.DYNAMIC_TOPIC_CONFIG.value}


def log_start(cluster, topic, partition):
    with cluster.connect_leader(topic, partition) as connection:
        error, offset = connection.list_offset(topic, partition, -2)
    assert error == wire.NONE
    return offset


def output_of(cluster, command):
    """Returns the sorted lines of a kafka-* command, with single spaces and without the column LEADER-EPOCH."""
    name, *arguments = command.split()
    ended = garam_tools.run_words(name, ["--bootstrap-server", cluster.bootstrap(), *arguments], seconds=2 * WAIT)
    assert ended.code == 0, ended
    rows = [line.split() for line in ended.out.splitlines() if line.strip()]
    if rows and "LEADER-EPOCH" in rows[0]:
        column = rows[0].index("LEADER-EPOCH")
        rows = [row[:column] + row[column + 1:] for row in rows]
    return sorted(" ".join(row) for row in rows)


def check_commands(cluster, wanted):
    """Waits until each command prints its lines, because any broker may respond."""
    def differences():
        return {command: found for command, lines in wanted.items() if (found := output_of(cluster, command)) != lines}

    assert not lasting(differences, WAIT / PATIENCE), wanted


# --- stored data of releases ----------------------------------------------------------------------


def contents_of(release, end):
    return json.loads(lzma.decompress((STORED / release / f"{end}.json.xz").read_bytes()))


def unpack(release, name, directory):
    with tarfile.open(STORED / release / f"{name}.tar.xz") as archive:
        archive.extractall(directory)


def settings_of(release):
    return {} if release in RELEASES_0_1 else WITH_ACLS


@pytest.mark.parametrize("end", ["stopped", "killed"])
@pytest.mark.parametrize("release", RELEASES)
def test_the_data_of_a_release_opens_completely(make_cluster, release, end):
    wanted = contents_of(release, end)
    # A return to the preferred leader would release the records that a share consumer has acquired.
    cluster = make_cluster(3, {**settings_of(release), **NO_EXPIRATION, "auto.leader.rebalance.enable": "false"})
    unpack(release, end, cluster[1].data.parent)
    cluster.start()
    check_topics_and_offsets(cluster, wanted)
    if release in RELEASES_0_1:
        check_share_groups(cluster, "orders")
    else:
        check_commands(cluster, wanted["commands"])
        check_share_group_continues(cluster)
    if release != FIRST_RELEASE:
        check_transactions(cluster, wanted["transactions"])
        cluster.leader("pair").kill()  # The witness lets the other replica continue.
        check_next_offsets(cluster, "pair", wanted["records"]["pair"])


@pytest.mark.parametrize("release", RELEASES_SINCE_0_2)
def test_the_backup_of_a_release_restores_completely(make_cluster, release, tmp_path):
    wanted = contents_of(release, "stopped")  # The cluster of which the backup was made.
    cluster = make_cluster(3, WITH_ACLS).start()
    unpack(release, "backup", tmp_path)
    assert "The backup is intact" in garam(cluster, "backup", "--verify", tmp_path / "backup")
    assert "set the password of user app again" in garam(cluster, "restore", tmp_path / "backup", "--acls")
    check_topics_and_offsets(cluster, wanted)
    # A backup has no passwords, quotas or aborted records.
    check_commands(cluster, {**wanted["commands"], DESCRIBE_USERS: []})
    check_transactions(cluster, {**wanted["transactions"], "aborted": []})
    check_share_group_continues(cluster)


def check_topics_and_offsets(cluster, wanted):
    for topic in {*wanted["configs"], *wanted["records"]}:
        cluster.wait_whole(topic, PARTITIONS)

    starts = {str(p): log_start(cluster, "trimmed", p) for p in range(PARTITIONS)}
    assert starts == wanted["starts"]
    wanted["records"]["trimmed"] = [
        row for row in wanted["records"]["trimmed"] if row[1] >= starts[str(row[0])]]
    for topic, rows in wanted["records"].items():
        assert read_topic(cluster, topic) == sorted(rows, key=lambda row: row[:2]), topic
    assert latest(read_topic(cluster, "state")) == wanted["state"]

    for group, offsets in wanted["offsets"].items():
        assert committed(cluster, group, "orders") == offsets, group
    assert {topic: own_configs(cluster, topic) for topic in wanted["configs"]} == wanted["configs"]
    check_next_offsets(cluster, "orders", wanted["records"]["orders"])


def check_share_group_continues(cluster):
    """The stored group receives the record at its start offset, and rejecting it adds a dead letter."""
    start, _ = share_wire.offsets(cluster, "workers")["jobs", 0]
    letters = read_all(cluster, "dlq.jobs")
    with share_wire.ShareConsumer(cluster, "workers", ["jobs"]) as consumer:
        assert min(consumer.join().receive("jobs").counts) == start
        assert consumer.acknowledge("jobs", [(start, start, share_wire.REJECT)]) == wire.NONE
        await_committed(cluster, "dlq.jobs", [*letters, b"job %d" % start])


def check_share_groups(cluster, topic):
    """Share groups are disabled until the feature is upgraded, and then consume the release's records."""
    with share_wire.ShareConsumer(cluster, "workers", [topic]) as consumer:
        refused = consumer.heartbeat()
        assert refused["error_code"] == wire.UNSUPPORTED_VERSION
        assert enable_share_groups(cluster[1])[0] == wire.NONE
        # Brokers apply metadata in order, so a broker that shows this setting has the feature too.
        share_wire.set_group_configs(cluster, "workers", {"share.auto.offset.reset": "earliest"})
        acquired = sorted(consumer.join().receive(topic).counts)
        assert acquired == list(range(len(acquired)))
        assert consumer.acknowledge(topic, [(0, acquired[-1], share_wire.ACCEPT)]) == wire.NONE
    assert share_wire.offsets(cluster, "workers")[topic, 0][0] == len(acquired)


def check_transactions(cluster, wanted):
    """Aborted records are stored but hidden, and the transactional id can commit again."""
    topic = wanted["topic"]
    cluster.wait_whole(topic, PARTITIONS)
    visible, hidden = ([value.encode() for value in wanted[key]] for key in ("committed", "aborted"))
    await_committed(cluster, topic, visible, ordered=False)
    assert sorted(read_all(cluster, topic, "read_uncommitted")) == sorted(visible + hidden)
    producer = transactional(cluster, wanted["id"])
    producer.begin_transaction()
    producer.produce(topic, b"next")
    producer.commit_transaction(WAIT)
    await_committed(cluster, topic, [*visible, b"next"], ordered=False)


def check_next_offsets(cluster, topic, rows):
    """Checks that a new record in each partition gets the next offset."""
    producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap(),
                                         "enable.idempotence": True})
    offsets = {}
    for partition in range(PARTITIONS):
        producer.produce(topic, b"next", partition=partition,
                         on_delivery=lambda _, m: offsets.update({m.partition(): m.offset()}))
    assert producer.flush(WAIT) == 0
    assert offsets == {p: sum(row[0] == p for row in rows) for p in range(PARTITIONS)}


# --- rolling upgrades -----------------------------------------------------------------------------


class Upgrade:
    """Replaces the binaries of a cluster under load, and changes the cluster's state after each step."""

    def __init__(self, cluster, directory, release):
        self.cluster = cluster
        self.with_transactions = release != FIRST_RELEASE
        self.with_users_and_share_groups = release in RELEASES_SINCE_0_2
        self.scene = Scene(cluster, "upgraded", 150, directory)
        self.topics = []

    def restart_with(self, broker, program, name):
        """Restarts the broker with `program`, then checks that the mixed cluster still accepts changes."""

        def change(victim):
            terminate(victim)
            victim.program = program

        self.scene.end(name, change, broker)
        self.change_state()

    def change_state(self):
        """Creates a topic with configs, advances its log start offset and commits offsets."""
        topic = f"made-{len(self.topics)}"
        self.topics.append(topic)
        self.cluster.create_topic(topic, PARTITIONS, configs={"retention.ms": "-1"})
        kept = confluent_kafka.Producer({"bootstrap.servers": self.cluster.bootstrap()})
        for number in range(30):
            kept.produce(topic, str(number), partition=number % PARTITIONS)
        assert kept.flush(WAIT) == 0
        positions = [TopicPartition(topic, partition, 4) for partition in range(PARTITIONS)]
        for position in positions:
            admin_call(self.cluster, "delete_records", [position])
        eventually(lambda: self.commit(positions), WAIT / PATIENCE, f"offsets of {topic} are committed")
        if self.with_transactions:
            self.abort_and_commit(f"{topic}-transactional")
        if self.with_users_and_share_groups:
            self.add_user(topic)
            self.accept_first_record(topic)

    def add_user(self, name):
        output_of(self.cluster, f"kafka-configs --alter --user {name} --add-config SCRAM-SHA-256=[password=secret]")
        output_of(self.cluster, f"kafka-acls --add --allow-principal User:{name} --operation Read --topic private")

    def accept_first_record(self, topic):
        """The share group has the topic's name."""
        share_wire.set_group_configs(self.cluster, topic, {"share.auto.offset.reset": "earliest"})
        with share_wire.ShareConsumer(self.cluster, topic, [topic]) as consumer:
            assert min(consumer.join().receive(topic).counts) == 4
            assert consumer.acknowledge(topic, [(4, 4, share_wire.ACCEPT)]) == wire.NONE

    def abort_and_commit(self, topic):
        self.cluster.create_topic(topic, PARTITIONS)
        producer = transactional(self.cluster, "upgraded")
        for value, end in ((b"hidden", producer.abort_transaction), (b"visible", producer.commit_transaction)):
            producer.begin_transaction()
            write(producer, topic, value, PARTITIONS)
            assert producer.flush(WAIT) == 0
            end(WAIT)

    def commit(self, positions):
        """Commits the offsets. Returns False while the group's coordinator is moving."""
        result = admin_call(self.cluster, "alter_consumer_group_offsets",
                            [ConsumerGroupTopicPartitions(GROUP, positions)])
        return not any(position.error for position in result.topic_partitions)

    def check_state(self):
        for topic in self.topics:
            self.cluster.wait_whole(topic, PARTITIONS)
            assert own_configs(self.cluster, topic) == {"retention.ms": "-1"}
            assert [row[1] for row in read_topic(self.cluster, topic)] == [*range(4, 10)] * PARTITIONS
            assert committed(self.cluster, GROUP, topic) == {str(p): 4 for p in range(PARTITIONS)}
            if self.with_transactions:
                await_committed(self.cluster, f"{topic}-transactional", [b"visible"] * PARTITIONS)
        if self.with_users_and_share_groups:
            self.check_users_and_share_groups()

    def check_users_and_share_groups(self):
        check_commands(self.cluster, {
            DESCRIBE_USERS: [f"SCRAM credential configs for user-principal '{name}' are SCRAM-SHA-256=iterations=4096"
                             for name in self.topics],
            "kafka-acls --list": [
                *(f"(principal=User:{name}, host=*, operation=READ, permissionType=ALLOW)" for name in self.topics),
                "Current ACLs for resource `ResourcePattern(resourceType=TOPIC, name=private, patternType=LITERAL)`:"]})
        for topic in self.topics:
            assert share_wire.offsets(self.cluster, topic)[topic, 0][0] == 5


@pytest.mark.long
def test_a_new_feature_needs_all_brokers_upgraded_and_then_prevents_rollback(make_cluster):
    released = broker_of(FIRST_RELEASE)
    cluster = make_cluster()
    last = cluster[3]
    last.program = released
    cluster.start()
    new = {"compression.type": "gzip"}  # The first release has only `producer`.
    with cluster[1].connect() as connection:
        error, message = connection.create_topic("new", 1, configs=new)
    assert error == wire.UNSUPPORTED_VERSION and "broker 3 runs an older one" in message

    terminate(last)
    last.program = None
    last.start()
    cluster.wait_ready()
    cluster.create_topic("new", 1, configs=new)

    terminate(last)
    last.program = released
    last.start()
    assert last.process.wait(WAIT) != 0
    assert "start a newer garamd" in last.log_text()


@pytest.mark.long
@pytest.mark.parametrize("release", RELEASES_0_1)
def test_share_groups_need_all_brokers_upgraded_and_then_prevent_rollback(make_cluster, release):
    released = broker_of(release)
    cluster = make_cluster()
    for broker in cluster.brokers.values():
        broker.program = released
    cluster.start()

    def restart(broker, program):
        terminate(broker)
        broker.program = program
        broker.start()

    for node in 1, 2:
        restart(cluster[node], None)
        cluster.wait_ready()
    while cluster.metadata().controller == 3:  # A controller of the release does not know the feature.
        restart(cluster[3], released)
        cluster.wait_ready()
    error, message = enable_share_groups(cluster[1])
    assert error != wire.NONE and "share.version can be used once every broker" in message
    assert "broker 3 runs an older one" in message

    restart(cluster[3], None)
    cluster.wait_ready()
    eventually(lambda: enable_share_groups(cluster[3])[0] == wire.NONE, what="the feature is enabled")
    restart(cluster[3], released)
    assert cluster[3].process.wait(WAIT) != 0
    assert "start a newer garamd" in cluster[3].log_text()


@pytest.mark.long
@pytest.mark.parametrize("release", RELEASES)
def test_a_rolling_upgrade_and_rollback(make_cluster, release, tmp_path):
    released = broker_of(release)
    cluster = make_cluster(3, settings_of(release))
    for broker in cluster.brokers.values():
        broker.program = released
    cluster.start()
    upgrade = Upgrade(cluster, tmp_path, release)
    try:
        upgrade.scene.writers.wait_acks(0, 150)
        upgrade.change_state()
        for broker in cluster.brokers.values():
            upgrade.restart_with(broker, None, "upgrade")
        upgrade.check_state()
        for broker in cluster.brokers.values():
            upgrade.restart_with(broker, released, "step back")
        upgrade.check_state()
        upgrade.scene.settle()
    finally:
        upgrade.scene.writers.close()


@pytest.mark.long
@pytest.mark.parametrize("release", RELEASES_SINCE_0_2)
def test_a_record_that_a_release_wrote_between_two_crashes_survives(make_cluster, release):
    """A leader of 0.2.0 begins its epoch with a batch, which must not count as a corrupt leader epoch."""
    programs = [None, broker_of(release), None]
    cluster = make_cluster(1, {"garam.journal.min.logs": 0}).start()
    # The log's durable end is not recorded without a flush.
    cluster.create_topic("orders", 1, 1, {"flush.messages": "1000", "flush.ms": "3600000"})
    for number, program in enumerate(programs):
        cluster[1].kill()
        cluster[1].program = program
        cluster.start()
        produce(cluster, "orders", str(number))
    assert stored(cluster, "orders") == ["0", "1", "2"]


@pytest.mark.long
def test_a_topic_with_two_replicas_gets_a_witness_after_the_upgrade(make_cluster):
    released = broker_of(FIRST_RELEASE)
    cluster = make_cluster()
    for broker in cluster.brokers.values():
        broker.program = released
    cluster.start()
    create(cluster, "before", [1, 2])
    produce(cluster, "before", "released")
    for broker in cluster.brokers.values():
        terminate(broker)
        broker.program = None
        broker.start()
        cluster.wait_ready()
        cluster.wait_whole("before", 1)

    def survives_without_broker_2():
        """Tests for the witness indirectly, because clients cannot see witnesses."""
        cluster[2].kill()
        try:
            produce(cluster, "before", "alone", seconds=3)
            return True
        except AssertionError:
            return False
        finally:
            cluster[2].start()
            cluster.wait_ready()
            cluster.wait_whole("before", 1)

    eventually(survives_without_broker_2, what="one broker is enough")
    assert stored(cluster, "before")[0] == "released"
