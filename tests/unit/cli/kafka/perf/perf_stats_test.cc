#include "cli/kafka/perf/perf_stats.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace garam::cli {
namespace {

constexpr size_t kMebibyte = 1 << 20;

TEST(ProducerStats, PrintAnIntervalWhenItIsOver) {
  ProducerStats stats(1000, 100, false, 0);
  EXPECT_EQ(stats.Record(2, kMebibyte, 50), "");
  EXPECT_EQ(stats.Record(4, kMebibyte, 100),
            "2 records sent, 20.0 records/sec (20.00 MB/sec), 3.0 ms avg latency, 4.0 ms max "
            "latency.\n");
  EXPECT_EQ(stats.Record(9, kMebibyte, 199), "");
  stats.Silence();
  EXPECT_EQ(stats.Record(9, kMebibyte, 200), "");
}

TEST(ProducerStats, EndWithPercentiles) {
  ProducerStats stats(1000, 1'000'000, false, 0);
  for (int latency = 1000; latency > 0; --latency) stats.Record(latency, 1024, 0);
  EXPECT_EQ(stats.Total(2000),
            "1000 records sent, 500.000000 records/sec (0.49 MB/sec), 500.50 ms avg latency, "
            "1000.00 ms max latency, 501 ms 50th, 951 ms 95th, 991 ms 99th, 1000 ms 99.9th.\n");
}

TEST(ProducerStats, ReportTheSteadyStateOnce) {
  ProducerStats stats(10, 100, true, 0);
  EXPECT_THAT(stats.Record(1, 1, 100), testing::StartsWith("In steady state.\n1 records sent"));
  EXPECT_THAT(stats.Record(1, 1, 200), testing::StartsWith("1 records sent"));
  EXPECT_THAT(stats.Total(200), testing::StartsWith("2 steady state records sent, 10.000000"));
}

TEST(ConsumerLines, LeaveOutTheTimeWithoutPartitions) {
  const ConsumerStats all{.end = 3000, .records = 200, .bytes = 4 * kMebibyte, .join_ms = 1000};
  EXPECT_EQ(ConsumerTotal(all, "s"),
            "0, 3, 4.0000, 1.3333, 200, 66.6667, 1000, 2000, 2.0000, 100.0000\n");
  const ConsumerStats interval{.begin = 1000, .end = 3000, .records = 100, .bytes = kMebibyte};
  EXPECT_EQ(ConsumerInterval(all, interval, "s"),
            "3, 0, 4.0000, 0.5000, 200, 50.0000, 0, 2000, 0.5000, 50.0000\n");
}

TEST(FormatDate, ReadsPatternsOfJava) {
  const std::string text = *FormatDate("yyyy-MM-dd HH:mm:ss:SSS", 1'700'000'000'042);
  EXPECT_THAT(text, testing::MatchesRegex("2023-11-1[45] ..:..:20:042"));
  EXPECT_EQ(*FormatDate("yy''s'at'S", 1'700'000'000'042), "23'20at42");
  EXPECT_FALSE(FormatDate("EEE", 0).ok());
  EXPECT_FALSE(FormatDate("MMM", 0).ok());
}

}  // namespace
}  // namespace garam::cli
