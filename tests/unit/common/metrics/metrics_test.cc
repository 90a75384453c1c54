#include "common/metrics/metrics.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>

#include "common/recent.h"
#include "common/testing/fake_executor.h"

namespace garam {
namespace {

using testing::HasSubstr;
using testing::Not;
using enum MetricKind;

const MetricFamily kThings{kCounter, {"garam_things_total", "things", "Things", "things"}};
const MetricFamily kLevel{kGauge, {"garam_level", "", "Level", "level"}};
const MetricFamily kTime{kHistogram, {"garam_test_seconds", "seconds", "Time", "time"}};

class MetricsTest : public testing::Test {
 protected:
  std::string Scrape() {
    std::optional<std::string> page;
    metrics_.Scrape(pool_, [&page](std::string text) { page = std::move(text); });
    pool_.RunAll();
    return page.value_or("nothing");
  }

  FakeBlockingPool pool_;
  Metrics metrics_{3};
};

TEST_F(MetricsTest, CountersAndGaugesAreScrapedWithTheirLabels) {
  metrics_.AddSource([](MetricSink& sink) {
    sink.Add(kThings, {{"kind", "a"}}, 3);
    sink.Add(kLevel, -7);
  });
  // Series of one name stand together, whoever writes them.
  metrics_.AddSource([](MetricSink& sink) { sink.Add(kThings, {{"kind", "b"}}, 1); });
  const std::string text = Scrape();
  EXPECT_THAT(text, HasSubstr("# HELP garam_things_total Things\n"
                              "# TYPE garam_things_total counter\n"
                              "garam_things_total{kind=\"a\"} 3\n"
                              "garam_things_total{kind=\"b\"} 1\n"));
  EXPECT_THAT(text, HasSubstr("# TYPE garam_level gauge\ngaram_level -7\n"));
}

TEST_F(MetricsTest, AHistogramCountsEachObservationInTheFirstBucketThatHoldsIt) {
  Histogram one;
  Histogram other;
  for (double seconds : {0.0625, 0.25, 20.0}) one.Observe(seconds);
  other.Observe(Millis(500));
  one.Merge(other);
  EXPECT_EQ(one.count(), 4u);
  metrics_.AddSource([&](MetricSink& sink) { sink.Add(kTime, {}, one); });
  const std::string text = Scrape();
  EXPECT_THAT(text, HasSubstr("garam_test_seconds_count 4\ngaram_test_seconds_sum 20.8125\n"));
  EXPECT_THAT(text, HasSubstr("garam_test_seconds_bucket{le=\"0.05\"} 0\n"
                              "garam_test_seconds_bucket{le=\"0.1\"} 1\n"
                              "garam_test_seconds_bucket{le=\"0.25\"} 2\n"
                              "garam_test_seconds_bucket{le=\"0.5\"} 3\n"));
  EXPECT_THAT(text, HasSubstr("garam_test_seconds_bucket{le=\"+Inf\"} 4\n"));
}

TEST_F(MetricsTest, APageWaitsForThoseWhoGather) {
  Metrics::Gathered gathered;
  metrics_.AddGatherer([&](Metrics::Gathered done) { gathered = std::move(done); });
  metrics_.AddSource([](MetricSink& sink) { sink.Add(kLevel, {{"x", "y"}}, 0.5); });
  std::optional<std::string> page;
  metrics_.Scrape(pool_, [&page](std::string text) { page = std::move(text); });
  pool_.RunAll();
  EXPECT_FALSE(page.has_value());
  std::move(gathered)([](MetricSink& sink) { sink.Add(kThings, 1); });
  pool_.RunAll();
  ASSERT_TRUE(page.has_value());
  EXPECT_THAT(*page, HasSubstr("garam_level{x=\"y\"} 0.5\n"));
  EXPECT_THAT(*page, HasSubstr("garam_things_total 1\n"));
}

TEST_F(MetricsTest, WhatIsBeyondTheLimitIsLeftOutAndCounted) {
  metrics_.AddSource([](MetricSink& sink) {
    for (int i = 0; i < 5; ++i) sink.Add(kLevel, {{"n", std::to_string(i)}}, i);
    sink.Add(kThings, 1);
  });
  const std::string text = Scrape();
  EXPECT_THAT(text, HasSubstr("garam_level{n=\"2\"} 2\n"));
  EXPECT_THAT(text, Not(HasSubstr("garam_level{n=\"3\"}")));
  EXPECT_THAT(text, HasSubstr("garam_things_total 1\n"));
  EXPECT_THAT(text, HasSubstr("garam_metrics_left_out_series 2\n"));
}

TEST_F(MetricsTest, LabelValuesAreEscaped) {
  metrics_.AddSource([](MetricSink& sink) { sink.Add(kLevel, {{"n", "x\"\\\ny"}}, 0); });
  EXPECT_THAT(Scrape(), HasSubstr("{n=\"x\\\"\\\\\\ny\"}"));
}

TEST_F(MetricsTest, TheProcessTellsItsCpuMemoryAndFiles) {
  metrics_.AddSource(CollectProcessMetrics);
  const std::string text = Scrape();
  for (const char* name : {"process_cpu_seconds_total", "process_resident_memory_bytes",
                           "process_open_fds", "process_max_fds", "process_start_time_seconds"}) {
    EXPECT_THAT(text, HasSubstr(std::string("\n") + name + " "));
    EXPECT_THAT(text, Not(HasSubstr(std::string("\n") + name + " 0\n"))) << name;
  }
}

TEST_F(MetricsTest, ThePageOfTheManualHasEveryFamily) {
  EXPECT_THAT(MetricsPage(), HasSubstr("| `garam_level` | gauge |  | Level | `level` |\n"));
  EXPECT_THAT(MetricsPage(), HasSubstr("| `process_open_fds` | gauge | files |"));
}

TEST(RecentTest, ComparesWithOneToTwoMinutesBefore) {
  const MonoTime start{};
  const auto at = [&](int seconds) { return start + std::chrono::seconds(seconds); };
  Recent<int> recent({start, 0});
  EXPECT_EQ(recent.Before({at(30), 3}).total, 0) << "all there is";
  EXPECT_EQ(recent.Before({at(60), 6}).total, 0);
  EXPECT_EQ(recent.Before({at(110), 11}).total, 0);
  EXPECT_EQ(recent.Before({at(120), 12}).total, 6);
  EXPECT_EQ(recent.Before({at(180), 18}).total, 12);
}

TEST_F(MetricsTest, LabelsInAnotherCodePageAreEscapedAndStayApart) {
  metrics_.AddSource([](MetricSink& sink) {
    for (const char* kind : {"\xC1\xD6", "\xC1\xD7", "주"}) sink.Add(kThings, {{"kind", kind}}, 1);
  });
  EXPECT_THAT(Scrape(), HasSubstr(R"(garam_things_total{kind="\\xc1\\xd6"} 1
garam_things_total{kind="\\xc1\\xd7"} 1
garam_things_total{kind="주"} 1
)"));
}

}  // namespace
}  // namespace garam
