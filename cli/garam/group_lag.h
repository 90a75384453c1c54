// How far groups are behind, topic by topic.
//
// Threads: any; one for ShowLag.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/client/groups.h"
#include "cli/garam/session.h"

namespace garam::cli {

// What a group has of a topic, all partitions together.
struct TopicLag {
  std::string group;
  std::string topic{};  // Empty for a group that has nothing to read yet.
  int64_t partitions = 0;
  int64_t committed = 0;          // How many of them have an offset.
  std::optional<int64_t> lag{0};  // None while one of them does not tell its offsets.
  int64_t read = 0;               // All offsets of the group.
  int64_t written = 0;            // All ends of the log.
};

// By topic.
std::vector<TopicLag> SumByTopic(const std::string& group,
                                 const std::vector<client::GroupProgress>& progress);

// What there is to see. With `before`, of `elapsed` ago, also how much is read and written a
// second.
Table LagTable(const std::vector<TopicLag>& now, const std::vector<TopicLag>* before,
               std::chrono::milliseconds elapsed);

// `garam group lag`.
absl::StatusOr<int> ShowLag(Session& session);

}  // namespace garam::cli
