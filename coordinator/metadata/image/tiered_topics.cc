#include "coordinator/metadata/image/tiered_topics.h"

#include <algorithm>
#include <string>

#include "common/endian.h"
#include "common/status.h"

namespace garam {
namespace {

bool IsTrueIn(const ConfigMap& configs, const std::string& key) {
  const auto found = configs.find(key);
  return found != configs.end() && found->second == "true";
}

}  // namespace

bool IsTiered(const ConfigMap& configs) { return IsTrueIn(configs, "remote.storage.enable"); }

bool DeletesOnDisable(const ConfigMap& configs) {
  return IsTrueIn(configs, "remote.log.delete.on.disable");
}

absl::Status CheckTieringChange(std::string_view topic, const ConfigMap& before,
                                const ConfigMap& after) {
  if (IsTiered(after) && IsInternalTopic(topic)) {
    return MakeError(Errc::kInvalidConfig, "Remote log storage does not support internal topics.");
  }
  if (!IsTiered(before) || IsTiered(after) || DeletesOnDisable(after)) return absl::OkStatus();
  return MakeError(
      Errc::kInvalidConfig,
      "It is invalid to disable remote storage without deleting remote data. If you want to keep "
      "the remote data and turn to read only, please set "
      "`remote.storage.enable=true,remote.log.copy.disable=true`. If you want to disable remote "
      "storage and delete all remote data, please set "
      "`remote.storage.enable=false,remote.log.delete.on.disable=true`.");
}

// Topic IDs are random, so the first tiered topic provides the store ID. A cluster ID would not do,
// because many compose files have the same one.
void MetadataImage::NoteIfTiered(const TopicImage& topic) {
  if (!IsTiered(topic.configs)) return;
  tiered_topics_ = tiered_topics_.Set(topic.id, {});
  if (remote_store_id_ != 0) return;
  const char* const id = topic.id.raw().data();
  remote_store_id_ = std::max<uint64_t>(
      1, LoadBigEndian<uint64_t>(id) ^ LoadBigEndian<uint64_t>(id + sizeof(uint64_t)));
}

absl::Status MetadataImage::ClaimStore(NodeId node) {
  if (remote_store_claimant_ == kNoNode) remote_store_claimant_ = node;
  return absl::OkStatus();
}

}  // namespace garam
