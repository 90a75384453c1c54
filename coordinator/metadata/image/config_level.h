// The topic and group configurations that a release does not accept. Given one of them, its
// brokers would ignore the topic's whole configuration, including retention, or reject every change
// to the group's. So they may be stored only when every broker supports them
// (coordinator/metadata/image/cluster_level.h).
//
// Threads: any. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "coordinator/metadata/image/metadata_image.h"

namespace garam {

// The cluster level of a command that gives a topic this configuration. Fails with
// kUnsupportedVersion, naming the key, if a registered broker does not support that level.
absl::StatusOr<uint32_t> LevelOfTopicConfigs(const MetadataImage& image,
                                             const std::map<std::string, std::string>& configs);
// The same for a broker's dynamic configuration.
absl::StatusOr<uint32_t> LevelOfBrokerConfigs(const MetadataImage& image,
                                              const std::map<std::string, std::string>& configs);
// The same for a group.
absl::StatusOr<uint32_t> LevelOfGroupConfigs(const MetadataImage& image,
                                             const std::map<std::string, std::string>& configs);

}  // namespace garam
