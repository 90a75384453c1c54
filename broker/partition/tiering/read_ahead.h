// Decides how many remote blocks are downloaded ahead of a reader.
//
// Threads: any; pure.
#pragma once

#include <chrono>
#include <cstddef>

#include "common/clock.h"

namespace garam {

inline constexpr size_t kReadAheadBlocksMin = 4;
inline constexpr size_t kReadAheadBlocksMax = 24;

// The window after a reader has finished a block that had `window`, and that arrived `age` ago.
inline size_t NextReadAhead(size_t window, Duration age, bool has_next_arrived) {
  // The blocks of a slower reader would expire unread.
  constexpr Duration kAgeMax = std::chrono::seconds(5);
  if (age > kAgeMax) return 0;
  if (has_next_arrived) return window;
  return window == 0 ? kReadAheadBlocksMin : kReadAheadBlocksMax;
}

}  // namespace garam
