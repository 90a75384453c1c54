#include "broker/cluster/nodes/leaderless_table.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>
#include <vector>

namespace garam {
namespace {

class LeaderlessTableTest : public ::testing::Test {
 protected:
  static constexpr NodeId kFirst{1}, kSecond{2};
  static constexpr RaftGroupId kOneGroup{7}, kOtherGroup{8};

  void Set(NodeId node, const LeaderlessReplica& report) { table_.Set(node, report.group, report); }

  LeaderlessTable table_;
};

TEST_F(LeaderlessTableTest, KeepsTheLatestReportOfEachReplica) {
  const LeaderlessReplica latest{.group = kOneGroup, .last_index = LogIndex(2)};
  const LeaderlessReplica other{.group = kOneGroup, .last_index = LogIndex(3)};
  Set(kFirst, {.group = kOneGroup, .last_index = LogIndex(1)});
  Set(kFirst, latest);
  Set(kSecond, other);
  Set(kSecond, {.group = kOtherGroup});
  EXPECT_EQ(table_.ReportsOf(kOneGroup), (LeaderlessReports{{kFirst, latest}, {kSecond, other}}));
  EXPECT_THAT(table_.ReportsBy(kFirst), ::testing::ElementsAre(latest));
}

TEST_F(LeaderlessTableTest, ACopyOfTheReportsHasTheSameHash) {
  Set(kFirst, {.group = kOtherGroup, .term = Term(1)});
  Set(kFirst, {.group = kOneGroup, .term = Term(2)});
  Set(kFirst, {.group = kOtherGroup, .term = Term(3)});
  Set(kSecond, {.group = RaftGroupId(9)});
  table_.Replace(kSecond, table_.ReportsBy(kFirst));
  EXPECT_EQ(table_.HashOf(kSecond), table_.HashOf(kFirst));
  EXPECT_TRUE(table_.ReportsOf(RaftGroupId(9)).empty());
  table_.Set(kFirst, kOneGroup, std::nullopt);
  table_.Set(kFirst, kOtherGroup, std::nullopt);
  EXPECT_EQ(table_.HashOf(kFirst), 0U) << "as in the heartbeat of a broker without reports";
}

TEST_F(LeaderlessTableTest, EveryFieldChangesTheHash) {
  const std::vector<LeaderlessReplica> reports = {
      {.group = kOneGroup},
      {.group = kOtherGroup},
      {.group = kOneGroup, .since = LogIndex(1)},
      {.group = kOneGroup, .term = Term(1)},
      {.group = kOneGroup, .last_term = Term(1)},
      {.group = kOneGroup, .last_index = LogIndex(1)},
      {.group = kOneGroup, .end_offset = Offset(1)},
      {.group = kOneGroup, .high_watermark = Offset(1)},
      {.group = kOneGroup, .was_leader = true},
      {.group = kOneGroup, .serves_reads = true},
      {.group = kOneGroup, .wants_unclean_election = true}};
  std::set<uint64_t> hashes;
  for (const LeaderlessReplica& report : reports) {
    table_.Replace(kFirst, {report});
    hashes.insert(table_.HashOf(kFirst));
  }
  EXPECT_EQ(hashes.size(), reports.size());
}

TEST_F(LeaderlessTableTest, CountsTheReplicasThatServeReads) {
  Set(kFirst, {.group = kOneGroup, .serves_reads = true});
  Set(kFirst, {.group = kOtherGroup, .serves_reads = true});
  EXPECT_EQ(table_.ReadOnlyCount(kFirst), 2U);
  Set(kFirst, {.group = kOneGroup});
  EXPECT_EQ(table_.ReadOnlyCount(kFirst), 1U);
  table_.Replace(kFirst, {});
  EXPECT_EQ(table_.ReadOnlyCount(kFirst), 0U);
}

TEST_F(LeaderlessTableTest, OnlyTheGivenNodesCanAskForAnUncleanElection) {
  Set(kFirst, {.group = kOneGroup, .wants_unclean_election = true});
  Set(kFirst, {.group = kOtherGroup});
  Set(kSecond, {.group = kOneGroup, .wants_unclean_election = true});
  Set(kSecond, {.group = kOtherGroup, .wants_unclean_election = true});
  EXPECT_THAT(table_.WantingUncleanElection({kFirst}), ::testing::ElementsAre(kOneGroup));
  EXPECT_THAT(table_.WantingUncleanElection({kFirst, kSecond}),
              ::testing::ElementsAre(kOneGroup, kOtherGroup));
}

}  // namespace
}  // namespace garam
