// Formats times for output. fmt/chrono.h is not used, because Clang rejects the one of Debian 13.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace garam::cli {

// `pattern` is a pattern of strftime, in which %f stands for the three digits of the milliseconds.
std::string UtcTimeText(std::string_view pattern, int64_t time_ms);
std::string LocalTimeText(std::string_view pattern, int64_t time_ms);

}  // namespace garam::cli
