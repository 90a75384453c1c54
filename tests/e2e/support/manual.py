"""Runs the commands that the manual's pages show, and compares their output with the page's."""
import contextlib
import os
import pathlib
import re
import shutil
import typing

from support import garam_tools
from support.namespaces import private_network
from support.paths import ROOT
from support.shell import Shell, commands_of


def tour(name: str) -> str:
    """Converts the README's commands and their expected output (the #> lines) into a session for a Shell."""
    typed: list[str] = []
    for block in re.findall(r"^```sh\n(.*?)^```", (ROOT / name).read_text(), re.MULTILINE | re.DOTALL):
        if "#>" in block:
            typed += [line.removeprefix("#> ") if line.startswith("#> ") else f"$ {line}"
                      for line in block.splitlines() if line]
    return "\n".join(typed)


@contextlib.contextmanager
def source_shell(tmp_path: pathlib.Path) -> typing.Iterator[Shell]:
    """A shell with its own network, in a directory in which ./dev cluster works."""
    shutil.copy(ROOT / "dev", tmp_path)
    shutil.copytree(ROOT / "deploy", tmp_path / "deploy")
    for name in "tools", "proto":
        (tmp_path / name).symlink_to(ROOT / name)
    (tmp_path / "build").symlink_to(pathlib.Path(garam_tools.program()).parents[2])
    shell = Shell(private_network(), tmp_path, dict(os.environ))
    try:
        yield shell
    finally:
        shell.play(commands_of("$ ./dev cluster --stop\n…"))
        shell.close()


def play_page(name: str, tmp_path: pathlib.Path) -> None:
    with source_shell(tmp_path) as shell:
        shell.play(commands_of(tour(name)))
