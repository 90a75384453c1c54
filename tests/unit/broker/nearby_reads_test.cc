// Fetching from a follower (KIP-392): where the leader redirects clients, and what followers serve.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "common/records/record_batch.h"
#include "common/status.h"
#include "common/testing/status_matchers.h"
#include "tests/unit/broker/test_cluster.h"

namespace garam {
namespace {

using ::testing::IsEmpty;
using ::testing::SizeIs;

class NearbyReadsTest : public ::testing::Test {
 protected:
  void SetUp() override {
    cluster_.StartAll();
    ASSERT_TRUE(cluster_.CreateTopic("t"));
    Write("one");
    leader_ = cluster_.LeaderOf("t");
    near_ = NodeId(leader_.value() % 3 + 1);
    far_ = NodeId(near_.value() % 3 + 1);
    ASSERT_TRUE(cluster_.RunUntil([&] { return cluster_.IsrOf("t").size() == 3; }));
  }

  void Write(const std::string& value) {
    std::optional<Offset> acked;
    ASSERT_TRUE(cluster_.Produce("t", value, &acked));
    ASSERT_TRUE(cluster_.RunUntil([&] { return acked.has_value(); }));
  }

  // A read by a client whose rack contains the brokers `nearby`.
  static ReadSpec From(int64_t offset, std::set<NodeId> nearby) {
    ReadSpec spec;
    spec.from = Offset(offset);
    spec.bytes_max = 1 << 20;
    spec.nearby = std::make_shared<const std::set<NodeId>>(std::move(nearby));
    return spec;
  }
  absl::StatusOr<ReadResult> Read(NodeId node, ReadSpec spec) {
    std::optional<absl::StatusOr<ReadResult>> result;
    cluster_.PartitionOn(node, "t")->Read(
        std::move(spec), [&](absl::StatusOr<ReadResult> read) { result = std::move(read); });
    EXPECT_TRUE(cluster_.RunUntil([&] { return result.has_value(); }));
    return *std::move(result);
  }
  std::optional<Errc> ErrorOf(NodeId node, ReadSpec spec) {
    return ErrorIn(Read(node, std::move(spec)));
  }
  // Whether the follower knows that `offset` is committed.
  bool CanServe(NodeId node, int64_t offset) {
    const auto forecast = cluster_.PartitionOn(node, "t")->Forecast(From(offset, {node}));
    return forecast.ok() && forecast->bytes > 0;
  }

  TestCluster cluster_{3};
  NodeId leader_, near_, far_;
};

TEST_F(NearbyReadsTest, TheLeaderSendsTheClientToTheReplicaInItsRackWhichServesIt) {
  const absl::StatusOr<ReadResult> sent = Read(leader_, From(0, {near_}));
  ASSERT_TRUE(sent.ok()) << sent.status();
  EXPECT_EQ(sent->read_from, near_);
  EXPECT_THAT(sent->batches, IsEmpty());
  ASSERT_TRUE(cluster_.RunUntil([&] { return CanServe(near_, 0); }));
  const absl::StatusOr<ReadResult> served = Read(near_, From(0, {near_}));
  ASSERT_TRUE(served.ok()) << served.status();
  EXPECT_EQ(served->read_from, kNoNode);
  EXPECT_EQ(served->high_watermark, Offset(1));
  EXPECT_THAT(served->batches, SizeIs(1));
}

TEST_F(NearbyReadsTest, AClientNearTheLeaderOrNearNoReplicaReadsFromTheLeader) {
  for (const std::set<NodeId>& nearby : {std::set{leader_, near_}, std::set<NodeId>{}}) {
    const absl::StatusOr<ReadResult> read = Read(leader_, From(0, nearby));
    ASSERT_TRUE(read.ok()) << read.status();
    EXPECT_EQ(read->read_from, kNoNode);
    EXPECT_THAT(read->batches, SizeIs(1));
  }
}

TEST_F(NearbyReadsTest, AReplicaOutsideTheIsrIsNotPreferred) {
  cluster_.Kill(near_);
  ASSERT_TRUE(cluster_.RunUntil([&] { return cluster_.IsrOf("t").size() == 2; }));
  EXPECT_EQ(Read(leader_, From(0, {near_}))->read_from, kNoNode);
  EXPECT_EQ(Read(leader_, From(0, {near_, far_}))->read_from, far_);
}

TEST_F(NearbyReadsTest, AFollowerWakesItsReadersWhenItLearnsOfACommit) {
  ASSERT_TRUE(cluster_.RunUntil([&] { return CanServe(near_, 0); }));
  EXPECT_THAT(Read(near_, From(1, {near_}))->batches, IsEmpty());
  size_t woken = 0;
  const auto partition = cluster_.PartitionOn(near_, "t");
  const Partition::WatchId watch = partition->Watch([&](size_t bytes) { woken += bytes; });
  Write("two");
  ASSERT_TRUE(cluster_.RunUntil([&] { return woken > 0; }));
  const absl::StatusOr<ReadResult> read = Read(near_, From(1, {near_}));
  ASSERT_TRUE(read.ok()) << read.status();
  EXPECT_THAT(read->batches, SizeIs(1));
  partition->Unwatch(watch);
}

TEST_F(NearbyReadsTest, FollowersRejectReadsThatTheyCannotServe) {
  EXPECT_EQ(ErrorOf(near_, From(0, {far_})), Errc::kNotLeader);
  EXPECT_EQ(ErrorOf(near_, From(7, {near_})), Errc::kLeaderNotReady);
  EXPECT_EQ(ErrorOf(leader_, From(7, {near_})), Errc::kOffsetOutOfRange);
  ReadSpec newer = From(0, {near_});
  newer.current_leader_epoch = Term(1000);
  EXPECT_EQ(ErrorOf(near_, newer), Errc::kUnknownLeaderEpoch);
  ReadSpec older = From(0, {near_});
  older.current_leader_epoch = Term(0);
  EXPECT_EQ(ErrorOf(near_, older), Errc::kFencedLeaderEpoch);
}

TEST_F(NearbyReadsTest, AFollowerWithoutALeaderServesNoReads) {
  cluster_.Kill(leader_);
  cluster_.Kill(far_);
  ASSERT_TRUE(cluster_.RunUntil(
      [&] { return !cluster_.PartitionOn(near_, "t")->Forecast(From(0, {near_})).ok(); }));
  EXPECT_EQ(ErrorOf(near_, From(0, {near_})), Errc::kNotLeader);
}

}  // namespace
}  // namespace garam
