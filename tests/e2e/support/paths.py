"""The directories of the repository that tests read."""
import os
import pathlib

ROOT = pathlib.Path(__file__).resolve().parents[3]
E2E = ROOT / "tests" / "e2e"
CLIENTS = E2E / "clients"


def python_environment(*directories: pathlib.Path) -> dict[str, str]:
    """The environment of a Python process that imports the support code, and modules from `directories`."""
    return {**os.environ, "PYTHONPATH": os.pathsep.join(map(str, [E2E, ROOT, *directories]))}
