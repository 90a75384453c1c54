"""The certificates and the super user of `./dev cluster --secure`. Standard library only."""
import os
import pathlib
import re
import shutil
import ssl
import subprocess

from tools.cluster import properties, wire
from tools.cluster.ports import HOST

PROTOCOL = "SASL_SSL"
RELEASE_COMMANDS = pathlib.Path(__file__).resolve().parent.parent / "build" / "release" / "bin"


class SecurityError(Exception):
    """The message is one line for the user."""


def directory_in(data: pathlib.Path) -> pathlib.Path:
    return data / "security"


def find_garam(garamd: str) -> str:
    """GARAM, or else the command beside the broker's program, or else the release build's."""
    places = f"{pathlib.Path(garamd).parent}{os.pathsep}{RELEASE_COMMANDS}"
    found = os.environ.get("GARAM") or shutil.which("garam", path=places)
    if not found:
        raise SecurityError("--secure needs the garam command: run ./dev build, or set GARAM to its path")
    return found


def create(data: pathlib.Path, garamd: str, bootstrap: str) -> str:
    """Creates the files that are missing, and returns the settings for clients as text."""
    ended = subprocess.run(
        [find_garam(garamd), "security", "init", directory_in(data), "--hosts", f"localhost,{HOST}",
         "--brokers", bootstrap], stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    if ended.returncode != 0:
        raise SecurityError(" ".join(ended.stderr.split()))
    # The first paragraph explains how to configure the brokers.
    return ended.stdout.partition("\n\n")[2].rstrip()


def broker_settings(data: pathlib.Path) -> dict[str, str]:
    """The values keep the escapes of a properties file."""
    return properties.read(directory_in(data) / "broker.properties") | {
        "inter.broker.listener.name": PROTOCOL,
        "listener.security.protocol.map": f"{PROTOCOL}:{PROTOCOL},GARAM_HTTP:{PROTOCOL}",
        "garam.peer.security": "require",
    }


def authority_file(data: pathlib.Path) -> pathlib.Path:
    return directory_in(data) / "ca.pem"


def admin_login(data: pathlib.Path) -> tuple[str, str]:
    """The super user's name and password."""
    path = directory_in(data) / "admin.properties"
    found = re.search(r'username="([^"]*)" password="([^"]*)"', path.read_text()) if path.exists() else None
    if not found:
        raise SecurityError(f"{path} does not have the super user's password")
    return found[1], found[2]


def log_in(connection: wire.Connection, data: pathlib.Path) -> None:
    """Starts TLS and logs in as the super user. Raises OSError or wire.ConnectionLost."""
    user, password = admin_login(data)
    context = ssl.create_default_context(cafile=authority_file(data))
    connection.socket = context.wrap_socket(connection.socket, server_hostname=HOST)
    error = (connection.call("SaslHandshake", 1, mechanism="PLAIN")["error_code"]
             or connection.call("SaslAuthenticate", 1, auth_bytes=f"\0{user}\0{password}".encode())["error_code"])
    if error:
        raise PermissionError(f"the login of {user} failed with error {error}")
