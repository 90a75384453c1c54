"""Scripts written for Kafka's images: Testcontainers' real modules, health checks and start scripts."""
import pathlib
import subprocess
import sys

import pytest

from container import inside, start, topics
from engine import WORK, Engine
from support import client_programs
from support.cluster import eventually
from support.paths import ROOT

HARNESSES = pathlib.Path(__file__).parent / "harnesses"


def assert_serves(engine: Engine, *command: object) -> None:
    """Runs a program of harnesses/, and writes and reads a record at the address that it prints."""
    engine.docker("tag", "garam", "garam:7.6.0")
    # Ryuk is Testcontainers' own image, which this engine cannot pull.
    environment = {**engine.environment(), "TESTCONTAINERS_RYUK_DISABLED": "true",
                   "TESTCONTAINERS_CHECKS_DISABLE": "true", "TESTCONTAINERS_HOST_OVERRIDE": "127.0.0.1",
                   "TC_HOST": "127.0.0.1"}
    with subprocess.Popen(engine.inside(*command), env=environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                          text=True) as harness:
        address = harness.stdout.readline().strip().removeprefix("PLAINTEXT://")
        assert address, "the harness has not started the container"
        engine.run("kcat", "-P", "-b", address, "-t", "orders", text="pears\n")
        assert engine.run("kcat", "-G", "shop", "-o", "beginning", "-c", 1, "-b", address, "orders").stdout == "pears\n"
    assert harness.returncode == 0


@pytest.mark.parametrize("mode", ["zookeeper", "kraft"])
def test_testcontainers_for_python(engine: Engine, mode: str) -> None:
    assert_serves(engine, sys.executable, HARNESSES / "start.py", mode)


@pytest.fixture(scope="module")
def java_classes() -> str:
    client_programs.run(["mvn", "-q", "-B", "package"], HARNESSES / "java")
    built = ROOT / "build" / "frameworks" / "testcontainers"
    return f"{built}/classes:{built}/libraries/*"


@pytest.mark.long
@pytest.mark.parametrize("mode", ["apache", "confluent", "older-zookeeper", "older-kraft"])
def test_testcontainers_for_java(engine: Engine, java_classes: str, mode: str) -> None:
    assert_serves(engine, "java", "-XX:TieredStopAtLevel=1", "-cp", java_classes, "Start", mode)


@pytest.mark.long
def test_testcontainers_for_go(engine: Engine) -> None:
    client_programs.run(["go", "build", "-o", str(WORK / "go-harness"), "."], HARNESSES / "go",
                        {"GOTOOLCHAIN": "local", "GOFLAGS": "-mod=readonly", "CGO_ENABLED": "0"})
    assert_serves(engine, WORK / "go-harness")


@pytest.mark.parametrize("passes, fails", [
    ("nc -z localhost 9092", "nc -z localhost 9093"),
    ("cub kafka-ready -b localhost:9092 1 20", "cub kafka-ready -b localhost:9092 2 1"),
    ("cub kafka-ready 1 20 -b localhost:1,localhost:9092", "cub kafka-ready -b localhost:9093 1 1"),
    ("cub zk-ready localhost:2181,localhost:9092/chroot 20", "cub zk-ready localhost 1"),
])
def test_health_checks(engine: Engine, passes: str, fails: str) -> None:
    start(engine)
    inside(engine, passes)
    assert inside(engine, f"{fails}; echo $?") == "1"


def test_commands_appended_to_confluents_scripts_run(engine: Engine) -> None:
    cluster = "4L6g3nShT-eMCtK--X86sw"
    script = ("sed -i '/KAFKA_ZOOKEEPER_CONNECT/d' /etc/confluent/docker/configure && "
              f"echo 'kafka-storage format -g -s -t {cluster} -c /etc/kafka/kafka.properties' "
              ">>/etc/confluent/docker/ensure && exec /etc/confluent/docker/run")
    start(engine, command=["bash", "-c", script])
    assert cluster in inside(engine, "kafka-cluster cluster-id --bootstrap-server localhost:9092")


def test_kafka_create_topics(engine: Engine) -> None:
    start(engine, "--env", "KAFKA_CREATE_TOPICS=orders:3:1, bad/name:1:1, prices:1:1:compact")
    eventually(lambda: topics(engine) == ["orders", "prices"], what="the topics are created", pause=0.1)
    described = inside(engine, "kafka-topics --bootstrap-server localhost:9092 --describe")
    assert "PartitionCount: 3" in described and "cleanup.policy=compact" in described
    assert "bad/name" in engine.run("docker", "logs", "kafka").stderr
