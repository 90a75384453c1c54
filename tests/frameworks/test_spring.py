"""Runs the Spring projects. Their tests are written in Java, except the one that kills a share listener."""
import json

import pytest

import maven
from support import secure, share_wire, share_workers
from support.cluster import Cluster, eventually
from support.console.letters_support import stored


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


def test_a_share_listener_survives_kills_and_its_exception_leaves_a_dead_letter(make_cluster) -> None:
    cluster = make_cluster(3, share_workers.SETTINGS).start()
    cluster.create_topic("dlq.jobs", 1, configs={"errors.deadletterqueue.group.enable": "true"})
    share_wire.set_group_configs(cluster, "workers", {
        "errors.deadletterqueue.topic.name": "dlq.jobs", "errors.deadletterqueue.copy.record.enable": "true"})
    scenario = share_workers.KillScenario(cluster, "workers", "jobs")
    scenario.run([*maven.java("spring"), "ShareListenerApp", f"--spring.kafka.bootstrap-servers={cluster.bootstrap()}",
                  "--logging.level.root=error", "--spring.main.banner-mode=off"], after_kills=["bad"])

    ((partition, offset),) = {each.position for worker in scenario.workers for each in worker.deliveries
                              if each.value == "bad"}
    (letter,) = eventually(lambda: stored(cluster, "dlq.jobs"), what="the dead letter")
    assert letter.value() == b"bad"
    assert {name.removeprefix("__dlq.errors."): value.decode() for name, value in letter.headers()} == {
        "topic": "jobs", "partition": str(partition), "offset": str(offset), "group": "workers",
        "delivery.count": "1", "message": "Offset rejected by client."}
