"""A release with the default security, racks and monitoring, whose clients are outside the pod network."""
import contextlib
import json
import pathlib
import subprocess
import types
import typing

import pytest
import yaml

from load import DECLARED_TOPIC, TOPIC, Load
from namespace import OUTSIDE, Resource, run, wait
from release import Release
from support.prometheus import Prometheus, panels

# With Local, the load has an address of its own, so its reconnections do not delay the logins of the Jobs.
VALUES = {"external": {"type": "NodePort", "trafficPolicy": "Local"}, "racks": {"enabled": True}}
MONITORING = {"serviceMonitor": {"enabled": True}, "rules": {"enabled": True, "for": "5s"},
              "dashboards": {"enabled": True}}
DECLARED_USER = {"name": "app", "acls": [{"operations": ["consumer"], "resources": [f"topic:{TOPIC}"]}]}
ODD_GROUP = "it's \"$(id)\" \\ {한}"


def define_monitoring_resource(release: Release, kind: str) -> None:
    name = f"{kind.lower()}s.monitoring.coreos.com"
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    release.apply({
        "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": {"name": name},
        "spec": {"group": "monitoring.coreos.com", "scope": "Namespaced",
                 "names": {"kind": kind, "plural": f"{kind.lower()}s"},
                 "versions": [{"name": "v1", "served": True, "storage": True, "schema": schema}]}})
    release.kubectl("wait", "--for=condition=Established", f"crd/{name}")


@pytest.fixture(scope="module")
def release() -> typing.Iterator[Release]:
    with contextlib.closing(Release("secured", VALUES)) as made:
        for kind in ("ServiceMonitor", "PrometheusRule"):
            define_monitoring_resource(made, kind)
        made.deploy(monitoring=MONITORING, topics=[DECLARED_TOPIC], users=[DECLARED_USER])
        yield made


def settings_of(release: Release, user: str) -> str:
    return release.client_file(user, release.secret(f"garam-user-{user}")["password"],
                               release.secret("garam-ca")["ca.crt"])


def from_outside(release: Release, settings: str, *words: object) -> subprocess.CompletedProcess:
    return run(*OUTSIDE, "garam", *words, "--brokers", release.outside_address(), "--command-config", settings,
               check=False)


@pytest.fixture(scope="module")
def load(release: Release) -> typing.Iterator[Load]:
    settings = release.client_file("admin", release.secret("garam-credentials")["admin-password"],
                                   release.secret("garam-ca")["ca.crt"])
    running = Load(release.directory, release.outside_address(), settings, OUTSIDE)
    yield running
    if running.process.poll() is None:
        running.finish()


def secrets(release: Release) -> dict[str, dict[str, str]]:
    return {name: release.secret(name)
            for name in ("garam-authority", "garam-ca", "garam-credentials", "garam-user-app")}


def test_brokers_advertise_their_node_ports_and_zones(release: Release) -> None:
    listed = json.loads(from_outside(release, settings_of(release, "app"), "cluster", "brokers", "--json").stdout)
    assert [(broker["address"], broker["rack"]) for broker in listed] == [
        (release.outside_address(broker), "zone-a") for broker in range(3)]
    assert run(*OUTSIDE, "ip", "route", "get", release.pods()[0]["status"]["podIP"], check=False).returncode != 0


def test_nothing_is_served_without_a_login(release: Release) -> None:
    wrong = release.client_file("app", "wrong", release.secret("garam-ca")["ca.crt"])
    assert "password" in from_outside(release, wrong, "topic", "list").stderr
    curl = ("curl", "--silent", "--output", "/dev/null", "--write-out", "%{http_code}", "--cacert",
            release.directory / "ca.crt")
    address = f"https://garam.{release.name}.svc.cluster.local:9644"
    assert run(*curl, f"{address}/metrics").stdout == "401"
    password = release.secret("garam-credentials")["admin-password"]
    topics = (f"{address}/console/api/v1/topics", "--header", "Host: localhost:9644")
    assert run(*curl, *topics).stdout == "401"
    assert run(*curl, *topics, "--user", f"admin:{password}").stdout == "200"
    assert "connections between nodes" not in release.kubectl("logs", "garam-0")
    assert release.inside("ls", "/secrets", "/var/run/secrets").stdout == ""


def test_helm_test(release: Release) -> None:
    assert "The record was read back" in release.helm("test", "garam", "--logs").stdout


def test_a_changed_setting_restarts_the_brokers_and_keeps_the_secrets(release: Release, load: Load) -> None:
    first, before = release.processes(), secrets(release)
    with load.step("a rolling update for a setting, secured and from outside"):
        release.deploy(config={"log.retention.bytes": 10_000_000_000})
        release.await_healthy()
    assert set(release.processes().values()).isdisjoint(first.values())
    assert release.garam("config", "list", "--broker", 0, "log.retention.bytes")[0]["value"] == "10000000000"
    assert secrets(release) == before
    in_the_open = release.kubectl("get", "configmaps,statefulsets,jobs,pods", "--output=yaml")
    for value in (*before["garam-credentials"].values(), before["garam-user-app"]["password"], "PRIVATE KEY"):
        assert value not in in_the_open


def acls_of(release: Release, user: str) -> set[tuple[str, ...]]:
    return {(acl["permission"], acl["operation"], acl["name"]) for acl in release.garam("acl", "list", user)}


def test_declared_topics_users_and_acls_follow_the_values(release: Release) -> None:
    first = release.processes()
    read = {"operations": ["read"], "resources": ["topic:orders"]}
    odd = {"operations": ["read"], "resources": [f"group:{ODD_GROUP}*"], "hosts": ["192.0.2.7"], "deny": True}
    release.deploy(
        topics=[DECLARED_TOPIC, {"name": "old", "config": {"retention.ms": -1}},
                {"name": "orders", "replicas": 1, "config": {"retention.ms": 1000000000, "cleanup.policy": "compact"}}],
        users=[DECLARED_USER, {"name": "shop", "acls": [read, odd]}, {"name": "leaver", "acls": [read]}])
    assert acls_of(release, "shop") == {("allow", "read", "orders"), ("deny", "read", ODD_GROUP)}
    release.garam("config", "set", "--topic", "orders", "segment.ms=60000")
    release.garam("user", "create", "by-hand", "--generate")

    orders = {"name": "orders", "partitions": 2, "replicas": 3, "config": {"retention.ms": 2000000000}}
    release.deploy(topics=[DECLARED_TOPIC, orders],
                   users=[DECLARED_USER, {"name": "shop", "acls": [read | {"operations": ["write"]}]}])
    described = release.garam("topic", "describe", "orders")
    assert described["config"] == {"retention.ms": "2000000000", "segment.ms": "60000"}
    assert [len(partition["replicas"]) for partition in described["partitions"]] == [3, 3]
    assert release.garam("topic", "describe", "old")["config"] == {"retention.ms": "-1"}
    assert acls_of(release, "shop") == {("allow", "write", "orders")}
    assert acls_of(release, "leaver") == set()
    assert {user["user"] for user in release.garam("user", "list")} == {"app", "by-hand", "prometheus", "shop"}
    run("garam", "produce", "orders", "two pears", "--brokers", release.bootstrap,
        "--command-config", settings_of(release, "shop"))
    assert "cannot lose any" in release.refusal(topics=[DECLARED_TOPIC, orders | {"partitions": 1}])
    assert release.processes() == first


def scrape_job(release: Release, pods: dict[str, str]) -> Resource:
    """The job that the Prometheus Operator makes of the ServiceMonitor. `pods` are names by address."""
    monitor = release.get("servicemonitor", "garam")["spec"]
    selector = ",".join(f"{name}={value}" for name, value in monitor["selector"]["matchLabels"].items())
    (service,), (endpoint,) = release.get("services", "--selector", selector)["items"], monitor["endpoints"]
    assert {port["name"]: port["port"] for port in service["spec"]["ports"]}[endpoint["port"]] == 9644
    authority = endpoint["tlsConfig"]["ca"]["secret"]
    (release.directory / "scrape.crt").write_text(release.secret(authority["name"])[authority["key"]])
    discovered = [{"source_labels": ["__address__"], "regex": address, "replacement": name,
                   "target_label": "__meta_kubernetes_pod_name"} for address, name in pods.items()]
    names = {"targetLabel": "target_label", "sourceLabels": "source_labels"}
    return {
        "job_name": service["metadata"]["name"], "scheme": endpoint["scheme"], "scrape_interval": endpoint["interval"],
        "tls_config": {"ca_file": str(release.directory / "scrape.crt"),
                       "server_name": endpoint["tlsConfig"]["serverName"]},
        "basic_auth": {field: release.secret(key["name"])[key["key"]] for field, key in endpoint["basicAuth"].items()},
        "static_configs": [{"targets": list(pods),
                            "labels": {"namespace": release.name, "endpoint": endpoint["port"]}}],
        "relabel_configs": discovered + [{names.get(field, field): value for field, value in rule.items()}
                                         for rule in endpoint["relabelings"]]}


def test_dashboards_and_alerts_work_with_the_service_monitor(release: Release, tmp_path: pathlib.Path) -> None:
    """Prometheus is not told of the last pod, as if that were not scheduled."""
    pods = {f"{pod['status']['podIP']}:9644": f"garam-{number}" for number, pod in release.pods().items() if number < 2}
    (tmp_path / "rules.yml").write_text(yaml.safe_dump(release.get("prometheusrule", "garam")["spec"], width=10_000))
    config = {"global": {"evaluation_interval": "5s"}, "rule_files": [str(tmp_path / "rules.yml")],
              "scrape_configs": [scrape_job(release, pods)]}
    cluster = types.SimpleNamespace(
        brokers={address: types.SimpleNamespace(settings={"garam.http.listener": address}) for address in pods})
    with contextlib.closing(Prometheus(tmp_path, cluster, yaml.safe_dump(config))) as prometheus:
        def instances(query: str) -> list[str]:
            return sorted(labels["instance"] for labels, _ in prometheus.query(query))

        wait(lambda: instances(panels()["Node", "Memory"][0]) == ["garam-0", "garam-1"], "the panel has both pods")
        wait(lambda: instances(panels()["Failover", "Brokers down"][0]) == ["garam-2"], "the panel has the last pod")
        wait(lambda: instances('ALERTS{alertname="BrokerAway", alertstate="firing"}') == ["garam-2"], "the alert fires")
    dashboards = release.get("configmaps", "--selector=grafana_dashboard=1")["items"][0]["data"].values()
    assert {json.loads(text)["title"] for text in dashboards} == {dashboard for dashboard, _ in panels()}


def test_a_new_installation_continues_with_the_volumes_and_secrets(release: Release, load: Load) -> None:
    load.finish()
    before, end = secrets(release), release.garam("topic", "describe", TOPIC)
    with release.removal("helm uninstall"):
        release.helm("uninstall", "garam")
    release.deploy()
    release.await_healthy()
    assert secrets(release) == before
    printed = from_outside(release, settings_of(release, "app"), "topic", "describe", TOPIC, "--json").stdout
    after = json.loads(printed)
    assert [each["end_offset"] for each in after["partitions"]] == [each["end_offset"] for each in end["partitions"]]
