"""A compose project on the tests' engine."""
import json
import pathlib
import typing

from cluster import eventually
from conftest import ROOT
from engine import Engine


class Compose:
    """The `services`, alone or as additions to those of deploy/compose.yaml."""

    def __init__(self, engine: Engine, directory: pathlib.Path, services: dict[str, typing.Any],
                 on_garams: bool = False) -> None:
        self.engine = engine
        file = directory / "compose.json"
        file.write_text(json.dumps({"services": services}))
        self.files = [f"--file={each}" for each in [ROOT / "deploy" / "compose.yaml"] * on_garams + [file]]

    def __call__(self, *words: object, **more: typing.Any) -> str:
        return self.engine.run("docker-compose", "--project-name", "test", *self.files, *words, **more).stdout

    def garam(self, container: str, *words: object, **more: typing.Any) -> str:
        return self.engine.docker("exec", "--interactive", container, "garam", *words, **more)

    def await_healthy(self, container: str, brokers: int = 3) -> None:
        eventually(lambda: f"\nhealthy: {brokers} brokers" in "\n" + self.garam(container, "health", check=False),
                   60, f"{container} is in a healthy cluster of {brokers}", pause=0.2)
