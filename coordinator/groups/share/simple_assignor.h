// The assignor of share groups, `simple` (KIP-932). A partition may have several members.
//
// Topics with the same subscribers are assigned together. If they have P partitions and M
// subscribers, each partition gets ceil(M / P) members, and the members' numbers of partitions
// differ by at most one. So no subscriber is idle. Within these rules, members keep their current
// partitions. Racks are ignored.
//
// Pure: the result does not depend on the order of the arguments. The time is linear in the number
// of subscriptions and partitions, apart from sorting.
//
// Threads: any; no state.
// Errors:  kUnknownTopicId if a member subscribes to a topic that is not in `topics`.
#pragma once

#include <span>
#include <string_view>

#include "absl/status/statusor.h"
#include "coordinator/groups/base/assignor.h"

namespace garam {

inline constexpr std::string_view kSimpleAssignor = "simple";

absl::StatusOr<GroupAssignment> AssignSimple(std::span<const AssignorMember> members,
                                             std::span<const AssignorTopic> topics);

}  // namespace garam
