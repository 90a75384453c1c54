#include "client/admin/tier_offsets.h"

#include <algorithm>
#include <vector>

namespace garam::admin {
namespace {

constexpr int64_t kEarliestLocal = -4;
constexpr int64_t kEarliestPendingUpload = -6;

client::OffsetsAt ListOffsetsOfKnown(client::Client& client, const client::OffsetsAt& earlier,
                                     int64_t time) {
  std::vector<client::TopicPartition> known;
  for (const auto& [partition, offset] : earlier) {
    if (offset.ok()) known.push_back(partition);
  }
  return known.empty() ? client::OffsetsAt() : client::ListOffsets(client, known, time);
}

}  // namespace

std::map<client::TopicPartition, TierOffsets> ListTierOffsets(client::Client& client,
                                                              const client::OffsetsAt& starts) {
  const client::OffsetsAt locals = ListOffsetsOfKnown(client, starts, kEarliestLocal);
  std::map<client::TopicPartition, TierOffsets> found;
  for (const auto& [partition, pending] :
       ListOffsetsOfKnown(client, locals, kEarliestPendingUpload)) {
    if (!pending.ok()) continue;
    const int64_t local_start = std::max(*starts.at(partition), *locals.at(partition));
    // The pending offset is -1 before the first upload.
    found[partition] = {local_start, std::max(local_start, *pending)};
  }
  return found;
}

}  // namespace garam::admin
