"""Runs brokers under Valgrind's Callgrind, and reads how many instructions and system calls they have executed."""
import collections
import dataclasses
import os
import pathlib
import re
import subprocess
import time

from support.cluster import Broker, eventually, looks

# Callgrind resets its counters when the broker enters the first function, and writes them to a new file when it enters
# the second. Unlike callgrind_control, a request needs no permission to trace, and its response confirms the action.
RESET_FUNCTION = "garam::HandleDescribeCluster(std::shared_ptr<garam::Request>)"
DUMP_FUNCTION = "garam::HandleApiVersions(std::shared_ptr<garam::Request>)"

# Callgrind counts `rep movsb` as one instruction per byte, and glibc chooses it by the processor's model. With
# these thresholds, glibc always copies and fills with vector instructions.
GLIBC_TUNABLES = [f"glibc.cpu.x86_{name}_threshold={1 << 30}" for name in ("rep_movsb", "rep_stosb", "non_temporal")]

# These enter the kernel only under Valgrind, which hides the vDSO.
VDSO_FUNCTIONS = {"clock_gettime", "gettimeofday", "__gettimeofday_syscall", "time", "getcpu", "sched_getcpu"}


@dataclasses.dataclass
class Counts:
    """The user-space instructions and the system calls of all threads, by the function that executed them."""

    instructions: collections.Counter[str] = dataclasses.field(default_factory=collections.Counter)
    system_calls: collections.Counter[str] = dataclasses.field(default_factory=collections.Counter)


def parse(dump: str) -> Counts:
    """Reads a file in Callgrind's format."""
    assert re.search(r"^events: Ir sysCount\b", dump, re.MULTILINE), "the dump has other events"
    # A function's name appears once, and its number stands for it afterwards.
    names = {number: re.sub(r"'\d+$|@.*", "", name)  # Without recursion depth and symbol version.
             for number, name in re.findall(r"^c?fn=\((\d+)\) (.*)", dump, re.MULTILINE)}
    counts = Counts()
    function = ""
    # The line after `calls=` repeats the cost of the callee.
    for number, instructions, system_calls in re.findall(r"^(?:fn=\((\d+)\)|calls=.*\n.*|\d+ (\d+) ?(\d*))", dump,
                                                         re.MULTILINE):
        if number:
            function = names[number]
        elif instructions:
            counts.instructions[function] += int(instructions)
            if int(system_calls or 0) and function not in VDSO_FUNCTIONS:
                counts.system_calls[function] += int(system_calls)
    return counts


class CountedBroker:
    """Makes a broker that has not started yet run under Callgrind."""

    def __init__(self, broker: Broker) -> None:
        self.broker = broker
        self.output = broker.log.with_suffix(".callgrind")
        self.vgdb_prefix = f"--vgdb-prefix={broker.log.with_suffix('.vgdb')}"
        self.dumps = 0
        tunables = ":".join(filter(None, [*GLIBC_TUNABLES, os.environ.get("GLIBC_TUNABLES")]))
        broker.runner = [
            "env", f"GLIBC_TUNABLES={tunables}", "valgrind", "--tool=callgrind", "--quiet", self.vgdb_prefix,
            "--instr-atstart=no", "--collect-systime=yes", "--compress-pos=no", "--dump-line=no",
            f"--zero-before={RESET_FUNCTION}", f"--dump-before={DUMP_FUNCTION}", f"--callgrind-out-file={self.output}"]

    def start_counting(self, timeout_seconds: float) -> None:
        """Turns the instrumentation on. A broker starts faster without it, and later dumps are smaller."""
        self.connection = self.broker.connect(timeout_seconds)
        # vgdb may not use ptrace, so Valgrind sees the command only while the broker executes requests.
        command = ["vgdb", self.vgdb_prefix, f"--pid={self.broker.process.pid}", "--max-invoke-ms=0",
                   "instrumentation", "on"]
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as vgdb:
            try:
                eventually(lambda: self.connection.metadata() and vgdb.poll() is not None, timeout_seconds, "vgdb")
            finally:
                vgdb.kill()
            assert vgdb.returncode == 0, vgdb.communicate()[0]

    def reset(self) -> None:
        self.connection.call("DescribeCluster", 0)

    def request_dump(self) -> None:
        self.dump_request = self.connection.send("ApiVersions", 0)

    def read_dump(self) -> Counts:
        """Returns the counts from `reset` to `request_dump`. They include a part of those two requests."""
        self.connection.receive(self.dump_request)
        self.dumps += 1
        file = pathlib.Path(f"{self.output}.{self.dumps}")
        assert file.exists(), f"Callgrind wrote no counts: does the broker have the symbol {DUMP_FUNCTION}?"
        counts = parse(file.read_text())
        file.unlink()
        return counts


def context_switches(brokers: list[Broker]) -> list[bytes] | None:
    """Returns the context switch counters of all threads, or None if a thread is runnable or waits for a disk."""
    counters = []
    for broker in brokers:
        assert broker.is_running(), f"broker {broker.node} has exited"
        for thread in os.scandir(f"/proc/{broker.process.pid}/task"):
            try:
                with open(f"{thread.path}/status", "rb", buffering=0) as file:
                    status = file.read()
            except (FileNotFoundError, ProcessLookupError):
                return None
            if b"\nState:\tS" not in status:
                return None
            counters += re.findall(rb"ctxt_switches:\t(\d+)", status)
    return counters


def wait_idle(brokers: list[Broker], idle_seconds: float, timeout_seconds: float) -> None:
    """Waits until no thread has been runnable for idle_seconds, so that all shorter timers have expired.

    A thread that waits for a processor is runnable, so the load of the machine does not affect the result.
    """
    previous, since = None, 0.0
    for _ in looks(timeout_seconds, pause=max(idle_seconds / 2, 0.001)):
        now = time.monotonic()
        current = context_switches(brokers)
        if current is None or current != previous:
            previous, since = current, time.monotonic()
        elif now - since >= idle_seconds:
            return
    raise AssertionError(f"the brokers are never idle for {idle_seconds * 1000:.0f} ms")
