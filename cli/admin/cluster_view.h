// The brokers, topics and partitions of a cluster, as its metadata reports them.
//
// Threads: one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/client/client.h"
#include "cli/client/read_only.h"
#include "proto/kafka/describe_cluster.h"
#include "proto/kafka/metadata.h"

namespace garam::cli {

using Topic = kafka::MetadataResponse::MetadataResponseTopic;

inline constexpr std::string_view kPartialViewNote =
    "Your user may not describe the cluster. The result leaves out the metadata quorum, "
    "reassignments, and the topics that you may not describe.";

// Whether `status` says that the user lacks a right on the cluster.
bool LacksClusterRight(const absl::Status& status);

// Whether the user may describe a topic of any name. ACLs that deny single topics go unnoticed.
absl::StatusOr<bool> MayDescribeAnyTopic(client::Client& client);

// All topics that the user may describe, sorted by name.
absl::StatusOr<std::vector<Topic>> ReadTopics(client::Client& client);
// `topics` must be sorted by name. If `name` is not found, the error suggests a similar name, or
// says that the ACLs hide the topic.
absl::StatusOr<Topic> FindTopic(client::Client& client, const std::vector<Topic>& topics,
                                const std::string& name);
// Returns the topics in the order of `names`. Fails like FindTopic.
absl::StatusOr<std::vector<Topic>> FindTopics(client::Client& client,
                                              const std::vector<std::string>& names);

// Fails if `partition` is set and `topic` has no such partition.
absl::Status CheckPartition(const Topic& topic, std::optional<int64_t> partition);

// The leaderless partitions, as in "orders-0, orders-2". If `partition` is set, only that
// partition of each topic is considered.
std::string PartitionsWithoutLeader(const std::vector<Topic>& topics,
                                    std::optional<int64_t> partition);
// Like FindTopics, but waits up to 3 s for leaderless partitions to elect a leader.
absl::StatusOr<std::vector<Topic>> FindTopicsWithLeaders(client::Client& client,
                                                         client::Network& network,
                                                         const std::vector<std::string>& names,
                                                         std::optional<int64_t> partition);

struct PartitionCounts {
  size_t partitions = 0;
  size_t leaderless = 0;
  size_t read_only = 0;         // The leaderless partitions that serve reads.
  size_t under_replicated = 0;  // Partitions that have a leader and an out-of-sync replica.

  PartitionCounts& operator+=(const PartitionCounts& other);
};

// Without `read_only`, a read-only partition counts as under-replicated.
PartitionCounts CountPartitions(const Topic& topic, const client::ReadOnlyState& read_only = {});

struct ClusterView {
  std::string id;
  int32_t controller = -1;
  // Sorted by ID. Includes the brokers that are down.
  std::vector<kafka::DescribeClusterResponse::DescribeClusterBroker> brokers;
  std::vector<Topic> topics;  // Sorted by name.
  client::ReadOnlyState read_only;

  std::vector<int32_t> BrokerIds(bool are_up) const;
  PartitionCounts Counts() const;
};

absl::StatusOr<ClusterView> ReadCluster(client::Client& client);

}  // namespace garam::cli
