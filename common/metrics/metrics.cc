#include "common/metrics/metrics.h"

#include <prometheus/client_metric.h>
#include <prometheus/metric_family.h>
#include <prometheus/text_serializer.h>

#include <algorithm>
#include <limits>
#include <memory>
#include <ostream>
#include <streambuf>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "common/escape.h"

namespace garam {
namespace {

constinit const MetricFamily* last_family = nullptr;

const MetricFamily kLeftOutSeries{
    MetricKind::kGauge,
    {"garam_metrics_left_out_series", "series",
     "Series omitted from this scrape because of garam.metrics.series.max",
     "garam_metrics_left_out_series > 0"}};

prometheus::MetricType TypeOf(MetricKind kind) {
  switch (kind) {
    case MetricKind::kCounter:
      return prometheus::MetricType::Counter;
    case MetricKind::kGauge:
      return prometheus::MetricType::Gauge;
    case MetricKind::kHistogram:
      return prometheus::MetricType::Histogram;
  }
  return prometheus::MetricType::Untyped;
}

// Where the serializer writes. A stringstream takes half as long again: it copies what it has when
// it grows, and once more at the end.
class TextBuffer final : public std::streambuf {
 public:
  explicit TextBuffer(size_t expected_bytes) { text_.reserve(expected_bytes); }
  std::string Take() { return std::move(text_); }

 protected:
  std::streamsize xsputn(const char* text, std::streamsize size) override {
    text_.append(text, static_cast<size_t>(size));
    return size;
  }
  int_type overflow(int_type character) override {
    text_.push_back(traits_type::to_char_type(character));
    return character;
  }

 private:
  std::string text_;
};

// Gathers the series of one scrape.
class Page final : public MetricSink {
 public:
  explicit Page(size_t series_max) : series_max_(series_max) {}

  void Add(const MetricFamily& family, const Labels& labels, const Histogram& value) override {
    prometheus::ClientMetric* const metric = NewSeries(family, labels);
    if (metric == nullptr) return;
    uint64_t cumulative = 0;
    for (size_t i = 0; i <= Histogram::kBounds.size(); ++i) {
      cumulative += value.count_in(i);
      const double bound = i < Histogram::kBounds.size() ? Histogram::kBounds[i]
                                                         : std::numeric_limits<double>::infinity();
      metric->histogram.bucket.push_back({.cumulative_count = cumulative, .upper_bound = bound});
    }
    metric->histogram.sample_count = cumulative;
    metric->histogram.sample_sum = value.sum();
  }

  std::string Text() {
    MetricSink::Add(kLeftOutSeries, left_out_);
    std::vector<prometheus::MetricFamily> families;
    families.reserve(families_.size());
    size_t lines = 0;
    for (auto& [family, series] : families_) {
      lines += series.metric.size();
      families.push_back(std::move(series));
    }
    std::sort(families.begin(), families.end(),
              [](const auto& a, const auto& b) { return a.name < b.name; });
    constexpr size_t kAboutALine = 100;
    TextBuffer buffer(lines * kAboutALine);
    std::ostream out(&buffer);
    prometheus::TextSerializer().Serialize(out, families);
    return buffer.Take();
  }

 protected:
  void AddValue(const MetricFamily& family, const Labels& labels, double value) override {
    prometheus::ClientMetric* const metric = NewSeries(family, labels);
    if (metric == nullptr) return;
    (family.kind() == MetricKind::kCounter ? metric->counter.value : metric->gauge.value) = value;
  }

 private:
  // Null when the family has enough.
  prometheus::ClientMetric* NewSeries(const MetricFamily& family, const Labels& labels) {
    prometheus::MetricFamily& page = families_[&family];
    if (page.metric.empty()) {
      page.name = family.text().name;
      page.help = family.text().help;
      page.type = TypeOf(family.kind());
    }
    if (page.metric.size() >= series_max_) {
      ++left_out_;
      return nullptr;
    }
    prometheus::ClientMetric& metric = page.metric.emplace_back();
    metric.label.reserve(labels.size());
    for (const auto& [name, value] : labels) {
      // Prometheus drops the whole scrape for one label that is not UTF-8.
      metric.label.push_back({std::string(name), EscapeInvalidUtf8(value)});
    }
    return &metric;
  }

  const size_t series_max_;
  size_t left_out_ = 0;
  absl::flat_hash_map<const MetricFamily*, prometheus::MetricFamily> families_;
};

// One scrape, until its last source has gathered what it needs.
struct Gathering {
  std::mutex mutex;
  std::vector<Metrics::Write> writes;  // By source.
  size_t missing = 0;
};

}  // namespace

MetricFamily::MetricFamily(MetricKind kind, const Text& text) noexcept
    : kind_(kind), text_(text), next_(std::exchange(last_family, this)) {}

std::vector<const MetricFamily*> MetricFamily::All() {
  std::vector<const MetricFamily*> all;
  for (const MetricFamily* family = last_family; family != nullptr; family = family->next_) {
    all.push_back(family);
  }
  std::sort(all.begin(), all.end(), [](const MetricFamily* a, const MetricFamily* b) {
    return std::string_view(a->text_.name) < b->text_.name;
  });
  return all;
}

void Histogram::Observe(double seconds) {
  const auto bucket = static_cast<size_t>(
      std::lower_bound(kBounds.begin(), kBounds.end(), seconds) - kBounds.begin());
  counts_[bucket].fetch_add(1, std::memory_order_relaxed);
  sum_.fetch_add(seconds, std::memory_order_relaxed);
}

void Histogram::Merge(const Histogram& other) {
  for (size_t i = 0; i < counts_.size(); ++i) {
    counts_[i].fetch_add(other.count_in(i), std::memory_order_relaxed);
  }
  sum_.fetch_add(other.sum(), std::memory_order_relaxed);
}

uint64_t Histogram::count() const {
  uint64_t sum = 0;
  for (size_t i = 0; i < counts_.size(); ++i) sum += count_in(i);
  return sum;
}

void Metrics::AddSource(Source source) {
  AddGatherer([source = std::move(source)](Gathered done) { std::move(done)(source); });
}

void Metrics::AddGatherer(std::function<void(Gathered)> gatherer) {
  std::lock_guard lock(mutex_);
  gatherers_.push_back(std::move(gatherer));
}

void Metrics::Scrape(BlockingPool& pool, absl::AnyInvocable<void(std::string) &&> done) const {
  std::vector<std::function<void(Gathered)>> gatherers;
  {
    std::lock_guard lock(mutex_);
    gatherers = gatherers_;
  }
  const auto gathering = std::make_shared<Gathering>();
  gathering->writes.resize(gatherers.size());
  gathering->missing = gatherers.size() + 1;  // One for ourselves: the last one writes the page.
  const auto shared_done = std::make_shared<decltype(done)>(std::move(done));
  const auto arrived = [gathering, &pool, shared_done, series_max = series_max_] {
    {
      std::lock_guard lock(gathering->mutex);
      if (--gathering->missing > 0) return;
    }
    pool.Submit([gathering, shared_done, series_max] {
      Page page(series_max);
      for (Write& write : gathering->writes) std::move(write)(page);
      std::move (*shared_done)(page.Text());
    });
  };
  for (size_t i = 0; i < gatherers.size(); ++i) {
    gatherers[i]([gathering, i, arrived](Write write) {
      {
        std::lock_guard lock(gathering->mutex);
        gathering->writes[i] = std::move(write);
      }
      arrived();
    });
  }
  arrived();
}

}  // namespace garam
