#include "cli/kafka/perf/perf_stats.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <ctime>

namespace garam::cli {
namespace {

constexpr int64_t kLatenciesMax = 500'000;
constexpr double kMebibyte = 1 << 20;

// The rate per second.
double RatePerSecond(double amount, int64_t ms) {
  return amount * 1000 / static_cast<double>(std::max<int64_t>(1, ms));
}

// `latencies` must be sorted.
int32_t Percentile(const std::vector<int32_t>& latencies, double quantile) {
  if (latencies.empty()) return 0;
  return latencies[static_cast<size_t>(quantile * static_cast<double>(latencies.size()))];
}

std::string Date(const std::string& pattern, int64_t time_ms) {
  return FormatDate(pattern, time_ms).value_or("");
}

}  // namespace

void ProducerStats::Sums::Add(int64_t latency, size_t size) {
  ++count;
  bytes += size;
  latency_ms += latency;
  latency_max_ms = std::max(latency_max_ms, latency);
}

double ProducerStats::Sums::PerSecond(int64_t now) const {
  return RatePerSecond(static_cast<double>(count), now - begin);
}

double ProducerStats::Sums::MebibytesPerSecond(int64_t now) const {
  return RatePerSecond(static_cast<double>(bytes) / kMebibyte, now - begin);
}

double ProducerStats::Sums::MeanLatencyMs() const {
  return static_cast<double>(latency_ms) / static_cast<double>(std::max<int64_t>(1, count));
}

ProducerStats::ProducerStats(int64_t records, int64_t interval_ms, bool is_steady, int64_t now)
    : interval_ms_(interval_ms),
      is_steady_(is_steady),
      sampling_(std::max<int64_t>(1, records / kLatenciesMax)),
      all_{.begin = now},
      interval_{.begin = now} {}

std::string ProducerStats::Record(int64_t latency_ms, size_t bytes, int64_t now) {
  if (all_.count % sampling_ == 0) latencies_.push_back(static_cast<int32_t>(latency_ms));
  all_.Add(latency_ms, bytes);
  interval_.Add(latency_ms, bytes);
  if (now - interval_.begin < interval_ms_) return {};
  std::string text;
  if (is_steady_ && all_.count == interval_.count) text = "In steady state.\n";
  if (!is_silent_) {
    text += fmt::format(
        "{} records sent, {:.1f} records/sec ({:.2f} MB/sec), {:.1f} ms avg latency, {:.1f} ms max "
        "latency.\n",
        interval_.count, interval_.PerSecond(now), interval_.MebibytesPerSecond(now),
        interval_.MeanLatencyMs(), static_cast<double>(interval_.latency_max_ms));
  }
  interval_ = {.begin = now};
  return text;
}

std::string ProducerStats::Total(int64_t now) const {
  std::vector<int32_t> sorted = latencies_;
  std::sort(sorted.begin(), sorted.end());
  return fmt::format(
      "{}{} records sent, {:.6f} records/sec ({:.2f} MB/sec), {:.2f} ms avg latency, {:.2f} ms max "
      "latency, {} ms 50th, {} ms 95th, {} ms 99th, {} ms 99.9th.\n",
      all_.count, is_steady_ ? " steady state" : "", all_.PerSecond(now),
      all_.MebibytesPerSecond(now), all_.MeanLatencyMs(), static_cast<double>(all_.latency_max_ms),
      Percentile(sorted, 0.5), Percentile(sorted, 0.95), Percentile(sorted, 0.99),
      Percentile(sorted, 0.999));
}

std::string ConsumerTotal(const ConsumerStats& all, const std::string& date_format) {
  const double mebibytes = static_cast<double>(all.bytes) / kMebibyte;
  const auto records = static_cast<double>(all.records);
  const int64_t ms = all.end - all.begin;
  const int64_t fetch_ms = ms - all.join_ms;
  return fmt::format("{}, {}, {:.4f}, {:.4f}, {}, {:.4f}, {}, {}, {:.4f}, {:.4f}\n",
                     Date(date_format, all.begin), Date(date_format, all.end), mebibytes,
                     RatePerSecond(mebibytes, ms), all.records, RatePerSecond(records, ms),
                     all.join_ms, fetch_ms, RatePerSecond(mebibytes, fetch_ms),
                     RatePerSecond(records, fetch_ms));
}

std::string ConsumerInterval(const ConsumerStats& all, const ConsumerStats& interval,
                             const std::string& date_format) {
  const double mebibytes = static_cast<double>(interval.bytes) / kMebibyte;
  const auto records = static_cast<double>(interval.records);
  const int64_t ms = interval.end - interval.begin;
  const int64_t fetch_ms = ms - interval.join_ms;
  return fmt::format("{}, 0, {:.4f}, {:.4f}, {}, {:.4f}, {}, {}, {:.4f}, {:.4f}\n",
                     Date(date_format, all.end), static_cast<double>(all.bytes) / kMebibyte,
                     RatePerSecond(mebibytes, ms), all.records, RatePerSecond(records, ms),
                     interval.join_ms, fetch_ms,
                     fetch_ms <= 0 ? 0 : RatePerSecond(mebibytes, fetch_ms),
                     fetch_ms <= 0 ? 0 : RatePerSecond(records, fetch_ms));
}

std::string ShareConsumerLine(const ConsumerStats& all, const ConsumerStats& interval,
                              const std::string& date_format) {
  const int64_t ms = interval.end - interval.begin;
  return fmt::format("{}, {}, {:.4f}, {:.4f}, {:.4f}, {}, {}", Date(date_format, interval.begin),
                     Date(date_format, interval.end), static_cast<double>(all.bytes) / kMebibyte,
                     RatePerSecond(static_cast<double>(interval.bytes) / kMebibyte, ms),
                     RatePerSecond(static_cast<double>(interval.records), ms), all.records,
                     ms - interval.join_ms);
}

absl::StatusOr<std::string> FormatDate(const std::string& pattern, int64_t time_ms) {
  const std::time_t seconds = time_ms / 1000;
  std::tm parts{};
  localtime_r(&seconds, &parts);
  const auto number = [&](char letter, size_t digits) -> int64_t {
    switch (letter) {
      case 'y':
        return digits == 2 ? parts.tm_year % 100 : parts.tm_year + 1900;
      case 'M':
        return parts.tm_mon + 1;
      case 'd':
        return parts.tm_mday;
      case 'H':
        return parts.tm_hour;
      case 'm':
        return parts.tm_min;
      case 's':
        return parts.tm_sec;
      case 'S':
        return time_ms % 1000;
      default:
        return -1;
    }
  };
  std::string text;
  bool is_quoted = false;
  for (size_t at = 0; at < pattern.size();) {
    const char letter = pattern[at];
    const size_t digits = std::min(pattern.find_first_not_of(letter, at), pattern.size()) - at;
    if (letter == '\'') {  // Two quotes stand for one literal quote.
      text.append(digits / 2, letter);
      if (digits % 2 == 1) is_quoted = !is_quoted;
    } else if (is_quoted || std::isalpha(static_cast<unsigned char>(letter)) == 0) {
      text.append(digits, letter);
    } else {
      const int64_t value = number(letter, digits);
      if (value < 0 || (letter == 'M' && digits > 2)) {
        return absl::InvalidArgumentError(fmt::format(
            "Illegal pattern character '{}': only yyyy, MM, dd, HH, mm, ss and SSS are supported",
            letter));
      }
      text += fmt::format("{:0{}}", value, digits);
    }
    at += digits;
  }
  return text;
}

}  // namespace garam::cli
