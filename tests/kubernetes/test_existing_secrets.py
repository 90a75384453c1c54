"""A release whose Secrets come from elsewhere, behind load balancers."""
import concurrent.futures
import contextlib
import json
import pathlib
import ssl
import typing
import uuid

import pytest

from load import DECLARED_TOPIC, Load
from namespace import OUTSIDE, run, wait
from release import Release

BALANCERS = [f"192.168.78.{10 + broker}" for broker in range(3)]
NEW_KEY = ("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-noenc")
VALUES = {
    "tls": {"existingSecret": "certificate"},
    "credentials": {"existingSecret": "passwords"},
    "secretConfig": {"garam.initial.users": {"name": "passwords", "key": "initial"}},
    "external": {"type": "LoadBalancer", "port": 19092},
    "topics": [DECLARED_TOPIC],
    "users": [{"name": "Shop_App", "existingSecret": "passwords"}],
}
PASSWORDS = {"admin": "a \"b\" \\ $(c) 'd';한", "Shop_App": "of the shop", "first": "initial"}
SECRET = {"admin-password": PASSWORDS["admin"] + "\n", "peer-secret": "\\" + "s" * 32,
          "password": PASSWORDS["Shop_App"], "initial": "SCRAM-SHA-512=[name=first,password=initial]"}


def authority(release: Release, name: str) -> pathlib.Path:
    path = release.directory / name
    if not path.exists():
        run("openssl", "req", "-x509", *NEW_KEY, "-subj", f"/CN={name}", "-keyout", f"{path}.key", "-out", path)
    return path


def put_certificate(release: Release, issuer: str, trusted: list[str]) -> str:
    """Writes the Secret as cert-manager does, and returns the new certificate."""
    names = [f"DNS:*.garam-brokers.{release.name}.svc.cluster.local", f"DNS:garam.{release.name}.svc.cluster.local",
             *(f"IP:{address}" for address in BALANCERS)]
    key = release.directory / "tls.key"
    certificate = run("openssl", "req", "-x509", "-config", "/dev/null", *NEW_KEY, "-subj", "/CN=garam", "-keyout", key,
                      "-CA", authority(release, issuer), "-CAkey", f"{authority(release, issuer)}.key",
                      "-addext", f"subjectAltName={','.join(names)}").stdout
    release.put_secret("certificate", {"tls.crt": certificate, "tls.key": key.read_text(),
                                       "ca.crt": "".join(authority(release, name).read_text() for name in trusted)})
    return certificate


def assign_load_balancers(release: Release) -> None:
    wait(lambda: "waiting for a load balancer" in release.attempt("logs", "garam-0", "--container=configure").stdout,
         "the first broker waits for its address")
    for broker, address in enumerate(BALANCERS):
        release.kubectl("patch", "service", f"garam-{broker}-external", "--subresource=status", "--type=merge",
                        "--patch", json.dumps({"status": {"loadBalancer": {"ingress": [{"ip": address}]}}}))


@pytest.fixture(scope="module")
def release() -> typing.Iterator[Release]:
    with contextlib.closing(Release("existing", VALUES)) as made:
        made.put_secret("passwords", SECRET)
        put_certificate(made, "old", trusted=["old"])
        with concurrent.futures.ThreadPoolExecutor() as pool:
            assigning = pool.submit(assign_load_balancers, made)
            made.deploy()
            assigning.result()
        yield made


def settings_of(release: Release, user: str) -> str:
    trusted = "".join(authority(release, name).read_text() for name in ("old", "new"))
    return release.client_file(user, PASSWORDS[user], trusted)


@pytest.fixture(scope="module")
def load(release: Release) -> typing.Iterator[Load]:
    running = Load(release.directory, f"{BALANCERS[0]}:19092", settings_of(release, "admin"), OUTSIDE)
    yield running
    running.finish()


def test_brokers_advertise_their_load_balancers(release: Release) -> None:
    for user in PASSWORDS:
        listed = run(*OUTSIDE, "garam", "cluster", "brokers", "--json", "--brokers", f"{BALANCERS[1]}:19092",
                     "--command-config", settings_of(release, user)).stdout
        assert [broker["address"] for broker in json.loads(listed)] == [f"{address}:19092" for address in BALANCERS]
    assert release.get("secrets", "--selector=app.kubernetes.io/name=garam")["items"] == []


def rotate(release: Release, issuer: str, trusted: list[str]) -> None:
    certificate = put_certificate(release, issuer, trusted)
    # The kubelet updates the files within a minute or two, or when the pod changes.
    release.kubectl("annotate", "pods", "--all", "--overwrite", f"changed={uuid.uuid4()}")
    for pod in release.pods().values():
        address = (pod["status"]["podIP"], 9092)
        wait(lambda address=address: ssl.get_server_certificate(address) == certificate, "the certificate is in use")


def test_certificates_and_their_authority_change_without_a_restart(release: Release, load: Load) -> None:
    first = release.processes()
    with load.step("a renewed certificate, and a new authority"):
        rotate(release, "old", trusted=["old", "new"])
        rotate(release, "new", trusted=["old", "new"])
        rotate(release, "new", trusted=["new"])
    assert release.processes() == first
    with load.step("a restart with the new authority"):
        release.delete("pod/garam-1")
        release.await_healthy()
