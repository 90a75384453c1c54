"""No letter is sent twice, even for read_uncommitted consumers, whatever happens to a sender."""
import concurrent.futures
import json
import subprocess
import time

from support.cluster import eventually
from support.console import web_console
from support.console.letters_support import (HISTORY, dlq, dlq_json, dlq_words, fill, send, spring_headers, states,
                                             stored, values)
from support.console.records_support import produce
from tools.cluster import wire

DAY_MS = 86_400_000


def end_offset(cluster, topic):
    with cluster.connect_leader(topic) as connection:
        return connection.list_offset(topic, 0, -1)[1]


def write(cluster, topic, records, producer_id):
    """Produces what a sender with this producer id would."""
    with cluster.connect_leader(topic) as connection:
        return connection.produce(topic, 0, wire.batch(records, producer=(producer_id, 0, 0)))


def forge_claim(cluster, api, topic, letters, age_ms=0):
    """Appends the claim of a sender of TOPIC-dlt that has crashed. Returns its producer id."""
    if cluster.metadata([HISTORY]).topics[HISTORY].error:
        cluster.create_topic(HISTORY, 1, configs={"cleanup.policy": "compact"})
    with cluster[1].connect() as connection:
        producer_id = eventually(lambda: (reply := connection.init_producer_id())[0] == wire.NONE and reply)[1]
    ids = [api.post(f"/dead-letters/{name}/preview", {"letters": []})["topic_id"] for name in (f"{topic}-dlt", topic)]
    claim = {"offset": end_offset(cluster, HISTORY), "target": topic, "target_id": ids[1], "partition": 0,
             "end_offset": 0, "digest": "other contents", "letters": letters}
    produce(cluster, HISTORY, [{"key": f"{topic}-dlt/{ids[0]}/{producer_id}/{producer_id}/claim",
                                "value": json.dumps(claim), "timestamp": int(time.time() * 1000) - age_ms}])
    return producer_id


def test_concurrent_senders(healthy):
    """On the shared cluster, they also race to create the history topic."""
    expected = fill(healthy, "race", 2400, partitions=3)
    selections = [{}, {}, {"letters": [f"1:{offset}" for offset in range(0, 800, 20)]}]
    with concurrent.futures.ThreadPoolExecutor(5) as pool:
        senders = [pool.submit(send, web_console.Api(healthy[node]), "race-dlt", **selection)
                   for node, selection in enumerate(selections, 1)]
        senders += [pool.submit(dlq_json, healthy, "redrive", "race-dlt", "--all") for _ in range(2)]
    outcomes = [outcome for sender in senders for outcome in sender.result()]
    assert values(healthy, "race") == expected
    assert [each for each in outcomes if "offset" not in each][:1] == []
    assert len({(each["letter"], each["partition"], int(each["offset"])) for each in outcomes}) == len(expected)


def test_a_repeated_request_sends_nothing_even_with_the_override(healthy, api):
    fill(healthy, "twice", 1)
    path, letters = "/dead-letters/twice-dlt", {"letters": ["0:0"]}
    assert [states(api.post(f"{path}/send", letters)["outcomes"]) for _ in range(2)] == [["sent"], ["already_sent"]]
    assert states(dlq_json(healthy, "redrive", "twice-dlt", "0:0")) == ["already_sent"]
    assert api.post(f"{path}/preview", letters)["already_sent"] == 1

    preview = api.post(f"{path}/preview", {**letters, "again": True})
    again = {**letters, "again_before": preview["history_end"]}
    assert [states(api.post(f"{path}/send", again)["outcomes"]) for _ in range(2)] == [["sent"], ["already_sent"]]
    assert states(dlq_json(healthy, "redrive", "twice-dlt", "0:0", "--again")) == ["sent"]
    assert values(healthy, "twice") == 3 * [b"0"]


def test_a_topic_that_is_created_again_has_no_history(healthy, api):
    fill(healthy, "again", 1)
    send(api, "again-dlt")
    old_id = api.post("/dead-letters/again-dlt/preview")["topic_id"]
    with healthy[1].connect() as connection:
        assert connection.delete_topic("again-dlt") == wire.NONE
    healthy.create_topic("again-dlt", 1)
    produce(healthy, "again-dlt", [{"value": "new", "headers": spring_headers("again", 0, 0)}])
    assert api.error("POST", "/dead-letters/again-dlt/send", {"letters": ["0:0"], "topic_id": old_id}).status == 409
    assert states(send(api, "again-dlt")) == ["sent"]
    assert values(healthy, "again") == [b"0", b"new"]


def test_a_sender_that_is_killed_again_and_again(healthy):
    expected = fill(healthy, "killed", 12_000, partitions=3)
    for topic in 3 * ["killed", HISTORY]:
        before = end_offset(healthy, topic)
        words = dlq_words(healthy, "redrive", "killed-dlt", "--all")
        with subprocess.Popen(words, stdout=subprocess.DEVNULL) as sender:
            with healthy.connect_leader(topic) as connection:
                while sender.poll() is None and connection.fetch(topic, 0, before).high_watermark == before:
                    pass
            sender.kill()
    dlq(healthy, "redrive", "killed-dlt", "--all")
    assert values(healthy, "killed") == expected


def test_a_stored_batch_is_found_after_its_sender_has_crashed(healthy, api):
    fill(healthy, "stored", 3)
    producer_id = forge_claim(healthy, api, "stored", ["0:0", "0:1"], age_ms=3 * DAY_MS)
    produce(healthy, "stored", [{"value": "between"}])
    write(healthy, "stored", [b"0", b"1"], producer_id)
    assert api.get("/dead-letters/stored-dlt/letters/0/1")["letter"]["last_send"]["offset"] is None
    assert [(each["state"], each["offset"]) for each in send(api, "stored-dlt")] == [
        ("finished", "1"), ("finished", "2"), ("sent", "3")]
    assert values(healthy, "stored") == [b"0", b"1", b"2", b"between"]


def test_a_claim_for_other_contents_is_not_finished(healthy, api):
    fill(healthy, "other", 2)
    forge_claim(healthy, api, "other", ["0:0"])
    assert states(send(api, "other-dlt")) == ["unconfirmed", "sent"]
    assert "--again" in dlq(healthy, "redrive", "other-dlt", "0:0", code=1).stderr
    assert values(healthy, "other") == [b"1"]
    dlq(healthy, "redrive", "other-dlt", "0:0", "--again")
    assert values(healthy, "other") == [b"0", b"1"]


def test_old_entries_are_removed_with_their_letters_or_their_topic(healthy, api):
    for topic in "trimmed", "deleted", "young":
        fill(healthy, topic, 3)
    removed = {forge_claim(healthy, api, "trimmed", ["0:0"], 2 * DAY_MS),
               forge_claim(healthy, api, "deleted", ["0:0"], 2 * DAY_MS)}
    forge_claim(healthy, api, "trimmed", ["0:1"], 2 * DAY_MS)
    forge_claim(healthy, api, "young", ["0:0"])
    with healthy[1].connect() as connection:
        assert connection.delete_topic("deleted-dlt") == connection.delete_topic("young-dlt") == wire.NONE
    web_console.run_command(
        f"kafka-delete-records --bootstrap-server {healthy.bootstrap()} --offset-json-file /dev/stdin",
        stdin=json.dumps({"partitions": [{"topic": "trimmed-dlt", "partition": 0, "offset": 1}]}))
    send(api, "trimmed-dlt", letters=["0:2"])
    assert {int(each.key().split(b"/")[2]) for each in stored(healthy, HISTORY) if each.value() is None} == removed


def test_brokers_fail_in_the_middle(three, tmp_path):
    expected = fill(three, "orders", 9000, partitions=3)
    fill(three, "strict", 2, configs={"min.insync.replicas": "3"})
    with subprocess.Popen(dlq_words(three, "redrive", "orders-dlt", "--all"), stdout=subprocess.PIPE) as sender:
        # The sender cannot finish while its output is unread.
        sender.stdout.readline()
        victim = three.leader(HISTORY)
        sender.stdout.read(100_000)
        victim.kill()
        sender.stdout.read()
    dlq(three, "redrive", "orders-dlt", "--all")
    assert values(three, "orders") == expected

    # This topic now accepts no records, so the send stops between its claim and its batch.
    eventually(lambda: len(three.metadata(["strict"]).topics["strict"].partitions[0].isr) == 2)
    impatient = tmp_path / "client.properties"
    impatient.write_text("default.api.timeout.ms=3000\nrequest.timeout.ms=3000\n")
    assert states(dlq_json(three, "redrive", "strict-dlt", "--all", "--command-config", impatient, code=1)) == 2 * [
        "unconfirmed"]
    producer_id = int(stored(three, HISTORY)[-1].key().split(b"/")[2])
    victim.start()
    three.wait_whole("strict")
    assert states(dlq_json(three, "redrive", "strict-dlt", "--all")) == 2 * ["finished"]
    assert write(three, "strict", [b"0", b"1"], producer_id) == (wire.NONE, 0), "a delayed request of the first sender"
    assert values(three, "strict") == [b"0", b"1"]


def test_sends_nothing_without_a_usable_history(three):
    fill(three, "orders", 1)
    three.create_topic(HISTORY, 1, replicas=1)
    assert "cleanup.policy=compact" in dlq(three, "redrive", "orders-dlt", "--all", code=1).stderr

    victim = three.leader(HISTORY)
    api = web_console.Api(three[victim.node % 3 + 1])
    victim.kill()
    eventually(lambda: api.get("/dead-letters/orders-dlt")["history_error"])
    listed = api.get("/dead-letters/orders-dlt/letters")
    assert len(listed["letters"]) == 1 and listed["history_error"]
    assert api.error("POST", "/dead-letters/orders-dlt/preview").status == 503
    assert values(three, "orders") == []
