#include "client/verifiable/verifiable_assignors.h"

#include <algorithm>
#include <tuple>

namespace garam::client {

std::map<std::string, kafka::PartitionsByName> AssignPartitions(
    std::string_view assignor, std::vector<Subscriber> members,
    const std::map<std::string, int32_t>& partition_counts) {
  // Static members come first and in the order of their instance IDs, which survive a restart.
  std::ranges::sort(members, {}, [](const Subscriber& member) {
    return std::tuple(!member.instance_id, member.instance_id.value_or(member.id));
  });
  std::map<std::string, kafka::PartitionsByName> assignments;
  for (const Subscriber& member : members) assignments.try_emplace(member.id);
  size_t cursor = 0;
  for (const auto& [topic, count] : partition_counts) {
    std::vector<const Subscriber*> readers;
    for (const Subscriber& member : members) {
      if (member.topics.contains(topic)) readers.push_back(&member);
    }
    if (readers.empty()) continue;
    if (assignor == kRoundRobinAssignor) {
      for (int32_t partition = 0; partition < count; ++cursor) {
        const Subscriber& member = members[cursor % members.size()];
        if (member.topics.contains(topic)) assignments[member.id][topic].push_back(partition++);
      }
      continue;
    }
    int32_t next = 0;
    for (size_t i = 0; i < readers.size(); ++i) {
      const auto readers_left = static_cast<int32_t>(readers.size() - i);
      for (int32_t share = (count - next + readers_left - 1) / readers_left; share > 0; --share) {
        assignments[readers[i]->id][topic].push_back(next++);
      }
    }
  }
  return assignments;
}

}  // namespace garam::client
