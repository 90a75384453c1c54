// A consumer that behaves like Kafka's, built on librdkafka.
//
// Threads: one. The callbacks run inside its methods.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "client/core/network.h"
#include "client/core/record.h"
#include "client/core/settings.h"

namespace garam::rdkafka {

// Special values of Position::offset.
inline constexpr int64_t kFromBeginning = -2;
inline constexpr int64_t kFromEnd = -1;

struct Position {
  std::string topic;
  int32_t partition = 0;
  int64_t offset = kFromEnd;
};

class Consumer {
 public:
  struct Events {
    std::function<void(std::string_view)> warn;  // A warning for the user.
    // Optional. Called after partitions, possibly none, were assigned (`is_given`) or revoked.
    // `assigned` is the number of partitions that the consumer has afterwards.
    std::function<void(size_t assigned, bool is_given)> rebalanced{};
    // Optional. Called when the consumer reaches the end of a partition, or the end that it had at
    // the first record. `offset` is the next offset.
    std::function<void(const std::string& topic, int32_t partition, int64_t offset)> at_end{};
  };
  using TopicMatcher = std::function<bool(const std::string& topic)>;

  // `properties` have the names of Kafka's consumer. The errors imitate those of its constructor.
  // A rejected certificate or login is an error too, here or in Poll.
  static absl::StatusOr<std::unique_ptr<Consumer>> Make(const client::Properties& properties,
                                                        client::Network& network, Events events);
  // Leaves the group. With enable.auto.commit, it first commits its position in every assigned
  // partition: the offset after the last record that Poll returned, or the one where it started.
  // After 5 s it gives up, and leaves librdkafka's threads running until the process exits.
  virtual ~Consumer() = default;

  // Call exactly one of these, once. Subscribe creates missing topics if allow.auto.create.topics
  // and the brokers allow it. SubscribeMatching refreshes the matching topics periodically.
  virtual absl::Status Subscribe(const std::vector<std::string>& topics) = 0;
  virtual absl::Status SubscribeMatching(TopicMatcher matches) = 0;
  virtual absl::Status Assign(const std::vector<Position>& positions) = 0;

  // Returns the next record, or null if none arrives within `timeout`. The record is valid until
  // the next call. An error is fatal; transient errors are reported as warnings.
  virtual absl::StatusOr<const client::Record*> Poll(std::chrono::milliseconds timeout) = 0;

  // For a caller that buffers records. Afterwards, the consumer commits a position only if
  // Acknowledge has followed the Poll that reached it. Before the consumer gives up partitions,
  // Poll calls `flush`, which may call Acknowledge.
  virtual void RequireAcknowledgements(std::function<void()> flush) = 0;
  virtual void Acknowledge() = 0;
};

}  // namespace garam::rdkafka
