"""Private network and mount namespaces, for root and for other users."""
import os
import subprocess

import pytest


def unshare(*options):
    """Returns a command prefix. Skips the test where namespaces are forbidden, as in an unprivileged container."""
    prefix = ["unshare", *options, *([] if os.geteuid() == 0 else ["--map-root-user"])]
    tried = subprocess.run([*prefix, "true"], capture_output=True, text=True, check=False)
    if tried.returncode != 0:
        pytest.skip(f"namespaces are not allowed here: {tried.stderr.strip()}")
    return prefix


def private_network():
    """A command prefix for a network in which all ports of 127.0.0.1 are free."""
    return [*unshare("--net"), "sh", "-c", 'ip link set lo up && exec "$@"', "sh"]
