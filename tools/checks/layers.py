"""The modules of the C++ source, what each may include, and where large libraries may be used."""
import re

# A module is a directory with those of its subdirectories that have no row of their own. It may include
# the headers of `common`, and of the modules or single directories in its row. `proto` has the generated
# gRPC messages too, and `proto/kafka` the generated Kafka codec. Only tests use the `testing` modules.
LAYERS = {
    "common": "",
    "common/testing": "",
    "security": "",
    "proto": "",
    "proto/kafka": "",
    "storage": "",
    "storage/compaction": "storage",
    "storage/stores": "security storage/remote",
    "storage/testing": "common/testing storage",
    "raft": "",
    "coordinator/metadata": "proto raft security",
    "coordinator/groups": "proto/kafka",
    "coordinator/transactions": "proto/kafka",

    "client": "proto/kafka security",
    "client/admin": "client proto/kafka security",
    "client/browse": "client proto/kafka",
    "client/formats": "",
    "client/schemas": "client client/browse client/formats proto/kafka security",
    "client/dead_letters": "client client/admin client/browse client/formats client/schemas proto/kafka",
    "client/backup": "client client/browse proto/kafka security storage/format storage/remote",
    "client/producer": "client client/admin proto/kafka",
    "client/rdkafka": "client proto/kafka security",
    "client/async": "client proto/kafka security",
    "client/share": "client proto/kafka",
    "client/verifiable": "client client/admin proto/kafka",
    "console": "client client/admin client/browse client/dead_letters client/formats client/schemas proto/kafka",

    "broker/asio": "security",
    "broker/config": "coordinator/groups coordinator/metadata coordinator/transactions security storage/stores",
    "broker/events": "",
    "broker/quota": "coordinator/metadata",
    "broker/security": "broker/config broker/quota coordinator/metadata security",
    "broker/peers": "broker/config coordinator/metadata raft security",
    "broker/peers/wire": "broker/peers raft",
    "broker/peers/auth": "broker/asio broker/config broker/peers security",
    "broker/peers/grpc": "broker/peers broker/peers/wire proto",
    "broker/peers/streams": "broker/asio broker/peers broker/peers/auth broker/peers/wire raft",
    "broker/peers/zookeeper": "broker/config broker/peers coordinator/metadata security",
    "broker/replica": "broker/config broker/peers coordinator/metadata raft storage",
    "broker/partition": "broker/config broker/events broker/peers broker/replica coordinator/groups "
                        "coordinator/metadata coordinator/transactions raft storage storage/compaction",
    "broker/records": "broker/config broker/partition",
    "broker/cluster": "broker/config broker/events broker/peers broker/replica coordinator/metadata raft security "
                      "storage",
    "broker/upkeep": "broker/cluster broker/config broker/partition coordinator/metadata storage",
    "broker/cluster_metrics": "broker/partition broker/peers coordinator/groups coordinator/metadata "
                              "coordinator/transactions",
    "broker/transactions": "broker/partition broker/peers coordinator/metadata coordinator/transactions",
    "broker/share": "broker/config broker/partition raft",
    "broker/share/cluster": "broker/config broker/partition broker/peers broker/share coordinator/groups "
                            "coordinator/metadata proto",
    "broker": "broker/cluster broker/cluster_metrics broker/config broker/events broker/partition broker/quota "
              "broker/replica broker/share broker/share/cluster broker/transactions broker/upkeep "
              "coordinator/metadata storage",
    "broker/gateway": "broker broker/asio broker/config broker/events broker/partition broker/peers broker/quota "
                      "broker/records broker/security broker/share coordinator/groups coordinator/metadata "
                      "coordinator/transactions proto/kafka security",
    "broker/http": "broker broker/asio broker/config broker/security coordinator/metadata security",
    "broker/console": "broker broker/config broker/http broker/peers client client/backup client/formats "
                      "client/schemas console coordinator/metadata security storage/remote",
    "broker/app": "broker broker/asio broker/cluster broker/config broker/console broker/gateway broker/http "
                  "broker/peers/auth broker/peers/grpc broker/peers/streams broker/peers/wire broker/peers/zookeeper "
                  "broker/replica broker/security security storage storage/stores",

    "cli/shared": "client client/producer client/rdkafka",
    "cli/experiment": "client client/async client/rdkafka proto/kafka",
    "cli/kafka": "cli/shared client client/admin client/producer client/rdkafka client/schemas client/share "
                 "client/verifiable coordinator/groups/regex proto/kafka security storage/format",
    "cli/garam": "cli/experiment cli/kafka cli/shared client client/admin client/async client/backup "
                 "client/browse client/dead_letters client/formats client/producer client/rdkafka client/schemas "
                 "proto/kafka security storage/stores",
    "bench": "broker/partition/producers cli/experiment client client/async client/browse client/formats "
             "client/schemas proto/kafka security storage storage/compaction",
}

ASIO_USERS = ["broker/app", "broker/asio", "broker/gateway", "broker/http", "broker/peers/auth", "broker/peers/streams",
              "security/http/exchange"]
# A library, its headers, the directories or files that may include them, and how many files at most.
LIBRARIES = [
    ("gRPC", re.compile(r"^grpc(pp|\+\+)?/|\.grpc\.pb\.h$"), ["broker/peers/grpc"], None),
    ("RocksDB", re.compile(r"^rocksdb/"), ["storage/kv"], 1),
    ("cjose", re.compile(r"^cjose/"), ["security/sasl/key_set"], 1),
    ("Asio", re.compile(r"^boost/(asio|beast)(/|\.hpp)"), ASIO_USERS, None),
    ("librdkafka", re.compile(r"^librdkafka/"), ["client/rdkafka", "bench/stock"], None),
    ("RE2", re.compile(r"^re2/"), ["client/browse/text_filter", "coordinator/groups/regex"], 2),
    ("PCRE2", re.compile(r"^pcre2"),
     ["cli/shared/topic_filter", "common/text/config_providers", "security/tls/principal_mapping"], 3),
    ("tcmalloc", re.compile(r"^gperftools/"), ["broker/app/heap_trim"], 1),
    ("OpenSSL", re.compile(r"^openssl/"), ["security/http/digests", "security/sasl", "security/tls"], None),
    ("prometheus-cpp", re.compile(r"^prometheus/"), ["common/metrics", "broker/http"], None),
]
# Headers that no file may include, not even a test, with the reason.
FORBIDDEN_HEADERS = dict.fromkeys(
    ["fmt/chrono.h", "spdlog/fmt/chrono.h", "spdlog/sinks/daily_file_sink.h"],
    "Clang rejects Debian 13's fmt/chrono.h")
