// The stored state of share groups (KIP-932), and the requests and results of their coordinator.
//
// Threads: plain values.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/types/share_state.h"
#include "common/uuid.h"
#include "coordinator/groups/base/assignor.h"
#include "coordinator/groups/base/group_types.h"
#include "coordinator/groups/consumer/consumer_types.h"

namespace garam {

struct ShareMemberMetadata {
  static inline const std::optional<std::string> instance_id{};  // There are no static members.

  std::optional<std::string> rack{};
  std::string client_id{};
  std::string client_host{};
  std::vector<std::string> topics{};  // Ascending, without duplicates.
  friend bool operator==(const ShareMemberMetadata&, const ShareMemberMetadata&) = default;
};

struct ShareGroupMember {
  static constexpr MemberState state = MemberState::kStable;  // It never waits for a revocation.

  ShareMemberMetadata facts{};
  int32_t epoch = 0;
  int32_t previous_epoch = 0;  // A member that missed a response still sends this one.
  TopicPartitions assigned{};
  friend bool operator==(const ShareGroupMember&, const ShareGroupMember&) = default;
};

// The members of a share group and their assignments.
struct ShareMembership {
  static constexpr int32_t kFirstEpoch = 1;  // A group has it until its first member joins.

  int32_t epoch = kFirstEpoch;  // Increases whenever a new assignment is needed.
  int64_t topics_hash = 0;
  int32_t assignment_epoch = kFirstEpoch;  // The group epoch for which `target` was computed.
  int64_t assigned_at_ms = 0;              // 0: the next assignment need not wait.
  std::map<std::string, ShareGroupMember> members{};
  GroupAssignment target{};
  friend bool operator==(const ShareMembership&, const ShareMembership&) = default;
};

using TopicIdPartition = std::pair<TopicId, int32_t>;

// The records of one share partition: a whole state, and the updates that follow it.
struct StoredShareState {
  ShareOwner owner{};
  bool revoked = true;   // `owner` may neither store nor load the state.
  int64_t sequence = 0;  // The number of the owner's last write.
  // The topic's partitions from this index on start at offset 0, not at share.auto.offset.reset.
  int32_t initial_partition_count = 0;
  ShareState state{};
  int32_t updates = 0;
  size_t updates_size = 0;  // The size of their records, in units of one stored range.
  friend bool operator==(const StoredShareState&, const StoredShareState&) = default;
};
using StoredShareStates = std::map<TopicIdPartition, StoredShareState>;

// The target of a reset.
struct ShareStart {
  Offset offset;
  Term leader_epoch{0};    // The partition's current one. 0 if it is unknown.
  Term recovery_epoch{0};  // The first epoch after the partition's last recovery, or 0.
};
using ShareStarts = std::map<TopicIdPartition, ShareStart>;

// A ShareGroupHeartbeat request. An unset field is unchanged.
struct ShareHeartbeat {
  static inline const std::optional<std::string> instance_id{};  // There are no static members.

  std::string member_id{};
  int32_t epoch = kJoinEpoch;
  std::optional<std::string> rack{};
  std::optional<std::vector<std::string>> topics{};
  std::string client_id{};
  std::string client_host{};
};

using ShareHeartbeatResult = ConsumerHeartbeatAnswer;

// A group as ShareGroupDescribe shows it.
struct DescribedShareGroup {
  struct Member {
    std::string id{};
    ShareMemberMetadata facts{};
    int32_t epoch = 0;
    std::vector<ConsumerGroupDescription::Topic> assigned{};
  };
  std::string state{};
  int32_t epoch = 0;
  int32_t assignment_epoch = 0;
  std::vector<Member> members{};
};

}  // namespace garam
