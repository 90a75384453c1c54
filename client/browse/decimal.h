// Compares decimal numbers of any length exactly.
//
// Threads: any. Pure.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string_view>

namespace garam::browse {

// The number 0.DIGITS times 10^exponent. It refers to the text that it was read from.
struct Decimal {
  // Accepts JSON's numbers, and also 007, .5 and 5. with an exponent of at most 32 bits.
  static std::optional<Decimal> Read(std::string_view text);

  int sign = 0;  // -1, 0 or 1.
  int64_t exponent = 0;
  std::string_view digits{};  // Without zeros at either end. A decimal point may be among them.
};

std::strong_ordering Compare(const Decimal& left, const Decimal& right);

}  // namespace garam::browse
