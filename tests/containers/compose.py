"""A compose project on the tests' engine."""
import json
import pathlib
import typing

from engine import Engine
from support.cluster import eventually
from support.paths import ROOT

BROKERS = ("kafka1", "kafka2", "kafka3")
# Compose files of courses start this image next to the brokers. Here it contains Debian's ZooKeeper.
ZOOKEEPER = "confluentinc/cp-zookeeper:7.5.1"


class Compose:
    """Runs `services`, alone or in addition to those of deploy/compose.yaml."""

    def __init__(self, engine: Engine, directory: pathlib.Path, services: dict[str, typing.Any],
                 extend_deploy_file: bool = False) -> None:
        self.engine = engine
        file = directory / "compose.json"
        file.write_text(json.dumps({"services": services}))
        self.files = [f"--file={each}" for each in [ROOT / "deploy" / "compose.yaml"] * extend_deploy_file + [file]]

    def __call__(self, *words: object, **more: typing.Any) -> str:
        return self.engine.run("docker-compose", "--project-name", "test", *self.files, *words, **more).stdout

    def garam(self, container: str, *words: object, **more: typing.Any) -> str:
        return self.engine.docker("exec", "--interactive", container, "garam", *words, **more)

    def await_healthy(self, container: str) -> None:
        """A cluster is also healthy before its last broker has joined, so this counts the brokers."""
        eventually(lambda: "\nhealthy: 3 brokers" in "\n" + self.garam(container, "health", check=False),
                   60, f"{container} is in a healthy cluster of three brokers", pause=0.2)
