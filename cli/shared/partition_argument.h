// Parses the argument with which commands select partitions of a topic.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "client/core/topic_partition.h"

namespace garam::cli {

// Parses an argument such as topic:0,1. Fails with a UsageError.
absl::StatusOr<std::vector<client::TopicPartition>> ParsePartitions(const std::string& argument);

}  // namespace garam::cli
