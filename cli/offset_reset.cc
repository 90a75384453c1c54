#include "cli/offset_reset.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "cli/client/numbers.h"
#include "common/status.h"

namespace garam::cli {
namespace {

using Note = PlannedOffset::Note;
using To = OffsetReset::To;

bool IsDigit(char letter) { return letter >= '0' && letter <= '9'; }

PlannedOffset WithinLog(int64_t asked, const KnownOffsets& known) {
  if (asked > known.end) return {known.end, asked, Note::kAboveEnd};
  if (asked < known.begin) return {known.begin, asked, Note::kBelowBegin};
  return {asked};
}

// A sum that does not overflow.
int64_t Add(int64_t a, int64_t b) {
  int64_t sum = 0;
  if (!__builtin_add_overflow(a, b, &sum)) return sum;
  return b > 0 ? INT64_MAX : INT64_MIN;
}

// Takes digits from the front of `text`, `digits_max` at most; false where there are none.
bool TakeNumber(std::string_view& text, size_t digits_max, int64_t& number) {
  const auto* const end = std::find_if_not(text.begin(), text.end(), IsDigit);
  const std::string_view digits = text.substr(0, static_cast<size_t>(end - text.begin()));
  if (digits.size() > digits_max || !client::ParseNumber(digits, number)) return false;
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

// Takes an amount of time, 5H or -1.5S, in one of `units`, which lose it and what is before it. In
// ms; nothing where there is none.
std::optional<int64_t> TakeAmount(std::string_view& text, std::string_view& units) {
  const int64_t sign = TakeSign(text);
  int64_t number = 0;
  int64_t thousandths = 0;
  if (!TakeNumber(text, 10, number)) return std::nullopt;
  const bool has_fraction = TakeLetter(text, '.') || TakeLetter(text, ',');
  for (int64_t worth = 100; has_fraction && !text.empty() && IsDigit(text[0]); worth /= 10) {
    thousandths += worth * (text[0] - '0');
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

// Nothing where `text` is no time zone.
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

// The values of a line; those in quotation marks may hold separators, and marks written twice.
std::vector<std::string> SplitCsv(std::string_view line, char separator) {
  std::vector<std::string> values(1);
  bool is_quoted = false;
  bool was_quoted = false;
  const auto end_value = [&] {
    if (!was_quoted) values.back() = std::string(absl::StripAsciiWhitespace(values.back()));
    was_quoted = false;
  };
  for (size_t i = 0; i < line.size(); ++i) {
    const bool is_twice = is_quoted && line.substr(i).starts_with("\"\"");
    const bool is_blank = values.back().find_first_not_of(" \t") == std::string::npos;
    if (line[i] == '"' && !is_twice && (is_quoted || (is_blank && !was_quoted))) {
      is_quoted = !is_quoted;
      if (is_quoted) values.back().clear();
      was_quoted = true;
    } else if (line[i] == separator && !is_quoted) {
      end_value();
      values.emplace_back();
    } else if (is_quoted || !was_quoted || !absl::ascii_isspace(line[i])) {
      values.back() += line[i];
    }
    if (is_twice) ++i;
  }
  end_value();
  return values;
}

// Spreadsheets write semicolons in countries with a decimal comma, tabs as "Unicode text", and
// separators behind the last value.
std::vector<std::string> SplitRow(std::string_view line) {
  std::vector<std::string> values;
  for (const char separator : {',', ';', '\t'}) {
    values = SplitCsv(line, separator);
    if (values.size() > 1) break;
  }
  while (values.size() > 3 && values.back().empty()) values.pop_back();
  return values;
}

// The first row is a heading, in any language, where the columns of the partition and the offset
// hold words. Joined files repeat an English heading further down.
bool IsHeading(const std::vector<std::string>& values, bool is_first_row) {
  const auto is_word = [](const std::string& value) {
    return !value.empty() && std::none_of(value.begin(), value.end(), IsDigit);
  };
  return absl::EndsWithIgnoreCase(values.back(), "offset") ||
         (is_first_row && values.size() >= 3 &&
          std::all_of(values.end() - 2, values.end(), is_word));
}

// Rows are read by position, so an English heading must not announce other columns.
bool HasColumnsInOrder(const std::vector<std::string>& heading) {
  if (heading.size() < 3) return true;
  const auto names = [&](size_t from_end, const char* word) {
    return absl::StrContains(absl::AsciiStrToLower(heading[heading.size() - from_end]), word);
  };
  const auto is_other = [&](size_t from_end, const char* own, const char* other) {
    return names(from_end, other) && !names(from_end, own);
  };
  return !is_other(1, "offset", "partition") && !is_other(1, "offset", "lag") &&
         !is_other(2, "partition", "offset") && !is_other(3, "topic", "group");
}

}  // namespace

std::optional<PlannedOffset> PlanOffset(const OffsetReset& reset, const KnownOffsets& known) {
  switch (reset.to) {
    case To::kEarliest:
      return PlannedOffset{known.begin};
    case To::kLatest:
      break;
    case To::kCurrent:
      return PlannedOffset{known.committed.value_or(known.end)};
    case To::kOffset:
      return WithinLog(reset.number, known);
    case To::kShifted:
      if (!known.committed) return std::nullopt;
      return WithinLog(Add(*known.committed, reset.number), known);
    case To::kTime:
      if (known.at_time) return PlannedOffset{*known.at_time};
      return PlannedOffset{known.end, 0, Note::kNothingThatNew};
  }
  return PlannedOffset{known.end};
}

absl::StatusOr<int64_t> ParseDateTime(std::string_view text) {
  if (text.find('T') == std::string_view::npos) {
    return absl::InvalidArgumentError(
        "Error parsing timestamp. It does not contain a 'T' according to ISO8601 format");
  }
  struct Part {
    size_t digits_max;
    char behind;  // 0: the time zone comes next.
  };
  constexpr Part kParts[] = {{4, '-'}, {2, '-'}, {2, 'T'}, {2, ':'}, {2, ':'}, {2, '.'}, {3, 0}};
  int64_t values[std::size(kParts)] = {};
  std::string_view rest = text;
  bool is_good = true;
  for (size_t i = 0; i < std::size(kParts) && is_good; ++i) {
    is_good = TakeNumber(rest, kParts[i].digits_max, values[i]) &&
              (kParts[i].behind == 0 || TakeLetter(rest, kParts[i].behind));
  }
  const auto& [year, month, day, hour, minute, second, milliseconds] = values;
  const std::chrono::year_month_day date(std::chrono::year(static_cast<int>(year)),
                                         std::chrono::month(static_cast<unsigned>(month)),
                                         std::chrono::day(static_cast<unsigned>(day)));
  const std::optional<std::chrono::minutes> zone = ParseZone(rest);
  if (!is_good || !date.ok() || hour > 23 || minute > 59 || second > 59 || !zone) {
    const bool has_zone = text.find_first_of("Z+-", text.find('T')) != std::string_view::npos;
    return absl::InvalidArgumentError(
        fmt::format("Unparseable date: \"{}{}\"", text, has_zone ? "" : "Z"));
  }
  const std::chrono::sys_time<std::chrono::milliseconds> time =
      std::chrono::sys_days(date) + std::chrono::hours(hour) + std::chrono::minutes(minute) +
      std::chrono::seconds(second) + std::chrono::milliseconds(milliseconds) - *zone;
  return time.time_since_epoch().count();
}

absl::StatusOr<std::chrono::milliseconds> ParseDuration(std::string_view text) {
  const std::string upper = absl::AsciiStrToUpper({text.data(), text.size()});
  const absl::Status refused = absl::InvalidArgumentError("Text cannot be parsed to a Duration");
  std::string_view rest = upper;
  const int64_t sign = TakeSign(rest);
  if (!TakeLetter(rest, 'P') || rest.empty()) return refused;
  std::string_view units = "D";  // Those that may still come.
  bool is_date = true;
  int64_t total = 0;
  while (!rest.empty()) {
    if (is_date && TakeLetter(rest, 'T')) {
      is_date = false;
      units = "HMS";
    }
    const std::optional<int64_t> part = TakeAmount(rest, units);
    if (!part) return refused;
    total += *part;
  }
  return std::chrono::milliseconds(sign * total);
}

absl::StatusOr<OffsetFile> ParseOffsetFile(std::string_view text,
                                           const std::optional<std::string>& only_group) {
  OffsetFile file;
  int line_number = 0;
  bool is_first_row = true;
  for (const auto line : absl::StrSplit(absl::string_view(text.data(), text.size()), '\n')) {
    ++line_number;
    std::vector<std::string> values = SplitRow({line.data(), line.size()});
    if (std::ranges::all_of(values, [](const auto& value) { return value.empty(); })) continue;
    const bool is_heading = IsHeading(values, std::exchange(is_first_row, false));
    if (is_heading && HasColumnsInOrder(values)) continue;
    if (values.size() == 3 && only_group) values.insert(values.begin(), *only_group);
    client::TopicPartition partition;
    int64_t offset = 0;
    if (values.size() != 4 || !client::ParseNumber(values[2], partition.partition) ||
        !client::ParseNumber(values[3], offset)) {
      return absl::InvalidArgumentError(
          fmt::format("line {}: expected {}topic,partition,offset: {}", line_number,
                      only_group ? "" : "group,", std::string(line)));
    }
    partition.topic = values[1];
    file[values[0]][partition] = offset;
  }
  return file;
}

std::string QuoteCsv(const std::string& value) {
  if (value.find_first_of(",\" \t") == std::string::npos) return value;
  std::string quoted = "\"";
  for (const char letter : value) {
    quoted += letter;
    if (letter == '"') quoted += letter;
  }
  return quoted + '"';
}

}  // namespace garam::cli
