"""garam migrate, from Garam and from Apache Kafka."""
import select
import signal
import subprocess

import pytest

from support import copies
from support.cluster import eventually, pause_process
from support.copies import SETTINGS, garam


@pytest.fixture(params=["garam", pytest.param("kafka", marks=pytest.mark.long)])
def source(request, make_cluster, monkeypatch):
    with monkeypatch.context() as patch:
        if request.param == "kafka":
            patch.setenv("GARAMD", "kafka")
        return make_cluster(1, SETTINGS).start()


@pytest.fixture
def follow():
    """follow(command) starts a migration and waits until it has caught up."""
    started = []

    def start(command, **pipes):
        started.append(subprocess.Popen(command, stdout=subprocess.PIPE, text=True, **pipes))
        assert select.select([started[-1].stdout], [], [], copies.SECONDS)[0]
        assert "Following the source" in started[-1].stdout.readline()
        return started[-1]

    yield start
    for process in started:
        process.kill()
        process.communicate()


def consume(consumer, count):
    """Reads that many records and commits. Returns their partitions and offsets."""
    seen = []
    for _ in range(count):
        message = consumer.poll(copies.SECONDS)
        assert message is not None and not message.error()
        seen.append((message.partition(), message.offset()))
    consumer.commit(asynchronous=False)
    return seen


def test_a_group_sees_each_record_once_across_the_cut_over(source, make_cluster, follow, tmp_path):
    destination = make_cluster(3, SETTINGS).start()
    migrate = ("migrate", "--from", source.bootstrap(), "--replicas", 3)
    cut_over = (*migrate, "--cut-over", "--quiet-period", 0)
    source.create_topic("plain", 2)
    source.create_topic("transactions", 1)
    for codec in copies.CODECS:
        copies.write(source, "plain", 20, 2, 200, compression_type=codec)
    copies.write_transactions(source, "transactions")
    copies.write_compacted(source, "compacted")
    consumer = copies.consumer_of(source, "billing")
    consumer.subscribe(["plain"])
    seen = consume(consumer, 30)

    follow(copies.command(destination, *migrate)).kill()
    follower = follow(copies.command(destination, *migrate))
    destination.leader("plain").kill()
    garam(source, "topic", "alter", "plain", "--partitions", 3, "--set", "retention.ms=99999999")
    source.wait_whole("plain", 3)
    copies.write(source, "plain", 30, 3)
    eventually(lambda: len(destination.leaders("plain")) == 3 and copies.offsets_of(destination, "plain", 2)[1] == 10,
               what="the records of the new partition")
    next(broker for broker in destination.brokers.values() if not broker.is_running()).start()
    source.create_topic("late", 1)
    copies.write(source, "late", 3)
    seen += consume(consumer, 30)

    assert "still have members in the source: billing" in garam(destination, *cut_over, code=1)
    consumer.close()
    producer = copies.producer_of(source, transactional_id="slow")
    producer.init_transactions(copies.SECONDS)
    producer.begin_transaction()
    producer.produce("late", b"last", partition=0)
    copies.flush(producer)
    assert "late-0 has new records or an open transaction" in garam(destination, *cut_over, code=1)
    producer.commit_transaction(copies.SECONDS)
    eventually(lambda: copies.offsets_of(source, "late")[1] == 5, what="the marker")
    assert "Migrated 4 topics and the offsets of 1 group" in garam(destination, *cut_over)
    assert follower.wait(copies.SECONDS) == 0

    for topic in "plain", "transactions", "compacted", "late":
        copies.assert_same(source, destination, topic)
    assert copies.own_configs(destination, "plain") == {"retention.ms": "99999999"}
    copies.write(destination, "plain", 6, 3)
    consumer = copies.consumer_of(destination, "billing")
    consumer.subscribe(["plain"])
    seen += consume(consumer, 136 - len(seen))
    consumer.close()
    assert sorted(seen) == [record[:2] for record in copies.read(destination, "plain")]
    assert "already exists" in garam(destination, *cut_over, code=1)

    garam(source, "backup", tmp_path / "backup")
    assert copies.copied_records(garam(source, "backup", tmp_path / "backup")) == 0
    assert "The backup is intact: 142 records" in garam(source, "backup", "--verify", tmp_path / "backup")


def test_a_forced_cut_over_of_one_topic_leaves_the_others_following(make_cluster, follow):
    source, destination = make_cluster(1, SETTINGS).start(), make_cluster(1, SETTINGS).start()
    migrate = ("migrate", "--from", source.bootstrap())
    for topic in "first", "second":
        source.create_topic(topic, 1)
        copies.write(source, topic, 4)
    consumer = copies.consumer_of(source, "billing")
    consumer.subscribe(["first"])
    consume(consumer, 2)
    follow(copies.command(destination, *migrate))
    garam(destination, *migrate, "--topic", "first", "--cut-over", "--force")
    consumer.close()
    assert copies.committed(destination, "billing", "first") == (2, None)
    for topic in "first", "second":
        copies.write(source, topic, 1)
    eventually(lambda: copies.offsets_of(destination, "second") == (0, 5), what="the new record")
    assert copies.offsets_of(destination, "first") == (0, 4)


@pytest.fixture
def paused(make_cluster, follow):
    """The source, the destination, the follower of the topic `old`, which is stopped, and cut_over(*options)."""
    source, destination = make_cluster(1, SETTINGS).start(), make_cluster(1, SETTINGS).start()
    migrate = ("migrate", "--from", source.bootstrap())
    source.create_topic("old", 1)
    follower = follow(copies.command(destination, *migrate), stderr=subprocess.PIPE)
    pause_process(follower)
    return source, destination, follower, lambda *more: garam(destination, *migrate, "--cut-over", "--force", *more)


def await_warning(follower, text):
    warnings = bytearray()

    def has_warned():
        if select.select([follower.stderr], [], [], 0)[0]:
            warnings.extend(follower.stderr.buffer.read1())
        return text.encode() in warnings

    eventually(has_warned, what=text)


def finish(follower, code):
    """Lets the follower continue until it exits with `code`. Returns its warnings and errors."""
    follower.send_signal(signal.SIGCONT)
    errors = follower.communicate(timeout=copies.SECONDS)[1]
    assert follower.returncode == code, errors
    return errors


def test_a_follower_waits_briefly_for_a_cut_over_that_opened_a_new_topic_first(paused):
    source, destination, follower, _ = paused
    destination.create_topic("new", 1)
    source.create_topic("new", 1)
    errors = finish(follower, 1)
    assert "topic new already exists, and is never overwritten (retrying)" in errors
    assert "leave out the open topics" in errors


def test_a_follower_continues_while_a_cut_over_opens_new_topics(paused, follow):
    source, destination, follower, cut_over = paused
    for topic in "opened", "marked":
        source.create_topic(topic, 1)
    other = follow(copies.command(destination, "migrate", "--from", source.bootstrap()))
    other.kill()
    other.wait()
    marked = copies.own_configs(destination, "marked")["garam.restore.id"] + ",opening=12345678"
    garam(destination, "config", "set", "--topic", "marked", f"garam.restore.id={marked}")
    garam(destination, "config", "unset", "--topic", "opened", "garam.restore.id")
    copies.write(source, "marked", 2)
    follower.send_signal(signal.SIGCONT)
    eventually(lambda: copies.offsets_of(destination, "marked") == (0, 2), what="the new records")
    await_warning(follower, "topic opened is open, but this run has not copied it")
    cut_over("--topic", "old")
    garam(destination, "config", "unset", "--topic", "marked", "garam.restore.id")
    finish(follower, 0)


def test_a_follower_accepts_a_new_topic_that_the_cut_over_copied(paused):
    source, _, follower, cut_over = paused
    source.create_topic("new", 1)
    copies.write_transactions(source, "new")
    cut_over()
    assert "topic new is open, but this run has not copied it" in finish(follower, 0)


@pytest.mark.parametrize(("partitions", "shorter"), [(1, "new-1"), (2, "new-0")])
def test_a_follower_fails_if_another_topic_has_the_name_of_a_new_one(paused, partitions, shorter):
    source, destination, follower, cut_over = paused
    destination.create_topic("new", partitions)
    source.create_topic("new", 2)
    copies.write(source, "new", 4, 2)
    cut_over("--topic", "old")
    assert f"{shorter} is missing or shorter in the destination" in finish(follower, 1)


def test_a_follower_copies_a_new_topic_that_the_cut_over_left_out(paused):
    source, destination, follower, cut_over = paused
    source.create_topic("new", 1)
    copies.write(source, "new", 3)
    cut_over("--topic", "old")
    follower.send_signal(signal.SIGCONT)
    eventually(lambda: "new" in destination.metadata().topics and copies.offsets_of(destination, "new") == (0, 3),
               what="the copy of the new topic")
    garam(source, "topic", "delete", "old")
    cut_over("--topic", "new")
    errors = finish(follower, 0)
    assert "topic new was not part of the cut-over" in errors
    assert "no longer in the source" not in errors


def test_a_follower_continues_while_the_source_lists_no_topic(paused):
    source, destination, follower, cut_over = paused
    follower.send_signal(signal.SIGCONT)

    def await_copy(topic):
        source.create_topic(topic, 1)
        copies.write(source, topic, 1)
        eventually(lambda: topic in destination.metadata().topics and copies.offsets_of(destination, topic) == (0, 1),
                   what=f"the copy of {topic}")

    await_copy("closed")
    cut_over("--topic", "old")
    await_copy("later")  # The follower has now seen the open topic.
    pause_process(follower)
    for topic in "old", "closed", "later":
        garam(source, "topic", "delete", topic)
    follower.send_signal(signal.SIGCONT)
    await_warning(follower, "topic later is no longer in the source")
    await_copy("last")


def test_a_follower_does_not_wait_for_a_topic_that_the_source_is_restoring(paused):
    source, _, follower, cut_over = paused
    garam(source, "topic", "create", "restored", "--config", "garam.restore.id=interrupted")
    cut_over()
    assert "skipping topic restored" in finish(follower, 0)


def test_the_commands_of_the_manual(make_cluster, tmp_path):
    source, destination = make_cluster(1, SETTINGS).start(), make_cluster(1, SETTINGS).start()
    for topic in "orders", "payments":
        source.create_topic(topic, 3)
        copies.write(source, topic, 6, 3)
        copies.commit(source, "billing", topic, 1)
    copies.play_page("docs/migration.md", tmp_path, destination.bootstrap(), {
        "kafka1:9092": source.bootstrap(), "until the cut-over.": "until the cut-over.\n^C",
        "--cut-over": "--cut-over --quiet-period 0"})
    copies.assert_same(source, destination, "orders")
