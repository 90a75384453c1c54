// One share group (KIP-932): its members, their assignments, and the states of its partitions.
// Several members may have the same partition, so a member gets its target assignment with its next
// heartbeat and waits for no revocation.
//
// Pure: time is passed in, and each call adds the records to append. The caller responds once they
// are committed; the next call may come before that. A call that fails changes nothing.
//
// Threads:   the owner's.
// Ownership: the objects that Env refers to must outlive it.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "coordinator/groups/base/assigned_group_base.h"
#include "coordinator/groups/base/group_topics.h"
#include "coordinator/groups/share/share_group_types.h"
#include "coordinator/groups/share/share_records.h"
#include "coordinator/groups/share/share_states.h"

namespace garam {

// Validates a heartbeat without the group. kInvalidRequest.
absl::Status CheckHeartbeat(std::string_view group, const ShareHeartbeat& request);

// The types and record builders that AssignedGroupBase needs.
struct ShareProtocolTraits {
  using State = ShareMembership;
  using Member = ShareGroupMember;
  using Target = GroupAssignment;
  using Request = ShareHeartbeat;
  static constexpr auto kMemberTargetRecord = ShareTargetRecord;
  static constexpr auto kTargetEpochRecord = ShareTargetEpochRecord;
  static constexpr auto kAddMemberTombstones = AddShareMemberTombstones;
  static constexpr auto CountGained = CountGainedPartitions<TopicPartitions>;
};

// The records of one change of a share group, in the order of appending.
struct ShareGroupRecords {
  std::vector<GroupRecord> membership{};  // They must be in one batch.
  std::vector<GroupRecord> states{};      // They may be split into batches.
};

class ShareGroup final : public AssignedGroupBase<ShareProtocolTraits> {
 public:
  struct Env {
    std::string name;
    const GroupLimits& limits;
    std::function<std::shared_ptr<const GroupTopics>()> topics;
    std::function<ConsumerTimes()> times;  // The group's effective settings.
    const MemoryBudget* memory = nullptr;  // Null: no limit.
  };

  // Each stored member starts a new session.
  ShareGroup(Env env, ShareMembership membership, StoredShareStates states, Moment now);

  // Also joins and leaves. `request` has passed CheckHeartbeat.
  // kUnknownMemberId, kFencedMemberEpoch, kGroupFull.
  absl::StatusOr<ShareHeartbeatResult> Heartbeat(const ShareHeartbeat& request, Moment now,
                                                 ShareGroupRecords& records);
  // kGroupNotEmpty, kGroupFull.
  absl::Status AlterOffsets(const ShareStarts& starts, ShareGroupRecords& records);
  // One status per topic: kUnknownTopic if it has no state. kGroupNotEmpty.
  absl::StatusOr<std::vector<absl::Status>> DeleteOffsets(const std::vector<TopicId>& topics,
                                                          ShareGroupRecords& records);
  SharePartitionStates& states() { return states_; }

  DescribedShareGroup Describe() const;

  std::string_view type() const override { return "share"; }
  std::string_view StateName() const override { return empty() ? "Empty" : "Stable"; }
  bool IsReconciled() const override { return AssignmentStateName() == "Stable"; }
  bool IsPermanent() const override { return true; }
  bool CommitsOffsets() const override { return false; }
  bool SubscribesTo(const std::string& topic) const override {
    return subscribers_.contains(topic);
  }
  std::set<std::string> Subscriptions() const override;
  void AddTombstones(Records& records) const override;

 private:
  // AssignedGroupBase. Members own no partitions, so CountOwnership counts subscriptions.
  const std::string& group_id() const override { return env_.name; }
  void CountOwnership(const ShareGroupMember& member, int32_t delta) override;
  void Fence(const std::set<std::string>& ids, Records& records) override;
  bool OwnsOnlyAssigned(const ShareHeartbeat&, const ShareGroupMember&) const override {
    return true;
  }
  bool HasOwnedSince(const ShareGroupMember&, int32_t, const TopicPartition&,
                     const TopicId&) const override {
    return false;
  }

  ShareMemberMetadata MetadataAfter(const ShareHeartbeat& request) const;
  absl::Status CheckMemory(const std::string& id, const ShareMemberMetadata& metadata,
                           const GroupTopics& topics) const;
  // Returns whether the member is new or its subscription has changed.
  bool UpdateMember(const std::string& id, ShareMemberMetadata metadata, Records& records);
  // The subscribed topics that exist, in the order of their names.
  std::vector<AssignorTopic> SubscribedTopics(const GroupTopics& topics) const;
  void RefreshTopics(const GroupTopics& topics, bool subscription_changed,
                     ShareGroupRecords& records);
  void IncreaseEpoch(int64_t topics_hash, Records& records);
  void Assign(const GroupTopics& topics, Moment now, Records& records);
  // Returns whether the member's partitions have changed.
  bool MoveToTarget(const std::string& id, Records& records);

  const Env env_;
  SharePartitionStates states_;
  std::map<std::string, int32_t> subscribers_;  // The number of members, by topic name.
  int64_t topics_version_ = -1;                 // The last RefreshTopics saw it.
};

}  // namespace garam
