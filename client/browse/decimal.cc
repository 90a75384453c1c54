#include "client/browse/decimal.h"

#include <charconv>
#include <cstddef>

namespace garam::browse {
namespace {

size_t EndOfDigits(std::string_view text, size_t at) {
  while (at < text.size() && text[at] >= '0' && text[at] <= '9') ++at;
  return at;
}

// `text` follows the digits of a number.
std::optional<int32_t> ExponentIn(std::string_view text) {
  if (text.empty()) return 0;
  if (text.front() != 'e' && text.front() != 'E') return std::nullopt;
  text.remove_prefix(text.substr(1).starts_with('+') && EndOfDigits(text, 2) > 2 ? 2 : 1);
  int32_t exponent = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), exponent);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return exponent;
}

std::strong_ordering CompareMagnitudes(const Decimal& left, const Decimal& right) {
  if (left.exponent != right.exponent) return left.exponent <=> right.exponent;
  size_t a = 0, b = 0;
  for (; a < left.digits.size() && b < right.digits.size(); ++a, ++b) {
    if (left.digits[a] == '.') ++a;
    if (right.digits[b] == '.') ++b;
    if (left.digits[a] != right.digits[b]) return left.digits[a] <=> right.digits[b];
  }
  return left.digits.size() - a <=> right.digits.size() - b;
}

}  // namespace

std::optional<Decimal> Decimal::Read(std::string_view text) {
  const bool is_negative = text.starts_with('-');
  if (is_negative) text.remove_prefix(1);
  const size_t point = EndOfDigits(text, 0);
  const bool has_point = point < text.size() && text[point] == '.';
  size_t end = has_point ? EndOfDigits(text, point + 1) : point;
  const std::optional<int32_t> exponent = ExponentIn(text.substr(end));
  if (!exponent || end == (has_point ? 1U : 0U)) return std::nullopt;
  const auto is_significant = [text](size_t at) { return text[at] != '0' && text[at] != '.'; };
  size_t first = 0;
  while (first < end && !is_significant(first)) ++first;
  if (first == end) return Decimal{};
  while (!is_significant(end - 1)) --end;
  const int64_t places = static_cast<int64_t>(point) - static_cast<int64_t>(first);
  return Decimal{.sign = is_negative ? -1 : 1,
                 .exponent = *exponent + places + (first > point ? 1 : 0),
                 .digits = text.substr(first, end - first)};
}

std::strong_ordering Compare(const Decimal& left, const Decimal& right) {
  if (left.sign != right.sign) return left.sign <=> right.sign;
  return left.sign < 0 ? CompareMagnitudes(right, left) : CompareMagnitudes(left, right);
}

}  // namespace garam::browse
