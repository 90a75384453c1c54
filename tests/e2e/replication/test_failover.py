"""Brokers are killed, stopped and paused under writers; nothing acknowledged may be missing."""
import signal
import time

import pytest

from support import garam_tools, kcat, ledger
from support.cluster import eventually
from support.failover import CLIENTS, PARTITIONS, RATE, Scene, terminate
from support.shards import also_with_two_shards
from support.writer import Writers
from tools.cluster import properties


@pytest.mark.parametrize("kills, acks_min", [
    pytest.param(2, 150, id="short"),
    # 3,000 of each partition take 12 s. librdkafka forgets how often a broker refused it after 10 s
    # (reconnect.backoff.max.ms): killed sooner, a broker that is back waits for its clients.
    pytest.param(5, 3000, id="long", marks=pytest.mark.long),
])
@also_with_two_shards
def test_no_acknowledged_record_is_lost_when_leaders_go(three, tmp_path, kills, acks_min):
    scene = Scene(three, "failover", acks_min, tmp_path)
    try:
        scene.writers.wait_acks(0, acks_min)
        for number in range(kills):
            scene.end(f"kill -9 number {number + 1}", lambda broker: broker.kill())
        scene.pause()
        scene.end("SIGTERM", terminate)
        scene.settle()
    finally:
        scene.writers.close()


@pytest.mark.parametrize("mode, configs", [
    ("F", {"flush.messages": "1"}),
    ("P", {"flush.messages": "100000", "flush.ms": "1000"}),
])
@also_with_two_shards
def test_all_brokers_killed_at_once_come_back_with_everything(three, tmp_path, mode, configs):
    topic = f"all-killed-{mode}"
    three.create_topic(topic, PARTITIONS, configs=configs)
    writers = Writers(CLIENTS, three, topic, PARTITIONS, RATE, tmp_path)
    try:
        for _ in range(2):
            writers.wait_acks(time.monotonic(), 100)
            three.kill_all()
            three.start()
            three.wait_whole(topic)
        writers.wait_acks(time.monotonic(), 100)
        writers.stop()
        extra = ledger.check(three, topic, PARTITIONS, writers.acks())
        print(f"{len(writers.acks())} acknowledged and found, {extra} more in the log")
    finally:
        writers.close()


@also_with_two_shards
def test_a_cluster_stopped_and_started_has_what_it_had(three):
    three.create_topic("kept", 3)
    kcat.produce(three.bootstrap(), "kept", b"".join(b"%d\n" % i for i in range(1000)))
    before = sorted(kcat.consume(three.bootstrap(), "kept"))
    for broker in three.brokers.values():
        broker.signal(signal.SIGTERM)
    assert [broker.process.wait(30) for broker in three.brokers.values()] == [0, 0, 0]
    three.start()
    three.wait_whole("kept", 3)
    assert len(before) == 1000
    assert sorted(kcat.consume(three.bootstrap(), "kept")) == before


def test_the_log_explains_changes_of_leaders_isrs_and_the_majority(three):
    def await_line(broker, text):
        eventually(lambda: text in broker.log_text(), what=f"broker {broker.node} logs {text!r}")

    three.create_topic("orders", 1)
    first = three.leader("orders")
    first.kill()
    second = three[eventually(lambda: {three.leaders("orders")[0]} - {first.node, -1}).pop()]
    await_line(second, f"this broker became the leader, because broker {first.node} was lost: orders-0")
    await_line(second, f"broker {first.node} left the ISR, because it is unreachable: orders-0")
    (third,) = (broker for broker in three.running() if broker is not second)
    third.kill()
    await_line(second, "no leader, with 1 of 3 replicas reachable: orders-0")
    await_line(second, "only 1 of 3 metadata voters are reachable")
    first.start()
    await_line(second, "a majority of the metadata voters is reachable again")
    eventually(lambda: any("caught up and joined the ISR: orders-0" in broker.log_text() for broker in three.running()))


@pytest.mark.garam_only
def test_a_command_skips_a_paused_bootstrap_broker(make_cluster, tmp_path):
    # The timeout grows this far on a busy machine. The command asks every broker that is still listed.
    three = make_cluster(3, {"garam.suspect.ms": 1000}).start()
    bootstrap = three.bootstrap()
    # With these, a command that waits for the paused broker does not end during the test.
    config = tmp_path / "client.properties"
    timeouts = ("socket.connection.setup.timeout.ms", "request.timeout.ms", "default.api.timeout.ms")
    properties.write(config, dict.fromkeys(timeouts, 3_600_000))
    three[1].signal(signal.SIGSTOP)
    try:
        words = ["--bootstrap-server", bootstrap, "--describe", "--command-config", str(config)]
        assert garam_tools.run_words("kafka-log-dirs", words).code == 0
    finally:
        three[1].signal(signal.SIGCONT)
