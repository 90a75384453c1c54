#!/usr/bin/env python3
"""Fails if a Python file imports a test module or a conftest.py. Shared code belongs in a support module.

Prints the file and the line of each such import.
"""
import ast
import pathlib
import re
import sys
from collections.abc import Iterator

import check_pages

TEST_MODULE = re.compile(r"test_\w+|\w+_test|conftest")


def imported_names(path: pathlib.Path) -> Iterator[tuple[int, str]]:
    """Yields the line and the dotted name of each import, also inside functions. `from a import b` gives a.b."""
    for node in ast.walk(ast.parse(path.read_text(), path)):
        if isinstance(node, ast.Import):
            yield from ((node.lineno, alias.name) for alias in node.names)
        elif isinstance(node, ast.ImportFrom):
            prefix = f"{node.module}." if node.module else ""
            yield from ((node.lineno, prefix + alias.name) for alias in node.names)


def check_tree(root: pathlib.Path) -> list[str]:
    return [f"{path.relative_to(root)}:{line}: {name} belongs to a test module: move it to a support module"
            for path in check_pages.sources(root, {".py"}) for line, name in imported_names(path)
            if any(map(TEST_MODULE.fullmatch, name.split(".")))]


def main() -> int:
    errors = check_tree(pathlib.Path(__file__).resolve().parents[2])
    for error in errors:
        print(error)
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main())
