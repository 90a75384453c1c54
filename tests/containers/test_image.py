"""The image: its size, its user, and how it starts and stops."""
import json
import pathlib

import pytest

from container import inside, start, topics
from debian import BASE
from engine import Engine
from support.cluster import eventually

SIZE_MAX = 60 << 20


def test_the_image_adds_little_to_its_base(engine: Engine) -> None:
    sizes = [int(engine.docker("image", "inspect", "--format", "{{.Size}}", name))
             for name in ("garam", BASE)]
    print(f"the image is {(sizes[0] - sizes[1]) / 2**20:.1f} MiB larger than its base")
    assert sizes[0] - sizes[1] <= SIZE_MAX


def test_the_default_configuration_serves_localhost(engine: Engine) -> None:
    start(engine, "--publish", "9092:9092")
    listed = engine.run("kcat", "-L", "-b", "localhost:9092").stdout
    assert "broker 1 at localhost:9092" in listed
    assert inside(engine, "id --user") == "1000"
    for path in ("/opt/kafka/bin", "/opt/bitnami/kafka/bin", "/usr/bin"):
        inside(engine, f"{path}/kafka-topics.sh --bootstrap-server localhost:9092 --list")


def test_the_container_reaps_orphans_and_stops_in_time(engine: Engine) -> None:
    start(engine)
    inside(engine, "(sleep 0 &)")
    eventually(lambda: " Z " not in inside(engine, "cat /proc/[0-9]*/stat"), what="no zombie is left")
    engine.docker("stop", "kafka")
    state = json.loads(engine.docker("inspect", "--format", "{{json .State}}", "kafka"))
    assert state["ExitCode"] == 0, "`docker stop` kills the container after ten seconds"
    assert engine.run("docker", "logs", "kafka").stderr.splitlines()[-1].endswith("stopped")


def test_records_outlive_the_container(engine: Engine) -> None:
    for created in (True, False):
        start(engine, "--volume", "records:/var/lib/kafka/data")
        if created:
            inside(engine, "kafka-topics --bootstrap-server localhost:9092 --create --topic kept")
        assert topics(engine) == ["kept"]
        engine.docker("rm", "--force", "kafka")


def test_any_user_of_the_root_group_runs_the_broker_with_private_data(engine: Engine) -> None:
    start(engine, "--user", "54321:0")
    inside(engine, "kafka-topics --bootstrap-server localhost:9092 --create --topic kept")
    inside(engine, "test -r /etc/garam/server.properties")
    assert inside(engine, "find /var/lib/kafka/data -mindepth 1 -maxdepth 1 -perm /o=rwx") == ""


def test_an_unwritable_data_directory_is_reported(engine: Engine, tmp_path: pathlib.Path) -> None:
    ended = engine.run("docker", "run", "--volume", f"{tmp_path}:/var/lib/kafka/data", "garam", check=False)
    assert ended.returncode == 1
    (line,) = ended.stderr.splitlines()
    assert "/var/lib/kafka/data" in line and "runs as user 1000, which must own the directory" in line


@pytest.mark.parametrize("variables, volume, server", [
    pytest.param(  # Apache's image, as in its manual.
        {"KAFKA_NODE_ID": 1, "KAFKA_PROCESS_ROLES": "broker,controller",
         "KAFKA_LISTENERS": "PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093",
         "KAFKA_ADVERTISED_LISTENERS": "PLAINTEXT://localhost:9092",
         "KAFKA_CONTROLLER_LISTENER_NAMES": "CONTROLLER",
         "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT",
         "KAFKA_CONTROLLER_QUORUM_VOTERS": "1@localhost:9093"},
        "/var/lib/kafka/data", "localhost:9092", id="apache"),
    pytest.param(  # Confluent's, without ZooKeeper.
        {"KAFKA_NODE_ID": 1, "KAFKA_PROCESS_ROLES": "broker,controller",
         "KAFKA_LISTENERS": "PLAINTEXT://kafka:29092,CONTROLLER://kafka:29093,PLAINTEXT_HOST://0.0.0.0:9092",
         "KAFKA_ADVERTISED_LISTENERS": "PLAINTEXT://kafka:29092,PLAINTEXT_HOST://localhost:9092",
         "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP":
             "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT",
         "KAFKA_INTER_BROKER_LISTENER_NAME": "PLAINTEXT", "KAFKA_CONTROLLER_LISTENER_NAMES": "CONTROLLER",
         "KAFKA_CONTROLLER_QUORUM_VOTERS": "1@kafka:29093", "CLUSTER_ID": "MkU3OEVBNTcwNTJENDM2Qk",
         "KAFKA_LOG_DIRS": "/var/lib/kafka/data", "KAFKA_JMX_PORT": 9101},
        "/var/lib/kafka/data", "kafka:29092", id="confluent"),
    pytest.param(
        {"KAFKA_CFG_NODE_ID": 0, "KAFKA_CFG_PROCESS_ROLES": "controller,broker",
         "KAFKA_CFG_LISTENERS": "PLAINTEXT://:9092,CONTROLLER://:9093",
         "KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT",
         "KAFKA_CFG_CONTROLLER_QUORUM_VOTERS": "0@kafka:9093",
         "KAFKA_CFG_CONTROLLER_LISTENER_NAMES": "CONTROLLER", "ALLOW_PLAINTEXT_LISTENER": "yes"},
        "/bitnami", "localhost:9092", id="bitnami"),
])
def test_the_variables_and_volumes_of_other_images(engine: Engine, variables: dict[str, object],
                                                   volume: str, server: str) -> None:
    options = [word for name, value in variables.items() for word in ("--env", f"{name}={value}")]
    start(engine, "--hostname", "kafka", "--volume", f"records:{volume}", *options)
    assert topics(engine, server) == []
    assert "node.identity" in inside(engine, f"find {volume}"), "the records are in the volume"


@pytest.mark.parametrize("place", [
    "/mnt/shared/config", "/opt/kafka/config/server.properties", "/etc/kafka/server.properties",
    "/opt/bitnami/kafka/config/server.properties", "/bitnami/kafka/config/server.properties"])
def test_settings_in_a_file(engine: Engine, tmp_path: pathlib.Path, place: str) -> None:
    tmp_path.chmod(0o755)
    file = tmp_path / "server.properties"
    file.write_text("node.id=7\nlisteners=PLAINTEXT://:9192\n")
    source = file if place.endswith(file.name) else tmp_path
    start(engine, "--volume", f"{source}:{place}:ro")
    assert "broker 7" in engine.run("docker", "logs", "kafka").stderr
    assert topics(engine, "localhost:9192") == []
