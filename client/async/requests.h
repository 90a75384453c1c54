// The requests that measurements send and what they read from the answers.
//
// A request here is a whole frame: size, header, body. The correlation id sits at kCorrelationAt
// and is 0 until the connection fills it in. Response bodies begin after the correlation id.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "client/core/security.h"
#include "common/status.h"
#include "proto/kafka/metadata.h"

namespace garam::async {

inline constexpr size_t kCorrelationAt = 8;
// Size, API key, version and correlation id: the part of a frame that differs between two sends.
inline constexpr size_t kFramePrefixBytes = 12;

struct Endpoint {
  int32_t node = -1;
  std::string host;
  uint16_t port = 0;
  std::shared_ptr<const client::Security> security{};  // Null means PLAINTEXT.
};

struct PartitionState {
  int32_t index = -1;
  int32_t leader = -1;
  int32_t leader_epoch = -1;
  int16_t error = 0;
  std::vector<int32_t> replicas;
  std::vector<int32_t> isr;
};

struct TopicState {
  std::string name;
  int16_t error = 0;
  std::vector<PartitionState> partitions;  // By index.
};

struct ClusterState {
  std::map<int32_t, Endpoint> brokers;
  int32_t controller = -1;
  std::vector<TopicState> topics;

  // Null when the answer did not hold it.
  const TopicState* Find(std::string_view topic) const;
  // A Metadata response lists the brokers on the listener that sent it, so they share its security.
  void SetSecurity(const std::shared_ptr<const client::Security>& security) {
    for (auto& [node, broker] : brokers) broker.security = security;
  }
};

struct CreateTopicSpec {
  std::string name;
  int32_t partitions = 1;
  int16_t replication_factor = 3;
  std::vector<std::pair<std::string, std::string>> configs;
};

struct ProduceBatch {
  int32_t partition = 0;
  std::string_view bytes;
};

// Of one partition: the first that was refused, else the first.
struct ProduceAnswer {
  int32_t partition = -1;
  int16_t error = 0;
  int64_t base_offset = -1;
  int64_t partitions = 1;  // How many were answered for.
  // The new leader where the broker hinted at one (KIP-951); else -1.
  int32_t leader_hint = -1;
  int32_t leader_hint_epoch = -1;
  std::vector<Endpoint> endpoints;
};

struct FetchPosition {
  int32_t partition = 0;
  int64_t offset = 0;
  int32_t epoch = -1;  // Whose leader is to answer, and nobody else; -1: whoever leads.
};

struct FetchedPartition {
  int32_t partition = -1;
  int16_t error = 0;
  int64_t high_watermark = 0;
  int64_t log_start = 0;
  std::string_view records;  // Views the answer.
  // The new leader where the broker hinted at one; else -1.
  int32_t leader_hint = -1;
  int32_t leader_hint_epoch = -1;
};

// Never creates the topic.
std::string MetadataRequest(std::string_view topic);
absl::StatusOr<ClusterState> ParseMetadata(std::string_view body);
ClusterState StateOf(kafka::MetadataResponse response);

// At most one batch a partition; `acks` is 0, 1 or -1 for all.
std::string ProduceRequest(std::string_view topic, int16_t acks, int32_t timeout_ms,
                           const std::vector<ProduceBatch>& batches);
absl::StatusOr<ProduceAnswer> ParseProduce(std::string_view body);

struct FetchLimits {
  int32_t wait_ms = 500;
  int32_t bytes_min = 1;
  int32_t bytes_max = 8 << 20;
  int32_t partition_bytes_max = 1 << 20;
};
std::string FetchRequest(std::string_view topic, const std::vector<FetchPosition>& positions,
                         const FetchLimits& limits);
absl::StatusOr<std::vector<FetchedPartition>> ParseFetch(std::string_view body);
// Of a fetch from one partition.
absl::StatusOr<FetchedPartition> ParseOneFetch(std::string_view body);

// Asks the leader of `epoch` for the end of the log, which comes as the high watermark.
std::string EndRequest(std::string_view topic, int32_t partition, int32_t epoch);
absl::StatusOr<FetchedPartition> ParseEnd(std::string_view body);

// Commits what a group without members has read of the topic.
std::string CommitRequest(std::string_view group, std::string_view topic,
                          const std::vector<FetchPosition>& positions);
// True when all of it is committed.
bool ParseCommit(std::string_view body);

}  // namespace garam::async
