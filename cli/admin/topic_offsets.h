// Looks up the offsets of partitions without waiting for those that have no leader.
//
// Threads, errors: the same as cli/client/client.h.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/admin/cluster_view.h"
#include "cli/client/offsets.h"

namespace garam::cli {

// The partitions of each topic are sorted. A topic's error is in its entry.
using TopicsByName = std::map<std::string, Topic>;

absl::StatusOr<TopicsByName> ReadTopicsByName(client::Client& client,
                                              const std::set<std::string>& names);

// Like client::ListOffsets, but a partition that has no leader in `topics` fails at once.
client::OffsetsAt ListAvailableOffsets(
    client::Client& client, const TopicsByName& topics,
    const std::set<client::TopicPartition>& partitions, int64_t time,
    client::Isolation isolation = client::Isolation::kReadUncommitted);

}  // namespace garam::cli
