"""Letters whose originals are aborted, duplicated, replaced, deleted or large, and partitions that lack records."""
import concurrent.futures
import json
import random
import re
import subprocess
import time

import pytest
from confluent_kafka.admin import NewTopic

from support import copies, garam_tools, share_queue, two_replicas
from support.admin_client import admin_call
from support.cluster import eventually
from support.console import web_console
from support.console.letters_support import (HISTORY, create_pair, dlq, dlq_json, dlq_words, send, share_letter,
                                             spring_headers, states, stored, values)
from support.console.records_support import TIME, WAIT_S, produce, transactional_producer
from support.share_wire import REJECT


def redrive(cluster, topic, *words, code=0):
    return states(dlq_json(cluster, "redrive", f"dlq.{topic}", *words, code=code))


def bytes_served(cluster, topic):
    pages = "".join(cluster.admin(node, "/metrics")[1] for node in cluster.brokers)
    return sum(map(float, re.findall(rf'bytesout_total\{{topic="{topic}"\}} (\S+)', pages)))


def delete_records(api, topic, before):
    api.post(f"/topics/{topic}/delete-records", {"partitions": [{"partition": 0, "before": str(before)}]})


@pytest.mark.parametrize("end", ["abort", "commit"])
def test_a_letter_is_sent_only_after_its_original_is_committed(healthy, api, end):
    create_pair(healthy, end)
    healthy.create_topic(f"{end}-other", 1)
    producer = transactional_producer(healthy, end)
    producer.begin_transaction()
    producer.produce(end, "payment")
    producer.flush(WAIT_S)
    produce(healthy, f"dlq.{end}", [share_letter(end, 0, "a"), share_letter(end, 0, "b", value="payment"),
                                    {"value": '"payment"', "headers": spring_headers(end, 0, 0)}])
    assert ["still open" in each["error"]["message"] for each in send(api, f"dlq.{end}")] == 3 * [True]

    getattr(producer, f"{end}_transaction")(WAIT_S)
    eventually(lambda: "still open" not in str(api.post(f"/dead-letters/dlq.{end}/preview")))
    if end == "commit":
        assert redrive(healthy, end, "--all") == 3 * ["sent"]
        return
    for words in (["--all"], ["--all", "--to", "abort-other"], ["0:1", "--key", "k"],
                  ["0:0", "--record", '{"value": "v"}']):
        assert "an aborted transaction" in dlq(healthy, "redrive", "dlq.abort", *words, code=1).stderr
    assert values(healthy, "abort") + values(healthy, "abort-other") == [b"payment"]

    delete_records(api, "abort", 2)
    assert redrive(healthy, "abort", "--all", code=1) == 3 * ["failed"]
    api.delete("/topics/abort")
    assert states(send(api, "dlq.abort", target="abort-other")) == 3 * ["failed"]
    assert states(send(api, "dlq.abort", target="abort-other", allow_unchecked=True)) == ["failed", "sent", "sent"]


def test_an_aborted_record_that_may_be_the_original_is_not_sent(healthy):
    create_pair(healthy, "doubt")
    create_pair(healthy, "unrelated")
    producer = transactional_producer(healthy, "doubt")
    producer.begin_transaction()
    producer.produce("doubt", "payment", timestamp=TIME + 600_000)
    producer.flush(WAIT_S)
    producer.abort_transaction(WAIT_S)
    for topic in "doubt", "unrelated":
        produce(healthy, f"dlq.{topic}",
                [{"value": '"payment"', "timestamp": TIME, "headers": spring_headers("doubt", 0, 0)}])
        assert redrive(healthy, topic, "--all", "--to", "unrelated", code=1) == ["failed"]
    assert values(healthy, "unrelated") == []


@pytest.mark.long
def test_an_aborted_record_is_not_sent_after_a_restore(healthy, make_cluster, tmp_path):
    for topic in "saved-short", "saved-long", "saved-plain":
        create_pair(healthy, topic)
    copies.write_transactions(healthy, "saved-short")
    copies.write(healthy, "saved-plain", 3)
    copies.write(healthy, "saved-long", 2000, value_bytes=1000)
    producer = transactional_producer(healthy, "saved-long")
    producer.begin_transaction()
    producer.produce("saved-long", "aborted")
    producer.flush(WAIT_S)
    producer.abort_transaction(WAIT_S)
    eventually(lambda: copies.offsets_of(healthy, "saved-long") == (0, 2002))
    copies.write(healthy, "saved-long", 200)
    copies.write_compacted(healthy, "saved-keys")
    healthy.create_topic("dlq.saved-keys", 1)
    for topic, offset in ("saved-short", 1), ("saved-long", 2000), ("saved-plain", 1), ("saved-keys", 1):
        produce(healthy, f"dlq.{topic}", [share_letter(topic, offset, key="b", value="copy")])
    copies.garam(healthy, "backup", tmp_path / "backup", "--topic", ".*saved-.*")
    restored = make_cluster(1).start()
    copies.garam(restored, "restore", tmp_path / "backup")
    for topic in "saved-short", "saved-plain":
        copies.delete_records(restored, topic, 2)
    for topic in "saved-short", "saved-long":
        assert "--allow-unchecked" in dlq(restored, "redrive", f"dlq.{topic}", "--all", code=1).stderr
    for topic in "saved-plain", "saved-keys":
        assert redrive(restored, topic, "--all") == ["sent"]


def test_a_newer_record_with_other_contents_does_not_prove_a_commit(healthy):
    create_pair(healthy, "taken")
    create_pair(healthy, "untrusted")
    producer = transactional_producer(healthy, "taken")
    producer.begin_transaction()
    producer.produce("taken", "new", timestamp=TIME + 5000)
    producer.commit_transaction(WAIT_S)
    eventually(lambda: copies.offsets_of(healthy, "taken") == (0, 2))
    letter = {"value": "aborted", "timestamp": TIME, "headers": spring_headers("taken", 0, 0)}
    for topic, words in ("taken", ["--all"]), ("untrusted", ["--all", "--to", "untrusted"]):
        produce(healthy, f"dlq.{topic}", [letter])
        assert "--allow-unchecked" in dlq(healthy, "redrive", f"dlq.{topic}", *words, code=1).stderr
        assert redrive(healthy, topic, *words, "--allow-unchecked") == ["sent"]


def test_duplicates_are_sent_once(healthy, api):
    create_pair(healthy, "twins")
    produce(healthy, "twins", [{"value": "job"}])
    letter = share_letter("twins", 0, value="job")
    produce(healthy, "dlq.twins", [letter, letter, share_letter("twins", 0, "others", value="job")])
    assert api.post("/dead-letters/dlq.twins/preview")["duplicates"] == 1
    assert states(send(api, "dlq.twins")) == ["sent", "already_sent", "sent"]

    delete_records(api, "twins", 1)
    produce(healthy, "dlq.twins", [letter])
    assert redrive(healthy, "twins", "0:3") == ["already_sent"]
    assert [row["sent_to"] for row in dlq_json(healthy, "show", "dlq.twins", "--letters")[0]] == [
        "twins:0:1", "twins:0:1", "twins:0:2", "twins:0:1"]
    assert redrive(healthy, "twins", "--all", "--again", "--allow-unchecked") == 2 * ["sent", "already_sent"]
    assert len(values(healthy, "twins")) == 4


@pytest.mark.parametrize("skew", [5000, 70_000])
def test_duplicates_do_not_depend_on_the_clock_of_a_producer(healthy, skew):
    topic = f"skew{skew}"
    create_pair(healthy, topic)
    produce(healthy, topic, [{"value": "job", "timestamp": TIME + skew}])
    produce(healthy, f"dlq.{topic}", [share_letter(topic, 0, value="job", timestamp=TIME + ms) for ms in (0, 30_000)])
    assert redrive(healthy, topic, "--all") == ["sent", "already_sent"]


def test_duplicates_of_headers_only_are_recognized_without_their_original(healthy, api):
    create_pair(healthy, "bare")
    produce(healthy, "bare", 2 * [{"value": "job"}])
    produce(healthy, "dlq.bare", [share_letter("bare", offset) for offset in (0, 0, 0, 1, 1)])
    assert redrive(healthy, "bare", "0:0") == ["sent"]
    delete_records(api, "bare", 2)
    assert api.post("/dead-letters/dlq.bare/preview")["duplicates"] == 2
    assert redrive(healthy, "bare", "--all", code=1) == 3 * ["already_sent"] + 2 * ["failed"]
    assert values(healthy, "bare") == [b"job"]
    produce(healthy, "dlq.bare", [share_letter("bare", 0)])
    assert redrive(healthy, "bare", "0:5", code=1) == ["failed"]
    assert redrive(healthy, "bare", "0:5", "--record", '{"value": "another job"}') == ["sent"]


def test_concurrent_senders_of_duplicates(healthy):
    create_pair(healthy, "rivals")
    produce(healthy, "rivals", [{"value": "job"}])
    produce(healthy, "dlq.rivals", 6 * [share_letter("rivals", 0)])
    with concurrent.futures.ThreadPoolExecutor(6) as pool:
        list(pool.map(lambda offset: redrive(healthy, "rivals", f"0:{offset}"), range(6)))
    assert values(healthy, "rivals") == 2 * [b"job"]


def test_the_duplicates_of_a_rejected_letter_fail_with_it(healthy, api):
    create_pair(healthy, "keyed", configs={"cleanup.policy": "compact"})
    produce(healthy, "dlq.keyed", 30 * [share_letter("keyed", 0, value="no key")])
    assert [each["error"]["code"] for each in send(api, "dlq.keyed")] == 30 * ["INVALID_RECORD"]


def test_an_offset_of_a_new_topic_names_another_record(healthy, api):
    create_pair(healthy, "renewed")
    produce(healthy, "renewed", 2 * [{"value": "job", "timestamp": TIME}])
    produce(healthy, "dlq.renewed", [share_letter("renewed", offset, timestamp=TIME) for offset in (0, 1)])
    assert redrive(healthy, "renewed", "0:0") == ["sent"]
    api.delete("/topics/renewed")
    healthy.create_topic("renewed", 1)
    produce(healthy, "renewed", 2 * [{"value": "job", "timestamp": TIME + 61_000}])
    produce(healthy, "dlq.renewed", [share_letter("renewed", 0)])
    assert redrive(healthy, "renewed", "--all", code=1) == ["already_sent", "failed", "sent"]
    produce(healthy, "dlq.renewed", [share_letter("renewed", 1)])
    assert redrive(healthy, "renewed", "0:3") == ["sent"]
    assert redrive(healthy, "renewed", "0:1", "--record", '{"value": "old"}') == ["sent"]


def test_an_old_record_in_a_new_topic_is_not_the_original(healthy, api):
    queue = share_queue.Queue(healthy)
    queue.create_letter_topic()
    queue.produce([(None, b"job")])
    queue.deliver([(0, 0, REJECT)])
    queue.await_letters(1)
    words = ("redrive", queue.letter_topic, "--all", "--trust", queue.topic)
    dlq(healthy, *words, "--dry-run")
    api.delete(f"/topics/{queue.topic}")
    healthy.create_topic(queue.topic, 1)
    produce(healthy, queue.topic, [{"value": "another", "timestamp": TIME}])
    assert "no start offset" in dlq(healthy, *words, code=1).stderr


@pytest.mark.long
def test_a_letter_without_a_copy_waits_for_its_coordinator(make_cluster):
    cluster = make_cluster(3, {"offsets.topic.num.partitions": 1}).start()
    assert garam_tools.call("kafka-topics", cluster.bootstrap(), "--create", "--topic", "__consumer_offsets",
                            "--replica-assignment", "3").code == 0
    create_pair(cluster, "jobs")
    produce(cluster, "jobs", [{"value": "job", "timestamp": TIME}])
    produce(cluster, "dlq.jobs", 100 * [share_letter("jobs", 0)])  # Too many for one wait each.
    dlq(cluster, "redrive", "dlq.jobs", "--all", "--dry-run")
    cluster[3].kill()
    assert "coordinator" in dlq(cluster, "redrive", "dlq.jobs", "--all", "--dry-run", code=1).stderr


def test_the_clock_of_a_producer_may_be_ahead(healthy):
    create_pair(healthy, "ahead")
    produce(healthy, "ahead", [{"value": str(skew), "timestamp": TIME + skew} for skew in (5000, 600_000)])
    produce(healthy, "dlq.ahead", [share_letter("ahead", offset, timestamp=TIME) for offset in (0, 1)])
    assert "--allow-unchecked" in dlq(healthy, "redrive", "dlq.ahead", "0:0", code=1).stderr
    assert redrive(healthy, "ahead", "--all", "--allow-unchecked", code=1) == ["sent", "failed"]
    produce(healthy, "dlq.ahead", [share_letter("ahead", 1, "later", timestamp=TIME + 595_000)])
    assert redrive(healthy, "ahead", "0:2") == ["sent"]  # The leader epoch is older than this letter.
    (shown,) = dlq_json(healthy, "show", "dlq.ahead", "0:1")
    assert redrive(healthy, "ahead", "0:1", "--record", json.dumps(shown["original"])) == ["sent"]


def test_originals_are_read_at_most_twice_in_any_order(healthy):
    create_pair(healthy, "bulk")
    produce(healthy, "bulk", [{"value": f"{number:0300}"} for number in range(3000)])
    shuffled = random.Random(1).sample(range(3000), 3000)
    produce(healthy, "dlq.bulk", [share_letter("bulk", offset) for offset in shuffled])
    assert redrive(healthy, "bulk", "--all") == 3000 * ["sent"]
    assert eventually(lambda: bytes_served(healthy, "bulk")) < 2.2 * 3000 * 300
    assert values(healthy, "bulk") == sorted(2 * [b"%0300d" % number for number in range(3000)])


def test_sparse_letters_fetch_only_their_batches(healthy):
    create_pair(healthy, "sparse")
    produce(healthy, "sparse", 3000 * [{"value": bytes(300)}], {"batch.num.messages": 10})
    produce(healthy, "dlq.sparse", [share_letter("sparse", offset) for offset in range(5, 3000, 300)])
    assert redrive(healthy, "sparse", "--all") == 10 * ["sent"]
    assert eventually(lambda: bytes_served(healthy, "sparse")) < 2 * 10 * 10 * 300


def test_a_generated_key_is_not_sent(healthy):
    create_pair(healthy, "keyless")
    produce(healthy, "keyless", [{"value": "a"}, {"key": "k", "value": "b"}])
    letters = [share_letter("keyless", 0, key="0", value="a"), share_letter("keyless", 1, key="1", value="")]
    for letter in letters:
        letter["headers"].append(("__dlq.errors.key.generated", "true"))
    letters[1]["headers"].append(("__dlq.errors.value.omitted", "true"))
    produce(healthy, "dlq.keyless", letters)
    assert redrive(healthy, "keyless", "--all") == 2 * ["sent"]
    assert [(each.key(), each.value()) for each in stored(healthy, "keyless")[2:]] == [(None, b"a"), (b"k", b"b")]


def test_a_correction_supplies_what_the_letter_lacks(healthy, api):
    create_pair(healthy, "lacking")
    produce(healthy, "lacking", 4 * [{"key": "k", "value": "large"}])
    omitted = [share_letter("lacking", offset, key="k", value="") for offset in (1, 3)]
    for letter in omitted:
        letter["headers"].append(("__dlq.errors.value.omitted", "true"))
    produce(healthy, "dlq.lacking", [share_letter("lacking", 0), *omitted, share_letter("lacking", 2, key="tombstone")])
    delete_records(api, "lacking", 3)
    ended = dlq(healthy, "redrive", "dlq.lacking", "--all", "--allow-unchecked", code=1)
    assert "2 sent" in ended.stderr and "originals cannot be read: 1." in ended.stderr
    for half in "--key", "--value":
        assert "--key and --value" in dlq(healthy, "redrive", "dlq.lacking", "0:0", half, "x", code=1).stderr
    redrive(healthy, "lacking", "0:0", "--key", "new", "--value", "good")
    redrive(healthy, "lacking", "0:1", "--value", "small")
    assert [(each.key(), each.value()) for each in stored(healthy, "lacking")[1:]] == [
        (b"k", b"large"), (b"tombstone", None), (b"new", b"good"), (b"k", b"small")]


@pytest.mark.parametrize(("topic", "codec", "stored_as", "block", "repeats"), [
    ("exact", "none", "producer", 100_000 - 72, 1), ("gzip", "gzip", "producer", 100, 30_000),
    ("zstd", "zstd", "producer", 90_000, 5), ("lz4", "lz4", "lz4", 100, 5000),
    ("snappy", "snappy", "snappy", 10_000, 40)])
def test_a_record_that_its_topic_accepted_is_sent_again(healthy, api, topic, codec, stored_as, block, repeats):
    create_pair(healthy, topic, configs={"max.message.bytes": "100000", "compression.type": stored_as})
    records = [b"small", random.Random(1).randbytes(block) * repeats]
    produce(healthy, topic, [{"value": each} for each in records],
            {"compression.type": codec, "message.max.bytes": 10 << 20, "batch.num.messages": 1})
    produce(healthy, f"dlq.{topic}", [share_letter(topic, offset) for offset in (0, 1)])
    assert states(send(api, f"dlq.{topic}")) == ["sent", "sent"]
    assert [each.value() for each in stored(healthy, topic)] == 2 * records


def test_a_copy_is_compressed_to_fit(healthy, api):
    create_pair(healthy, "copies", configs={"max.message.bytes": "100000"})
    records = [random.Random(1).randbytes(block) * (450_000 // block) for block in (100, 90_000)]
    produce(healthy, "dlq.copies", [share_letter("copies", 9, value=each) for each in records])
    assert states(send(api, "dlq.copies")) == ["sent", "sent"]
    assert values(healthy, "copies") == sorted(records)


def test_the_command_sends_records_that_are_too_large_for_the_console(healthy, api):
    create_pair(healthy, "huge")
    records = [{"value": bytes(17 << 20)}, {"value": "v", "headers": 10_001 * [("h", "")]}]
    produce(healthy, "huge", records, {"compression.type": "zstd", "message.max.bytes": 20 << 20})
    produce(healthy, "dlq.huge", [share_letter("huge", 0), share_letter("huge", 1, value="v")])
    assert ["garam dlq redrive" in each["error"]["hint"] for each in send(api, "dlq.huge")] == [True, True]
    assert redrive(healthy, "huge", "--all") == ["sent", "sent"]
    assert [(len(each.value()), len(each.headers() or [])) for each in stored(healthy, "huge")] == 2 * [
        (17 << 20, 0), (1, 10_001)]


def test_compaction_does_not_hide_an_unclean_election(make_cluster):
    cluster = make_cluster(3, copies.SETTINGS).start()
    two_replicas.create(cluster, "jobs", [1, 2], unclean_leader_election_enable="true", segment_ms="1000")
    cluster.create_topic("jobs-dlt", 1, replicas=3)
    produce(cluster, "jobs", [{"key": "a", "value": "kept"}])
    cluster[2].kill()
    produce(cluster, "jobs", 3 * [{"key": "a", "value": "lost"}])
    produce(cluster, "jobs-dlt", [share_letter("jobs", 5)])
    cluster[1].kill()
    cluster[2].start()
    two_replicas.wait_leader(cluster, "jobs", 2)
    cluster[1].start()
    cluster.wait_ready()
    now = int(time.time() * 1000)
    for key, timestamp in ("a", now), ("a", now), ("backdated", now - 3_600_000), ("roll", now + 5000):
        produce(cluster, "jobs", [{"key": key, "value": "new", "timestamp": timestamp}])
    copies.garam(cluster, "topic", "alter", "jobs", "--set", "cleanup.policy=compact",
                 "--set", "min.cleanable.dirty.ratio=0")
    eventually(lambda: copies.read(cluster, "jobs")[0][1] == 4, 60, "compaction", 0.2)
    assert "unclean election" in dlq(cluster, "redrive", "jobs-dlt", "--all", code=1).stderr


def test_offsets_that_are_used_again_after_an_unclean_election(three):
    for topic in "jobs", "dlq.jobs":
        two_replicas.create(three, topic, [1, 2], unclean_leader_election_enable="true")
    for topic in "out", "jobs-dlt":
        three.create_topic(topic, 1, replicas=3)
    three.create_topic(HISTORY, 1, replicas=3, configs={"cleanup.policy": "compact"})
    three[2].kill()
    produce(three, "jobs", 2 * [{"value": "lost"}])
    for topic in "dlq.jobs", "jobs-dlt":
        produce(three, topic, [share_letter("jobs", 2)])
    produce(three, "jobs-dlt", [share_letter("jobs", 3)])
    assert redrive(three, "jobs", "0:2", "--to", "out") == ["sent"]
    three[1].kill()
    three[2].start()
    for topic in "jobs", "dlq.jobs":
        two_replicas.wait_leader(three, topic, 2)
    later = int(time.time() + 62) * 1000
    produce(three, "jobs", [{"value": "new", "timestamp": later}, {"value": "backdated", "timestamp": TIME}])
    produce(three, "dlq.jobs", [share_letter("jobs", 2, timestamp=later)])
    assert dlq_json(three, "show", "dlq.jobs", "0:2")[0]["state"] == "unsent"
    assert redrive(three, "jobs", "0:2", "--to", "out") == ["sent"]
    assert "is newer than the letter" in dlq(three, "redrive", "jobs-dlt", "--all", code=1).stderr
    assert "unclean election" in dlq(three, "redrive", "jobs-dlt", "0:1", code=1).stderr
    dlq(three, "redrive", "jobs-dlt", "0:1", "--allow-unchecked")
    assert values(three, "out") == [b"lost", b"new"]


def test_an_offline_partition_fails_only_the_letters_about_its_records(three):
    for topic, node in {HISTORY: 1, "out": 1, "dlq.jobs": 1, "jobs": 3}.items():
        config = {"cleanup.policy": "compact" if topic == HISTORY else "delete"}
        admin_call(three, "create_topics", [NewTopic(topic, 1, replica_assignment=[[node]], config=config)])
        three.wait_whole(topic, 1)
    produce(three, "jobs", [{"value": "job"}])
    produce(three, "dlq.jobs", [share_letter("jobs", 0, value="job"), {"value": "other"}])
    three[3].kill()
    two_replicas.wait_leader(three, "jobs", -1)
    assert redrive(three, "jobs", "--all", "--to", "out", code=1) == ["failed", "sent"]
    three[3].start()
    two_replicas.wait_leader(three, "jobs", 3)
    assert redrive(three, "jobs", "--all", "--to", "out") == ["sent", "already_sent"]


@pytest.mark.parametrize("history_replicas", [[1], [1, 2, 3]])
def test_the_end_of_a_read_only_partition_is_not_trusted(three, history_replicas):
    layout = {HISTORY: history_replicas, "out": [1], "dlq.jobs": [1], "jobs": [1, 2, 3], "dlq.out": [1, 2, 3]}
    for topic, replicas in layout.items():
        config = {"cleanup.policy": "compact" if topic == HISTORY else "delete"}
        admin_call(three, "create_topics", [NewTopic(topic, 1, replica_assignment=[replicas], config=config)])
        three.wait_whole(topic, 1)
    produce(three, "jobs", [{"value": "job"}])
    produce(three, "dlq.jobs", [share_letter("jobs", offset, value="job") for offset in (0, 1)])
    for node in 2, 3:
        three[node].kill()
    api = web_console.Api(three[1])

    def warns(topic):
        shown = subprocess.run(dlq_words(three, "show", topic), capture_output=True, text=True, check=False)
        return "The last letters may be missing" in shown.stderr

    eventually(lambda: warns("dlq.out") and warns("jobs"), WAIT_S, pause=0.2)

    def is_refused(topic, *words):
        return f"{topic}-0 may be out of date" in dlq(three, "redrive", *words, code=1).stderr

    assert is_refused("dlq.out", "dlq.out", "--all")
    assert is_refused("dlq.out", "dlq.out", "0:0")
    assert api.error("POST", "/dead-letters/dlq.out/preview").status == 503
    if len(history_replicas) > 1:
        eventually(lambda: "read-only" in str(api.get("/dead-letters/dlq.jobs")["history_error"]))
        assert is_refused(HISTORY, "dlq.jobs", "0:0", "--to", "out")
        return
    assert is_refused("jobs", "dlq.jobs", "0:1", "--to", "out")
    assert is_refused("jobs", "dlq.jobs", "0:0")
    assert redrive(three, "jobs", "0:0", "--to", "out") == ["sent"]
