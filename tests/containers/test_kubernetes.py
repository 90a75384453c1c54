"""Validates deploy/kubernetes against the Kubernetes schema, and runs its pods as containers.

tests/kubernetes/ runs it on Kubernetes.
"""
import pathlib
import typing

import kubernetes_validate
import yaml

from container import wait_healthy
from engine import Engine
from support.cluster import eventually

MANIFEST = pathlib.Path(__file__).resolve().parents[2] / "deploy" / "kubernetes" / "garam.yaml"
OLDEST = "1.28"


def resources() -> list[dict[str, typing.Any]]:
    return list(yaml.safe_load_all(MANIFEST.read_text()))


def test_the_manifest_is_valid() -> None:
    for resource in resources():
        kubernetes_validate.validate(resource, OLDEST, strict=True)
        kubernetes_validate.validate(resource, kubernetes_validate.latest_version(), strict=True)


def environment(container: dict[str, typing.Any], pod: str) -> dict[str, str]:
    """The environment that Kubernetes would give the pod."""
    fields = {"metadata.name": pod, "metadata.namespace": "shop",
              "metadata.labels['apps.kubernetes.io/pod-index']": pod.rsplit("-", 1)[1]}
    resolved: dict[str, str] = {}
    for variable in container["env"]:
        value = variable.get("value") or fields[variable["valueFrom"]["fieldRef"]["fieldPath"]]
        for name, known in resolved.items():
            value = value.replace(f"$({name})", known)
        resolved[variable["name"]] = value
    return resolved


def await_probes(engine: Engine, pod: str, container: dict[str, typing.Any]) -> None:
    for probe in ("startupProbe", "livenessProbe", "readinessProbe"):
        command = ("docker", "exec", pod, "/usr/lib/garam/health", container[probe]["httpGet"]["path"][1:])
        eventually(lambda command=command: engine.run(*command, check=False).returncode == 0, what=probe)


def test_the_pods_form_a_cluster_and_wait_for_replicas_before_stopping(engine: Engine) -> None:
    (workload,) = (each for each in resources() if each["kind"] == "StatefulSet")
    (container,) = workload["spec"]["template"]["spec"]["containers"]
    service = workload["spec"]["serviceName"]
    pods = [f"{workload['metadata']['name']}-{number}" for number in range(workload["spec"]["replicas"])]
    engine.docker("network", "create", "pods")
    for pod in pods:
        variables = [f"--env={name}={value}" for name, value in environment(container, pod).items()]
        engine.docker("run", "--detach", "--name", pod, "--hostname", pod, "--network", "pods",
                      "--network-alias", f"{pod}.{service}", "--network-alias", f"{pod}.{service}.shop.svc",
                      "--read-only", "--cap-drop", "ALL", *variables, container["image"])
    for pod in pods:
        wait_healthy(engine, pod)
        await_probes(engine, pod, container)

    topics = ("exec", pods[0], "kafka-topics", "--bootstrap-server", f"{pods[1]}.{service}:9092")
    engine.docker(*topics, "--create", "--topic", "orders", "--replication-factor", len(pods))
    listed = engine.docker("exec", pods[0], "kafka-broker-api-versions", "--bootstrap-server", "localhost:9092")
    assert f"{pods[1]}.{service}.shop.svc:9092" in listed
    port = workload["spec"]["template"]["metadata"]["annotations"]["prometheus.io/port"]
    assert "garam_build_info" in engine.docker("exec", "--interactive", pods[0], "nc", f"{pods[1]}.{service}", port,
                                               text="GET /metrics HTTP/1.0\r\n\r\n")
    await_replicas = ("exec", pods[0], "/usr/lib/garam/await-replicas")  # The released manifests call it.
    assert engine.docker(*await_replicas, 60) == "", "all are in sync"
    engine.docker("kill", pods[2])
    eventually(lambda: engine.docker(*topics, "--describe", "--under-replicated-partitions"), what="under-replication")
    assert "still under-replicated" in engine.docker(*await_replicas, 1)

    engine.docker("kill", "--signal", "TERM", pods[1])
    engine.docker(*topics, "--create", "--topic", "needs-a-majority", "--replication-factor", 1)
    assert engine.docker("inspect", "--format", "{{.State.Running}}", pods[1]) == "true"
    engine.docker("start", pods[2])
    assert engine.docker("wait", pods[1]) == "0"
