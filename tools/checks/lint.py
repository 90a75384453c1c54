#!/usr/bin/env python3
"""Lints the files that are newer than the first release.

released_files.txt lists the present paths of the sources and scripts of that release, which are exempt. The
others are checked by clang-tidy (C++), ruff (Python), mypy (Python outside tests), shellcheck and tsc (the
console's JavaScript). clang-tidy skips a source that has passed with the same contents (lint_cache.py).
"""
import argparse
import concurrent.futures
import itertools
import json
import os
import pathlib
import re
import subprocess
import sys
from collections.abc import Iterator

import check_pages
import lint_cache

SETTINGS = pathlib.Path(__file__).parent
# clang-tidy spends most of its time on headers, so sources are linted in batches. Larger batches need more memory.
BATCH_SIZE = 60
# A change to any of these can break the types of every page.
CONSOLE_TYPES = ("console/check_types.py", "console/openapi/", "console/web/")


def new_files(names: list[str], released: set[str]) -> list[str]:
    return [name for name in names if name not in released]


def stale_entries(root: pathlib.Path, released: set[str]) -> list[str]:
    """An entry without a file would exempt a new file that takes the path."""
    return [f"released_files.txt: {name} does not exist: write its new path, or remove the line\n"
            for name in sorted(released) if not (root / name).exists()]


def suffix_of(path: pathlib.Path) -> str:
    """The file's suffix. For a script without one, the suffix that matches its shebang line."""
    if path.suffix:
        return path.suffix
    if re.match(rb"#!.*\bpython", path.read_bytes()):
        return ".py"
    return ".sh" if re.match(rb"#!.*\b(ba)?sh\b", path.read_bytes()) else ""


def complaints(root: pathlib.Path, *command: str) -> str:
    done = subprocess.run(command, cwd=root, capture_output=True, text=True, check=False)
    if done.returncode == 0:
        return ""
    return done.stdout + done.stderr or f"{command[0]} exited with {done.returncode}\n"


def lint_scripts(root: pathlib.Path, names: list[str]) -> Iterator[str]:
    python = [name for name in names if suffix_of(root / name) == ".py"]
    typed = [name for name in python if not name.startswith("tests/")]
    shell = [name for name in names if suffix_of(root / name) == ".sh"]
    if python:
        yield complaints(root, sys.executable, "-m", "ruff", "check", "--quiet", "--no-cache",
                         f"--config={SETTINGS / 'ruff.toml'}", *python)
    if typed:
        yield complaints(root, sys.executable, "-m", "mypy", f"--config-file={SETTINGS / 'mypy.ini'}", *typed)
    if shell:
        yield complaints(root, "shellcheck", "--external-sources", *shell)
    if any(name.startswith(CONSOLE_TYPES) for name in names):
        yield complaints(root, sys.executable, "console/check_types.py")


def flags_of(build: pathlib.Path) -> list[str]:
    """The macro definitions, include directories and standard library of all targets."""
    entries = json.loads((build / "compile_commands.json").read_text())
    pattern = r"-D\S+|-I\S+|-isystem \S+|--gcc-install-dir=\S+"
    found = {flag for entry in entries for flag in re.findall(pattern, entry["command"])}
    return sorted(flag.replace("-isystem ", "-isystem").replace("\\", "") for flag in found - {"-DGARAM_MUTATIONS"})


def batches_of(sources: list[str]) -> list[list[str]]:
    """Keeps each directory in one batch, because names in unnamed namespaces seldom clash within a directory."""
    groups: list[list[str]] = []
    for _, paths_in_directory in itertools.groupby(sources, os.path.dirname):
        names = list(paths_in_directory)
        if not groups or len(groups[-1]) + len(names) > BATCH_SIZE:
            groups.append([])
        groups[-1] += names
    return groups


def lint_sources(root: pathlib.Path, build: pathlib.Path, sources: list[str], checked: list[str]) -> str:
    batch_file = build / "lint" / f"{sources[0].replace('/', '__')}.cc"
    batch_file.write_text("".join(f'#include "{root / source}"\n' for source in sources))
    lines = json.dumps([{"name": name} for name in checked])
    found = complaints(root, "clang-tidy-22", "--quiet", f"--line-filter={lines}", str(batch_file), "--", "-std=c++23",
                       *flags_of(build))
    if "clang-diagnostic-error" not in found or len(sources) == 1:
        return found
    # Two sources define the same name in an unnamed namespace.
    half = len(sources) // 2
    return "".join(lint_sources(root, build, part, checked) for part in (sources[:half], sources[half:]))


def open_cache(root: pathlib.Path, build: pathlib.Path) -> lint_cache.LintCache:
    version = subprocess.run(["clang-tidy-22", "--version"], capture_output=True, text=True, check=True).stdout
    files = (root / ".clang-tidy", SETTINGS / "released_files.txt", pathlib.Path(__file__))
    flags = [flag.replace(str(root), "") for flag in flags_of(build)]
    settings = "\n".join([version, *flags, *(file.read_text() for file in files)])
    return lint_cache.LintCache(lint_cache.DIRECTORY, [root, build / "generated", pathlib.Path("/usr/include")],
                                settings)


def lint(root: pathlib.Path, build: pathlib.Path, names: list[str], selected: list[str]) -> list[str]:
    """Returns the linters' findings for the `selected` files. `names` lists all files that are not exempt."""
    checked = [name for name in names if name.endswith((".h", ".cc"))]
    # A header is linted with its source, if it has one.
    sources = [name for name in checked if name.endswith(".cc") or f"{name[:-2]}.cc" not in checked]
    stems = {os.path.splitext(name)[0] for name in selected}
    cache = open_cache(root, build)
    sources = [name for name in sources if os.path.splitext(name)[0] in stems and not cache.has_passed(name)]

    def lint_batch(batch: list[str]) -> str:
        found = lint_sources(root, build, batch, checked)
        if not found:
            for source in batch:
                cache.record_pass(source)
        return found

    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        parts = pool.map(lint_batch, batches_of(sources))
        return [finding for finding in (*lint_scripts(root, selected), *parts) if finding]


def main() -> int:
    parser = argparse.ArgumentParser(description="Lints the files that are newer than the first release.")
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("--only", nargs="*", metavar="FILE", help="lint only these files")
    options = parser.parse_args()
    build, root = options.build.resolve(), SETTINGS.resolve().parent.parent
    paths = [*check_pages.sources(root), *(root / "console").rglob("*.js"),
             *(root / "console").rglob("*.json")]
    (build / "lint").mkdir(exist_ok=True)
    released = set((SETTINGS / "released_files.txt").read_text().split())
    names = new_files([path.relative_to(root).as_posix() for path in paths], released)
    selected = [name for name in names if options.only is None or name in options.only]
    found = stale_entries(root, released) + lint(root, build, names, selected)
    print(*found, sep="\n", end="")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
