// How the leader of a classic consumer group divides partitions among the members.
//
// Threads: any; no state.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "proto/kafka/consumer_protocol.h"

namespace garam::client {

inline constexpr std::string_view kRangeAssignor = "range";
inline constexpr std::string_view kRoundRobinAssignor = "roundrobin";

struct Subscriber {
  std::string id;
  std::optional<std::string> instance_id;
  std::set<std::string> topics;
};

// The partitions of each member, by its ID. The results are those of Kafka's assignors without
// racks. `assignor` is one of the names above.
std::map<std::string, kafka::PartitionsByName> AssignPartitions(
    std::string_view assignor, std::vector<Subscriber> members,
    const std::map<std::string, int32_t>& partition_counts);

}  // namespace garam::client
