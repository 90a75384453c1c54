// Reads the variable-length integers in records (common/records/batch_bytes.h writes them).
//
// Each function advances `at` past the number, and returns false if it is truncated or too long.
// Threads: any; no state.
#pragma once

#include <cstddef>
#include <cstdint>

namespace garam {

// The maximum size of an encoded number.
inline constexpr size_t kVarintBytesMax = 10;

// Unsigned, of at most `bits` bits.
inline bool ReadUnsigned(const char*& at, const char* end, int bits, uint64_t& value) {
  value = 0;
  for (int shift = 0; shift < bits; shift += 7) {
    if (at == end) return false;
    const auto byte = static_cast<uint8_t>(*at++);
    value |= uint64_t{byte & 0x7fU} << shift;
    if (byte < 0x80) return true;
  }
  return false;
}

inline int64_t ZigZag(uint64_t raw) {
  return static_cast<int64_t>(raw >> 1) ^ -static_cast<int64_t>(raw & 1);
}

// Called for most fields of every record. GCC would not inline it in a large translation unit.
[[gnu::always_inline]] inline bool ReadVarint(const char*& at, const char* end, int32_t& value) {
  if (at != end && static_cast<uint8_t>(*at) < 0x80) [[likely]] {
    value = static_cast<int32_t>(ZigZag(static_cast<uint8_t>(*at++)));
    return true;
  }
  uint64_t raw = 0;
  if (!ReadUnsigned(at, end, 35, raw) || raw > UINT32_MAX) return false;
  value = static_cast<int32_t>(ZigZag(raw));
  return true;
}

inline bool ReadVarlong(const char*& at, const char* end, int64_t& value) {
  uint64_t raw = 0;
  if (!ReadUnsigned(at, end, 70, raw)) return false;
  value = ZigZag(raw);
  return true;
}

}  // namespace garam
