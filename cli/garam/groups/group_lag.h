// The lag of consumer groups, per topic.
//
// Threads: any; one for ShowLag.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/garam/session.h"
#include "client/requests/groups.h"

namespace garam::cli {

// A group's progress in one topic, summed over the partitions.
struct TopicLag {
  std::string group;
  std::string topic{};  // Empty if the group has neither offsets nor assignments.
  int64_t partitions = 0;
  int64_t committed = 0;          // The number of partitions with a committed offset.
  std::optional<int64_t> lag{0};  // Nullopt if the offsets of any partition are unavailable.
  int64_t read = 0;               // The sum of the committed offsets.
  int64_t written = 0;            // The sum of the log end offsets.
};

// The result is sorted by topic.
std::vector<TopicLag> SumByTopic(const std::string& group,
                                 const std::vector<client::GroupProgress>& progress);

// If `before`, the sample from `elapsed` ago, is not null, the table also shows the records read
// and written per second.
Table LagTable(const std::vector<TopicLag>& now, const std::vector<TopicLag>* before,
               std::chrono::milliseconds elapsed);

// `garam group lag`.
absl::StatusOr<int> ShowLag(Session& session);

}  // namespace garam::cli
