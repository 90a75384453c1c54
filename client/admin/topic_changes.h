// Requests that create and change topics.
//
// Threads, errors: the same as client/core/client.h.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "client/requests/configs.h"
#include "client/requests/offsets.h"

namespace garam::admin {

// How long the controller may take to change a topic.
inline constexpr int32_t kTopicTimeoutMs = 10'000;

struct TopicToCreate {
  std::string name;
  // -1 selects the brokers' default.
  int32_t partitions = -1;
  int32_t replicas = -1;
  std::vector<client::ConfigChange> configs{};  // Each has a value.
};

// Both numbers are -1 if the user may not describe the topic's configuration.
struct TopicSize {
  int32_t partitions = -1;
  int32_t replicas = -1;
};

absl::StatusOr<TopicSize> CreateTopic(client::Client& client, const TopicToCreate& topic);

// `count` is the new total.
absl::Status AddPartitions(client::Client& client, const std::string& topic, int32_t count);

// Deletes the records before each offset; -1 is the end of the partition. Returns the new log start
// offsets.
client::OffsetsAt DeleteRecords(client::Client& client,
                                const std::map<client::TopicPartition, int64_t>& offsets);

}  // namespace garam::admin
