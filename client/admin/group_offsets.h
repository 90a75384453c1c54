// The requests that prepare the reset of a group's offsets.
//
// Threads, errors: the same as client/core/client.h.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "client/admin/offset_reset.h"
#include "client/requests/groups.h"

namespace garam::admin {

// The time in ms since 1970, rounded up so that no record produced so far is newer.
int64_t CurrentTimeMs();

using OffsetResets = std::map<client::TopicPartition, OffsetReset>;

// Fetches the input of PlanOffset for each partition. Either all resets are to the same time, or
// none is to a time.
absl::StatusOr<std::map<client::TopicPartition, KnownOffsets>> ReadKnownOffsets(
    client::Client& client, const OffsetResets& resets, const client::CommittedOffsets& committed);

struct ResetPurpose {
  std::string group;
  bool is_dry_run = false;
};

// ReadKnownOffsets for a reset. Except in a dry run, it fails if the offsets would come from a
// read-only replica.
absl::StatusOr<std::map<client::TopicPartition, KnownOffsets>> ReadOffsetsForReset(
    client::Client& client, const ResetPurpose& purpose, const OffsetResets& resets,
    const client::CommittedOffsets& committed);

struct PartitionReset {
  client::TopicPartition partition;
  KnownOffsets known;
  std::optional<PlannedOffset> planned;  // The result of PlanOffset.
};

// Plans the same reset for all `partitions`. Changes nothing.
absl::StatusOr<std::vector<PartitionReset>> PlanReset(
    client::Client& client, const ResetPurpose& purpose, const OffsetReset& reset,
    const std::set<client::TopicPartition>& partitions, const client::CommittedOffsets& committed);

// A group of any type. A group that does not exist is a consumer group without members or offsets.
struct GroupToReset {
  client::GroupDescription description;  // Its members prevent a reset.
  client::CommittedOffsets committed;    // For a share group: the start offsets.
};
absl::StatusOr<GroupToReset> ReadGroupToReset(client::Client& client, const std::string& group);
// Fails with kNonEmptyGroup if the group has members.
absl::Status CheckInactive(const client::GroupDescription& group);
// Commits `offsets`, or makes them the start offsets of a share group. Calls CheckInactive first.
absl::Status ApplyReset(client::Client& client, const client::GroupDescription& group,
                        const std::map<client::TopicPartition, int64_t>& offsets);

}  // namespace garam::admin
