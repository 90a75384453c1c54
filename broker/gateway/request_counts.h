// What the connections of one shard have done so far, for the metrics.
//
// Threads: moved by the shard, read by any.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>

#include "common/metrics/metrics.h"
#include "proto/kafka/api_key.h"
#include "proto/kafka/error_code.h"

namespace garam {

// What a request goes through. It is with others most of the time: the event loop is free then.
enum class RequestPhase : uint8_t {
  kQueue,   // Whole, but those before it on the connection are not done.
  kHandle,  // The event loop works on it for the first time.
  kWait,    // For disks, other replicas, records, members, threads.
  kSend,    // From its answer until the system has taken all of that.
};
inline constexpr size_t kRequestPhases = 4;

struct RequestCounts {
  // Each API has a slot in the arrays. Kafka's APIs use their keys, and Garam's follow them.
  static constexpr size_t kFirstGaramSlot = 120;
  static constexpr size_t kApiKeys = 128;
  static constexpr size_t SlotOf(int16_t api_key) {
    return kafka::IsGaramOnly(api_key)
               ? kFirstGaramSlot + static_cast<size_t>(api_key - kafka::kFirstGaramApiKey)
               : static_cast<size_t>(api_key);
  }

  // Kafka's error codes, plus one, are below this: they begin at -1.
  static constexpr size_t kErrors = 160;

  // So are the versions of its requests.
  static constexpr size_t kVersions = 32;

  // By API key and version; only handled ones are counted.
  std::array<std::array<Counter, kVersions>, kApiKeys> requests;
  std::array<Histogram, kApiKeys> times;  // By API key, from their start to their answer.
  std::array<std::array<Histogram, kRequestPhases>, kApiKeys> phases;
  std::atomic<int64_t> queued{0};  // Requests that are whole and have not been started.
  std::array<std::array<Counter, kErrors>, kApiKeys> errors;  // That answers have told.
  Counter request_bytes;
  Counter answer_bytes;
  Counter refused_bytes;    // Of batches.
  Counter throttle_micros;  // For which clients were told to wait.

  // ApiVersions is answered also in versions that there are not yet.
  void CountRequest(int16_t api_key, int16_t version) {
    const auto place = std::min(static_cast<size_t>(version), kVersions - 1);
    requests[SlotOf(api_key)][place].Add();
  }
  void AddTime(int16_t api_key, RequestPhase phase, Duration time) {
    phases[SlotOf(api_key)][static_cast<size_t>(phase)].Observe(time);
  }
  void CountError(int16_t api_key, kafka::ErrorCode error) {
    const auto place = static_cast<size_t>(static_cast<int16_t>(error) + 1);
    if (place < kErrors) errors[SlotOf(api_key)][place].Add();
  }
};

}  // namespace garam
