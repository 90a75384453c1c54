// What brokers tell each other for monitors: the partitions that one leads, the groups that it
// coordinates, and what groups have not read yet.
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

// By its leader.
struct LedPartition {
  RaftGroupId id;
  Offset start;
  Offset high_watermark;
  Offset log_end;
  int64_t bytes = 0;  // Of the log.
  int64_t segments = 0;
  int64_t min_in_sync = 1;  // min.insync.replicas.
  std::vector<std::pair<NodeId, int64_t>>
      behind{};  // Entries that members lack of what is committed.
  friend bool operator==(const LedPartition&, const LedPartition&) = default;
};

// By its coordinator.
struct GroupReport {
  std::string name;
  std::string state;  // As Kafka's tools write it.
  int64_t members = 0;
  int64_t generation = 0;
  int64_t last_commit_ms = -1;  // Wall time; -1: it has committed nothing.
  std::vector<std::pair<RaftGroupId, Offset>> committed{};
  uint64_t offset_commits = 0;  // Since this coordinator has led the group.
  friend bool operator==(const GroupReport&, const GroupReport&) = default;
};

struct BrokerReport {
  std::vector<LedPartition> led{};
  std::vector<GroupReport> groups{};
  // For this broker's own page: no peer is told.
  size_t unfinished_transactions = 0;
  int64_t oldest_transaction_ms = INT64_MAX;  // When the oldest of them began, wall time.
  size_t producers = 0;                       // That partitions remember.
  friend bool operator==(const BrokerReport&, const BrokerReport&) = default;
};

struct MetricsRequest {
  // A partition that the asked broker leads, and what a group has committed there.
  struct Position {
    RaftGroupId partition;
    Offset offset;
    bool timed = true;  // Whether the time of the first record from there on is asked, too.
    friend bool operator==(const Position&, const Position&) = default;
  };

  bool report = false;
  std::vector<Position> positions{};
  friend bool operator==(const MetricsRequest&, const MetricsRequest&) = default;
};

struct MetricsResponse {
  struct Unread {
    Offset end{-1};             // The high watermark; -1: it is not known here.
    int64_t timestamp_ms = -1;  // -1: there is no such record, or it was not asked for.
    friend bool operator==(const Unread&, const Unread&) = default;
  };

  BrokerReport report{};
  std::vector<Unread> unread{};  // As the question's positions.
  friend bool operator==(const MetricsResponse&, const MetricsResponse&) = default;
};

using MetricsDone = absl::AnyInvocable<void(absl::StatusOr<MetricsResponse>) &&>;

}  // namespace garam
