#!/usr/bin/env python3
"""Writes the C++ source that defines EmbeddedFiles (files.h): the page's files and the OpenAPI description.

    embed.py OUTPUT     writes the source
    embed.py            prints the OpenAPI description
"""
import gzip
import hashlib
import json
import pathlib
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


def files() -> dict[str, bytes]:
    web = HERE / "web"
    found = {path.relative_to(web).as_posix(): path.read_bytes()
             for path in sorted(web.rglob("*")) if path.suffix in CONTENT_TYPES and path.suffix != ".json"}
    return {**found, "api/v1/openapi.json": json.dumps(description(), indent=1).encode()}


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
    return ('#include "broker/console/files.h"\n\nnamespace garam::console {\n\n'
            f"constexpr File kEmbeddedFiles[] = {{\n{''.join(rows)}}};\n\n"
            "std::span<const File> EmbeddedFiles() { return kEmbeddedFiles; }\n\n}  // namespace garam::console\n")


if __name__ == "__main__":
    if len(sys.argv) > 1:
        pathlib.Path(sys.argv[1]).write_text(source())
    else:
        print(json.dumps(description(), indent=1))
