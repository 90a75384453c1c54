#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/json/array.hpp>
#include <boost/json/serialize.hpp>

#include "cli/garam/experiment/experiment_majority.h"
#include "cli/garam/experiment/experiment_report.h"

namespace garam::cli {
namespace {

using async::kNsPerMs;
using experiment::FailoverResult;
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
    partition.ledger.OnRead({{number, 1, number, 1}}, (ms + 1) * kNsPerMs);
    if (ms == 1000) partition.ledger.Cut(ms * kNsPerMs);
  }
  round.partitions = {{true, 1020 * kNsPerMs, partition.ledger.Cut(result.done_ns)}};
  result.counts = partition.ledger.Verify({.kind = experiment::Call::Kind::kFinal, .runs = {}});
  result.rounds = {round};
  result.partitions = {partition};
  return result;
}

// Broker 2 is down too from 1,200 to 1,800 ms.
FailoverResult TwoDown() {
  FailoverResult result = OneRound();
  result.brokers_down = 2;
  result.is_verified = true;
  result.counts = {};
  result.partitions[0].ledger.OnRejected(1550 * kNsPerMs);
  result.rounds[0].majority_loss =
      experiment::MajorityLoss{.broker = 2,
                               .survivor = 3,
                               .killed_ns = 1200 * kNsPerMs,
                               .rejected_ns = 1550 * kNsPerMs,
                               .read_only_ns = 1500 * kNsPerMs,
                               .served_ns = 1600 * kNsPerMs,
                               .restarted_ns = 1800 * kNsPerMs,
                               .resumed_ns = 1900 * kNsPerMs,
                               .rejected = 1,
                               .records = {.partitions = 1, .served = 100}};
  return result;
}

// The findings of one colour, a line for each.
std::string FindingsIn(Colour colour, const FailoverResult& result) {
  std::string lines;
  for (const MajorityFinding& finding : MajorityFindings(result)) {
    if (finding.colour == colour) lines += finding.text + "\n";
  }
  return lines;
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

TEST(ExperimentReportTest, SummarizesTheWriteStalls) {
  FailoverResult result = OneRound();
  for (const int64_t ms : {900, 110}) {
    result.rounds.push_back(result.rounds[0]);
    result.rounds.back().partitions[0].gaps.acknowledged.longest_ns = ms * kNsPerMs;
  }
  EXPECT_EQ(WriteStallsText(result), "Write stall in 3 rounds: median 110 ms, worst 900 ms");
}

TEST(ExperimentReportTest, ReportsARunWithoutACompletedRound) {
  FailoverResult result;
  result.status = absl::CancelledError("stopped");
  const boost::json::object report = ReportOf(result, {});
  EXPECT_EQ(report.at("verified"), false);
  EXPECT_EQ(report.at("trouble"), "stopped");
  EXPECT_TRUE(report.at("worst").is_null());
}

TEST(ExperimentReportTest, OmitsTheMajorityWithOneBrokerDown) {
  const std::string text = boost::json::serialize(ReportOf(OneRound(), {}));
  for (const char* field : {"brokers_down", "majority_loss", "vanished", "rejected"}) {
    EXPECT_THAT(text, Not(HasSubstr(field)));
  }
}

TEST(ExperimentReportTest, PutsTheLossOfTheMajorityOnTheRunsTimeAxis) {
  const boost::json::object report = ReportOf(TwoDown(), {});
  EXPECT_EQ(boost::json::serialize(report.at("rounds").at(0).at("majority_loss")),
            R"({"broker":2,"survivor":3,"killed_ms":1200,"rejected_ms":1550,"read_only_ms":1500,)"
            R"("served_ms":1600,"restarted_ms":1800,"resumed_ms":1900,"rejected":1,)"
            R"("served_partitions":1,"served":100,"withheld":0,"missing":0})");
  EXPECT_EQ(report.at("timeline").at("rejected").at(15), 1);
  std::vector<int64_t> times;
  for (const auto& row : MajorityEventsTable(TwoDown()).Json()) {
    times.push_back(row.at("time_ms").as_int64());
  }
  EXPECT_THAT(times,
              testing::ElementsAre(1000, 1020, 1200, 1500, 1550, 1600, 1800, 1900, 2000, 2500));
  EXPECT_EQ(FindingsIn(Colour::kWarning, TwoDown()) + FindingsIn(Colour::kBad, TwoDown()), "");
}

TEST(ExperimentReportTest, SaysWhatItCouldNotVerify) {
  FailoverResult result = TwoDown();
  result.is_verified = false;
  result.sees_rejections = false;
  result.rounds[0].majority_loss = experiment::MajorityLoss();
  EXPECT_EQ(FindingsIn(Colour::kGood, result), "");
  EXPECT_EQ(FindingsIn(Colour::kWarning, result),
            "Not verified in 1 of 1 round: not every partition became read-only.\n"
            "Not verified in 1 of 1 round: librdkafka retries rejected writes without reporting "
            "them.\n"
            "Not verified in 1 of 1 round: the surviving broker did not serve every partition.\n");
  const boost::json::object report = ReportOf(result, {});
  EXPECT_TRUE(report.at("rounds").at(0).at("majority_loss").at("read_only_ms").is_null());
  EXPECT_TRUE(report.at("majority_loss").at("rejected").is_null());
}

TEST(ExperimentReportTest, ReportsMissingAndVanishedRecords) {
  FailoverResult result = TwoDown();
  result.rounds[0].majority_loss->records.missing = 4;
  result.counts.vanished = 2;
  EXPECT_EQ(FindingsIn(Colour::kBad, result),
            "The surviving broker failed to serve 4 committed records.\n"
            "2 records disappeared from the log after being read.\n");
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
