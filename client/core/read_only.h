// Finds the partitions that have lost their majority and serve only reads
// (docs/design/recovery.md).
//
// Threads and errors are those of Client.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "client/core/client.h"

namespace garam::client {

struct ReadOnlyState {
  std::set<TopicPartition> partitions{};
  std::vector<int32_t> unavailable_brokers{};
  bool may_be_stale = false;

  // For example "read-only: brokers 2 and 3 are down".
  std::string Text() const;
  // A kNotEnoughReplicas error for one of `partitions`.
  absl::Status ErrorFor(const TopicPartition& partition) const;
};

// Searches `topics`, or all topics if it is empty. Apache Kafka and older brokers have no read-only
// partitions.
absl::StatusOr<ReadOnlyState> DescribeReadOnly(Client& client,
                                               const std::vector<std::string>& topics = {},
                                               const Target& broker = Target::Any());

}  // namespace garam::client
