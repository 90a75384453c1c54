#!/usr/bin/env python3
"""Fails if a header does not compile alone, or not when it is included twice.

usage: check_headers.py BUILD_DIR [ROOT] [--only FILE…]

Each chain of headers (header_chains.py) becomes a file that includes each header twice, compiled with
the flags that BUILD_DIR's compile_commands.json gives a source of the last header's folder (or of the
nearest one), as many at a time as there are cores. A chain is skipped while nothing it includes is
newer than its last success. The build's precompiled header is left out, because it would hide a missing include.
"""
import argparse
import concurrent.futures
import json
import os
import pathlib
import shlex
import subprocess
import sys

import check_pages
import header_chains

# Options with a value that a header's own command has otherwise, or not.
OUTPUT = ("-o", "-MF", "-MT")
PRECOMPILED = ("-include", "-Xclang")


def folders_of(source, build, root):
    """The directories of the tree whose sources a compiled file has.

    DIRECTORY/TARGET.unity.cc in the build directory includes a target's sources. Those outside
    DIRECTORY do not count: tests compile some of the product's sources again, with other flags."""
    if not source.is_relative_to(build):
        return {source.parent.relative_to(root).as_posix()} if source.is_relative_to(root) else set()
    if not source.name.endswith(".unity.cc"):
        return set()
    included = map(pathlib.Path, header_chains.INCLUDE.findall(source.read_text()))
    return {path.parent.as_posix() for path in included if path.is_relative_to(source.parent.relative_to(build))}


def flags_in(entry):
    """Compiler and flags of an entry of compile_commands.json, without source and output."""
    words = iter(entry.get("arguments") or shlex.split(entry["command"]))
    flags = []
    for word in words:
        if word in OUTPUT or word in PRECOMPILED:
            next(words)
        elif word not in ("-c", entry["file"]):
            flags.append(word)
    return flags


def flags_by_folder(build, root):
    """folder -> compiler and flags of one source there."""
    found = {}
    for entry in json.loads((build / "compile_commands.json").read_text()):
        flags = flags_in(entry)
        for folder in folders_of(pathlib.Path(entry["directory"], entry["file"]), build, root):
            # The longest list sees the most include directories.
            if len(flags) > len(found.get(folder, [])):
                found[folder] = flags
    return found


def flags_of(folder, flags):
    """The flags of the folder, of the nearest one around it, or of any with the most flags."""
    while folder not in flags and folder not in ("", "."):
        folder = os.path.dirname(folder)
    return flags.get(folder) or max(flags.values(), key=len)


def up_to_date(stamp, depfile, command):
    """True if the last success was of this command and nothing in its depfile is newer."""
    try:
        if stamp.read_text() != command:
            return False
        made = stamp.stat().st_mtime
        text = depfile.read_text().replace("\\\n", " ").split(":", 1)[1]
        return all(os.stat(path).st_mtime <= made for path in text.split())
    except (OSError, IndexError):
        return False


def check(chain, root, flags, work):
    """Returns "" or what the compiler said."""
    names = [header.relative_to(root).as_posix() for header in chain]
    base = work / names[-1].replace("/", "__")
    source, stamp, depfile = (base.with_name(base.name + end) for end in (".cc", ".ok", ".d"))
    words = [*flags, "-fsyntax-only", "-MD", "-MF", str(depfile), "-MT", "x", str(source)]
    command = shlex.join(words + names)
    if up_to_date(stamp, depfile, command):
        return ""
    text = "".join(f'#include "{name}"\n' * 2 for name in names)
    if not source.exists() or source.read_text() != text:
        source.write_text(text)
    stamp.unlink(missing_ok=True)
    run = subprocess.run(words, capture_output=True, text=True, check=False)
    if run.returncode != 0:
        return f"one of {', '.join(names)} does not compile alone\n{run.stderr}"
    stamp.write_text(command)
    return ""


def check_tree(build, root, only=None):
    """Returns (number of headers, complaints)."""
    flags = flags_by_folder(build, root)
    headers = list(check_pages.sources(root, (".h",)))
    work = build / "header_checks"
    work.mkdir(exist_ok=True)
    chains = header_chains.chains_of(root, headers)
    if only is not None:
        headers = [header for header in headers if header.relative_to(root).as_posix() in only]
        chains = [chain for chain in chains if set(chain) & set(headers)]
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        results = pool.map(
            lambda chain: check(
                chain, root, flags_of(chain[-1].parent.relative_to(root).as_posix(), flags), work
            ),
            chains,
        )
        return len(headers), [result for result in results if result]


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--only", nargs="*", metavar="FILE", help="check only these headers")
    parser.add_argument("build", type=pathlib.Path)
    default = pathlib.Path(__file__).parent.parent.parent
    parser.add_argument("root", type=pathlib.Path, nargs="?", default=default)
    options = parser.parse_args()
    count, errors = check_tree(options.build.resolve(), options.root.resolve(), options.only)
    for error in errors:
        print(error)
    print(f"{count} headers, {len(errors)} that do not compile alone")
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main())
