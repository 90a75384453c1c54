"""What the chart renders and refuses. These tests need only Helm."""
import json
import pathlib
import re
import subprocess

import kubernetes_validate
import pytest
import yaml

from namespace import Resource, run
from release import CHART, NODE_PORTS, OPEN
from support.paths import ROOT

OLDEST = "1.28"
ODD_TEXT = "it's \"$(id)\" `id` \\ {{ .Release.Name }} 한\nlisteners=X"
PEERS = [{"podSelector": {"matchLabels": {"app": "shop"}}}]
NETWORKS = [{"ipBlock": {"cidr": "192.0.2.0/24"}}]
CERTIFICATES = "listener.name.external.ssl.client.auth"
KEY_SET = "sasl.oauthbearer.jwks.endpoint.url"
OUTSIDE_TOKENS = {"listener.name.external.sasl.enabled.mechanisms": "OAUTHBEARER",
                  f"listener.name.external.oauthbearer.{KEY_SET}": "https://example.com"}
INSIDE_KEY_SET = {f"listener.name.internal.{KEY_SET}": "https://example.com"}
TOKENS = {"sasl": {"mechanisms": ["PLAIN", "OAUTHBEARER"]}}
ROLE = {"eks.amazonaws.com/role-arn": "arn:aws:iam::111122223333:role/garam"}
BUCKET = {"enabled": True, "bucket": "history", "region": "eu-west-1"}
STORE = BUCKET | {"existingSecret": "store"}
ACCESS_KEY = "rsm.config.storage.aws.secret.access.key"
EVERYTHING = {
    "tieredStorage": STORE | {"endpoint": "https://s3.example.com:8333", "prefix": "a/b", "pathStyle": False},
    "serviceAccountAnnotations": ROLE,
    "fullnameOverride": "kafka",
    "image": {"repository": "example.com/garam", "tag": "1", "pullSecrets": ["pull"]},
    "storage": {"size": "1Ti", "className": "fast"},
    "commonLabels": {"owner": "1", "team": "all"}, "serviceAnnotations": {"note": ODD_TEXT},
    "config": {"num.partitions": 3, CERTIFICATES: "required", KEY_SET: "https://example.com:8443/a@b"},
    "secretConfig": {"garam.console.bearer.auth.token": {"name": "registry", "key": "token"}},
    "tls": {"extraNames": ["*.example.com", "192.0.2.1", "2001:db8::1"]},
    "sasl": {"superUsers": ["root"], "mechanisms": ["PLAIN", "OAUTHBEARER"]},
    "external": {"type": "LoadBalancer", "host": "kafka-{id}.example.com", "loadBalancerClass": "example.com/lb",
                 "sourceRanges": ["192.0.2.0/24"], "trafficPolicy": "Local", "annotations": {"dns": "kafka-{id}"}},
    "racks": {"enabled": True},
    "spread": {"nodes": "required", "zones": "required"},
    "console": {"urls": ["https://console.example.com"]},
    "networkPolicy": {"clients": PEERS, "http": PEERS, "external": NETWORKS},
    "monitoring": {"serviceMonitor": {"enabled": True, "labels": {"release": "metrics"}}, "rules": {"enabled": True},
                   "dashboards": {"enabled": True}},
    "topics": [{"name": "orders"}],
    "users": [{"name": "Shop_App", "existingSecret": "shop"}],
    "podLabels": {"team": "true"}, "podAnnotations": {"note": ODD_TEXT},
    "podSecurityContext": {"runAsUser": None, "runAsGroup": None, "fsGroup": None},
    "nodeSelector": {"disk": "ssd"}, "tolerations": [{"operator": "Exists"}], "priorityClassName": "high",
    "nodeAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": []},
    "extraEnv": [{"name": "TZ", "value": "UTC"}],
    "extraVolumes": [{"name": "more", "emptyDir": {}}], "extraVolumeMounts": [{"name": "more", "mountPath": "/more"}],
}


def template(values: Resource) -> subprocess.CompletedProcess:
    return run("helm", "template", "garam", CHART, "--namespace=shop", "--values=-", text=json.dumps(values),
               check=False)


def render(values: Resource) -> dict[str, Resource]:
    """The resources, by KIND/NAME."""
    ended = template(values)
    assert ended.returncode == 0, ended.stderr
    return {f"{each['kind']}/{each['metadata']['name']}": each for each in yaml.safe_load_all(ended.stdout) if each}


@pytest.mark.parametrize("values", [{}, OPEN, {"tls": {"enabled": False}}, EVERYTHING,
                                    NODE_PORTS | {"config": OUTSIDE_TOKENS}, TOKENS | {"config": INSIDE_KEY_SET}],
                         ids=["defaults", "open", "no-tls", "everything", "outside-tokens", "inside-tokens"])
def test_the_resources_are_valid(values: Resource) -> None:
    for resource in render(values).values():
        if not resource["apiVersion"].startswith("monitoring.coreos.com/"):
            kubernetes_validate.validate(resource, OLDEST, strict=True)


def test_a_packaged_chart_includes_the_monitoring_files(tmp_path: pathlib.Path) -> None:
    run("helm", "lint", "--strict", CHART)
    run("helm", "package", CHART, "--destination", tmp_path)
    printed = run("helm", "template", *tmp_path.glob("*.tgz"), "--values=-", text=json.dumps(EVERYTHING)).stdout
    assert "alert: BrokerAway" in printed and "garam-lag.json" in printed


def acl(**fields: object) -> Resource:
    return {"users": [{"name": "shop", "acls": [{"operations": ["read"], "resources": ["topic:a"], **fields}]}]}


MISTAKES = [
    ({"replica": 5}, "'replica' not allowed"),
    ({"tls": {"enable": False}}, "'enable' not allowed"),
    ({"tls": {"enabled": None}}, "missing property 'enabled'"),
    ({"sasl": {"enabled": "false"}}, "/sasl/enabled"),
    ({"replicas": 2}, "set 1, or at least 3"),
    ({"external": {"type": "Nodeport"}}, "'None', 'NodePort', 'LoadBalancer'"),
    ({"external": {"type": "LoadBalancer", "host": "kafka.example.com"}}, "put {id} in the name"),
    ({"external": {"type": "NodePort", "sourceRanges": ["192.0.2.0/24"]}}, "need external.type=LoadBalancer"),
    ({"config": {"advertised.listeners": "A://b:1"}}, "set external instead"),
    ({"config": {"garam.peer.security": "off"}}, "set tls.enabled and sasl.enabled instead"),
    ({"config": {"log.retention.ms": 2**63 - 1}}, "write it in quotes"),
    ({"config": {"num": {"partitions": 3}}}, "write the whole key"),
    ({"extraEnv": [{"name": "KAFKA_LISTENERS", "value": ""}]}, "use config or secretConfig"),
    ({"tls": {"enabled": False, "existingSecret": "mine"}}, "need tls.enabled=true"),
    ({"sasl": {"enabled": False}, "users": [{"name": "shop"}]}, "need sasl.enabled=true"),
    ({"sasl": {"mechanisms": ["SCRAM-SHA-512"]}}, "add PLAIN"),
    ({"users": [{"name": "admin"}]}, "choose another name"),
    ({"users": [{"name": "Shop_App"}]}, "set its existingSecret"),
    ({"users": [{"name": "shop", "password": "secret"}]}, "'password' not allowed"),
    (acl(operations=["produce"]), "'producer', 'consumer'"),
    (acl(resources=["topics:a"]), "/users/0/acls/0/resources/0"),
    (acl(operations=["producer"], deny=True), "deny write or read"),
    ({"topics": [{"name": "a", "replicas": 4}]}, "lower its replicas"),
    ({"topics": [{"name": "a"}, {"name": "a"}]}, "listed twice"),
    ({"topics": [{"name": "a; id"}]}, "/topics/0/name"),
    ({"monitoring": {"rules": {"enabled": True}}}, "set monitoring.serviceMonitor.enabled=true"),
    ({"fullnameOverride": "a" * 41}, "at most 40"),
    ({"commonLabels": {"app.kubernetes.io/component": "broker"}}, "manages the label"),
    (NODE_PORTS | {"config": {"listener.name.client.ssl.client.auth": "required"}}, "names no listener"),
    ({"config": {CERTIFICATES: "required"}}, "auth needs external.type"),
    ({"config": {"listener.name.internal.ssl.client.auth": "required"}}, "Jobs have no certificates"),
    (OPEN | NODE_PORTS | {"config": {CERTIFICATES: "required"}}, "no effect without tls.enabled"),
    (OPEN | {"config": {KEY_SET: "https://example.com"}}, "no effect without sasl.enabled"),
    (NODE_PORTS | {"sasl": {"enabled": False}, "config": {CERTIFICATES: "required"}}, "the console needs a login"),
    ({"sasl": {"mechanisms": ["PLAIN", "OAUTHBEARER"]}, "config": {KEY_SET: ""}}, "OAUTHBEARER needs"),
    ({"secretConfig": {"listener.name.internal.oauthbearer.sasl.jaas.config": {"name": "a", "key": "b"}}},
     "with unsigned tokens"),
    (NODE_PORTS | {"config": OUTSIDE_TOKENS,
                   "secretConfig": {"listener.name.internal.oauthbearer.sasl.jaas.config": {"name": "a", "key": "b"}}},
     "also for the listener internal"),
    (NODE_PORTS | {"config": OUTSIDE_TOKENS, "sasl": {"mechanisms": ["PLAIN", "OAUTHBEARER"]}},
     "the listener internal: with unsigned"),
    (TOKENS | {"config": INSIDE_KEY_SET | {"listener.name.garam_http.sasl.oauthbearer.sub.claim.name": "name"}},
     "also for the listener garam_http"),
    (TOKENS | NODE_PORTS | {"config": INSIDE_KEY_SET | {"listener.name.external.sasl.enabled.mechanisms": ""}},
     "also for the listener external"),
    ({"config": {"sasl.server.callback.handler.class": "OAuthBearerUnsecuredValidatorCallbackHandler"}},
     "accepts unsigned tokens"),
    ({"config": {"listener.name.internal.sasl.enabled.mechanisms": "SCRAM-SHA-512"}}, "enabled.mechanisms: add PLAIN"),
    ({"config": {"garam.console.schema.registry.url": "https://a:b@example.com"}}, "has a password"),
    ({"external": {"type": "NodePort", "host": "kafka.example.com:443"}}, "without a port"),
    ({"networkPolicy": {"enabled": False, "clients": PEERS}}, "need networkPolicy.enabled=true"),
    ({"networkPolicy": {"clients": [{"podSelector": {"app": "shop"}}]}}, "'app' not allowed"),
    (OPEN | {"networkPolicy": {"clients": PEERS}}, "set networkPolicy.http too"),
    (OPEN | NODE_PORTS | {"networkPolicy": {"clients": PEERS, "http": PEERS}}, "set networkPolicy.external too"),
    (acl(resources=["topic:a", "topic: b"], deny=True), "/users/0/acls/0/resources/1"),
    ({"monitoring": {"rules": {"enabled": True}, "serviceMonitor": {"enabled": True, "interval": "1m"}}},
     "at most 10s"),
    ({"tieredStorage": {"bucket": "history"}}, "need tieredStorage.enabled=true"),
    ({"tieredStorage": STORE | {"bucket": ""}}, "needs a bucket"),
    ({"tieredStorage": STORE | {"region": ""}}, "a region or an endpoint"),
    ({"tieredStorage": BUCKET}, "needs credentials"),
    ({"tieredStorage": BUCKET, "serviceAccountAnnotations": dict.fromkeys(ROLE, "")}, "needs credentials"),
    ({"tieredStorage": BUCKET, "serviceAccountAnnotations": {"example.com/team": "data"}}, "needs credentials"),
    ({"tieredStorage": STORE | {"bucket": "s3://history"}}, "/tieredStorage/bucket"),
    ({"tieredStorage": STORE | {"prefix": "a/../b"}}, "/tieredStorage/prefix"),
    ({"tieredStorage": STORE | {"endpoint": "https://a:b@example.com"}}, "/tieredStorage/endpoint"),
    ({"tieredStorage": STORE | {"secretAccessKey": "x"}}, "'secretAccessKey' not allowed"),
    ({"tieredStorage": STORE, "config": {"rsm.config.key.prefix": "a"}}, "manages rsm.config.key.prefix"),
    ({"tieredStorage": STORE, "secretConfig": {ACCESS_KEY: {"name": "a", "key": "b"}}}, "both have an access key"),
    ({"tieredStorage": BUCKET, "secretConfig": {ACCESS_KEY: {"name": "a", "key": "b"}}}, "needs both"),
    ({"tieredStorage": STORE, "config": {"rsm.config.encryption.enabled": True}}, "does not encrypt"),
    ({"topics": [{"name": "a", "config": {"remote.storage.enable": True}}]}, "a is tiered"),
    ({"config": {ACCESS_KEY: "x"}}, "access.key is secret"),
]


@pytest.mark.parametrize(("values", "message"), MISTAKES, ids=[message for _, message in MISTAKES])
def test_a_mistake_is_refused(values: Resource, message: str) -> None:
    ended = template(values)
    assert ended.returncode != 0 and message in ended.stderr


def test_no_password_of_the_reference_is_accepted_in_config() -> None:
    keys = re.findall(r"^\| `(\S+)` \| password \|", (ROOT / "docs" / "broker-configs.md").read_text(), re.MULTILINE)
    assert "garam.peer.secret" in keys
    for key in [*keys, "listener.name.external.ssl.key.password"]:
        assert re.search("secretConfig|existingSecret", template(OPEN | {"config": {key: "x"}}).stderr), key


def test_only_what_brokers_read_restarts_them() -> None:
    def pod(**values: object) -> Resource:
        return render({"external": {"type": "NodePort"}} | values)["StatefulSet/garam"]["spec"]["template"]

    first = pod(replicas=1)
    assert pod(replicas=5, topics=[{"name": "a"}], users=[{"name": "a"}], rebalance=False) == first
    assert pod(replicas=1, config={"num.partitions": 2}) != first


def test_values_stay_text() -> None:
    settings = {"big": 10_000_000_000, "ratio": 0.25, "off": False, "text": ODD_TEXT}
    files = render({"config": settings, "topics": [{"name": "a", "config": settings}]})["ConfigMap/garam"]["data"]
    escaped = ODD_TEXT.replace("\\", "\\\\").replace("\n", "\\n")
    lines = set(files["server.properties"].split("\n"))
    assert {"big=10000000000", "ratio=0.25", "off=false", f"text={escaped}"} < lines
    script = files["declared.sh"] + "apply_topic() { printf '%s\\0' \"${@:4}\"; }; declared_topics"
    assert run("bash", "-c", script).stdout.split("\0") == [
        "big=10000000000", "off=false", "ratio=0.25", f"text={ODD_TEXT}", ""]


def test_existing_secrets_make_the_rendering_repeatable() -> None:
    values = {"tls": {"existingSecret": "a"}, "credentials": {"existingSecret": "b"},
              "users": [{"name": "shop", "existingSecret": "c"}],
              "monitoring": {"serviceMonitor": {"enabled": True, "existingSecret": "d"}}}
    assert render(values) == render(values)


def test_each_broker_has_its_own_external_service() -> None:
    ports = render({"external": {"type": "NodePort", "firstNodePort": 31000}})
    assert ports["Service/garam-2-external"]["spec"]["ports"][0]["nodePort"] == 31002
    assert "Role/garam" not in ports
    assert render(EVERYTHING)["Service/kafka-1-external"]["metadata"]["annotations"] == {"dns": "kafka-1"}


def test_every_resource_has_the_common_labels() -> None:
    resources = render(EVERYTHING)
    for name, resource in resources.items():
        assert resource["metadata"]["labels"]["owner"] == "1", name
    assert resources["StatefulSet/kafka"]["spec"]["template"]["metadata"]["labels"]["team"] == "true"
    assert resources["Service/kafka"]["metadata"]["annotations"] == {"note": ODD_TEXT}


def test_the_network_policy_admits_only_brokers_to_their_port() -> None:
    resources = render(EVERYTHING)
    admitted = {rule["ports"][0]["port"]: rule.get("from")
                for rule in resources["NetworkPolicy/kafka"]["spec"]["ingress"]}
    assert admitted[9190] == [{"podSelector": resources["StatefulSet/kafka"]["spec"]["selector"]}]
    assert (admitted[9644], admitted[9094], admitted[9092][:-1]) == (PEERS, NETWORKS, PEERS)
    job_labels = resources["Job/kafka-apply"]["spec"]["template"]["metadata"]["labels"].items()
    assert admitted[9092][-1]["podSelector"]["matchLabels"].items() <= job_labels
    assert not admitted[9190][0]["podSelector"]["matchLabels"].items() <= job_labels


def store_settings(values: Resource) -> set[str]:
    (files,) = [each["data"] for each in render(values).values() if "server.properties" in each.get("data", {})]
    return {line for line in files["server.properties"].split("\n") if line.startswith(("remote.", "rsm."))}


def test_tiered_storage_sets_the_brokers_keys() -> None:
    least = {"remote.log.storage.system.enable=true", "rsm.config.storage.s3.bucket.name=history",
             "rsm.config.storage.s3.region=eu-west-1"}
    assert store_settings({"tieredStorage": STORE}) == least
    assert store_settings(EVERYTHING) == least | {
        "rsm.config.storage.s3.endpoint.url=https://s3.example.com:8333", "rsm.config.key.prefix=a/b",
        "rsm.config.storage.s3.path.style.access.enabled=false"}
    reference = (ROOT / "docs" / "broker-configs.md").read_text()
    assert all(f"`{line.partition('=')[0]}`" in reference for line in store_settings(EVERYTHING))
    assert store_settings({}) == store_settings({"tieredStorage": None}) == set()


def test_only_the_brokers_get_the_credentials_of_the_store() -> None:
    resources = render({"tieredStorage": STORE})
    assert [name for name, each in resources.items() if "secret-access-key" in json.dumps(each)] == [
        "StatefulSet/garam"]
    volumes = {each["name"]: each for each in resources["StatefulSet/garam"]["spec"]["template"]["spec"]["volumes"]}
    assert {"secret": {"name": "store", "items": [
        {"key": "access-key-id", "path": "config/rsm.config.storage.aws.access.key.id"},
        {"key": "secret-access-key", "path": f"config/{ACCESS_KEY}"}]}} in volumes["secrets"]["projected"]["sources"]


def test_a_web_identity_belongs_to_the_brokers_and_restarts_them() -> None:
    resources = render({"tieredStorage": BUCKET, "serviceAccountAnnotations": ROLE})
    assert resources["ServiceAccount/garam"]["metadata"]["annotations"] == ROLE
    assert "annotations" not in resources["ServiceAccount/garam-apply"]["metadata"]
    other = render({"tieredStorage": BUCKET, "serviceAccountAnnotations": dict.fromkeys(ROLE, "another")})
    assert other["StatefulSet/garam"]["spec"]["template"] != resources["StatefulSet/garam"]["spec"]["template"]
    render({"tieredStorage": BUCKET, "extraEnv": [{"name": "AWS_WEB_IDENTITY_TOKEN_FILE", "value": "/token"}]})
