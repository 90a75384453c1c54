"""A compose project on the tests' engine."""
import json
import pathlib
import typing

from cluster import PATIENCE
from conftest import ROOT
from engine import Engine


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
        seconds = round(60 * PATIENCE)
        self.garam(container, "health", "--wait", seconds, seconds=seconds + 60)
