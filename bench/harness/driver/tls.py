"""Certificates and settings for TLS on all listeners. Garam and Kafka get the same ones."""

import pathlib
import subprocess

NEW_KEY = ("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes")


def authority_file(directory: pathlib.Path) -> pathlib.Path:
    return directory / "ca.crt"


def client_file(directory: pathlib.Path) -> pathlib.Path:
    return directory / "client.properties"


def _new_certificate(directory: pathlib.Path, name: str, *options: str) -> None:
    subprocess.run(["openssl", "req", "-x509", *NEW_KEY, "-keyout", f"{name}.key", "-out", f"{name}.crt",
                    "-subj", f"/CN={name}", *options], cwd=directory, check=True, capture_output=True)


def set_up(directory: pathlib.Path) -> dict[str, object]:
    """Writes the certificates and the clients' properties to `directory`, and returns the brokers' settings."""
    directory.mkdir(parents=True, exist_ok=True)
    _new_certificate(directory, "ca", "-addext", "keyUsage=critical,keyCertSign")
    _new_certificate(directory, "broker", "-CA", "ca.crt", "-CAkey", "ca.key",
                     "-addext", "basicConstraints=CA:FALSE", "-addext", "subjectAltName=IP:127.0.0.1")
    store = directory / "broker.pem"
    store.write_text((directory / "broker.key").read_text() + (directory / "broker.crt").read_text())
    trust = {"ssl.truststore.type": "PEM", "ssl.truststore.location": authority_file(directory)}
    client = {"security.protocol": "SSL", **trust}
    client_file(directory).write_text("".join(f"{key}={value}\n" for key, value in client.items()))
    return {"listener.security.protocol.map": "SSL:SSL,CONTROLLER:SSL", "inter.broker.listener.name": "SSL",
            "ssl.keystore.type": "PEM", "ssl.keystore.location": store, **trust}
