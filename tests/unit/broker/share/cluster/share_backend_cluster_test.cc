// ClusterShareBackend inside whole brokers.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/share/cluster/share_call_server.h"
#include "broker/share/share_service.h"
#include "common/records/batch_bytes.h"
#include "common/testing/status_matchers.h"
#include "tests/unit/broker/gateway/fake_broker.h"
#include "tests/unit/broker/test_cluster.h"

namespace garam {
namespace {

class ShareBackendClusterTest : public ::testing::Test {
 protected:
  void SetUp() override {
    cluster_.StartAll();
    ASSERT_TRUE(cluster_.CreateTopic("jobs"));
  }

  ShareBackend& backend(int node) { return cluster_.core(NodeId(node)).shares().backend(); }

  template <class Result>
  Result Await(const std::function<void(absl::AnyInvocable<void(Result) &&>)>& start) {
    std::optional<Result> result;
    start([&result](Result given) { result = std::move(given); });
    EXPECT_FALSE(result.has_value()) << "the completion ran inside the call";
    EXPECT_TRUE(cluster_.RunUntil([&] { return result.has_value(); }));
    return std::move(result).value();
  }

  TestCluster cluster_{3};
};

TEST_F(ShareBackendClusterTest, NoGroupExistsWithoutTheOffsetsTopic) {
  const auto state = Await<absl::StatusOr<ShareState>>(
      [&](auto done) { backend(2).Load({"workers"}, {Term(1), 1}, 0, std::move(done)); });
  EXPECT_THAT(state, FailsWith(Errc::kGroupNotFound));
}

TEST_F(ShareBackendClusterTest, AGroupIsNotReportedMissingFromMetadataThatMayBeStale) {
  cluster_.Kill(NodeId(1));
  cluster_.Kill(NodeId(3));
  const auto state = Await<absl::StatusOr<ShareState>>(
      [&](auto done) { backend(2).Load({"workers"}, {Term(1), 1}, 0, std::move(done)); });
  EXPECT_THAT(state, FailsWith(Errc::kTimedOut));
}

TEST_F(ShareBackendClusterTest, EveryBrokerFindsEndOffsets) {
  std::optional<Offset> acknowledged;
  ASSERT_TRUE(cluster_.Produce("jobs", "value", &acknowledged));
  ASSERT_TRUE(cluster_.RunUntil([&] { return acknowledged.has_value(); }));
  for (const int node : {1, 2, 3}) {
    const auto ends = Await<std::vector<absl::StatusOr<ShareBackend::LogEnd>>>([&](auto done) {
      backend(node).FindEndOffsets({{"other", 0}, {"jobs", 0}, {"jobs", 1}}, 0, std::move(done));
    });
    EXPECT_EQ(ends.at(1).value().offset, Offset(1));
    EXPECT_FALSE(ends.at(1).value().epochs.empty());
    EXPECT_THAT(ends, ::testing::ElementsAre(FailsWith(Errc::kUnknownTopic), ::testing::_,
                                             FailsWith(Errc::kUnknownTopic)));
  }
}

TEST_F(ShareBackendClusterTest, SettingsAreCachedUntilTheMetadataChanges) {
  const std::shared_ptr<const ShareSettings> settings = backend(1).SettingsOf("a", 0);
  EXPECT_EQ(backend(1).SettingsOf("b", 0), settings);
  ASSERT_TRUE(cluster_.CreateTopic("more"));
  EXPECT_NE(backend(1).SettingsOf("a", 0), settings);
}

TEST_F(ShareBackendClusterTest, ALetterWaitsWhileItsRecordCannotBeRead) {
  ASSERT_TRUE(cluster_.CreateTopic("dlq.jobs", {{"errors.deadletterqueue.group.enable", "true"}}));
  ASSERT_THAT(
      cluster_.Alter(
          {.group = "workers",
           .edits = {{"errors.deadletterqueue.topic.name", ConfigOp::kSet, "dlq.jobs"},
                     {"errors.deadletterqueue.copy.record.enable", ConfigOp::kSet, "true"}}}),
      IsOk());
  ASSERT_TRUE(cluster_.RunUntil(
      [&] { return backend(1).SettingsOf("workers", 0)->dead_letter_copies_record; }));
  std::string batch(RecordBatchView::kHeaderBytes, '\0');
  AppendRecord(batch, 0, std::nullopt, "job");
  FinishBatch(batch, 1, 0);
  const auto source = std::make_shared<FakePartition>("jobs", TopicId(), 0, 0);
  source->Append(Bytes::Take(std::move(batch)));
  const auto write = [&](auto done) {
    backend(1).WriteDeadLetters(
        "workers", source, {{Offset(0), Offset(0), DeliveryState::kArchiving, 1}}, std::move(done));
  };
  source->read_error = MakeError(Errc::kStorage, "too many open files");
  EXPECT_THAT(Await<absl::StatusOr<Offset>>(write), FailsWith(Errc::kStorage));
  source->read_error = absl::OkStatus();
  EXPECT_EQ(Await<absl::StatusOr<Offset>>(write), absl::StatusOr<Offset>(Offset(0)));
}

TEST_F(ShareBackendClusterTest, ACallThatAwaitsATakeoverDoesNotKeepThePartitionOfAKilledBroker) {
  const std::string topic(kOffsetsTopic);
  ASSERT_TRUE(cluster_.CreateTopic(topic));
  const auto call_waits = [&](NodeId node) {
    if (!cluster_.running(node)) return false;
    const ShareCallServer server({{nullptr},
                                  cluster_.clock(),
                                  [&](RaftGroupId) { return cluster_.PartitionOn(node, topic); },
                                  nullptr,
                                  nullptr});
    const auto waits = std::make_shared<bool>(true);
    server.Serve({ShareCall()}, 0, [waits](const auto&) { *waits = false; });
    return *waits;
  };
  cluster_.Kill(cluster_.LeaderOf(topic));
  NodeId elected = kNoNode;
  ASSERT_TRUE(cluster_.RunUntil([&] {
    for (const int node : {1, 2, 3}) {
      if (call_waits(NodeId(node))) elected = NodeId(node);
    }
    return elected != kNoNode;
  }));
  const std::weak_ptr<Partition> partition = cluster_.PartitionOn(elected, topic);
  // An OffsetFetch request owns the partition while it waits.
  partition.lock()->AwaitCoordinator([owner = partition.lock()](const auto&) { ADD_FAILURE(); });
  cluster_.Kill(elected);
  EXPECT_TRUE(partition.expired());
}

TEST_F(ShareBackendClusterTest, MalformedAndUnexpectedMessagesFromAPeerAreHarmless) {
  for (const ShareMessage& message :
       {ShareMessage{false, 0, 1, "\xff"}, ShareMessage{true, 99, 1, "\xff"}}) {
    cluster_.core(NodeId(1)).events().OnShareMessage(NodeId(2), 0, message);
  }
  const auto ends = Await<std::vector<absl::StatusOr<ShareBackend::LogEnd>>>(
      [&](auto done) { backend(2).FindEndOffsets({{"jobs", 0}}, 0, std::move(done)); });
  EXPECT_EQ(ends.at(0).value().offset, Offset(0));
}

}  // namespace
}  // namespace garam
