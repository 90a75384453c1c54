#!/usr/bin/env python3
"""Selects tests for ./dev check and ./dev test NAME. Prints one selection a line."""
import argparse
import functools
import json
import pathlib
import re
import subprocess
from collections.abc import Iterable

import check_test_imports

ROOT = pathlib.Path(__file__).resolve().parents[2]
E2E = ROOT / "tests" / "e2e"

# These end-to-end files run after every change.
ALWAYS = "readme kcat_round_trip"
# The end-to-end tests for a path that begins with the key. The longest key counts. A name that ends in a slash is a
# directory of tests/e2e/. Any other name is a file, without test_ and .py, and may have a `*`.
END_TO_END = {
    "broker/": "failover metadata start stop",
    "broker/app/": "startup/ bad_input clients emptied_voters failover two_shards",
    "broker/asio/": "bad_input clients failover small_requests two_shards",
    "broker/cluster/": "majority_loss/ replication/ addresses degraded layouts metadata upgrade",
    "broker/cluster_metrics/": "monitoring/",
    "broker/config/": "config/ jmx_exporter layouts released_settings security_images start",
    "broker/console/": "console/ tiered_restore",
    "broker/gateway/": "protocol/ authorization clients logins secure_clients",
    "broker/gateway/handlers/": "applications/ admin authorization commands",
    "broker/gateway/handlers/records/": "protocol/ authorization backup beginners_errors clients commands "
                                        "transaction_errors",
    "broker/gateway/handlers/share/": "share_groups/ admin authorization clients commands",
    "broker/gateway/handlers/transactions/": "transactions/ admin authorization clients commands",
    "broker/gateway/share_": "share_groups/",
    "broker/http/": "console/ http_security jmx_exporter metrics",
    "broker/partition/": "transactions/ compaction idempotence log_start nearby_reads read_only upgrade",
    "broker/partition/tiering/": "tiered/",
    "broker/peers/": "addresses failover layouts peer_ports peer_security slow_dns",
    "broker/quota/": "admin",
    "broker/records/": "protocol/ clients",
    "broker/replica/": "storage/ failover",
    "broker/security/": "security/",
    "broker/share/": "share_groups/",
    "broker/transactions/": "transactions/",
    "broker/upkeep/": "compaction disks retention",
    "cli/": "garam_commands/ command_parity",
    "cli/experiment/": "experiment",
    "cli/garam/": "garam_commands/ beginners_errors security_commands share_group_admin",
    "cli/garam/backup/": "backup/ tiered_restore",
    "cli/garam/cluster/": "majority_loss/ balance beginners_errors garam garam_group garam_records security_commands",
    "cli/garam/records/": "garam_commands/ beginners_errors security_commands",
    "cli/garam/records/dlq": "garam_commands/ console_dead_letters*",
    "cli/kafka/": "kafka_commands/ security_commands",
    "client/": "garam_commands/ kafka_commands/",
    "client/admin/": "console/ garam_commands/ command_parity one_truth security_commands share_group_admin",
    "client/backup/": "backup/ share_group_admin tiered_restore",
    "client/browse/": "console/",
    "client/dead_letters/": "console/",
    "client/producer/": "command_input console garam_records producer read_only security_commands",
    "client/rdkafka/": "command_input console experiment garam_records read_only",
    "client/requests/": "command_parity commands garam garam_group share_group_admin",
    "client/schemas/": "console/ console garam_schema*",
    "client/share/": "share_consumer",
    "common/": "clients compression",
    "console/": "console/ tiered_console",
    "coordinator/groups/": "groups/ labs",
    "coordinator/groups/share/": "share_groups/",
    "coordinator/metadata/": "admin configs layouts membership reassign recover upgrade",
    "coordinator/transactions/": "transactions/ upgrade",
    "deploy/": "dev_cluster",
    "deploy/monitoring/": "monitoring/",
    "deploy/secure/": "http_security",
    "dev": "dev_cluster",
    "docs/backup.md": "backup",
    "docs/broker-configs.md": "configs",
    "docs/metrics.md": "metrics",
    "docs/migration.md": "migrate",
    "docs/recovery.md": "recover",
    "docs/security.md": "manual/",
    "docs/share-groups.md": "manual/",
    "docs/tutorial.md": "manual/",
    "proto/": "clients upgrade",
    "raft/": "replication/",
    "security/": "security/",
    "security/http/": "security/ garam_schema* tiering_settings",
    "storage/": "storage/ upgrade",
    "storage/compaction/": "compaction",
    "storage/stores/": "tiered/ tiering_settings",
    "tests/e2e/clients/": "applications/ group_clients share_clients transactions bank",
    "tests/released_settings/": "released_settings",
    "tests/stored/": "upgrade",
    "tools/cluster/": "startup/ protocol/",
}

UNIT_TEST = re.compile(r"^(?:TYPED_)?TEST(?:_[FP])?\(\s*(\w+),\s*(\w+)\)", re.MULTILINE)


def files_named(name: str) -> list[pathlib.Path]:
    """The files for a name in END_TO_END."""
    return list(E2E.glob(f"{name}test_*.py" if name.endswith("/") else f"*/test_{name}.py"))


@functools.cache
def imports_of(file: pathlib.Path) -> list[str]:
    return [name for _, name in check_test_imports.imported_names(file)]


def importers_of(module: pathlib.Path) -> set[pathlib.Path]:
    """The files in tests/e2e/ that import a support module, directly or through other modules."""
    files = list(E2E.rglob("*.py"))
    found: set[pathlib.Path] = set()
    pending = [module]
    while pending:
        prefix = ".".join(pending.pop().relative_to(E2E).with_suffix("").parts).removesuffix(".__init__") + "."
        direct = {file for file in files if any(f"{name}.".startswith(prefix) for name in imports_of(file))}
        pending += direct - found
        found |= direct
    return found


def files_using(path: pathlib.Path) -> list[pathlib.Path]:
    """The test files that depend on a path in tests/e2e/.

    All tests of a subject depend on the other files in its directory, such as a conftest.py.
    """
    if path.match("test_*.py"):
        return [path] if path.exists() else []
    if path == E2E / "conftest.py":
        return files_named("*/")
    directory = path.relative_to(E2E).parts[0]
    if directory != "support":
        return files_named(f"{directory}/")
    return [file for user in importers_of(path) if not user.is_relative_to(E2E / "support")
            for file in files_using(user)]


def end_to_end_files(changed: Iterable[str]) -> list[str]:
    """The end-to-end files that belong to the changed paths."""
    names = ALWAYS.split()
    files = []
    for path in changed:
        if keys := [key for key in END_TO_END if path.startswith(key)]:
            names += END_TO_END[max(keys, key=len)].split()
        elif path.startswith("tests/e2e/"):
            files += files_using(ROOT / path)
    files += [file for name in names for file in files_named(name)]
    return sorted({file.relative_to(ROOT).as_posix() for file in files})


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
        found = end_to_end_files(options.words)
    elif options.what == "unit":
        found = unit_selections(options.words, ROOT / "build" / "release")
    else:
        found = end_to_end_selections(options.words, E2E)
    for line in found:
        print(line)


if __name__ == "__main__":
    main()
