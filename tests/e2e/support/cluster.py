"""A cluster of real brokers on free ports of this machine, for one test.

The program is the environment's GARAMD; `kafka` is Apache Kafka's own broker (kafka_broker.py). Nothing
here sleeps for luck: `eventually` and `lasting` poll what the brokers themselves show, up to a deadline.
Everything started is ended by `close`.
"""
import contextlib
import os
import pathlib
import re
import signal
import time
import urllib.error
import urllib.request

from support import kafka_broker
from tools.cluster import properties, readiness, wire
from tools.cluster.broker import BrokerProcess, address_settings, stop_all, voter_list
from tools.cluster.ports import HOST, free_ports

# How much longer everything may take: set for brokers built with a sanitizer.
PATIENCE = float(os.environ.get("GARAM_E2E_PATIENCE", "1"))
# Before it looks for leaks, LeakSanitizer waits for a child that tests ptrace. The broker ignores SIGCHLD, so that wait
# fails, and the sanitizer can print this from an uninitialized status. It still reports leaks.
FALSE_PTRACE_WARNING = re.compile(r"==\d+==(WARNING: ptrace appears to be blocked|Child exited with signal) .*\n")


def looks(seconds, pause):
    """Comes round for each look at what is to be, the last one when the time is up."""
    deadline = time.monotonic() + seconds * PATIENCE
    while True:
        yield
        if time.monotonic() > deadline:
            return
        time.sleep(pause)


def eventually(condition, seconds=20.0, what=None, pause=0.01):
    """Polls until condition() is true (and returns it) or the time is up (AssertionError)."""
    for _ in looks(seconds, pause):
        failure = None
        try:
            value = condition()
            if value:
                return value
        except (wire.ConnectionLost, TimeoutError, OSError) as error:
            failure = error
    name = what or getattr(condition, "__name__", "condition")
    raise AssertionError(f"not within {seconds * PATIENCE:.0f} s: {name} ({failure})")


def pause_process(process):
    """Sends SIGSTOP and waits for its effect, because other threads run until one has received the signal."""
    process.send_signal(signal.SIGSTOP)
    stopped = os.WSTOPPED | os.WEXITED | os.WNOHANG | os.WNOWAIT
    eventually(lambda: process.poll() is not None or os.waitid(os.P_PID, process.pid, stopped),
               what=f"process {process.pid} has stopped", pause=0.001)


def lasting(differences, seconds, pause=0.2):
    """Polls until differences() finds none or the time is up; returns what it found last."""
    for _ in looks(seconds, pause):
        found = differences()
        if not found:
            break
    return found


def program():
    path = os.environ.get("GARAMD")
    assert path and os.access(path, os.X_OK), "GARAMD must name the broker's program"
    return path


def default_settings() -> dict[str, str]:
    """The settings of every broker, unless its test sets the same key."""
    variables = {"garam.shards": "GARAM_E2E_SHARDS", "garam.suspect.ms": "GARAM_E2E_SUSPECT_MS"}
    return {key: value for key, name in variables.items() if (value := os.environ.get(name))}


class Broker(BrokerProcess):
    """One broker: its settings, its program and its port."""

    def __init__(self, folder, node, port, settings):
        super().__init__(folder, node)
        self.host = HOST
        self.port = port
        self.settings = settings
        self.program = None  # Another one than GARAMD.
        self.enter = []      # What comes before its command.
        self.runner = []     # A program that runs the broker in its own process, such as valgrind.
        self.start_session = None  # In a secured cluster, logs a new connection in (secure.py).

    def start(self, **overrides):
        properties.write(self.config, {**default_settings(), **self.settings, **overrides})
        command = (kafka_broker.command(self) if os.environ.get("GARAMD") == "kafka"
                   else [self.program or program(), "--config", str(self.config)])
        # setpriv: if the test run itself is killed, its brokers go with it.
        self.launch([*self.enter, "setpriv", "--pdeathsig", "KILL", *self.runner, *command])

    def signal(self, number):
        if number == signal.SIGSTOP:
            pause_process(self.process)
        else:
            super().signal(number)

    def terminate(self, seconds=30.0):
        """SIGTERM; returns the exit code."""
        self.signal(signal.SIGTERM)
        return self.wait(seconds * PATIENCE)

    def log_text(self):
        return FALSE_PTRACE_WARNING.sub("", super().log_text())

    def connect(self, timeout=10.0):
        connection = self.connect_plain(timeout)
        return self.start_session(connection) if self.start_session else connection

    def connect_plain(self, timeout=10.0):
        return wire.Connection(self.port, self.host, timeout * PATIENCE)


class Cluster:
    """The brokers 1..count of one cluster. Its methods speak of all that run."""

    def __init__(self, folder, count=3, settings=None):
        folder = pathlib.Path(folder)
        folder.mkdir(parents=True, exist_ok=True)
        self.brokers = {}
        self.listener = "PLAINTEXT"
        for node in range(1, count + 1):
            lines = {"node.id": node, "log.dirs": folder / f"broker-{node}"}
            self.brokers[node] = Broker(folder, node, None, lines)
        self.move(free_ports(2 * count))
        for broker in self.brokers.values():
            broker.settings.update(settings or {})

    def move(self, ports):
        """What the brokers are told at their next start; `ports`: for clients, then for brokers."""
        self.ports = ports
        voters = voter_list(dict(zip(self.brokers, ports[len(self.brokers):])))
        for broker, port in zip(self.brokers.values(), ports):
            broker.port = port
            broker.settings.update(address_settings(self.listener, port, voters))

    def add(self, node):
        """A broker that the others were not told of, not yet started."""
        first = next(iter(self.brokers.values()))
        port, control = free_ports(2)
        lines = {**first.settings, "node.id": node, "listeners": f"{self.listener}://{HOST}:{port}",
                 "advertised.listeners": f"{self.listener}://{HOST}:{port}",
                 "garam.control.listener": f"{HOST}:{control}",
                 "log.dirs": first.data.parent / f"broker-{node}"}
        self.brokers[node] = Broker(first.data.parent, node, port, lines)
        self.brokers[node].start_session = first.start_session
        return self.brokers[node]

    def start(self):
        for broker in self.brokers.values():
            broker.start()
        self.wait_ready()
        return self

    def close(self):
        stop_all(self.brokers.values(), signal.SIGKILL)
        # A test that stops brokers itself would not notice that a sanitizer has ended one.
        for broker in self.brokers.values():
            report = re.search(r"(?s)(\w+Sanitizer: |: runtime error: ).{,8000}", broker.log_text())
            assert not report, f"{broker.log}: {report[0]}"

    def __getitem__(self, node):
        return self.brokers[node]

    def running(self):
        return [broker for broker in self.brokers.values() if broker.is_running()]

    @contextlib.contextmanager
    def paused(self, node):
        """Stops a broker with SIGSTOP. Meanwhile the other methods do not contact it."""
        broker = self.brokers.pop(node)
        try:
            broker.signal(signal.SIGSTOP)
            yield
        finally:
            self.brokers = dict(sorted({**self.brokers, node: broker}.items()))
            broker.signal(signal.SIGCONT)

    def bootstrap(self):
        return ",".join(f"{HOST}:{broker.port}" for broker in self.brokers.values())

    def wait_ready(self, nodes=None):
        """Returns when each of the nodes (default: those running) shows all of them."""
        wanted = list(nodes or (broker.node for broker in self.running()))

        def metadata_of(node):
            with self[node].connect(2) as connection:
                return connection.metadata()

        try:
            readiness.wait_ready([self[node] for node in wanted],
                                 lambda: readiness.why_no_cluster(wanted, metadata_of), 20 * PATIENCE)
        except readiness.StartError as error:
            raise AssertionError(str(error)) from None

    def metadata(self, topics=None, node=None, timeout=2.0):
        """As one running broker shows it: the named one, else the first that answers."""
        brokers = [self[node]] if node else self.running()
        for broker in brokers:
            try:
                with broker.connect(timeout) as connection:
                    return connection.metadata(topics)
            except (wire.ConnectionLost, TimeoutError) as error:
                failure = error
        raise wire.ConnectionLost(f"no broker answers: {failure}")

    def create_topic(self, name, partitions, replicas=-1, configs=None):
        """Creates it and waits until every running broker shows leaders and full ISRs."""
        with self.running()[0].connect() as connection:
            error, message = connection.create_topic(name, partitions, replicas, configs)
        assert error == wire.NONE, f"CreateTopics {name}: {error} {message}"
        self.wait_whole(name, partitions)

    def wait_whole(self, topic, partitions=None, nodes=None, seconds=30.0):
        """Waits until each running broker shows a leader and all replicas in sync everywhere."""

        def is_whole():
            for broker in self.running() if nodes is None else [self[node] for node in nodes]:
                shown = self.metadata([topic], node=broker.node).topics[topic]
                if shown.error or (partitions and len(shown.partitions) != partitions):
                    return False
                if any(p.error or p.leader < 0 or set(p.isr) != set(p.replicas)
                       for p in shown.partitions):
                    return False
            return True

        eventually(is_whole, seconds=seconds, what=f"{topic} with leaders and full ISRs")

    def leaders(self, topic, node=None):
        """{partition: leader id}, -1 where there is none."""
        shown = self.metadata([topic], node=node).topics[topic]
        return {p.index: p.leader for p in shown.partitions}

    def replicas(self, topic):
        """The replicas of each partition, in their order."""
        shown = self.metadata([topic]).topics[topic]
        return [p.replicas for p in sorted(shown.partitions, key=lambda p: p.index)]

    def leads_most(self, topic):
        led = [self.leader(topic, partition).node for partition in self.leaders(topic)]
        return self[max(self.brokers, key=led.count)]

    def leader(self, topic, partition=0):
        """The running broker that leads the partition. Waits while there is none."""
        def running_leader():
            broker = self.brokers.get(self.leaders(topic)[partition])
            return broker if broker and broker.is_running() else None

        return eventually(running_leader, what=f"a leader of {topic}-{partition}")

    def connect_leader(self, topic, partition=0):
        return self.leader(topic, partition).connect()

    def coordinator(self, key: str, kind: int) -> int:
        """The running broker that coordinates a group (wire.GROUP) or a transactional id (wire.TRANSACTION)."""
        def found() -> int:
            with self.running()[0].connect() as connection:
                error, node = connection.find_coordinator(key, kind)
            return node if error == wire.NONE and self[node].is_running() else 0

        return int(eventually(found, 30, f"a coordinator of {key}"))

    def read_partition(self, topic, partition):
        """All batches of the partition, from the first to the high watermark."""
        found = []
        eventually(lambda: self._read_on(topic, partition, found),
                   what=f"a leader of {topic}-{partition} that stays one while it is read")
        return found

    def _read_on(self, topic, partition, found):
        """Adds what comes behind `found`; False when another broker leads by now."""
        with self.connect_leader(topic, partition) as connection:
            error, offset = connection.list_offset(topic, partition, -2)
            if error == wire.NOT_LEADER_OR_FOLLOWER:
                return False
            assert error == wire.NONE
            offset = found[-1].last_offset + 1 if found else offset
            while True:
                got = connection.fetch(topic, partition, offset)
                if got.error == wire.NOT_LEADER_OR_FOLLOWER:
                    return False
                assert got.error == wire.NONE, f"fetch of {topic}-{partition}: {got.error}"
                found += wire.batches(got.data)
                offset = found[-1].last_offset + 1 if found else 0
                if offset >= got.high_watermark:
                    return True

    def admin(self, node, path, post=False):
        """(status, text) of an admin route of the broker, which was given garam.http.listener."""
        url = f"http://{self[node].settings['garam.http.listener']}{path}"
        request = urllib.request.Request(url, method="POST" if post else "GET")
        try:
            with urllib.request.urlopen(request, timeout=10 * PATIENCE) as answer:
                return answer.status, answer.read().decode()
        except urllib.error.HTTPError as error:
            return error.code, error.read().decode()

    def kill_all(self):
        """kill -9 of every broker at once."""
        stop_all(self.brokers.values(), signal.SIGKILL)


def await_line(broker, text):
    eventually(lambda: text in broker.log_text(), 40, f"broker {broker.node} logs {text!r}")


def refusal(broker, **overrides):
    """Starts a broker that must fail, and returns its last line."""
    before = len(broker.log_text())
    broker.start(**overrides)
    code = broker.process.wait(20 * PATIENCE)
    said = broker.log_text()[before:].strip().splitlines()
    assert code not in (0, None) and code > 0, f"exit code {code}: {said}"
    assert said, "it says something"
    return said[-1]
