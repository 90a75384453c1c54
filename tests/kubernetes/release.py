"""A release of the chart, in a namespace of its own."""
import json
import subprocess

from namespace import NODE_ADDRESS, SECONDS, Namespace, Resource, run
from support.paths import ROOT

CHART = ROOT / "deploy" / "helm" / "garam"
OPEN = {"tls": {"enabled": False}, "sasl": {"enabled": False}}
# The load keeps using a restarted pod's old address until a request times out. Node ports do not change.
NODE_PORTS = {"external": {"type": "NodePort"}}
# Several releases must fit on a node with two cores.
SMALL = {"resources": {"requests": {"cpu": "10m", "memory": "64Mi"}}, "jobResources": {"requests": {"cpu": "10m"}}}


class Release(Namespace):
    def __init__(self, purpose: str, values: Resource) -> None:
        super().__init__(purpose, service="garam")
        self.values = SMALL | values

    def helm(self, *words: object, check: bool = True, text: str | None = None) -> subprocess.CompletedProcess:
        ended = run("helm", "--namespace", self.name, *words, check=check, text=text)
        assert "PodSecurity" not in ended.stderr
        return ended

    def _deploy(self, values: Resource, check: bool) -> subprocess.CompletedProcess:
        return self.helm("upgrade", "--install", "garam", CHART, "--values=-", "--wait", f"--timeout={2 * SECONDS}s",
                         check=check, text=json.dumps(values))

    def deploy(self, **changes: object) -> None:
        """Installs or upgrades the release. A change replaces a top-level value, also for later calls."""
        self.values |= changes
        self._deploy(self.values, check=True)

    def refusal(self, **changes: object) -> str:
        """Returns what Helm prints about an upgrade that must fail."""
        ended = self._deploy(self.values | changes, check=False)
        assert ended.returncode != 0
        return ended.stderr

    def brokers(self) -> dict[int, Resource]:
        return {broker["broker"]: broker for broker in self.garam("cluster", "brokers")}

    def outside_address(self, broker: int = 0) -> str:
        return f"{NODE_ADDRESS}:{self.get('service', f'garam-{broker}-external')['spec']['ports'][0]['nodePort']}"

    def client_file(self, user: str, password: str, authority: str) -> str:
        """Writes the client settings of a user, and returns their path."""
        (self.directory / "ca.crt").write_text(authority)
        path = self.directory / f"{user}.properties"
        password = password.replace("\\", "\\\\")
        path.write_text(f"security.protocol=SASL_SSL\nssl.ca.location={self.directory / 'ca.crt'}\n"
                        f"sasl.mechanism=PLAIN\nsasl.username={user}\nsasl.password={password}\n")
        return str(path)
