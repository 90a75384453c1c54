// What the broker tells Prometheus. Each room declares its families beside the code that knows the
// numbers, and writes their values when somebody scrapes.
//
// Threads:   any, all members. Sources are called on a thread of the scrape's pool.
// Ownership: what a source refers to must outlive the last scrape.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <mutex>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "common/executor.h"

namespace garam {

enum class MetricKind { kCounter, kGauge, kHistogram };

// A name and what it means. Every one is a global constant: docs/metrics.md is made of all of them.
class MetricFamily {
 public:
  struct Text {
    const char* name;
    const char* unit;   // "" for a plain number.
    const char* help;   // One line.
    const char* query;  // An example in Prometheus' language.
  };

  MetricFamily(MetricKind kind, const Text& text) noexcept;
  MetricFamily(const MetricFamily&) = delete;
  MetricFamily& operator=(const MetricFamily&) = delete;

  MetricKind kind() const { return kind_; }
  const Text& text() const { return text_; }

  // By name.
  static std::vector<const MetricFamily*> All();

 private:
  const MetricKind kind_;
  const Text text_;
  const MetricFamily* const next_;
};

// The manual's page of every family that this program has, as Markdown.
std::string MetricsPage();

// Only ever grows.
class Counter {
 public:
  void Add(uint64_t n = 1) { value_.fetch_add(n, std::memory_order_relaxed); }
  uint64_t value() const { return value_.load(std::memory_order_relaxed); }

 private:
  std::atomic<uint64_t> value_{0};
};

// How long things take, in seconds: counts observations in buckets from 0.1 ms to 10 s. A scrape
// may catch one in a bucket and not yet in the sum.
class Histogram {
 public:
  static constexpr std::array kBounds{0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025,
                                      0.05,   0.1,     0.25,   0.5,   1.0,    2.5,   5.0,  10.0};

  void Observe(double seconds);
  void Observe(Duration time) { Observe(std::chrono::duration<double>(time).count()); }
  // Adds what another one has counted.
  void Merge(const Histogram& other);

  // The last bucket has no bound.
  uint64_t count_in(size_t bucket) const { return counts_[bucket].load(std::memory_order_relaxed); }
  uint64_t count() const;
  double sum() const { return sum_.load(std::memory_order_relaxed); }

 private:
  std::array<std::atomic<uint64_t>, kBounds.size() + 1> counts_{};
  std::atomic<double> sum_{0};
};

// Takes the values of one scrape. Series of a family differ in their labels.
class MetricSink {
 public:
  using Labels = std::initializer_list<std::pair<std::string_view, std::string_view>>;

  virtual ~MetricSink() = default;

  template <class Number>
  void Add(const MetricFamily& family, const Labels& labels, Number value)
    requires std::is_arithmetic_v<Number>
  {
    AddValue(family, labels, static_cast<double>(value));
  }
  template <class Number>
  void Add(const MetricFamily& family, Number value)
    requires std::is_arithmetic_v<Number>
  {
    AddValue(family, {}, static_cast<double>(value));
  }
  virtual void Add(const MetricFamily& family, const Labels& labels, const Histogram& value) = 0;

 protected:
  virtual void AddValue(const MetricFamily& family, const Labels& labels, double value) = 0;
};

// The sources of one page for scrapers.
class Metrics {
 public:
  static constexpr size_t kSeriesMax = 10'000;

  // A family shows `series_max` series at most; garam_metrics_left_out_series counts the others.
  explicit Metrics(size_t series_max = kSeriesMax) : series_max_(series_max) {}

  using Source = std::function<void(MetricSink&)>;
  void AddSource(Source source);

  // For what only other threads, or other brokers, know: asked at the beginning of a scrape. It
  // gathers its numbers on whatever threads, and then passes on, once, what writes them.
  using Write = absl::AnyInvocable<void(MetricSink&) &&>;
  using Gathered = absl::AnyInvocable<void(Write) &&>;
  void AddGatherer(std::function<void(Gathered)> gatherer);

  // Prometheus' text exposition format, by name; the content type is kContentType. `done` runs on a
  // thread of `pool`.
  void Scrape(BlockingPool& pool, absl::AnyInvocable<void(std::string) &&> done) const;
  static constexpr char kContentType[] = "text/plain; version=0.0.4; charset=utf-8";

 private:
  const size_t series_max_;
  mutable std::mutex mutex_;
  std::vector<std::function<void(Gathered)>> gatherers_;  // Guarded by mutex_.
};

// What every process tells: CPU seconds, resident memory, open files, start time.
void CollectProcessMetrics(MetricSink& sink);

}  // namespace garam
