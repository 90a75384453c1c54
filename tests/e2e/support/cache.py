"""Downloads and builds that all clones share. An entry is named after the contents that it is made from."""
import hashlib
import os
import pathlib
import shutil
from collections.abc import Callable

from support.exclusive import exclusive

ROOT = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "garam"


def entry(name: str, *inputs: pathlib.Path) -> pathlib.Path:
    """Returns the directory for what is made from the files `inputs`. It may not exist yet."""
    digest = hashlib.sha256()
    for path in inputs:
        digest.update(path.name.encode() + hashlib.sha256(path.read_bytes()).digest())
    return ROOT / f"{name}-{digest.hexdigest()[:16]}"


def filled(directory: pathlib.Path, make: Callable[[pathlib.Path], object]) -> pathlib.Path:
    """Calls make(directory) on an empty directory, unless an earlier call has completed. Returns the directory."""
    marker = directory / "complete"
    with exclusive(directory):
        if not marker.exists():
            shutil.rmtree(directory, ignore_errors=True)
            directory.mkdir()
            make(directory)
            marker.touch()
    return directory
