#include "broker/config/config_tiering.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "broker/config/ignored_settings.h"
#include "common/text/java_options.h"
#include "storage/stores/store_settings.h"

namespace garam {
namespace {

namespace store_key = storage::store_key;

constexpr char kTieringEnableKey[] = "remote.log.storage.system.enable";
constexpr char kStoreEndpointKey[] = "rsm.config.storage.s3.endpoint.url";
constexpr char kNoObjectEncryption[] =
    "Garam does not encrypt objects or select their encryption; enable the bucket's default "
    "encryption, and remove this setting";

// A broker key, and its name among the store's settings.
constexpr std::pair<const char*, const char*> kStoreKeys[] = {
    {"rsm.config.storage.backend.class", store_key::kBackend},
    {"rsm.config.storage.root", store_key::kRoot},
    {"rsm.config.dir", store_key::kCreatedRoot},
    {"rsm.config.storage.s3.bucket.name", store_key::kBucket},
    {"rsm.config.storage.s3.region", store_key::kRegion},
    {kStoreEndpointKey, store_key::kEndpoint},
    {"rsm.config.storage.s3.path.style.access.enabled", store_key::kPathStyle},
    {"rsm.config.storage.aws.access.key.id", store_key::kAccessKeyId},
    {"rsm.config.storage.aws.secret.access.key", store_key::kSecretKey},
    {"rsm.config.key.prefix", store_key::kPrefix},
    {"garam.remote.ssl.truststore.location", store_key::kTrustStore},
    {"garam.remote.ssl.truststore.password", store_key::kTrustStorePassword},
    {"garam.remote.request.timeout.ms", store_key::kTimeoutMs},
    {"remote.log.manager.copy.max.bytes.per.second", store_key::kPutRate},
    {"remote.log.manager.fetch.max.bytes.per.second", store_key::kGetRate},
};

void LoadTieringLimits(const ConfigSettings& settings, TieringSettings& tiering) {
  const auto millis = [&](const char* key) { return BoundedMillis(*settings.Int(key)); };
  tiering.fetch_wait = millis("remote.fetch.max.wait.ms");
  tiering.search_timeout = millis("remote.list.offsets.request.timeout.ms");
  tiering.retry_backoff_max = millis("remote.log.manager.task.retry.backoff.max.ms");
  tiering.retry_backoff =
      std::min(millis("remote.log.manager.task.retry.backoff.ms"), tiering.retry_backoff_max);
  tiering.roll_after = millis("garam.remote.roll.ms");
  tiering.late_write_max = millis("garam.remote.late.write.ms");
  tiering.block_bytes = static_cast<size_t>(*settings.Int("garam.remote.block.bytes"));
  tiering.cache_bytes = static_cast<size_t>(*settings.Int("garam.remote.cache.bytes"));
}

void LoadStoreTexts(const ConfigSettings& settings, const Variables& environment,
                    TieringSettings& tiering) {
  for (const auto& [key, name] : kStoreKeys) {
    if (std::optional<std::string> value = settings.Lookup(key)) {
      tiering.store[name] = *std::move(value);
    }
  }
  for (const auto& [name, value] : environment) {
    if (storage::IsStoreVariable(name)) tiering.environment[name] = value;
  }
  if (tiering.store.contains(store_key::kTrustStore) ||
      !storage::StoreText(tiering.environment, "AWS_CA_BUNDLE").empty()) {
    return;
  }
  // The plug-in trusts only this store, so the system's authorities would weaken the check.
  const JavaOptions options(environment, JavaProgram::kBroker);
  for (const JavaOption& option : options.all()) {
    if (option.name == "-Djavax.net.ssl.trustStore") {
      tiering.store[store_key::kTrustStore] = option.value;
    } else if (option.name == "-Djavax.net.ssl.trustStorePassword") {
      tiering.store[store_key::kTrustStorePassword] = option.value;
    }
  }
}

// Empty if there is none.
std::string ProblemOfStore(const ConfigSettings& settings, const BrokerConfig& config) {
  if (settings.Bool("rsm.config.encryption.enabled")) {
    return absl::StrCat("rsm.config.encryption.enabled: ", kNoObjectEncryption);
  }
  if (storage::NamesStore(config.tiering.store)) {
    return std::string(storage::ParseStoreSettings(config.tiering.store).status().message());
  }
  // A controller only validates topics.
  if (config.controller_only) return "";
  return "no object store is configured; set rsm.config.storage.s3.bucket.name or "
         "rsm.config.storage.root";
}

}  // namespace

std::string_view TieringProblemOfIgnoring(std::string_view key, std::string_view value) {
  const std::string lower = absl::AsciiStrToLower(std::string(ConfigTrim(value)));
  if (lower.empty() || lower == "false" || lower == "none") return "";
  if (key == "remote.log.storage.manager.impl.prefix" && lower != "rsm.config.") {
    return "Garam reads the store's settings only with the prefix rsm.config.";
  }
  if (key == "rsm.config.segment.format" && lower != "kafka") {
    return "Garam stores segments only in its own format";
  }
  if (key.starts_with("rsm.config.encryption.enable")) return kNoObjectEncryption;
  if (!key.starts_with("rsm.config.storage.")) return "";
  for (const char* const word : {"encrypt", ".sse", "kms"}) {
    if (absl::StrContains(std::string(key), word)) return kNoObjectEncryption;
  }
  return "";
}

void LoadTieringConfig(ConfigSettings& settings, const std::map<std::string, std::string>& problems,
                       const Variables& environment, BrokerConfig& config,
                       std::vector<std::string>& warnings) {
  TieringSettings& tiering = config.tiering;
  LoadTieringLimits(settings, tiering);
  tiering.enabled = settings.Bool(kTieringEnableKey);
  if (tiering.enabled) {
    LoadStoreTexts(settings, environment, tiering);
    std::string problem =
        problems.empty() ? ProblemOfStore(settings, config) : problems.begin()->second;
    if (!problem.empty()) warnings.push_back(DisableTiering(tiering, std::move(problem)));
  }
  if (!storage::ParseStoreEndpoint(settings.Text(kStoreEndpointKey), kStoreEndpointKey).ok()) {
    settings.Unset(kStoreEndpointKey);
  }
}

std::string DisableTiering(TieringSettings& tiering, std::string problem) {
  tiering.enabled = false;
  tiering.problem = std::move(problem);
  tiering.store.clear();
  tiering.environment.clear();
  return absl::StrCat(kTieringEnableKey, ": ", kNotEnforced,
                      "tiered storage stays disabled: ", tiering.problem);
}

}  // namespace garam
