"""What a step of a scenario works with: one running cluster, the run's size, and a place for results."""

import contextlib
import dataclasses
import functools
import itertools
import os
import signal
import time
from collections.abc import Callable, Iterator, Mapping

from harness import clients
from harness.clients import Client, Result
from harness.driver import load, paths, procfs, scenarios
from harness.driver.cluster import Cluster
from harness.sizes import Size

MODES = ("P", "F")
WAIT_S = 300
#: A light load on one partition, whose latency shows stalls. Kafka processes a connection's requests sequentially, so
#: a single producer could not sustain this rate on a busy cluster.
PROBE_PER_S = 200
PROBE = ("produce", *scenarios.Shape(record_bytes=100, batch_bytes=0, producers=20, rate=PROBE_PER_S).options())
TOPIC_NUMBERS = itertools.count(1)


def create_topic(cluster: Cluster, topic: str, partitions: int, configs: Mapping[str, object]) -> None:
    """Does not wait for leaders. `garam-bench create` would request the metadata so often that it slows a creation."""
    command = [paths.KAFKA_TOPICS, "--bootstrap-server", cluster.bootstrap, *load.security(cluster),
               "--create", "--topic", topic, "--partitions", partitions,
               "--replication-factor", min(3, cluster.brokers)]
    for key, value in configs.items():
        command += ["--config", f"{key}={value}"]
    clients.output_of(command)


@dataclasses.dataclass
class Trial:
    cluster: Cluster
    size: Size
    note: Callable[[str, Result], None]  # Stores the metrics of a measurement under its name.
    note_version: Callable[[str], None]
    first_of_kafka: Callable[[str], Result]  # Kafka's first result with this name in the run, or an empty one.
    topics: list[str] = dataclasses.field(default_factory=list)
    stored: str | None = None  # A filled topic that the steps of a scenario share. All topics stay until its end.

    @property
    def is_kafka(self) -> bool:
        return bool(self.cluster.name == "kafka")

    @property
    def headline(self) -> scenarios.Window:
        return scenarios.Window(self.size.settle_s, self.size.headline_s)

    @property
    def window(self) -> scenarios.Window:
        return scenarios.Window(self.size.settle_s, self.size.window_s)

    @property
    def sustained(self) -> scenarios.Window:
        return scenarios.Window(self.size.settle_s, self.size.sustained_s)

    @property
    def idle_window(self) -> scenarios.Window:
        return scenarios.Window(self.size.idle_s / 2, self.size.idle_s)

    def create(self, partitions: int, mode: str | None = None, configs: Mapping[str, object] | None = None) -> str:
        """Creates a topic and waits for its leaders and full ISRs. Without a mode it has the default durability."""
        topic = f"bench-{next(TOPIC_NUMBERS)}"
        self.topics.append(topic)
        create_topic(self.cluster, topic, partitions, {**(self.cluster.modes[mode] if mode else {}), **(configs or {})})
        self.wait(topic, "in-sync", interval_ms=max(10, partitions // 100))
        return topic

    def remove_topics(self) -> None:
        """Returns when their files are gone, so that the removal does not slow the next measurement.

        Garam frees the space of a deleted topic in small steps, and replacing its cluster takes under a second.
        Kafka's brokers must keep running to stay warm.
        """
        if self.is_kafka:
            for topic in self.topics:
                load.run(self.cluster, "delete", "--seconds", WAIT_S, topic=topic)
            self._await_removal()
        else:
            self.cluster.stop(signal.SIGKILL)
            self.cluster.wipe(trims=False)
            self.cluster.configure()
            self.cluster.start()
        self.topics.clear()
        self.stored = None
        directory = os.open(self.cluster.data, os.O_RDONLY)
        os.fsync(directory)  # The file system discards the freed blocks when it commits its journal.
        os.close(directory)

    def _await_removal(self) -> None:
        prefixes = tuple(f"{topic}-" for topic in self.topics)
        deadline = time.monotonic() + WAIT_S
        for node in self.cluster.nodes():
            while any(name.startswith(prefixes) for name in os.listdir(self.cluster.folder(node))):
                if time.monotonic() > deadline:
                    raise load.LoadError(f"broker {node} still has the files of a deleted topic")
                time.sleep(0.05)

    @contextlib.contextmanager
    def topic(self, partitions: int, mode: str | None = None,
              configs: Mapping[str, object] | None = None) -> Iterator[str]:
        """A topic that accepts writes. The outermost block removes all topics, unless it fails."""
        is_outermost = not self.topics
        topic = self.create(partitions, mode, configs)
        self.wait(topic, "writable")
        yield topic
        if is_outermost:
            self.remove_topics()

    def fill(self, topic: str, megabytes: float) -> None:
        load.run(self.cluster, "produce", *scenarios.BULK.options(), "--warmup", 0, "--seconds", WAIT_S,
                 "--megabytes", megabytes, topic=topic)

    def wait(self, topic: str, goal: str, without: int = -1, interval_ms: int = 10) -> list[int]:
        """Waits until all brokers but `without` report a goal of `garam-bench await`. Returns the leaders."""
        brokers = ",".join(f"127.0.0.1:{self.cluster.port(node)}" for node in self.cluster.nodes() if node != without)
        result = load.run(self.cluster, "await", "--until", goal, f"--without={without}", "--bootstrap", brokers,
                          "--interval-ms", interval_ms, "--seconds", WAIT_S, topic=topic)
        return list(result["leaders"])

    def stop_broker(self, node: int, number: signal.Signals, topic: str) -> None:
        """Returns when the broker has exited and has left the topic's ISRs."""
        self.cluster.signal_node(node, number)
        self.cluster.wait_node(node, WAIT_S)
        self.wait(topic, "shrunk", without=node)

    @contextlib.contextmanager
    def stock_client(self, name: str) -> Iterator[Client]:
        command = clients.java_command if name == "Java" else clients.librdkafka_command
        with Client(command(self.cluster)) as client:
            self.note_version(client.read()["version"])
            yield client

    def _warm_java_client(self, client: Client, workload: str, topic: str) -> None:
        """A client that still compiles would be faster on Kafka, because Kafka's own warm-up gives it more time."""
        compiler_cpu_s = functools.partial(procfs.compiler_seconds, client.process.pid)
        deadline = time.monotonic() + self.size.java_warm_s
        while True:
            before_s = compiler_cpu_s()
            used_s = client.ask(workload, topic, self.size.settle_s)["client_cpu_s"]
            if compiler_cpu_s() - before_s < scenarios.COMPILER_SHARE_MAX * used_s or time.monotonic() > deadline:
                break
            scenarios.await_compilers(compiler_cpu_s)
        os.sync()  # Otherwise the kernel would write these records back during the measurement.

    def warm_stock_client(self, name: str, client: Client, workload: str, topic: str, is_warm: bool = False) -> None:
        """Also warms the brokers for this client. `is_warm` says that the client has run the workload before."""
        if name == "Java" and not is_warm:
            self._warm_java_client(client, workload, topic)
        scenarios.settle(self.cluster, lambda: client.ask(workload, topic, self.size.settle_s))

    def stock_load(self, name: str, client: Client, workload: str, topic: str, is_warm: bool = False) -> Result:
        """Measures a workload of a stock client, after warm_stock_client()."""
        self.warm_stock_client(name, client, workload, topic, is_warm)
        return dict(scenarios.metered(self.cluster, lambda: client.ask(workload, topic, self.size.headline_s)))
