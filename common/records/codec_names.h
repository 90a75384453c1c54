// The names that Kafka's clients and commands give to the compression codecs.
#pragma once

#include <algorithm>
#include <array>
#include <optional>
#include <string_view>

#include "common/records/record_batch.h"

namespace garam {

// In the order of Compression's values.
inline constexpr std::array<std::string_view, 5> kCodecNames = {"none", "gzip", "snappy", "lz4",
                                                                "zstd"};

inline std::optional<Compression> CodecNamed(std::string_view name) {
  const auto found = std::ranges::find(kCodecNames, name);
  if (found == kCodecNames.end()) return std::nullopt;
  return static_cast<Compression>(found - kCodecNames.begin());
}

}  // namespace garam
