"""Groups headers so that one run of the compiler shows that each of them compiles alone.

In a chain, each header includes all that come before it. So a file that includes the chain in order
gives no header a declaration that it would lack alone.
"""
import functools
import pathlib
import re

INCLUDE = re.compile(r'^#include "([^"]+)"', re.MULTILINE)


def chains_of(root: pathlib.Path, headers: list[pathlib.Path]) -> list[list[pathlib.Path]]:
    """Each header is in one chain. A chain stays in one top-level directory, whose flags it needs."""
    left = set(headers)
    direct = {header: left & {root / name for name in INCLUDE.findall(header.read_text())} for header in headers}

    @functools.cache
    def included_by(header: pathlib.Path) -> frozenset[pathlib.Path]:
        return frozenset(direct[header]).union(*map(included_by, direct[header]))

    def size(header: pathlib.Path) -> tuple[int, pathlib.Path]:
        return len(included_by(header)), header

    chains = []
    while left:
        chain = [max(left, key=size)]
        directory = root / chain[0].relative_to(root).parts[0]
        while inner := [header for header in included_by(chain[0]) & left if header.is_relative_to(directory)]:
            chain.insert(0, max(inner, key=size))
        left -= set(chain)
        chains.append(chain)
    return chains
