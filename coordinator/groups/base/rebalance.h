// What the group coordinator reports about a rebalance.
//
// Threads: the owner's.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "common/clock.h"
#include "common/text/utf8_prefix.h"

namespace garam {

// Names a member in a report. The texts are cut, because they outlive the member's memory charge.
struct MemberLabel {
  static MemberLabel Of(std::string_view id, std::string_view client_id) {
    constexpr size_t kBytesMax = 128;
    return {std::string(Utf8Prefix(id, kBytesMax)), std::string(Utf8Prefix(client_id, kBytesMax))};
  }

  std::string id{};
  std::string client_id{};
};

// A group writes these notes, and the coordinator resets them when a rebalance completes.
struct RebalanceNotes {
  MemberLabel member{};  // The last one that joined or was removed.
  int32_t moved = 0;     // Partitions or active tasks that got a new owner; -1 if unknown.
};

struct CompletedRebalance {
  std::string_view group{};
  std::string_view protocol{};  // "classic", "consumer", "share" or "streams".
  const char* cause = "";       // "join", "leave", "timeout" or "metadata".
  MemberLabel member{};         // Empty for "metadata".
  Duration took{};
  int32_t generation = 0;  // Or epoch.
  size_t members = 0;      // 0 if the last member has left.
  int32_t moved = -1;
};

// Counts the partitions of `after` that `before` lacks. Both map topics to lists of partitions.
template <class PartitionsByTopic>
int32_t CountGainedPartitions(const PartitionsByTopic& before, const PartitionsByTopic& after) {
  size_t gained = 0;
  for (const auto& [topic, partitions] : after) {
    typename PartitionsByTopic::mapped_type had;
    if (const auto found = before.find(topic); found != before.end()) had = found->second;
    std::ranges::sort(had);
    for (const int32_t partition : partitions)
      gained += !std::ranges::binary_search(had, partition);
  }
  return static_cast<int32_t>(gained);
}

}  // namespace garam
