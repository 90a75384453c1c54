// The decisions about a group's committed offsets: whether a commit fits the limits, and which
// offsets expire. The coordinator checks the members and appends the records.
//
// Threads: any. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "common/memory_budget.h"
#include "coordinator/groups/base/group_topics.h"
#include "coordinator/groups/group_store.h"

namespace garam {

// `stored` is null for a new group, and `memory` if there is no limit. kOffsetMetadataTooLarge if
// the commit exceeds `limits.group_bytes_max`; kGroupFull if its growth does not fit in `memory`.
absl::Status CheckCommitFits(const std::string& group, const GroupStore::Group* stored,
                             std::span<const std::pair<TopicPartition, CommittedOffset>> offsets,
                             const GroupLimits& limits, const MemoryBudget* memory);

// The inputs of one group's expiration (KIP-211).
struct OffsetExpiration {
  int64_t now_ms = 0;
  Duration retention{};
  // When the group lost its last member, if the retention time does not start before that.
  std::optional<int64_t> empty_since_ms{};
  // Whether a member subscribes to the topic. Its offsets then stay, unless it was deleted.
  absl::FunctionRef<bool(const std::string& topic)> is_subscribed;
  const GroupTopics& topics;
};

// Tombstones for the offsets that have expired, except those that an open transaction replaces.
std::vector<GroupRecord> ExpiredOffsets(const std::string& group, const GroupStore::Group& stored,
                                        const OffsetExpiration& expiration);

// Tombstones for all groups' offsets of the topic, but not of another topic that had its name.
std::vector<GroupRecord> OffsetsOfDeletedTopic(const GroupStore& store, const std::string& topic,
                                               const TopicId& id);

}  // namespace garam
