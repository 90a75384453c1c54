"""Three brokers on the loopback interface: what is the same for Garam and for Kafka."""

import os
import shutil
import signal
import subprocess
import time

from harness.driver import load, paths, procfs, tls
from tools.cluster import ports, readiness
from tools.cluster.broker import BrokerProcess, address_settings, stop_all, voter_list


class Cluster:
    """One cluster; start() and stop() may alternate. Its data folder is removed by wipe()."""

    name = "?"
    #: Topic settings for acknowledging after (F) and without (P) a flush to the disk.
    modes = {}

    def __init__(self, brokers=3, uses_tls=False):
        self.brokers = brokers
        self.uses_tls = uses_tls
        self.listener = "SSL" if uses_tls else "PLAINTEXT"
        # No other cluster in this network namespace has these ports, so none has this directory either.
        self.block = ports.reserve_unused(ports.BENCHMARK_POOL)
        self.base_port = self.block.ports.start
        self.data = paths.DATA / f"cluster-{os.stat('/proc/self/ns/net').st_ino}-{self.base_port}"
        self.members = {node: BrokerProcess(self.data, node) for node in self.nodes()}
        self.ready_s = None
        self.is_behind_proxy = False  # Whether the brokers reach each other through delay_proxy.py.

    # What a kind of cluster says.
    def command(self, node):
        raise NotImplementedError

    def configure(self):
        """Writes the configuration of all nodes into a fresh data folder."""
        raise NotImplementedError

    def version(self):
        raise NotImplementedError

    def compiler_cpu_s(self) -> float:
        """The CPU time that the brokers have spent on compiling their own code."""
        return 0.0

    # What is common.
    def nodes(self):
        return range(1, self.brokers + 1)

    def port(self, node):
        return self.base_port + node - 1

    def peer_port(self, node):
        return self.base_port + 100 + node - 1

    def proxied_ports(self) -> list[int]:
        """The ports that brokers connect to, if they are behind the proxy."""
        return [self.peer_port(node) for node in self.nodes()]

    def folder(self, node):
        return self.members[node].data

    def config(self, node):
        return self.members[node].config

    @property
    def bootstrap(self):
        return ",".join(f"127.0.0.1:{self.port(node)}" for node in self.nodes())

    @property
    def processes(self):
        """The last process of each broker that was started since stop()."""
        return {node: member.process for node, member in self.members.items() if member.process}

    def common_settings(self, node):
        voters = voter_list({voter: self.peer_port(voter) for voter in self.nodes()})
        return {"node.id": node, **address_settings(self.listener, self.port(node), voters),
                "log.dirs": self.folder(node), "min.insync.replicas": min(2, self.brokers)}

    def set_up_tls(self) -> dict[str, object]:
        """Returns the brokers' settings for TLS, if the cluster uses it."""
        return tls.set_up(self.data) if self.uses_tls else {}

    def wipe(self, trims=True):
        shutil.rmtree(self.data, ignore_errors=True)
        if trims:
            subprocess.run(["sync"], check=False)
            if shutil.which("fstrim"):
                subprocess.run(["fstrim", "/"], check=False, capture_output=True)

    def wipe_node(self, node):
        """Gives a stopped broker an empty data directory."""
        self.members[node].wipe()

    def start(self):
        """Starts all brokers; returns the seconds from the first exec until each lists all."""
        began = time.monotonic()
        for node in self.nodes():
            self.start_node(node)
        self.wait_ready()
        self.ready_s = time.monotonic() - began
        return self.ready_s

    def start_node(self, node):
        self.members[node].launch(self.command(node), cwd=self.data)

    def wait_ready(self, seconds=90):
        """Asks with the load generator, because its retries are part of the measured start."""
        started = [self.members[node] for node in self.processes]
        with subprocess.Popen(load.command(self, "ready", "--seconds", seconds), stderr=subprocess.PIPE,
                              text=True) as waiting:
            try:
                readiness.wait_ready(started, lambda: "no response" if waiting.poll() is None else "", 2 * seconds)
            except readiness.StartError as error:
                raise readiness.StartError(f"{self.name}: {error}") from None
            finally:
                waiting.kill()
            if waiting.returncode != 0:
                raise readiness.StartError(f"{self.name}: {waiting.stderr.read().strip()}{started[0].log_tail(15)}")

    def pids(self):
        return [p.pid for p in self.processes.values() if p.poll() is None]

    def usage(self):
        return procfs.usage_of(self.pids())

    def signal_node(self, node, number):
        self.members[node].signal(number)

    def wait_node(self, node, seconds=60):
        self.members[node].wait(seconds)

    def stop(self, number=signal.SIGTERM):
        stop_all(self.members.values(), number)
        for member in self.members.values():
            member.process = None
