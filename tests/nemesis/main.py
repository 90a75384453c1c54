#!/usr/bin/env python3
"""Injects faults into a real cluster and checks the history of its clients.

The environment variable GARAMD names the broker's program.
"""
import argparse
import pathlib
import random
import shutil
import subprocess
import sys
import time
import typing

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parent.parent
sys.path[1:1] = [str(HERE.parent / "e2e"), str(ROOT)]

import cut_off  # noqa: E402
import isolation  # noqa: E402  The end-to-end tests' modules are found from here on.
import schedule  # noqa: E402
import share_groups  # noqa: E402
from brokers import NemesisCluster  # noqa: E402
from clients import Clients, check, name_of  # noqa: E402
from faults import Nemesis  # noqa: E402
from operations import runner  # noqa: E402
from recovery import FinalReader, NoRecovery, bring_home, wait_back  # noqa: E402
from secured import Secured  # noqa: E402
from tools.cluster import wire  # noqa: E402

SEGMENT_BYTES = 1 << 20


class Topic(typing.NamedTuple):
    """What the clients write to."""

    partitions: int
    replicas: int
    min_insync: int
    configs: dict[str, str]


TOPICS = {
    "synced": Topic(6, 3, 2, {"flush.messages": "1"}),  # Acknowledges what is flushed,
    "written": Topic(6, 3, 2, {"flush.messages": "100000", "flush.ms": "1000"}),  # or written.
    "paired": Topic(4, 2, 1, {"flush.messages": "1"}),  # Each partition has a witness.
}


def say(text):
    print(text, flush=True)


class Run:
    """One run: its cluster, its clients, its files."""

    def __init__(self, options, means):
        self.options = options
        self.means = means
        self.seconds = options.minutes * 60
        self.folder = options.out / f"seed-{options.seed}"
        shutil.rmtree(self.folder, ignore_errors=True)
        self.folder.mkdir(parents=True)
        self.history = self.folder / "history"
        self.replicas = {name_of(name, n): topic.replicas for name, topic in TOPICS.items()
                         for n in range(topic.partitions)}
        self.partitions = list(self.replicas)
        self.began = time.monotonic()
        self.problems = []
        self.cluster = self.clients = self.nemesis = None
        self.cut_off_node = None

    def tell(self, text):
        say(f"{time.monotonic() - self.began:8.2f}  {text}")

    def do(self):
        """True when nothing was found."""
        self.cluster = NemesisCluster(self.folder, self.means, self.options.minutes)
        try:
            self._with_cluster()
        except (NoRecovery, AssertionError, wire.ConnectionLost, wire.MalformedResponse, subprocess.TimeoutExpired,
                OSError) as error:
            self.problems.append(f"no recovery: {type(error).__name__}: {error}")
            self.tell(self.problems[-1])
        finally:
            self.cluster.close()
            if self.clients and self.clients.close() != 0:
                self.problems.append("the clients ended too early")
        self.problems += self.nemesis.wrong if self.nemesis else []
        if self.cut_off_node is not None:
            self._report_cut_off()
        clean = self._judge()
        if not clean:
            self._keep_data()
        return clean

    def _with_cluster(self):
        secured = Secured(self.cluster) if self.options.secure else None
        self.cluster.start()
        if secured:
            # A broker that has a topic has also applied the ACLs that were created before it.
            secured.allow_clients(list(TOPICS))
            properties = secured.client_properties()
        else:
            properties = self.folder / "client.properties"
            properties.touch()
        for name, topic in TOPICS.items():
            self.cluster.create_topic(name, topic.partitions, topic.replicas, {
                "min.insync.replicas": str(topic.min_insync),
                "segment.bytes": str(SEGMENT_BYTES), **topic.configs})
        self.clients = Clients(self.history, self.cluster.addresses(), properties,
                               -1 if self.options.acks == "all" else 1, self.options.seed, TOPICS)
        groups = self._start_share_groups()
        watched = [*TOPICS, *(groups.OWN_TOPICS if groups else ())]
        self.nemesis = Nemesis(self.cluster, watched, self.clients, self.tell, secured)
        self.nemesis.run(self._plan())
        self.tell("everything is healed")
        if groups:
            groups.drain()
        written, whole = wait_back(self.cluster, list(TOPICS), self.clients)
        self.tell(f"every partition took a write after {written:.2f} s and was whole after "
                  f"{whole:.2f} s")
        self.clients.ask("stop")
        if groups:
            groups.finish()
            self.tell("the share groups have finished all records")
        self._go_home()
        self._read_from_every_broker()

    def _start_share_groups(self):
        if self.options.cut_off:
            return None
        if not share_groups.are_supported(self.cluster):
            say("these brokers have no share groups")
            return None
        return share_groups.ShareGroups(self.cluster, self.clients,
                                        {name: topic.partitions for name, topic in TOPICS.items()})

    def _plan(self):
        if self.options.cut_off:
            self.cut_off_node = self.cluster.leads_most("synced").node
            return schedule.cut_off(self.cut_off_node, self.seconds)
        kinds = set(schedule.kinds_allowed(self.means)) - set(self.options.without)
        planned = schedule.draw(self.options.seed, self.seconds, kinds, self.replicas)
        if self.options.secure and schedule.ROTATE not in self.options.without:
            planned = sorted(planned + schedule.rotations(self.options.seed, self.seconds))
        return planned[self.options.first - 1:self.options.last]

    def _report_cut_off(self):
        with open(self.history) as history:
            stays = cut_off.stays(history, self.cut_off_node, self.seconds)
        say(f"broker {self.cut_off_node} was cut off for {self.seconds:g} s")
        for line in cut_off.summary(stays):
            say(f"  {line}")
        self.problems += cut_off.problems(stays)

    def _go_home(self):
        """Every partition back to the founders: each of them can show everything then."""
        founders = self.cluster.founders
        bring_home(self.cluster, list(TOPICS), self.partitions, founders, self.nemesis.move)
        for node in set(self.cluster.brokers) - set(founders):
            code = self.cluster.retire(node)
            if code != 0:
                self.problems.append(f"broker {node} stopped with code {code}")
        self.tell(f"every partition is back on brokers {', '.join(map(str, founders))}")

    def _read_from_every_broker(self):
        missing = FinalReader(self.cluster, list(TOPICS), self.partitions,
                              self.clients).read_all()
        for node, partitions in missing.items():
            self.tell(f"not read from broker {node}, which never came to lead: "
                      f"{', '.join(partitions)}")
        self.nemesis.look()
        self.tell(f"read {len(self.partitions)} partitions from {len(self.cluster.brokers)} "
                  f"brokers but for {sum(map(len, missing.values()))}")

    def _keep_data(self):
        """Copies the data off the small disks, which end with this process."""
        for node in self.cluster.disks:
            subprocess.run(["cp", "-r", "--sparse=always", self.folder / f"broker-{node}",
                            self.folder / f"data-{node}"], check=False)

    def _judge(self):
        done = self.nemesis.done if self.nemesis else {}
        say(f"faults: {', '.join(f'{count} {kind}' for kind, count in sorted(done.items()))}")
        left_out = sorted(set(schedule.KINDS) - set(schedule.kinds_allowed(self.means)))
        if left_out:
            say(f"faults that this machine does not allow: {', '.join(left_out)}")
        clean = check(self.history, self.options.strict)
        for problem in self.problems:
            say(f"problem: {problem}")
        say(f"seed {self.options.seed}; history: {self.history}; the brokers' logs are in the same directory")
        return clean and not self.problems


def parse(arguments):
    parser = argparse.ArgumentParser(prog="./dev nemesis", description=__doc__.splitlines()[0],
                                     epilog="See also ./dev nemesis operations --help.")
    parser.add_argument("--minutes", type=float, default=10.0, help="how long to inject faults (default 10)")
    parser.add_argument("--seed", type=int, help="the seed of the fault schedule (default: random)")
    parser.add_argument("--first", type=int, default=1, metavar="N",
                        help="skip the faults before the Nth")
    parser.add_argument("--last", type=int, metavar="N", help="skip the faults after the Nth")
    parser.add_argument("--without", action="append", default=[], choices=[*schedule.KINDS, schedule.ROTATE],
                        metavar="KIND", help="skip the faults of this kind")
    parser.add_argument("--cut-off", action="store_true",
                        help="inject one fault only: cut a broker off from the others for the whole time, and "
                             "report how long its clients take to move to the majority")
    parser.add_argument("--secure", action="store_true",
                        help="use SASL_SSL for clients and peers, enforce ACLs, and rotate the brokers' certificates")
    parser.add_argument("--acks", choices=["all", "1"], default="all",
                        help="acks=1 can lose records; use it to see that the checker detects losses")
    parser.add_argument("--strict", action="store_true",
                        help="also treat the allowed stale responses as violations")
    parser.add_argument("--out", type=pathlib.Path, default=ROOT / "build" / "nemesis",
                        metavar="DIR", help="the directory for the history and logs (default build/nemesis)")
    parser.add_argument("--check", type=pathlib.Path, metavar="HISTORY",
                        help="only check a saved history")
    options = parser.parse_args(arguments)
    options.out = options.out.resolve()
    return options


def main(arguments):
    if arguments[:1] == ["operations"]:
        return runner.main(arguments[1:])
    options = parse(arguments)
    if options.check:
        return 0 if check(options.check, options.strict) else 1
    if options.seed is None:
        options.seed = random.SystemRandom().randrange(1, 1_000_000)
        sys.argv += ["--seed", str(options.seed)]
    means = isolation.enter()
    if options.cut_off and not means.links:
        say("--cut-off needs network namespaces, which this machine does not allow")
        return 2
    say(f"seed {options.seed}, {options.minutes:g} minutes")
    return 0 if Run(options, means).do() else 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
