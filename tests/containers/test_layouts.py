"""Multi-broker Compose files from tutorials, with only the image changed."""
import pathlib
import shutil
import typing

import pytest

from compose import BROKERS, ZOOKEEPER, Compose
from engine import Engine

ZOOKEEPER_SERVICE = {"zookeeper": {"image": ZOOKEEPER, "container_name": "zookeeper"}}


def service(name: str, environment: dict[str, object], **more: object) -> dict[str, typing.Any]:
    return {"image": "garam", "container_name": name, "environment": environment, **more}


def bitnami_brokers(directory: pathlib.Path) -> dict[str, typing.Any]:
    services = {}
    for node, name in enumerate(BROKERS, 1):
        data, port = directory / name, 10000 + node
        shutil.rmtree(data, ignore_errors=True)
        data.mkdir()
        data.chmod(0o777)
        services[name] = service(name, {
            "KAFKA_CFG_BROKER_ID": node, "KAFKA_CFG_ZOOKEEPER_CONNECT": "zookeeper:2181",
            "KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP": "CLIENT:PLAINTEXT,EXTERNAL:PLAINTEXT",
            "KAFKA_CFG_LISTENERS": f"CLIENT://:9092,EXTERNAL://:{port}",
            "KAFKA_CFG_ADVERTISED_LISTENERS": f"CLIENT://{name}:9092,EXTERNAL://localhost:{port}",
            "KAFKA_CFG_INTER_BROKER_LISTENER_NAME": "CLIENT", "ALLOW_PLAINTEXT_LISTENER": "yes",
        }, ports=[f"{port}:{port}"], volumes=[f"{data}:/bitnami/kafka"], depends_on=["zookeeper"])
    return services


def controllers_and_brokers() -> dict[str, typing.Any]:
    shared = {"KAFKA_CONTROLLER_LISTENER_NAMES": "CONTROLLER", "CLUSTER_ID": "4L6g3nShT-eMCtK--X86sw",
              "KAFKA_CONTROLLER_QUORUM_VOTERS": ",".join(f"{node}@controller{node}:9093" for node in (1, 2, 3))}
    services = {f"controller{node}": service(f"controller{node}", {
        **shared, "KAFKA_NODE_ID": node, "KAFKA_PROCESS_ROLES": "controller", "KAFKA_LISTENERS": "CONTROLLER://:9093",
    }) for node in (1, 2, 3)}
    for node, name in enumerate(BROKERS, 1):
        port = 10000 + node
        services[name] = service(name, {
            **shared, "KAFKA_NODE_ID": 3 + node, "KAFKA_PROCESS_ROLES": "broker",
            "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,HOST:PLAINTEXT",
            "KAFKA_LISTENERS": f"PLAINTEXT://:9092,HOST://:{port}",
            "KAFKA_ADVERTISED_LISTENERS": f"PLAINTEXT://{name}:9092,HOST://localhost:{port}",
        }, ports=[f"{port}:{port}"], depends_on=["controller1", "controller2", "controller3"])
    return services


def assert_one_cluster(compose: Compose) -> None:
    for name in BROKERS:
        compose.await_healthy(name)
    ids = {compose.engine.docker("exec", name, "kafka-cluster", "cluster-id", "-b", "localhost:9092")
           for name in BROKERS}
    assert len(ids) == 1


def assert_survives_failures(compose: Compose, dependency: str) -> None:
    """Stops the container `dependency`, kills a broker, and then restarts everything."""
    engine = compose.engine
    kcat = ("kcat", "-b", "localhost:10002,localhost:10003", "-t", "orders")
    compose.garam("kafka1", "topic", "create", "orders", "--partitions", 3)
    engine.run(*kcat, "-P", text="before\n" * 100)
    engine.docker("stop", dependency)
    engine.docker("kill", "kafka1")
    engine.run(*kcat, "-P", text="during\n" * 100)
    compose("stop")
    compose("start")
    assert_one_cluster(compose)
    assert sorted(engine.run(*kcat, "-C", "-e", "-q").stdout.split()) == ["before"] * 100 + ["during"] * 100


@pytest.mark.parametrize("starts", [1, pytest.param(20, marks=pytest.mark.long)])
@pytest.mark.parametrize("layout", ["zookeeper", "controllers"])
def test_one_cluster_forms_and_survives(engine: Engine, tmp_path: pathlib.Path, layout: str, starts: int) -> None:
    for _ in range(starts):
        engine.clear()
        services = {**ZOOKEEPER_SERVICE, **bitnami_brokers(tmp_path)}
        compose = Compose(engine, tmp_path, services if layout == "zookeeper" else controllers_and_brokers())
        compose("up", "--detach")
        assert_one_cluster(compose)
    assert_survives_failures(compose, "zookeeper" if layout == "zookeeper" else "controller1")


def test_brokers_without_listeners_and_with_debeziums_variables(engine: Engine, tmp_path: pathlib.Path) -> None:
    services = {name: service(name, {"BROKER_ID": node, "ZOOKEEPER_CONNECT": "zookeeper:2181"})
                for node, name in enumerate(BROKERS, 1)}
    compose = Compose(engine, tmp_path, {**ZOOKEEPER_SERVICE, **services})
    compose("up", "--detach")
    assert_one_cluster(compose)
    compose.garam("kafka1", "topic", "create", "orders", "--partitions", 3)
    for partition in range(3):
        compose.garam("kafka1", "produce", "orders", "--partition", partition, text="pears\n")
    assert compose.garam("kafka2", "consume", "orders", "--end").split() == ["pears"] * 3
