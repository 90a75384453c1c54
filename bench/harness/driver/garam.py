"""Garam: three brokers of this build."""

import subprocess

from harness.driver import delay_proxy, paths
from harness.driver.cluster import Cluster
from harness.driver.kafka import LONG_MAX
from tools.cluster import properties
from tools.cluster.readiness import StartError


class Garam(Cluster):
    name = "garam"
    #: F is Garam's default.
    #: In P, Kafka leaves the flush to the kernel, which by default writes a page after 30 s.
    modes = {"P": {"flush.messages": LONG_MAX, "flush.ms": 30_000}, "F": {}}

    def __init__(self, brokers=3, settings=None, metrics=False, garamd=paths.GARAMD, uses_tls=False):
        super().__init__(brokers, uses_tls)
        self.settings = settings or {}
        self.metrics = metrics
        self.garamd = garamd

    def metrics_port(self, node):
        return self.base_port + 200 + node - 1

    def version(self):
        if self.garamd != paths.GARAMD:
            printed = subprocess.run([self.garamd, "--version"], capture_output=True, text=True).stdout
            return f"Garam from the file {self.garamd.name} ({printed.strip()})"
        commit = subprocess.run(["git", "-C", str(paths.ROOT), "rev-parse", "--short", "HEAD"],
                                capture_output=True, text=True).stdout.strip()
        return f"Garam {commit}"

    def command(self, node):
        return [str(self.garamd), "--config", str(self.config(node))]

    def configure(self):
        if not self.garamd.exists():
            raise StartError(f"{self.garamd} is not built: run ./dev build optimized")
        security = self.set_up_tls()
        if self.uses_tls:
            # The brokers must not fall back to open connections between them.
            security["garam.peer.security"] = "require"
        for node in self.nodes():
            self.folder(node).mkdir(parents=True)
            metrics = {"garam.http.listener": f"127.0.0.1:{self.metrics_port(node)}"} if self.metrics else {}
            settings = self.common_settings(node) | security | self.settings | metrics
            if self.is_behind_proxy:
                settings["garam.control.listener"] = f"{delay_proxy.BACK_HOST}:{self.peer_port(node)}"
            properties.write(self.config(node), settings)
