"""The measurements that the scenarios consist of, each against one running cluster.

Every measurement gives a flat {metric: number}; names end in their unit. What brokers used is
counted over exactly the measured call: warm-up is a call of its own.
"""

import dataclasses
import time
from collections.abc import Callable

from harness.driver import load, procfs
from harness.driver.cluster import Cluster

#: A JVM is warm for a load if its compilers use less than this share of its CPU time.
COMPILER_SHARE_MAX = 0.05
SETTLING_LOADS_MAX = 8


@dataclasses.dataclass(frozen=True)
class Window:
    """How long a load runs."""

    settle_s: float  # Not counted.
    seconds: float


@dataclasses.dataclass(frozen=True)
class Shape:
    """The options of `garam-bench produce`."""

    record_bytes: int = 1024
    batch_bytes: int = 128 << 10  # 0: one record a batch.
    in_flight: int = 5
    producers: int = 2
    partitions_per_request: int = 1
    acks: str = "all"
    rate: float = 0  # Requests a second; 0: closed loop.
    consumers: int = 0

    def options(self):
        return [word for name, value in dataclasses.asdict(self).items()
                for word in (f"--{name.replace('_', '-')}", value)]

    def at(self, megabytes_per_s):
        """The same requests as an open loop."""
        records = max(1, (self.batch_bytes - 61) // (self.record_bytes + 12))  # As RecordsPerBatch has it.
        request_bytes = records * self.record_bytes * self.partitions_per_request
        return dataclasses.replace(self, rate=megabytes_per_s * 1e6 / request_bytes)


PARTITIONS = 12
BULK = Shape()


class Meter:
    """What the brokers and the machine used between two moments."""

    def __init__(self, cluster):
        self.cluster = cluster
        for pid in cluster.pids():
            procfs.reset_rss_peak(pid)
        self.usage = cluster.usage()
        self.compiler_cpu_s = cluster.compiler_cpu_s()
        self.machine = procfs.machine_time()
        self.began = time.monotonic()

    def stop(self, client_cpu_s=0.0):
        usage = self.cluster.usage()
        machine = procfs.machine_time()
        seconds = time.monotonic() - self.began
        cpu = usage.cpu_s - self.usage.cpu_s
        busy = machine.busy_s - self.machine.busy_s
        total = machine.total_s - self.machine.total_s
        return {
            "seconds": seconds,
            "broker_cpu_s": cpu,
            "compiler_share": (self.cluster.compiler_cpu_s() - self.compiler_cpu_s) / cpu if cpu > 0 else 0.0,
            "client_cpu_s": client_cpu_s,
            "machine_cpu_s": busy,
            # Anything else that ran: softirq of our own traffic, and whoever shares the machine.
            "other_cpu_share": max(0.0, busy - cpu - client_cpu_s) / total if total else 0.0,
            "steal_share": (machine.steal_s - self.machine.steal_s) / total if total else 0.0,
            "voluntary_switches": usage.voluntary_switches - self.usage.voluntary_switches,
            "rss_mib": usage.rss_mib,
            "rss_peak_mib": usage.rss_peak_mib,
            "written_mib": usage.written_mib - self.usage.written_mib,
            "read_mib": usage.read_mib - self.usage.read_mib,
        }


def idle(cluster, window):
    time.sleep(window.settle_s)  # What starting left behind.
    meter = Meter(cluster)
    time.sleep(window.seconds)
    used = meter.stop()
    return used | {
        "pss_mib": cluster.usage().pss_mib,
        "cpu_percent": 100 * used["broker_cpu_s"] / used["seconds"],
    }


def metrics_of(result, used):
    """Combines a client's result with what a Meter counted meanwhile."""
    metrics = used | {name: result[name] for name in ("errors", "requests_per_s") if name in result}
    for key, prefix in (("latency_us", ""), ("end_to_end_us", "e2e_")):
        if result.get(key, {}).get("count"):
            metrics |= {f"{prefix}{name}_us": result[key][name] for name in ("p50", "p90", "p99", "p999", "max")}
    if requests := result.get("latency_us", {}).get("count"):
        metrics["cpu_us_per_request"] = 1e6 * used["broker_cpu_s"] / requests
        metrics["switches_per_request"] = used["voluntary_switches"] / requests
    if megabytes := result.get("megabytes"):
        metrics |= {
            "megabytes": megabytes,
            "mb_per_s": megabytes / result["seconds"],
            "cpu_s_per_gb": 1000 * used["broker_cpu_s"] / megabytes,
            "machine_cpu_s_per_gb": 1000 * used["machine_cpu_s"] / megabytes,
            "client_cpu_s_per_gb": 1000 * used["client_cpu_s"] / megabytes,
            "written_per_produced": used["written_mib"] * 1.048576 / megabytes,
        }
    return metrics


def metered(cluster, run):
    """The metrics of `run()`, which returns a client's result."""
    meter = Meter(cluster)
    result = run()
    return metrics_of(result, meter.stop(result["client_cpu_s"]))


def await_compilers(compiler_cpu_s: Callable[[], float]) -> None:
    """Returns when the JVMs have compiled the code that is queued, or after 10 s."""
    for _ in range(50):
        before = compiler_cpu_s()
        time.sleep(0.2)
        if compiler_cpu_s() - before < 0.02:
            return


def settle(cluster: Cluster, run_load: Callable[[], object]) -> None:
    """Runs a load once, and again while it makes the brokers compile code."""
    for _ in range(SETTLING_LOADS_MAX):
        meter = Meter(cluster)
        run_load()
        if meter.stop()["compiler_share"] < COMPILER_SHARE_MAX:
            return
        await_compilers(cluster.compiler_cpu_s)


def _settled(cluster, window, topic, *command, settling=()):
    if window.settle_s:
        settle(cluster, lambda: load.run(cluster, *command, *settling, "--seconds", window.settle_s, topic=topic))
    return metered(cluster, lambda: load.run(cluster, *command, "--seconds", window.seconds, topic=topic))


def round_trip(cluster, window, topic, record_bytes, rate=0):
    """One record a request, one in flight; at a fixed rate, latency counts from the plan."""
    paced = ("--rate", rate, "--in-flight", 5, "--consume") if rate else ()
    return _settled(cluster, window, topic, "rtt", "--record-bytes", record_bytes, "--warmup", 0, *paced)


def produce(cluster, window, topic, shape):
    """Batches to all partitions."""
    # A new partition's leader may not be ready yet, which without answers closes the connection.
    settling = ("--acks", "1") if shape.acks == "0" else ()
    return _settled(cluster, window, topic, "produce", *shape.options(), "--warmup", 0, settling=settling)


def fetch(cluster, window, topic):
    return _settled(cluster, window, topic, "fetch", "--again")
