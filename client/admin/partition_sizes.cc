#include "client/admin/partition_sizes.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>

#include "client/core/hint.h"
#include "proto/kafka/describe_log_dirs.h"

namespace garam::admin {
namespace {

// 16 TiB, so that sums of sizes cannot overflow.
constexpr int64_t kPartitionBytesMax = int64_t{1} << 44;

absl::Status SizesError(int32_t broker, const absl::Status& cause) {
  return client::ErrorWithHint(
      fmt::format("cannot read the partition sizes from broker {}: {}", broker,
                  std::string(cause.message())),
      fmt::format("{}, or balance without sizes: `garam cluster reassign --by-count`.",
                  LacksClusterRight(cause)
                      ? "An administrator can run `garam acl allow USER describe cluster`"
                      : "Try again when the broker responds at its advertised address"));
}

}  // namespace

absl::StatusOr<PartitionSizes> ReadPartitionSizes(client::Client& client,
                                                  const std::vector<int32_t>& brokers,
                                                  const Topic* only) {
  kafka::DescribeLogDirsRequest request;
  request.topics.reset();
  if (only != nullptr) {
    auto& requested = request.topics.emplace().emplace_back();
    requested.topic = *only->name;
    for (const auto& each : only->partitions) requested.partitions.push_back(each.partition_index);
  }
  PartitionSizes sizes;
  for (const int32_t broker : brokers) {
    const auto response =
        client.Send<kafka::DescribeLogDirsResponse>(client::Target::Node(broker), request);
    if (!response.ok()) return SizesError(broker, response.status());
    // Before version 3, a denied request has no error code, only no directories.
    if (response->results.empty()) return SizesError(broker, client::IncompleteResponse());
    for (const auto& directory : response->results) {
      for (const auto& topic : directory.topics) {
        for (const auto& partition : topic.partitions) {
          int64_t& bytes = sizes[{topic.name, partition.partition_index}];
          bytes = std::clamp(partition.partition_size, bytes, kPartitionBytesMax);
        }
      }
    }
  }
  return sizes;
}

}  // namespace garam::admin
