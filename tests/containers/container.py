"""Starts a container of the image `garam`, and runs commands in it."""
import json
import typing

from engine import Engine
from support.cluster import eventually

READY_SECONDS = 30


def start(engine: Engine, *options: object, command: typing.Sequence[str] = ()) -> None:
    """Starts a container named kafka and waits until it is healthy."""
    engine.docker("run", "--detach", "--name", "kafka", *options, "garam", *command)
    wait_healthy(engine, "kafka")


def wait_healthy(engine: Engine, container: str) -> None:
    def healthy() -> bool:
        state = json.loads(engine.docker("inspect", "--format", "{{json .State}}", container))
        assert state["Running"], engine.run("docker", "logs", container).stderr
        return state["Health"]["Status"] == "healthy"

    eventually(healthy, READY_SECONDS, f"{container} is healthy", pause=0.1)


def inside(engine: Engine, script: str) -> str:
    return engine.docker("exec", "kafka", "bash", "-c", script)


def topics(engine: Engine, server: str = "localhost:9092") -> list[str]:
    return inside(engine, f"kafka-topics --bootstrap-server {server} --list").split()
