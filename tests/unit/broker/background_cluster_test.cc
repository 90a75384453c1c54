// A follower outside the ISR catches up within the leader's budget for background work, unless
// clients wait for it.
#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <string>

#include "broker/partition/lifecycle/data_partition.h"
#include "common/testing/status_matchers.h"
#include "tests/unit/broker/test_cluster.h"

namespace garam {
namespace {

class BackgroundClusterTest : public ::testing::Test {
 protected:
  static constexpr size_t kValueBytes = 20'000;
  // The leader has the last megabyte in memory, and sends that without a delay.
  static constexpr int64_t kBacklogBytes = 4'000'000;

  void SetUp() override {
    cluster_.adjust = [](BrokerConfig& config) {
      config.background_bytes_per_second_min = 100'000;
      config.append_bytes_max = kValueBytes;
      config.scrub_bytes_per_second = 0;
      config.auto_leader_rebalance = false;
    };
    cluster_.StartAll();
    ASSERT_TRUE(cluster_.CreateTopic("t", {{"min.insync.replicas", "1"}}));
    ASSERT_TRUE(cluster_.RunUntil([this] { return cluster_.IsrOf("t").size() == 3; }));
    behind_ = NodeId(cluster_.LeaderOf("t").value() % 3 + 1);
    in_sync_ = NodeId(behind_.value() % 3 + 1);
    cluster_.Kill(behind_);
    for (size_t bytes = 0; bytes < kBacklogBytes; bytes += kValueBytes) {
      ASSERT_TRUE(cluster_.Produce("t", std::string(kValueBytes, 'x'), &acked_.emplace_back()));
    }
    ASSERT_TRUE(cluster_.RunUntil([this] { return acked_.back().has_value(); }));
  }

  // Like TestCluster::RunUntil, beside a producer that sends a small record every 10 ms.
  bool ProduceUntil(const std::function<bool()>& condition, int virtual_ms) {
    for (int ms = 0; ms < virtual_ms; ms += 10) {
      cluster_.Produce("t", "x", &acked_.emplace_back());
      if (cluster_.RunUntil(condition, 10)) return true;
    }
    return false;
  }
  std::function<bool()> HasCopied(int64_t bytes) {
    return [this, bytes] {
      const std::shared_ptr<Partition> partition = cluster_.PartitionOn(behind_, "t");
      return partition != nullptr && partition->Size().bytes >= bytes;
    };
  }
  void BeginPacedCatchUp() {
    ProduceUntil([] { return false; }, 2000);  // The budget forgets the rate of the backlog.
    cluster_.Start(behind_);
    ASSERT_TRUE(ProduceUntil(HasCopied(kValueBytes), 10'000));
    ASSERT_FALSE(ProduceUntil(HasCopied(kBacklogBytes / 8), 300));
  }

  std::deque<std::optional<Offset>> acked_;
  TestCluster cluster_{3};
  NodeId behind_;
  NodeId in_sync_;
};

TEST_F(BackgroundClusterTest, ACatchUpIsPacedBesideProducersAndStillEnds) {
  ASSERT_NO_FATAL_FAILURE(BeginPacedCatchUp());
  EXPECT_TRUE(ProduceUntil([this] { return cluster_.IsrOf("t").size() == 3; }, 30'000));
}

// The clock moves in steps of a millisecond, so each of the 150 reads may still wait for one.
TEST_F(BackgroundClusterTest, ACatchUpIsNotPacedWithoutProducers) {
  cluster_.RunUntil([] { return false; }, 3000);
  cluster_.Start(behind_);
  ASSERT_TRUE(cluster_.RunUntil(HasCopied(kValueBytes)));
  EXPECT_TRUE(cluster_.RunUntil(HasCopied(kBacklogBytes), 300));
}

TEST_F(BackgroundClusterTest, ACatchUpIsNoLongerPacedOnceAQuorumNeedsTheFollower) {
  ASSERT_NO_FATAL_FAILURE(BeginPacedCatchUp());
  cluster_.Kill(in_sync_);
  ASSERT_TRUE(
      cluster_.RunUntil([this] { return !std::ranges::contains(cluster_.IsrOf("t"), in_sync_); }));
  EXPECT_TRUE(cluster_.RunUntil(HasCopied(kBacklogBytes), 200));
}

TEST_F(BackgroundClusterTest, ACatchUpIsNoLongerPacedOnceMinIsrNeedsTheFollower) {
  ASSERT_NO_FATAL_FAILURE(BeginPacedCatchUp());
  ASSERT_THAT(
      cluster_.Alter({.topic = "t", .edits = {{"min.insync.replicas", ConfigOp::kSet, "3"}}}),
      IsOk());
  EXPECT_TRUE(cluster_.RunUntil(HasCopied(kBacklogBytes), 200));
}

TEST_F(BackgroundClusterTest, TheLeaderMarksACopyOfSegmentsAsUrgentIfClientsWaitForIt) {
  const auto is_urgent = [this] {
    std::optional<bool> found;
    std::static_pointer_cast<DataPartition>(cluster_.PartitionOn(cluster_.LeaderOf("t"), "t"))
        ->GiveCopy({.group = {}, .piece = {}, .requester = behind_},
                   [&found](absl::StatusOr<CopyReply> reply) { found = reply.value().is_urgent; });
    return found.value();
  };
  ASSERT_NO_FATAL_FAILURE(BeginPacedCatchUp());
  EXPECT_FALSE(is_urgent());
  ASSERT_THAT(
      cluster_.Alter({.topic = "t", .edits = {{"min.insync.replicas", ConfigOp::kSet, "3"}}}),
      IsOk());
  EXPECT_TRUE(cluster_.RunUntil(is_urgent, 10));
  EXPECT_FALSE(HasCopied(kBacklogBytes)());
}

}  // namespace
}  // namespace garam
