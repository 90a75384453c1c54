#!/usr/bin/env python3
"""Lints the files that are newer than the first release.

released_files.txt lists the present paths of the sources and scripts of that release, which are exempt. The
others are checked by clang-tidy (C++), ruff (Python), mypy (Python outside tests), shellcheck and tsc (the
console's JavaScript). Nothing is done while no file is newer than the last success.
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
import time
from collections.abc import Iterator

import check_pages

SETTINGS = pathlib.Path(__file__).parent
# clang-tidy spends most of its time on headers, so sources are linted in batches. Larger batches need more memory.
BATCH_SIZE = 60
# A change to any of these can break the types of every page.
CONSOLE_TYPES = ("broker/console/check_types.py", "broker/console/openapi/", "broker/console/web/")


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
    return done.stdout + done.stderr if done.returncode else ""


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
        yield complaints(root, sys.executable, "broker/console/check_types.py")


def flags_of(build: pathlib.Path) -> list[str]:
    """The macro definitions and include directories of all targets."""
    entries = json.loads((build / "compile_commands.json").read_text())
    found = {flag for entry in entries for flag in re.findall(r"-D\S+|-I\S+|-isystem \S+", entry["command"])}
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
    found = complaints(root, "clang-tidy-16", "--quiet", f"--line-filter={lines}", str(batch_file), "--", "-std=c++20",
                       *flags_of(build))
    if "clang-diagnostic-error" not in found or len(sources) == 1:
        return found
    # Two sources define the same name in an unnamed namespace.
    half = len(sources) // 2
    return "".join(lint_sources(root, build, part, checked) for part in (sources[:half], sources[half:]))


def lint(root: pathlib.Path, build: pathlib.Path, names: list[str]) -> list[str]:
    """Returns the linters' findings for these files."""
    checked = [name for name in names if name.endswith((".h", ".cc"))]
    sources = [name for name in checked if name.endswith(".cc") or f"{name[:-2]}.cc" not in checked]
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        parts = [pool.submit(lint_sources, root, build, group, checked) for group in batches_of(sources)]
        return [finding for finding in (*lint_scripts(root, names), *(part.result() for part in parts)) if finding]


def main() -> int:
    parser = argparse.ArgumentParser(description="Lints the files that are newer than the first release.")
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("--only", nargs="*", metavar="FILE", help="lint only these files")
    options = parser.parse_args()
    build, root = options.build.resolve(), SETTINGS.resolve().parent.parent
    paths = [*check_pages.sources(root), *(root / "broker/console").rglob("*.js"),
             *(root / "broker/console").rglob("*.json")]
    passed = build / "lint" / "passed"
    begun = time.time()
    if passed.exists() and all(path.stat().st_mtime <= passed.stat().st_mtime for path in paths):
        return 0
    passed.parent.mkdir(exist_ok=True)
    released = set((SETTINGS / "released_files.txt").read_text().split())
    names = new_files([path.relative_to(root).as_posix() for path in paths], released)
    if options.only is not None:
        names = [name for name in names if name in options.only]
    found = stale_entries(root, released) + lint(root, build, names)
    print(*found, sep="\n", end="")
    if found:
        return 1
    if options.only is None:
        passed.touch()
        os.utime(passed, (begun, begun))
    return 0


if __name__ == "__main__":
    sys.exit(main())
