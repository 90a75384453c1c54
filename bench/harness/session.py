"""One run: the rounds, the clusters in each round, and the file with their results."""

import contextlib
import dataclasses
import datetime
import functools
import itertools
import json
import os
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Iterator

from harness import floor, plan
from harness.clients import Client, Result
from harness.driver import delay_proxy, load, paths, procfs, table
from harness.driver.cluster import Cluster
from harness.plan import Needs, Step
from harness.scenarios import warm_up
from harness.sizes import Size
from harness.trial import Trial
from tools.cluster.readiness import StartError

FAILURES = (StartError, load.LoadError, OSError, subprocess.TimeoutExpired)
FREE_GIB_MIN = 20
#: After a pause, Kafka elects a controller and may fence its brokers, but reports neither to clients at first.
RESUME_S = 6
SHOWN_METRICS = ("ready_s", "p50_us", "p99_us", "mb_per_s", "cpu_percent", "stall_ms", "leaders_ms", "in_sync_s",
                 "cpu_s", "cpu_us_per_append", "p50_factor", "disk_gb", "compiler_share")


@dataclasses.dataclass(frozen=True)
class System:
    name: str
    make: Callable[..., Cluster]  # Takes `brokers` and `uses_tls`.


def say(text: str) -> None:
    print(f"{datetime.datetime.now():%H:%M:%S} {text}", file=sys.stderr, flush=True)


class Session:
    def __init__(self, profile: str, size: Size, steps: list[Step], uses_tls: bool, delay_ms: float) -> None:
        self.size, self.steps, self.uses_tls, self.delay_ms = size, steps, uses_tls, delay_ms
        self.is_smoke = profile == "smoke"
        self.results: Result = {
            "date": f"{datetime.datetime.now(datetime.UTC):%Y-%m-%d %H:%M} UTC", "machine": procfs.machine_line(),
            "profile": profile, "size": dataclasses.asdict(size), "tls": uses_tls, "delay_ms": delay_ms, "rounds": 0,
            "versions": [], "warnings": [], "failures": [], "runs": [],
        }
        # Kafka takes minutes to become warm, so its cluster is paused between rounds instead of being replaced.
        self.paused: dict[System, Cluster] = {}
        self.proxies: dict[Cluster, Client] = {}
        self.file = paths.RESULTS / f"results-{datetime.datetime.now():%Y%m%d-%H%M%S}-{os.getpid()}.json"

    def run_round(self, number: int, systems: list[System]) -> None:
        """The floor comes after the first system, so that it is close in time to both."""
        kafkas = [[system] for system in systems if system.name == "kafka"]
        builds = [system for system in systems if system.name != "kafka"]
        turns: list[Callable[[], None]] = [functools.partial(self.run_turn, group, number)
                                           for group in plan.in_order([*kafkas, builds], number) if group]
        if not self.uses_tls and not self.delay_ms:
            turns.insert(1, functools.partial(self.run_floor, number))
        for turn in turns:
            turn()
        self.results["rounds"] = number + 1
        self.save()

    def run_floor(self, number: int) -> None:
        run = self.new_run("floor", number)
        try:
            for name, result in floor.measure_all(self.size, {step.scenario for step in self.steps}):
                self.note(run, name, result)
        except FAILURES as error:
            self.note_failure(run, "floor-bench", error)
        if not self.is_smoke:
            os.sync()  # The next cluster must not wait for the removal of the floor's files.

    def run_turn(self, systems: list[System], number: int) -> None:
        """Two builds of Garam alternate in each scenario, so that the results of a pair are close in time."""
        runs = {system: self.new_run(system.name, number) for system in plan.in_order(systems, number)}
        by_scenario = [list(steps) for _, steps in itertools.groupby(self.steps, lambda step: step.scenario)]
        for steps in by_scenario if len(systems) > 1 else [self.steps]:
            for system, run in runs.items():
                self.run_system(system, steps, run)

    def run_system(self, system: System, steps: list[Step], run: Result) -> None:
        began = time.monotonic()
        is_last_round = run["round"] == self.size.rounds - 1
        waiting = plan.steps_for(system.name, steps, self.uses_tls, is_last_round)
        while waiting:
            needs = waiting[0].needs
            try:
                with self.started(system, needs, run) as trial:
                    is_intact = self.run_steps(trial, waiting, run)
                    if is_intact and trial.is_kafka and needs == Needs.WARM and not is_last_round:
                        self.pause(system, trial.cluster)
            except FAILURES as error:
                self.note_failure(run, "the start", error)
                waiting = [step for step in waiting if step.needs != needs]
        run["seconds"] = round(run.get("seconds", 0) + time.monotonic() - began, 1)

    def run_steps(self, trial: Trial, waiting: list[Step], run: Result) -> bool:
        """Removes the steps that it has run. Returns False at a failure, which leaves the cluster's state unknown."""
        while True:
            step, began = waiting.pop(0), time.monotonic()
            try:
                step.run(trial)
                if trial.stored and not (waiting and waiting[0].scenario == step.scenario):
                    trial.remove_topics()
            except FAILURES as error:
                self.note_failure(run, step.name, error)
                return False
            run["step_seconds"][step.name] = round(time.monotonic() - began, 1)
            if not waiting or step.needs != Needs.WARM or waiting[0].needs != Needs.WARM:
                return True

    @contextlib.contextmanager
    def started(self, system: System, needs: Needs, run: Result) -> Iterator[Trial]:
        free_gib = shutil.disk_usage(paths.RESULTS).free / 2**30
        if free_gib < FREE_GIB_MIN and not self.is_smoke:
            raise SystemExit(f"only {free_gib:.0f} GiB are free, {FREE_GIB_MIN} are needed")
        note = functools.partial(self.note, run)
        paused = self.paused.pop(system, None) if needs == Needs.WARM else None
        cluster = paused or system.make(brokers=1 if needs == Needs.ONE_BROKER else 3,
                                        uses_tls=self.uses_tls or needs == Needs.TLS)
        trial = Trial(cluster, self.size, note, self.note_version, self.first_of_kafka)
        try:
            if paused:
                self.resume(cluster)
            else:
                self.start(trial, is_measured=needs == Needs.WARM and "start" not in run["scenarios"])
            run["version"] = cluster.version()
            self.note_version(f"baseline: {run['version']}" if system.name == "baseline" else run["version"])
            if needs == Needs.WARM:
                warm_up.warm_up(trial)
            yield trial
        finally:
            if self.paused.get(system) is not cluster:
                self.remove(cluster)

    def start(self, trial: Trial, is_measured: bool) -> None:
        if self.delay_ms:
            self.start_proxy(trial.cluster)
        trial.cluster.wipe(trims=False)
        trial.cluster.configure()
        ready_s = trial.cluster.start()
        if is_measured:
            trial.note("start", {"ready_s": ready_s})
            warm_up.idle(trial)

    def start_proxy(self, cluster: Cluster) -> None:
        cluster.is_behind_proxy = True
        command = [sys.executable, delay_proxy.__file__, self.delay_ms / 2, *cluster.proxied_ports()]
        self.proxies[cluster] = Client(command)
        self.proxies[cluster].read()

    def pause(self, system: System, cluster: Cluster) -> None:
        for node in cluster.nodes():
            cluster.signal_node(node, signal.SIGSTOP)
        self.paused[system] = cluster
        os.sync()

    def resume(self, cluster: Cluster) -> None:
        for node in cluster.nodes():
            cluster.signal_node(node, signal.SIGCONT)
        time.sleep(RESUME_S)
        cluster.wait_ready()

    def remove(self, cluster: Cluster) -> None:
        try:
            cluster.stop(signal.SIGKILL)
            cluster.wipe(trims=not self.is_smoke)
        finally:  # Again, in case the run was interrupted just now.
            cluster.stop(signal.SIGKILL)
            cluster.wipe(trims=False)
            if proxy := self.proxies.pop(cluster, None):
                proxy.close()
            cluster.block.release()

    def close(self) -> None:
        while self.paused:
            self.remove(self.paused.popitem()[1])

    def new_run(self, name: str, number: int) -> Result:
        run: Result = {"cluster": name, "round": number, "scenarios": {}, "step_seconds": {}}
        self.results["runs"].append(run)
        return run

    def note(self, run: Result, name: str, result: Result) -> None:
        run["scenarios"][name] = result
        shown = [f"{metric}={table.spread(value if isinstance(value, list) else [value])}"
                 for metric, value in result.items() if metric in SHOWN_METRICS]
        say(f"round {run['round'] + 1}, {run['cluster']}, {name}: {'  '.join(shown) or 'done'}")
        self.save()

    def note_failure(self, run: Result, what: str, error: Exception) -> None:
        where = f"{run['cluster']}, round {run['round'] + 1}, {what}"
        say(f"{where} failed: {error}")
        self.results["failures"].append(f"{where}: {str(error).partition(os.linesep)[0]}")

    def note_version(self, version: str) -> None:
        if version not in self.results["versions"]:
            self.results["versions"].append(version)

    def first_of_kafka(self, name: str) -> Result:
        return next((run["scenarios"][name] for run in self.results["runs"]
                     if run["cluster"] == "kafka" and name in run["scenarios"]), {})

    def save(self) -> None:
        """Replaces the file in one step, so that an interruption cannot leave half of it."""
        temporary = self.file.with_suffix(".tmp")
        temporary.write_text(json.dumps(self.results, indent=1))
        temporary.replace(self.file)
