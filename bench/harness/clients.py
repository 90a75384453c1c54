"""Client processes that run beside the harness: stock clients, and loads in the background."""

import contextlib
import functools
import json
import re
import select
import shutil
import signal
import subprocess
import tempfile
import time
from collections.abc import Iterator, Sequence
from typing import Any

from harness.driver import kafka, load, paths, procfs, tls
from harness.driver.cluster import Cluster

type Result = dict[str, Any]
STOCK_CLIENTS = ("librdkafka", "Java")
RESPONSE_TIMEOUT_S = 180
PERF_TEST_RECORD_BYTES = 1024


def output_of(command: Sequence[object]) -> str:
    done = subprocess.run([str(word) for word in command], capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise load.LoadError(f"{command[0]} failed: {done.stdout}{done.stderr}".strip())
    return done.stdout


class Client:
    """A process that prints its results as lines of JSON. Leaving the `with` block kills it."""

    def __init__(self, command: Sequence[object]) -> None:
        self.errors = tempfile.TemporaryFile("w+")
        self.process = subprocess.Popen([str(word) for word in command], stdin=subprocess.PIPE,
                                        stdout=subprocess.PIPE, stderr=self.errors, bufsize=0)

    def __enter__(self) -> Client:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        self.process.kill()
        self.process.communicate()
        self.errors.close()

    def read(self) -> Result:
        output = self.process.stdout
        assert output is not None
        if not select.select([output], [], [], RESPONSE_TIMEOUT_S)[0]:
            raise load.LoadError(f"a client printed nothing for {RESPONSE_TIMEOUT_S} s")
        if line := output.readline():
            return dict(json.loads(line))
        raise load.LoadError(f"a client exited with code {self.process.wait()}: {self.error_text()}")

    def error_text(self) -> str:
        self.errors.seek(0)
        return " ".join(self.errors.read().split())[-500:]

    def ask(self, *words: object) -> Result:
        """Sends one line, and returns the response."""
        assert self.process.stdin is not None
        with contextlib.suppress(BrokenPipeError):  # read() reports why the process has exited.
            self.process.stdin.write(f"{' '.join(map(str, words))}\n".encode())
        return self.read()

    def interrupt(self) -> Result:
        """Ends a load of garam-bench, and returns its result."""
        self.process.send_signal(signal.SIGINT)
        return self.read()


@contextlib.contextmanager
def background_load(cluster: Cluster, topic: str, *command: object) -> Iterator[Client]:
    """Runs `garam-bench rtt` or `produce` until it is interrupted."""
    with Client(load.command(cluster, *command, "--warmup", 0, "--seconds", 3600, topic=topic)) as client:
        time.sleep(0.2)  # Until it has connected and handles SIGINT.
        yield client


def megabytes_on(cluster: Cluster, node: int) -> float:
    """The size of a broker's logs."""
    shown = output_of([paths.KAFKA_LOG_DIRS, "--bootstrap-server", cluster.bootstrap, *load.security(cluster),
                       "--describe", "--broker-list", node])
    directory = json.loads(shown.splitlines()[-1])["brokers"][0]["logDirs"][0]
    return sum(int(partition["size"]) for partition in directory["partitions"]) / 1e6


def perf_test_options(cluster: Cluster, topic: str, records: int, records_per_s: int = -1) -> list[object]:
    """For kafka-producer-perf-test, either Garam's or Kafka's."""
    return ["--bootstrap-server", cluster.bootstrap, *load.security(cluster), "--topic", topic,
            "--record-size", PERF_TEST_RECORD_BYTES, "--num-records", records, "--throughput", records_per_s]


def perf_test_rate(output: str, records: int) -> float:
    """The records per second in the last summary, which must count `records`. The tool's exit code ignores errors."""
    summaries = re.findall(r"(\d+)(?: steady state)? records sent, ([\d.]+) records/sec.*99\.9th", output)
    if not summaries or int(summaries[-1][0]) != records:
        raise load.LoadError(f"kafka-producer-perf-test did not deliver {records} records: {output[-500:]}")
    return float(summaries[-1][1])


def librdkafka_command(cluster: Cluster) -> list[object]:
    security = ["security.protocol=SSL", f"ssl.ca.location={tls.authority_file(cluster.data)}"]
    return [paths.LIBRDKAFKA_LOAD, f"bootstrap.servers={cluster.bootstrap}", *(security if cluster.uses_tls else [])]


def has_java() -> bool:
    return kafka.missing_tool() is None and shutil.which("javac") is not None


def installed_stock_clients() -> list[str]:
    return [name for name in STOCK_CLIENTS if name != "Java" or has_java()]


@functools.cache
def java_classes() -> tempfile.TemporaryDirectory[str]:
    """Compiles the Java program once for each run. The directory is removed at the exit."""
    kafka.fetch_jars()
    classes = tempfile.TemporaryDirectory(prefix="java-", dir=paths.RESULTS)
    output_of(["javac", "-J-XX:TieredStopAtLevel=1", "-proc:none", "-cp", f"{paths.KAFKA_JARS}/*", "-d", classes.name,
               paths.JAVA_LOAD])
    return classes


def java_command(cluster: Cluster) -> list[object]:
    class_path = f"{java_classes().name}:{paths.KAFKA_JARS}/*"
    security = tls.client_file(cluster.data).read_text().splitlines() if cluster.uses_tls else []
    return ["java", "-Xmx256m", "-XX:+UseParallelGC", procfs.KEEP_COMPILER_THREADS, "-cp", class_path, "JavaLoad",
            f"bootstrap.servers={cluster.bootstrap}", *security]
