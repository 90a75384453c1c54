// The state of a share partition: one share group on one partition (KIP-932). The partition's
// leader changes it, and the group's coordinator stores it (docs/design/share-groups.md).
//
// Threads: plain values.
#pragma once

#include <compare>
#include <cstdint>
#include <limits>
#include <string>
#include <vector>

#include "common/ids.h"
#include "common/uuid.h"

namespace garam {

struct SharePartitionKey {
  std::string group{};
  TopicId topic_id{};
  int32_t partition = 0;

  friend auto operator<=>(const SharePartitionKey&, const SharePartitionKey&) = default;
};

// The numbers are Kafka's, and are stored.
enum class DeliveryState : int8_t {
  kAvailable = 0,
  kAcquired = 1,  // Never stored.
  kAcknowledged = 2,
  kArchiving = 3,  // The record waits for its dead letter.
  kArchived = 4,
};

// Whether the group has nothing more to do with a record.
constexpr bool IsFinished(DeliveryState state) {
  return state == DeliveryState::kAcknowledged || state == DeliveryState::kArchived;
}

// Consecutive offsets with the same state.
struct DeliveryRange {
  Offset first;
  Offset last;
  DeliveryState state = DeliveryState::kAvailable;
  int16_t delivery_count = 0;
  bool rejected = false;  // For kArchiving: a member rejected it. Otherwise it reached the limit.

  int64_t size() const { return last - first + 1; }
  friend bool operator==(const DeliveryRange&, const DeliveryRange&) = default;
};

// The offset at which a leader epoch begins in a log, or an upper bound of it.
struct EpochStart {
  Term epoch;
  Offset first{std::numeric_limits<int64_t>::max()};

  friend bool operator==(const EpochStart&, const EpochStart&) = default;
};

inline constexpr size_t kShareEpochsMax = 8;

struct ShareState {
  // All records below it are finished. -1: share.auto.offset.reset has not been applied yet.
  Offset start{-1};
  // Ascending, disjoint and not below `start`. Other offsets have never been delivered.
  std::vector<DeliveryRange> ranges{};
  // The last leader epochs of the log that these offsets refer to, the newest first. A later leader
  // compares them with its own log. Empty if they are unknown.
  std::vector<EpochStart> epochs{};

  // The lag is the log end offset minus `start` minus this (KIP-1226).
  int64_t finished_count() const {
    int64_t count = 0;
    for (const DeliveryRange& range : ranges) count += IsFinished(range.state) ? range.size() : 0;
    return count;
  }
  friend bool operator==(const ShareState&, const ShareState&) = default;
};

// A window has at most this many ranges, so its state fits in one record.
inline constexpr size_t kShareRangesMax = 20'000;

// Identifies one attempt of a partition leader to load a state. The coordinator stores states only
// for the greatest owner that has loaded.
struct ShareOwner {
  Term leader_epoch{-1};
  int64_t attempt = 0;  // Increases with each attempt of a broker process.

  friend auto operator<=>(const ShareOwner&, const ShareOwner&) = default;
};

}  // namespace garam
