"""Builds the images for the node with the Dockerfile, in a private engine and without a registry."""
import hashlib
import pathlib
import shutil

import debian
from engine import Engine

# The first process of every pod.
PAUSE_IMAGE = f'FROM {debian.BASE}\nCMD ["sleep", "infinity"]\n'


def digest(tree: pathlib.Path, package: pathlib.Path) -> str:
    files = [package, tree / "deploy" / "Dockerfile", *sorted((tree / "deploy" / "container").rglob("*"))]
    return hashlib.sha256(b"".join(path.read_bytes() for path in files if path.is_file())).hexdigest()[:16]


def archive(directory: pathlib.Path, tag: str, tree: pathlib.Path, package: pathlib.Path) -> pathlib.Path:
    """Returns a file with pause:local and the image of a source tree's package. It is rebuilt when they change."""
    directory = directory / tag.replace(":", "-")
    path = directory / f"{digest(tree, package)}.tar"
    if path.exists():
        return path
    shutil.rmtree(directory, ignore_errors=True)
    context = directory / "context"
    shutil.copytree(tree / "deploy" / "container", context / "deploy" / "container")
    shutil.copy(tree / "deploy" / "Dockerfile", context)
    (context / "build" / "package").mkdir(parents=True)
    shutil.copy(package, context / "build" / "package")
    base = debian.root_archive(package)
    engine = Engine(directory / "engine")
    try:
        engine.start()
        engine.docker("import", base, debian.BASE)
        engine.docker("build", "--network", "none", "--tag", "pause:local", "-", text=PAUSE_IMAGE)
        engine.docker("build", "--network", "none", "--build-arg", "PACKAGE=made", "--tag", tag, context, seconds=900)
        engine.docker("save", "--output", path, "pause:local", tag)
    finally:
        engine.close()
    return path
