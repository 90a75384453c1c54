// Brokers, topics, and how their partitions are, as the cluster's metadata tells it.
//
// Threads: one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/client/client.h"
#include "proto/kafka/describe_cluster.h"
#include "proto/kafka/metadata.h"

namespace garam::cli {

using Topic = kafka::MetadataResponse::MetadataResponseTopic;

// All topics, by name.
absl::StatusOr<std::vector<Topic>> ReadTopics(client::Client& client);
// `topics` are sorted by name. An error where there is no topic `name` names one like it.
absl::StatusOr<Topic> FindTopic(const std::vector<Topic>& topics, const std::string& name);
// The named ones in that order. The error is FindTopic's.
absl::StatusOr<std::vector<Topic>> FindTopics(client::Client& client,
                                              const std::vector<std::string>& names);

// Fails where `partition` is named and `topic` has none of that number.
absl::Status CheckPartition(const Topic& topic, std::optional<int64_t> partition);

// "orders-0, orders-2": the partitions that can be neither read nor written now. Of each topic only
// `partition` counts where it is named.
std::string PartitionsWithoutLeader(const std::vector<Topic>& topics,
                                    std::optional<int64_t> partition);
// FindTopics, once PartitionsWithoutLeader has none, or after the moments that electing one takes.
absl::StatusOr<std::vector<Topic>> FindTopicsWithLeaders(client::Client& client,
                                                         client::Network& network,
                                                         const std::vector<std::string>& names,
                                                         std::optional<int64_t> partition);

struct PartitionCounts {
  size_t partitions = 0;
  size_t leaderless = 0;
  size_t under_replicated = 0;  // With a leader, and replicas out of sync.

  PartitionCounts& operator+=(const PartitionCounts& other);
};

PartitionCounts CountPartitions(const Topic& topic);

struct ClusterView {
  std::string id;
  int32_t controller = -1;
  std::vector<kafka::DescribeClusterResponse::DescribeClusterBroker> brokers;  // By id; also those
                                                                               // that are down.
  std::vector<Topic> topics;                                                   // By name.

  std::vector<int32_t> BrokerIds(bool are_up) const;
  PartitionCounts Counts() const;
};

absl::StatusOr<ClusterView> ReadCluster(client::Client& client);

}  // namespace garam::cli
