// Iterates over UTF-8 text in UTF-16 code units, on which Java's string lengths and hashes are
// based.
//
// Threads: any; no state.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "absl/functional/function_ref.h"

namespace garam {

// Calls `visit` for each code unit. Invalid UTF-8 yields unspecified but deterministic units.
inline void ForEachUtf16Unit(std::string_view text, absl::FunctionRef<void(uint32_t unit)> visit) {
  constexpr uint32_t kFirstBeyondOneUnit = 0x10000;
  for (size_t at = 0; at < text.size();) {
    const auto first = static_cast<uint8_t>(text[at++]);
    const int more = first >= 0xf0 ? 3 : first >= 0xe0 ? 2 : first >= 0xc0 ? 1 : 0;
    uint32_t point = more == 0 ? first : first & (0x3fU >> more);
    for (int i = 0; i < more && at < text.size(); ++i) {
      point = point << 6 | (static_cast<uint8_t>(text[at++]) & 0x3fU);
    }
    if (point < kFirstBeyondOneUnit) {
      visit(point);
    } else {  // A surrogate pair.
      visit(0xd800U + ((point - kFirstBeyondOneUnit) >> 10));
      visit(0xdc00U + ((point - kFirstBeyondOneUnit) & 0x3ffU));
    }
  }
}

inline size_t Utf16Length(std::string_view text) {
  size_t units = 0;
  ForEachUtf16Unit(text, [&units](uint32_t) { ++units; });
  return units;
}

}  // namespace garam
