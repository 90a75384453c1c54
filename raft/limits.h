// Limits that ensure that every accepted entry can be replicated.
#pragma once

#include <cstddef>
#include <cstdint>

#include "common/ids.h"

namespace garam::raft {

// The largest entry. Brokers of the first release reject frames above 128 MiB, and an entry is
// never split across frames.
inline constexpr size_t kEntryBytesMax = size_t{127} << 20;

// A recovery raises the term by this much, so that the replicas that it leaves out cannot reach the
// new terms by their own elections (docs/design/recovery.md#separate-histories).
inline constexpr int32_t kRecoveryTermStep = 100'000;
// The step of a recovery from a leader, which has every committed entry.
inline constexpr int32_t kLosslessRecoveryTermStep = 99'000;

// Whether a recovery lies between the two terms.
constexpr bool RecoveredBetween(Term earlier, Term later) {
  return int64_t{later.value()} - earlier.value() > kRecoveryTermStep / 2;
}

// Whether a recovery that may have lost committed entries lies between two consecutive terms.
constexpr bool LossBetween(Term earlier, Term later) {
  return int64_t{later.value()} - earlier.value() >= kRecoveryTermStep;
}

}  // namespace garam::raft
