// Requests and errors that the source and the destination have in common.
//
// Threads and errors are those of Client.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "client/backup/topic.h"
#include "client/core/client.h"
#include "client/requests/offsets.h"

namespace garam::backup {

// `error` with "`subject`: " before its message. It keeps its code and hint.
absl::Status ErrorAbout(const std::string& subject, const absl::Status& error);

// The error for a group whose offsets cannot be set in the destination.
absl::Status GroupHasMembers(const std::string& id);

struct TopicConfigs {
  Configs own{};
  Configs defaults{};  // The values of the keys that the topic does not set.
};

// The result omits the topics that do not exist.
absl::StatusOr<std::map<std::string, TopicConfigs>> DescribeTopicConfigs(
    client::Client& client, const std::vector<Topic>& topics);

// The offset of every partition of `topics` at `time`, as client::ListOffsets defines it.
// With `skipped`, unavailable partitions are added to it, and all partitions in it get offset 0.
absl::StatusOr<Positions> ListPositions(
    client::Client& client, const std::vector<Topic>& topics, int64_t time,
    client::Isolation isolation = client::Isolation::kReadUncommitted,
    std::set<client::TopicPartition>* skipped = nullptr);

// The first partition of `topics` whose offset in `positions` is lower than in `limits`.
std::optional<client::TopicPartition> FirstBelow(const std::vector<Topic>& topics,
                                                 const Positions& positions,
                                                 const Positions& limits);

}  // namespace garam::backup
