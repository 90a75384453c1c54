#include "cli/shared/time_text.h"

#include <fmt/format.h>

#include <array>
#include <ctime>

#include "absl/strings/str_replace.h"

namespace garam::cli {
namespace {

using SplitTime = std::tm* (*)(const std::time_t*, std::tm*);

std::string TimeTextWith(SplitTime split, std::string_view pattern, int64_t time_ms) {
  const int64_t remainder_ms = time_ms % 1000;
  const std::time_t seconds = time_ms / 1000 - (remainder_ms < 0 ? 1 : 0);
  std::tm parts{};
  split(&seconds, &parts);  // It cannot fail, because the year fits into an int.
  const std::string with_milliseconds = absl::StrReplaceAll(
      std::string(pattern), {{"%f", fmt::format("{:03}", (remainder_ms + 1000) % 1000)}});
  std::array<char, 128> text{};
  return {text.data(), std::strftime(text.data(), text.size(), with_milliseconds.c_str(), &parts)};
}

}  // namespace

std::string UtcTimeText(std::string_view pattern, int64_t time_ms) {
  return TimeTextWith(gmtime_r, pattern, time_ms);
}

std::string LocalTimeText(std::string_view pattern, int64_t time_ms) {
  return TimeTextWith(localtime_r, pattern, time_ms);
}

}  // namespace garam::cli
