"""The host names by which the brokers know each other, and a DNS server for them.

The server does not respond for a name that is withdrawn. Docker's does the same for a stopped container
on a machine that is offline. Call this only in the run's own network and mount namespaces.
"""
import subprocess
import sys

from network import CLIENTS, address
from support import silent_dns


def name(node):
    return f"broker{node}"


class Names:
    def __init__(self, directory, nodes):
        self.hosts = directory / "hosts"
        self.hosts.mkdir()
        for node in nodes:
            self.publish(node)
        resolver = directory / "resolv.conf"
        resolver.write_text(f"nameserver {CLIENTS}\n")
        subprocess.run(["mount", "--bind", resolver, "/etc/resolv.conf"], check=True)
        self.server = subprocess.Popen(
            ["setpriv", "--pdeathsig", "KILL", sys.executable, silent_dns.__file__, self.hosts, CLIENTS],
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True)
        assert self.server.stdout.readline() == "ready\n"

    def publish(self, node):
        (self.hosts / name(node)).write_text(address(node))

    def withdraw(self, node):
        (self.hosts / name(node)).unlink()

    def close(self):
        self.server.kill()
        self.server.wait()
