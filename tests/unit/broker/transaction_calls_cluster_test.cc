// Transactions over several partitions in a test cluster: markers and transactional offset commits.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/status.h"
#include "common/testing/status_matchers.h"
#include "coordinator/groups/group_coordinator.h"
#include "tests/unit/broker/batch_builder.h"
#include "tests/unit/broker/test_cluster.h"

namespace garam {
namespace {

using ::testing::ElementsAre;
using ::testing::Pair;

const std::string kOffsets(kOffsetsTopic);

class TransactionCallsClusterTest : public ::testing::Test {
 protected:
  void SetUp() override {
    cluster_.StartAll();
    for (const std::string& topic : {std::string("a"), std::string("b"), kOffsets}) {
      ASSERT_TRUE(cluster_.CreateTopic(topic));
    }
  }

  std::shared_ptr<Partition> Leader(const std::string& topic) {
    EXPECT_TRUE(cluster_.RunUntil([&] { return cluster_.LeaderOf(topic) != kNoNode; }));
    return cluster_.PartitionOn(cluster_.LeaderOf(topic), topic);
  }
  void Write(const std::string& topic) {
    BatchBuilder batch;
    batch.more_attributes = 0x10;  // Transactional.
    batch.producer_id = kProducer.id;
    batch.producer_epoch = kProducer.epoch;
    batch.base_sequence = sequences_[topic]++;
    std::optional<bool> stored;
    Leader(topic)->ProduceInTransaction(
        Leader(topic)->EnterTransaction(kProducer, batch.base_sequence), batch.Build(), Acks::kAll,
        In(30'000), [&](const absl::StatusOr<ProduceResult>& result) { stored = result.ok(); });
    ASSERT_TRUE(cluster_.RunUntil([&] { return stored.has_value(); }));
    ASSERT_TRUE(*stored);
    ASSERT_TRUE(Leader(topic)->HasOpenTransaction(kProducer.id, kProducer.epoch));
  }
  // Returns the result of `query` on the group coordinator, or nullopt if no coordinator leads.
  template <class T>
  std::optional<T> QueryGroups(const std::function<std::optional<T>(GroupCoordinator&)>& query) {
    std::optional<T> response;
    const NodeId leader = cluster_.LeaderOf(kOffsets);
    if (leader == kNoNode) return response;
    cluster_.PartitionOn(leader, kOffsets)->WithGroups([&](GroupCoordinator& groups) {
      if (groups.leads()) response = query(groups);
    });
    return response;
  }
  void CommitOffset(int64_t offset) {
    std::optional<absl::Status> done;
    ASSERT_TRUE(cluster_.RunUntil([&] {
      return QueryGroups<bool>([&](GroupCoordinator& groups) -> std::optional<bool> {
               GroupCoordinator::OffsetCommit commit;
               commit.producer = kProducer;
               commit.permit = Leader(kOffsets)->EnterTransaction(kProducer, -1);
               commit.offsets.push_back({{"a", 0}, {.offset = Offset(offset)}});
               groups.CommitOffsets("g", std::move(commit),
                                    [&](absl::Status status) { done = std::move(status); });
               return true;
             })
          .has_value();
    }));
    ASSERT_TRUE(cluster_.RunUntil([&] { return done.has_value(); }));
    ASSERT_TRUE(done->ok()) << *done;
  }
  // Runs until the coordinator reports this committed offset and this pending state.
  bool AwaitOffset(int64_t offset, bool pending) {
    return cluster_.RunUntil([&] {
      return QueryGroups<bool>([&](GroupCoordinator& groups) -> std::optional<bool> {
               const auto offsets = groups.OffsetsOf("g");
               const bool exists = *offsets != nullptr && (*offsets)->contains({"a", 0});
               const int64_t committed = exists ? (*offsets)->at({"a", 0}).offset.value() : -1;
               if (committed != offset || groups.HasPending("g", {"a", 0}) != pending)
                 return std::nullopt;
               return true;
             })
          .has_value();
    });
  }
  std::vector<absl::Status> End(NodeId sender, const std::vector<std::string>& topics,
                                TransactionResult result) {
    std::vector<TopicPartition> partitions;
    for (const std::string& topic : topics) partitions.emplace_back(topic, 0);
    std::optional<std::vector<absl::Status>> response;
    cluster_.core(sender).WriteMarkers(
        {.producer_id = kProducer.id,
         .producer_epoch = kProducer.epoch,
         .coordinator_epoch = 1,
         .result = result},
        partitions, In(10'000), 0, [&](const std::vector<absl::Status>& done) { response = done; });
    EXPECT_TRUE(cluster_.RunUntil([&] { return response.has_value(); }));
    return response.value_or(std::vector<absl::Status>());
  }
  MonoTime In(int milliseconds) { return cluster_.clock().Mono() + Millis(milliseconds); }

  static constexpr ProducerIdentity kProducer{7, 0};
  std::map<std::string, int32_t> sequences_;
  TestCluster cluster_{3};
};

TEST_F(TransactionCallsClusterTest, EveryBrokerRoutesMarkersToTheLeaders) {
  for (int32_t node = 1; node <= 3; ++node) {
    Write("a");
    Write("b");
    ASSERT_FALSE(HasFailure());
    EXPECT_THAT(End(NodeId(node), {"a", "b"}, TransactionResult::kAbort),
                ElementsAre(absl::OkStatus(), absl::OkStatus()));
    EXPECT_FALSE(Leader("a")->HasOpenTransaction(kProducer.id, kProducer.epoch));
    EXPECT_FALSE(Leader("b")->HasOpenTransaction(kProducer.id, kProducer.epoch));
  }
}

TEST_F(TransactionCallsClusterTest, AMarkerReachesTheSuccessorOfADeadLeader) {
  Write("a");
  const NodeId dead = cluster_.LeaderOf("a");
  cluster_.Kill(dead);
  EXPECT_THAT(End(NodeId(dead.value() % 3 + 1), {"a"}, TransactionResult::kCommit),
              ElementsAre(absl::OkStatus()));
  EXPECT_NE(cluster_.LeaderOf("a"), dead);
}

TEST_F(TransactionCallsClusterTest, OnlyTheControllerConfirmsThatATopicIsDeleted) {
  cluster_.Kill(NodeId(2));
  cluster_.Kill(NodeId(3));
  EXPECT_THAT(End(NodeId(1), {"unknown"}, TransactionResult::kCommit),
              ElementsAre(FailsWith(Errc::kTimedOut)));
  cluster_.StartAll();
  for (int32_t node = 1; node <= 3; ++node) {
    EXPECT_THAT(End(NodeId(node), {"unknown"}, TransactionResult::kCommit),
                ElementsAre(FailsWith(Errc::kUnknownTopic)));
  }
}

// Meanwhile the topic may have been deleted and created again on other brokers.
TEST_F(TransactionCallsClusterTest, MetadataFromBeforeARestartRoutesNoMarker) {
  ASSERT_TRUE(cluster_.Move("a", {NodeId(1)}));
  for (int32_t node = 1; node <= 3; ++node) cluster_.Kill(NodeId(node));
  cluster_.Start(NodeId(1));
  ASSERT_TRUE(cluster_.RunUntil([&] { return cluster_.LeaderOf("a") == NodeId(1); }));
  EXPECT_THAT(End(NodeId(1), {"a"}, TransactionResult::kCommit),
              ElementsAre(FailsWith(Errc::kTimedOut)));
  cluster_.StartAll();
  EXPECT_THAT(End(NodeId(1), {"a"}, TransactionResult::kCommit), ElementsAre(IsOk()));
}

TEST_F(TransactionCallsClusterTest, ABlockedMarkerDoesNotDelayOthersInItsMessage) {
  const NodeId leader = cluster_.LeaderOf("a");
  ASSERT_TRUE(cluster_.Move("b", {leader}));
  ASSERT_EQ(cluster_.LeaderOf("a"), leader);
  for (int32_t node = 1; node <= 3; ++node) {
    if (NodeId(node) != leader) cluster_.StallDisk(NodeId(node), In(400));
  }
  std::map<std::string, absl::Status> results;
  for (const char* topic : {"a", "b"}) {
    cluster_.core(leader).WriteMarkers(
        {.producer_id = 7, .producer_epoch = 0, .coordinator_epoch = 1}, {{topic, 0}}, In(10'000),
        0, [&results, topic](const std::vector<absl::Status>& done) { results[topic] = done[0]; });
  }
  ASSERT_TRUE(cluster_.RunUntil([&] { return !results.empty(); }));
  EXPECT_THAT(results, ElementsAre(Pair("b", IsOk())));
  ASSERT_TRUE(cluster_.RunUntil([&] { return results.size() == 2; }));
  EXPECT_THAT(results["a"], IsOk());
}

TEST_F(TransactionCallsClusterTest, PendingOffsetsSurviveACoordinatorChange) {
  CommitOffset(5);
  EXPECT_TRUE(AwaitOffset(-1, true));
  cluster_.Kill(cluster_.LeaderOf(kOffsets));
  EXPECT_TRUE(AwaitOffset(-1, true));
  EXPECT_THAT(End(cluster_.LeaderOf(kOffsets), {kOffsets}, TransactionResult::kCommit),
              ElementsAre(absl::OkStatus()));
  EXPECT_TRUE(AwaitOffset(5, false));
  CommitOffset(6);
  EXPECT_TRUE(AwaitOffset(5, true));
  EXPECT_THAT(End(cluster_.LeaderOf(kOffsets), {kOffsets}, TransactionResult::kAbort),
              ElementsAre(absl::OkStatus()));
  EXPECT_TRUE(AwaitOffset(5, false));
}

}  // namespace
}  // namespace garam
