// The feature levels of each Kafka release. kafka-features uses them without a cluster.
//
// Threads: any. Errors: kInvalidArgument, with Kafka's messages.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace garam::cli {

inline constexpr std::string_view kMetadataVersion = "metadata.version";

struct FeatureLevel {
  std::string_view feature;
  int16_t level = 0;
};

// For example, "4.4-IV2" for 33, and "UNKNOWN 99" for 99.
std::string MetadataVersionName(int16_t level);
// Accepts the forms "4.4-IV2", "4.4" and "4.4.0".
absl::StatusOr<int16_t> MetadataVersionLevel(const std::string& release);
// The default levels of the other features in a cluster formatted with `metadata_version`.
std::vector<FeatureLevel> LevelsOf(int16_t metadata_version);
// The feature levels that `feature` requires at `level`.
absl::StatusOr<std::vector<FeatureLevel>> FeatureDependencies(const std::string& feature,
                                                              int16_t level);

}  // namespace garam::cli
