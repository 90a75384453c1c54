// The table of the broker's keys for tiered storage. The keys rsm.config.* are those of Aiven's
// plug-in, except rsm.config.dir, which is that of Kafka's LocalTieredStorage.
#include <algorithm>
#include <array>

#include "broker/config/config_tiering.h"

namespace garam {
namespace {

using enum ConfigType;

constexpr std::array kTieringOptions = {
    ConfigOption{"remote.log.storage.system.enable", kBoolean, "false",
                 "Whether topics may use tiered storage; a broker also needs a bucket or a "
                 "directory"},
    ConfigOption{"rsm.config.storage.backend.class", kString, nullptr,
                 "The kind of object store: a class name that ends with .S3Storage or "
                 ".FileSystemStorage; default: the kind whose bucket or directory is set"},
    ConfigOption{"rsm.config.storage.root", kString, nullptr,
                 "An existing directory that all brokers share as their object store"},
    ConfigOption{"rsm.config.dir", kString, nullptr,
                 "As rsm.config.storage.root, but the broker creates the directory"},
    ConfigOption{"rsm.config.storage.s3.bucket.name", kString, nullptr,
                 "The bucket of tiered storage"},
    ConfigOption{"rsm.config.storage.s3.region", kString, nullptr,
                 "The bucket's region; default: AWS_REGION or the AWS profile's, or else "
                 "us-east-1 with an endpoint"},
    ConfigOption{"rsm.config.storage.s3.endpoint.url", kString, nullptr,
                 "The URL of an S3-compatible server; default: AWS_ENDPOINT_URL or the AWS "
                 "profile's, or else that of Amazon S3 in the region"},
    ConfigOption{"rsm.config.storage.s3.path.style.access.enabled", kBoolean, nullptr,
                 "Whether the bucket is part of the path, and not of the host name; default: true "
                 "with an endpoint, or if the bucket's name has a dot"},
    ConfigOption{"rsm.config.storage.aws.access.key.id", kPassword, nullptr,
                 "The access key ID for the bucket; default: the AWS variables, a web identity "
                 "token or the AWS profile"},
    ConfigOption{"rsm.config.storage.aws.secret.access.key", kPassword, nullptr,
                 "The secret access key for the bucket"},
    ConfigOption{"rsm.config.key.prefix", kString, nullptr,
                 "The path in the bucket or directory under which all objects are stored"},
    ConfigOption{"rsm.config.encryption.enabled", kBoolean, "false",
                 "Not supported: with true, tiered storage stays disabled; use the bucket's own "
                 "encryption"},
    ConfigOption{"remote.fetch.max.wait.ms", kInt, "500",
                 "How long a fetch without records waits for a download from the object store; a "
                 "dynamic value has no effect",
                 1},
    ConfigOption{"remote.list.offsets.request.timeout.ms", kLong, "30000",
                 "How long a search for a timestamp may wait for the object store; a dynamic value "
                 "has no effect",
                 1},
    ConfigOption{"remote.log.manager.copy.max.bytes.per.second", kLong, "9223372036854775807",
                 "The maximum rate of a broker's uploads", 1},
    ConfigOption{"remote.log.manager.fetch.max.bytes.per.second", kLong, "9223372036854775807",
                 "The maximum rate of a broker's downloads", 1},
    ConfigOption{"remote.log.manager.task.retry.backoff.ms", kLong, "500",
                 "The first delay before a failed upload or deletion is retried", 1},
    ConfigOption{"remote.log.manager.task.retry.backoff.max.ms", kLong, "30000",
                 "The longest delay before a failed upload or deletion is retried", 1},
    ConfigOption{"garam.remote.roll.ms", kLong, "3600000",
                 "The age at which a tiered partition's active segment is rolled, so that it is "
                 "uploaded",
                 1},
    ConfigOption{"garam.remote.snapshot.interval.ms", kLong, "60000",
                 "How often a cluster with tiered topics saves its topics, ACLs and group offsets "
                 "in the object store, for garam restore",
                 100},
    ConfigOption{"garam.remote.late.write.ms", kLong, "900000",
                 "How long after its failure an upload may still take effect; a deletion is "
                 "repeated after this time",
                 0},
    ConfigOption{"garam.remote.block.bytes", kInt, "4194304",
                 "The size of the blocks in which newly uploaded segments are later downloaded",
                 256, 64 << 20},
    ConfigOption{"garam.remote.cache.bytes", kLong, "0",
                 "The memory for downloaded blocks; 0: a quarter of the memory budget", 0},
    ConfigOption{"garam.remote.request.timeout.ms", kInt, "30000",
                 "How long an S3 server may be silent before a request fails", 1},
    ConfigOption{"garam.remote.ssl.truststore.location", kString, nullptr,
                 "The certificate authorities of the S3 server, as a PEM, JKS or PKCS12 file; "
                 "default: AWS_CA_BUNDLE, -Djavax.net.ssl.trustStore, the AWS profile's or the "
                 "system's"},
    ConfigOption{"garam.remote.ssl.truststore.password", kPassword, nullptr,
                 "The password of garam.remote.ssl.truststore.location"},
};

}  // namespace

std::span<const ConfigOption> TieringOptions() { return kTieringOptions; }

bool IsTieringKey(std::string_view name) {
  return std::ranges::contains(kTieringOptions, name, &ConfigOption::name);
}

}  // namespace garam
