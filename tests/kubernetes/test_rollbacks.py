"""Upgrades that fail or are undone, and an installation over the volumes of more brokers."""
import concurrent.futures
import contextlib
import json
import typing

import pytest

from namespace import wait
from release import OPEN, Release

# Enough batches for a throttle to hold back the move of any of four partitions.
RECORDS = 2000


def revision(release: Release) -> int:
    return json.loads(release.helm("get", "metadata", "garam", "--output=json").stdout)["revision"]


@pytest.fixture(scope="module")
def single() -> typing.Iterator[Release]:
    with contextlib.closing(Release("rollbacks", {"tls": {"enabled": False}, "replicas": 1})) as made:
        made.deploy(topics=[{"name": "first", "partitions": 1}, {"name": "second"}],
                    users=[{"name": "shop", "acls": [{"operations": ["read"], "resources": ["topic:first"]}]}])
        yield made


def test_a_rollback_resets_the_settings_of_an_upgrade_that_failed(single: Release) -> None:
    before = revision(single)
    single.refusal(topics=[{"name": "first", "config": {"retention.ms": 60000}},
                           {"name": "second", "config": {"retention.days": 1}}])
    assert single.garam("topic", "describe", "first")["config"] == {"retention.ms": "60000"}
    single.helm("rollback", "garam", before, "--wait")
    assert single.garam("topic", "describe", "first")["config"] == {}


def test_a_rollback_restores_a_removed_user(single: Release) -> None:
    before, values, secret = revision(single), dict(single.values), single.secret("garam-user-shop")
    single.deploy(users=[])
    single.values = values
    assert single.garam("acl", "list", "shop") == []
    single.helm("rollback", "garam", before, "--wait")
    assert [user["user"] for user in single.garam("user", "list")] == ["shop"]
    assert [acl["name"] for acl in single.garam("acl", "list", "shop")] == ["first"]
    assert single.secret("garam-user-shop") == secret


def test_a_rollback_keeps_a_changed_password(single: Release) -> None:
    before, leaked = revision(single), single.secret("garam-user-shop")
    single.kubectl("delete", "secret", "garam-user-shop")
    single.deploy()
    changed = single.secret("garam-user-shop")
    single.helm("rollback", "garam", before, "--wait")
    assert single.secret("garam-user-shop") == changed != leaked


def test_a_rollback_keeps_the_added_partitions_and_resets_the_settings(single: Release) -> None:
    before, short = revision(single), {"retention.ms": 60000}
    single.deploy(topics=[{"name": "first", "partitions": 2, "config": short}, {"name": "second", "config": short}])
    single.helm("rollback", "garam", before, "--wait")
    assert "first keeps its 2 partitions" in single.kubectl("logs", "job/garam-apply")
    assert [single.garam("topic", "describe", name)["config"] for name in ("first", "second")] == [{}, {}]


def test_a_rollback_to_the_deployed_revision_ends_one_that_was_refused() -> None:
    with contextlib.closing(Release("refused", OPEN)) as release:
        release.deploy(replicas=1)
        release.deploy(replicas=3)
        assert release.helm("rollback", "garam", 1, "--wait", check=False).returncode != 0
        history = json.loads(release.helm("history", "garam", "--output=json").stdout)
        assert [each["revision"] for each in history if each["status"] == "deployed"] == [2]
        release.helm("rollback", "garam", 2, "--wait")
        release.deploy()


def test_a_new_name_does_not_replace_the_cluster_with_an_empty_one(single: Release) -> None:
    assert "set fullnameOverride=garam" in single.refusal(fullnameOverride="kafka")


@pytest.fixture(scope="module")
def release() -> typing.Iterator[Release]:
    with contextlib.closing(Release("interrupted", OPEN)) as made:
        made.deploy(topics=[{"name": "alone", "partitions": 4, "replicas": 1}])
        made.kubectl("exec", "garam-0", "--", "kafka-producer-perf-test", "--topic", "alone", "--throughput", -1,
                     "--num-records", RECORDS, "--record-size", 10_000, "--bootstrap-server", made.bootstrap,
                     "--command-property", "batch.size=10000", "sticky.partitioning.linger.ms=0")
        yield made


def throttle(release: Release, *change: str) -> None:
    release.kubectl("exec", "garam-0", "--", "kafka-configs", "--bootstrap-server", release.bootstrap, "--alter",
                    *change)


def records(release: Release) -> int:
    return len(release.inside("garam", "consume", "alone", "--end").stdout.splitlines())


def test_the_job_that_fills_a_new_broker_yields_to_a_drain(release: Release) -> None:
    """A rollback drains the broker while the Job of an upgrade that has timed out is still running."""
    brokers = ("--entity-type", "brokers", "--entity-default")
    throttle(release, *brokers, "--add-config", "leader.replication.throttled.rate=1")
    throttle(release, "--topic", "alone", "--add-config", "leader.replication.throttled.replicas=*")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        raising = pool.submit(release.refusal, replicas=4)
        wait(lambda: "adding: 3" in release.inside("kafka-reassign-partitions", "--bootstrap-server", release.bootstrap,
                                                "--list").stdout, "a partition is moving")
        # The drain may redirect the move to a broker that has no copy yet, and the throttle would hold that back too.
        release.garam("cluster", "drain", 3, "--no-wait")
        throttle(release, *brokers, "--delete-config", "leader.replication.throttled.rate")
        assert "the moves were cancelled" in raising.result()
    assert release.brokers()[3]["replicas"] == 0


def test_an_installation_with_too_few_brokers_says_so(release: Release) -> None:
    release.deploy(replicas=4)
    assert release.brokers()[3]["replicas"] > 0
    with release.removal("helm uninstall, with topics of one replica"):
        release.helm("uninstall", "garam")
    assert "set replicas=4" in release.refusal(replicas=3)
    release.deploy(replicas=4)
    release.await_healthy()
    assert records(release) == RECORDS
