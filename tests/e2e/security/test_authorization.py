"""The allowed and denied outcomes of every API. GARAMD=kafka checks the table against Kafka."""
import dataclasses

import pytest

from support import secure
from support.cluster import Cluster, eventually
from support.kafka_broker import IS_KAFKA
from tools.cluster import wire

UNKNOWN_TOPIC, UNKNOWN_MEMBER_ID, NO_SUCH_PRODUCER, GROUP_ID_NOT_FOUND, TRANSACTIONAL_ID_NOT_FOUND = 3, 25, 49, 69, 105
LOG_DIR_NOT_FOUND, ELECTION_NOT_NEEDED, NO_REASSIGNMENT, RESOURCE_NOT_FOUND, BROKER_NOT_REGISTERED = 57, 84, 85, 91, 102
POLICY_VIOLATION, MEMBER_ID_REQUIRED, INVALID_UPDATE_VERSION, SHARE_SESSION_NOT_FOUND = 44, 79, 95, 122
COORDINATOR_NOT_READY = {14, 15, 16}
DENIALS = {"topic": 29, "group": 30, "cluster": 31, "transactional_id": 53}
UNSUPPORTED_VERSION = 35
TOPIC_CONFIGS, BROKER_CONFIGS, GROUP_CONFIGS = 2, 4, 32
MIN_ISR = {"name": "min.insync.replicas", "value": "1"}
ANY = "any error but a denial"

# Each case has its own user, topic, group and transactional id. They all have the name that replaces NAME.
NAME, NEW_NAME, TOPIC_ID = "<name>", "<name>-new", "<topic id>"


@dataclasses.dataclass
class Right:
    operation: str
    resource: str
    name: str = NAME
    denial: int = 0  # The error while the right is missing, if it is not that of the resource.


def topic(operation, name=NAME):
    return Right(operation, "topic", name)


def group(operation):
    return Right(operation, "group")


def transaction(operation):
    return Right(operation, "transactional_id")


def cluster(operation, denial=0):
    return Right(operation, "cluster", "kafka-cluster", denial)


class Case:
    """The rights are granted in order. Until then each one's denial is the only error; at the end, `allowed` is."""

    def __init__(self, title, version, rights, allowed=0, **fields):
        self.title, self.api = title, title.split()[0]
        self.version, self.rights, self.allowed, self.fields = version, rights, allowed, fields


def partitions(**fields):
    return [{"name": NAME, "partitions": [fields]}]


def configs(resource_type, name=NAME):
    return [{"resource_type": resource_type, "resource_name": name}]


def config_cases(api, version, operation, **fields):
    # Kafka rejects an AlterConfigs request that would remove the cluster's min.insync.replicas.
    brokers = [configs(BROKER_CONFIGS, "")[0] | ({"configs": [MIN_ISR]} if api == "AlterConfigs" else {})]
    return [Case(f"{api} of a topic", version, [topic(operation)], resources=configs(TOPIC_CONFIGS), **fields),
            Case(f"{api} of a group", version, [group(operation)], resources=configs(GROUP_CONFIGS), **fields),
            Case(f"{api} of brokers", version, [cluster(operation)], resources=brokers, **fields)]


def produce(records):
    return {"acks": -1, "timeout_ms": 10_000, "topic_data": [{"name": NAME, "partition_data": [{"records": records}]}]}


FETCHED = [{"partition_max_bytes": 1000}]
NEW_TOPIC = {"topics": [{"name": NEW_NAME, "num_partitions": 1, "replication_factor": 1}]}
NOBODYS_ACLS = {"resource_type_filter": 1, "resource_name_filter": None, "pattern_type_filter": 1,
                "principal_filter": "User:nobody", "host_filter": None, "operation": 1, "permission_type": 1}
CONSUMER = {"member_id": "m", "rebalance_timeout_ms": 60_000, "topic_partitions": []}
SHARE_MEMBER = {"group_id": NAME, "member_id": "m", "topics": [{"topic_id": TOPIC_ID, "partitions": [{}]}]}
AS_TOPIC = DENIALS["topic"]

CASES = [
    # Records.
    Case("Produce", 9, [topic("Write")], **produce(wire.batch([b"a"]))),
    Case("Produce in a transaction", 9, [transaction("Write"), topic("Write")], NO_SUCH_PRODUCER,
         transactional_id=NAME, **produce(wire.batch([b"a"], attributes=0x10, producer=(7, 0, 0)))),
    Case("Fetch", 12, [topic("Read")], topics=[{"topic": NAME, "partitions": FETCHED}]),
    Case("Fetch by id", 13, [topic("Read")], topics=[{"topic_id": TOPIC_ID, "partitions": FETCHED}]),
    Case("Fetch as a replica", 12, [topic("Read"), cluster("ClusterAction", AS_TOPIC)], ANY,
         replica_id=7, topics=[{"topic": NAME, "partitions": FETCHED}]),
    Case("ListOffsets", 6, [topic("Describe")], replica_id=-1, topics=partitions(timestamp=-1)),
    Case("OffsetForLeaderEpoch", 4, [topic("Describe")], topics=[{"topic": NAME, "partitions": [{}]}]),
    Case("OffsetForLeaderEpoch by the cluster's right", 4, [cluster("ClusterAction", AS_TOPIC)],
         topics=[{"topic": NAME, "partitions": [{}]}]),
    Case("DeleteRecords", 2, [topic("Delete")], topics=partitions(offset=0), timeout_ms=10_000),
    Case("DescribeProducers", 0, [topic("Read")], topics=[{"name": NAME, "partition_indexes": [0]}]),
    # Topics.
    Case("Metadata", 12, [topic("Describe")], topics=[{"name": NAME}]),
    Case("Metadata by id", 12, [topic("Describe")], topics=[{"name": None, "topic_id": TOPIC_ID}]),
    Case("Metadata of a missing topic", 12, [topic("Describe", NEW_NAME)], UNKNOWN_TOPIC,
         topics=[{"name": NEW_NAME}], allow_auto_topic_creation=False),
    Case("Metadata with creation", 12, [topic("Describe", NEW_NAME), topic("Create", NEW_NAME)], ANY,
         topics=[{"name": NEW_NAME}]),
    Case("DescribeTopicPartitions", 0, [topic("Describe")], topics=[{"name": NAME}]),
    Case("CreateTopics", 7, [topic("Create", NEW_NAME)], **NEW_TOPIC),
    Case("CreateTopics by the cluster's right", 7, [cluster("Create", AS_TOPIC)], **NEW_TOPIC),
    Case("DeleteTopics", 5, [topic("Describe"), topic("Delete")], topic_names=[NAME], timeout_ms=10_000),
    Case("DeleteTopics by id", 6, [topic("Delete")], topics=[{"topic_id": TOPIC_ID}], timeout_ms=10_000),
    Case("DeleteTopics by the cluster's right", 5, [cluster("Delete", AS_TOPIC)],
         topic_names=[NAME], timeout_ms=10_000),
    Case("DeleteTopics of a missing topic", 5, [topic("Describe", NEW_NAME)], UNKNOWN_TOPIC,
         topic_names=[NEW_NAME], timeout_ms=10_000),
    Case("CreatePartitions", 3, [topic("Alter")], topics=[{"name": NAME, "count": 2, "assignments": None}],
         timeout_ms=10_000),
    # Configuration.
    *config_cases("DescribeConfigs", 4, "DescribeConfigs"),
    *config_cases("AlterConfigs", 2, "AlterConfigs", validate_only=True),
    *config_cases("IncrementalAlterConfigs", 1, "AlterConfigs", validate_only=True),
    Case("ListConfigResources", 1, [cluster("DescribeConfigs")]),
    Case("DescribeClientQuotas", 1, [cluster("DescribeConfigs")]),
    Case("AlterClientQuotas", 1, [cluster("AlterConfigs")], entries=[{
        "entity": [{"entity_type": "user", "entity_name": "nobody"}],
        "ops": [{"key": "producer_byte_rate", "value": 1e6}]}]),
    # Groups.
    Case("FindCoordinator of a group", 4, [group("Describe")], key_type=wire.GROUP, coordinator_keys=[NAME]),
    Case("JoinGroup", 7, [group("Read")], MEMBER_ID_REQUIRED, group_id=NAME, session_timeout_ms=10_000,
         rebalance_timeout_ms=10_000, protocol_type="consumer", protocols=[{"name": "range"}]),
    Case("SyncGroup", 4, [group("Read")], UNKNOWN_MEMBER_ID, group_id=NAME, member_id="m"),
    Case("Heartbeat", 4, [group("Read")], UNKNOWN_MEMBER_ID, group_id=NAME, member_id="m"),
    Case("LeaveGroup", 2, [group("Read")], UNKNOWN_MEMBER_ID, group_id=NAME, member_id="m"),
    Case("DescribeGroups", 5, [group("Describe")], groups=[NAME]),
    Case("ListGroups", 4, []),
    Case("DeleteGroups", 2, [group("Delete")], GROUP_ID_NOT_FOUND, groups_names=[NAME]),
    Case("OffsetCommit", 8, [group("Read"), topic("Read")], group_id=NAME, topics=partitions()),
    Case("OffsetFetch", 8, [group("Describe"), topic("Describe")],
         groups=[{"group_id": NAME, "topics": [{"name": NAME, "partition_indexes": [0]}]}]),
    Case("OffsetDelete", 0, [group("Delete")], GROUP_ID_NOT_FOUND, group_id=NAME, topics=partitions()),
    Case("ConsumerGroupHeartbeat", 1, [group("Read"), topic("Describe")],
         group_id=NAME, subscribed_topic_names=[NAME], **CONSUMER),
    Case("ConsumerGroupDescribe", 1, [group("Describe")], GROUP_ID_NOT_FOUND, group_ids=[NAME]),
    Case("StreamsGroupHeartbeat", 0, [group("Read"), topic("Describe")], group_id=NAME, member_id="m", process_id="p",
         rebalance_timeout_ms=60_000, active_tasks=[], standby_tasks=[], warmup_tasks=[],
         topology={"subtopologies": [{"subtopology_id": "0", "source_topics": [NAME]}]}),
    Case("StreamsGroupDescribe", 0, [group("Describe")], GROUP_ID_NOT_FOUND, group_ids=[NAME]),
    # Share groups.
    Case("ShareGroupHeartbeat", 1, [group("Read"), topic("Describe")],
         group_id=NAME, member_id="m", subscribed_topic_names=[NAME]),
    Case("ShareGroupDescribe", 1, [group("Describe")], GROUP_ID_NOT_FOUND, group_ids=[NAME]),
    Case("ShareFetch", 2, [group("Read"), topic("Read")], ANY, max_records=1, **SHARE_MEMBER),
    Case("ShareAcknowledge", 2, [group("Read")], SHARE_SESSION_NOT_FOUND, share_session_epoch=1, **SHARE_MEMBER),
    Case("DescribeShareGroupOffsets", 1, [group("Describe"), topic("Describe")],
         groups=[{"group_id": NAME, "topics": [{"topic_name": NAME, "partitions": [0]}]}]),
    Case("AlterShareGroupOffsets", 0, [group("Read"), topic("Read")],
         group_id=NAME, topics=[{"topic_name": NAME, "partitions": [{}]}]),
    Case("DeleteShareGroupOffsets", 0, [group("Delete")], GROUP_ID_NOT_FOUND,
         group_id=NAME, topics=[{"topic_name": NAME}]),
    Case("FindCoordinator of a share partition", 6, [cluster("ClusterAction")],
         key_type=2, coordinator_keys=["any:4L6g3nShT-eMCtK--X86sw:0"]),
    # Transactions.
    Case("FindCoordinator of a transaction", 4, [transaction("Describe")],
         key_type=wire.TRANSACTION, coordinator_keys=[NAME]),
    Case("InitProducerId", 4, [transaction("Write")], transactional_id=NAME, transaction_timeout_ms=60_000),
    Case("InitProducerId by a topic's right", 4, [Right("Write", "topic", denial=DENIALS["cluster"])],
         transactional_id=None),
    Case("InitProducerId by the cluster's right", 4, [cluster("IdempotentWrite")], transactional_id=None),
    Case("AddPartitionsToTxn", 3, [transaction("Write"), topic("Write")], NO_SUCH_PRODUCER,
         v3_and_below_transactional_id=NAME, v3_and_below_topics=[{"name": NAME, "partitions": [0]}]),
    Case("AddPartitionsToTxn as a broker", 4, [cluster("ClusterAction")], NO_SUCH_PRODUCER,
         transactions=[{"transactional_id": NAME, "topics": [{"name": NAME, "partitions": [0]}]}]),
    Case("AddOffsetsToTxn", 3, [transaction("Write"), group("Read")], NO_SUCH_PRODUCER,
         transactional_id=NAME, group_id=NAME),
    Case("TxnOffsetCommit", 3, [transaction("Write"), group("Read"), topic("Read")], NO_SUCH_PRODUCER,
         transactional_id=NAME, group_id=NAME, topics=partitions()),
    Case("EndTxn", 3, [transaction("Write")], NO_SUCH_PRODUCER, transactional_id=NAME),
    *(Case(f"WriteTxnMarkers with {operation}", 1, [cluster(operation)], ANY,
           markers=[{"producer_id": 7, "topics": [{"name": NAME, "partition_indexes": [0]}]}])
      for operation in ("Alter", "ClusterAction")),
    Case("DescribeTransactions", 0, [transaction("Describe")], TRANSACTIONAL_ID_NOT_FOUND, transactional_ids=[NAME]),
    Case("ListTransactions", 0, []),
    # The cluster.
    Case("ApiVersions", 2, []),
    Case("DescribeCluster", 1, []),
    Case("DescribeQuorum", 1, [cluster("Describe")], topics=[{"topic_name": "__cluster_metadata", "partitions": [{}]}]),
    Case("DescribeLogDirs", 4, [cluster("Describe")], topics=None),
    Case("AlterReplicaLogDirs", 2, [cluster("Alter")], LOG_DIR_NOT_FOUND,
         dirs=[{"path": "/missing", "topics": [{"name": NAME, "partitions": [0]}]}]),
    Case("ElectLeaders", 2, [cluster("Alter")], ELECTION_NOT_NEEDED,
         topic_partitions=[{"topic": NAME, "partitions": [0]}]),
    Case("AlterPartitionReassignments", 0, [cluster("Alter")], NO_REASSIGNMENT, topics=partitions()),
    Case("ListPartitionReassignments", 0, [cluster("Describe")]),
    Case("UpdateFeatures", 2, [cluster("Alter")], INVALID_UPDATE_VERSION,
         feature_updates=[{"feature": "group.version", "max_version_level": 99}], validate_only=True),
    Case("UnregisterBroker", 0, [cluster("Alter")], BROKER_NOT_REGISTERED, broker_id=77),
    Case("AddRaftVoter", 0, [cluster("Alter")], UNSUPPORTED_VERSION, cluster_id=None, timeout_ms=5000, voter_id=77,
         voter_directory_id=b"d" * 16, listeners=[{"name": "CONTROLLER", "host": "127.0.0.1", "port": 1}]),
    Case("RemoveRaftVoter", 0, [cluster("Alter")], UNSUPPORTED_VERSION, cluster_id=None, voter_id=77,
         voter_directory_id=b"d" * 16),
    # Security.
    Case("DescribeAcls", 2, [cluster("Describe")], **NOBODYS_ACLS),
    Case("CreateAcls", 2, [cluster("Alter")], creations=[{
        "resource_type": 2, "resource_name": NAME, "principal": "User:nobody", "host": "*", "operation": 3,
        "permission_type": 3}]),
    Case("DeleteAcls", 2, [cluster("Alter")], filters=[NOBODYS_ACLS]),
    Case("DescribeUserScramCredentials", 0, [cluster("Describe")], RESOURCE_NOT_FOUND, users=[{"name": "nobody"}]),
    Case("AlterUserScramCredentials", 0, [cluster("Alter")], RESOURCE_NOT_FOUND,
         deletions=[{"name": "nobody", "mechanism": 1}]),
]
GARAM_CASES = [
    Case("RestoreRecords", 0, [cluster("Alter")], POLICY_VIOLATION, topics=partitions(restore_id="other")),
    Case("RecoverCluster", 0, [cluster("Alter")], ANY, timeout_ms=1000),
    Case("DescribeReadOnlyPartitions", 0, []),
    Case("DescribeLastCommit", 0, [transaction("Describe")], TRANSACTIONAL_ID_NOT_FOUND, transactional_id=NAME),
    Case("DescribeAccess of oneself", 0, [], user=None, host=None),
    Case("DescribeAccess of another user", 0, [cluster("Describe")],
         operation=3, resource_type=2, resource_name=NAME, user="nobody", host=None),
    Case("DescribeEvents of a broker", 0, [cluster("Describe")], group_id=None),
    Case("DescribeEvents of a group", 0, [group("Describe")], group_id=NAME),
    Case("DescribeShareWindows", 0, [group("Describe"), topic("Describe")],
         group_id=NAME, partitions=[{"topic_id": TOPIC_ID}]),
    Case("CheckBrokerStop", 0, [cluster("Describe")], broker_id=1),
]
NAMED_CASES = {f"case-{number}": case for number, case in enumerate(CASES + ([] if IS_KAFKA else GARAM_CASES))}


@pytest.fixture(scope="module")
def security(tmp_path_factory):
    made = Cluster(tmp_path_factory.mktemp("secured"), 1, {"auto.create.topics.enable": "true"})
    try:
        users = (secure.ADMIN, "lister", "subscriber", "revoked", "sharer", *NAMED_CASES)
        secured = secure.configure(made, users=users)
        made.start()
        for kind in (wire.GROUP, wire.TRANSACTION):
            made.coordinator("any", kind)
        yield secured
    finally:
        made.close()


def errors_in(value):
    if isinstance(value, list):
        return set().union(*map(errors_in, value))
    if not isinstance(value, dict):
        return set()
    own = {value.get("error_code", 0), value.get("partition_error_code", 0)} - {0}
    return own | errors_in(list(value.values()))


def with_names(value, name, topic_id):
    if isinstance(value, dict):
        return {key: with_names(item, name, topic_id) for key, item in value.items()}
    if isinstance(value, list):
        return [with_names(item, name, topic_id) for item in value]
    if isinstance(value, str):
        return topic_id if value == TOPIC_ID else value.replace(NAME, name)
    return value


def create_topic(security, name):
    """Returns its id."""
    security.cluster.create_topic(name, 1)
    with security.connect(secure.ADMIN) as connection:
        return connection.call("Metadata", 12, topics=[{"name": name}])["topics"][0]["topic_id"]


def grant(security, user, right):
    """Returns when the broker enforces the ACL. Kafka's broker may get it after the controller has responded."""
    name = right.name.replace(NAME, user)
    security.add_acl(user, right.operation, right.resource, name)
    listed = NOBODYS_ACLS | {"principal_filter": f"User:{user}", "resource_name_filter": name,
                             "resource_type_filter": secure.RESOURCE_TYPES[right.resource],
                             "operation": secure.OPERATIONS[right.operation]}
    with security.connect(secure.ADMIN) as connection:
        eventually(lambda: connection.call("DescribeAcls", 2, **listed)["resources"], what="the new ACL")


def settled_call(connection, api, version, /, **fields):
    """Repeats the request while a coordinator is loading."""
    def response():
        got = connection.call(api, version, **fields)
        return None if errors_in(got) & COORDINATOR_NOT_READY else got

    return eventually(response, what=f"a coordinator for {api}")


@pytest.mark.parametrize("name", NAMED_CASES, ids=[case.title for case in NAMED_CASES.values()])
def test_outcome(security, name):
    case = NAMED_CASES[name]
    fields = with_names(case.fields, name, create_topic(security, name))
    # One connection gets all the outcomes, so a changed ACL must reach it.
    with security.connect(name) as connection:
        for right in case.rights:
            errors = errors_in(settled_call(connection, case.api, case.version, **fields))
            assert errors == {right.denial or DENIALS[right.resource]}, f"without {right}"
            grant(security, name, right)
        errors = errors_in(settled_call(connection, case.api, case.version, **fields))
    if case.allowed == ANY:
        assert not errors & set(DENIALS.values())
    else:
        assert errors == {case.allowed} - {0}


@pytest.mark.garam_only  # Kafka has more APIs.
def test_every_api_has_a_case(security):
    with security.connect(secure.ADMIN) as connection:
        offered = connection.call("ApiVersions", 3, client_software_name="garam", client_software_version="1")
    covered = {wire.api_key(case.api) for case in NAMED_CASES.values()}
    covered |= {wire.api_key("SaslHandshake"), wire.api_key("SaslAuthenticate")}  # In test_logins.py.
    covered |= {38, 39, 40, 41}  # Delegation tokens, in test_refusals.py.
    assert {api["api_key"] for api in offered["api_keys"]} == covered


def test_lists_have_only_the_resources_that_the_user_may_describe(security):
    with security.connect(secure.ADMIN) as admin:
        for name in ("lister", "unlisted"):
            create_topic(security, name)
            committed = [{"name": name, "partitions": [{"committed_offset": 0}]}]
            for group_id in ("lister", "unlisted"):
                assert not errors_in(settled_call(admin, "OffsetCommit", 8, group_id=group_id, topics=committed))
            assert not errors_in(
                settled_call(admin, "InitProducerId", 4, transactional_id=name, transaction_timeout_ms=60_000))
    for right in (topic("Read"), group("Describe"), transaction("Describe")):
        grant(security, "lister", right)
    with security.connect("lister") as connection:
        def listed(api, version, items, key, **fields):
            return [item[key] for item in settled_call(connection, api, version, **fields)[items]]

        assert listed("Metadata", 12, "topics", "name", topics=None) == ["lister"]
        assert listed("DescribeTopicPartitions", 0, "topics", "name") == ["lister"]
        assert listed("ListGroups", 4, "groups", "group_id") == ["lister"]
        assert listed("ListTransactions", 0, "transaction_states", "transactional_id") == ["lister"]
        assert listed("OffsetFetch", 7, "topics", "name", group_id="lister", topics=None) == ["lister"]
        read_and_describe = 1 << secure.OPERATIONS["Read"] | 1 << secure.OPERATIONS["Describe"]
        assert listed("Metadata", 12, "topics", "topic_authorized_operations", topics=None,
                      include_topic_authorized_operations=True) == [read_and_describe]
        described = connection.call("DescribeCluster", 1, include_cluster_authorized_operations=True)
        assert described["cluster_authorized_operations"] == 0


def test_a_regular_expression_matches_only_topics_that_the_user_may_describe(security):
    ids = {name: create_topic(security, name) for name in ("matched-a", "matched-b")}
    grant(security, "subscriber", group("Read"))
    grant(security, "subscriber", topic("Describe", "matched-a"))
    with security.connect("subscriber") as connection:
        def assigned():
            """Joins again, so that the response has the whole assignment."""
            response = settled_call(connection, "ConsumerGroupHeartbeat", 1, group_id="subscriber",
                                    subscribed_topic_regex="matched-.*", **CONSUMER)
            assert not errors_in(response)
            return {entry["topic_id"] for entry in (response["assignment"] or {}).get("topic_partitions", ())}

        assert eventually(assigned, pause=0.1) == {ids["matched-a"]}
        if not IS_KAFKA:  # Kafka resolves an expression again only after ten minutes.
            grant(security, "subscriber", topic("Describe", "matched-b"))
            eventually(lambda: assigned() == set(ids.values()), what="the newly allowed topic", pause=0.1)


def test_a_removed_acl_reaches_an_open_fetch_session(security):
    create_topic(security, "revoked")
    grant(security, "revoked", topic("Read"))
    with security.connect("revoked") as connection:
        first = connection.call("Fetch", 12, session_epoch=0, topics=[{"topic": "revoked", "partitions": FETCHED}])
        assert first["session_id"] and not errors_in(first)
        security.remove_acl("revoked", "Read", "topic", "revoked")
        eventually(lambda: connection.metadata(["revoked"]).topics["revoked"].error, what="the removal of the ACL")
        second = connection.call("Fetch", 12, session_id=first["session_id"], session_epoch=1)
    assert errors_in(second) == {DENIALS["topic"]}


def test_a_share_session_and_share_offsets_need_the_right_on_the_topic(security):
    member = with_names(SHARE_MEMBER, "sharer", create_topic(security, "sharer"))
    member["topics"][0]["partitions"][0]["acknowledgement_batches"] = [{"acknowledge_types": [1]}]
    with security.connect(secure.ADMIN) as admin:
        assert not errors_in(settled_call(admin, "AlterShareGroupOffsets", 0, group_id="sharer",
                                          topics=[{"topic_name": "sharer", "partitions": [{}]}]))
    grant(security, "sharer", group("Read"))
    grant(security, "sharer", group("Delete"))
    with security.connect("sharer") as connection:
        assert not errors_in(connection.call("ShareFetch", 2, **member | {"topics": []}))
        assert errors_in(connection.call("ShareAcknowledge", 2, share_session_epoch=1, **member)) == {AS_TOPIC}
        listed = connection.call("DescribeShareGroupOffsets", 1, groups=[{"group_id": "sharer", "topics": None}])
        assert listed["groups"][0]["topics"] == []
        deleted = connection.call("DeleteShareGroupOffsets", 0, group_id="sharer", topics=[{"topic_name": "sharer"}])
        assert errors_in(deleted) == {AS_TOPIC}
