"""Tiered topics on an object store that fails."""
import concurrent.futures
import select
import shutil
import signal
import subprocess

import pytest

from support import garam_tools, tiering
from support.cluster import await_line, eventually
from support.object_stores import SECRET_KEY, MockS3, SeaweedFs
from support.small_disks import give_small_disk, little_space
from support.syscalls import delayed_syncs
from support.tiering import EARLIEST, EARLIEST_LOCAL, KAFKA_STORAGE_ERROR, TIERED
from tools.cluster import wire
from tools.cluster.ports import HOST, free_ports

TOPIC = "history"


@pytest.fixture
def store():
    with MockS3() as started:
        yield started


@pytest.fixture
def alone(make_cluster, store):
    """One broker whose topic has 55 records, 30 of which are only remote."""
    cluster = make_cluster(1, {**tiering.PROMPT, **store.settings(),
                               "garam.http.listener": f"{HOST}:{free_ports(1)[0]}"}).start()
    cluster.create_topic(TOPIC, 1, configs=TIERED)
    tiering.write(cluster, TOPIC, range(55))
    eventually(lambda: tiering.offset_of(cluster, TOPIC, tiering.LATEST_TIERED) == 49, what="the uploads")
    tiering.await_local_start(cluster, TOPIC, 30)
    return cluster


def metric(cluster, name):
    lines = [line for line in cluster.admin(1, "/metrics")[1].splitlines() if line.startswith(f'{name}{{topic="')]
    return sum(float(line.split()[-1]) for line in lines)


def await_storage_error(cluster, offset):
    def fails():
        with cluster.connect_leader(TOPIC) as connection:
            fetched = connection.fetch(TOPIC, 0, offset)
        assert not fetched.data and fetched.error in (0, KAFKA_STORAGE_ERROR)
        return fetched.error

    eventually(fails, 60, "KAFKA_STORAGE_ERROR")


def test_a_consumer_of_a_slow_store_gets_two_blocks_per_request_and_all_before_a_damaged_one(make_cluster, store):
    cluster = make_cluster(1, {**tiering.PROMPT, **store.settings(), "garam.remote.block.bytes": 256,
                               "garam.http.listener": f"{HOST}:{free_ports(1)[0]}"}).start()
    cluster.create_topic(TOPIC, 1, configs=TIERED)
    tiering.write(cluster, TOPIC, range(125))
    tiering.await_local_start(cluster, TOPIC, 100)
    key = tiering.segments_in(store.keys())[9]
    store.corrupt(key, store.objects[key].index(b"95:..."))
    store.delay = 0.3
    assert tiering.read(cluster, TOPIC, 95) == list(range(95))
    assert metric(cluster, "kafka_server_brokertopicmetrics_remotefetchrequests_total") < 95
    await_storage_error(cluster, 95)


@pytest.mark.parametrize("fault", ["down", "wrong key"])
def test_producers_continue_and_consumers_keep_their_position(alone, store, fault):
    if fault == "down":
        store.stop()
    else:
        store.secret = "rotated"
    consumer = tiering.consumer_of(alone, TOPIC)
    tiering.write(alone, TOPIC, range(55, 105))
    await_storage_error(alone, 0)
    await_line(alone[1], "refused" if fault == "down" else "SignatureDoesNotMatch")
    eventually(lambda: metric(alone, "kafka_server_brokertopicmetrics_remotecopylagsegments") == 5, what="the lag")
    assert metric(alone, "garam_remote_failing_operations") > 0
    assert (tiering.offset_of(alone, TOPIC, EARLIEST), tiering.offset_of(alone, TOPIC, EARLIEST_LOCAL)) == (0, 30)
    assert SECRET_KEY not in alone[1].log_text()

    store.secret = SECRET_KEY
    if fault == "down":
        store.start()
    assert tiering.take(consumer, 105) == list(range(105))
    consumer.close()
    tiering.await_local_start(alone, TOPIC, 80)
    eventually(lambda: metric(alone, "garam_remote_failing_operations") == 0, 60, "no failing operations")
    eventually(lambda: metric(alone, "kafka_server_brokertopicmetrics_remotelogsizebytes") // 1e6 == 10,
               what="the size")


def test_a_damaged_object_is_named_and_served_once_it_is_repaired(alone, store):
    key = tiering.segments_in(store.keys())[1]
    store.corrupt(key, 1000)
    consumer = tiering.consumer_of(alone, TOPIC)
    assert tiering.take(consumer, 10) == list(range(10))
    await_storage_error(alone, 10)
    await_line(alone[1], f"{key} is damaged")
    store.corrupt(key, 1000)
    assert tiering.take(consumer, 45) == list(range(10, 55))
    consumer.close()


def test_a_broker_stops_while_its_requests_hang(alone, store):
    store.hang()
    before = store.requests.copy()
    tiering.write(alone, TOPIC, range(55, 75))
    with alone.connect_leader(TOPIC) as connection:
        assert not connection.fetch(TOPIC, 0, 0).data
    eventually(lambda: (store.requests - before).total() >= 2, what="an upload and a read hang")
    assert alone[1].terminate(20) == 0


def test_a_hung_directory_is_reported_and_the_uploads_continue_afterwards(make_cluster, tmp_path):
    root = tmp_path / "store"
    cluster = make_cluster(1, {**tiering.PROMPT, "remote.log.storage.system.enable": "true", "rsm.config.dir": root,
                               "garam.remote.request.timeout.ms": 1000}).start()
    cluster.create_topic(TOPIC, 1, configs=TIERED)
    with delayed_syncs(cluster[1], path=root):
        tiering.write(cluster, TOPIC, range(55))
        await_line(cluster[1], "the store's file system does not respond")
    tiering.await_local_start(cluster, TOPIC, 30)
    assert tiering.read(cluster, TOPIC, 55) == list(range(55))


def test_two_clusters_with_one_id_share_a_bucket(make_cluster, store):
    settings = {**tiering.PROMPT, **store.settings(), "garam.cluster.id": "AAECAwQFBgcICQoLDA0ODw"}
    first, second = (make_cluster(1, settings).start() for _ in range(2))
    for cluster, numbers in ((first, range(45)), (second, range(100, 145))):
        cluster.create_topic(TOPIC, 1, configs=TIERED)
        tiering.write(cluster, TOPIC, numbers)
        tiering.await_local_start(cluster, TOPIC, 20)

    def clusters():
        return {key.partition("/")[0] for key in tiering.segments_in(store.keys())}

    assert len(clusters()) == 2
    with first[1].connect() as connection:
        connection.delete_topic(TOPIC)
    eventually(lambda: len(clusters()) == 1, what="the deletion")
    assert tiering.read(second, TOPIC, 45) == list(range(100, 145))


def test_producers_pause_before_the_disk_of_a_follower_is_full(make_cluster, store):
    cluster = make_cluster(3, {**tiering.PROMPT, **store.settings()})
    for broker in cluster.brokers.values():
        give_small_disk(broker)
    cluster.start().create_topic(TOPIC, 1, configs=TIERED)
    store.stop()
    tiering.write(cluster, TOPIC, range(100))
    follower = cluster[cluster.leader(TOPIC).node % 3 + 1]

    def produce_error():
        with cluster.connect_leader(TOPIC) as connection:
            return connection.produce(TOPIC, 0, wire.batch([b"value"])).error

    with little_space(follower, 11):
        eventually(lambda: produce_error() == KAFKA_STORAGE_ERROR, what="the pause", pause=0.1)
        store.start()
        tiering.await_local_start(cluster, TOPIC, 70)
        eventually(lambda: produce_error() == wire.NONE, what="the end of the pause", pause=0.1)


def test_a_follower_with_a_full_disk_deletes_its_segments_once_they_are_remote(make_cluster, store):
    cluster = make_cluster(3, {**tiering.PROMPT, **store.settings()})
    for broker in cluster.brokers.values():
        give_small_disk(broker)
    cluster.start().create_topic(TOPIC, 1, configs=TIERED)
    store.stop()
    tiering.write(cluster, TOPIC, range(400))
    leader = cluster.leader(TOPIC)
    follower = cluster[leader.node % 3 + 1]
    follower.signal(signal.SIGSTOP)  # Producers would pause for a replica in the ISR.
    tiering.write(cluster, TOPIC, range(400, 500), bootstrap=f"{HOST}:{leader.port}")
    with little_space(follower, 3):
        follower.signal(signal.SIGCONT)
        await_line(follower, "the replica rejects writes")
        store.start()
        await_line(follower, "installed an empty log")
        cluster.wait_whole(TOPIC)
    assert tiering.read(cluster, TOPIC, 500) == list(range(500))


def test_garam_consume_warns_while_it_gets_no_remote_records(alone, store):
    store.stop()
    command = [garam_tools.program(), "consume", TOPIC, "--count", "1", "--brokers", alone.bootstrap()]
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True) as consumer:
        try:
            assert select.select([consumer.stderr], [], [], 60)[0], "no warning"
            assert "not returning the remaining records" in consumer.stderr.readline()
            store.start()
            assert consumer.wait(60) == 0
        finally:
            consumer.kill()


def test_brokers_with_private_directories_upload_to_only_one_of_them(make_cluster, tmp_path):
    cluster = make_cluster(3, {**tiering.PROMPT, "remote.log.storage.system.enable": "true"})
    stores = {node: tmp_path / f"store-{node}" for node in cluster.brokers}
    for node, broker in cluster.brokers.items():
        broker.settings = {**broker.settings, "rsm.config.dir": str(stores[node])}
    cluster.start().create_topic(TOPIC, 3, configs=TIERED)
    for partition in range(3):
        tiering.write(cluster, TOPIC, range(45), partition)

    def rejected():
        return [node for node in stores if "have the same object store" in cluster[node].log_text()]

    eventually(lambda: len(rejected()) == 2, what="two warnings")
    (claimant,) = set(stores) - set(rejected())
    assert not [path for node in rejected() for path in stores[node].rglob("*.log")]
    for node in rejected():
        cluster[node].terminate()
        shutil.rmtree(stores[node], ignore_errors=True)
        stores[node].symlink_to(stores[claimant])
        cluster[node].start()
    for partition in range(3):
        tiering.await_local_start(cluster, TOPIC, 20, partition)


@pytest.mark.extended
def test_seaweedfs_and_the_leader_are_killed_under_load(make_cluster, tmp_path):
    with SeaweedFs(tmp_path / "seaweedfs") as store, concurrent.futures.ThreadPoolExecutor() as pool:
        cluster = make_cluster(3, {**tiering.PROMPT, **store.settings()}).start()
        cluster.create_topic(TOPIC, 1, configs=TIERED)
        tiering.write(cluster, TOPIC, range(200))
        tiering.await_local_start(cluster, TOPIC, 100)
        consumer = tiering.consumer_of(cluster, TOPIC, **{"queued.max.messages.kbytes": 1000})
        assert tiering.take(consumer, 20) == list(range(20))
        writes = pool.submit(tiering.write, cluster, TOPIC, range(200, 600))
        eventually(lambda: tiering.offset_of(cluster, TOPIC, tiering.LATEST_TIERED) > 220, 60, "further uploads")
        store.stop()
        cluster.leader(TOPIC).kill()
        writes.result()
        store.start()
        assert tiering.take(consumer, 580, 120) == list(range(20, 600))
        consumer.close()
        tiering.await_local_start(cluster, TOPIC, 570)
        assert tiering.read(cluster, TOPIC, 600) == list(range(600))
        with cluster.running()[0].connect() as connection:
            connection.delete_topic(TOPIC)
        eventually(lambda: not tiering.segments_in(store.keys()), 60, "the deletion of the objects", pause=0.5)
