"""Raising and lowering the number of brokers of an open release."""
import contextlib
import json
import typing

import pytest

from load import DECLARED_TOPIC, Load
from namespace import OUTSIDE
from release import NODE_PORTS, OPEN, Release

WIDE_TOPIC = {"name": "wide", "partitions": 5, "replicas": 3}


@pytest.fixture(scope="module")
def release() -> typing.Iterator[Release]:
    with contextlib.closing(Release("scaling", OPEN | NODE_PORTS)) as made:
        made.deploy(topics=[DECLARED_TOPIC, WIDE_TOPIC])
        yield made


@pytest.fixture(scope="module")
def load(release: Release) -> typing.Iterator[Load]:
    running = Load(release.directory, release.outside_address(), prefix=OUTSIDE)
    yield running
    running.finish()


def voters(release: Release) -> list[int]:
    printed = release.inside("kafka-metadata-quorum", "--bootstrap-server", "localhost:9092", "describe",
                             "--replication").stdout
    return sorted(int(line.split()[0]) for line in printed.splitlines() if line.split()[-1] in ("Leader", "Follower"))


def assert_uses_brokers(release: Release, count: int) -> None:
    release.await_healthy()
    assert {number: broker["replicas"] > 0 for number, broker in release.brokers().items()} == dict.fromkeys(
        range(count), True)


def test_three_to_five_to_three_brokers(release: Release, load: Load) -> None:
    first = release.processes()
    with load.step("3 to 5 brokers"):
        release.deploy(replicas=5)
        assert_uses_brokers(release, 5)
    assert voters(release) == [0, 1, 2, 3, 4]
    assert "first lower only replicas" in release.refusal(replicas=3, config={"num.partitions": 2})
    with load.step("5 to 3 brokers"):
        release.deploy(replicas=3)
        assert_uses_brokers(release, 3)
    assert voters(release) == [0, 1, 2]
    with_three = json.loads(release.helm("get", "metadata", "garam", "--output=json").stdout)["revision"]

    with load.step("3 to 4 brokers, with the old volume"):
        release.deploy(replicas=4)
        assert_uses_brokers(release, 4)
    release.garam("topic", "create", "everywhere", "--replicas", 4)
    assert "these topics have more than 3 replicas: everywhere" in release.refusal(replicas=3)
    assert sorted(release.pods()) == [0, 1, 2, 3]
    release.garam("topic", "delete", "everywhere")
    with load.step("4 to 3 brokers, by a rollback"):
        release.helm("rollback", "garam", with_three, "--wait")
        release.values["replicas"] = 3
        assert_uses_brokers(release, 3)
    assert release.processes() == first


def test_changes_that_would_stop_the_cluster_are_refused(release: Release, load: Load) -> None:
    first = release.processes()
    assert "keep at least three" in release.refusal(replicas=1, topics=[])
    assert "brokers with SASL_PLAINTEXT cannot join brokers with PLAINTEXT" in release.refusal(sasl={"enabled": True})
    assert "cannot change the volumes" in release.refusal(storage={"size": "20Gi"})
    load.await_writes()
    assert release.processes() == first


def test_one_broker_grows_to_three_and_survives_the_loss_of_its_volume() -> None:
    with contextlib.closing(Release("single", {"sasl": {"enabled": False}})) as release:
        release.deploy(replicas=1, topics=[{"name": "orders"}])
        release.garam("produce", "orders", "first")
        first = release.processes()[0]
        release.deploy(replicas=3, topics=[{"name": "orders", "replicas": 3}])
        assert release.processes()[0] == first
        release.delete_with_volume(0)
        release.await_healthy()
        assert release.inside("garam", "consume", "orders", "--end").stdout == "first\n"
