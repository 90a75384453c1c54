#include "coordinator/metadata/image/config_level.h"

#include <optional>
#include <span>
#include <string_view>

#include "common/records/restore.h"
#include "common/status.h"
#include "coordinator/metadata/image/cluster_level.h"

namespace garam {
namespace {

constexpr uint32_t kLevel = 2;

struct NewSetting {
  std::string_view name;
  // The only value that the first release accepts, or nothing if it does not know the key.
  std::optional<std::string_view> known;
};

constexpr NewSetting kNewSettings[] = {
    {"compression.type", "producer"},
    {"errors.deadletterqueue.group.enable", std::nullopt},
    {"follower.replication.throttled.replicas", ""},
    {"leader.replication.throttled.replicas", ""},
    {"max.decompressed.message.bytes", std::nullopt},
    {"remote.copy.lag.bytes", std::nullopt},
    {"remote.copy.lag.ms", std::nullopt},
};

// Earlier releases accept only these values.
constexpr NewSetting kTieringSettings[] = {
    {"local.retention.bytes", "-2"},      {"local.retention.ms", "-2"},
    {"log.local.retention.bytes", "-2"},  {"log.local.retention.ms", "-2"},
    {"log.remote.copy.lag.bytes", "-1"},  {"log.remote.copy.lag.ms", "0"},
    {"remote.copy.lag.bytes", "-1"},      {"remote.copy.lag.ms", "0"},
    {"remote.log.copy.disable", "false"}, {"remote.log.delete.on.disable", "false"},
    {"remote.storage.enable", "false"},
};

// `level` if `configs` has a new value for one of `settings`, and otherwise the lowest level.
absl::StatusOr<uint32_t> LevelOfSettings(const MetadataImage& image,
                                         const std::map<std::string, std::string>& configs,
                                         std::span<const NewSetting> settings, uint32_t level) {
  for (const NewSetting& setting : settings) {
    const auto set = configs.find(std::string(setting.name));
    if (set == configs.end() || setting.known == set->second) continue;
    RETURN_IF_ERROR(RequireLevel(image, level, setting.name));
    return level;
  }
  return kMetadataFormatMin;
}

}  // namespace

absl::StatusOr<uint32_t> LevelOfBrokerConfigs(const MetadataImage& image,
                                              const std::map<std::string, std::string>& configs) {
  return LevelOfSettings(image, configs, kTieringSettings, kTieringLevel);
}

absl::StatusOr<uint32_t> LevelOfTopicConfigs(const MetadataImage& image,
                                             const std::map<std::string, std::string>& configs) {
  ASSIGN_OR_RETURN(const uint32_t tiering,
                   LevelOfSettings(image, configs, kTieringSettings, kTieringLevel));
  if (tiering == kTieringLevel) return tiering;
  if (configs.contains(kRestoreIdConfig)) {
    RETURN_IF_ERROR(RequireLevel(image, kRestoreLevel, kRestoreIdConfig));
    return kRestoreLevel;
  }
  return LevelOfSettings(image, configs, kNewSettings, kLevel);
}

absl::StatusOr<uint32_t> LevelOfGroupConfigs(const MetadataImage& image,
                                             const std::map<std::string, std::string>& configs) {
  for (const auto& [key, value] : configs) {
    if (!key.starts_with("garam.share.retry.backoff.")) continue;
    RETURN_IF_ERROR(RequireLevel(image, kRetryBackoffLevel, key));
    return kRetryBackoffLevel;
  }
  for (const auto& [key, value] : configs) {
    if (!key.starts_with("share.") && !key.starts_with("errors.deadletterqueue.")) continue;
    RETURN_IF_ERROR(RequireLevel(image, kShareGroupsLevel, key));
    return kShareGroupsLevel;
  }
  return kMetadataFormatMin;
}

}  // namespace garam
