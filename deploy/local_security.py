"""The certificates and the super user of `./dev cluster --secure`. Standard library only."""
import os
import pathlib
import re
import shutil
import subprocess

import cluster_probe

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


def create(data: pathlib.Path, garamd: str, host: str, bootstrap: str) -> str:
    """Creates the files that are missing, and returns the settings for clients as text."""
    ended = subprocess.run(
        [find_garam(garamd), "security", "init", directory_in(data), "--hosts", f"localhost,{host}",
         "--brokers", bootstrap], stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    if ended.returncode != 0:
        raise SecurityError(" ".join(ended.stderr.split()))
    # The first paragraph explains how to configure the brokers.
    return ended.stdout.partition("\n\n")[2].rstrip()


def broker_settings(data: pathlib.Path) -> dict[str, str]:
    """The values keep the escapes of a properties file."""
    lines = (directory_in(data) / "broker.properties").read_text().splitlines()
    return dict(line.split("=", 1) for line in lines if "=" in line and line[0] != "#") | {
        "inter.broker.listener.name": PROTOCOL,
        "listener.security.protocol.map": f"{PROTOCOL}:{PROTOCOL},GARAM_HTTP:{PROTOCOL}",
        "garam.peer.security": "require",
    }


def admin_login(data: pathlib.Path) -> cluster_probe.Login:
    path = directory_in(data) / "admin.properties"
    found = re.search(r'username="([^"]*)" password="([^"]*)"', path.read_text()) if path.exists() else None
    if not found:
        raise SecurityError(f"{path} does not have the super user's password")
    return cluster_probe.Login(str(directory_in(data) / "ca.pem"), found[1], found[2])
