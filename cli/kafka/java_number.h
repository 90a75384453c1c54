// Formats floating-point numbers as Kafka's tools do.
#pragma once

#include <fmt/format.h>

#include <charconv>
#include <cmath>
#include <cstdlib>
#include <iterator>
#include <string>

namespace garam::cli {

// Formats `number` as Java does, with the fewest digits that identify it: 1.0, 1.0E10.
template <class Real>
std::string JavaText(Real number) {
  if (std::isnan(number)) return "NaN";
  if (std::isinf(number)) return number < 0 ? "-Infinity" : "Infinity";
  const Real size = std::abs(number);
  const bool is_plain = size == 0 || (size >= Real{1e-3} && size < Real{1e7});
  char text[64];
  const auto end =
      std::to_chars(std::begin(text), std::end(text), number,
                    is_plain ? std::chars_format::fixed : std::chars_format::scientific)
          .ptr;
  std::string digits(text, end);
  if (is_plain) return digits.contains('.') ? digits : digits + ".0";
  const size_t at = digits.find('e');
  const std::string mantissa = digits.substr(0, at);
  const int exponent = std::stoi(digits.substr(at + 1));
  return fmt::format("{}{}E{}", mantissa, mantissa.contains('.') ? "" : ".0", exponent);
}

}  // namespace garam::cli
