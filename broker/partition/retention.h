// Which records are too old, or too many, to be kept: decided by a partition's leader alone, from
// what is known of its segments, and carried out by an entry on every replica
// (docs/design/storage.md#retention-and-log-starts). As in Kafka whole segments go, oldest first.
//
// Threads: any; pure.
#pragma once

#include <cstdint>
#include <optional>
#include <span>

#include "broker/config/topic_config.h"
#include "common/ids.h"
#include "storage/format/tier_state.h"
#include "storage/log/segment_info.h"

namespace garam {

struct RetentionLimits {
  int64_t ms = -1;     // Below 0: for ever.
  int64_t bytes = -1;  // Below 0: any size.

  // No limits where cleanup.policy does not say "delete".
  static RetentionLimits Of(const TopicConfig& topic);
};

struct RetentionStep {
  Offset start;       // Where the log is to begin.
  bool roll = false;  // The last segment has to end for it.

  friend bool operator==(const RetentionStep&, const RetentionStep&) = default;
};

// Nothing: all of it may stay. `segments` in order, the last of them the one that is appended to;
// they may begin below `log_start`. A segment goes when
//   - its largest timestamp (or, where it has none, its last change) is more than limits.ms before
//     `now_ms`, and that of all before it; or
//   - what comes behind it has limits.bytes still.
// Nothing at or above `stable_end` goes: what is committed, and of no open transaction.
std::optional<RetentionStep> DecideRetention(std::span<const storage::SegmentInfo> segments,
                                             Offset log_start, Offset stable_end,
                                             const RetentionLimits& limits, int64_t now_ms);

// The state of a tiered log that starts at `start`. `local` is the log's segments.
storage::TierState AfterDeletion(storage::TierState state,
                                 std::span<const storage::SegmentInfo> local, Offset start);

}  // namespace garam
