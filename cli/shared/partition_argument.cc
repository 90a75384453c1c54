#include "cli/shared/partition_argument.h"

#include <fmt/format.h>

#include "absl/strings/str_split.h"
#include "cli/shared/command.h"
#include "common/text/numbers.h"

namespace garam::cli {

using client::TopicPartition;

absl::StatusOr<std::vector<TopicPartition>> ParsePartitions(const std::string& argument) {
  const std::string trimmed = argument.substr(0, argument.find_last_not_of(':') + 1);
  const std::vector<std::string> parts = absl::StrSplit(trimmed, ':');
  if (parts.size() != 2) {
    return UsageError(
        fmt::format("Invalid topic arg '{}', expected topic name and partitions", argument));
  }
  std::vector<TopicPartition> partitions;
  for (const auto part : absl::StrSplit(parts[1], ',', absl::SkipEmpty())) {
    int32_t partition = 0;
    if (!ParseNumber({part.data(), part.size()}, partition)) {
      return UsageError(fmt::format("Invalid partition '{}' specified in topic arg '{}''",
                                    std::string(part), argument));
    }
    partitions.push_back({parts[0], partition});
  }
  return partitions;
}

}  // namespace garam::cli
