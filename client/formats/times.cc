#include "client/formats/times.h"

#include <array>
#include <chrono>
#include <cstddef>

namespace garam::formats {
namespace {

constexpr int64_t kSecondsPerDay = 86'400;
constexpr int64_t kFirstDay = -719'162;  // 0001-01-01
constexpr int64_t kLastDay = 2'932'896;  // 9999-12-31
constexpr int kNanoDigits = 9;
constexpr std::array<int64_t, kNanoDigits + 1> kPowersOfTen = {
    1, 10, 100, 1'000, 10'000, 100'000, 1'000'000, 10'000'000, 100'000'000, kNanosPerSecond};

int64_t FloorDivide(int64_t value, int64_t divisor) {
  return value / divisor - (value % divisor < 0 ? 1 : 0);
}

[[gnu::always_inline]] inline void WriteDigits(char before, int64_t value, int count,
                                               JsonWriter& out) {
  std::array<char, kNanoDigits + 1> text = {before};
  auto rest = static_cast<uint32_t>(value);
  for (int i = count; i > 0; --i, rest /= 10) text[i] = static_cast<char>('0' + rest % 10);
  out.Raw(std::string_view(text.data(), text.size()).substr(0, static_cast<size_t>(count) + 1));
}

bool StartDate(int64_t days, JsonWriter& out) {
  if (days < kFirstDay || days > kLastDay) return false;
  const std::chrono::year_month_day date{std::chrono::sys_days(std::chrono::days(days))};
  WriteDigits('"', static_cast<int>(date.year()), 4, out);
  WriteDigits('-', static_cast<unsigned>(date.month()), 2, out);
  WriteDigits('-', static_cast<unsigned>(date.day()), 2, out);
  return true;
}

void WriteClock(char before, Instant time, int digits, JsonWriter& out) {
  WriteDigits(before, time.seconds / 3600, 2, out);
  WriteDigits(':', time.seconds / 60 % 60, 2, out);
  WriteDigits(':', time.seconds % 60, 2, out);
  if (digits > 0) WriteDigits('.', time.nanos / kPowersOfTen[kNanoDigits - digits], digits, out);
}

// Whether `text` equals `pattern`, in which 0 stands for any digit.
bool HasShape(std::string_view text, std::string_view pattern) {
  if (text.size() != pattern.size()) return false;
  for (size_t i = 0; i < text.size(); ++i) {
    if (pattern[i] == '0' ? text[i] < '0' || text[i] > '9' : text[i] != pattern[i]) return false;
  }
  return true;
}

int DigitsAt(std::string_view text, size_t at, size_t count) {
  int value = 0;
  for (const char digit : text.substr(at, count)) value = value * 10 + (digit - '0');
  return value;
}

// Removes the zone from the end of `text`, and returns its offset in seconds.
std::optional<int64_t> TakeZone(std::string_view& text) {
  constexpr size_t kOffsetBytes = 6;
  if (text.ends_with('Z')) {
    text.remove_suffix(1);
    return 0;
  }
  if (text.size() < kOffsetBytes) return std::nullopt;
  const std::string_view zone = text.substr(text.size() - kOffsetBytes);
  if (!HasShape(zone, "+00:00") && !HasShape(zone, "-00:00")) return std::nullopt;
  const int hours = DigitsAt(zone, 1, 2), minutes = DigitsAt(zone, 4, 2);
  if (hours > 23 || minutes > 59) return std::nullopt;
  text.remove_suffix(kOffsetBytes);
  return (hours * 3600 + minutes * 60) * (zone[0] == '-' ? -1 : 1);
}

}  // namespace

Instant Instant::FromUnits(int64_t units, int digits) {
  const int64_t per_second = kPowersOfTen[digits];
  const int64_t rest = units % per_second;
  return {FloorDivide(units, per_second),
          (rest < 0 ? rest + per_second : rest) * kPowersOfTen[kNanoDigits - digits]};
}

std::optional<int64_t> Instant::ToUnits(int digits) const {
  const int64_t unit_nanos = kPowersOfTen[kNanoDigits - digits], per_second = kPowersOfTen[digits];
  // The whole seconds of the earliest time would overflow.
  const int64_t borrowed = seconds < 0 ? 1 : 0;
  int64_t units = 0;
  if (nanos % unit_nanos != 0 || __builtin_mul_overflow(seconds + borrowed, per_second, &units) ||
      __builtin_add_overflow(units, nanos / unit_nanos - borrowed * per_second, &units)) {
    return std::nullopt;
  }
  return units;
}

bool WriteDate(int64_t days, JsonWriter& out) {
  if (!StartDate(days, out)) return false;
  out.Raw('"');
  return true;
}

bool WriteTimeOfDay(Instant time, int digits, JsonWriter& out) {
  if (time.seconds < 0 || time.seconds >= kSecondsPerDay) return false;
  WriteClock('"', time, digits, out);
  out.Raw('"');
  return true;
}

bool WriteTimestamp(Instant time, int digits, bool has_zone, JsonWriter& out) {
  const int64_t days = FloorDivide(time.seconds, kSecondsPerDay);
  if (!StartDate(days, out)) return false;
  WriteClock('T', {time.seconds - days * kSecondsPerDay, time.nanos}, digits, out);
  out.Raw(has_zone ? "Z\"" : "\"");
  return true;
}

std::optional<int64_t> ParseDate(std::string_view text) {
  if (!HasShape(text, "0000-00-00")) return std::nullopt;
  const std::chrono::year_month_day date =
      std::chrono::year(DigitsAt(text, 0, 4)) / DigitsAt(text, 5, 2) / DigitsAt(text, 8, 2);
  if (!date.ok()) return std::nullopt;
  return std::chrono::sys_days(date).time_since_epoch().count();
}

std::optional<Instant> ParseTimeOfDay(std::string_view text) {
  constexpr std::string_view kLongest = "00:00:00.000000000";
  constexpr size_t kClockBytes = 8, kFractionAt = 9;
  if (text.size() < kClockBytes || text.size() == kFractionAt ||
      !HasShape(text, kLongest.substr(0, text.size()))) {
    return std::nullopt;
  }
  const int hour = DigitsAt(text, 0, 2), minute = DigitsAt(text, 3, 2);
  const int second = DigitsAt(text, 6, 2);
  if (hour > 23 || minute > 59 || second > 59) return std::nullopt;
  Instant time{.seconds = hour * 3600 + minute * 60 + second};
  if (text.size() > kFractionAt) {
    time.nanos =
        DigitsAt(text, kFractionAt, kNanoDigits) * kPowersOfTen[kLongest.size() - text.size()];
  }
  return time;
}

std::optional<Instant> ParseTimestamp(std::string_view text, bool has_zone) {
  constexpr size_t kDateBytes = 10;
  const std::optional<int64_t> offset = has_zone ? TakeZone(text) : 0;
  if (!offset || text.size() <= kDateBytes || text[kDateBytes] != 'T') return std::nullopt;
  const std::optional<int64_t> days = ParseDate(text.substr(0, kDateBytes));
  const std::optional<Instant> time = ParseTimeOfDay(text.substr(kDateBytes + 1));
  if (!days || !time) return std::nullopt;
  return Instant{*days * kSecondsPerDay + time->seconds - *offset, time->nanos};
}

}  // namespace garam::formats
