// Markers and joins, sent to fake peers whose responses the test controls.
#include "broker/transactions/transaction_calls.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/testing/fake_executor.h"
#include "common/types/group_partition.h"
#include "tests/unit/broker/peers/no_peers.h"
#include "tests/unit/coordinator/metadata/cluster_fixture.h"

namespace garam {
namespace {

using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::SizeIs;

constexpr TransactionMarker kMarker{.producer_id = 7,
                                    .producer_epoch = 1,
                                    .coordinator_epoch = 3,
                                    .result = TransactionResult::kCommit};

class TransactionCallsTest : public ClusterFixture {
 protected:
  // A message that has no response yet.
  struct Message {
    NodeId to;
    std::vector<TransactionCall> calls;
    TransactionsDone done;
  };
  class Peers : public NoPeers {
   public:
    explicit Peers(std::vector<Message>& sent) : sent_(sent) {}
    void AskTransactions(NodeId node, std::vector<TransactionCall> calls,
                         TransactionsDone done) override {
      sent_.push_back({node, std::move(calls), std::move(done)});
    }

   private:
    std::vector<Message>& sent_;
  };

  TransactionCallsTest() {
    StartNewCluster(3);
    for (const char* topic : {"a", "b"}) Create({.name = topic, .num_partitions = 4});
    Create({.name = std::string(kTransactionsTopic), .num_partitions = 5});
    ForEachPartition([this](const PartitionImage& partition) { leaders_[partition.group] = 2; });
  }
  ~TransactionCallsTest() override { calls_.Stop(); }

  RaftGroupId GroupOf(std::string_view topic, int32_t partition) const {
    return image_->FindTopic(topic)->Find(partition)->group;
  }
  MonoTime In(int milliseconds) const { return clock_.Mono() + Millis(milliseconds); }

  void SendMarkers(const std::vector<TopicPartition>& partitions, int milliseconds = 5000) {
    calls_.WriteMarkers(
        kMarker, partitions, In(milliseconds),
        [this](TransactionCallResult result) { results_.push_back(std::move(result)); });
    executor_.RunReady();
  }
  void Join(const TransactionJoin& join) {
    calls_.Join(join, In(5000),
                [this](TransactionCallResult result) { results_.push_back(std::move(result)); });
    executor_.RunReady();
  }
  // Responds to every call in flight with `status`.
  void Respond(const absl::Status& status) {
    for (Message& message : std::exchange(sent_, {})) {
      std::move(message.done)(TransactionCallResults(message.calls.size(), {status}));
    }
    executor_.RunReady();
  }
  // Completes the pending metadata catch-up, and lets the calls retry.
  void CatchUp(const absl::Status& status) {
    ASSERT_THAT(catch_ups_, SizeIs(1));
    std::move(std::exchange(catch_ups_, {}).front())(status);
    executor_.RunFor(Millis(50));
  }

  FakeClock clock_;
  FakeExecutor executor_{clock_};
  std::map<RaftGroupId, int32_t> leaders_;
  std::vector<Message> sent_;
  std::vector<TransactionCallResult> results_;
  std::vector<absl::AnyInvocable<void(absl::Status) &&>> catch_ups_;
  Peers peers_{sent_};
  TransactionCalls calls_{
      {executor_, clock_, NodeId(1), peers_, [this] { return image_; },
       [this](RaftGroupId group) { return NodeId(leaders_.at(group)); },
       [this](std::vector<TransactionCall> calls, TransactionsDone done) {
         sent_.push_back({NodeId(1), std::move(calls), std::move(done)});
       },
       [this](auto done) { catch_ups_.push_back(std::move(done)); }, [] { return true; }},
      {.pending_max = 20, .calls_max = 6, .messages_max = 2}};
};

TEST_F(TransactionCallsTest, ConcurrentMarkersForOneBrokerShareAMessage) {
  leaders_[GroupOf("b", 0)] = 3;
  leaders_[GroupOf("b", 1)] = 1;
  for (int i = 0; i < 2; ++i) {
    calls_.WriteMarkers(
        kMarker, {{"a", 0}, {"b", 0}, {"a", 1}, {"b", 1}}, In(5000),
        [this](TransactionCallResult result) { results_.push_back(std::move(result)); });
  }
  executor_.RunReady();
  ASSERT_THAT(sent_, SizeIs(3));
  EXPECT_EQ(sent_[0].to, NodeId(1)) << "this broker serves its own calls";
  EXPECT_EQ(sent_[1].to, NodeId(2));
  const TransactionCall first{GroupOf("a", 0), kMarker};
  const TransactionCall second{GroupOf("a", 1), kMarker};
  EXPECT_THAT(sent_[1].calls, ElementsAre(first, second, first, second));
  EXPECT_THAT(sent_[2].calls, SizeIs(2));
  Respond(absl::OkStatus());
  EXPECT_THAT(results_, ElementsAre(TransactionCallResult(4), TransactionCallResult(4)));
}

TEST_F(TransactionCallsTest, ALeaderThatMovedIsFoundAgain) {
  SendMarkers({{"a", 0}, {"a", 1}});
  leaders_[GroupOf("a", 0)] = 3;
  std::move(sent_[0].done)(
      TransactionCallResults{{MakeError(Errc::kNotLeader, "")}, {absl::OkStatus()}});
  sent_.clear();
  executor_.RunFor(Millis(50));
  ASSERT_THAT(sent_, SizeIs(1)) << "only the failed call is retried";
  EXPECT_EQ(sent_[0].to, NodeId(3));
  EXPECT_THAT(sent_[0].calls, ElementsAre(TransactionCall{GroupOf("a", 0), kMarker}));
  EXPECT_THAT(results_, IsEmpty());
  Respond(absl::OkStatus());
  EXPECT_THAT(results_, ElementsAre(TransactionCallResult(2)));
}

TEST_F(TransactionCallsTest, AnUnreachableBrokerIsRetriedUntilTheDeadline) {
  SendMarkers({{"a", 0}}, 300);
  for (int i = 0; i < 20; ++i) {
    for (Message& message : std::exchange(sent_, {})) {
      std::move(message.done)(absl::UnavailableError("connection refused"));
    }
    executor_.RunFor(Millis(20));
  }
  ASSERT_THAT(results_, SizeIs(1));
  EXPECT_THAT(results_[0], ElementsAre(HasErrc(Errc::kTimedOut)));
  EXPECT_THAT(sent_, IsEmpty());
}

TEST_F(TransactionCallsTest, ANonRetriableErrorIsFinal) {
  SendMarkers({{"a", 0}});
  Respond(MakeError(Errc::kTransactionCoordinatorFenced, ""));
  ASSERT_THAT(results_, SizeIs(1));
  EXPECT_THAT(results_[0], ElementsAre(HasErrc(Errc::kTransactionCoordinatorFenced)));
}

TEST_F(TransactionCallsTest, AMarkerWaitsForATopicThatStaleMetadataLacks) {
  SendMarkers({{"new", 0}}, 60'000);
  for (int i = 0; i < 10; ++i) {
    executor_.RunFor(Millis(2000));
    CatchUp(MakeError(Errc::kTimedOut, "no controller"));
  }
  EXPECT_THAT(results_, IsEmpty());
  Create({.name = "new", .num_partitions = 1});
  leaders_[GroupOf("new", 0)] = 2;
  CatchUp(absl::OkStatus());
  ASSERT_THAT(sent_, SizeIs(1));
  EXPECT_THAT(sent_[0].calls, ElementsAre(TransactionCall{GroupOf("new", 0), kMarker}));
}

TEST_F(TransactionCallsTest, OnlyMetadataNewerThanTheCallProvesADeletion) {
  SendMarkers({{"gone", 0}});
  SendMarkers({{"a", 4}});  // The partition may have been added after the controller responded.
  CatchUp(absl::OkStatus());
  ASSERT_THAT(results_, SizeIs(1));
  EXPECT_THAT(results_[0], ElementsAre(HasErrc(Errc::kUnknownTopic)));
  CatchUp(absl::OkStatus());
  EXPECT_THAT(results_, SizeIs(2));
}

TEST_F(TransactionCallsTest, AProducerIsRefusedOnlyIfUpToDateMetadataLacksTheTransactionLog) {
  image_ = MetadataImage::Empty();
  const TransactionJoin join{"orders", {7, 1}, {{"a", 0}}};
  Join(join);
  executor_.RunFor(Millis(5000));
  CatchUp(MakeError(Errc::kTimedOut, "no controller"));
  Join(join);
  CatchUp(absl::OkStatus());
  EXPECT_THAT(results_, ElementsAre(ElementsAre(HasErrc(Errc::kTimedOut)),
                                    ElementsAre(HasErrc(Errc::kInvalidProducerIdMapping))));
}

TEST_F(TransactionCallsTest, MessagesAndPendingCallsAreBounded) {
  for (int i = 0; i < 5; ++i) SendMarkers({{"a", 0}, {"a", 1}, {"a", 2}, {"a", 3}});
  EXPECT_THAT(sent_, SizeIs(2)) << "the others wait";
  SendMarkers({{"a", 0}});
  ASSERT_THAT(results_, SizeIs(1));
  EXPECT_THAT(results_[0], ElementsAre(HasErrc(Errc::kThrottled)));
  while (!sent_.empty()) {
    for (const Message& message : sent_) EXPECT_LE(message.calls.size(), 6);
    Respond(absl::OkStatus());
  }
  ASSERT_THAT(results_, SizeIs(6));
  EXPECT_EQ(results_[5], TransactionCallResult(4));
}

TEST_F(TransactionCallsTest, AJoinGoesToTheLeaderOfTheCoordinatorsPartition) {
  const RaftGroupId coordinator = GroupOf(kTransactionsTopic, GroupPartition("orders", 5));
  leaders_[coordinator] = 3;
  const TransactionJoin join{"orders", {7, 1}, {{"a", 0}, {"b", 2}}, true};
  Join(join);
  ASSERT_THAT(sent_, SizeIs(1));
  EXPECT_EQ(sent_[0].to, NodeId(3));
  EXPECT_THAT(sent_[0].calls, ElementsAre(TransactionCall{coordinator, join}));
  Respond(MakeError(Errc::kInvalidProducerIdMapping, ""));
  ASSERT_THAT(results_, SizeIs(1));
  EXPECT_THAT(results_[0], SizeIs(2));
  EXPECT_THAT(results_[0], Each(HasErrc(Errc::kInvalidProducerIdMapping)));
}

TEST_F(TransactionCallsTest, AJoinIsRetriedBrieflyWhileThePreviousTransactionCompletes) {
  const absl::Status ending = MakeError(Errc::kConcurrentTransactions, "");
  Join({"orders", {7, 1}, {{"a", 0}}});
  Respond(ending);
  executor_.RunFor(Millis(30));
  Respond(absl::OkStatus());
  EXPECT_THAT(results_, ElementsAre(TransactionCallResult(1)));
  Join({"orders", {7, 1}, {{"a", 0}}});
  for (int i = 0; i < 8; ++i) {
    Respond(ending);
    executor_.RunFor(Millis(20));
  }
  ASSERT_THAT(results_, SizeIs(2)) << "then the client must retry";
  EXPECT_THAT(results_[1], ElementsAre(HasErrc(Errc::kConcurrentTransactions)));
}

TEST_F(TransactionCallsTest, ProducersThatWaitDoNotUseUpTheMessagesOfOthers) {
  const TransactionJoin stuck{"orders", {7, 1}, {{"a", 0}}};
  Join(stuck);
  executor_.RunFor(Millis(100));
  Respond(MakeError(Errc::kConcurrentTransactions, ""));
  for (int i = 0; i < 5; ++i) Join(stuck);
  ASSERT_THAT(sent_, SizeIs(2)) << "the others wait";
  Join({"orders", {8, 1}, {{"a", 0}}});
  ASSERT_THAT(sent_, SizeIs(3));
  EXPECT_THAT(sent_[2].calls, SizeIs(1));
}

TEST_F(TransactionCallsTest, MarkersOfASlowPartitionUseTheSlowLaneUntilItRecovers) {
  SendMarkers({{"a", 0}});
  Respond(MakeError(Errc::kTimedOut, ""));
  ASSERT_THAT(sent_, SizeIs(1)) << "it only missed the response, and is repeated at once";
  executor_.RunFor(Millis(100));
  Respond(MakeError(Errc::kTimedOut, ""));
  SendMarkers({{"a", 0}, {"a", 1}});
  EXPECT_THAT(sent_, SizeIs(2));
  Respond(absl::OkStatus());
  SendMarkers({{"a", 0}, {"a", 1}});
  EXPECT_THAT(sent_, SizeIs(1));
}

TEST_F(TransactionCallsTest, AMarkerThatKeepsBeingRefusedBacksOff) {
  SendMarkers({{"a", 0}});
  size_t attempts = 0;
  for (int i = 0; i < 250; ++i) {
    attempts += sent_.size();
    Respond(MakeError(Errc::kNotEnoughReplicas, ""));
    executor_.RunFor(Millis(20));
  }
  EXPECT_GT(attempts, 25);
  EXPECT_LT(attempts, 60);
}

TEST_F(TransactionCallsTest, StopFailsPendingCalls) {
  SendMarkers({{"a", 0}});
  calls_.Stop();
  ASSERT_THAT(results_, SizeIs(1));
  EXPECT_THAT(results_[0], ElementsAre(HasErrc(Errc::kShuttingDown)));
  Respond(absl::OkStatus());
  EXPECT_THAT(results_, SizeIs(1));
}

}  // namespace
}  // namespace garam
