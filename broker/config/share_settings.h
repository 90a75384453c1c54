// The settings for the delivery of records to share groups, with Kafka's defaults.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "common/clock.h"

namespace garam {

// share.auto.offset.reset
struct ShareOffsetReset {
  enum class Kind { kLatest, kEarliest, kByDuration };
  Kind kind = Kind::kLatest;
  int64_t duration_ms = 0;  // For kByDuration.
};

// The effective settings of one group.
struct ShareSettings {
  int16_t delivery_count_limit = 5;
  int32_t record_locks_max = 2000;
  Duration lock_duration = Millis(30'000);
  bool renewals = true;
  bool read_committed = false;
  ShareOffsetReset offset_reset{};
  std::string dead_letter_topic{};  // Empty: records are archived without a dead letter.
  bool dead_letter_copies_record = false;
};

struct ShareBrokerSettings {
  ShareSettings defaults{};  // For groups that have no settings of their own.
  size_t sessions_max = 2000;
  Duration write_timeout = Millis(5000);  // share.coordinator.write.timeout.ms
};

}  // namespace garam
