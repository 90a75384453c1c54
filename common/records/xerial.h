// The framing of Java's snappy library (xerial): a 16-byte header, then blocks that each have a
// 4-byte length prefix.
#pragma once

#include <cstddef>
#include <string_view>

namespace garam {

inline constexpr std::string_view kXerialMagic("\x82SNAPPY\0", 8);
inline constexpr size_t kXerialHeaderBytes = 16;
inline constexpr size_t kXerialBlockBytes = 32 * 1024;

}  // namespace garam
