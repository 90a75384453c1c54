// Tests of safe stops, with complete brokers on fakes.
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tests/unit/broker/test_cluster.h"

namespace garam {
namespace {

class StopClusterTest : public ::testing::Test {
 protected:
  void Start(int nodes, uint64_t seed = 1) {
    cluster_ = std::make_unique<TestCluster>(nodes, seed);
    cluster_->adjust = [](BrokerConfig& config) { config.voter_dead_max = kForever; };
    cluster_->StartAll();
    ASSERT_TRUE(cluster_->CreateTopic("t"));
    ASSERT_TRUE(CanWrite());
    RunFor(3000);
  }
  void RunFor(int virtual_ms) {
    cluster_->RunUntil([] { return false; }, virtual_ms);
  }
  bool CanWrite() {
    const auto acked = std::make_shared<std::optional<Offset>>();
    outcomes_.push_back(acked);
    return cluster_->RunUntil([&] { return cluster_->LeaderOf("t") != kNoNode; }, 2000) &&
           cluster_->Produce("t", "value", acked.get()) &&
           cluster_->RunUntil([&] { return acked->has_value(); }, 2000);
  }
  void Tell(int node) {
    cluster_->core(NodeId(node)).AwaitSafeStop([this, node] { proceeding_.insert(node); });
  }
  StopVerdict Ask(int asked, int about) {
    std::optional<StopVerdict> verdict;
    cluster_->core(NodeId(asked))
        .CheckStop(NodeId(about), 0,
                   [&](const absl::StatusOr<StopVerdict>& result) { verdict = result.value(); });
    EXPECT_TRUE(cluster_->RunUntil([&] { return verdict.has_value(); }));
    return verdict.value_or(StopVerdict());
  }
  StopAnswer AnswerOf(int asked, int about) { return Ask(asked, about).Answer(false); }

  std::set<int> proceeding_;
  std::vector<std::shared_ptr<std::optional<Offset>>> outcomes_;  // They outlive the brokers.
  std::unique_ptr<TestCluster> cluster_;
};

TEST_F(StopClusterTest, FourOfFiveBrokersThatAreToldAtOnceRestartTwoAtATime) {
  for (uint64_t seed = 1; seed <= 3; ++seed) {
    Start(5, seed);
    for (int node = 1; node <= 4; ++node) Tell(node);
    for (size_t left = 4; left > 0; left -= std::exchange(proceeding_, {}).size()) {
      ASSERT_TRUE(cluster_->RunUntil([&] { return !proceeding_.empty(); })) << "seed " << seed;
      RunFor(1500);
      ASSERT_LE(proceeding_.size(), 2u) << "seed " << seed;
      for (const int node : proceeding_) cluster_->Kill(NodeId(node));
      ASSERT_TRUE(CanWrite()) << "seed " << seed;
      cluster_->StartAll();
    }
  }
}

TEST_F(StopClusterTest, ABrokerInItsControlledShutdownCountsAsDown) {
  Start(3);
  ASSERT_EQ(AnswerOf(1, 2), StopAnswer::kYes);
  const int stopping = cluster_->core(NodeId(1)).controller() == NodeId(3) ? 1 : 3;
  cluster_->core(NodeId(stopping)).HandOver(cluster_->clock().Mono() + Millis(4000), [] {});
  RunFor(2000);
  const StopVerdict verdict = Ask(2, 2);
  ASSERT_EQ(verdict.blocking.count, 2u);
  EXPECT_EQ(verdict.blocking.examples[1].Text(),
            "t-0: broker " + std::to_string(stopping) + " is stopping");
}

TEST_F(StopClusterTest, NobodySaysYesJustAfterARestartOrWithoutAController) {
  Start(3);
  cluster_->Kill(NodeId(3));
  cluster_->Start(NodeId(3));
  RunFor(500);
  EXPECT_EQ(AnswerOf(3, 1), StopAnswer::kUnknown);
  EXPECT_EQ(AnswerOf(2, 1), StopAnswer::kNo);
  RunFor(3000);
  EXPECT_EQ(AnswerOf(3, 1), StopAnswer::kYes);
  cluster_->Kill(NodeId(2));
  cluster_->Kill(NodeId(3));
  EXPECT_EQ(AnswerOf(1, 2), StopAnswer::kUnknown);
}

TEST_F(StopClusterTest, AWaitingBrokerStopsOnceItIsTheLoneSurvivor) {
  Start(3);
  cluster_->Kill(NodeId(3));
  Tell(1);
  RunFor(5000);
  EXPECT_TRUE(proceeding_.empty());
  cluster_->Kill(NodeId(2));
  RunFor(1000);
  EXPECT_TRUE(proceeding_.empty());
  EXPECT_TRUE(cluster_->RunUntil([&] { return !proceeding_.empty(); }, 2000));
}

TEST_F(StopClusterTest, CatchingUpOnceLastsThroughAnOutage) {
  Start(3);
  cluster_->Kill(NodeId(3));
  ASSERT_TRUE(CanWrite());
  cluster_->Start(NodeId(3));
  ASSERT_TRUE(cluster_->RunUntil([&] { return cluster_->ready(NodeId(3)); }));
  BrokerCore& core = cluster_->core(NodeId(3));
  core.WatchCatchUp();
  RunFor(1);
  EXPECT_NE(core.catch_up_problem(), "");
  ASSERT_TRUE(cluster_->RunUntil([&] { return core.catch_up_problem().empty(); }));
  EXPECT_EQ(cluster_->IsrOf("t").size(), 3u);
  cluster_->Kill(NodeId(1));
  cluster_->Kill(NodeId(2));
  EXPECT_FALSE(cluster_->RunUntil([&] { return !core.catch_up_problem().empty(); }, 5000));
}

}  // namespace
}  // namespace garam
