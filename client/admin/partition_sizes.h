// The sizes of the partitions on the brokers' disks, from DescribeLogDirs.
//
// Threads: one.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "absl/status/statusor.h"
#include "client/admin/cluster_view.h"
#include "client/core/client.h"
#include "client/core/topic_partition.h"

namespace garam::admin {

using PartitionSizes = std::map<client::TopicPartition, int64_t>;

// The bytes of each partition's largest replica on `brokers`: another one may still be catching up.
// A partition that none of them reports has no entry. Fails if a broker refuses or does not
// respond. `only` limits the request to one topic.
absl::StatusOr<PartitionSizes> ReadPartitionSizes(client::Client& client,
                                                  const std::vector<int32_t>& brokers,
                                                  const Topic* only = nullptr);

}  // namespace garam::admin
