"""Lost volumes, evictions and pods that are down, in an open release."""
import contextlib
import json
import typing

import pytest

from load import DECLARED_TOPIC, TOPIC, Load
from namespace import OUTSIDE, node_directory, wait
from release import CHART, NODE_PORTS, OPEN, Release

# Copying the topic `bulk` takes about ten seconds.
BULK_MB = 20
SLOW_COPIES = {"garam.copy.bytes.per.second": 2_000_000}
BULK_TOPIC = {"name": "bulk", "config": {"segment.bytes": 1 << 20}}


@pytest.fixture(scope="module")
def release() -> typing.Iterator[Release]:
    with contextlib.closing(Release("outages", OPEN | NODE_PORTS)) as made:
        made.deploy(config=SLOW_COPIES, topics=[DECLARED_TOPIC, BULK_TOPIC])
        made.kubectl("exec", "garam-0", "--", "kafka-producer-perf-test", "--topic", "bulk", "--throughput", -1,
                     "--num-records", BULK_MB * 10, "--record-size", 100_000, "--bootstrap-server", made.bootstrap)
        yield made


@pytest.fixture(scope="module")
def load(release: Release) -> typing.Iterator[Load]:
    running = Load(release.directory, release.outside_address(), prefix=OUTSIDE)
    yield running
    running.finish()


@contextlib.contextmanager
def lost_volume(release: Release, broker: int) -> typing.Iterator[None]:
    """The broker gets its new volume when the block ends."""
    hold = node_directory() / f"hold-{release.name}"
    hold.touch()
    try:
        release.delete_with_volume(broker)
        yield
    finally:
        hold.unlink()


def evict(release: Release, broker: int) -> bool:
    """Returns False if the disruption budget forbids it."""
    eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": f"garam-{broker}"}}
    ended = release.attempt("create", "--raw", f"/api/v1/namespaces/{release.name}/pods/garam-{broker}/eviction",
                            "--filename=-", text=json.dumps(eviction))
    assert ended.returncode == 0 or "disruption budget" in ended.stderr
    return ended.returncode == 0


def assert_has_copied(release: Release, broker: int) -> None:
    kilobytes = release.inside("du", "--summarize", "/var/lib/kafka/data", broker=broker).stdout.split()[0]
    assert int(kilobytes) >= BULK_MB * 1_000_000 // 1024


def test_an_eviction_waits_until_a_lost_volume_is_rebuilt(release: Release, load: Load) -> None:
    with load.step("a deleted volume, and at once an eviction"):
        with lost_volume(release, 1):
            assert not evict(release, 0)
        wait(lambda: evict(release, 0), "the eviction is accepted")
        assert_has_copied(release, 1)
        release.await_healthy()


def test_an_update_waits_until_a_lost_volume_is_rebuilt(release: Release, load: Load) -> None:
    """The StatefulSet deletes its last pod without regard to the others, so only the broker itself can wait."""
    last = release.processes()[2]
    with load.step("a deleted volume, and at once a rolling update"):
        with lost_volume(release, 1):
            release.kubectl("rollout", "restart", "statefulset/garam")
            wait(lambda: "deletionTimestamp" in release.pods()[2]["metadata"], "the last pod is told to stop")
            assert release.inside("garam", "cluster", "can-stop", 2, "--brokers=localhost:9092").returncode == 1
            load.await_writes()
            assert release.processes()[2] == last
        wait(lambda: release.processes().get(2) != last, "the last pod stops")
        assert_has_copied(release, 1)
        release.await_healthy()


def test_a_broken_setting_stops_one_broker_and_a_rollback_repairs_it(release: Release, load: Load) -> None:
    first = release.processes()
    with load.step("an invalid setting, and a rollback"):
        release.helm("upgrade", "garam", CHART, "--reuse-values", "--no-hooks", r"--set=config.num\.partitions=many")
        wait(lambda: "num.partitions" in release.attempt("logs", "garam-2").stdout, "the last broker refuses to start")
        release.helm("rollback", "garam", "--wait")
        release.await_healthy()
    assert [release.processes()[broker] for broker in (0, 1)] == [first[0], first[1]]


def test_the_survivor_of_two_pods_down_serves_reads(release: Release, load: Load) -> None:
    with load.step("two pods down (unplanned)"):
        release.assert_survivor_serves_reads(TOPIC)


def test_all_pods_return_with_new_addresses(release: Release, load: Load) -> None:
    def addresses() -> set[str]:
        return {pod["status"]["podIP"] for pod in release.pods().values()}

    before = addresses()
    with load.step("all pods deleted at once (unplanned)"):
        release.delete("pod/garam-0", "pod/garam-1", "pod/garam-2")
        release.await_healthy()
    assert addresses().isdisjoint(before)


def test_an_operator_can_end_the_wait_of_a_broker(release: Release, load: Load) -> None:
    with load.step("a waiting broker is interrupted (unplanned)"):
        with release.without_new_pods():
            release.kubectl("delete", "pod", "garam-2")
            release.kubectl("delete", "pod", "garam-1", "--wait=false")
            load.await_writes()
            release.inside("sh", "-c", "kill -INT $(pidof garamd)", broker=1)
            wait(lambda: list(release.pods()) == [0], "the broker stops")
        release.await_healthy()
