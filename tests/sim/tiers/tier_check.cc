#include "tests/sim/tiers/tier_check.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "coordinator/metadata/image/tiered_topics.h"
#include "storage/remote/block.h"
#include "storage/remote/marker_contents.h"
#include "storage/remote/partition_objects.h"
#include "storage/remote/trailer.h"

namespace garam::sim {
namespace {

using storage::RemoteSegment;
using storage::TierState;

std::optional<RemoteSegment> SegmentOfKey(std::string_view key) {
  return storage::ParseSegmentName(key.substr(key.rfind('/') + 1));
}

// Empty if the object is damaged.
std::vector<Bytes> BatchesOfObject(const RemoteSegment& segment, std::string_view bytes) {
  if (std::ssize(bytes) != segment.object_bytes()) return {};
  const std::optional<storage::Trailer> trailer =
      storage::DecodeTrailer(segment, bytes.substr(static_cast<size_t>(segment.segment_bytes)));
  if (!trailer) return {};
  std::vector<Bytes> batches;
  for (const storage::BlockInfo& info : trailer->blocks) {
    const std::optional<storage::Block> block = storage::Block::Verify(
        info, *trailer, Bytes::Copy(bytes.substr(static_cast<size_t>(info.position), info.size)));
    if (!block) return {};
    for (Bytes& batch : block->Read(info.base, info.end, info.size, /*is_first_whole=*/true)) {
      batches.push_back(std::move(batch));
    }
  }
  return batches;
}

// No record is produced any more, so a limit by time deletes all of them.
std::string WaitingForLocalRetention(const DataPartition& leader) {
  const TopicConfig& config = *leader.config();
  const storage::Log& log = leader.replica().log();
  if (config.remote_copy_disable) return "";
  int64_t later_bytes = 0;
  bool is_first = true;
  for (const storage::SegmentInfo& segment : log.Segments()) {
    if (segment.next_offset <= log.local_start_offset()) continue;
    if (segment.sealed && segment.next_offset > log.tier()->end) return "a segment is not uploaded";
    if (!std::exchange(is_first, false)) later_bytes += segment.size_bytes;
  }
  const bool exceeds =
      config.local_retention_ms >= 0 ||
      (config.local_retention_bytes >= 0 && later_bytes >= config.local_retention_bytes);
  return exceeds && !is_first ? "the local log exceeds the local retention" : "";
}

}  // namespace

TierCheck::TierCheck(const TierEnv& env, SimBucket& bucket) : env_(env), bucket_(bucket) {
  bucket.on_stored = [this](const auto& key, const auto& bytes) { OnStored(key, bytes); };
  bucket.on_deleted = [this](const std::string& key) { OnDeleted(key); };
}

void TierCheck::FollowMetadata(const SimNode& node) {
  std::shared_ptr<const MetadataImage> image = node.core().image();
  if (newest_ != nullptr && image->applied_index() <= newest_->applied_index()) return;
  newest_ = std::move(image);
  newest_->ForEachTopic([this](const std::shared_ptr<const TopicImage>& topic) {
    for (const PartitionImage& partition : topic->partitions) {
      env_.oracle.OnTierConfig(partition.group, IsTiered(topic->configs));
    }
  });
}

// A replica that believes its log to be damaged begins again, in doubt.
void TierCheck::CheckNotRebuilt(const SimNode& node, const Replica& replica) {
  if (env_.options.has_recoveries() || env_.options.has(Fault::kMoves) ||
      env_.options.has(Fault::kDiskError) || env_.options.has(Fault::kDiskFull))
    return;
  uint64_t& life = intact_in_life_[{node.id(), replica.group()}];
  if (!replica.core().in_doubt()) {
    life = node.life();
  } else if (life == node.life()) {
    env_.world.Fail(absl::StrCat("node ", node.id().value(), ", group ", replica.group().value(),
                                 ": an intact replica is rebuilt"));
  }
}

void TierCheck::Check(const SimNode& node, const Replica& replica) {
  if (!env_.options.has(Fault::kTiered) || replica.group() == kMetadataGroup) return;
  CheckNotRebuilt(node, replica);
  if (replica.log().tier() == nullptr) return;
  const storage::TierStatePtr& state = env_.oracle.tier(replica.group());
  if (state == nullptr) return;
  auto found = groups_.find(replica.group());
  if (found == groups_.end()) {
    const auto& partition = dynamic_cast<const DataPartition&>(replica.events());
    Tiered tiered{partition.topic_id(),
                  storage::PartitionPrefix(state->store_id, partition.topic_id(), partition.index(),
                                           replica.group())};
    found = groups_.emplace(replica.group(), std::move(tiered)).first;
  }
  if (std::exchange(found->second.checked, state) == state) return;
  if (GroupOf(found->second.prefix)) CheckCovered(replica.group(), state->local_start);
}

std::optional<RaftGroupId> TierCheck::GroupOf(const std::string& key) const {
  for (const auto& [group, tiered] : groups_) {
    if (key.starts_with(tiered.prefix) && newest_->FindTopic(tiered.topic) != nullptr) return group;
  }
  return std::nullopt;
}

bool TierCheck::IsOfLog(RaftGroupId group, const RemoteSegment& segment) {
  const storage::TierStatePtr& state = env_.oracle.tier(group);
  return state != nullptr && state->mode == TierState::Mode::kOn &&
         segment.generation == state->generation && segment.end <= state->end &&
         segment.epoch == env_.oracle.EpochAt(group, segment.history_end() - 1);
}

TierCheck::Segments TierCheck::SegmentsIn(const std::string& prefix) const {
  Segments segments;
  for (auto at = bucket_.objects().lower_bound(prefix);
       at != bucket_.objects().end() && at->first.starts_with(prefix); ++at) {
    if (const auto segment = SegmentOfKey(at->first)) segments.push_back(*segment);
  }
  return segments;
}

void TierCheck::OnStored(const std::string& key, const std::string& bytes) {
  const std::optional<RemoteSegment> segment = SegmentOfKey(key);
  const std::optional<RaftGroupId> group = GroupOf(key);
  if (!segment || !group) return;
  ++uploads_;
  const std::vector<Bytes> batches = BatchesOfObject(*segment, bytes);
  if (batches.empty()) return env_.world.Fail("the object " + key + " is stored damaged");
  env_.oracle.OnUploaded(*group, batches);
}

void TierCheck::OnDeleted(const std::string& key) {
  const std::optional<RemoteSegment> segment = SegmentOfKey(key);
  const std::optional<RaftGroupId> group = GroupOf(key);
  if (!segment || !group || !IsOfLog(*group, *segment)) return;
  if (segment->end <= std::max(env_.oracle.log_start(*group), env_.oracle.AbandonedStart(*group))) {
    return;
  }
  env_.world.Fail(absl::StrCat("group ", group->value(), ": the object of [", segment->base.value(),
                               ", ", segment->end.value(), ") is deleted, but the log starts at ",
                               env_.oracle.log_start(*group).value()));
}

// The leaders of an abandoned history may have deleted the objects below its log start offset.
void TierCheck::CheckCovered(RaftGroupId group, Offset end) {
  Offset next = std::max(env_.oracle.tier(group)->start, env_.oracle.AbandonedStart(group));
  if (next >= end) return;
  Segments segments = SegmentsIn(groups_.at(group).prefix);
  std::ranges::sort(segments, {}, &RemoteSegment::base);
  for (const RemoteSegment& segment : segments) {
    if (segment.base <= next && IsOfLog(group, segment)) next = std::max(next, segment.end);
  }
  if (next >= end) return;
  env_.world.Fail(absl::StrCat("group ", group.value(), ": no object has offset ", next.value(),
                               ", but the local log starts at ", end.value()));
}

std::string TierCheck::Waiting() {
  std::string waiting;
  newest_->ForEachTopic([&](const std::shared_ptr<const TopicImage>& topic) {
    for (int32_t i = 0; waiting.empty() && i < std::ssize(topic->partitions); ++i) {
      waiting = WaitingIn(*topic, i);
      if (!waiting.empty()) waiting = absl::StrCat(topic->name, "-", i, ": ", waiting);
    }
  });
  if (!waiting.empty()) return waiting;
  for (const auto& [key, bytes] : bucket_.objects()) {
    if (key.contains("/identity-")) continue;
    if (!GroupOf(key)) return "the object " + key + " has no partition";
  }
  return newest_->deleted_tiered_topics().size() > 0 ? "the metadata lists a deleted topic" : "";
}

std::string TierCheck::WaitingIn(const TopicImage& topic, int32_t index) {
  const RaftGroupId group = topic.Find(index)->group;
  const storage::TierStatePtr state = env_.oracle.tier(group);
  const TierState::Mode wanted =
      IsTiered(topic.configs) ? TierState::Mode::kOn : TierState::Mode::kOff;
  if ((state == nullptr ? TierState::Mode::kOff : state->mode) != wanted) {
    return "the state does not follow the configuration";
  }
  if (state == nullptr) return "";
  const std::shared_ptr<DataPartition> leader = env_.workload.LeaderOf({topic.name, index});
  if (leader == nullptr) return "there is no leader";
  std::string waiting = WaitingOnReplicas(*leader);
  if (waiting.empty() && wanted == TierState::Mode::kOn)
    waiting = WaitingForLocalRetention(*leader);
  if (waiting.empty() && wanted == TierState::Mode::kOn) waiting = WaitingForMarker(*leader);
  return waiting.empty() ? WaitingInStore(*leader) : waiting;
}

std::string TierCheck::WaitingOnReplicas(const DataPartition& leader) {
  const TierState& state = *env_.oracle.tier(leader.group());
  for (const auto& node : env_.nodes) {
    const auto here = node->core().Find(leader.topic(), leader.index());
    if (!here.ok()) continue;
    const storage::Log& log = dynamic_cast<const DataPartition&>(**here).replica().log();
    if (log.tier() == nullptr || *log.tier() != state) {
      return absl::StrCat("node ", node->id().value(), " has another state");
    }
    if (state.mode != TierState::Mode::kOn) continue;
    if (log.start_offset() != state.start || log.local_start_offset() != state.local_start) {
      return absl::StrCat("node ", node->id().value(), " has other start offsets than its state");
    }
    const storage::SegmentInfo first = log.Segments().front();
    if (first.sealed && first.next_offset <= state.local_start && first.next_offset > Offset(0) &&
        first.next_index <= state.index) {
      return absl::StrCat("node ", node->id().value(), " has a segment below the local log start");
    }
  }
  return "";
}

// A restore selects the objects by the greatest marker.
std::string TierCheck::WaitingForMarker(const DataPartition& leader) {
  const RaftGroupId group = leader.group();
  const std::string& prefix = groups_.at(group).prefix;
  std::optional<storage::StartMarker> greatest;
  for (const auto& [key, bytes] : bucket_.objects()) {
    if (!key.starts_with(prefix)) continue;
    greatest = std::max(greatest, storage::ParseMarkerName(key.substr(prefix.size())));
  }
  // The store can have lost the leader's marker.
  if (!greatest || greatest->term != leader.replica().core().term()) return "";
  const auto epochs =
      storage::DecodeMarkerContents(bucket_.objects().at(prefix + NameOf(*greatest)));
  if (!epochs || !epochs->RowOf(greatest->term)) return "the start marker lacks its epochs";
  for (const RemoteSegment& segment : SegmentsIn(prefix)) {
    if (segment.generation != greatest->generation || segment.end <= greatest->start) continue;
    const Term epoch = env_.oracle.EpochAt(group, segment.history_end() - 1);
    if (IsOfHistory(segment, *epochs) != (segment.epoch == epoch)) {
      return "the start marker misjudges the object " + NameOf(segment);
    }
  }
  return "";
}

std::string TierCheck::WaitingInStore(const DataPartition& leader) {
  const TierState& state = *env_.oracle.tier(leader.group());
  const std::string& prefix = groups_.at(leader.group()).prefix;
  const Segments segments = SegmentsIn(prefix);
  const auto objects =
      static_cast<size_t>(std::ranges::count_if(bucket_.objects(), [&prefix](const auto& object) {
        return object.first.starts_with(prefix);
      }));
  if (state.mode == TierState::Mode::kOff)
    return objects > 0 ? "objects outlast the disabling" : "";
  // The marker of an abandoned history stays until the log start offset has passed it.
  if (objects > segments.size() + 1 && env_.oracle.AbandonedStart(leader.group()) <= state.start) {
    return "there are several start markers";
  }
  if (!segments.empty() && segments.front().end <= state.start) {
    return "an object is below the log start offset";
  }
  // After compaction or a recovery, several objects of different sizes can have the same records.
  const TopicConfig& config = *leader.config();
  if (!state.has_remote_only() || env_.options.has(Fault::kCompact) ||
      env_.options.has_recoveries())
    return "";
  int64_t later_bytes = 0;  // Without the first segment, which is remote.
  Offset next = state.start;
  for (const RemoteSegment& segment : segments) {
    if (segment.end <= next || segment.end > state.local_start) continue;
    if (!IsOfLog(leader.group(), segment)) continue;
    if (std::exchange(next, segment.end) > state.start) later_bytes += segment.segment_bytes;
  }
  for (const storage::SegmentInfo& segment : leader.replica().log().Segments()) {
    if (segment.next_offset > state.local_start) later_bytes += segment.size_bytes;
  }
  const bool exceeds = config.retention_ms == env_.options.retention_ms && config.retention_ms >= 0;
  return exceeds || (config.retention_bytes >= 0 && later_bytes >= config.retention_bytes)
             ? "the log exceeds its retention"
             : "";
}

}  // namespace garam::sim
