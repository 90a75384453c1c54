#!/usr/bin/env python3
"""Fails if a file includes what its folder may not see.

Three rules, each a table below:
  LAYERS   folder -> folders of the project whose headers it may include;
  ROOMS    library -> folders that may include its headers;
  folders  every folder with C++ in it stands in LAYERS (tests/ may include anything).

Prints file:line for each forbidden include. Run by ctest as `layering`.
"""
import pathlib
import re
import sys

import check_pages

# A folder sees itself and what is listed. `proto` holds the generated gRPC messages too,
# `proto/kafka` the generated Kafka codec. What is in a `testing` folder only tests see.
LAYERS = {
    "common": [],
    "common/tls": ["common"],
    "common/sasl": ["common", "common/tls"],
    "common/testing": ["common"],
    "proto": ["common"],
    "proto/kafka": ["common"],
    "storage": ["common"],
    "storage/compaction": ["common", "storage"],
    "storage/testing": ["common", "common/testing", "storage"],
    "raft": ["common"],
    "coordinator/metadata": ["common", "common/sasl", "raft", "proto", "proto/kafka"],
    "coordinator/groups": [
        "common", "proto/kafka", "coordinator/groups/assignors", "coordinator/groups/classic",
        "coordinator/groups/consumer", "coordinator/groups/share", "coordinator/groups/streams",
    ],
    "coordinator/groups/assignors": ["common", "coordinator/groups"],
    "coordinator/groups/classic": ["common", "proto/kafka", "coordinator/groups"],
    "coordinator/groups/consumer": [
        "common", "proto/kafka", "coordinator/groups", "coordinator/groups/assignors", "coordinator/groups/classic",
    ],
    "coordinator/groups/share": [
        "common", "proto/kafka", "coordinator/groups", "coordinator/groups/assignors", "coordinator/groups/consumer",
    ],
    "coordinator/groups/streams": ["common", "proto/kafka", "coordinator/groups"],
    "coordinator/transactions": ["common", "proto/kafka"],
    "broker/asio": ["common", "common/tls"],
    "broker/config": [
        "common", "coordinator/metadata", "coordinator/groups", "coordinator/transactions", "common/sasl",
        "common/tls",
    ],
    "broker/security": [
        "common", "common/sasl", "common/tls", "coordinator/metadata", "broker/config", "broker/quota",
    ],
    "broker/events": ["common"],
    "broker/quota": ["common", "coordinator/metadata"],
    "broker/peers": ["common", "raft", "coordinator/metadata", "broker/config"],
    "broker/peers/wire": ["common", "raft", "broker/peers"],
    "broker/peers/auth": ["common", "common/sasl", "common/tls", "broker/asio", "broker/config", "broker/peers"],
    "broker/peers/grpc": ["common", "proto", "broker/peers", "broker/peers/wire"],
    "broker/peers/streams": ["broker/peers/auth", "common", "raft", "broker/asio", "broker/peers", "broker/peers/wire"],
    "broker/peers/zookeeper": ["common", "common/tls", "coordinator/metadata", "broker/config", "broker/peers"],
    "broker/replica": ["common", "raft", "storage", "coordinator/metadata", "broker/config", "broker/peers"],
    "broker/partition": [
        "common", "raft", "storage", "storage/compaction", "coordinator/metadata", "coordinator/groups",
        "coordinator/transactions", "broker/config", "broker/events", "broker/peers", "broker/replica",
    ],
    "broker/cluster": [
        "common", "raft", "storage", "coordinator/metadata", "broker/config", "broker/peers", "broker/replica",
        "broker/events", "common/sasl",
    ],
    "broker/upkeep": [
        "common", "storage", "coordinator/metadata", "broker/config", "broker/partition", "broker/cluster",
    ],
    "broker/cluster_metrics": [
        "common", "raft", "storage", "coordinator/metadata", "coordinator/groups", "coordinator/transactions",
        "broker/peers", "broker/partition",
    ],
    "broker/transactions": [
        "common", "coordinator/metadata", "coordinator/groups", "coordinator/transactions", "broker/peers",
        "broker/partition",
    ],
    "broker/share": ["common", "raft", "broker/config", "broker/partition"],
    "broker/share/cluster": [
        "common", "proto", "coordinator/metadata", "coordinator/groups", "broker/config", "broker/peers",
        "broker/partition", "broker/replica", "broker/share",
    ],
    "broker": [
        "common", "storage", "coordinator/metadata", "broker/config", "broker/quota", "broker/replica",
        "broker/partition", "broker/cluster", "broker/cluster_metrics", "broker/transactions", "broker/upkeep",
        "broker/events", "broker/share", "broker/share/cluster",
    ],
    "broker/gateway": [
        "common", "broker", "broker/asio", "broker/config", "broker/partition", "broker/quota",
        "broker/gateway/handlers", "broker/peers", "broker/security", "coordinator/metadata", "proto/kafka",
        "broker/share",
    ],
    "broker/gateway/handlers": [
        "common", "coordinator/metadata", "coordinator/groups", "coordinator/groups/streams",
        "coordinator/transactions", "broker", "broker/config", "broker/partition",
        "broker/events", "broker/quota", "broker/gateway", "proto/kafka",
        "common/sasl", "broker/share", "coordinator/groups/consumer", "coordinator/groups/share",
    ],
    "broker/http": [
        "common", "coordinator/metadata", "broker", "broker/asio", "broker/config", "common/sasl", "broker/security",
    ],
    "broker/console": [
        "common", "coordinator/metadata", "broker", "broker/config", "broker/console/api", "broker/http",
        "broker/peers", "cli/client", "common/sasl", "proto/kafka",
    ],
    "broker/console/api": [
        "common", "common/sasl", "broker/config", "cli/admin", "cli/browse", "cli/client", "cli/dead_letters",
        "proto/kafka",
    ],
    "broker/app": [
        "broker/console", "broker/peers", "broker/peers/auth",
        "common", "storage", "broker", "broker/asio", "broker/config", "broker/replica", "broker/cluster",
        "broker/peers/grpc", "broker/peers/streams", "broker/peers/wire", "broker/peers/zookeeper", "broker/gateway",
        "broker/http", "broker/security", "common/sasl",
    ],
    "cli": ["common", "cli/client", "cli/records", "proto/kafka"],
    "cli/admin": ["common", "cli/client", "proto/kafka"],
    "cli/browse": ["common", "cli/admin", "cli/client", "proto/kafka"],
    "cli/dead_letters": ["common", "cli/admin", "cli/browse", "cli/client", "proto/kafka"],
    "cli/backup": ["common", "common/sasl", "cli/browse", "cli/client", "proto/kafka"],
    "cli/client": ["common", "common/sasl", "common/tls", "coordinator/groups", "proto/kafka"],
    "cli/experiment": ["common", "common/tls", "cli/client", "cli/records", "proto/kafka"],
    "cli/garam": [
        "common", "cli", "cli/backup", "cli/client", "cli/experiment", "cli/kafka", "cli/records", "proto/kafka",
        "cli/admin", "cli/browse", "cli/dead_letters", "common/sasl", "common/tls",
    ],
    "cli/kafka": [
        "common", "cli", "cli/admin", "cli/client", "cli/records", "coordinator/groups", "proto/kafka", "storage",
        "common/sasl",
    ],
    "cli/records": ["common", "common/sasl", "common/tls", "cli/admin", "cli/client", "proto/kafka"],
    "bench": [
        "common", "storage", "storage/compaction", "raft", "broker/partition", "proto",
        "proto/kafka", "cli/client", "cli/experiment",
    ],
    "bench/floor": ["common", "bench", "cli/experiment"],
    "bench/stock": ["bench", "cli/experiment"],
}
# Neither table applies to these directories.
FREE = ("tests",)

# (library, its headers, the folders or files that may include them, how many files at most)
ASIO_ROOMS = ["broker/peers/auth", "common/sasl/http_client",
              "broker/asio", "broker/gateway", "broker/peers/streams", "broker/http", "broker/app"]
ROOMS = [
    ("gRPC", re.compile(r"^grpc(pp|\+\+)?/|\.grpc\.pb\.h$"), ["broker/peers/grpc"], None),
    ("RocksDB", re.compile(r"^rocksdb/"), ["storage"], 1),
    ("cjose", re.compile(r"^cjose/"), ["common/sasl/key_set"], 1),
    ("Asio", re.compile(r"^boost/(asio|beast)(/|\.hpp)"), ASIO_ROOMS, None),
    ("librdkafka", re.compile(r"^librdkafka/"), ["cli/records", "bench/stock"], None),
    ("RE2", re.compile(r"^re2/"), ["cli/browse/text_filter", "coordinator/groups/topic_regex"], 2),
    ("PCRE2", re.compile(r"^pcre2"),
     ["cli/topic_filter", "common/config_providers", "common/tls/principal_mapping"], 3),
    ("tcmalloc", re.compile(r"^gperftools/"), ["broker/app/heap_trim"], 1),
    ("OpenSSL", re.compile(r"^openssl/"), ["common/sasl", "common/tls"], None),
    ("prometheus-cpp", re.compile(r"^prometheus/"), ["common/metrics", "broker/http"], None),
]

INCLUDE = re.compile(r'^\s*#\s*include\s*(?:"([^"]+)"|<([^>]+)>)')


def folder_of(path):
    """The folder of LAYERS that holds an included path, or None."""
    matches = [folder for folder in LAYERS if path.startswith(folder + "/")]
    return max(matches, key=len, default=None)


def includes(source):
    """Yields (line number, path, quoted)."""
    for number, line in enumerate(source.read_text(errors="replace").splitlines(), start=1):
        match = INCLUDE.match(line)
        if match:
            yield number, match.group(1) or match.group(2), match.group(1) is not None


def in_room(path, rooms):
    """A room is a folder, or the beginning of a file's name: common/metrics is metrics.h and .cc."""
    return any(path.startswith((room + "/", room + ".", room + "_")) for room in rooms)


def check_file(root, source, errors, users):
    path = source.relative_to(root).as_posix()
    home = source.parent.relative_to(root).as_posix()
    if home not in LAYERS:
        errors.append(f"{path}:1: the directory {home} is not in the LAYERS table of check_layering.py")
        return
    for number, target, quoted in includes(source):
        where = f"{path}:{number}"
        library = next((room for room in ROOMS if room[1].search(target)), None)
        if library and not in_room(path, library[2]):
            errors.append(f"{where}: {library[0]} may be included only in {', '.join(library[2])}: {target}")
        elif library:
            users.setdefault(library[0], {}).setdefault(path, where)
        folder = folder_of(target)
        if folder is None:
            # Libraries' headers may be quoted; ours are named from the root, in a folder we know.
            if quoted and ("/" not in target or (root / target).exists()):
                errors.append(f'{where}: "{target}" is not in a directory of the LAYERS table')
        elif folder != home and folder not in LAYERS[home]:
            errors.append(f"{where}: {home} may not include {target}")


def check_tree(root):
    """Returns the list of complaints about the tree at root."""
    errors = []
    users = {}  # library -> file -> first include of it
    for source in check_pages.sources(root, (".h", ".cc")):
        if source.relative_to(root).parts[0] not in FREE:
            check_file(root, source, errors, users)
    for name, _, _, files_max in ROOMS:
        files = users.get(name, {})
        if files_max is not None and len(files) > files_max:
            errors += [f"{where}: at most {files_max} file may include {name}" for where in files.values()]
    return errors


def main():
    default = pathlib.Path(__file__).resolve().parent.parent.parent
    errors = check_tree(pathlib.Path(sys.argv[1]).resolve() if len(sys.argv) > 1 else default)
    for error in errors:
        print(error)
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main())
