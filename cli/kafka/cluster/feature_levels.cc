#include "cli/kafka/cluster/feature_levels.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <iterator>

namespace garam::cli {
namespace {

// kReleases[i] is the name of metadata.version level kFirstLevel + i.
constexpr int16_t kFirstLevel = 7;
constexpr std::string_view kReleases[] = {
    "3.3-IV3", "3.4-IV0", "3.5-IV0", "3.5-IV1", "3.5-IV2", "3.6-IV0", "3.6-IV1",
    "3.6-IV2", "3.7-IV0", "3.7-IV1", "3.7-IV2", "3.7-IV3", "3.7-IV4", "3.8-IV0",
    "3.9-IV0", "4.0-IV0", "4.0-IV1", "4.0-IV2", "4.0-IV3", "4.1-IV0", "4.1-IV1",
    "4.2-IV0", "4.2-IV1", "4.3-IV0", "4.4-IV0", "4.4-IV1", "4.4-IV2", "4.5-IV0"};
constexpr std::string_view kNewestRelease = "4.4-IV2";  // Later entries are unreleased.

struct FeatureStep {
  std::string_view feature;
  int16_t level;
  int16_t since;  // The first metadata.version with this level as its default.
};
constexpr FeatureStep kFeatureSteps[] = {
    {"kraft.version", 1, 21},   {"transaction.version", 2, 24},
    {"group.version", 1, 22},   {"eligible.leader.replicas.version", 1, 26},
    {"share.version", 1, 28},   {"share.version", 2, 31},
    {"streams.version", 1, 29},
};
constexpr FeatureLevel kEligibleLeadersDependency{kMetadataVersion, 23};

absl::Status Error(const std::string& message) { return absl::InvalidArgumentError(message); }

}  // namespace

std::string MetadataVersionName(int16_t level) {
  const int index = level - kFirstLevel;
  if (index < 0 || index >= std::ssize(kReleases)) return fmt::format("UNKNOWN {}", level);
  return std::string(kReleases[index]);
}

absl::StatusOr<int16_t> MetadataVersionLevel(const std::string& release) {
  // "4.4.0" and "4.4" mean the last released 4.4-IV version.
  const size_t dot = release.find('.');
  const size_t second_dot = dot == std::string::npos ? dot : release.find('.', dot + 1);
  const std::string line = release.substr(0, second_dot) + "-IV";
  int16_t found = -1;
  for (int16_t level = kFirstLevel; const std::string_view each : kReleases) {
    const bool is_released =
        level <=
        kFirstLevel + (std::find(std::begin(kReleases), std::end(kReleases), kNewestRelease) -
                       std::begin(kReleases));
    if (each == release || (is_released && each.starts_with(line))) found = level;
    ++level;
  }
  if (found >= 0) return found;
  return Error(fmt::format("Unknown metadata.version '{}'. Supported metadata.version are: {}",
                           release, fmt::join(kReleases, ", ")));
}

std::vector<FeatureLevel> LevelsOf(int16_t metadata_version) {
  std::vector<FeatureLevel> levels;
  for (const FeatureStep& step : kFeatureSteps) {
    if (levels.empty() || levels.back().feature != step.feature)
      levels.push_back({step.feature, 0});
    if (metadata_version >= step.since) levels.back().level = step.level;
  }
  return levels;
}

absl::StatusOr<std::vector<FeatureLevel>> FeatureDependencies(const std::string& feature,
                                                              int16_t level) {
  if (feature == kMetadataVersion) {
    if (MetadataVersionName(level).starts_with("UNKNOWN")) {
      return Error(fmt::format("Unknown metadata.version {}", level));
    }
    return std::vector<FeatureLevel>();
  }
  int16_t newest = -1;
  for (const FeatureStep& step : kFeatureSteps) {
    if (step.feature == feature) newest = step.level;
  }
  if (newest < 0) return Error(fmt::format("Unknown feature: {}", feature));
  if (level < 0 || level > newest) {
    return Error(fmt::format("No feature:{} with feature level {}", feature, level));
  }
  if (feature != "eligible.leader.replicas.version" || level == 0) {
    return std::vector<FeatureLevel>();
  }
  return std::vector<FeatureLevel>{kEligibleLeadersDependency};
}

}  // namespace garam::cli
