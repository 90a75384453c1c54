"""Apache Kafka: three combined KRaft nodes from jars of Maven Central."""

import fcntl
import shutil
import subprocess
import sys

from harness.driver import delay_proxy, paths, procfs
from harness.driver.cluster import Cluster
from tools.cluster import properties
from tools.cluster.readiness import StartError

LONG_MAX = 9223372036854775807

#: Configuration A is Kafka's own defaults; B is tuned for two cores.
TUNED = {
    "num.network.threads": 2,
    "num.io.threads": 4,
    "num.replica.fetchers": 1,
    "background.threads": 4,
    "log.cleaner.threads": 1,
    "auto.leader.rebalance.enable": "false",
    "offsets.topic.num.partitions": 3,
    "group.initial.rebalance.delay.ms": 0,
    "replica.fetch.wait.max.ms": 500,
    "num.recovery.threads.per.data.dir": 2,
    # The kernel sizes the buffers, as it does for Garam. Kafka's defaults of 64 and 100 KiB slow large responses.
    "socket.send.buffer.bytes": -1,
    "socket.receive.buffer.bytes": -1,
    "replica.socket.receive.buffer.bytes": -1,
}

HEAP = ["-Xms1g", "-Xmx1g", "-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20",
        "-XX:InitiatingHeapOccupancyPercent=35", "-XX:+ExplicitGCInvokesConcurrent",
        "-Djava.awt.headless=true",
        procfs.KEEP_COMPILER_THREADS]
CLUSTER_ID = "4L6g3nShT-eMCtK--X86sw"


class Kafka(Cluster):
    name = "kafka"
    modes = {"P": {}, "F": {"flush.messages": 1}}

    def __init__(self, brokers=3, tuned=True, uses_tls=False, settings=None):
        super().__init__(brokers, uses_tls)
        self.settings = (TUNED if tuned else {}) | (settings or {})
        self.label = f"Kafka {paths.KAFKA_VERSION}, config {'B (tuned)' if tuned else 'A (stock)'}"

    def version(self):
        return self.label

    def compiler_cpu_s(self) -> float:
        return sum(procfs.compiler_seconds(pid) for pid in self.pids())

    def _java(self):
        return ["java", *HEAP, "-cp", f"{paths.KAFKA_JARS}/*"]

    def command(self, node):
        return [*self._java(), "kafka.Kafka", str(self.config(node))]

    def _replication_port(self, node: int) -> int:
        return self.base_port + 200 + node - 1

    def proxied_ports(self) -> list[int]:
        return super().proxied_ports() + [self._replication_port(node) for node in self.nodes()]

    def _proxied_listeners(self, node: int) -> dict[str, str]:
        """Replication gets a listener of its own, so that the proxy does not delay clients."""
        def listeners(host: str) -> str:
            return (f"{self.listener}://127.0.0.1:{self.port(node)},CONTROLLER://{host}:{self.peer_port(node)},"
                    f"REPLICATION://{host}:{self._replication_port(node)}")

        protocols = ",".join(f"{name}:{self.listener}" for name in (self.listener, "CONTROLLER", "REPLICATION"))
        return {"listeners": listeners(delay_proxy.BACK_HOST),
                "advertised.listeners": listeners(delay_proxy.FRONT_HOST),
                "listener.security.protocol.map": protocols, "inter.broker.listener.name": "REPLICATION"}

    def configure(self):
        fetch_jars()
        security = self.set_up_tls()
        for node in self.nodes():
            self.folder(node).mkdir(parents=True)
            settings = self.common_settings(node) | {
                "process.roles": "broker,controller",
                "listeners": f"{self.listener}://127.0.0.1:{self.port(node)},"
                             f"CONTROLLER://127.0.0.1:{self.peer_port(node)}",
                "controller.listener.names": "CONTROLLER",
                "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT",
                "default.replication.factor": min(3, self.brokers),
                "offsets.topic.replication.factor": min(3, self.brokers),
                # Space of deleted topics comes back between two scenarios.
                "log.segment.delete.delay.ms": 200,
                "log.initial.task.delay.ms": 1000,
            } | security | (self._proxied_listeners(node) if self.is_behind_proxy else {}) | self.settings
            properties.write(self.config(node), settings)
        self.format(self.nodes())

    def format(self, nodes):
        # A short-lived JVM starts faster without its optimizing compiler.
        running = [subprocess.Popen(
            ["java", "-XX:TieredStopAtLevel=1", "-cp", f"{paths.KAFKA_JARS}/*", "kafka.tools.StorageTool",
             "format", "-t", CLUSTER_ID, "-c", str(self.config(node))],
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) for node in nodes]
        outputs = [process.communicate()[0] for process in running]
        for process, output in zip(running, outputs):
            if process.returncode != 0:
                raise StartError(f"Kafka's storage was not formatted:\n{output}")

    def wipe_node(self, node):
        super().wipe_node(node)
        self.format([node])


def missing_tool():
    return next((tool for tool in ("java", "mvn") if shutil.which(tool) is None), None)


def fetch_jars(name=f"Kafka {paths.KAFKA_VERSION}", pom=paths.KAFKA_POM, directory=paths.KAFKA_JARS):
    """Fetches the jars unless they were fetched completely with the present pom.xml."""
    if tool := missing_tool():
        raise StartError(f"{tool} is missing: install Java 25 and Maven 3.10")
    directory.parent.mkdir(parents=True, exist_ok=True)
    marker = directory / "complete"
    with open(directory.parent / "lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if marker.exists() and marker.read_bytes() == pom.read_bytes():
            return
        print(f"fetching {name} from Maven Central", file=sys.stderr, flush=True)
        shutil.rmtree(directory, ignore_errors=True)
        done = subprocess.run(
            ["mvn", "-q", "-B", "-f", str(pom),
             "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies",
             "-DincludeScope=runtime", f"-DoutputDirectory={directory}"], capture_output=True, text=True)
        if done.returncode != 0:
            raise StartError(f"the jars of {name} could not be fetched:\n{done.stdout}{done.stderr}")
        marker.write_bytes(pom.read_bytes())
