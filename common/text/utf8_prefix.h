// Shortens text without splitting a UTF-8 character.
//
// Threads: any; no state.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace garam {

// At most `bytes_max` bytes from the start of `text`. Text that is not UTF-8 may lose 3 bytes more.
inline std::string_view Utf8Prefix(std::string_view text, size_t bytes_max) {
  constexpr size_t kContinuationBytesMax = 3;
  if (text.size() <= bytes_max) return text;
  size_t end = bytes_max;
  while (end > 0 && bytes_max - end < kContinuationBytesMax &&
         (static_cast<uint8_t>(text[end]) & 0xc0U) == 0x80U) {
    --end;
  }
  return text.substr(0, end);
}

}  // namespace garam
