"""The HTTP listener with TLS, passwords, tokens, certificates and ACLs."""
import contextlib
import os
import socket
import subprocess

import pytest

from support import garam_tools, prometheus, secure
from support.cluster import PATIENCE, eventually
from support.paths import ROOT
from support.secure_http import basic, call, port_of
from tools.cluster.ports import HOST, free_ports

DEPLOY = ROOT / "deploy"
READS = ["/metrics", "/metrics/cluster", "/admin/brokers/1"]
DRAIN = "/admin/brokers/1/drain"
NO_OTHER_BROKER = 409  # The drain was authorized, but the replicas have nowhere to go.


def start(make_cluster, protocol, http_protocol=None, **options):
    """Starts one broker with a topic, and returns its secure.Security."""
    cluster = make_cluster(1, {"garam.http.listener": f"{HOST}:{free_ports(1)[0]}"})
    security = secure.configure(cluster, protocol, **options)
    if http_protocol:
        cluster[1].settings["listener.security.protocol.map"] += f",GARAM_HTTP:{http_protocol}"
    cluster.start().create_topic("confidential", 1, 1)
    return security


def await_log(security, text):
    eventually(lambda: text in security.cluster[1].log_text(), what=f"the log has '{text}'")


def test_passwords_and_acls_decide_and_the_log_audits(make_cluster):
    security = start(make_cluster, "SASL_SSL", "SASL_SSL")
    for path in READS:
        statuses = [call(security, path, login)[0] for login in (None, basic("alice", "wrong"), basic("alice"))]
        assert statuses == [401, 401, 403]
    await_log(security, "--allow-principal User:alice --operation Describe --cluster")
    security.add_acl("alice", "Describe", "cluster")
    assert [call(security, path, basic("alice"))[0] for path in READS] == [200] * 3
    assert call(security, DRAIN, basic("alice"), "POST")[0] == 403
    assert call(security, DRAIN, basic("admin"), "POST")[0] == NO_OTHER_BROKER
    await_log(security, f'"admin" from {HOST} on listener GARAM_HTTP requested POST {DRAIN}')
    security.remove_acl("alice", "Describe", "cluster")
    assert call(security, "/metrics", basic("alice"))[0] == 403
    _, metrics = call(security, "/metrics", basic("admin"))
    assert 'garam_logins_total{listener="GARAM_HTTP",result="failure"} 6' in metrics
    for secret in secure.password_of("alice"), basic("alice").split()[1]:
        assert secret not in metrics + security.cluster[1].log_text()


def test_only_the_health_checks_work_without_tls(make_cluster):
    security = start(make_cluster, "SASL_SSL", "SASL_SSL")
    for tls in True, False:
        assert call(security, "/health", tls=tls) == (200, "alive\n")
        assert call(security, "/ready", tls=tls) == (200, "ready\n")
    assert call(security, "/metrics", basic("admin"), tls=False) == (400, "this route needs TLS: use https://\n")
    environment = {**os.environ, "KAFKA_GARAM_HTTP_LISTENER": f"{HOST}:{port_of(security)}"}
    subprocess.run([DEPLOY / "container" / "health"], env=environment, check=True, timeout=10 * PATIENCE)


def test_stalled_handshakes_do_not_shut_out_other_callers(make_cluster):
    security = start(make_cluster, "SASL_SSL", "SASL_SSL")
    with contextlib.ExitStack() as closing:
        for _ in range(300):
            closing.enter_context(socket.create_connection((HOST, port_of(security)))).sendall(b"\x16\x03\x01")
        assert call(security, "/metrics", basic("admin"))[0] == 200
        assert security.cluster[1].terminate() == 0


def test_without_http_settings_callers_are_anonymous(make_cluster):
    security = start(make_cluster, "SASL_PLAINTEXT")
    assert call(security, "/metrics", basic("admin"), tls=False)[0] == 403
    security.add_acl("ANONYMOUS", "Describe", "cluster")
    assert call(security, "/metrics", tls=False)[0] == 200
    assert call(security, DRAIN, method="POST", tls=False)[0] == 403


def test_a_certificate_identifies_its_user(make_cluster):
    security = start(make_cluster, "SSL", "SSL")
    assert call(security, "/ready")[0] == 200
    assert call(security, "/metrics") == (403, "this route needs a client certificate\n")
    assert call(security, "/metrics", certificate="alice")[0] == 403
    assert call(security, "/metrics", certificate="admin")[0] == 200
    security.identities["stranger"] = secure.Authority(security.directory / "other").issue("admin")
    with pytest.raises(OSError):
        call(security, "/metrics", certificate="stranger")
    await_log(security, "on listener GARAM_HTTP failed to log in")


def test_a_bearer_token_identifies_its_user(make_cluster):
    security = start(make_cluster, "SASL_SSL", "SASL_SSL", mechanisms=("PLAIN", "OAUTHBEARER"))
    tokens = [secure.unsigned_token("admin"), secure.unsigned_token("alice"), secure.unsigned_token("admin", -600), "x"]
    assert [call(security, "/metrics", f"Bearer {token}")[0] for token in tokens] == [200, 403, 401, 401]


@pytest.mark.extended
def test_prometheus_scrapes_as_in_the_secured_compose_file(make_cluster, tmp_path):
    security = start(make_cluster, "SASL_SSL", "SASL_SSL")
    (tmp_path / "password").write_text("scrape-secret\n")
    (tmp_path / "ca.pem").write_bytes(security.authority.certificate.read_bytes())
    environment = {**os.environ, "GARAM_BROKERS": security.cluster.bootstrap(),
                   "GARAM_COMMAND_CONFIG": str(security.properties_file(secure.ADMIN))}

    def garam(words):
        subprocess.run([garam_tools.program(), *words.split()], env=environment, cwd=tmp_path, check=True,
                       stdin=subprocess.DEVNULL, timeout=60 * PATIENCE)

    garam("user create prometheus --if-not-exists --password-file password")
    garam("acl allow prometheus describe cluster")
    config = (DEPLOY / "secure" / "prometheus.yml").read_text().replace("/etc/garam", str(tmp_path))
    with contextlib.closing(prometheus.Prometheus(tmp_path, security.cluster, config)) as watcher:
        eventually(lambda: watcher.query("sum(up) == 2"), what="both jobs are scraped", pause=0.1)
        garam("user password prometheus --generate")
        eventually(lambda: watcher.query("sum(up) == 0"), what="the old password is refused", pause=0.1)
