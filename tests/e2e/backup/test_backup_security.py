"""garam backup, restore and migrate with TLS, SASL, users and ACLs."""
import json

import confluent_kafka
import pytest
from confluent_kafka import admin

from support import copies, relay, secure
from support.copies import garam
from support.secure import ADMIN

DESCRIBE_ACLS = 29
RECORDS = 5
SOURCE_ACLS = {("User:alice", "LITERAL", "orders", "ALLOW"), ("User:bob", "PREFIXED", "ord", "DENY"),
               ("User:bob", "LITERAL", "payments", "ALLOW")}


def admin_of(security):
    return admin.AdminClient({"bootstrap.servers": security.cluster.bootstrap(), **security.rdkafka_settings(ADMIN)})


def run(security, *words, user=ADMIN, code=0):
    return garam(security.cluster, *words, "--command-config", security.properties_file(user), code=code)


def acls_of(security):
    client = admin_of(security)
    everything = admin.AclBindingFilter(admin.ResourceType.ANY, None, admin.ResourcePatternType.ANY, None, None,
                                        admin.AclOperation.ANY, admin.AclPermissionType.ANY)
    return {(acl.principal, acl.resource_pattern_type.name, acl.name, acl.permission_type.name)
            for acl in client.describe_acls(everything).result(copies.SECONDS)}


def set_password(security, user):
    client = admin_of(security)
    credential = admin.ScramCredentialInfo(admin.ScramMechanism.SCRAM_SHA_256, 8192)
    change = admin.UserScramCredentialUpsertion(user, credential, secure.password_of(user).encode())
    client.alter_user_scram_credentials([change])[user].result(copies.SECONDS)


@pytest.fixture
def start(make_cluster):
    def started(protocol, **options):
        security = secure.configure(make_cluster(1, copies.SETTINGS), protocol, **options)
        security.cluster.start()
        return security

    return started


@pytest.fixture
def source(start):
    security = start("SASL_SSL")
    security.cluster.create_topic("orders", 1)
    producer = confluent_kafka.Producer({"bootstrap.servers": security.cluster.bootstrap(),
                                         **security.rdkafka_settings(ADMIN)})
    for number in range(RECORDS):
        producer.produce("orders", f"order-{number}")
    copies.flush(producer)
    security.add_acl("alice", "Read", "topic", "orders")
    security.add_acl("bob", "Read", "topic", "ord", prefixed=True, deny=True)
    security.add_acl("bob", "Read", "topic", "payments")
    set_password(security, "carol")
    return security


@pytest.fixture
def saved(source, tmp_path):
    directory = tmp_path / "backup"
    assert "The backup has 3 ACLs and the names of 1 user." in run(source, "backup", directory)
    return directory


def test_a_restore_adds_acls_only_when_asked_and_lists_the_users(start, saved):
    manifest = json.loads((saved / "manifest.jsonl").read_text().splitlines()[1])
    assert manifest["users"] == [{"name": "carol", "credentials": [{"mechanism": 1, "iterations": 8192}]}]
    destination = start("SSL")
    output = run(destination, "restore", saved)
    assert copies.copied_records(output) == RECORDS
    assert "skipping 3 ACLs" in output and "password of user carol again" in output
    assert acls_of(destination) == set()

    set_password(destination, "carol")
    output = run(destination, "restore", saved, "--only-acls")
    assert "Added 3 ACLs." in output and "carol" not in output
    assert acls_of(destination) == SOURCE_ACLS


def test_a_renamed_topic_keeps_its_access_and_other_topics_get_none(start, saved):
    destination = start("SASL_PLAINTEXT")
    run(destination, "restore", saved, "--topic", "orders", "--rename", "orders=copy", "--acls")
    assert acls_of(destination) == {("User:alice", "LITERAL", "copy", "ALLOW"), ("User:bob", "LITERAL", "copy", "DENY")}


def test_a_deleted_topic_is_restored_with_the_denial_that_was_deleted_with_it(start, source, tmp_path):
    directory = tmp_path / "backup"
    source.add_acl("dave", "Read", "topic", "orders", deny=True)
    run(source, "backup", directory)
    run(source, "topic", "delete", "orders")
    source.remove_acl("dave", "Read", "topic", "orders", deny=True)
    assert "The backup has 3 ACLs" in run(source, "backup", directory)
    destination = start("SASL_PLAINTEXT")
    run(destination, "restore", directory, "--acls")
    assert acls_of(destination) == SOURCE_ACLS | {("User:dave", "LITERAL", "orders", "DENY")}


def test_a_restore_of_only_acls_fails_if_the_backup_has_none(start, tmp_path):
    cluster = start("SASL_PLAINTEXT")
    cluster.cluster.create_topic("orders", 1)
    run(cluster, "backup", tmp_path / "backup")
    assert "has no ACLs to add" in run(cluster, "restore", tmp_path / "backup", "--only-acls", code=1)


def test_a_restore_that_finds_an_existing_topic_grants_nothing(start, saved):
    destination = start("SASL_PLAINTEXT")
    destination.cluster.create_topic("orders", 1)
    run(destination, "restore", saved, "--acls", code=1)
    assert acls_of(destination) == set()


def test_a_restore_says_why_it_skips_acls(start, make_cluster, saved):
    output = garam(make_cluster(1, copies.SETTINGS).start(), "restore", saved, "--acls")
    assert copies.copied_records(output) == RECORDS
    assert "skipping 3 of 3 ACLs: the destination has no authorizer" in output
    output = run(start("SASL_PLAINTEXT"), "restore", saved, "--only-acls", user="alice", code=1)
    assert "needs Alter on the destination cluster" in output


def test_a_backup_without_the_right_warns_and_keeps_the_saved_acls(source, saved):
    source.add_acl("alice", "DescribeConfigs", "topic", "orders")
    output = run(source, "backup", saved, user="alice")
    assert "skipping the source's ACLs: reading them needs Describe on the cluster" in output
    assert "The backup has 3 ACLs" in garam(source.cluster, "backup", "--verify", saved)


def test_each_side_of_a_migration_has_its_own_properties(start, source):
    destination = start("SASL_PLAINTEXT")
    migrate = ("migrate", "--from", source.cluster.bootstrap(), "--cut-over", "--quiet-period", 0, "--acls")
    output = run(destination, *migrate, code=1)
    assert "speaks TLS" in output and "--from-config" in output
    output = run(destination, *migrate, "--from-config", source.properties_file(ADMIN))
    assert copies.copied_records(output) == RECORDS and "password of user carol again" in output
    assert acls_of(destination) == SOURCE_ACLS


def test_migrating_only_acls_fails_if_the_source_has_no_authorizer(make_cluster):
    origin, destination = make_cluster(1, copies.SETTINGS).start(), make_cluster(1, copies.SETTINGS).start()
    origin.create_topic("orders", 1, 1)
    output = garam(destination, "migrate", "--from", origin.bootstrap(), "--only-acls", code=1)
    assert "the source has given no ACLs" in output


def test_a_cut_over_fails_if_it_cannot_read_the_acls_after_opening_the_topics(make_cluster, tmp_path):
    origin, destination = make_cluster(1, copies.SETTINGS), make_cluster(1, copies.SETTINGS).start()
    with relay.dropping(origin[1], DESCRIBE_ACLS) as address:
        origin[1].settings["advertised.listeners"] = f"PLAINTEXT://{address}"
        origin.start().create_topic("orders", 1, 1)
        output = garam(destination, "migrate", "--from", address, "--from-config", copies.short_timeout(tmp_path)[1],
                       "--cut-over", "--quiet-period", 0, "--acls", code=1)
    assert "the topics are open, but have no ACLs" in output and "--only-acls" in output
    copies.write(destination, "orders", 1)


def test_the_source_does_not_get_the_login_of_the_destination(start):
    origin, destination = start("SASL_PLAINTEXT"), start("SASL_PLAINTEXT")
    # The destination's password would be valid in this source.
    assert "requires a login" in run(destination, "migrate", "--from", origin.cluster.bootstrap(), "--cut-over", code=1)


def test_a_scram_user_makes_a_backup_until_the_password_is_wrong(source, tmp_path):
    source.add_acl("carol", "All", "topic", "orders")
    properties = source.properties_file("carol", "SCRAM-SHA-256")
    output = garam(source.cluster, "backup", tmp_path / "backup", "--command-config", properties)
    assert copies.copied_records(output) == RECORDS
    properties.write_text(properties.read_text().replace(secure.password_of("carol"), "hunter2"))
    output = garam(source.cluster, "backup", tmp_path / "backup", "--command-config", properties, code=1)
    assert "Authentication failed" in output and "hunter2" not in output
