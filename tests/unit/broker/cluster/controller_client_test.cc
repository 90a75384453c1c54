#include "broker/cluster/controller_client.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/status.h"
#include "common/testing/fake_executor.h"

namespace garam {
namespace {

using ::testing::SizeIs;

class ControllerClientTest : public ::testing::Test {
 protected:
  // The broker is the controller itself, and gives these answers one after the other.
  std::vector<absl::Status> Delete(std::vector<absl::StatusOr<ControllerReply>> answers) {
    ControllerClient client({executor_, clock_, NodeId(1), [] { return NodeId(1); },
                             [] { return LogIndex(9); },
                             [&answers, next = size_t{0}](const std::string&, auto done) mutable {
                               std::move(done)(EncodeControllerReply(answers[next++]));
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

  const ControllerReply gone_{DeleteTopics::kNumber, LogIndex(5),
                              DeleteTopics::Reply{MakeError(Errc::kUnknownTopicId, "gone")}};
  FakeClock clock_;
  FakeExecutor executor_{clock_};
};

TEST_F(ControllerClientTest, WhatIsGoneAtTheSecondTryWasDeletedByTheFirst) {
  const auto statuses =
      Delete({MakeError(Errc::kNoController, "it has just lost its leadership"), gone_});
  ASSERT_THAT(statuses, SizeIs(1));
  EXPECT_TRUE(statuses[0].ok()) << statuses[0];
}

TEST_F(ControllerClientTest, WhatIsGoneAtTheFirstTryIsNot) {
  const auto statuses = Delete({gone_});
  ASSERT_THAT(statuses, SizeIs(1));
  EXPECT_EQ(ErrcOf(statuses[0]), Errc::kUnknownTopicId);
}

TEST_F(ControllerClientTest, ACallEndsWhenTheAwaitedEntryIsNotACommand) {
  LogIndex applied(4);
  ControllerClient client(
      {executor_, clock_, NodeId(1), [] { return NodeId(1); }, [&applied] { return applied; },
       [this](const std::string&, auto done) { std::move(done)(EncodeControllerReply(gone_)); }});
  bool succeeded = false;
  client.Call(DeleteTopics{{TopicId()}}, clock_.Mono() + Millis(1000),
              [&](const absl::StatusOr<ControllerResult>& result) { succeeded = result.ok(); });
  executor_.RunFor(Millis(100));
  EXPECT_FALSE(succeeded);
  applied = gone_.index;  // Without OnApplied.
  executor_.RunFor(Millis(100));
  EXPECT_TRUE(succeeded);
  client.Stop();
}

}  // namespace
}  // namespace garam
