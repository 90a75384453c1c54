"""Typical mistakes of beginners, made with kafka-python, Kafka's commands and garam's. Each gets Kafka's error,
with advice if the response has a message field. test_start.py covers errors at broker startup."""
import contextlib
import subprocess
import typing

import pytest
from kafka import KafkaAdminClient, KafkaConsumer, KafkaProducer, OffsetAndMetadata, TopicPartition, errors
from kafka.admin import NewPartitions, NewTopic

from support import garam_tools
from support.cluster import PATIENCE, eventually

TOPIC, GROUP = "lessons", "class"
PARTITION = TopicPartition(TOPIC, 0)


@pytest.fixture(scope="module")
def beginner(shared):
    """Clients of a cluster that has one topic with a small max.message.bytes."""
    shared.create_topic(TOPIC, 1, configs={"max.message.bytes": "1000"})
    return Beginner(shared.bootstrap())


class Beginner:
    def __init__(self, servers):
        self.servers = servers
        self.admin = KafkaAdminClient(bootstrap_servers=servers)

    def create(self, name, replicas=1, **configs):
        self.admin.create_topics([NewTopic(name, 1, replicas, topic_configs=configs)])

    def send(self, value):
        producer = KafkaProducer(bootstrap_servers=self.servers)
        producer.send(TOPIC, value).get(20 * PATIENCE)

    def read_from(self, offset):
        consumer = KafkaConsumer(bootstrap_servers=self.servers, auto_offset_reset="none",
                                 consumer_timeout_ms=20_000 * PATIENCE)
        consumer.assign([PARTITION])
        consumer.seek(PARTITION, offset)
        next(consumer)

    def while_the_group_reads(self, change):
        """Calls `change` while the group has a member. `change` returns the result for each part of the request."""
        consumer = KafkaConsumer(TOPIC, bootstrap_servers=self.servers, group_id=GROUP)
        eventually(lambda: consumer.poll(100) or consumer.assignment(), what="a member of the group")
        [outcome] = change().values()
        consumer.close()
        raise getattr(errors, outcome) if isinstance(outcome, str) else outcome

    def reset(self):
        start = {PARTITION: OffsetAndMetadata(0, "", -1)}
        self.while_the_group_reads(lambda: self.admin.alter_group_offsets(GROUP, start))


MISTAKES = {
    "more replicas than brokers": (
        lambda my: my.create("a", replicas=4),
        errors.InvalidReplicationFactorError, "only 3 broker(s) are registered"),
    "a name with a blank": (
        lambda my: my.create("my topic"),
        errors.InvalidTopicError, "other than ASCII alphanumerics, '.', '_' and '-'"),
    "a name that is taken": (
        lambda my: my.create(TOPIC),
        errors.TopicAlreadyExistsError, "already exists"),
    "a setting that does not exist": (
        lambda my: my.create("a", **{"retention": "1"}),
        errors.InvalidConfigurationError, "did you mean retention.ms?"),
    "fewer partitions": (
        lambda my: my.admin.create_partitions({TOPIC: NewPartitions(1)}),
        errors.InvalidPartitionsError, "already has 1 partition(s)"),
    "a topic that does not exist": (
        lambda my: my.admin.delete_topics(["lesson"]),
        errors.UnknownTopicOrPartitionError, "does not host this topic"),
    "a record over max.message.bytes": (
        lambda my: my.send(b"x" * 2000),
        errors.MessageSizeTooLargeError, "max.message.bytes, 1000: raise it or send smaller batches"),
    "an offset that is not there": (
        lambda my: my.read_from(99),
        errors.OffsetOutOfRangeError, "99"),
    "a reset while the group reads": (
        Beginner.reset,
        errors.UnknownMemberIdError, ""),
    "a group deleted while it reads": (
        lambda my: my.while_the_group_reads(lambda: my.admin.delete_groups([GROUP])),
        errors.NonEmptyGroupError, ""),
}


@pytest.mark.parametrize("mistake", MISTAKES)
def test_a_mistake_gets_kafkas_error_and_a_helpful_message(healthy, beginner, mistake):
    make, error, sentence = MISTAKES[mistake]
    with pytest.raises(error) as raised:
        make(beginner)
    assert sentence in str(raised.value)


# mistake: (Kafka's command, its error, garam's command, its hint). In a command, + stands for a space.
TYPED = {
    "more replicas than brokers": (
        "kafka-topics --create --topic a --replication-factor 4", "only 3 broker(s) are registered",
        "topic create a --replicas 4", "`garam cluster brokers` lists the brokers"),
    "a name with a blank": (
        "kafka-topics --create --topic my+topic", "other than ASCII alphanumerics, '.', '_' and '-'",
        "topic create my+topic", "letters, digits, dots, underscores and hyphens"),
    "a name that is taken": (
        "kafka-topics --create --topic lessons", "Topic 'lessons' already exists.",
        "topic create lessons", "Choose another name"),
    "a setting that does not exist": (
        "kafka-topics --create --topic a --config retention=1", "did you mean retention.ms?",
        "topic create a --config retention=1", "`garam config list --topic TOPIC --all`"),
    "fewer partitions": (
        "kafka-topics --alter --topic lessons --partitions 1", "already has 1 partition(s)",
        "topic alter lessons --partitions 1", "can only increase"),
    "a topic that does not exist": (
        "kafka-topics --delete --topic lesson", "Topic 'lesson' does not exist as expected",
        "topic delete lesson", "Did you mean 'lessons'?"),
    "a record over max.message.bytes": (
        None, "", f"produce lessons {'x' * 2000}", "`garam config set --topic TOPIC max.message.bytes=BYTES`"),
}
TYPED_WHILE_A_GROUP_READS = {
    "a reset while the group reads": (
        "kafka-consumer-groups --reset-offsets --group class --topic lessons --to-earliest --execute",
        "only be reset if the group 'class' is inactive, but the current state is Stable",
        "group reset class --to earliest", "Stop the group's consumers first"),
    "a group deleted while it reads": (
        "kafka-consumer-groups --delete --group class", "The group is not empty.",
        "group delete class", "Stop the group's consumers first"),
}


def check_typed(bootstrap: str, kafkas: str | None, error: str, garams: str, hint: str) -> None:
    def words(line: str) -> list[str]:
        return [word.replace("+", " ") for word in line.split()]

    if kafkas:
        command, *rest = words(kafkas)
        ended = garam_tools.call(command, bootstrap, *rest)
        assert error in ended.out + ended.err
    command, *rest = words(garams)
    ended = garam_tools.run_words(command, [*rest, "--brokers", bootstrap])
    assert ended.code == 1
    assert "error: " in ended.err and hint in ended.err.split("hint: ")[1]


@pytest.mark.parametrize("mistake", TYPED)
def test_a_mistake_on_the_command_line(healthy, beginner, mistake: str) -> None:
    check_typed(healthy.bootstrap(), *TYPED[mistake])


@contextlib.contextmanager
def reading(bootstrap: str) -> typing.Iterator[None]:
    """Runs a member of the group, as if it were left running in another terminal."""
    member = subprocess.Popen([garam_tools.program(), "consume", TOPIC, "--group", GROUP, "--brokers", bootstrap])
    try:
        eventually(lambda: "Stable" in garam_tools.run_words(
            "group", ["describe", GROUP, "--brokers", bootstrap]).out, what="a member of the group")
        yield
    finally:
        member.terminate()
        member.wait(20 * PATIENCE)


def test_a_mistake_on_the_command_line_while_a_group_reads(healthy, beginner) -> None:
    with reading(healthy.bootstrap()):
        for typed in TYPED_WHILE_A_GROUP_READS.values():
            check_typed(healthy.bootstrap(), *typed)


def test_an_unreachable_broker_is_reported() -> None:
    ended = garam_tools.run_words("topic", ["list", "--brokers", "127.0.0.1:1"])
    assert ended.code == 1
    assert "cannot connect to a broker at 127.0.0.1:1" in ended.err
    assert "Start the cluster, or specify its address" in ended.err
