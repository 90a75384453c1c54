"""A private container engine for these tests: Debian's dockerd in a separate network namespace.

Ports, bridges and firewall rules belong to the namespace, so the host and other engines are not affected.
To reach a published port, run the command through `inside`. Needs root.
"""
import os
import pathlib
import shutil
import signal
import subprocess
import tempfile

from support.cluster import eventually
from support.paths import ROOT

WORK = ROOT / "build" / "containers"
START_SECONDS = 60


class Engine:
    """One dockerd with its data in `data`, which is emptied first."""

    def __init__(self, data: pathlib.Path) -> None:
        self.data = data
        # The name is short because a socket path is limited to 107 bytes.
        self.run_directory = pathlib.Path(tempfile.mkdtemp(prefix="garam-", dir="/run"))
        self.namespace = self.run_directory.name
        self.log = self.run_directory / "log"
        self.process: subprocess.Popen | None = None
        # With all of /usr/bin first, ./dev image would find Debian's older build tools.
        (self.run_directory / "bin").mkdir()
        (self.run_directory / "bin" / "docker").symlink_to("/usr/bin/docker")

    def environment(self) -> dict[str, str]:
        """The environment for this engine's clients. Debian's client comes first: it can build without plugins."""
        return {**os.environ, "DOCKER_HOST": f"unix://{self.run_directory}/socket", "DOCKER_BUILDKIT": "1",
                "PATH": f"{self.run_directory}/bin:{os.environ['PATH']}"}

    def inside(self, *words: object) -> list[str]:
        """Wraps a command so that it runs in the engine's network namespace."""
        return ["nsenter", f"--net=/run/netns/{self.namespace}", *map(str, words)]

    def start(self) -> Engine:
        shutil.rmtree(self.data, ignore_errors=True)
        self.data.mkdir(parents=True)
        subprocess.run(["ip", "netns", "add", self.namespace], check=True)
        subprocess.run(["ip", "-n", self.namespace, "link", "set", "lo", "up"], check=True)
        # setpriv: if the test run itself is killed, the engine stops as well.
        command = ["setpriv", "--pdeathsig", "TERM", *self.inside(
            "dockerd", "--data-root", self.data, "--exec-root", self.run_directory / "exec",
            "--pidfile", self.run_directory / "pid", "--host", f"unix://{self.run_directory}/socket")]
        with open(self.log, "wb") as log:
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        eventually(self._is_responding, START_SECONDS, "dockerd starts")
        return self

    def _is_responding(self) -> bool:
        last = self.log.read_text(errors="replace").splitlines()[-5:]
        assert self.process.poll() is None, "dockerd ended:\n" + "\n".join(last)
        return self.run("docker", "version", check=False).returncode == 0

    def run(self, *words: object, check: bool = True, text: str | None = None,
            seconds: float = 300) -> subprocess.CompletedProcess:
        """Runs a command in the engine's network namespace and captures its output. `text` is its input."""
        ended = subprocess.run(self.inside(*words), env=self.environment(), capture_output=True, text=True,
                               input=text, timeout=seconds, check=False)
        assert not check or ended.returncode == 0, f"{words} ended with {ended.returncode}:\n" + "\n".join(
            (ended.stdout + ended.stderr).splitlines()[-20:])
        return ended

    def docker(self, *words: object, **more: object) -> str:
        """Runs `docker WORDS…` and returns its output."""
        return self.run("docker", *words, **more).stdout.strip()

    def clear(self) -> None:
        """Removes every container, volume and network of a test."""
        containers = self.docker("ps", "--all", "--quiet").split()
        if containers:
            self.docker("rm", "--force", "--volumes", *containers)
        self.docker("volume", "prune", "--force")
        self.docker("network", "prune", "--force")

    def close(self) -> None:
        if self.process is not None and self.process.poll() is None:
            self.clear()
            self.process.send_signal(signal.SIGTERM)
            self.process.wait(60)
        subprocess.run(["ip", "netns", "delete", self.namespace], check=False)
        shutil.rmtree(self.data, ignore_errors=True)
        shutil.rmtree(self.run_directory, ignore_errors=True)
