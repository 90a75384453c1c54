#include "broker/cluster/leader_history.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>

#include "common/testing/scraped_page.h"

namespace garam {
namespace {

using testing::HasSubstr;
using testing::Not;

class LeaderHistoryTest : public testing::Test {
 protected:
  static constexpr NodeId kSelf{1};
  static constexpr NodeId kOther{2};
  static constexpr RaftGroupId kGroup{7};

  // A non-empty `isr` means that the leader can commit.
  void Record(int64_t at_ms, int32_t term, NodeId leader, const std::vector<NodeId>& isr = {}) {
    const uint64_t version = isr.empty() ? 0 : ++isr_version_;
    history_.Record({kGroup, Term(term), leader, version, isr, unclean_}, "t", known_isr_,
                    MonoTime(Millis(at_ms)));
    if (!isr.empty()) known_isr_ = isr;
  }
  std::string Scrape() {
    return ScrapedPage([this](MetricSink& sink) {
      history_.CollectMetrics([this](const std::string&) { return topic_exists_; }, sink);
    });
  }
  static std::string Changes(const char* reason) {
    return std::string("garam_raft_leader_changes_total{topic=\"t\",reason=\"") + reason +
           "\"} 1\n";
  }

  LeaderHistory history_{kSelf};
  std::vector<NodeId> known_isr_;
  uint64_t isr_version_ = 0;
  bool topic_exists_ = true;
  bool unclean_ = false;
};

TEST_F(LeaderHistoryTest, TheSuccessorOfADeadLeaderCountsTheOutage) {
  Record(0, 1, kOther);
  known_isr_ = {kSelf, kOther};
  Record(1000, 1, kNoNode);
  Record(1100, 2, kNoNode);  // An election.
  Record(1250, 2, kSelf);
  EXPECT_THAT(Scrape(), HasSubstr("garam_partition_unavailable_seconds_total{topic=\"t\"} 0\n"));
  Record(1500, 2, kSelf, {kSelf});
  Record(9000, 2, kSelf, {kSelf, kOther});
  const std::string page = Scrape();
  EXPECT_THAT(page, HasSubstr(Changes("timeout")));
  EXPECT_THAT(page, HasSubstr("garam_partition_unavailable_seconds_total{topic=\"t\"} 0.5\n"));
  EXPECT_THAT(page, HasSubstr("garam_raft_election_duration_seconds_sum 0.25\n"));
  EXPECT_THAT(page, HasSubstr("kafka_server_replicamanager_isrshrinks_total 1\n"));
  EXPECT_THAT(page, HasSubstr("kafka_server_replicamanager_isrexpands_total 1\n"));
}

TEST_F(LeaderHistoryTest, AnUncleanElectionIsCountedOnce) {
  Record(0, 1, kOther);
  Record(1000, 1, kNoNode);
  unclean_ = true;
  Record(2000, 2, kSelf);
  Record(2001, 2, kSelf, {kSelf});
  const std::string page = Scrape();
  EXPECT_THAT(page, HasSubstr(Changes("unclean")));
  EXPECT_THAT(page, Not(HasSubstr(Changes("timeout"))));
  EXPECT_THAT(page, HasSubstr("kafka_controller_controllerstats_uncleanleaderelections_total 1\n"));
}

TEST_F(LeaderHistoryTest, ALeadershipTransferIsNotAnOutage) {
  Record(0, 1, kOther);
  Record(1000, 2, kSelf);
  Record(1001, 2, kSelf, {kSelf, kOther});
  const std::string page = Scrape();
  EXPECT_THAT(page, HasSubstr(Changes("transfer")));
  EXPECT_THAT(page, HasSubstr("garam_raft_election_duration_seconds_count 0\n"));
}

TEST_F(LeaderHistoryTest, TheTimeBeforeTheFirstLeaderIsNotAnOutage) {
  Record(0, 1, kNoNode);
  Record(500, 1, kSelf);
  Record(501, 1, kSelf, {kSelf});
  const std::string page = Scrape();
  EXPECT_THAT(page, HasSubstr(Changes("start")));
  EXPECT_THAT(page, HasSubstr("garam_partition_unavailable_seconds_total{topic=\"t\"} 0\n"));
}

TEST_F(LeaderHistoryTest, OtherLeadersAndDeletedTopicsAreNotCounted) {
  Record(0, 1, kSelf);
  Record(1000, 1, kNoNode);
  Record(2000, 2, kOther);
  Record(3000, 2, kOther, {kOther});
  EXPECT_THAT(Scrape(), HasSubstr("garam_partition_unavailable_seconds_total{topic=\"t\"} 0\n"));
  topic_exists_ = false;
  EXPECT_THAT(Scrape(), Not(HasSubstr("topic=\"t\"")));
}

TEST_F(LeaderHistoryTest, ALongOutageIsCountedWhileItLastsAndOnlyOnce) {
  const auto count_at = [this](int64_t ms, bool here) {
    return history_.CountOutages(MonoTime(Millis(ms)), [here](RaftGroupId) { return here; });
  };
  Record(0, 1, kOther);
  Record(1000, 1, kNoNode);
  EXPECT_THAT(count_at(1500, true), testing::IsEmpty());
  EXPECT_THAT(count_at(3000, true), testing::ElementsAre(kGroup));
  EXPECT_THAT(Scrape(), HasSubstr("garam_partition_unavailable_seconds_total{topic=\"t\"} 2\n"));
  EXPECT_THAT(count_at(4000, true), testing::IsEmpty());
  count_at(9000, false);  // Another replica counts these seconds.
  Record(9500, 2, kSelf, {kSelf});
  EXPECT_THAT(Scrape(), HasSubstr("garam_partition_unavailable_seconds_total{topic=\"t\"} 3.5\n"));
}

TEST_F(LeaderHistoryTest, ConcurrentBriefOutagesCountOnceAndLongOnesDoNotCount) {
  for (const auto& [at_ms, leader] :
       {std::pair(0, kOther), {1000, kNoNode}, {1250, kOther}, {2000, kNoNode}, {9000, kOther}}) {
    for (const RaftGroupId group : {kGroup, RaftGroupId(8)}) {
      history_.Record({group, Term(1), leader, 0, {}, false}, "t", {}, MonoTime(Millis(at_ms)));
    }
  }
  EXPECT_THAT(Scrape(), HasSubstr("garam_brief_leaderless_seconds_total 0.25\n"));
}

}  // namespace
}  // namespace garam
