#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/json/array.hpp>
#include <boost/json/serialize.hpp>

#include "cli/garam/experiment_report.h"

namespace garam::cli {
namespace {

using experiment::FailoverResult;
using experiment::kNsPerMs;
using experiment::Ledger;
using testing::HasSubstr;
using testing::Not;

// One partition, written every 10 ms. Broker 1 is killed at 1,000 ms; broker 2 leads from 1,020 ms.
FailoverResult OneRound() {
  FailoverResult result;
  result.done_ns = 3000 * kNsPerMs;
  experiment::Traffic::Partition partition{Ledger(0),
                                           {{0, 1, 5, {1, 2, 3}}, {1020 * kNsPerMs, 2, 6, {2, 3}}}};
  experiment::Round round{.broker = 1,
                          .killed_ns = 1000 * kNsPerMs,
                          .restarted_ns = 2000 * kNsPerMs,
                          .in_sync_ns = 2500 * kNsPerMs,
                          .partitions = {},
                          .commits = {}};
  for (int64_t number = 0, ms = 10; ms <= 3000; ms += ms == 1000 ? 35 : 10, ++number) {
    partition.ledger.OnAcknowledged({.offset = number, .first = number}, ms * kNsPerMs);
    partition.ledger.OnRead(1, (ms + 1) * kNsPerMs);
    if (ms == 1000) partition.ledger.Cut(ms * kNsPerMs);
  }
  round.partitions = {{true, 1020 * kNsPerMs, partition.ledger.Cut(result.done_ns)}};
  result.counts = partition.ledger.Verify({.kind = experiment::Call::Kind::kFinal, .runs = {}});
  result.rounds = {round};
  result.partitions = {partition};
  return result;
}

ExperimentSetup Named(const std::string& cluster) {
  ExperimentSetup setup;
  setup.cluster = cluster;
  return setup;
}

TEST(ExperimentReportTest, MeasuresTimesFromTheSignal) {
  const boost::json::object report = ReportOf(OneRound(), Named("Garam"));
  const boost::json::object& round = report.at("rounds").at(0).as_object();
  EXPECT_EQ(round.at("ended_ms"), 1000);
  EXPECT_EQ(round.at("elected_ms"), 20);
  EXPECT_EQ(round.at("write_gap_ms"), 35);
  EXPECT_EQ(round.at("write_gap_from_ms"), 1000);
  EXPECT_EQ(round.at("read_gap_ms"), 35);
  EXPECT_EQ(round.at("in_sync_ms"), 500);
  EXPECT_EQ(boost::json::serialize(report.at("partitions")),
            R"([{"changes":[[0,1,3],[1020,2,2]]}])");
  const boost::json::object& worst = report.at("worst").at("partitions").at(0).as_object();
  EXPECT_EQ(worst.at("leader"), 2);
  EXPECT_EQ(boost::json::serialize(worst.at("acknowledged_us")),
            "[-20000,-10000,0,35000,45000,55000,65000,75000]");
  EXPECT_EQ(report.at("timeline").at("written").at(5), 10);
  EXPECT_EQ(report.at("records").at("lost"), report.at("records").at("acknowledged"));
}

TEST(ExperimentReportTest, ReportsARunWithoutACompletedRound) {
  FailoverResult result;
  result.status = absl::CancelledError("stopped");
  const boost::json::object report = ReportOf(result, {});
  EXPECT_EQ(report.at("verified"), false);
  EXPECT_EQ(report.at("trouble"), "stopped");
  EXPECT_TRUE(report.at("worst").is_null());
}

TEST(ExperimentReportTest, EscapesTextInThePage) {
  const std::string page =
      ExperimentPage({ReportOf(OneRound(), Named("</script><script>alert(1)<!--"))});
  EXPECT_THAT(page, HasSubstr(R"("cluster":"\u003c/script>\u003cscript>alert(1)\u003c!--")"));
  EXPECT_THAT(page, Not(HasSubstr("<script>alert")));
  EXPECT_THAT(page, Not(HasSubstr("{{runs}}")));
  EXPECT_THAT(page, Not(HasSubstr("src="))) << "it needs no network";
}

}  // namespace
}  // namespace garam::cli
