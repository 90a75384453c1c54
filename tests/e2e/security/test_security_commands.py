"""The commands against secured clusters: their set-up, users and ACLs, and a login on every connection."""
import json
import os
import pty
import select
import subprocess
import termios

import confluent_kafka
import kafka
import pytest

from support import garam_tools, kafka_tools, secure, share_wire
from support.cluster import PATIENCE, Cluster, eventually
from support.parity import run_both
from tools.cluster import properties

WAIT = 30


def call(*words, env=None, text=""):
    return subprocess.run([garam_tools.program(), *map(str, words)], input=text, capture_output=True, text=True,
                          check=False, timeout=120 * PATIENCE, env={**os.environ, **(env or {})})


def run(*words, env=None, text="", code=0):
    ended = call(*words, env=env, text=text)
    assert ended.returncode == code, f"garam {words}:\n{ended.stdout}{ended.stderr}"
    return ended


def environment(cluster, file):
    return {"GARAM_BROKERS": cluster.bootstrap(), "GARAM_COMMAND_CONFIG": str(file)}


@pytest.fixture(scope="module")
def security(tmp_path_factory):
    """One broker, so that every change is visible at once. orders has the record "first"."""
    made = secure.configure(Cluster(tmp_path_factory.mktemp("secured"), 1), "SASL_SSL")
    try:
        made.cluster.start().create_topic("orders", 1)
        run("produce", "orders", "first", env=as_user(made, secure.ADMIN))
        for group in "console-share-consumer", "perf-share-consumer":
            share_wire.set_group_configs(made.cluster, group, {"share.auto.offset.reset": "earliest"})
        yield made
    finally:
        made.cluster.close()


def as_user(security, user):
    return environment(security.cluster, security.properties_file(user))


@pytest.fixture
def admin(request, security):
    request.node.clusters_made = [security.cluster]
    return as_user(security, secure.ADMIN)


def new_user(security, admin, name):
    """Creates a SCRAM user without any right, and returns its environment."""
    file = security.directory / f"{name}.saved"
    run("user", "create", name, "--generate", "--save", file, env=admin)
    return environment(security.cluster, file)


def start_from_init(cluster, directory, protocol):
    """Starts the cluster with the files of `garam security init`, and returns what the command printed."""
    printed = run("security", "init", directory, "--hosts", f"localhost,{cluster[1].host}",
                  "--brokers", cluster.bootstrap()).stdout
    lines = (directory / "broker.properties").read_text().splitlines()
    cluster.listener = protocol
    cluster.move(cluster.ports)
    for broker in cluster.brokers.values():
        broker.settings.update(line.split("=", 1) for line in lines if not line.startswith("#"))
        broker.start()
    return printed


@pytest.mark.extended
def test_the_settings_that_init_prints_work(make_cluster, tmp_path):
    cluster = make_cluster(3)
    directory = tmp_path / "two words"
    printed = start_from_init(cluster, directory, "SASL_SSL")
    examples = dict(part.split("\n", 1) for part in printed.split("\n\n")[1:])
    admin = environment(cluster, directory / "admin.properties")
    run("health", "--wait", 60, env=admin)
    run("topic", "create", "orders", "--replicas", 3, env=admin)
    run("health", "--wait", 60, env=admin)

    def shell(heading):
        script = next(text for name, text in examples.items() if name.startswith(heading))
        path = f"{os.path.dirname(garam_tools.program())}:{os.environ['PATH']}"
        return subprocess.run(["bash", "-ec", script], capture_output=True, text=True, check=True,
                              timeout=WAIT * PATIENCE, env={**os.environ, "PATH": path}).stdout

    assert "User:admin" in shell("# garam")
    assert 'topic "orders"' in shell("# kcat")
    names = {"confluent_kafka": confluent_kafka, "kafka": kafka}
    exec(examples["# Python: confluent-kafka"], names)
    names["producer"].produce("orders", b"one")
    assert names["producer"].flush(WAIT) == 0
    exec(examples["# Python: kafka-python"], names)
    names["producer"].send("orders", b"two").get(WAIT)
    names["producer"].close()
    assert sorted(run("consume", "orders", "--end", env=admin).stdout.split()) == ["one", "two"]
    spring = tmp_path / "spring.properties"
    spring.write_text(examples["# Spring Boot: application.properties"]
                      .replace("spring.kafka.properties.", "").replace("spring.kafka.", ""))
    for file in spring, directory / "admin.properties":
        assert "orders" in kafka_tools.run("kafka-topics", cluster, "--list", "--command-config", file)


@pytest.mark.extended
def test_a_renewed_certificate_is_loaded_and_an_issued_one_logs_in(make_cluster, tmp_path):
    cluster = make_cluster(1)
    directory = tmp_path / "secrets"
    start_from_init(cluster, directory, "SSL")
    run("security", "issue", directory, "admin")
    file = directory / "clients" / "admin.properties"
    admin = environment(cluster, file)
    run("health", "--wait", 60, env=admin)
    caller = json.loads(run("whoami", "--json", env=admin).stdout)
    assert (caller["principal"], caller["login"], caller["super_user"]) == ("User:admin", "certificate", True)
    kafka_tools.run("kafka-acls", cluster, "--list", "--command-config", file)

    def served():
        shown = subprocess.run(["openssl", "s_client", "-connect", cluster.bootstrap()], input="", text=True,
                               capture_output=True, check=False, timeout=WAIT * PATIENCE).stdout
        return shown.partition("-----BEGIN CERTIFICATE-----")[2].partition("-----END")[0]

    old = served()
    assert old and old in (directory / "broker.pem").read_text()
    run("security", "renew", directory)
    renewed = (directory / "broker.pem").read_text()
    assert old not in renewed
    eventually(lambda: (now := served()) and now in renewed, WAIT, "the new certificate is served", pause=0.2)
    run("whoami", env=admin)


def test_a_password_is_created_changed_and_deleted(security, admin):
    run("user", "create", "carol", env=admin, text="first secret\n")
    security.connect("carol", "first secret", "SCRAM-SHA-512").close()
    assert "carol" in [each["user"] for each in json.loads(run("user", "list", "--json", env=admin).stdout)]
    password = json.loads(run("user", "password", "carol", "--generate", "--json", env=admin).stdout)["password"]
    for mechanism in "SCRAM-SHA-256", "SCRAM-SHA-512":
        security.connect("carol", password, mechanism).close()
        with pytest.raises(secure.LoginFailed):
            security.connect("carol", "first secret", mechanism)
    run("user", "delete", "carol", env=admin)
    with pytest.raises(secure.LoginFailed):
        security.connect("carol", password, "SCRAM-SHA-256")


def test_the_prompt_does_not_echo_the_password(security, admin):
    ours, theirs = pty.openpty()
    shown = b""
    with subprocess.Popen([garam_tools.program(), "user", "create", "dave"], stdin=theirs, stdout=theirs,
                          stderr=theirs, env={**os.environ, **admin}) as process:
        try:
            for awaited in b"New password: ", b"Repeat the password: ", b"Created user dave.":
                while awaited not in shown:
                    assert select.select([ours], [], [], WAIT * PATIENCE)[0], shown
                    shown += os.read(ours, 1000)
                if awaited.endswith(b": "):
                    os.write(ours, b"typed-secret\n")
            assert process.wait(WAIT) == 0
            assert termios.tcgetattr(theirs)[3] & termios.ECHO
        finally:
            process.kill()
            os.close(ours)
            os.close(theirs)
    assert b"typed-secret" not in shown
    security.connect("dave", "typed-secret", "SCRAM-SHA-256").close()


def test_check_prints_the_command_that_ends_a_denial(security, admin):
    erin = new_user(security, admin, "erin")
    assert "garam acl check" in run("consume", "orders", "--end", env=erin, code=1).stderr
    run("acl", "deny", "erin", "read", "topic:ord*", env=admin)
    for reason in "acl", "no_matching_acl":
        decision = json.loads(run("acl", "check", "erin", "read", "topic:orders", "--json", env=admin, code=1).stdout)
        assert decision["reason"] == reason
        subprocess.run(["bash", "-ec", f'garam() {{ "$0" "$@"; }}; {decision["remedy"]}', garam_tools.program()],
                       check=True, timeout=WAIT * PATIENCE, env={**os.environ, **admin})
    assert "allow User:erin read on topic:orders" in run("acl", "check", "erin", "read", "orders", env=admin).stdout
    assert run("consume", "orders", "--count", 1, env=erin).stdout == "first\n"


def test_the_producer_and_consumer_shortcuts_suffice(security, admin):
    frank = new_user(security, admin, "frank")
    run("acl", "allow", "frank", "producer", "topic:frank-*", env=admin)
    assert run("topic", "create", "frank-logs", env=frank).stdout == "Created topic frank-logs.\n"
    run("produce", "frank-logs", "line", env=frank)
    consume = ("consume", "frank-logs", "--group", "frank", "--count", 1)
    run(*consume, env=frank, code=1)
    run("acl", "allow", "frank", "consumer", "topic:frank-logs", "group:frank", env=admin)
    assert run(*consume, env=frank).stdout == "line\n"
    run("acl", "remove", "frank", "--all", env=admin)
    run("produce", "frank-logs", "line", env=frank, code=1)


def test_the_views_work_without_a_right_on_the_cluster(security, admin):
    grace = new_user(security, admin, "grace")
    assert "no topic that your user may describe" in run("topic", "list", env=grace).stderr
    run("acl", "allow", "grace", "describe", "orders", env=admin)
    health = run("health", env=grace)
    assert health.stdout == "healthy: 1 broker, 1 partition\n" and "may not describe the cluster" in health.stderr
    assert json.loads(run("cluster", "status", "--json", env=grace).stdout)["moving"] is None
    assert json.loads(run("topic", "describe", "orders", "--json", env=grace).stdout)["config"] is None
    assert json.loads(run("group", "list", "--json", env=grace).stdout) == []
    assert "Not authorized" in run("topic", "describe", "hidden", env=grace, code=1).stderr
    assert "needs a right on the cluster" in run("user", "list", env=grace, code=1).stderr
    run("acl", "allow", "grace", "alter", "cluster", env=admin)
    assert "may not describe all topics" in run("cluster", "drain", 1, env=grace, code=1).stderr


def test_a_consumer_of_one_partition_reports_a_denied_topic(security, admin):
    file = new_user(security, admin, "heidi")["GARAM_COMMAND_CONFIG"]
    ended = garam_tools.call("kafka-console-consumer", security.cluster.bootstrap(), "--command-config", file,
                             "--topic", "orders", "--partition", 0, "--timeout-ms", 30_000)
    assert "Not authorized to access topics: [orders]" in ended.err


def test_a_missing_login_names_the_option(security):
    ended = run("topic", "list", env=environment(security.cluster, ""), code=1)
    assert "security.protocol" in ended.stderr and "--command-config" in ended.stderr


# Each line has {} for the client's properties file, and the text that shows that the broker has served it.
LOGINS = [
    ("kafka-acls --command-config {} --add --allow-principal User:x --topic x", "Adding ACLs"),
    ("kafka-broker-api-versions --command-config {}", "Produce"),
    ("kafka-cluster list-endpoints --command-config {}", "broker"),
    ("kafka-configs --command-config {} --describe --topic orders", "Dynamic configs"),
    ("kafka-console-consumer --command-config {} --topic orders --from-beginning --max-messages 1", "first"),
    ("kafka-console-consumer --consumer.config {} --topic orders --partition 0 --offset 0 --max-messages 1", "first"),
    ("kafka-console-producer --producer.config {} --topic orders --sync", ""),
    ("kafka-console-share-consumer --command-config {} --topic orders --max-messages 1 --timeout-ms 20000", "first"),
    ("kafka-consumer-groups --command-config {} --list", ""),
    ("kafka-consumer-perf-test --command-config {} --topic orders --num-records 1", "start.time"),
    ("kafka-features --command-config {} describe", "metadata.version"),
    ("kafka-get-offsets --command-config {} --topic orders", "orders:0:"),
    ("kafka-groups --command-config {} --list", "GROUP"),
    ("kafka-leader-election --command-config {} --election-type preferred --all-topic-partitions", ""),
    ("kafka-log-dirs --command-config {} --describe", "orders-0"),
    ("kafka-metadata-quorum --command-config {} describe --status", "LeaderId"),
    ("kafka-producer-perf-test --command-config {} --topic orders --num-records 1 --record-size 1 --throughput -1",
     "1 records sent"),
    ("kafka-reassign-partitions --command-config {} --list", "No partition reassignments"),
    ("kafka-share-consumer-perf-test --command-config {} --topic orders --num-records 1", "start.time"),
    ("kafka-share-groups --command-config {} --list", ""),
    ("kafka-streams-groups --command-config {} --list", ""),
    ("kafka-topics --command-config {} --list", "orders"),
    ("kafka-transactions --command-config {} list", "TransactionalId"),
    ("kafka-verifiable-consumer --command-config {} --topic orders --group-id v --max-messages 1", "records_consumed"),
    ("kafka-verifiable-producer --command-config {} --topic orders --max-messages 1", "producer_send_success"),
]


@pytest.mark.parametrize(("line", "served"), LOGINS, ids=[line.split()[0] for line, _ in LOGINS])
def test_kafkas_commands_log_in_on_every_connection(security, admin, line, served):
    command, *words = line.format(admin["GARAM_COMMAND_CONFIG"]).split()
    ended = garam_tools.call(command, security.cluster.bootstrap(), *words, text="more\n")
    assert ended.code == 0 and served in ended.out, ended


def test_the_console_producer_logs_in_with_single_properties(security, admin):
    pairs = [f"--producer-property={key}={value}" for key, value in security.java_settings(secure.ADMIN).items()]
    run("kafka-console-producer", "--bootstrap-server", security.cluster.bootstrap(), "--topic", "orders", "--sync",
        *pairs, text="by properties\n")
    assert run("consume", "orders", "--last", 1, "--end", env=admin).stdout == "by properties\n"


@pytest.mark.parametrize("line", [
    "kafka-acls --list",
    "kafka-acls --remove --force --topic orders",
    "kafka-configs --describe --all --topic orders",
    "kafka-topics --create --topic denied",
    "kafka-topics --describe --topic orders",
    "kafka-topics --list",
])
@pytest.mark.extended
def test_a_denial_prints_as_in_kafkas_commands(security, tmp_path, line):
    command, case = line.split(maxsplit=1)
    case += f" --command-config {security.properties_file('bob')}"
    assert run_both(command, security.cluster.bootstrap(), case, tmp_path) == []


def test_a_cluster_begins_with_the_users_of_add_scram(make_cluster):
    security = secure.configure(make_cluster(1))
    broker = security.cluster[1]
    properties.write(broker.config, broker.settings)
    run("kafka-storage", "format", "-t", "4L6g3nShT-eMCtK--X86sw", "-c", broker.config,
        "--add-scram", "SCRAM-SHA-512=[name=first,password=first-secret]")
    security.cluster.start()
    security.connect("first", mechanism="SCRAM-SHA-512").close()
