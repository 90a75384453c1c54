#!/usr/bin/env python3
"""Writes the C++ source that defines EmbeddedFiles (embedded_files.h): the page's files and the OpenAPI description.

    embed.py OUTPUT     writes the source
    embed.py            prints the OpenAPI description
"""
import graphlib
import gzip
import hashlib
import json
import pathlib
import posixpath
import re
import sys
from typing import Any

HERE = pathlib.Path(__file__).resolve().parent
CONTENT_TYPES = {
    ".css": "text/css; charset=utf-8",
    ".html": "text/html; charset=utf-8",
    ".js": "text/javascript; charset=utf-8",
    ".json": "application/json",
    ".svg": "image/svg+xml",
}
COMPRESSED_BYTES_MAX = 300_000
ENTRY_MODULE = "app.js"
IMPORT = re.compile(r'^import (\{[^}]*\}) from "(\.[^"]*)";$', re.MULTILINE)
EXPORT = re.compile(r"^export ((?:async function|function|class|const) (\w+))", re.MULTILINE)


def description() -> dict[str, Any]:
    """Merges the files of openapi/, and gives every operation the error response."""
    merged: dict[str, Any] = json.loads((HERE / "openapi/common.json").read_text("utf-8"))
    for path in sorted((HERE / "openapi").glob("*.json")):
        if path.name == "common.json":
            continue
        part = json.loads(path.read_text("utf-8"))
        for whole, added in ((merged["paths"], part["paths"]),
                             (merged["components"]["schemas"], part["components"]["schemas"])):
            if repeated := whole.keys() & added.keys():
                sys.exit(f"{path}: another file already defines {', '.join(sorted(repeated))}")
            whole.update(added)
    for operations in merged["paths"].values():
        for operation in operations.values():
            operation["responses"]["default"] = {"$ref": "#/components/responses/Error"}
    return merged


def scoped(name: str, text: str) -> tuple[str, list[str]]:
    """Converts a module into a block that stores its exports in `$modules`. Also returns its imports."""
    imported: list[str] = []

    def convert_import(found: re.Match[str]) -> str:
        imported.append(posixpath.normpath(posixpath.join(posixpath.dirname(name), found[2])))
        return f'const {found[1].replace(" as ", ": ")} = $modules["{imported[-1]}"];'

    exports = ", ".join(found[2] for found in EXPORT.finditer(text))
    body = EXPORT.sub(r"\1", IMPORT.sub(convert_import, text))
    if unsupported := re.search(r"^(import|export)\b.*", body, re.MULTILINE):
        sys.exit(f"{name}: only named imports, and exported functions, classes and constants work: {unsupported[0]}")
    return f'{{\n{body}$modules["{name}"] = {{ {exports} }};\n}}\n', imported


def joined(modules: dict[str, bytes]) -> bytes:
    """One script, in which each module follows those that it imports. Imports must not form a cycle."""
    parts = {name: scoped(name, text.decode()) for name, text in modules.items()}
    order = graphlib.TopologicalSorter({name: imported for name, (_, imported) in parts.items()}).static_order()
    return ("const $modules = {};\n" + "".join(parts[name][0] for name in order)).encode()


def files() -> dict[str, bytes]:
    web = HERE / "web"
    found = {path.relative_to(web).as_posix(): path.read_bytes()
             for path in sorted(web.rglob("*")) if path.suffix in CONTENT_TYPES and path.suffix != ".json"}
    modules = {name: found.pop(name) for name in list(found) if name.endswith(".js")}
    return {**found, ENTRY_MODULE: joined(modules), "api/v1/openapi.json": json.dumps(description(), indent=1).encode()}


def source() -> str:
    rows = []
    total = 0
    for name, content in files().items():
        compressed = gzip.compress(content, mtime=0)
        total += len(compressed)
        literal = "".join(f"\\{byte:o}" for byte in compressed)
        rows.append(f'    {{"{name}", "{CONTENT_TYPES[pathlib.Path(name).suffix]}", '
                    f'"{hashlib.sha256(content).hexdigest()[:16]}", {{"{literal}", {len(compressed)}}}}},\n')
    if total > COMPRESSED_BYTES_MAX:
        sys.exit(f"the console's files have {total} bytes compressed; the limit is {COMPRESSED_BYTES_MAX}")
    return ('#include "console/embedded_files.h"\n\nnamespace garam::console {\n\n'
            f"constexpr File kEmbeddedFiles[] = {{\n{''.join(rows)}}};\n\n"
            "std::span<const File> EmbeddedFiles() { return kEmbeddedFiles; }\n\n}  // namespace garam::console\n")


if __name__ == "__main__":
    if len(sys.argv) > 1:
        pathlib.Path(sys.argv[1]).write_text(source())
    else:
        print(json.dumps(description(), indent=1))
