#!/usr/bin/env python3
"""Checks the includes of the C++ source against layers.py. Tests may include all but FORBIDDEN_HEADERS.

- Every source belongs to a module of LAYERS, and includes only what the module's row allows.
- An include names a file of the project by its path from the root.
- Only the users in LIBRARIES include a large library.
- Neither the rows of LAYERS nor the includes between any directories form a cycle.
- The drawings in docs/architecture.md show LAYERS. With --drawings, this script prints them.
"""
import collections
import graphlib
import pathlib
import posixpath
import re
import sys

import check_pages
from layers import FORBIDDEN_HEADERS, LAYERS, LIBRARIES

ARCHITECTURE = "docs/architecture.md"
INCLUDE = re.compile(r'^\s*#\s*include\s*(?:"([^"]+)"|<([^>]+)>)')


def module_of(path):
    """The module that has the file or directory, or None."""
    return max((module for module in LAYERS if f"{path}/".startswith(f"{module}/")), key=len, default=None)


def may_include(module, target):
    allowed = {module, "common", *LAYERS[module].split()}
    return module_of(target) in allowed or posixpath.dirname(target) in allowed - LAYERS.keys()


def includes(source):
    """Yields (line number, path, quoted)."""
    for number, line in enumerate(source.read_text(errors="replace").splitlines(), start=1):
        match = INCLUDE.match(line)
        if match:
            yield number, match.group(1) or match.group(2), match.group(1) is not None


def is_among(path, users):
    """A user is a directory, or the beginning of a file's name: `a/b` stands for a/b.h and a/b_c.cc too."""
    return any(path.startswith((user + "/", user + ".", user + "_")) for user in users)


def is_indirect(source, target, quoted):
    """Whether the include can reach a file by another name than its path from the root."""
    return not {"", ".", ".."}.isdisjoint(target.split("/")) or (quoted and (source.parent / target).is_file())


def check_file(root, source, errors, users, edges):
    path = source.relative_to(root).as_posix()
    home = module_of(path)
    if home is None:
        errors.append(f"{path}:1: the directory {posixpath.dirname(path)} is not in the LAYERS table of layers.py")
        return
    for number, target, quoted in includes(source):
        where = f"{path}:{number}"
        library = next((row for row in LIBRARIES if row[1].search(target)), None)
        if library and not is_among(path, library[2]):
            errors.append(f"{where}: {library[0]} may be included only in {', '.join(library[2])}: {target}")
        elif library:
            users[library[0]].setdefault(path, where)
        if is_indirect(source, target, quoted):
            errors.append(f"{where}: {target} must be named by its path from the root")
        elif module_of(target) is None:
            # The headers of libraries may be quoted too. Garam's are named from the root.
            if (quoted and "/" not in target) or (root / target).is_file():
                errors.append(f'{where}: "{target}" is not in a directory of the LAYERS table')
        elif not may_include(home, target):
            errors.append(f"{where}: {home} may not include {target}")
        elif posixpath.dirname(path) != posixpath.dirname(target):
            edges[posixpath.dirname(path)].setdefault(posixpath.dirname(target), where)


def find_cycle(graph):
    """A list of nodes in which each depends on the next, and the last equals the first. Empty if there is none."""
    try:
        graphlib.TopologicalSorter(graph).prepare()
    except graphlib.CycleError as error:
        return error.args[1][::-1]
    return []


def check_tree(root):
    """Returns the findings about the sources at root."""
    errors = []
    users = collections.defaultdict(dict)  # library -> file -> first include of it
    edges = collections.defaultdict(dict)  # directory -> included directory -> first include of it
    for source in check_pages.sources(root, (".h", ".cc")):
        path = source.relative_to(root)
        errors += [f"{path}:{number}: {target} may not be included: {FORBIDDEN_HEADERS[target]}"
                   for number, target, _ in includes(source) if target in FORBIDDEN_HEADERS]
        if path.parts[0] != "tests":
            check_file(root, source, errors, users, edges)
    for name, _, _, files_max in LIBRARIES:
        if files_max is not None and len(users[name]) > files_max:
            errors += [f"{where}: at most {files_max} file may include {name}" for where in users[name].values()]
    cycle = find_cycle(edges)
    return errors + [f"{edges[a][b]}: {a} includes {b}, which depends on {a}" for a, b in zip(cycle, cycle[1:])]


def dependencies(name_of):
    """LAYERS as a graph of `name_of(module)`, without the modules for which that is None."""
    graph = collections.defaultdict(set)
    for module, row in LAYERS.items():
        if name_of(module) and not module.endswith("/testing"):
            names = {name_of(module_of(entry)) for entry in ["common", *row.split()]}
            graph[name_of(module)] |= names - {name_of(module), None}
    return graph


def drawing(graph):
    """A Mermaid flowchart, without the arrows that a longer path implies."""
    below = {}
    for name in graphlib.TopologicalSorter(graph).static_order():
        below[name] = graph[name].union(*(below[other] for other in graph[name]))
    lines = []
    for name in sorted(graph, key=lambda name: (-len(below[name]), name)):
        direct = graph[name].difference(*(below[other] for other in graph[name]))
        lines += [f"  {name} --> {' & '.join(sorted(direct))}\n"] if direct else []
    return f"```mermaid\nflowchart TD\n{''.join(lines)}```\n"


def drawings():
    """The top-level directories, and the modules of the broker."""
    return [drawing(dependencies(lambda module: module.split("/")[0])),
            drawing(dependencies(lambda module: module if module.split("/")[0] == "broker" else None))]


def check_table(root):
    """Returns the findings about LAYERS and its drawings."""
    for graph in (dependencies(str), dependencies(lambda module: module.split("/")[0])):
        if cycle := find_cycle(graph):
            return [f"layers.py: LAYERS has a cycle: {' -> '.join(cycle)}"]
    page = (root / ARCHITECTURE).read_text()
    return [f"{ARCHITECTURE}: a drawing differs from LAYERS, and must be:\n{text}"
            for text in drawings() if text not in page]


def main():
    if sys.argv[1:] == ["--drawings"]:
        print(*drawings(), sep="\n", end="")
        return 0
    root = pathlib.Path(__file__).resolve().parents[2]
    errors = check_table(root) + check_tree(root)
    for error in errors:
        print(error)
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main())
