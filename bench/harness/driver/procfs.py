"""What Linux says about processes and the machine."""

import contextlib
import dataclasses
import os
import pathlib
import socket
import time

TICKS = os.sysconf("SC_CLK_TCK")


@dataclasses.dataclass
class Usage:
    """Of several processes together, since they began."""

    cpu_s: float = 0.0
    voluntary_switches: int = 0
    rss_mib: float = 0.0  # Of the largest process.
    rss_peak_mib: float = 0.0  # Of the largest process.
    pss_mib: float = 0.0  # Of the largest process.
    written_mib: float = 0.0
    read_mib: float = 0.0  # From the disk.


def _status(path):
    fields = {}
    for line in path.read_text().splitlines():
        key, _, value = line.partition(":")
        fields[key] = value.strip()
    return fields


def _pss_mib(process):
    try:
        for line in (process / "smaps_rollup").read_text().splitlines():
            if line.startswith("Pss:"):
                return int(line.split()[1]) / 1024
    except OSError:
        pass
    return 0.0


def cpu_seconds(pid):
    """From the clock that clock_getcpuclockid(3) returns. /proc has only whole ticks."""
    return time.clock_gettime(~pid << 3 | 2)


#: compiler_seconds needs this JVM option, because the CPU time of a thread that has ended cannot be read.
KEEP_COMPILER_THREADS = "-XX:-UseDynamicNumberOfCompilerThreads"


def compiler_seconds(pid: int) -> float:
    """The CPU time of a JVM's compiler threads."""
    seconds = 0.0
    for task in pathlib.Path(f"/proc/{pid}/task").iterdir():
        with contextlib.suppress(OSError):  # The thread has just ended.
            if "CompilerThre" in (task / "comm").read_text():
                seconds += int((task / "schedstat").read_text().split()[0]) / 1e9
    return seconds


def reset_rss_peak(pid):
    pathlib.Path(f"/proc/{pid}/clear_refs").write_text("5")


def usage_of(pids):
    total = Usage()
    for pid in pids:
        process = pathlib.Path(f"/proc/{pid}")
        total.cpu_s += cpu_seconds(pid)
        status = _status(process / "status")
        total.rss_mib = max(total.rss_mib, int(status["VmRSS"].split()[0]) / 1024)
        total.rss_peak_mib = max(total.rss_peak_mib, int(status["VmHWM"].split()[0]) / 1024)
        total.pss_mib = max(total.pss_mib, _pss_mib(process))
        for task in (process / "task").iterdir():
            try:
                total.voluntary_switches += int(_status(task / "status")["voluntary_ctxt_switches"])
            except (OSError, KeyError):
                pass  # The thread has just ended.
        for line in (process / "io").read_text().splitlines():
            if line.startswith("write_bytes:"):
                total.written_mib += int(line.split()[1]) / 2**20
            elif line.startswith("read_bytes:"):
                total.read_mib += int(line.split()[1]) / 2**20
    return total


@dataclasses.dataclass
class MachineTime:
    """Seconds of all cores together, since boot."""

    busy_s: float
    steal_s: float
    total_s: float


def machine_time():
    numbers = [int(n) / TICKS for n in pathlib.Path("/proc/stat").read_text().splitlines()[0].split()[1:9]]
    idle = numbers[3] + numbers[4]
    return MachineTime(busy_s=sum(numbers) - idle, steal_s=numbers[7], total_s=sum(numbers))


def boot_id():
    return pathlib.Path("/proc/sys/kernel/random/boot_id").read_text().strip()


def congestion_control() -> str:
    """The algorithm that a new TCP connection uses."""
    with socket.socket() as unconnected:
        return unconnected.getsockopt(socket.IPPROTO_TCP, socket.TCP_CONGESTION, 16).rstrip(b"\0").decode()


def machine_line():
    cpu = "unknown CPU"
    for line in pathlib.Path("/proc/cpuinfo").read_text().splitlines():
        if line.startswith("model name"):
            cpu = line.partition(":")[2].strip()
            break
    memory = int(pathlib.Path("/proc/meminfo").read_text().splitlines()[0].split()[1]) / 2**20
    return f"{os.cpu_count()} cores of {cpu}, {memory:.0f} GiB, Linux {os.uname().release}"
