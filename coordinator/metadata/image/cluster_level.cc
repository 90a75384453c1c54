#include "coordinator/metadata/image/cluster_level.h"

#include "absl/strings/str_cat.h"
#include "common/status.h"
#include "coordinator/metadata/image/metadata_codec.h"
#include "proto/metadata.pb.h"

namespace garam {

uint32_t ClusterLevelOf(const MetadataImage& image) {
  const auto found = image.feature_levels().find(std::string(kClusterLevelFeature));
  return found == image.feature_levels().end() ? kMetadataFormatMin
                                               : static_cast<uint32_t>(found->second);
}

uint32_t WantedLevelOf(const MetadataImage& image) {
  const bool wants_updates = ClusterLevelOf(image) >= kShareGroupsLevel &&
                             image.feature_levels().contains(std::string(kFormedLevelFeature));
  return wants_updates ? kShareUpdatesLevel : kClusterLevelWanted;
}

absl::Status RequireLevel(const MetadataImage& image, uint32_t level, std::string_view what) {
  for (const auto& [node, broker] : image.nodes()) {
    if (broker->format_max >= level) continue;
    return MakeError(
        Errc::kUnsupportedVersion,
        absl::StrCat(std::string(what), " can be used once every broker runs this ",
                     "version of garamd: broker ", node.value(), " runs an older one"));
  }
  return absl::OkStatus();
}

absl::Status RequireSecurityLevel(const MetadataImage& image) {
  return RequireLevel(image, kSecurityLevel, "ACLs and SCRAM users");
}

absl::Status CheckSupportsLevel(const BrokerImage& broker, uint32_t level) {
  if (broker.format_min <= level && level <= broker.format_max) return absl::OkStatus();
  const bool older = broker.format_max < level;
  return MakeError(
      Errc::kUnsupportedVersion,
      absl::StrCat("broker ", broker.node.value(), " is too ", older ? "old" : "new",
                   " for this cluster, which is at level ", level, ": its garamd supports levels ",
                   broker.format_min, " to ", broker.format_max, "; start ",
                   older ? "a newer" : "an older", " one"));
}

std::string PlanLevel(const MetadataImage& image, uint32_t wanted) {
  if (ClusterLevelOf(image) >= wanted || !RequireLevel(image, wanted, "").ok())
    return std::string();
  metadata::Command command = NewCommand(wanted);
  command.mutable_set_feature_levels();  // Empty: only the command's own level matters.
  return command.SerializeAsString();
}

}  // namespace garam
