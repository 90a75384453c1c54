// The coordinator's interface to a group in which the broker computes the assignment: a consumer
// group (consumer_group.h), a streams group (streams_group.h) or a share group (share_group.h).
// Their common logic is in assigned_group_base.h.
//
// Threads: the owner's.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "coordinator/groups/base/group_records.h"
#include "coordinator/groups/base/group_types.h"
#include "coordinator/groups/base/rebalance.h"

namespace garam {

// Checks that the group id, and the instance id and rack if present, are not blank.
// kInvalidRequest.
absl::Status CheckHeartbeatIds(std::string_view group,
                               const std::optional<std::string>& instance_id,
                               const std::optional<std::string>& rack);
absl::Status CheckMemberId(std::string_view member_id);

// The member id of each static member, by instance id.
using StaticMembers = std::map<std::string, std::string>;
// Checks that `instance` belongs to `member`. kUnknownMemberId, kFencedInstanceId.
absl::Status CheckStaticMember(const StaticMembers& members, const std::string& member,
                               const std::string& instance);

class AssignedGroup {
 public:
  using Records = std::vector<GroupRecord>;
  using Offsets = std::span<const std::pair<TopicPartition, CommittedOffset>>;

  AssignedGroup() = default;
  virtual ~AssignedGroup() = default;
  AssignedGroup(const AssignedGroup&) = delete;
  AssignedGroup& operator=(const AssignedGroup&) = delete;

  // "consumer", "share" or "streams": both the group type and the protocol type.
  virtual std::string_view type() const = 0;
  virtual size_t size() const = 0;
  virtual int32_t epoch() const = 0;
  virtual std::string_view StateName() const = 0;
  // Whether every member has its assignment for the current group epoch.
  virtual bool IsReconciled() const { return StateName() == "Stable"; }
  // Whether the group stays until it is deleted: when empty, it neither expires nor changes type.
  virtual bool IsPermanent() const { return false; }
  virtual bool SubscribesTo(const std::string& topic) const = 0;
  // All topics for which SubscribesTo is true. They need not exist.
  virtual std::set<std::string> Subscriptions() const = 0;

  // Whether the group has committed offsets, which OffsetCommit, OffsetFetch and OffsetDelete use.
  virtual bool CommitsOffsets() const { return true; }
  // Whether `member` exists and has a member epoch. A classic member has a generation instead.
  virtual bool UsesMemberEpoch(const std::string& member) const = 0;
  // Checks that the member may commit these offsets. With an older epoch, it may commit only for
  // partitions that it has owned since that epoch (KIP-1251). kUnknownMemberId, kStaleMemberEpoch.
  virtual absl::Status CheckCommit(const std::string& member, int32_t epoch,
                                   Offsets offsets) const = 0;
  // Checks that the member may fetch offsets: `epoch` must be its current one. The same errors.
  virtual absl::Status CheckFetch(const std::string& member, int32_t epoch) const = 0;

  // Fences the members whose session or rebalance timeout has expired.
  virtual void Tick(Moment now, Records& records) = 0;
  // The time of the next Tick. It may be earlier than necessary, but never later.
  virtual std::optional<MonoTime> NextDeadline() const = 0;

  // Adds tombstones for all records of the group except its offsets.
  virtual void AddTombstones(Records& records) const = 0;

  bool empty() const { return size() == 0; }
  RebalanceNotes& notes() { return notes_; }

 private:
  RebalanceNotes notes_;
};

}  // namespace garam
