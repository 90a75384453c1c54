"""Finds or creates a Python environment with the Kafka client libraries."""

import pathlib
import subprocess
import sys

from harness.driver import paths

#: ./dev test creates TEST_VENV. Without it, OWN_VENV gets the same client version.
TEST_VENV = paths.ROOT / "build" / "venv"
OWN_VENV = paths.RESULTS / "venv"
REQUIREMENTS = paths.ROOT / "tests" / "e2e" / "requirements.txt"


def is_usable(venv: pathlib.Path) -> bool:
    """False if an older Python has left the environment, or if its installation has failed."""
    packages = venv / "lib" / f"python{sys.version_info.major}.{sys.version_info.minor}" / "site-packages"
    return (venv / "bin" / "python3").exists() and (packages / "confluent_kafka").exists()


def python() -> str:
    for venv in (TEST_VENV, OWN_VENV):
        if is_usable(venv):
            return str(venv / "bin" / "python3")
    requirement = next(line for line in REQUIREMENTS.read_text().splitlines()
                  if line.startswith("confluent-kafka"))
    print(f"installing {requirement} from PyPI", file=sys.stderr, flush=True)
    subprocess.run([sys.executable, "-m", "venv", "--clear", OWN_VENV], check=True)
    interpreter = OWN_VENV / "bin" / "python3"
    subprocess.run([interpreter, "-m", "pip", "install", "-q", requirement], check=True)
    return str(interpreter)
