"""Secured clusters for tests, with certificates, users, and the settings of their clients.

    security = secure.configure(make_cluster(3), "SASL_SSL")
    security.cluster.start()               # The cluster's own connections log in as the super user.
    with security.connect("alice") as connection: …

The settings are those of Kafka's tutorials, so they also work with GARAMD=kafka.
"""
import base64
import dataclasses
import hashlib
import hmac
import json
import os
import pathlib
import ssl
import subprocess
import time

from support.cluster import eventually
from tools.cluster import properties, wire

SCRAM_MECHANISMS = {"SCRAM-SHA-256": (1, "sha256"), "SCRAM-SHA-512": (2, "sha512")}
ADMIN = "admin"
USERS = (ADMIN, "alice", "bob")
AUTHORIZER = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
MODULES = {
    "PLAIN": "org.apache.kafka.common.security.plain.PlainLoginModule",
    "SCRAM-SHA-256": "org.apache.kafka.common.security.scram.ScramLoginModule",
    "SCRAM-SHA-512": "org.apache.kafka.common.security.scram.ScramLoginModule",
    "OAUTHBEARER": "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule",
}
LITERAL, PREFIXED = 3, 4
DENY, ALLOW = 2, 3
RESOURCE_TYPES = {"topic": 2, "group": 3, "cluster": 4, "transactional_id": 5}
OPERATIONS = {"All": 2, "Read": 3, "Write": 4, "Create": 5, "Delete": 6, "Alter": 7, "Describe": 8,
              "ClusterAction": 9, "DescribeConfigs": 10, "AlterConfigs": 11, "IdempotentWrite": 12}


class LoginFailed(Exception):
    """Its arguments are the error code and the broker's message."""


def password_of(user):
    return f"{user}-secret"


def unsigned_token(user, seconds=3600):
    now = int(time.time())
    parts = ({"alg": "none"}, {"sub": user, "iat": min(now, now + seconds - 1), "exp": now + seconds})
    return "".join(base64.urlsafe_b64encode(json.dumps(part).encode()).decode().rstrip("=") + "." for part in parts)


def openssl(*arguments):
    ended = subprocess.run(["openssl", *map(str, arguments)], capture_output=True, text=True, check=False)
    assert ended.returncode == 0, ended.stderr


@dataclasses.dataclass
class Identity:
    key: pathlib.Path
    certificate: pathlib.Path
    pem: pathlib.Path  # The key and the certificate: a key store of type PEM.


class Authority:
    """A certificate authority in a directory of its own."""

    NEW_KEY = ("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes")

    def __init__(self, directory):
        self.directory = pathlib.Path(directory)
        self.directory.mkdir(parents=True)
        self.key, self.certificate = self.directory / "ca.key", self.directory / "ca.crt"
        openssl("req", "-x509", *self.NEW_KEY, "-keyout", self.key, "-out", self.certificate, "-days", 365,
                "-subj", f"/CN={self.directory.name}", "-addext", "keyUsage=critical,keyCertSign,cRLSign")

    def issue(self, name, subject=None, names=(), days=90):
        """Replaces the files of an earlier certificate of that name. `names` are like "DNS:localhost"."""
        made = Identity(*(self.directory / f"{name}.{suffix}" for suffix in ("key", "crt", "pem")))
        alternatives = ["-addext", f"subjectAltName={','.join(names)}"] if names else []
        openssl("req", "-x509", *self.NEW_KEY, "-keyout", made.key, "-out", made.certificate, "-days", days,
                "-CA", self.certificate, "-CAkey", self.key, "-subj", subject or f"/CN={name}",
                "-addext", "basicConstraints=CA:FALSE", *alternatives)
        partial = made.pem.with_suffix(".partial")
        partial.write_text(made.key.read_text() + made.certificate.read_text())
        partial.replace(made.pem)
        return made

    def revoke(self, *identities, expired=False):
        """Replaces the revocation list with one of exactly these certificates, and returns its path."""
        index, config, partial = (self.directory / name for name in ("index", "ca.cnf", "crl.partial"))
        index.write_text("")
        config.write_text(f"[ca]\ndefault_ca=own\n[own]\ndatabase={index}\ndefault_md=sha256\ndefault_crl_days=9\n")
        command = ("ca", "-config", config, "-cert", self.certificate, "-keyfile", self.key)
        for identity in identities:
            openssl(*command, "-revoke", identity.certificate)
        dates = ("-crl_lastupdate", "200101000000Z", "-crl_nextupdate", "200102000000Z") if expired else ()
        openssl(*command, "-gencrl", "-out", partial, *dates)
        return partial.replace(self.directory / "crl.pem")


def handshake(connection, mechanism, version=1):
    """Returns the error code and the listener's mechanisms."""
    response = connection.call("SaslHandshake", version, mechanism=mechanism)
    return response["error_code"], response["mechanisms"]


def authenticate(connection, token):
    """Returns the broker's token and the session's lifetime in milliseconds."""
    response = connection.call("SaslAuthenticate", 1, auth_bytes=token)
    if response["error_code"]:
        raise LoginFailed(response["error_code"], response["error_message"])
    return response["auth_bytes"], response["session_lifetime_ms"]


def scram(send, user, password, mechanism, final_nonce=lambda own, whole: whole):
    """Runs the exchange with send(token), which returns what `authenticate` does."""
    digest = SCRAM_MECHANISMS[mechanism][1]
    nonce = os.urandom(12).hex()
    first = f"n={user.replace('=', '=3D').replace(',', '=2C')},r={nonce}"
    challenge = send(f"n,,{first}".encode())[0].decode()
    fields = dict(field.split("=", 1) for field in challenge.split(","))
    salted = hashlib.pbkdf2_hmac(digest, password.encode(), base64.b64decode(fields["s"]), int(fields["i"]))
    key = hmac.digest(salted, b"Client Key", digest)
    final = f"c=biws,r={final_nonce(nonce, fields['r'])}"
    message = f"{first},{challenge},{final}".encode()
    signature = hmac.digest(hashlib.new(digest, key).digest(), message, digest)
    proof = base64.b64encode(bytes(a ^ b for a, b in zip(key, signature, strict=True))).decode()
    verifier, lifetime_ms = send(f"{final},p={proof}".encode())
    server_key = hmac.digest(salted, b"Server Key", digest)
    assert verifier == b"v=" + base64.b64encode(hmac.digest(server_key, message, digest))
    return lifetime_ms


def log_in(connection, user, password=None, mechanism="PLAIN"):
    """Returns the session's lifetime in milliseconds. For OAUTHBEARER, `password` is the token."""
    error, mechanisms = handshake(connection, mechanism)
    if error:
        raise LoginFailed(error, mechanisms)
    password = password_of(user) if password is None else password
    if mechanism == "PLAIN":
        return authenticate(connection, f"\0{user}\0{password}".encode())[1]
    if mechanism != "OAUTHBEARER":
        return scram(lambda token: authenticate(connection, token), user, password, mechanism)
    challenge, lifetime_ms = authenticate(connection, f"n,,\1auth=Bearer {password}\1\1".encode())
    return authenticate(connection, b"\1")[1] if challenge else lifetime_ms


class Security:
    """The security of one cluster, whose only client listener is named after its protocol."""

    def __init__(self, cluster, protocol):
        self.cluster = cluster
        self.protocol = protocol
        self.tls, self.sasl = protocol.endswith("SSL"), protocol.startswith("SASL")
        self.directory = cluster[1].data.parent
        self.authority = Authority(self.directory / "authority")
        self.identities = {}

    def issue_broker_certificate(self, days=90):
        """All brokers share one key store. A second call replaces it."""
        return self.authority.issue("broker", names=("DNS:localhost", f"IP:{self.cluster[1].host}"), days=days)

    def identity(self, user):
        if user not in self.identities:
            self.identities[user] = self.authority.issue(user)
        return self.identities[user]

    def tls_context(self, user=None):
        """With a user, the client sends that user's certificate."""
        context = ssl.create_default_context(cafile=self.authority.certificate)
        if user:
            context.load_cert_chain(self.identity(user).pem)
        return context

    def start_session(self, connection, user, password=None, mechanism="PLAIN"):
        """Without a user, only the TLS handshake is made. Closes the connection on failure."""
        try:
            if self.tls:
                context = self.tls_context(None if self.sasl else user)
                connection.socket = context.wrap_socket(connection.socket, server_hostname="localhost")
            if self.sasl and user:
                log_in(connection, user, password, mechanism)
        except Exception:
            connection.close()
            raise
        return connection

    def connect(self, user, password=None, mechanism="PLAIN", node=None):
        """A wire.Connection of that user to the node, or to the first running broker."""
        broker = self.cluster[node] if node else self.cluster.running()[0]
        return self.start_session(broker.connect_plain(), user, password, mechanism)

    def add_acl(self, user, operation, resource_type, name="kafka-cluster", prefixed=False, deny=False, host="*"):
        """Other brokers than the first running one may apply the ACL a moment later."""
        acl = {"resource_type": RESOURCE_TYPES[resource_type], "resource_name": name,
               "resource_pattern_type": PREFIXED if prefixed else LITERAL, "principal": f"User:{user}", "host": host,
               "operation": OPERATIONS[operation], "permission_type": DENY if deny else ALLOW}
        with self.connect(ADMIN) as connection:
            (result,) = connection.call("CreateAcls", 1, creations=[acl])["results"]
        assert result["error_code"] == wire.NONE

    def remove_acl(self, user, operation, resource_type, name="kafka-cluster", prefixed=False, deny=False, host="*"):
        acl = {"resource_type_filter": RESOURCE_TYPES[resource_type], "resource_name_filter": name,
               "pattern_type_filter": PREFIXED if prefixed else LITERAL, "principal_filter": f"User:{user}",
               "host_filter": host, "operation": OPERATIONS[operation], "permission_type": DENY if deny else ALLOW}
        with self.connect(ADMIN) as connection:
            (result,) = connection.call("DeleteAcls", 1, filters=[acl])["filter_results"]
        assert result["error_code"] == wire.NONE

    def add_scram_user(self, user, mechanism):
        """Returns when the user can log in on every running broker."""
        number, digest = SCRAM_MECHANISMS[mechanism]
        salt = os.urandom(16)
        credential = {"name": user, "mechanism": number, "iterations": 4096, "salt": salt,
                      "salted_password": hashlib.pbkdf2_hmac(digest, password_of(user).encode(), salt, 4096)}
        with self.connect(ADMIN) as connection:
            connection.call("AlterUserScramCredentials", 0, upsertions=[credential])
        for broker in self.cluster.running():
            eventually(lambda node=broker.node: self.can_log_in(user, mechanism=mechanism, node=node),
                       what=f"a login of {user} with {mechanism}")

    def can_log_in(self, user, password=None, mechanism="PLAIN", node=None):
        try:
            with self.connect(user, password, mechanism, node) as connection:
                return bool(connection.metadata().brokers)
        except (LoginFailed, ssl.SSLError):
            return False
        except (wire.ConnectionLost, ConnectionResetError, BrokenPipeError):
            # In TLSv1.3 a client can see the close before the alert that rejects its certificate.
            if self.sasl:
                raise
            return False

    def java_settings(self, user, mechanism="PLAIN"):
        settings = {"security.protocol": self.protocol}
        if self.tls:
            settings |= {"ssl.truststore.type": "PEM", "ssl.truststore.location": str(self.authority.certificate)}
        if self.sasl:
            options = (f'unsecuredLoginStringClaim_sub="{user}"' if mechanism == "OAUTHBEARER"
                       else f'username="{user}" password="{password_of(user)}"')
            settings |= {"sasl.mechanism": mechanism, "sasl.jaas.config": f"{MODULES[mechanism]} required {options};"}
        elif self.tls:
            settings |= {"ssl.keystore.type": "PEM", "ssl.keystore.location": str(self.identity(user).pem)}
        return settings

    def properties_file(self, user, mechanism="PLAIN"):
        """A file for --command-config and its relatives."""
        path = self.directory / f"{user}-{mechanism}.properties"
        properties.write(path, self.java_settings(user, mechanism))
        return path

    def rdkafka_settings(self, user, mechanism="PLAIN"):
        settings = {"security.protocol": self.protocol}
        if self.tls:
            settings["ssl.ca.location"] = str(self.authority.certificate)
        if self.sasl and mechanism == "OAUTHBEARER":
            settings |= {"sasl.mechanism": mechanism, "enable.sasl.oauthbearer.unsecure.jwt": "true",
                         "sasl.oauthbearer.config": f"principal={user}"}
        elif self.sasl:
            settings |= {"sasl.mechanism": mechanism, "sasl.username": user, "sasl.password": password_of(user)}
        elif self.tls:
            identity = self.identity(user)
            settings |= {"ssl.key.location": str(identity.key), "ssl.certificate.location": str(identity.certificate)}
        return settings

    def broker_settings(self, users, mechanisms, authorizer):
        prefix = f"listener.name.{self.protocol.lower()}"
        settings = {"inter.broker.listener.name": self.protocol,
                    "listener.security.protocol.map": f"{self.protocol}:{self.protocol},CONTROLLER:PLAINTEXT"}
        if self.tls:
            settings |= {"ssl.keystore.type": "PEM", "ssl.keystore.location": self.issue_broker_certificate().pem,
                         "ssl.truststore.type": "PEM", "ssl.truststore.location": self.authority.certificate}
        if self.tls and not self.sasl:
            settings |= {"ssl.client.auth": "required", "ssl.principal.mapping.rules": "RULE:^CN=(.*)$/$1/"}
        if self.sasl:
            settings |= {"sasl.enabled.mechanisms": ",".join(mechanisms),
                         "sasl.mechanism.inter.broker.protocol": "PLAIN"}
            listed = " ".join(f'user_{user}="{password_of(user)}"' for user in ("broker", *users))
            options = {"PLAIN": f' username="broker" password="{password_of("broker")}" {listed}',
                       "OAUTHBEARER": ' unsecuredLoginStringClaim_sub="broker"'}
            for name in mechanisms:
                settings[f"{prefix}.{name.lower()}.sasl.jaas.config"] = \
                    f"{MODULES[name]} required{options.get(name, '')};"
        if authorizer:
            # Kafka's brokers are anonymous on the controller listener.
            anonymous = ";User:ANONYMOUS" if os.environ.get("GARAMD") == "kafka" else ""
            settings |= {"authorizer.class.name": AUTHORIZER, "super.users": f"User:{ADMIN};User:broker{anonymous}"}
        return settings


def configure(cluster, protocol="SASL_PLAINTEXT", users=USERS, mechanisms=("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"),
              authorizer=True):
    """Secures a cluster that has not started. Settings that the test has given win. `users` are PLAIN users."""
    security = Security(cluster, protocol)
    settings = security.broker_settings(users, mechanisms, authorizer)
    cluster.listener = protocol
    cluster.move(cluster.ports)
    for broker in cluster.brokers.values():
        broker.settings = {**settings, **broker.settings}
        broker.start_session = lambda connection: security.start_session(connection, ADMIN)
    return security
