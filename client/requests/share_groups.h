// Requests that describe and administer share groups (KIP-932). client::DescribeGroup, ListGroups
// and DeleteGroup in groups.h cover share groups too.
//
// Threads and errors are those of Client. DescriptionOf and StartOffsetsOf are pure.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "client/requests/groups.h"
#include "common/types/share_state.h"
#include "common/uuid.h"
#include "proto/kafka/describe_share_group_offsets.h"
#include "proto/kafka/share_group_describe.h"

namespace garam::client {

using DescribedShareGroup = kafka::ShareGroupDescribeResponse::DescribedGroup;
using DescribedShareOffsets =
    kafka::DescribeShareGroupOffsetsResponse::DescribeShareGroupOffsetsResponseGroup;

// The coordinator's id and address are not set.
GroupDescription DescriptionOf(const DescribedShareGroup& group);
// Fails with kGroupIdNotFound for another type of group.
absl::StatusOr<GroupDescription> DescribeShareGroup(Client& client, const std::string& group);

// The start offset and the lag of each partition. The offset is -1 for a partition that the group
// has been assigned, but has not fetched from. Fails with the first error of a partition.
absl::StatusOr<CommittedOffsets> StartOffsetsOf(const DescribedShareOffsets& group);
// The result is empty if the group does not exist.
absl::StatusOr<CommittedOffsets> ListShareOffsets(Client& client, const std::string& group);
// Removes the partitions whose offset is -1.
CommittedOffsets WithoutUnstarted(CommittedOffsets offsets);

// Sets start offsets, and forgets the delivery states of these partitions. Creates the group if it
// does not exist. Fails with kNonEmptyGroup if it has members.
absl::Status AlterShareOffsets(Client& client, const std::string& group,
                               const std::map<TopicPartition, int64_t>& offsets);

// Returns the result for each topic. Fails with kNonEmptyGroup if the group has members.
absl::StatusOr<std::map<std::string, absl::Status>> DeleteShareOffsets(
    Client& client, const std::string& group, const std::set<std::string>& topics);

// The delivery window of a share partition, as its leader has it in memory.
struct ShareWindow {
  struct Range {
    int64_t first = 0;
    int64_t last = 0;
    DeliveryState state = DeliveryState::kAvailable;
    int16_t delivery_count = 0;
    std::string member_id{};  // For kAcquired: the member that holds the lock.
    int32_t lock_remaining_ms = 0;
    int32_t delay_remaining_ms = -1;  // -1 unless the records are delayed.
  };

  int64_t start_offset = 0;
  int64_t end_offset = 0;  // The offset after the last one that was acquired.
  int32_t record_locks_max = 0;
  std::array<int64_t, 5> counts{};  // The number of offsets, by DeliveryState.
  std::string dead_letter_error{};  // Why the waiting dead letters cannot be stored, or empty.
  std::vector<Range> ranges{};      // Only the first ranges, if there are many.
  int64_t delayed = 0;  // The number of available offsets that wait for their retry backoff.
  int64_t size = 0;     // The number of offsets that `record_locks_max` limits.

  int64_t Count(DeliveryState state) const { return counts[static_cast<size_t>(state)]; }
};
// Nothing if the leader has not loaded the window, because no member has fetched from it lately.
using ShareWindows = std::map<TopicPartition, absl::StatusOr<std::optional<ShareWindow>>>;

// Asks the leaders of `partitions`, which are given with their topics' ids. The result has exactly
// these partitions. Apache Kafka lacks this API, so there all fail with kUnsupportedVersion.
ShareWindows DescribeShareWindows(Client& client, const std::string& group,
                                  const std::map<TopicPartition, Uuid>& partitions);

}  // namespace garam::client
