#include "coordinator/groups/offset_rules.h"

#include <algorithm>
#include <chrono>
#include <limits>

#include "common/status.h"
#include "coordinator/groups/base/group_memory.h"

namespace garam {

absl::Status CheckCommitFits(const std::string& group, const GroupStore::Group* stored,
                             std::span<const std::pair<TopicPartition, CommittedOffset>> offsets,
                             const GroupLimits& limits, const MemoryBudget* memory) {
  const GroupStore::Offsets none;
  const GroupStore::Offsets& kept = stored == nullptr ? none : stored->offsets;
  size_t total = 0;
  size_t growth = 0;
  for (const auto& [partition, offset] : offsets) {
    const size_t bytes =
        kGroupEntryBytes + group.size() + partition.first.size() + offset.metadata.size();
    total += bytes;
    const auto known = kept.find(partition);
    const size_t replaced =
        known == kept.end() ? 0 : bytes - offset.metadata.size() + known->second.metadata.size();
    growth += bytes - std::min(bytes, replaced);
  }
  if (total > limits.group_bytes_max) {
    return MakeError(Errc::kOffsetMetadataTooLarge,
                     "the commit has too many partitions or too much metadata: split it");
  }
  return CheckGroupMemory(memory, growth, /*is_new=*/stored == nullptr);
}

std::vector<GroupRecord> ExpiredOffsets(const std::string& group, const GroupStore::Group& stored,
                                        const OffsetExpiration& expiration) {
  const int64_t retention_ms = std::chrono::duration_cast<Millis>(expiration.retention).count();
  std::vector<GroupRecord> tombstones;
  for (const auto& [partition, offset] : stored.offsets) {
    if (stored.pending.contains(partition)) continue;
    // The topic may have been deleted while no broker coordinated the group.
    const bool is_deleted = !offset.topic_id.IsZero() && !expiration.topics.NameOf(offset.topic_id);
    if (!is_deleted && expiration.is_subscribed(partition.first)) continue;
    const int64_t since_ms = std::max(
        offset.commit_timestamp_ms, expiration.empty_since_ms.value_or(offset.commit_timestamp_ms));
    const bool has_expired = offset.expire_timestamp_ms != -1
                                 ? expiration.now_ms >= offset.expire_timestamp_ms
                                 : expiration.now_ms - since_ms >= retention_ms;
    if (has_expired) tombstones.push_back(OffsetTombstone(group, partition));
  }
  return tombstones;
}

std::vector<GroupRecord> OffsetsOfDeletedTopic(const GroupStore& store, const std::string& topic,
                                               const TopicId& id) {
  std::vector<GroupRecord> tombstones;
  for (const auto& [name, stored] : store.groups()) {
    auto at = stored.offsets.lower_bound({topic, std::numeric_limits<int32_t>::min()});
    for (; at != stored.offsets.end() && at->first.first == topic; ++at) {
      if (at->second.IsOf(id)) tombstones.push_back(OffsetTombstone(name, at->first));
    }
  }
  return tombstones;
}

}  // namespace garam
