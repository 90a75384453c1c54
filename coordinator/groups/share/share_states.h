// The states of one share group's partitions on its coordinator, including the changes that are
// appended but not yet committed. broker/share/share_backend.h defines the fencing by owner.
//
// Pure: each call adds the records to append to `records`. The caller responds once these and all
// earlier records of the group are committed. A call that fails changes nothing.
//
// Threads:   the owner's.
// Ownership: `memory` must outlive it.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/memory_budget.h"
#include "coordinator/groups/base/group_records.h"
#include "coordinator/groups/base/group_topics.h"
#include "coordinator/groups/share/share_group_types.h"

namespace garam {

class SharePartitionStates {
 public:
  using Records = std::vector<GroupRecord>;

  // `memory` may be null.
  SharePartitionStates(std::string group, const MemoryBudget* memory, StoredShareStates stored);

  // The memory that CreateMissing would use.
  size_t BytesToCreate(const AssignorTopic& topic) const;
  // Creates a state for each partition of the topic that has none.
  void CreateMissing(const AssignorTopic& topic, Records& records);

  // kFencedStateEpoch. If the state has to be created: kUnknownTopicId, kGroupFull.
  absl::StatusOr<ShareState> Load(const TopicIdPartition& partition, ShareOwner owner,
                                  const GroupTopics& topics, Records& records);
  // The record may be an update of `committed`; if that is null, it has the whole state.
  // Adds no record for a sequence that is not new. kFencedStateEpoch, kInvalidRequest, kGroupFull.
  absl::Status Store(const TopicIdPartition& partition, ShareOwner owner, int64_t sequence,
                     ShareState state, const StoredShareState* committed, Records& records);

  // Replaces the states by empty ones, and revokes their owners. kGroupFull.
  absl::Status Reset(const ShareStarts& starts, Records& records);
  // Deletes the states of the topic. Returns whether there were any.
  bool Delete(const TopicId& topic, Records& records);
  // Calls `is_deleted` once per topic.
  void DeleteIf(absl::FunctionRef<bool(const TopicId&)> is_deleted, Records& records);
  void AddTombstones(Records& records) const;

 private:
  // Null if the topic has no state.
  const StoredShareState* FirstOf(const TopicId& topic) const;
  // The first state of a partition whose topic has `partition_count` partitions now.
  StoredShareState Initial(const TopicIdPartition& partition, int32_t partition_count) const;
  size_t BytesPerState() const;
  void Put(const TopicIdPartition& partition, StoredShareState stored, Records& records);
  void AddWholeState(const TopicIdPartition& partition, StoredShareState& stored,
                     Records& records) const;
  void AddTombstonesOf(const StoredShareStates::value_type& state, Records& records) const;
  void AddUpdateTombstones(const TopicIdPartition& partition, int32_t count,
                           Records& records) const;

  const std::string group_;
  const MemoryBudget* const memory_;
  StoredShareStates states_;
};

// kFencedStateEpoch.
absl::Status ShareOwnerFenced();

}  // namespace garam
