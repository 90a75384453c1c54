// The brokers, topics and partitions of a cluster, as its metadata reports them.
//
// Threads: one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "client/core/client.h"
#include "client/core/read_only.h"
#include "proto/kafka/describe_cluster.h"
#include "proto/kafka/metadata.h"

namespace garam::admin {

using Topic = kafka::MetadataResponse::MetadataResponseTopic;
using PartitionMetadata = kafka::MetadataResponse::MetadataResponsePartition;

inline constexpr std::string_view kDeadLetterHistoryTopic = "__garam_dead_letters";

// Whether lists hide the topic. Brokers treat the history of dead letters as an ordinary topic,
// because clients write it and backups must include it.
bool IsShownAsInternal(const Topic& topic);

inline constexpr std::string_view kPartialViewNote =
    "Your user may not describe the cluster. The result leaves out the metadata quorum, "
    "reassignments, and the topics that you may not describe.";

// Whether `status` says that the user lacks a right on the cluster.
bool LacksClusterRight(const absl::Status& status);

// Whether the user may describe a topic of any name. ACLs that deny single topics go unnoticed.
absl::StatusOr<bool> MayDescribeAnyTopic(client::Client& client);

// All topics that the user may describe, sorted by name.
absl::StatusOr<std::vector<Topic>> ReadTopics(client::Client& client,
                                              const client::Target& target = client::Target::Any());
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

struct MoveInProgress {
  std::vector<int32_t> adding{};
  std::vector<int32_t> removing{};
  std::vector<int32_t> replicas{};  // Includes both of the above.
};
using Moving = std::map<client::TopicPartition, MoveInProgress>;

// Every broker of Garam responds, also without a controller. Apache Kafka with ZooKeeper responds
// only on its controller, which is therefore asked if another broker rejects Target::Any().
absl::StatusOr<Moving> ReadMoving(client::Client& client,
                                  const client::Target& target = client::Target::Controller());

// The reassignments that CountPartitions needs for `topics`. It sends no request while all replicas
// are in sync. Empty if the user may not describe the cluster.
absl::StatusOr<Moving> ReadMovingForCounts(client::Client& client, std::span<const Topic> topics);

// The number of replicas, without those that a reassignment is adding. The second form describes
// the topic's first partition.
size_t ReplicationFactorOf(const Topic& topic, const PartitionMetadata& partition,
                           const Moving& moving);
size_t ReplicationFactorOf(const Topic& topic, const Moving& moving);

struct PartitionCounts {
  size_t partitions = 0;
  size_t leaderless = 0;
  size_t read_only = 0;         // The leaderless partitions that serve reads.
  size_t under_replicated = 0;  // With or without a leader.

  PartitionCounts& operator+=(const PartitionCounts& other);
};

// Without `read_only`, a read-only partition counts as having a leader. Without `moving`, a replica
// that is being added counts as missing.
PartitionCounts CountPartitions(const Topic& topic, const client::ReadOnlyState& read_only = {},
                                const Moving& moving = {});

// The replication factors that the controller is restoring after a recovery.
using Restorations = std::map<client::TopicPartition, size_t>;

struct ClusterView {
  std::string id;
  int32_t controller = -1;
  // Sorted by ID. Includes the brokers that are down.
  std::vector<kafka::DescribeClusterResponse::DescribeClusterBroker> brokers;
  std::vector<Topic> topics;  // Sorted by name.
  client::ReadOnlyState read_only;
  Moving moving;
  Restorations restorations;  // Only from ReadCurrentCluster.

  std::vector<int32_t> BrokerIds(bool are_up) const;
  PartitionCounts Counts() const;
};

// The view of any broker, with the moves of ReadMovingForCounts.
absl::StatusOr<ClusterView> ReadCluster(client::Client& client);
// The controller's view with all moves, for decisions that an outdated view would make wrong. It
// fails if there is no controller.
absl::StatusOr<ClusterView> ReadCurrentCluster(client::Client& client);

}  // namespace garam::admin
