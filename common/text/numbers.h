// Parses integers as Java's parseInt and parseLong do: 3, +3 or -3, without white space.
#pragma once

#include <charconv>
#include <string_view>
#include <system_error>

namespace garam {

// Returns false if `text` is not a number or is out of range. `number` is then unspecified.
template <class Number>
bool ParseNumber(std::string_view text, Number& number, int base = 10) {
  if (text.starts_with('+') && !text.starts_with("+-")) text.remove_prefix(1);
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number, base);
  return error == std::errc() && end == text.data() + text.size();
}

}  // namespace garam
