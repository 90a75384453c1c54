"""Follows docs/kubernetes.md."""
import contextlib
import json
import os
import re

from namespace import Namespace, node_directory
from support.manual import tour
from support.paths import ROOT
from support.shell import Shell, commands_of

PAGE = "docs/kubernetes.md"


def test_the_commands_of_the_page() -> None:
    with contextlib.closing(Namespace("manual", service="garam")) as namespace:
        config = json.loads((node_directory() / "config").read_text())
        config["contexts"][0]["context"]["namespace"] = namespace.name
        (namespace.directory / "config").write_text(json.dumps(config))
        (namespace.directory / "deploy").symlink_to(ROOT / "deploy")
        values = re.search(r"^```yaml\n(# garam\.yaml\n.*?)^```", (ROOT / PAGE).read_text(), re.MULTILINE | re.DOTALL)
        (namespace.directory / "garam.yaml").write_text(values[1])
        shell = Shell([], namespace.directory, {**os.environ, "KUBECONFIG": str(namespace.directory / "config")})
        with contextlib.closing(shell):
            shell.play(commands_of(tour(PAGE)))
        assert namespace.get("pvc,secrets")["items"] == []
