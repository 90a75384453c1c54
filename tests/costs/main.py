#!/usr/bin/env python3
"""Counts the instructions and system calls of fixed workloads, and compares them with recorded.json.

The environment variable GARAMD names the broker's program. See CONTRIBUTING.md#costs.
"""
import argparse
import json
import pathlib
import platform
import re
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
sys.path[1:1] = [str(HERE.parent / "e2e"), str(HERE.parents[1])]

import costs  # noqa: E402
import workloads  # noqa: E402
from costs import Profile, Verdict  # noqa: E402
from support.cluster import program  # noqa: E402

RECORDED = HERE / "recorded.json"
RECORD_COMMAND = "./dev costs --record"
FUNCTIONS_SHOWN = 15

# By workload, then by quantity.
type Profiles = dict[str, dict[str, Profile]]
type Totals = dict[str, dict[str, float]]


def this_platform() -> dict[str, str]:
    """What the number of instructions depends on, apart from the source."""
    system = platform.freedesktop_os_release()
    comments = subprocess.run(["readelf", "--string-dump=.comment", program()], capture_output=True, text=True,
                              check=True).stdout
    compilers = {" ".join(found) for found in re.findall(r"(GCC|clang)(?:: \(.*\)| version) ([\d.]+)", comments)}
    has_avx2 = "avx2" in pathlib.Path("/proc/cpuinfo").read_text().split()
    return {"system": f"{system['ID']} {system.get('VERSION_ID', '')}", "compiler": ", ".join(sorted(compilers)),
            "processor": platform.machine() + (" with AVX2" if has_avx2 else "")}


def measure(settings: dict[str, str]) -> Profiles:
    with tempfile.TemporaryDirectory(prefix="garam-costs-") as directory:
        counted = workloads.CountedCluster(pathlib.Path(directory), settings)
        try:
            counted.start()
            empty = workloads.empty_samples(counted)
            return {each.name: costs.per_operation(each.samples, each.operations, empty)
                    for each in workloads.run_all(counted)}
        except Exception:
            for broker in counted.cluster.brokers.values():
                print(f"--- broker {broker.node}", *broker.log_text().splitlines()[-20:], sep="\n", file=sys.stderr)
            raise
        finally:
            counted.cluster.close()


def totals_of(profiles: Profiles) -> Totals:
    return {name: {quantity: round(sum(profile.values()), None if quantity == costs.INSTRUCTIONS else 1)
                   for quantity, profile in by_quantity.items()} for name, by_quantity in profiles.items()}


def print_functions(title: str, profile: Profile) -> None:
    print(f"\n{title}")
    for function, count in sorted(profile.items(), key=lambda item: -item[1])[:FUNCTIONS_SHOWN]:
        if count >= 0.05:
            print(f"{count:12,.1f}  {function[:140]}")


def compare(totals: Totals, recorded: Totals, is_recorded_platform: bool) -> dict[tuple[str, str], Verdict]:
    """Prints a row, and returns a verdict, for each workload and quantity."""
    verdicts = {}
    print(f"{'per operation':54}{'recorded':>10}{'measured':>10}{'change':>9}")
    for quantity in costs.TOLERANCES:
        for name, measured in totals.items():
            old, new = recorded.get(name, {}).get(quantity), measured[quantity]
            verdicts[name, quantity] = verdict = costs.judge(name, quantity, new, old, is_recorded_platform)
            change = f"{new / old - 1:+.1%}" if old else ""
            print(f"{quantity:14}{name:40}{old or 0:10,}{new:10,}{change:>9}  {verdict.value}".rstrip())
    return verdicts


def conclude(verdicts: set[Verdict], recorded_platform: dict[str, str]) -> int:
    """Says what to do next, and returns the exit code."""
    if Verdict.NOT_COMPARED in verdicts:
        print(f"\nInstructions are not compared: they were recorded on {', '.join(recorded_platform.values())}, "
              f"and this is {', '.join(this_platform().values())}.")
    if verdicts & {Verdict.HIGHER, Verdict.NOT_RECORDED}:
        print(f"\nA cost has risen or is not recorded. If that is intended, run {RECORD_COMMAND}.")
        return 1
    if Verdict.LOWER in verdicts:
        print(f"\nA cost has fallen. To protect the gain, run {RECORD_COMMAND}.")
    return 0


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev costs", description=__doc__)
    exclusive = parser.add_mutually_exclusive_group()
    exclusive.add_argument("--record", action="store_true", help="write the measured costs to recorded.json")
    exclusive.add_argument("--set", action="append", default=[], metavar="KEY=VALUE", help="a broker setting")
    parser.add_argument("--functions", action="store_true", help="list the most expensive functions of each workload")
    options = parser.parse_args()
    if not all("=" in setting for setting in options.set):
        parser.error("--set takes KEY=VALUE")

    recorded = json.loads(RECORDED.read_text())
    current_platform = this_platform()
    profiles = measure(dict(setting.split("=", 1) for setting in options.set))
    totals = totals_of(profiles)
    verdicts = compare(totals, recorded["costs"], recorded["platform"] == current_platform)
    for (name, quantity), verdict in verdicts.items():
        if options.functions or (verdict is Verdict.HIGHER and not options.record):
            print_functions(f"{name}: {quantity}", profiles[name][quantity])
    if not options.record:
        return conclude(set(verdicts.values()), recorded["platform"])
    RECORDED.write_text(json.dumps({"platform": current_platform, "costs": totals}, indent=2) + "\n")
    print(f"\nRecorded in {RECORDED}.")
    return 0


if __name__ == "__main__":
    sys.exit(main())
