// The lag of a group in records and in time. For a share group, the first unread record is the one
// at the start offset.
//
// The functions that read do a bounded amount of work, and leave out what they cannot read. They
// need Read on the topics.
//
// Threads: one; SumLag is pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <utility>

#include "client/admin/group_status.h"
#include "client/admin/unread.h"

namespace garam::admin {

// By partition and first unread offset.
using UnreadByPosition = std::map<std::pair<client::TopicPartition, int64_t>, FirstUnread>;

// Reads the partitions `shown`, and those of `all` that have the largest lag.
UnreadByPosition ReadUnreadOfGroup(client::Client& client, const TopicsByName& topics,
                                   std::span<const client::GroupProgress> all,
                                   std::span<const client::GroupProgress> shown);

// Reads only the positions that are so close to the end that their lag may consist of markers.
UnreadByPosition ReadTrailingMarkers(client::Client& client, const ProgressOfGroups& progress);

struct GroupLag {
  // As in GroupProgress::Unread, but never negative. Not set if no partition's lag is known.
  std::optional<int64_t> records{};
  bool is_partial = false;       // The lag of some partitions is unknown.
  bool is_only_markers = false;  // There is a lag, but no record to read.
  // Of the oldest among the partitions' first unread records.
  std::optional<int64_t> timestamp_ms{};

  // The same, or `now_ms` if there is no record to read.
  std::optional<int64_t> OldestTimestamp(int64_t now_ms) const {
    return records == 0 || is_only_markers ? now_ms : timestamp_ms;
  }
};

GroupLag SumLag(std::span<const client::GroupProgress> progress, const UnreadByPosition& unread);

}  // namespace garam::admin
