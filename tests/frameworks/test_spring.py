"""Runs the Spring projects, whose tests are written in Java."""
import pytest

import maven
from cluster import Cluster


@pytest.fixture(scope="module")
def broker_settings() -> dict[str, str]:
    """Without an initial delay, groups start sooner and rebalance more often."""
    return {"group.initial.rebalance.delay.ms": "0"}


@pytest.mark.parametrize("project", ["spring", "cloud-stream"])
def test_spring(project: str, three: Cluster) -> None:
    maven.mvn(project, "test", settings={"SPRING_KAFKA_BOOTSTRAP_SERVERS": three.bootstrap()})
