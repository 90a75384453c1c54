// The payload of a kSetLogStart entry: a format byte and the local log start offset. In a tiered
// partition, its state follows (storage/format/tier_state.h).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "common/endian.h"
#include "common/ids.h"

namespace garam {

inline constexpr char kLogStartFormat = 1;
inline constexpr char kTieredLogStartFormat = 2;

inline std::string EncodeLogStart(Offset start) {
  std::string payload(1 + sizeof(int64_t), kLogStartFormat);
  StoreBigEndian<int64_t>(payload.data() + 1, start.value());
  return payload;
}

// Nothing when it is of another format or no offset.
inline std::optional<Offset> DecodeLogStart(std::string_view payload) {
  constexpr size_t kPlainBytes = 1 + sizeof(int64_t);
  if (payload.size() < kPlainBytes ||
      payload[0] != (payload.size() == kPlainBytes ? kLogStartFormat : kTieredLogStartFormat)) {
    return std::nullopt;
  }
  const int64_t start = LoadBigEndian<int64_t>(payload.data() + 1);
  return start < 0 ? std::nullopt : std::optional<Offset>(Offset(start));
}

}  // namespace garam
