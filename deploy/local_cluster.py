#!/usr/bin/env python3
"""Runs a Garam cluster on this machine; the `cluster` command of ./dev, which builds first.

Broker i listens for clients on port+i-1 and for the other brokers on port+10000+i-1. Its metrics are
at port+552+i-1, 9644 for the first as in containers, or above if that is taken. Of broker N DIR holds
broker-N/ (its data), broker-N.properties, broker-N.log and, while it runs, broker-N.pid.
With --secure, DIR/security holds the certificates and the super user's settings. With --tiered,
DIR/objects is the brokers' object store.
The environment variable GARAMD names the broker's program. Standard library only.
"""
import argparse
import itertools
import os
import pathlib
import re
import select
import shlex
import signal
import subprocess
import sys
import threading
import time

ROOT = pathlib.Path(__file__).resolve().parent.parent
sys.path.insert(1, str(ROOT))

import local_security
from tools.cluster import pidfd, properties, readiness, wire
from tools.cluster.broker import STOP_SECONDS, BrokerProcess, address_settings, voter_list
from tools.cluster.ports import HOST, can_serve_pages, why_taken

CONTROL_PORTS_FROM = 10000  # A broker's control port lies this far above its client port.
HTTP_PORTS_FROM = 552
BROKERS_MAX = 7
READY_SECONDS = 30
STORE_KEYS = frozenset({"rsm.config.dir", "rsm.config.storage.root", "rsm.config.storage.s3.bucket.name"})
COLOURS = (36, 33, 32, 35, 34, 31, 37)


class ClusterError(Exception):
    """What the user is told, in one line."""


def say(text):
    print(text, flush=True)


class Broker(BrokerProcess):
    """A broker with a pid file, through which later commands find it. Knows nothing of the others."""

    def __init__(self, data, number):
        super().__init__(data, number)
        self.pid_file = data / f"broker-{number}.pid"

    def running(self):
        """A pidfd of the running broker, or None. A pid that went to a stranger is not ours."""
        try:
            pid = int(self.pid_file.read_text())
            handle = pidfd.of_process(pid)
        except (OSError, ValueError):
            return None
        # Read after the pidfd is open: from here on the pid cannot change hands unnoticed.
        try:
            words = pathlib.Path(f"/proc/{pid}/cmdline").read_bytes().split(b"\0")
        except OSError:
            words = []
        if os.fsencode(self.config) in words and not select.select([handle], [], [], 0)[0]:
            return handle
        os.close(handle)
        return None

    def has_live_pid(self):
        handle = self.running()
        if handle is not None:
            os.close(handle)
        return handle is not None

    def start(self, garamd, output=None):
        """Starts the process, its output to the log or a pipe, and writes the pid file."""
        try:
            self.launch([garamd, "--config", str(self.config)], output)
        except OSError as error:
            raise ClusterError(f"cannot start {garamd}: {error.strerror}") from error
        self.pid_file.write_text(f"{self.process.pid}\n")

    def settings(self):
        return properties.read(self.config)

    def client_port(self):
        return int(self.settings()["listeners"].rsplit(":", 1)[1])

    def is_secured(self) -> bool:
        return bool(self.settings()["listeners"].startswith(local_security.PROTOCOL))

    def http(self):
        """Where it tells its metrics; "" if that was switched off."""
        return self.settings().get("garam.http.listener", "")

    def metadata(self):
        try:
            with wire.Connection(self.client_port(), timeout=1) as connection:
                if self.is_secured():
                    local_security.log_in(connection, self.data.parent)
                return connection.metadata()
        except wire.MalformedResponse as error:  # Another program has the port.
            raise wire.ConnectionLost(str(error)) from error


# --- what a folder holds ------------------------------------------------------------------------


def brokers_of(data):
    """The brokers that DIR has configurations of, by number."""
    numbers = []
    for path in data.glob("broker-*.properties"):
        match = re.fullmatch(r"broker-(\d+)\.properties", path.name)
        if match:
            numbers.append(int(match.group(1)))
    return [Broker(data, number) for number in sorted(numbers)]


def settle_shape(options, existing):
    """(brokers, port) of the cluster: DIR's own, where it has one and no other port is asked for."""
    if not existing:
        return options.brokers or 3, options.port or 9092
    if options.brokers not in (None, len(existing)):
        raise ClusterError(f"{options.data} holds a cluster of {len(existing)} brokers: start it "
                           f"with --brokers {len(existing)}, or choose another --data")
    return len(existing), options.port or existing[0].client_port()


def check_shape(count, port):
    if not 1 <= count <= BROKERS_MAX:
        raise ClusterError(f"--brokers must be from 1 to {BROKERS_MAX}, not {count}")
    highest = 65535 - CONTROL_PORTS_FROM - count + 1
    if not 1 <= port <= highest:
        raise ClusterError(f"--port must be from 1 to {highest} for {count} brokers, not {port}: the "
                           f"ports for traffic between brokers start at port+{CONTROL_PORTS_FROM}")


def check_port(port, what):
    reason = why_taken(port)
    if reason:
        raise ClusterError(f"cannot use port {port} ({what}): {reason}; choose another with --port")


def http_ports(count, port):
    """So many free ports. Clients' ones are never among them, nor does a stranger's stop the cluster."""
    free = (at for at in range(port + HTTP_PORTS_FROM, 65536) if can_serve_pages(at))
    return list(itertools.islice(free, count))


def check_ports(count, port):
    for i in range(count):
        check_port(port + i, f"client port of broker {i + 1}")
        check_port(port + CONTROL_PORTS_FROM + i, f"control port of broker {i + 1}")


def write_configurations(data, count, port, protocol, settings):
    voters = voter_list({i + 1: port + CONTROL_PORTS_FROM + i for i in range(count)})
    brokers = []
    free_ports = http_ports(count, port)
    scheme = "https" if protocol == local_security.PROTOCOL else "http"
    # The user may turn the HTTP listener off, or move it to an address that others can reach.
    console = {} if "garam.http.listener" in settings else {
        "garam.console.mode": "read-write",
        "garam.console.urls": ",".join(f"{scheme}://{HOST}:{each}" for each in free_ports),
    }
    for i, http_port in enumerate(free_ports):
        broker = Broker(data, i + 1)
        lines = {
            "node.id": str(i + 1),
            **address_settings(protocol, port + i, voters),
            "log.dirs": str(broker.data),
            "garam.http.listener": f"{HOST}:{http_port}",
            **console,
        }
        lines.update(settings)
        broker.data.mkdir(0o750, exist_ok=True)
        if protocol == local_security.PROTOCOL:  # The file has passwords.
            broker.config.touch(0o600)
            broker.config.chmod(0o600)
        broker.config.write_text("# Written by ./dev cluster at each start.\n" + properties.text_of(lines))
        brokers.append(broker)
    return brokers


def settings_of(words):
    settings = {}
    for word in words:
        key, equals, value = word.partition("=")
        if not equals or not key:
            raise ClusterError(f"--set takes key=value, not '{word}'")
        settings[key] = value
    return settings


# --- starting and stopping ----------------------------------------------------------------------


def wait_ready(brokers):
    """Returns when each of the brokers shows all of them, with the same controller and addresses."""
    by_node = {broker.node: broker for broker in brokers}

    def why_not_ready():
        return readiness.why_no_cluster(by_node, lambda node: by_node[node].metadata(),
                                        lambda shown: (shown.controller, frozenset(shown.brokers.items())))

    readiness.wait_ready(brokers, why_not_ready, READY_SECONDS, log_lines=5)


def stop(brokers, patience=STOP_SECONDS):
    """Stops the running ones of the brokers, all at once. Returns (stopped, killed) numbers."""
    handles = {}
    for broker in brokers:
        handle = broker.running()
        if handle is not None:
            handles[handle] = broker
            pidfd.send_signal(handle, signal.SIGTERM)
    stopped, killed = [], []
    deadline = time.monotonic() + patience
    while handles:
        ended = select.select(list(handles), [], [], max(0.0, deadline - time.monotonic()))[0]
        if not ended:
            for handle, broker in handles.items():
                pidfd.send_signal(handle, signal.SIGKILL)
                killed.append(broker.node)
            deadline = time.monotonic() + patience
        for handle in ended:
            broker = handles.pop(handle)
            os.close(handle)
            broker.pid_file.unlink(missing_ok=True)
            stopped.append(broker.node)
    return sorted(stopped), sorted(killed)


def bootstrap(brokers):
    return ",".join(f"{HOST}:{broker.client_port()}" for broker in brokers)


def say_metrics(brokers):
    secured = brokers[0].is_secured()
    pages = [f"{'https' if secured else 'http'}://{broker.http()}/metrics" for broker in brokers if broker.http()]
    if pages:
        say(f"metrics: {' '.join(pages)}; cluster-wide: {pages[0]}/cluster")
    if pages and secured:
        authority = str(local_security.authority_file(brokers[0].data.parent))
        say(f"to read them: curl --cacert {shlex.quote(authority)} --user admin {pages[0]}")


def say_console(brokers: list[Broker]) -> None:
    if brokers[0].settings().get("garam.console.mode", "off") != "off":
        say(f"console: {'https' if brokers[0].is_secured() else 'http'}://{brokers[0].http()}/console/")


def say_client_settings(text: str) -> None:
    if text:
        say(f"\nThese settings log in as the super user.\n\n{text}\n")


def refuse_if_running(data, brokers):
    running = [str(broker.node) for broker in brokers if broker.has_live_pid()]
    if running:
        raise ClusterError(f"brokers in {data} are already running ({', '.join(running)}): stop them with "
                           f"./dev cluster --stop --data {data}")


def garamd():
    program = os.environ.get("GARAMD")
    if not program:
        raise ClusterError("GARAMD is not set: run this script through ./dev cluster")
    return program


def tiering_settings(data: pathlib.Path, is_requested: bool, given: dict[str, str],
                     previous: dict[str, str]) -> dict[str, str]:
    """A tiered cluster stays tiered, so that a forgotten option does not make its history unreadable."""
    objects = data / "objects"
    settings = {"remote.log.storage.system.enable": "true"}
    if not is_requested and not objects.is_dir() and not settings.items() <= previous.items():
        return {}
    if not STORE_KEYS.isdisjoint(given):
        return settings
    if not objects.is_dir() and not STORE_KEYS.isdisjoint(previous):
        settings |= {key: value for key, value in previous.items() if key.startswith("rsm.config.")}
    else:
        objects.mkdir(0o750, exist_ok=True)
        settings["rsm.config.storage.root"] = str(objects)
    return settings


def prepare(options):
    """The brokers of DIR, configured and ready to start, and the clients' settings if they are secured."""
    data = options.data
    existing = brokers_of(data)
    refuse_if_running(data, existing)
    settings = settings_of(options.set)
    count, port = settle_shape(options, existing)
    check_shape(count, port)
    check_ports(count, port)
    try:
        data.mkdir(0o750, parents=True, exist_ok=True)
        previous = properties.read(existing[0].config) if existing else {}
        settings = tiering_settings(data, options.tiered, settings, previous) | settings
        # A secured cluster stays secured, so that a forgotten option does not expose its data.
        if not options.secure and not (existing and existing[0].is_secured()):
            return write_configurations(data, count, port, "PLAINTEXT", settings), ""
        clients = local_security.create(data, garamd(), ",".join(f"{HOST}:{port + i}" for i in range(count)))
        settings = local_security.broker_settings(data) | settings
        return write_configurations(data, count, port, local_security.PROTOCOL, settings), clients
    except OSError as error:
        raise ClusterError(f"cannot write {error.filename or data}: {error.strerror}") from error


def run_detached(options):
    brokers, client_settings = prepare(options)
    began = time.monotonic()
    try:
        for broker in brokers:
            broker.start(garamd())
        wait_ready(brokers)
    except BaseException:
        stop(brokers, patience=5)
        raise
    took = time.monotonic() - began
    say_client_settings(client_settings)
    say(f"{len(brokers)} brokers ready in {took:.2f} s; data and logs in {options.data}")
    say_metrics(brokers)
    say_console(brokers)
    say(f"bootstrap servers: {bootstrap(brokers)}")
    return 0


def start_one(options):
    broker = Broker(options.data, options.start)
    if not broker.config.exists():
        raise ClusterError(f"{options.data} has no broker {options.start}")
    if broker.has_live_pid():
        raise ClusterError(f"broker {options.start} is already running")
    began = time.monotonic()
    broker.start(garamd())
    # Others may be down: only the broker itself must be a member again.
    wait_ready([broker])
    say(f"broker {broker.node} ready in {time.monotonic() - began:.2f} s on port "
        f"{broker.client_port()}")
    return 0


def stop_all(options):
    if not options.data.is_dir():
        raise ClusterError(f"there is no cluster in {options.data}")
    brokers = brokers_of(options.data)
    stopped, killed = stop(brokers)
    for broker in brokers:
        broker.pid_file.unlink(missing_ok=True)
    if killed:
        raise ClusterError(f"brokers {killed} did not stop within {STOP_SECONDS} s and were killed")
    say(f"stopped {len(stopped)} brokers" if stopped else f"no broker in {options.data} was running")
    return 0


# --- in the foreground --------------------------------------------------------------------------


def copy_log(broker, width):
    """Shows the broker's lines with its name before each, and keeps them in its log file."""
    name = f"broker-{broker.node}".ljust(width)
    if sys.stdout.isatty():
        name = f"\033[{COLOURS[broker.node - 1]}m{name}\033[0m"
    with open(broker.log, "ab") as log:
        for line in broker.process.stdout:
            log.write(line)
            log.flush()
            say(f"{name} | {line.decode(errors='replace').rstrip()}")


def watch(brokers):
    """Waits until every broker has ended; says so of each that ends by itself. Returns their codes."""
    codes = {}
    while len(codes) < len(brokers):
        for broker in brokers:
            code = broker.process.poll()
            if code is not None and broker.node not in codes:
                codes[broker.node] = code
                say(f"broker {broker.node} exited with code {code}; restart it with ./dev cluster --start "
                    f"{broker.node} --data {broker.data.parent}")
        time.sleep(0.1)
    return codes


def run_foreground(options):
    brokers, client_settings = prepare(options)
    threads = []
    signal.signal(signal.SIGTERM, lambda *_: signal.raise_signal(signal.SIGINT))
    try:
        began = time.monotonic()
        for broker in brokers:
            broker.start(garamd(), subprocess.PIPE)
            threads.append(threading.Thread(target=copy_log, args=(broker, 9), daemon=True))
            threads[-1].start()
        wait_ready(brokers)
        say_client_settings(client_settings)
        say_metrics(brokers)
        say_console(brokers)
        say(f"{len(brokers)} brokers ready in {time.monotonic() - began:.2f} s; bootstrap "
            f"servers: {bootstrap(brokers)}; Ctrl-C stops them")
        codes = watch(brokers)
        return 1 if any(codes.values()) else 0
    except KeyboardInterrupt:
        say("stopping")
        return 0
    finally:
        # A second Ctrl-C must not leave brokers behind.
        signal.signal(signal.SIGINT, signal.SIG_IGN)
        stopped, killed = stop(brokers)
        for thread in threads:
            thread.join(2)
        if stopped:
            say(f"stopped {len(stopped)} brokers" + (f", killed {killed}" if killed else ""))


def parse(arguments):
    parser = argparse.ArgumentParser(prog="./dev cluster", allow_abbrev=False,
                                     description="Runs a cluster of brokers on this machine.")
    parser.add_argument("--brokers", type=int, metavar="N", help="the number of brokers, 1 to 7 (default 3)")
    parser.add_argument("--port", type=int, help="the first broker's port (default: the port stored in DIR, or 9092)")
    parser.add_argument("--data", type=pathlib.Path, default=ROOT / ".data", metavar="DIR",
                        help="the directory for data, logs and pid files (default .data)")
    parser.add_argument("--set", action="append", default=[], metavar="KEY=VALUE",
                        help="set a configuration key on every broker")
    parser.add_argument("--secure", action="store_true",
                        help="use TLS, passwords and ACLs, and print the settings for clients; DIR then stays secured")
    parser.add_argument("--tiered", action="store_true",
                        help="enable tiered storage, with DIR/objects as the object store; DIR then stays tiered")
    action = parser.add_mutually_exclusive_group()
    action.add_argument("--detach", action="store_true",
                        help="run in the background; return when all brokers are ready")
    action.add_argument("--stop", action="store_true", help="stop the cluster in DIR")
    action.add_argument("--start", type=int, metavar="N", help="restart broker N of the cluster in DIR")
    options = parser.parse_args(arguments)
    options.data = options.data.resolve()
    return options


def main(arguments):
    options = parse(arguments)
    try:
        if options.stop:
            return stop_all(options)
        if options.start is not None:
            return start_one(options)
        return run_detached(options) if options.detach else run_foreground(options)
    except (ClusterError, local_security.SecurityError, readiness.StartError) as error:
        print(f"dev: {error}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        return 130


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
