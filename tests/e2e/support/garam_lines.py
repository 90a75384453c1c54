"""Runs a command line of garam that is given as one string."""
import os
import subprocess

from support import cluster, garam_tools


def call(words: str, brokers: str) -> subprocess.CompletedProcess:
    """Runs `garam WORDS`."""
    return subprocess.run([garam_tools.program(), *words.split()], capture_output=True, text=True,
                          check=False, timeout=120 * cluster.PATIENCE,
                          env={**os.environ, "GARAM_BROKERS": brokers})


def run(words: str, brokers: str, code: int = 0) -> subprocess.CompletedProcess:
    """Runs `garam WORDS` and checks that the exit code is `code`."""
    ended = call(words, brokers)
    assert ended.returncode == code, f"garam {words}:\n{ended.stdout}{ended.stderr}"
    return ended
