"""The files and the process of one broker. Not thread-safe. The caller must stop every broker that it starts."""
import pathlib
import shutil
import signal
import subprocess
from collections.abc import Iterable, Mapping, Sequence

from tools.cluster.ports import HOST

STOP_SECONDS = 30


def voter_list(ports: Mapping[int, int]) -> str:
    """The value of controller.quorum.voters, from the control port of each voter."""
    return ",".join(f"{node}@{HOST}:{port}" for node, port in ports.items())


def address_settings(protocol: str, port: int, voters: str, host: str = HOST) -> dict[str, object]:
    """The settings of a broker with one listener for clients, which is named after its protocol."""
    listener = f"{protocol}://{host}:{port}"
    return {"listeners": listener, "advertised.listeners": listener, "controller.quorum.voters": voters}


class BrokerProcess:
    """Broker N keeps its data in DIRECTORY/broker-N/, beside broker-N.properties and broker-N.log."""

    def __init__(self, directory: pathlib.Path, node: int) -> None:
        self.node = node
        self.data = directory / f"broker-{node}"
        self.config = directory / f"broker-{node}.properties"
        self.log = directory / f"broker-{node}.log"
        self.process: subprocess.Popen[bytes] | None = None  # The last one that was launched.

    def launch(self, command: Sequence[str], output: int | None = None, cwd: pathlib.Path | None = None) -> None:
        """Starts the process in its own session, so that Ctrl-C reaches only the caller.

        Its output is appended to the log, unless `output` is a descriptor or subprocess.PIPE.
        """
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log if output is None else output,
                                            stderr=subprocess.STDOUT, cwd=cwd, start_new_session=True)

    def is_running(self) -> bool:
        return self.process is not None and self.process.poll() is None

    def signal(self, number: int) -> None:
        assert self.process is not None, f"broker {self.node} was never started"
        self.process.send_signal(number)

    def wait(self, seconds: float = STOP_SECONDS) -> int:
        """Returns the exit code. Raises subprocess.TimeoutExpired."""
        assert self.process is not None, f"broker {self.node} was never started"
        return self.process.wait(seconds)

    def kill(self) -> None:
        """Sends SIGKILL if the broker runs, and waits until it has exited."""
        stop_all([self], signal.SIGKILL)

    def wipe(self) -> None:
        """Empties the data directory. The directory itself stays, because it may be a mount point."""
        for entry in self.data.iterdir():
            if entry.is_dir():
                shutil.rmtree(entry)
            else:
                entry.unlink()

    def log_text(self) -> str:
        return self.log.read_text(errors="replace") if self.log.exists() else ""

    def log_tail(self, count: int) -> str:
        """The last lines of the log, each indented on a new line, for the end of an error message."""
        return "".join(f"\n  {line}" for line in self.log_text().splitlines()[-count:])


def stop_all(brokers: Iterable[BrokerProcess], number: int) -> None:
    """Sends the signal to all running brokers, and then waits for each. Kills a broker that does not exit in time."""
    running = [broker for broker in brokers if broker.is_running()]
    for broker in running:
        broker.signal(number)
    for broker in running:
        try:
            broker.wait()
        except subprocess.TimeoutExpired:
            broker.signal(signal.SIGKILL)
            broker.wait()
