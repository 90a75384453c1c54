// Finds out what a group has not read yet: how old the first unread record is, or that only
// transaction markers are left. Consumers never receive a marker, so they may not commit past it.
//
// Threads: one; FirstUnreadOf is pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string_view>

#include "client/admin/topic_offsets.h"

namespace garam::admin {

struct UnreadRange {
  int64_t from = 0;
  int64_t end = 0;
};

struct FirstUnread {
  bool is_only_markers = false;
  // Not set if there are only markers, or if the record has no timestamp. In a compressed batch,
  // this is the batch's newest timestamp.
  std::optional<int64_t> timestamp_ms{};

  friend bool operator==(const FirstUnread&, const FirstUnread&) = default;
};

// `batches` are the result of a fetch at `range.from`. Returns nothing if they end too early.
std::optional<FirstUnread> FirstUnreadOf(std::string_view batches, UnreadRange range);

// Sends at most `rounds` fetches to each leader. Each reads `partition_bytes` of a partition, or
// one larger batch. Partitions that this does not cover, or that fail, are left out of the result.
std::map<client::TopicPartition, FirstUnread> ReadFirstUnread(
    client::Client& client, const TopicsByName& topics,
    const std::map<client::TopicPartition, UnreadRange>& ranges, int32_t partition_bytes,
    int rounds);

}  // namespace garam::admin
