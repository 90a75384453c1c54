"""Runs garam's commands through the same interface as kafka_tools has for Apache Kafka's."""
import functools
import os
import re
import subprocess

from support import kafka_tools
from support.paths import ROOT


def program() -> str:
    """The path of garam: the environment variable GARAM, or else the release build."""
    path = os.environ.get("GARAM") or str(ROOT / "build" / "release" / "cli" / "garam")
    assert os.access(path, os.X_OK), f"{path} does not exist: run ninja -C build/release garam"
    return path


def run_words(command: str, words: list[str], text: str = "",
              seconds: float = 60) -> kafka_tools.Ended:
    ended = subprocess.run([program(), command, *words], input=text, capture_output=True, text=True,
                           check=False, timeout=seconds)
    return kafka_tools.Ended(ended.returncode, ended.stdout, ended.stderr)


@functools.cache
def names() -> frozenset[str]:
    """The Kafka commands that garam has."""
    listed = subprocess.run([program(), "help"], capture_output=True, text=True, check=True)
    return frozenset(re.findall(r"^  (kafka-\S+)", listed.stdout, re.MULTILINE))


def call(command: str, bootstrap: str, *arguments: object, text: str = "",
         seconds: float = 60) -> kafka_tools.Ended:
    """Runs garam's command, or Apache Kafka's if garam has none of that name."""
    if command not in names():
        return kafka_tools.call(command, bootstrap, *arguments, text=text, seconds=seconds)
    return run_words(command, kafka_tools.with_address(command, bootstrap, arguments), text, seconds)
