"""The failover experiment on a machine that has only Docker, as docs/failover.md describes it."""
import json
import pathlib

from compose import Compose
from engine import Engine

INTACT = "0 lost, 0 duplicated, 0 out of order"


def test_with_its_own_brokers(engine: Engine, tmp_path: pathlib.Path) -> None:
    printed = engine.docker("run", "--name", "experiment", "--env", "KAFKA_NODE_ID=7", "garam",
                            "garam", "experiment", "failover", "--rounds", 1, "--html", "/tmp/failover.html")
    assert INTACT in printed
    engine.docker("cp", "experiment:/tmp/failover.html", tmp_path)
    assert "garam-experiment-" in (tmp_path / "failover.html").read_text()


def test_against_the_compose_cluster(engine: Engine, tmp_path: pathlib.Path) -> None:
    volumes = [f"{engine.run_directory}/socket:/var/run/docker.sock", f"{tmp_path}:/report"]
    compose = Compose(engine, tmp_path, {"experiment": {"volumes": volumes}}, extend_deploy_file=True)
    for signal in ("KILL", "STOP"):
        assert INTACT in compose("run", "--rm", "-T", "experiment", "--rounds", 2, "--signal", signal,
                                 "--json", f"{signal}.json")
        assert len(json.loads((tmp_path / f"{signal}.json").read_text())["rounds"]) == 2
        assert f"SIG{signal}" in (tmp_path / "failover.html").read_text()
    compose.await_healthy("kafka1")
