"""garam's own commands as a new user runs them, and a broker started as in tutorials without containers."""
import json
import os
import random
import subprocess

import pytest

from support import cluster, garam_tools
from support.garam_lines import call, run
from tools.cluster.ports import HOST, free_ports


def test_a_newcomers_tour(make_cluster):
    four = make_cluster(4)
    brokers = four.bootstrap()
    for broker in four.brokers.values():
        broker.start()

    def garam(words: str, code: int = 0) -> str:
        return run(words, brokers, code).stdout

    assert garam("health --wait 60").startswith("healthy: 4 brokers")
    assert garam("topic create orders -p 4 -c retention.ms=3600000") == (
        "Created topic orders: 4 partitions, 3 replicas.\n")
    four.wait_whole("orders", 4)
    assert "orders           4         3           0                 0" in garam("topic list")
    assert "\nretention.ms=3600000\n" in garam("topic describe orders")
    garam("topic alter orders -p 6 --unset retention.ms")
    described = json.loads(garam("topic describe orders --json"))
    assert described["config"] == {} and len(described["partitions"]) == 6

    garam("config set --topic orders max.message.bytes=2000000")
    assert json.loads(garam("config list --topic orders --json")) == [
        {"key": "max.message.bytes", "value": "2000000", "from": "topic"}]

    assert "Broker 4 has no replicas left." in garam("cluster drain 4")
    assert all(4 not in replicas for replicas in four.replicas("orders"))
    assert "spread evenly" in garam("cluster reassign")
    loads = {row["broker"]: row["replicas"] for row in json.loads(garam("cluster brokers --json"))}
    assert sum(loads.values()) == 18 and max(loads.values()) - min(loads.values()) <= 1

    four[4].kill()
    cluster.eventually(lambda: "broker 4 is down" in call("health", brokers).stdout,
                       what="garam health reports broker 4")
    assert garam("topic delete orders") == "Deleted topic orders.\n"


# A mistaken command, and parts of the error line and the hint line that it prints.
MISTAKES = [
    ("topic create orders", "Topic 'orders' already exists.", "Choose another name"),
    ("topic create a/b", "a/b", "letters, digits, dots"),
    ("topic create wide -r 9", "9", "one replica per broker"),
    ("topic describe ordres", "topic 'ordres' does not exist", "Did you mean 'orders'?"),
    ("topic alter orders -p 1", "not be an increase", "can only increase"),
    ("topic alter orders --set retention.sm=1", "did you mean", "garam config list"),
    ("cluster drain 7", "broker '7' does not exist", "garam cluster brokers"),
    ("-b 127.0.0.1:1 topic list", "cannot connect to a broker at 127.0.0.1:1", "Start the cluster"),
    ("-b nowhere.invalid:9092 topic list", "nowhere.invalid", "--brokers HOST:PORT"),
]


def test_mistakes_get_an_error_and_a_hint(healthy):
    brokers = healthy.bootstrap()
    run("topic create orders -p 3 --if-not-exists", brokers)
    for words, error, hint in MISTAKES:
        first, second = run(words, brokers, 1).stderr.splitlines()
        assert first.startswith("error: ") and error in first, f"garam {words}: {first}"
        assert second.startswith("hint: ") and hint in second, f"garam {words}: {second}"


def test_a_command_uses_little_cpu_time(healthy):
    """Measures CPU time, because elapsed time depends on the machine's load."""
    def cpu_seconds() -> float:
        before = os.times()
        run("topic list", healthy.bootstrap())
        after = os.times()
        return (after.children_user - before.children_user
                + after.children_system - before.children_system)

    assert min(cpu_seconds() for _ in range(5)) <= 0.05


@pytest.mark.parametrize("shell, line, expected", [
    ("bash", 'COMP_LINE="garam topic describe "; COMP_POINT=${#COMP_LINE}; _garam; echo "${COMPREPLY[@]}"',
     "orders"),
    pytest.param("zsh",
                 "_describe() { print -l -- ${(P)2}; }; words=(garam topic describe ''); CURRENT=4; _garam",
                 "orders", marks=pytest.mark.extended),
    pytest.param("fish", 'complete --do-complete "garam topic cre"', "create\tCreate topics.",
                 marks=pytest.mark.extended),
])
def test_shells_complete(healthy, tmp_path, shell, line, expected):
    run("topic create orders -p 3 --if-not-exists", healthy.bootstrap())
    (tmp_path / "garam").symlink_to(garam_tools.program())
    script = run(f"completion {shell}", "").stdout
    if shell == "zsh":
        script = f"autoload -U compinit; compinit -D -u; {script}"
    typed = subprocess.run(
        [shell, "-c", f"{script}\n{line}"], capture_output=True, text=True, check=False,
        env={**os.environ, "GARAM_BROKERS": healthy.bootstrap(), "HOME": str(tmp_path),
             "PATH": f"{tmp_path}:{os.environ['PATH']}"})
    assert expected in typed.stdout.splitlines(), typed


def test_a_broker_started_as_tutorials_do(tmp_path):
    """Runs format, start -daemon and stop. The stop command selects only the broker with this test's node.id."""
    commands = tmp_path / "bin"
    commands.mkdir()
    (commands / "garamd").symlink_to(cluster.program())
    for name in ("kafka-storage", "kafka-server-start", "kafka-server-stop"):
        (commands / f"{name}.sh").symlink_to(garam_tools.program())
    node = random.SystemRandom().randrange(10**6, 2 * 10**9)
    port, control = free_ports(2)
    address = f"{HOST}:{port}"
    (tmp_path / "server.properties").write_text(f"""process.roles=broker,controller
node.id={node}
controller.quorum.bootstrap.servers={HOST}:{control}
listeners=PLAINTEXT://{address},CONTROLLER://{HOST}:{control}
advertised.listeners=PLAINTEXT://{address},CONTROLLER://{HOST}:{control}
inter.broker.listener.name=PLAINTEXT
controller.listener.names=CONTROLLER
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT
log.dirs={tmp_path}/kraft-combined-logs
""")

    def sh(line: str, *codes: int) -> str:
        ended = subprocess.run(["bash", "-c", line], cwd=tmp_path, capture_output=True, text=True,
                               check=False, timeout=120 * cluster.PATIENCE,
                               env={**os.environ, "PATH": f"{commands}:{os.environ['PATH']}"})
        assert ended.returncode in (codes or (0,)), f"$ {line}\n{ended.stdout}{ended.stderr}"
        return ended.stdout + ended.stderr

    identity = sh("bin/kafka-storage.sh random-uuid").strip()
    sh(f"bin/kafka-storage.sh format --standalone -t {identity} -c server.properties")
    sh("bin/kafka-server-start.sh -daemon server.properties --override num.partitions=5")
    try:
        run("health --wait 60", address)
        assert json.loads(run("cluster status --json", address).stdout)["cluster"] == identity
        assert "5 partitions" in run("topic create orders", address).stdout
        assert identity in (tmp_path / "logs" / "server.log").read_text()
        # A second broker exits with an error. On a busy machine, the start command may return before that.
        sh("bin/kafka-server-start.sh -daemon server.properties", 0, 1)
        log = tmp_path / "logs" / "kafkaServer.out"
        cluster.eventually(lambda: "in use by another process" in log.read_text(),
                           what="the second broker logs why it exits")
    finally:
        sh(f"bin/kafka-server-stop.sh --node-id={node}")
    run("health", address, code=1)
    assert "No kafka server to stop" in sh(f"bin/kafka-server-stop.sh --node-id={node}", 1)


def test_server_start_prints_its_usage():
    ended = garam_tools.run_words("kafka-server-start", [])
    assert ended.code == 1 and "server.properties [--override property=value]" in ended.err
