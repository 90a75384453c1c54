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
// The step of an unclean election that has a majority. Ordinary elections stay far below half of
// it.
inline constexpr int32_t kUncleanTermStep = 2'000;

// Whether a recovery lies between the two terms.
constexpr bool RecoveredBetween(Term earlier, Term later) {
  return int64_t{later.value()} - earlier.value() > kRecoveryTermStep / 2;
}

// Whether a recovery or an unclean election between the two terms may have lost committed entries.
constexpr bool LossBetween(Term earlier, Term later) {
  const int64_t step = int64_t{later.value()} - earlier.value();
  const bool is_lossless = step >= kLosslessRecoveryTermStep &&
                           step < (kLosslessRecoveryTermStep + kRecoveryTermStep) / 2;
  return step >= kUncleanTermStep / 2 && !is_lossless;
}

}  // namespace garam::raft
