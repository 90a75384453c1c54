// The producer's configuration, with the keys and defaults of Kafka's producer.
//
// Threads: any.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "client/core/settings.h"
#include "client/core/tcp_connection.h"
#include "common/clock.h"
#include "common/records/compression.h"

namespace garam::producer {

// A pause that doubles with each failure in a row.
struct Backoff {
  Duration first;
  Duration max;

  // `failures` is at least 1.
  Duration After(int64_t failures) const {
    Duration pause = first;
    for (; failures > 1 && pause < max; --failures) pause *= 2;
    return std::min(pause, max);
  }
};

enum class Partitioning { kByKey, kIgnoringKeys, kRoundRobin };

struct Settings {
  client::ClientSettings client{};
  std::string topic{};
  int16_t acks = -1;
  bool is_idempotent = true;
  std::string transactional_id{};  // Empty without transactions.
  Partitioning partitioning = Partitioning::kByKey;
  bool prefers_short_queues = true;  // partitioner.adaptive.partitioning.enable
  Packing compression{};
  size_t batch_bytes = 16'384;  // Before compression.
  size_t request_bytes_max = 1 << 20;
  size_t buffer_bytes = 32 << 20;
  size_t in_flight_max = 5;  // Requests on one connection.
  int64_t retries = INT32_MAX;
  client::SocketBufferBytes socket_buffers{};
  Duration linger = Millis(5);
  Duration delivery_timeout = std::chrono::minutes(2);
  Duration transaction_timeout = std::chrono::minutes(1);
  Duration topic_timeout = std::chrono::minutes(1);  // max.block.ms
  Duration metadata_age_max = std::chrono::minutes(5);
  Duration idle_max = std::chrono::minutes(9);
  Backoff retry{Millis(100), Millis(1000)};
  Backoff reconnect{Millis(50), Millis(1000)};
  std::vector<std::string> warnings{};  // About the properties, for the user.

  bool is_transactional() const { return !transactional_id.empty(); }
};

// Fails for a value that cannot be parsed, or that contradicts another. A value that Kafka's
// producer accepts, but that cannot work here, becomes the nearest one that does.
absl::StatusOr<Settings> ReadSettings(const client::Properties& properties, std::string topic,
                                      client::Network& network);

}  // namespace garam::producer
