// The sequence numbers of an idempotent producer's records.
#pragma once

#include <cstdint>

namespace garam {

// Sequence numbers wrap to 0 after INT32_MAX.
constexpr int32_t SequenceAfter(int32_t sequence, int64_t records) {
  return static_cast<int32_t>((sequence + records) & INT32_MAX);
}

}  // namespace garam
