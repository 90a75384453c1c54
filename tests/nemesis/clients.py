"""Runs the clients and the history checker of main.cc, which uses the engine of `garam experiment`."""
import pathlib
import subprocess

PROGRAM = (pathlib.Path(__file__).resolve().parents[2] /
           "build" / "release" / "tests" / "nemesis" / "nemesis_clients")
END_SECONDS = 60.0


def name_of(topic, number):
    return f"{topic}-{number}"


def check(history, strict):
    """Prints a summary of the history. Returns True if it violates no guarantee."""
    return subprocess.run([PROGRAM, "check", history, *["strict"] * strict],
                          check=False).returncode == 0


class Clients:
    """The clients, in a separate process. They start to produce and consume immediately."""

    def __init__(self, history, addresses, properties, acks, seed, topics):
        brokers = ",".join(f"{host}:{port}" for host, port in addresses)
        self.process = subprocess.Popen(
            [PROGRAM, "run", history, brokers, properties, str(acks), str(seed), *topics],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def ask(self, *words):
        """Sends a command to main.cc and returns the response."""
        print(*words, file=self.process.stdin, flush=True)
        response = self.process.stdout.readline()
        assert response, f"the clients exited with code {self.process.wait(END_SECONDS)}"
        return response.strip()

    def close(self):
        """Stops the clients and returns their exit code. The history is then complete."""
        self.process.stdin.close()
        return self.process.wait(END_SECONDS)
