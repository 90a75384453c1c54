"""Turns the web console on, and calls its API. Requests and responses are checked against the OpenAPI description."""
import base64
import contextlib
import functools
import http.client
import json
import os
import pathlib
import re
import subprocess
import sys
import urllib.parse

import jsonschema

from support import garam_tools, secure
from support.cluster import PATIENCE, eventually
from support.paths import ROOT
from tools.cluster.ports import HOST, free_ports

SOURCE = ROOT / "console"


def enable(cluster, mode="read-write"):
    """Gives each broker of a cluster that has not started a console. Returns the cluster."""
    for broker, port in zip(cluster.brokers.values(), free_ports(len(cluster.brokers)), strict=True):
        broker.settings["garam.http.listener"] = f"{HOST}:{port}"
    urls = ",".join(base_url(broker) for broker in cluster.brokers.values())
    for broker in cluster.brokers.values():
        broker.settings |= {"garam.console.mode": mode, "garam.console.urls": urls}
    return cluster


def enable_secured(cluster, mode="read-write", **options):
    """Like `enable`, with logins and ACLs. Takes the options of secure.configure, and returns its Security."""
    security = secure.configure(enable(cluster, mode), "SASL_PLAINTEXT", **options)
    for broker in cluster.brokers.values():
        broker.settings["listener.security.protocol.map"] += ",GARAM_HTTP:SASL_PLAINTEXT"
    return security


def base_url(broker):
    return f"http://{broker.settings['garam.http.listener']}"


def page_url(broker, link=""):
    """`link` is like "#/topics?topic=orders"."""
    return f"{base_url(broker)}/console/{link}"


def basic(user, password=None):
    password = secure.password_of(user) if password is None else password
    return "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()


def run_command(line, cwd=None, stdin=""):
    """Runs a command that a page shows, in bash. Returns its output; it must succeed."""
    commands = pathlib.Path(garam_tools.program()).parents[1] / "bin"
    path = os.pathsep.join([str(commands), os.environ["PATH"]])
    ended = subprocess.run(["bash", "-ec", line], env={**os.environ, "PATH": path}, cwd=cwd, input=stdin, text=True,
                           errors="replace", capture_output=True, timeout=60 * PATIENCE, check=False)
    assert ended.returncode == 0, f"{line}\n{ended.stdout}{ended.stderr}"
    return ended.stdout


@functools.cache
def description():
    return json.loads(subprocess.run([sys.executable, SOURCE / "embed.py"], capture_output=True, check=True).stdout)


def closed(schema, is_part=False):
    """The schema with its references resolved, and with undeclared properties forbidden."""
    if "$ref" in schema:
        return closed(description()["components"]["schemas"][schema["$ref"].rpartition("/")[2]], is_part)
    result = dict(schema)
    for keyword in schema.keys() & {"items", "additionalProperties"}:
        result[keyword] = closed(schema[keyword]) if isinstance(schema[keyword], dict) else schema[keyword]
    for keyword in schema.keys() & {"allOf", "anyOf", "oneOf"}:
        result[keyword] = [closed(part, is_part=True) for part in schema[keyword]]
        result |= {} if is_part else {"unevaluatedProperties": False}
    if "properties" in schema:
        result["properties"] = {name: closed(member) for name, member in schema["properties"].items()}
        if not is_part and "unevaluatedProperties" not in result:
            result.setdefault("additionalProperties", False)
    return result


def validate(value, schema, what):
    error = jsonschema.exceptions.best_match(jsonschema.Draft202012Validator(closed(schema)).iter_errors(value))
    assert error is None, f"{what} differs from the description at {error.json_path}: {error.message[:500]}"


def json_schema(holder):
    return holder["content"]["application/json"]["schema"]


def operation_of(method, path):
    """A path without parameters wins over a template that also matches."""
    for template, operations in sorted(description()["paths"].items(), key=lambda item: item[0].count("{")):
        if method.lower() in operations and re.fullmatch(re.sub(r"\{\w+\}", "[^/]+", template), path):
            return operations[method.lower()]
    raise AssertionError(f"the description has no {method} {path}")


def check_request(operation, query, body):
    declared = {each["name"]: each for each in operation.get("parameters", []) if each["in"] == "query"}
    assert query.keys() <= declared.keys(), f"undeclared parameters: {query.keys() - declared.keys()}"
    for name, parameter in declared.items():
        assert name in query or not parameter.get("required"), f"the parameter {name} is missing"
        value, schema = query.get(name), closed(parameter["schema"])
        if value is None or isinstance(value, bytes):
            continue
        if schema.get("type") == "array" and not isinstance(value, list):
            value = [value]
        validate(str(value) if schema.get("type") == "string" else value, schema, f"the parameter {name}")
    if "requestBody" in operation:
        validate(body or {}, json_schema(operation["requestBody"]), "the request")
    else:
        assert not body, "the description has no request body"


class Ref(str):
    """A query value that is already percent-encoded, such as the `ref` of a group."""


def encode_query(query):
    def encode(value):
        if isinstance(value, Ref):
            return value
        return urllib.parse.quote(value if isinstance(value, str | bytes) else json.dumps(value), safe="")

    return "&".join(f"{name}={encode(value)}" for name, values in query.items()
                    for value in (values if isinstance(values, list) else [values]))


class ApiError(Exception):
    def __init__(self, status, error):
        super().__init__(f"{status} {error}")
        self.status, self.code, self.message, self.hint = status, error["code"], error["message"], error.get("hint")


class Api:
    """The API of one broker. Keyword arguments are query parameters. A status other than 200 raises ApiError."""

    def __init__(self, broker, user=None, password=None):
        self.broker = broker
        self.headers = {"Authorization": basic(user, password)} if user else {}

    def get(self, path, /, **query):
        return self.call("GET", path, None, query)

    def post(self, path, body=None, /, **query):
        return self.call("POST", path, body or {}, query)

    def patch(self, path, body=None, /, **query):
        return self.call("PATCH", path, body or {}, query)

    def delete(self, path, body=None, /, **query):
        return self.call("DELETE", path, body or {}, query)

    def error(self, method, path, body=None, /, **query):
        """Returns the ApiError of a request that must fail. The request may violate the description."""
        try:
            response = self.call(method, path, body if body or method == "GET" else {}, query, is_valid=False)
        except ApiError as error:
            return error
        raise AssertionError(f"{method} {path} succeeded: {response}")

    def call(self, method, path, body, query, is_valid=True):
        operation = operation_of(method, path)
        query = {name: value for name, value in query.items() if value is not None}
        if is_valid:
            check_request(operation, query, body)
        headers = {} if body is None else {"Content-Type": "application/json"}
        target = f"/console/api/v1{path}?{encode_query(query)}".removesuffix("?")
        status, _, content = self.raw(method, target, None if body is None else json.dumps(body), headers)
        response = json.loads(content)
        declared = operation["responses"]["200"] if status == 200 else description()["components"]["responses"]["Error"]
        validate(response, json_schema(declared), f"the response to {method} {path}")
        if status != 200:
            raise ApiError(status, response["error"])
        return response

    def raw(self, method, target, body=None, headers=None):
        """Any request to the HTTP listener, unchecked. Returns the status, the headers and the body."""
        address = self.broker.settings["garam.http.listener"]
        with contextlib.closing(http.client.HTTPConnection(address, timeout=30 * PATIENCE)) as connection:
            connection.request(method, target, body, self.headers | (headers or {}))
            response = connection.getresponse()
            return response.status, response.headers, response.read()


def start(cluster):
    """Starts a cluster, and waits until every console responds."""
    cluster.start()
    for broker in cluster.running():
        eventually(lambda each=broker: Api(each).raw("GET", "/console/ping")[0] == 200, what="the console")
    return cluster
