// The value of a topic's *.replication.throttled.replicas: the replicas to which the brokers'
// replication throttles apply.
//
// Threads: any.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "common/ids.h"

namespace garam {

struct ThrottledReplicas {
  bool all = false;
  std::vector<std::pair<int32_t, NodeId>> some{};  // Pairs of partition and broker.

  bool Has(int32_t partition, NodeId node) const {
    return all || std::find(some.begin(), some.end(), std::pair(partition, node)) != some.end();
  }
  friend bool operator==(const ThrottledReplicas&, const ThrottledReplicas&) = default;
};

// Parses "*" or partition:broker,partition:broker,… Returns nullopt for any other text.
std::optional<ThrottledReplicas> ParseThrottledReplicas(std::string_view text);

}  // namespace garam
