"""Runs the Spring projects, whose tests are written in Java."""
import json

import pytest

import maven
import secure
from cluster import Cluster


@pytest.fixture(scope="module")
def broker_settings() -> dict[str, str]:
    """Without an initial delay, groups start sooner and rebalance more often."""
    return {"group.initial.rebalance.delay.ms": "0"}


@pytest.mark.parametrize("project", ["spring", "cloud-stream"])
def test_spring(project: str, three: Cluster) -> None:
    maven.mvn(project, "test", settings={"SPRING_KAFKA_BOOTSTRAP_SERVERS": three.bootstrap()})


@pytest.mark.parametrize("mechanism", [*secure.MODULES, "certificate"])
def test_spring_logs_in(make_cluster, broker_settings, mechanism):
    protocol = "SSL" if mechanism == "certificate" else "SASL_SSL"
    security = secure.configure(make_cluster(3, broker_settings), protocol, mechanisms=tuple(secure.MODULES))
    security.cluster.start()
    if mechanism in secure.SCRAM_MECHANISMS:
        security.add_scram_user(secure.ADMIN, mechanism)
    properties = {"spring.kafka.bootstrap-servers": security.cluster.bootstrap(), **{
        f"spring.kafka.properties.{key}": value
        for key, value in security.java_settings(secure.ADMIN, mechanism).items()}}
    maven.mvn("spring", "test", "-Dtest=ListenerTest", settings={"SPRING_APPLICATION_JSON": json.dumps(properties)})
