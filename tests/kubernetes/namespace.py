"""A namespace of the private cluster that enforces the restricted pod security profile, and Garam's pods in it."""
import base64
import contextlib
import json
import os
import pathlib
import subprocess
import time
import typing
import uuid

import pytest

import report
from support.cluster import PATIENCE, eventually

NODE_ADDRESS = "192.168.77.1"
# Runs a command on a host that reaches only the node and the load balancers.
OUTSIDE = ("ip", "netns", "exec", "outside")
WAIT_SECONDS = 100
SECONDS = int(WAIT_SECONDS * PATIENCE)
type Resource = dict[str, typing.Any]


def node_directory() -> pathlib.Path:
    if "GARAM_TEST_NODE" not in os.environ:
        pytest.fail("these tests run only on their own cluster: use ./dev kubernetes", pytrace=False)
    return pathlib.Path(os.environ["GARAM_TEST_NODE"])


def run(*words: object, check: bool = True, text: str | None = None) -> subprocess.CompletedProcess:
    ended = subprocess.run(list(map(str, words)), capture_output=True, text=True, input=text or "", check=False,
                           timeout=3 * SECONDS)
    assert not check or ended.returncode == 0, f"{words} exited with {ended.returncode}:\n{ended.stdout}{ended.stderr}"
    return ended


def wait(condition: typing.Callable[[], typing.Any], what: str) -> typing.Any:
    return eventually(condition, WAIT_SECONDS, what, pause=1)


def is_ready(pod: Resource) -> bool:
    conditions = {each["type"]: each["status"] for each in pod["status"].get("conditions", [])}
    return conditions.get("Ready") == "True" and "deletionTimestamp" not in pod["metadata"]


class Namespace:
    """Its StatefulSet is named garam, and its brokers are reached at `bootstrap`."""

    def __init__(self, purpose: str, service: str) -> None:
        self.name = f"{purpose}-{uuid.uuid4().hex[:4]}"
        self.bootstrap = f"{service}.{self.name}.svc.cluster.local:9092"
        self.directory = node_directory() / "tests" / self.name
        self.directory.mkdir(parents=True)
        labels = {f"pod-security.kubernetes.io/{mode}": "restricted" for mode in ("enforce", "warn")}
        self.apply({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": self.name, "labels": labels}})

    def close(self) -> None:
        """Saves the pods' logs in `directory`, and deletes the namespace."""
        (self.directory / "events.txt").write_text(self.kubectl("get", "pods,events", "--output=wide"))
        for pod in self.get("pods")["items"]:
            name = pod["metadata"]["name"]
            (self.directory / f"{name}.log").write_text(self.attempt("logs", name, "--all-containers").stdout)
        self.kubectl("delete", "namespace", self.name, "--wait=false")
        self.kubectl("delete", "statefulsets", "--all", "--wait=false")

    def attempt(self, *words: object, text: str | None = None) -> subprocess.CompletedProcess:
        return run("kubectl", "--namespace", self.name, *words, check=False, text=text)

    def kubectl(self, *words: object, text: str | None = None) -> str:
        return run("kubectl", "--namespace", self.name, *words, text=text).stdout

    def get(self, *words: object) -> Resource:
        return json.loads(self.kubectl("get", *words, "--output=json"))

    def apply(self, resource: Resource) -> None:
        self.kubectl("apply", "--filename=-", text=json.dumps(resource))

    def secret(self, name: str) -> dict[str, str]:
        return {key: base64.b64decode(value).decode() for key, value in self.get("secret", name)["data"].items()}

    def put_secret(self, name: str, data: dict[str, str]) -> None:
        self.apply({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, "stringData": data})

    def pods(self) -> dict[int, Resource]:
        """The brokers' pods, by ID."""
        return {int(pod["metadata"]["labels"]["apps.kubernetes.io/pod-index"]): pod
                for pod in self.get("pods", "--selector=apps.kubernetes.io/pod-index")["items"]}

    def processes(self) -> dict[int, str]:
        """A value for each broker that changes when it restarts."""
        return {broker: pod["status"].get("containerStatuses", [{}])[0].get("containerID", "")
                for broker, pod in self.pods().items()}

    def inside(self, *words: object, broker: int = 0) -> subprocess.CompletedProcess:
        return self.attempt("exec", f"garam-{broker}", "--", *words)

    def garam(self, *words: object, broker: int = 0) -> typing.Any:
        """Runs `garam WORDS… --json` in a broker's pod."""
        return json.loads(self.kubectl("exec", f"garam-{broker}", "--", "garam", *words, "--json"))

    def delete(self, *resources: str) -> None:
        """Waits until they are gone or replaced. kubectl 1.34 can wait forever for a pod that is replaced."""
        def uids() -> set[str]:
            return {each["metadata"]["uid"] for each in self.get("pods,pvc")["items"]
                    if f"{each['kind'].lower()}/{each['metadata']['name']}" in resources}

        deleted = uids()
        assert len(deleted) == len(resources), resources
        self.kubectl("delete", "--wait=false", *resources)
        wait(lambda: deleted.isdisjoint(uids()), f"{resources} are deleted")

    def delete_with_volume(self, broker: int) -> None:
        self.delete(f"persistentvolumeclaim/data-garam-{broker}", f"pod/garam-{broker}")

    def await_healthy(self) -> None:
        """Waits until the StatefulSet's pods are current and ready, and all replicas are in sync."""
        def is_rolled_out() -> bool:
            workload, pods = self.get("statefulset", "garam"), self.pods().values()
            revisions = [pod["metadata"]["labels"]["controller-revision-hash"] for pod in pods]
            return (workload["status"].get("observedGeneration") == workload["metadata"]["generation"] and
                    revisions == [workload["status"]["updateRevision"]] * workload["spec"]["replicas"] and
                    all(map(is_ready, pods)))

        wait(is_rolled_out, "all pods are current and ready")
        self.garam("health", "--wait", SECONDS)

    @contextlib.contextmanager
    def without_new_pods(self) -> typing.Iterator[None]:
        self.kubectl("create", "quota", "no-pods", "--hard=pods=0")
        wait(lambda: self.get("quota", "no-pods")["status"], "the quota is enforced")
        try:
            yield
        finally:
            self.kubectl("delete", "quota", "no-pods")
            # A change ends the controller's backoff.
            self.kubectl("annotate", "statefulset", "garam", "--overwrite", f"retry={uuid.uuid4()}")

    def assert_survivor_serves_reads(self, topic: str) -> None:
        """Takes the brokers 1 and 2 down, reads through the Service, and lets them return."""
        probe = self.pods()[0]["spec"]["containers"][0]["readinessProbe"]["httpGet"]["path"]
        with self.without_new_pods():
            self.kubectl("delete", "pods", "garam-1", "garam-2", "--grace-period=1")
            wait(lambda: self.inside("/usr/lib/garam/health", "ready").returncode, "the survivor has no controller")
            assert self.inside("/usr/lib/garam/health", probe.removeprefix("/")).returncode == 0
            wait(lambda: self.inside("timeout", 20, "garam", "consume", topic, "--count=1", "--json",
                                     "--brokers", self.bootstrap).stdout, "a read through the Service")
            assert {broker: is_ready(pod) for broker, pod in self.pods().items()} == {0: True}
        self.await_healthy()

    @contextlib.contextmanager
    def removal(self, what: str) -> typing.Iterator[None]:
        """Waits until the brokers' pods are gone, and reports the time. A broker that waited would stay for a year."""
        start = time.monotonic()
        yield
        wait(lambda: not self.pods(), "the pods are gone")
        report.add(time.monotonic() - start, f"until the pods are gone: {what}")
