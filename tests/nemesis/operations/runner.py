"""The command line of `./dev nemesis operations`. Each sequence runs in its own process and namespaces."""
import argparse
import collections
import concurrent.futures
import os
import pathlib
import random
import shutil
import subprocess
import sys
import time

import isolation
import operations
from disks import Disk
from operations import checker, events, sequence
from operations.actions import Operator
from operations.commands import GaveUp
from operations.site import Site

NEMESIS = pathlib.Path(__file__).resolve().parents[1]
BUILD = NEMESIS.parents[1] / "build"


def parse(arguments: list[str]) -> argparse.Namespace:
    def path(text: str) -> pathlib.Path:
        return pathlib.Path(text).resolve()

    parser = argparse.ArgumentParser(prog="./dev nemesis operations", description=operations.__doc__)
    parser.add_argument("--seed", type=int, nargs="+", default=[random.SystemRandom().randrange(1, 1_000_000)],
                        help="the seeds to run (default: a random one)")
    parser.add_argument("--sequences", type=int, default=1, metavar="COUNT",
                        help="run this many consecutive seeds from each --seed")
    parser.add_argument("--jobs", type=int, default=4, help="how many sequences run at once (default 4)")
    parser.add_argument("--tiered", action="store_true", help="tier the topics that are not compacted")
    parser.add_argument("--last", type=int, metavar="N", help="skip the steps after the Nth")
    parser.add_argument("--programs", type=path, default=BUILD / "release" / "bin", metavar="DIR",
                        help="the directory of garamd, garam and the kafka-* commands (default build/release/bin)")
    parser.add_argument("--out", type=path, default=BUILD / "nemesis", metavar="DIR",
                        help="the directory for the histories and logs (default build/nemesis)")
    parser.add_argument("--check", type=path, metavar="HISTORY", help="only check a saved history")
    parser.add_argument("--child", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_args(arguments)
    if min(options.sequences, options.jobs) < 1:
        parser.error("--sequences and --jobs must be at least 1")
    if not options.check and not (options.programs / "garamd").exists():
        parser.error(f"{options.programs} has no garamd")
    return options


def carry_out(options: argparse.Namespace) -> None:
    """Runs one sequence in this process, with its files in `options.out`."""
    means = isolation.enter()
    if means.disks:
        Disk(options.out / "data", minutes=0)
    if means.links:
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    layout, steps = sequence.draw(options.seed[0])
    site = Site(options.seed[0], layout._replace(tiered=options.tiered), options.out, options.programs)
    operator = Operator(site)
    try:
        site.history.tell(f"== at {time.strftime('%T')}: {layout}")
        operator.set_up()
        for number, step in enumerate(steps[:options.last], 1):
            site.history.tell(f"== step {number}: {step}")
            operator.take(step)
        site.history.tell("== the end")
        operator.finish()
    except GaveUp as reason:
        site.history.add(events.Stuck(str(reason)))
    finally:
        site.kill(site.nodes)
        if means.disks and checker.check(events.load(options.out / "history")):  # The disk ends with this process.
            subprocess.run(["cp", "-r", "--sparse=always", options.out / "data", options.out / "kept-data"], check=True)


def run(seed: int, options: argparse.Namespace) -> set[str]:
    """Prints the result of one sequence, and returns the rules that it has violated."""
    directory = options.out / f"operations-{seed}"
    shutil.rmtree(directory, ignore_errors=True)
    directory.mkdir(parents=True)
    words = ["operations", "--seed", str(seed), "--programs", str(options.programs)]
    words += [] if options.last is None else ["--last", str(options.last)]
    words += ["--tiered"] * options.tiered
    began = time.monotonic()
    with open(directory / "transcript", "w") as transcript:
        child = subprocess.run(["setpriv", "--pdeathsig", "KILL", sys.executable, NEMESIS / "main.py", *words,
                                "--child", "--out", directory], stdout=transcript, stderr=transcript, check=False)
    found = (checker.check(events.load(directory / "history")) if child.returncode == 0
             else [checker.Violation("unfinished", f"the test itself exited with {child.returncode}")])
    lines = [f"seed {seed}: {'FAILED' if found else 'passed'} in {time.monotonic() - began:.0f} s"]
    if found:
        layout, steps = sequence.draw(seed)
        lines += [f"{rule}: {text}" for rule, text in found]
        lines += [f"layout: {layout}", f"steps: {'; '.join(map(str, steps[:options.last]))}",
                  f"transcript, history, logs and data: {directory}", f"repeat: ./dev nemesis {' '.join(words)}"]
    else:
        shutil.rmtree(directory / "data")
    print("\n  ".join(lines) + "\n", end="", flush=True)
    return {violation.rule for violation in found}


def main(arguments: list[str]) -> int:
    options = parse(arguments)
    if options.child:
        carry_out(options)
        return 0
    if options.check:
        found = checker.check(events.load(options.check))
        print("\n".join(f"{rule}: {text}" for rule, text in found) or "passed")
        return 1 if found else 0
    seeds = sorted({first + n for first in options.seed for n in range(options.sequences)})
    with concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
        results = list(pool.map(lambda seed: run(seed, options), seeds))
    by_rule = collections.defaultdict(list)
    for seed, rules in zip(seeds, results, strict=True):
        for rule in rules:
            by_rule[rule].append(str(seed))
    for rule, failed in sorted(by_rule.items()):
        print(f"{rule}: seeds {' '.join(failed)}")
    cpu_seconds = sum(os.times()[:4]) / len(seeds)
    print(f"{results.count(set())} of {len(seeds)} sequences passed, with {cpu_seconds:.1f} CPU-seconds each")
    return 1 if by_rule else 0
