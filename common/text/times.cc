#include "common/text/times.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <string>

#include "absl/strings/ascii.h"
#include "common/text/numbers.h"

namespace garam {
namespace {

bool IsDigit(char letter) { return letter >= '0' && letter <= '9'; }

// Consumes a number from the front of `text`. False if it has no digits or more than `digits_max`.
bool TakeNumber(std::string_view& text, size_t digits_max, int64_t& number) {
  const auto* const end = std::find_if_not(text.begin(), text.end(), IsDigit);
  const std::string_view digits = text.substr(0, static_cast<size_t>(end - text.begin()));
  if (digits.size() > digits_max || !ParseNumber(digits, number)) return false;
  text.remove_prefix(digits.size());
  return true;
}

bool TakeLetter(std::string_view& text, char letter) {
  if (!text.starts_with(letter)) return false;
  text.remove_prefix(1);
  return true;
}

int64_t TakeSign(std::string_view& text) {
  if (TakeLetter(text, '-')) return -1;
  TakeLetter(text, '+');
  return 1;
}

// Consumes an amount such as 5H or -1.5S and returns it in ms, or nothing if it is invalid. Its
// unit must be in `units`, from which that unit and all earlier ones are then removed.
std::optional<int64_t> TakeAmount(std::string_view& text, std::string_view& units) {
  const int64_t sign = TakeSign(text);
  int64_t number = 0;
  int64_t thousandths = 0;
  if (!TakeNumber(text, 10, number)) return std::nullopt;
  const bool has_fraction = TakeLetter(text, '.') || TakeLetter(text, ',');
  for (int64_t weight = 100; has_fraction && !text.empty() && IsDigit(text[0]); weight /= 10) {
    thousandths += weight * (text[0] - '0');
    text.remove_prefix(1);
  }
  const size_t at = text.empty() ? std::string_view::npos : units.find(text[0]);
  if (at == std::string_view::npos || (has_fraction && text[0] != 'S')) return std::nullopt;
  units.remove_prefix(at + 1);
  const int64_t seconds = text[0] == 'D'   ? 86'400
                          : text[0] == 'H' ? 3'600
                          : text[0] == 'M' ? 60
                                           : 1;
  text.remove_prefix(1);
  return sign * (number * seconds * 1'000 + thousandths);
}

// Returns nothing if `text` is not a time zone.
std::optional<std::chrono::minutes> ParseZone(std::string_view text) {
  if (text.empty() || text == "Z") return std::chrono::minutes(0);
  const int sign = text[0] == '-' ? -1 : 1;
  if (text[0] != '-' && text[0] != '+') return std::nullopt;
  std::string digits(text.substr(1));
  if (digits.size() == 5 && digits[2] == ':') digits.erase(2, 1);
  std::string_view rest = digits;
  int64_t number = 0;
  if ((digits.size() != 2 && digits.size() != 4) || !TakeNumber(rest, 4, number) || !rest.empty()) {
    return std::nullopt;
  }
  const int64_t hours = digits.size() == 2 ? number : number / 100;
  const int64_t minutes = digits.size() == 2 ? 0 : number % 100;
  if (hours > 23 || minutes > 59) return std::nullopt;
  return std::chrono::minutes(sign * (hours * 60 + minutes));
}

}  // namespace

absl::StatusOr<int64_t> ParseDateTime(std::string_view text) {
  if (!text.contains('T')) {
    return absl::InvalidArgumentError(
        "Error parsing timestamp. It does not contain a 'T' according to ISO8601 format");
  }
  struct Part {
    size_t digits_max;
    char separator;  // 0: the time zone comes next.
  };
  constexpr Part kParts[] = {{4, '-'}, {2, '-'}, {2, 'T'}, {2, ':'}, {2, ':'}, {2, '.'}, {3, 0}};
  int64_t values[std::size(kParts)] = {};
  std::string_view rest = text;
  bool is_valid = true;
  for (size_t i = 0; i < std::size(kParts) && is_valid; ++i) {
    is_valid = TakeNumber(rest, kParts[i].digits_max, values[i]) &&
               (kParts[i].separator == 0 || TakeLetter(rest, kParts[i].separator));
  }
  const auto& [year, month, day, hour, minute, second, ms] = values;
  const std::chrono::year_month_day date(std::chrono::year(static_cast<int>(year)),
                                         std::chrono::month(static_cast<unsigned>(month)),
                                         std::chrono::day(static_cast<unsigned>(day)));
  const std::optional<std::chrono::minutes> zone = ParseZone(rest);
  if (!is_valid || !date.ok() || hour > 23 || minute > 59 || second > 59 || !zone) {
    const bool has_zone = text.find_first_of("Z+-", text.find('T')) != std::string_view::npos;
    return absl::InvalidArgumentError(
        fmt::format("Unparseable date: \"{}{}\"", text, has_zone ? "" : "Z"));
  }
  const std::chrono::sys_time<std::chrono::milliseconds> time =
      std::chrono::sys_days(date) + std::chrono::hours(hour) + std::chrono::minutes(minute) +
      std::chrono::seconds(second) + std::chrono::milliseconds(ms) - *zone;
  return time.time_since_epoch().count();
}

absl::StatusOr<std::chrono::milliseconds> ParseDuration(std::string_view text) {
  const std::string upper = absl::AsciiStrToUpper({text.data(), text.size()});
  const absl::Status invalid = absl::InvalidArgumentError("Text cannot be parsed to a Duration");
  std::string_view rest = upper;
  const int64_t sign = TakeSign(rest);
  if (!TakeLetter(rest, 'P') || rest.empty()) return invalid;
  std::string_view units = "D";  // The units that may still follow.
  bool is_date = true;
  int64_t total = 0;
  while (!rest.empty()) {
    if (is_date && TakeLetter(rest, 'T')) {
      is_date = false;
      units = "HMS";
    }
    const std::optional<int64_t> part = TakeAmount(rest, units);
    if (!part) return invalid;
    total += *part;
  }
  return std::chrono::milliseconds(sign * total);
}

}  // namespace garam
