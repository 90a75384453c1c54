// Looks up the offsets of partitions without waiting for those that have no leader.
//
// Threads, errors: the same as client/core/client.h.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "client/admin/cluster_view.h"
#include "client/requests/groups.h"
#include "client/requests/offsets.h"
#include "security/acl.h"

namespace garam::admin {

// The partitions of each topic are sorted. An entry has the topic's error, and the operations that
// the user may perform on it.
using TopicsByName = std::map<std::string, Topic>;

absl::StatusOr<TopicsByName> ReadTopicsByName(client::Client& client,
                                              const std::set<std::string>& names);

// Whether a response's authorized operations include `operation`. An optional request that is sent
// periodically should check this first, because brokers log denials and raise an alert for them.
inline bool IncludesOperation(int32_t authorized_operations, AclOperation operation) {
  return (authorized_operations & (1 << static_cast<int>(operation))) != 0;
}

// Like client::ListOffsets, but a partition that has no leader in `topics` fails at once.
client::OffsetsAt ListAvailableOffsets(
    client::Client& client, const TopicsByName& topics,
    const std::set<client::TopicPartition>& partitions, int64_t time,
    client::Isolation isolation = client::Isolation::kReadUncommitted);

// Like client::ReadProgress, with the offsets of ListAvailableOffsets.
absl::StatusOr<std::vector<client::GroupProgress>> ReadAvailableProgress(
    client::Client& client, const client::GroupDescription& group);

}  // namespace garam::admin
