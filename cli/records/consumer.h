// Reads records as Kafka's consumer does; librdkafka does the work.
//
// Threads: one; warnings and rebalances come from inside its calls.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/client/network.h"
#include "cli/client/settings.h"
#include "cli/records/record.h"

namespace garam::records {

// Beside a partition's offsets.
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
    std::function<void(std::string_view)> warn;  // A line for a person.
    // The group gave this member partitions, or none, or took some back: how many it has now. May
    // be empty.
    std::function<void(size_t assigned, bool is_given)> rebalanced{};
    // Nothing more is there in a partition, for now: `offset` is the next record's. May be empty.
    std::function<void(const std::string& topic, int32_t partition, int64_t offset)> at_end{};
  };
  using TopicMatcher = std::function<bool(const std::string& topic)>;

  // `properties` have the names of Kafka's consumer. Errors as it has them when it is made.
  static absl::StatusOr<std::unique_ptr<Consumer>> Make(const client::Properties& properties,
                                                        client::Network& network, Events events);
  // Leaves the group. With enable.auto.commit, it first commits its position in every assigned
  // partition: the offset after the last record that Poll returned, or the one where it started.
  virtual ~Consumer() = default;

  // One of these, once. Subscribe creates missing topics if allow.auto.create.topics and the
  // brokers allow it. The topics that match are looked up again now and then.
  virtual absl::Status Subscribe(const std::vector<std::string>& topics) = 0;
  virtual absl::Status SubscribeMatching(TopicMatcher matches) = 0;
  virtual absl::Status Assign(const std::vector<Position>& positions) = 0;

  // The next record, or null where none comes within `patience`. It lasts until the next call. An
  // error ends the reading; what may pass by itself is a warning.
  virtual absl::StatusOr<const Record*> Poll(std::chrono::milliseconds patience) = 0;
};

}  // namespace garam::records
