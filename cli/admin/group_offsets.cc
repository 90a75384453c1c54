#include "cli/admin/group_offsets.h"

#include <algorithm>
#include <chrono>

#include "common/status.h"

namespace garam::cli {

using client::TopicPartition;

int64_t CurrentTimeMs() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return std::chrono::ceil<std::chrono::milliseconds>(now).count();
}

absl::StatusOr<std::map<TopicPartition, KnownOffsets>> ReadKnownOffsets(
    client::Client& client, const OffsetResets& resets, const client::CommittedOffsets& committed) {
  std::vector<TopicPartition> partitions;
  std::map<TopicPartition, KnownOffsets> known;
  for (const auto& [partition, _] : resets) {
    partitions.push_back(partition);
    const auto found = committed.find(partition);
    if (found != committed.end()) known[partition].committed = found->second.offset;
  }
  const auto fetch = [&](int64_t time, const auto& set) -> absl::Status {
    for (const auto& [partition, offset] : client::ListOffsets(client, partitions, time)) {
      RETURN_IF_ERROR(offset.status());
      set(known[partition], *offset);
    }
    return absl::OkStatus();
  };
  RETURN_IF_ERROR(fetch(client::kEarliest, [](KnownOffsets& of, int64_t at) { of.begin = at; }));
  RETURN_IF_ERROR(fetch(client::kLatest, [](KnownOffsets& of, int64_t at) { of.end = at; }));
  if (!resets.empty() && resets.begin()->second.to == OffsetReset::To::kTime) {
    // ListOffsets gives negative timestamps a special meaning.
    const int64_t time = std::max<int64_t>(0, resets.begin()->second.number);
    RETURN_IF_ERROR(fetch(time, [](KnownOffsets& of, int64_t at) {
      if (at >= 0) of.at_time = at;
    }));
  }
  return known;
}

}  // namespace garam::cli
