"""Replays terminal sessions on a real engine: for the Compose files of deploy/, and for course labs in whose
Compose file only the image name is changed."""
import pathlib
import re
import shutil
import sys

import pytest
import yaml

from engine import Engine
from support.paths import CLIENTS, ROOT
from support.shell import Shell, commands_of

HERE = pathlib.Path(__file__).parent
PROGRAMS = CLIENTS / "labs"
ORIGINAL_IMAGE = "image: confluentinc/cp-kafka:7.5.1"


def play(engine: Engine, session: str, directory: pathlib.Path) -> None:
    environment = engine.environment()
    environment["PATH"] = f"{pathlib.Path(sys.executable).parent}:{environment['PATH']}"
    environment["PYTHONWARNINGS"] = "ignore"
    shell = Shell(engine.inside(), directory, environment)
    try:
        shell.play(commands_of(session))
    finally:
        shell.close()


@pytest.mark.parametrize("session", ["one-broker", "three-brokers"])
def test_the_compose_files(engine: Engine, session: str) -> None:
    play(engine, (HERE / "sessions" / f"{session}.txt").read_text(), ROOT)


@pytest.mark.parametrize("file", ["compose.yaml", "compose.single.yaml"])
def test_one_service_builds_the_image(file: str) -> None:
    """Engines with containerd's image store reject concurrent builds of the same image name."""
    services = yaml.safe_load((ROOT / "deploy" / file).read_text())["services"].values()
    assert [service["image"] for service in services if "build" in service] == ["garam"]


def test_other_images_have_versions() -> None:
    services = yaml.safe_load((ROOT / "deploy" / "compose.yaml").read_text())["services"].values()
    for image in {service["image"] for service in services} - {"garam"}:
        assert re.search(r":v?\d+\.\d+\.\d+$", image)


def test_the_profiles_define_the_tools(engine: Engine) -> None:
    """The tools' images are not available here, so only the Compose file is validated."""
    file = ROOT / "deploy" / "compose.yaml"
    services = engine.run("docker-compose", "--file", file, "--profile", "tools", "--profile", "monitoring",
                          "config", "--services").stdout
    assert {"kafka1", "kafka-ui", "redpanda-console", "akhq", "prometheus", "grafana"} <= set(services.split())


@pytest.mark.parametrize("lab", ["stream", "tutorial"])
def test_a_lab(engine: Engine, tmp_path: pathlib.Path, lab: str) -> None:
    # The directory name is the Compose project name, from which containers and volumes get theirs.
    directory = tmp_path / f"lab-{lab}"
    shutil.copytree(HERE / "labs" / lab, directory)
    shutil.copytree(PROGRAMS, directory, dirs_exist_ok=True)
    (compose,) = directory.glob("docker-compose.y*ml")
    text = compose.read_text()
    assert text.count(ORIGINAL_IMAGE) == 1
    compose.write_text(text.replace(ORIGINAL_IMAGE, "image: garam"))
    play(engine, (directory / "session.txt").read_text(), directory)
