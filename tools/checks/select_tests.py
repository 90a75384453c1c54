#!/usr/bin/env python3
"""Selects tests for ./dev check and ./dev test NAME. Prints one selection a line."""
import argparse
import json
import pathlib
import re
import subprocess

ROOT = pathlib.Path(__file__).resolve().parents[2]

# These end-to-end files run after every change.
ALWAYS = "readme kcat_round_trip"
# The end-to-end files, without test_ and .py, for a path that begins with the key. The longest key counts.
# A name that ends in a slash stands for all files of that subdirectory.
END_TO_END = {
    "broker/": "failover metadata start stop",
    "broker/app/": "addresses start stop two_shards layouts emptied_voters",
    "broker/asio/": "bad_input small_requests two_shards",
    "broker/cluster/": "addresses failover membership metadata upgrade layouts read_only recover emptied_voters",
    "broker/config/": "config_providers security_images configs released_settings start layouts",
    "broker/config/jmx_": "jmx_exporter",
    "broker/console/": "console/",
    "broker/gateway/": "bad_input clients compression epochs refusals small_requests",
    "broker/gateway/access.cc": "authorization",
    "broker/gateway/handlers/": "admin authorization beginners_errors clients commands transaction_errors uis",
    "broker/gateway/handlers/records/restore_records.cc": "backup",
    "broker/gateway/handlers/share_": "authorization share_delivery share_misuse",
    "broker/gateway/share_": "share_clients share_delivery share_misuse",
    "broker/gateway/login": "logins secure_clients",
    "broker/security/": "logins private_files revocation",
    "broker/share/": "share_delivery share_misuse share_recovery",
    "broker/http/": "console/ http_security jmx_exporter metrics",
    "broker/partition/": "compaction hanging_transactions idempotence log_start nearby_reads read_only transactions "
                         "upgrade",
    "broker/peers/": "addresses failover layouts peer_ports peer_security slow_dns",
    "broker/cluster/degradation_": "degraded",
    "broker/quota/": "admin",
    "broker/replica/": "degraded disks durability_trace failover log_start",
    "broker/cluster_metrics/": "metrics monitoring one_truth",
    "broker/share/cluster/": "share_dead_letters",
    "broker/transactions/": "bank decided_transactions transactions",
    "broker/upkeep/": "compaction disks retention",
    "cli/": "command_parity garam",
    "client/admin/": "balance command_parity console/ garam garam_group one_truth security_commands share_group_admin",
    "client/backup/": "backup backup_security copy_consistency copy_outages migrate share_group_admin",
    "client/browse/": "console/",
    "cli/client/": "garam wrong_port",
    "cli/client/share_": "share_consumer",
    "client/requests/share_groups": "command_parity share_group_admin",
    "client/dead_letters/": "console/",
    "cli/experiment/": "experiment",
    "cli/garam/": "balance beginners_errors garam garam_group garam_records security_commands",
    "cli/garam/records/dlq": "console/ garam",
    "cli/garam/groups/group": "garam garam_group security_commands share_group_admin",
    "cli/garam/share_": "share_group_admin",
    "cli/garam/cluster/health": "garam read_only",
    "cli/garam/cluster/recover": "recover recover_stale",
    "cli/garam/backup/backup.cc": "backup backup_security migrate",
    "cli/garam/backup/backup_security.cc": "backup_security",
    "cli/garam/backup/backup_security.h": "backup_security",
    "cli/kafka/": "command_parity commands console script_commands security_commands share_consumer",
    "client/rdkafka/": "command_input console garam_records read_only",
    "common/": "clients compression",
    "security/sasl/": "logins secure_clients",
    "security/tls/": "logins revocation secure_clients",
    "coordinator/groups/": "consumer_groups_848 group_clients groups labs streams_groups",
    "coordinator/groups/share/": "share_membership share_misuse",
    "coordinator/metadata/": "admin configs layouts membership reassign recover upgrade",
    "coordinator/transactions/": "decided_transactions transaction_errors transactions upgrade",
    "deploy/": "dev_cluster",
    "deploy/monitoring/": "monitoring one_truth",
    "deploy/secure/": "http_security",
    "dev": "dev_cluster",
    "docs/backup.md": "backup",
    "docs/broker-configs.md": "configs",
    "docs/metrics.md": "metrics",
    "docs/recovery.md": "recover",
    "docs/migration.md": "migrate",
    "docs/security.md": "tutorials",
    "docs/share-groups.md": "readme tutorials",
    "docs/tutorial.md": "tutorials",
    "proto/": "clients upgrade",
    "raft/": "failover reassign two_replicas",
    "storage/": "degraded disks durability_trace journal retention upgrade",
    "storage/compaction/": "compaction",
    "tests/e2e/clients/": "group_clients share_clients transactions uis",
    "tests/e2e/commands/": "commands",
    "tests/e2e/console/": "console/",
    "tests/e2e/labs/": "labs",
    "tests/e2e/parity/": "command_parity",
    "tests/released_settings/": "released_settings",
    "tests/stored/": "upgrade",
}

UNIT_TEST = re.compile(r"^(?:TYPED_)?TEST(?:_[FP])?\(\s*(\w+),\s*(\w+)\)", re.MULTILINE)


def end_to_end_files(changed: list[str]) -> list[str]:
    """The end-to-end files that belong to the changed paths."""
    names = ALWAYS.split()
    for path in changed:
        keys = [key for key in END_TO_END if path.startswith(key)]
        names += END_TO_END[max(keys, key=len)].split() if keys else []
        names += re.findall(r"^tests/e2e/test_(\w+)\.py$", path)
    files = {f"tests/e2e/test_{name}.py" for name in names if not name.endswith("/")}
    files |= {file.relative_to(ROOT).as_posix() for name in names if name.endswith("/")
              for file in (ROOT / "tests/e2e" / name).glob("test_*.py")}
    return sorted(files)


def matches(words: list[str], *names: str) -> bool:
    """Ignores case and underscores, so that two_replicas finds TwoReplicasTest."""
    def plain(text: str) -> str:
        return text.replace("_", "").lower()

    return any(plain(word) in plain(name) for word in words for name in names)


def unit_filter(words: list[str], program: str, sources: list[pathlib.Path]) -> str:
    """The GoogleTest filter for those tests of a program that match; empty if none does."""
    if matches(words, program):
        return "*"
    tests = [(suite, test) for source in sources for suite, test in UNIT_TEST.findall(source.read_text())
             if matches(words, source.stem, f"{suite}.{test}")]
    # A parameterized test is named Prefix/Suite.Test/N, a typed one Suite/N.Test.
    return ":".join(f"{suite}.{test}:*/{suite}.{test}/*:{suite}/*.{test}" for suite, test in tests)


def unit_selections(words: list[str], build: pathlib.Path) -> list[str]:
    """Lines of `PROGRAM FILTER`. garam_test() tells ctest the sources of each program."""
    listed = subprocess.run(["ctest", "--test-dir", build, "--show-only=json-v1", "-L", "unit|tools"],
                            capture_output=True, check=True)
    found = []
    for test in json.loads(listed.stdout)["tests"]:
        properties = {each["name"]: each["value"] for each in test["properties"]}
        sources = [pathlib.Path(name) for name in properties.get("REQUIRED_FILES", [])]
        if selected := unit_filter(words, test["name"], sources):
            found.append(f"{test['name']} {selected}")
    return found


def end_to_end_selections(words: list[str], directory: pathlib.Path) -> list[str]:
    """Files and test functions, as pytest names them."""
    found = []
    for file in sorted(directory.rglob("test_*.py")):
        tests = re.findall(r"^def (test_\w+)", file.read_text(), re.MULTILINE)
        found += [str(file)] if matches(words, file.stem) else [
            f"{file}::{test}" for test in tests if matches(words, test)]
    return found


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("what", choices=["changed", "unit", "end-to-end"])
    parser.add_argument("words", nargs="*", help="the changed paths, or parts of test names")
    options = parser.parse_args()
    if options.what == "changed":
        found = [file for file in end_to_end_files(options.words) if (ROOT / file).exists()]
    elif options.what == "unit":
        found = unit_selections(options.words, ROOT / "build" / "release")
    else:
        found = end_to_end_selections(options.words, ROOT / "tests" / "e2e")
    for line in found:
        print(line)


if __name__ == "__main__":
    main()
