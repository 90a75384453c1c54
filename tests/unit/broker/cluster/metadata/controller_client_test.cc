#include "broker/cluster/metadata/controller_client.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/status.h"
#include "common/testing/fake_executor.h"

namespace garam {
namespace {

using ::testing::SizeIs;

class ControllerClientTest : public ::testing::Test {
 protected:
  // The broker is the controller itself, and returns these replies in order.
  std::vector<absl::Status> Delete(std::vector<absl::StatusOr<ControllerReply>> replies) {
    ControllerClient client({executor_, clock_, NodeId(1), [] { return NodeId(1); },
                             [] { return LogIndex(9); },
                             [&replies, next = size_t{0}](const std::string&, auto done) mutable {
                               std::move(done)(EncodeControllerReply(replies[next++]));
                             }});
    std::vector<absl::Status> statuses;
    client.Call(DeleteTopics{{TopicId()}}, clock_.Mono() + Millis(1000),
                [&statuses](absl::StatusOr<ControllerResult> result) {
                  ASSERT_TRUE(result.ok()) << result.status();
                  statuses = std::get<DeleteTopics::Reply>(*result);
                });
    executor_.RunFor(Millis(500));
    client.Stop();
    return statuses;
  }

  const ControllerReply unknown_topic_{
      DeleteTopics::kNumber, LogIndex(5),
      DeleteTopics::Reply{MakeError(Errc::kUnknownTopicId, "gone")}};
  FakeClock clock_;
  FakeExecutor executor_{clock_};
};

TEST_F(ControllerClientTest, AnUnknownTopicOnARetryCountsAsDeleted) {
  const auto statuses =
      Delete({MakeError(Errc::kNoController, "it has just lost its leadership"), unknown_topic_});
  ASSERT_THAT(statuses, SizeIs(1));
  EXPECT_TRUE(statuses[0].ok()) << statuses[0];
}

TEST_F(ControllerClientTest, AnUnknownTopicOnTheFirstAttemptIsAnError) {
  const auto statuses = Delete({unknown_topic_});
  ASSERT_THAT(statuses, SizeIs(1));
  EXPECT_EQ(ErrcOf(statuses[0]), Errc::kUnknownTopicId);
}

TEST_F(ControllerClientTest, ACallEndsWhenTheAwaitedEntryIsNotACommand) {
  LogIndex applied(4);
  ControllerClient client({executor_, clock_, NodeId(1), [] { return NodeId(1); },
                           [&applied] { return applied; },
                           [this](const std::string&, auto done) {
                             std::move(done)(EncodeControllerReply(unknown_topic_));
                           }});
  bool succeeded = false;
  client.Call(DeleteTopics{{TopicId()}}, clock_.Mono() + Millis(1000),
              [&](const absl::StatusOr<ControllerResult>& result) { succeeded = result.ok(); });
  executor_.RunFor(Millis(100));
  EXPECT_FALSE(succeeded);
  applied = unknown_topic_.index;  // Without OnApplied.
  executor_.RunFor(Millis(100));
  EXPECT_TRUE(succeeded);
  client.Stop();
}

TEST_F(ControllerClientTest, ProducerIdsDoNotWaitForTheLocalImage) {
  const ControllerReply reply{AllocateProducerIds::kNumber, LogIndex(5), ProducerIdBlock{}};
  ControllerClient client(
      {executor_, clock_, NodeId(1), [] { return NodeId(1); }, [] { return LogIndex(4); },
       [&reply](const std::string&, auto done) { std::move(done)(EncodeControllerReply(reply)); }});
  bool succeeded = false;
  client.Call(AllocateProducerIds{1}, clock_.Mono() + Millis(1000),
              [&](const absl::StatusOr<ControllerResult>& result) { succeeded = result.ok(); });
  executor_.RunFor(Millis(100));
  EXPECT_TRUE(succeeded);
  client.Stop();
}

}  // namespace
}  // namespace garam
