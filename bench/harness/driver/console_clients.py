"""Clients of the web console's API that need no browser: a search, and open tabs."""

import concurrent.futures
import contextlib
import dataclasses
import http.client
import json
import os
import threading
import time
from collections.abc import Callable, Iterator, Sequence

from harness.driver.load import LoadError

API = "/console/api/v1"
HEADERS = {"Content-Type": "application/json"}
TIMEOUT_S = 60

#: Runs until the event is set.
type Client = Callable[[threading.Event], None]


def connect(port: int) -> contextlib.closing[http.client.HTTPConnection]:
    return contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=TIMEOUT_S))


@contextlib.contextmanager
def running(clients: Sequence[Client]) -> Iterator[None]:
    """Runs each client on a thread, and raises its error at the end."""
    ended = threading.Event()
    with concurrent.futures.ThreadPoolExecutor(len(clients)) as pool:
        futures = [pool.submit(client, ended) for client in clients]
        try:
            yield
        finally:
            ended.set()
        for future in futures:
            future.result()


@dataclasses.dataclass
class Search:
    """Searches a topic for a text that it does not contain, as the page does. It starts again at the end."""

    port: int
    topic: str
    cursor: str | None = None
    passes: int = 0
    read_bytes: int = 0
    seconds: float = 0

    def __call__(self, ended: threading.Event) -> None:
        began = time.monotonic()
        with connect(self.port) as connection:
            while not ended.is_set():
                body = json.dumps({"query": "no such record", "cursor": self.cursor})
                connection.request("POST", f"{API}/topics/{self.topic}/records/search", body, HEADERS)
                step = json.load(connection.getresponse())
                if step.get("error") or step["failures"]:
                    raise LoadError(f"the search failed: {step}")
                self.cursor = step["cursor"]
                self.passes += self.cursor is None
                self.read_bytes += int(step["bytes_read"])
        self.seconds += time.monotonic() - began


@dataclasses.dataclass(frozen=True)
class Poll:
    at_s: float
    method: str
    target: str
    body: bytes | None


@dataclasses.dataclass
class Tab:
    """Repeats the requests that a page has sent during `period_s`. It sends one request at a time."""

    port: int
    polls: list[Poll]
    period_s: float
    phase_s: float
    requests: int = 0
    errors: int = 0

    def __call__(self, ended: threading.Event) -> None:
        # A browser runs on another machine, so this thread must not take the brokers' processors.
        os.sched_setscheduler(0, os.SCHED_IDLE, os.sched_param(0))
        polls = sorted(((poll.at_s + self.phase_s) % self.period_s, index) for index, poll in enumerate(self.polls))
        with connect(self.port) as connection:
            while not ended.is_set():
                began = time.monotonic()
                for at_s, index in polls:
                    if ended.wait(began + at_s - time.monotonic()):
                        return
                    self.send(connection, self.polls[index])
                ended.wait(began + self.period_s - time.monotonic())

    def send(self, connection: http.client.HTTPConnection, poll: Poll) -> None:
        headers = {"Accept-Encoding": "gzip", **(HEADERS if poll.body else {})}
        connection.request(poll.method, poll.target, poll.body, headers)
        response = connection.getresponse()
        response.read()
        self.requests += 1
        self.errors += response.status != 200
