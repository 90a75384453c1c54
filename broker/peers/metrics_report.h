// The data that brokers exchange for metrics: the partitions that a broker leads, the groups that
// it coordinates, and the records that groups have not read yet.
//
// Threads: plain values.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "common/ids.h"

namespace garam {

// The position of a group that has committed no offset: the log start, wherever that is.
inline constexpr Offset kUncommitted(-1);
// The timestamp of the first unread record if only transaction markers are unread. Its age is 0.
inline constexpr int64_t kNoUnreadRecord = INT64_MAX;

// A partition, as reported by its leader or by the replica that serves it read-only.
struct LedPartition {
  RaftGroupId id;
  Offset start;
  Offset high_watermark;
  Offset log_end;
  int64_t bytes = 0;  // The size of the log.
  int64_t segments = 0;
  int64_t min_in_sync = 1;  // min.insync.replicas.
  // For each lagging follower, the number of committed entries that it lacks.
  std::vector<std::pair<NodeId, int64_t>> behind{};
  friend bool operator==(const LedPartition&, const LedPartition&) = default;
};

// A consumer group, as reported by its coordinator.
struct GroupReport {
  std::string name;
  std::string state;  // As Kafka's tools print it.
  int64_t members = 0;
  int64_t generation = 0;
  int64_t last_commit_ms = -1;  // Wall time; -1 if the group has committed no offset.
  std::vector<std::pair<RaftGroupId, Offset>> committed{};
  uint64_t offset_commits = 0;  // Since this broker became the group's coordinator.
  // The partitions of its members' topics that `committed` lacks.
  std::vector<RaftGroupId> uncommitted{};
  friend bool operator==(const GroupReport&, const GroupReport&) = default;
};

// A share group, as reported by its coordinator.
struct ShareGroupReport {
  // The stored state of one of its share partitions.
  struct Progress {
    RaftGroupId partition;
    Offset start;
    int64_t finished = 0;   // Acknowledged and archived records from `start` on.
    int64_t archiving = 0;  // Records that wait for their dead letters.
    friend bool operator==(const Progress&, const Progress&) = default;
  };

  std::string name;
  std::string state;
  int64_t members = 0;
  int64_t epoch = 0;
  std::vector<Progress> partitions{};
  friend bool operator==(const ShareGroupReport&, const ShareGroupReport&) = default;
};

struct BrokerReport {
  std::vector<LedPartition> led{};
  std::vector<GroupReport> groups{};
  // Used only for this broker's own /metrics page; not sent to peers.
  std::vector<ShareGroupReport> share_groups{};
  size_t unfinished_transactions = 0;
  int64_t oldest_transaction_ms = INT64_MAX;  // Start of the oldest one, in wall time.
  size_t producers = 0;                       // Producer states, summed over all partitions.
  size_t omitted_subscriptions = 0;           // Left out of the groups' `uncommitted` by a limit.
  friend bool operator==(const BrokerReport&, const BrokerReport&) = default;
};

struct MetricsRequest {
  // A partition that the receiving broker leads, and an offset that a group has committed for it.
  struct Position {
    RaftGroupId partition;
    Offset offset;
    bool timed = true;  // Also request the timestamp of the first record from `offset` on.
    friend bool operator==(const Position&, const Position&) = default;
  };

  bool report = false;
  std::vector<Position> positions{};
  friend bool operator==(const MetricsRequest&, const MetricsRequest&) = default;
};

struct MetricsResponse {
  struct Unread {
    Offset end{-1};             // The high watermark; -1 if this broker does not know it.
    int64_t timestamp_ms = -1;  // -1 if there is no such record, or it was not requested.
    Offset start{-1};           // The log start offset; -1 from release 0.2.0 and older.
    friend bool operator==(const Unread&, const Unread&) = default;
  };

  BrokerReport report{};
  std::vector<Unread> unread{};  // One for each of the request's positions, in order.
  friend bool operator==(const MetricsResponse&, const MetricsResponse&) = default;
};

using MetricsDone = absl::AnyInvocable<void(absl::StatusOr<MetricsResponse>) &&>;

}  // namespace garam
