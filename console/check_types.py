#!/usr/bin/env python3
"""Checks the types of the console's JavaScript against the OpenAPI description.

Writes the API's types to build/console/api.d.ts, where editors find them too, and runs tsc.
"""
import json
import os
import pathlib
import subprocess
import sys
from typing import Any

import embed

ROOT = embed.HERE.parent
DECLARATIONS = ROOT / "build/console/api.d.ts"
SCALARS = {"string": "string", "integer": "number", "number": "number", "boolean": "boolean", "null": "null"}

type Schema = dict[str, Any]


def object_type(schema: Schema) -> str:
    members = [f"{json.dumps(name)}{'' if name in schema.get('required', []) else '?'}: {type_of(member)}"
               for name, member in schema.get("properties", {}).items()]
    if isinstance(others := schema.get("additionalProperties"), dict):
        members.append(f"[name: string]: {type_of(others)}")
    return f"{{{'; '.join(members)}}}"


def type_of(schema: Schema) -> str:
    """The TypeScript type for a JSON Schema."""
    if "$ref" in schema:
        return f"Api.{schema['$ref'].rpartition('/')[2]}"
    if "const" in schema or "enum" in schema:
        return f"({' | '.join(json.dumps(value) for value in schema.get('enum', [schema.get('const')]))})"
    for keyword, operator in ("oneOf", " | "), ("anyOf", " | "), ("allOf", " & "):
        if keyword in schema:
            combined = f"({operator.join(map(type_of, schema[keyword]))})"
            return f"({combined} & {object_type(schema)})" if "properties" in schema else combined
    kind = schema.get("type")
    if isinstance(kind, list):
        return f"({' | '.join(type_of({**schema, 'type': each}) for each in kind)})"
    if kind == "array":
        return f"{type_of(schema.get('items', {}))}[]"
    return object_type(schema) if kind == "object" else SCALARS.get(str(kind), "unknown")


def json_type(holder: Schema) -> str:
    return type_of(holder["content"]["application/json"]["schema"])


def input_type(operation: Schema) -> str:
    """The parameters and the members of the body as one object, which is how lib/api.js takes them."""
    members = []
    for parameter in operation.get("parameters", []):
        kind = type_of(parameter["schema"])
        if parameter["in"] == "query" and kind in ("string", "string[]"):
            kind = kind.replace("string", "(string | Ref)")
        members.append(f"{json.dumps(parameter['name'])}{'' if parameter.get('required') else '?'}: {kind}")
    parts = [f"{{{'; '.join(members)}}}"] if members else []
    if "requestBody" in operation:
        parts.append(json_type(operation["requestBody"]))
    return " & ".join(parts) or "Record<string, never>"


def declarations(description: Schema) -> str:
    lines = ['type Ref = import("../../console/web/lib/query.js").Ref;']
    lines += [f"type {name} = {type_of(schema)};" for name, schema in description["components"]["schemas"].items()]
    for method in "get", "post", "patch", "delete":
        lines.append(f"interface {method.title()} {{")
        lines += [f'  "{path}": {{input: {input_type(item[method])}; '
                  f"output: {json_type(item[method]['responses']['200'])}}};"
                  for path, item in description["paths"].items() if method in item]
        lines.append("}")
    # A schema may be named Record, so the namespace refers to TypeScript's type by its global name.
    body = "".join(f"  {line}\n" for line in lines).replace("Record<", "globalThis.Record<")
    return f"declare namespace Api {{\n{body}}}\n"


def main() -> int:
    DECLARATIONS.parent.mkdir(parents=True, exist_ok=True)
    partial = DECLARATIONS.with_suffix(f".{os.getpid()}")
    partial.write_text(declarations(embed.description()), "utf-8")
    partial.replace(DECLARATIONS)
    return subprocess.run(["tsc", "--project", pathlib.Path("console/web")], cwd=ROOT, check=False).returncode


if __name__ == "__main__":
    sys.exit(main())
