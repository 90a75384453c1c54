#include "broker/share/cluster/share_caller.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/share/cluster/share_call_codec.h"
#include "common/testing/fake_executor.h"
#include "common/testing/status_matchers.h"
#include "tests/unit/broker/peers/no_peers.h"

namespace garam {
namespace {

using ::testing::Each;
using ::testing::ElementsAre;

class ShareCallerTest : public ::testing::Test, public NoPeers {
 protected:
  struct Sent {
    NodeId node;
    std::vector<ShareCall> calls;
    uint64_t number;
  };

  bool SendShare(NodeId node, size_t, const ShareMessage& request) override {
    sent_.push_back({node, *DecodeShareCalls(request.body), request.number});
    return is_connected_;
  }
  void Call(uint64_t partition, decltype(ShareCall::body) body = StoreStateCall{}) {
    caller_.Call({RaftGroupId(partition), std::move(body)},
                 [this](ShareCallResult result) { results_.push_back(std::move(result)); });
  }
  void Respond(size_t message, const std::vector<ShareCallResult>& results) {
    caller_.OnResponse(sent_[message].node,
                       {true, 0, sent_[message].number, EncodeShareResults(results)});
    executor_.RunReady();
  }
  std::vector<size_t> CallsPerMessage() {
    executor_.RunReady();
    std::vector<size_t> counts;
    for (const Sent& message : sent_) counts.push_back(message.calls.size());
    return counts;
  }

  FakeClock clock_;
  FakeExecutor executor_{clock_};
  const std::shared_ptr<MemoryBudget> memory_ = std::make_shared<MemoryBudget>(1 << 20);
  // By partition. This broker is node 1.
  std::vector<NodeId> leaders_{kNoNode, NodeId(1), NodeId(2), NodeId(2), NodeId(3)};
  bool is_connected_ = true;
  std::vector<Sent> sent_;
  std::vector<ShareCallResult> results_;
  ShareCaller caller_{{executor_, clock_, NodeId(1), 0, 100, *this, memory_,
                       [this](RaftGroupId group) { return leaders_[group.value()]; },
                       [this](RaftGroupId group) { return leaders_[group.value()]; },
                       [](const std::vector<ShareCall>& calls, ShareCallsDone done) {
                         std::move(done)(
                             std::vector<ShareCallResult>(calls.size(), ShareCallValue()));
                       }}};
};

TEST_F(ShareCallerTest, OnlyCallsForTheSamePartitionWaitForEachOther) {
  for (const uint64_t partition : {2, 3, 2}) Call(partition);
  EXPECT_THAT(CallsPerMessage(), ElementsAre(2, 1));
  Respond(0, {ShareCallValue(), MakeError(Errc::kFencedStateEpoch, "fenced")});
  EXPECT_THAT(results_, ElementsAre(IsOk(), FailsWith(Errc::kFencedStateEpoch)));
}

TEST_F(ShareCallerTest, CallsThatDoNotWaitShareOneMessagePerBroker) {
  for (const uint64_t partition : {2, 3, 4}) Call(partition, FindEndCall{});
  Call(3, ResumeLettersCall{"workers"});
  EXPECT_THAT(CallsPerMessage(), ElementsAre(3, 1));
  EXPECT_EQ(sent_[1].node, NodeId(3));
}

TEST_F(ShareCallerTest, MessagesHaveLimitedSizes) {
  for (size_t i = 0; i <= kShareCallsPerMessageMax; ++i) Call(2);
  for (int i = 0; i < 3; ++i) Call(3, AppendLettersCall{Bytes::Take(std::string(400'000, 'x'))});
  EXPECT_THAT(CallsPerMessage(), ElementsAre(kShareCallsPerMessageMax, 1, 2, 1));
}

TEST_F(ShareCallerTest, LocalAndLeaderlessCallsEndInTheSameTurnButNotInsideCall) {
  Call(0);
  Call(1);
  EXPECT_TRUE(results_.empty());
  EXPECT_TRUE(CallsPerMessage().empty());
  EXPECT_THAT(results_, ElementsAre(FailsWith(Errc::kLeaderNotReady), IsOk()));
  EXPECT_EQ(memory_->used(), 0);
}

TEST_F(ShareCallerTest, AFailedOrUnusableResponseIsTransientAndTheCallIsNotRepeated) {
  is_connected_ = false;
  Call(2);
  executor_.RunReady();
  is_connected_ = true;
  Call(3);
  executor_.RunReady();
  Respond(1, {ShareCallValue(), ShareCallValue()});
  EXPECT_THAT(results_, ElementsAre(FailsWith(Errc::kTimedOut), FailsWith(Errc::kTimedOut)));
  executor_.RunFor(Millis(10'000));
  EXPECT_EQ(sent_.size(), 2);
  EXPECT_EQ(executor_.timers(), 0);
}

TEST_F(ShareCallerTest, ACallToAHangingBrokerEndsWithItsLeadershipOrAtTheDeadline) {
  for (const uint64_t partition : {2, 3}) Call(partition);
  executor_.RunFor(Millis(500));
  EXPECT_TRUE(results_.empty());
  leaders_[2] = NodeId(3);
  executor_.RunFor(Millis(25));
  EXPECT_THAT(results_, ElementsAre(FailsWith(Errc::kNotLeader)));
  executor_.RunFor(Millis(1500));
  Respond(0, {ShareCallValue()});
  EXPECT_THAT(results_, ElementsAre(FailsWith(Errc::kNotLeader), FailsWith(Errc::kTimedOut)));
}

TEST_F(ShareCallerTest, AMessageHoldsItsMemoryUntilItsCallsHaveEnded) {
  const ResumeLettersCall large{std::string(600'000, 'g')};
  Call(2, large);
  executor_.RunReady();
  Call(2, large);
  executor_.RunFor(Millis(2100));
  EXPECT_THAT(results_, ElementsAre(FailsWith(Errc::kThrottled), FailsWith(Errc::kTimedOut)));
  EXPECT_EQ(memory_->used(), 0);
}

TEST_F(ShareCallerTest, AResponseCountsOnlyForTheBrokerAndTheNumberOfItsRequest) {
  Call(2);
  executor_.RunReady();
  const std::string body = EncodeShareResults({ShareCallValue()});
  caller_.OnResponse(NodeId(3), {true, 0, 100, body});
  caller_.OnResponse(NodeId(2), {true, 0, 1, body});
  EXPECT_TRUE(results_.empty());
  for (int i = 0; i < 2; ++i) caller_.OnResponse(NodeId(2), {true, 0, 100, body});
  EXPECT_THAT(results_, ElementsAre(IsOk()));
}

TEST_F(ShareCallerTest, StopFailsSentQueuedAndLaterCalls) {
  Call(2);
  executor_.RunReady();
  Call(2);
  caller_.Stop();
  Call(2);
  Respond(0, {ShareCallValue()});
  EXPECT_EQ(results_.size(), 3);
  EXPECT_THAT(results_, Each(FailsWith(Errc::kShuttingDown)));
  EXPECT_EQ(sent_.size(), 1);
}

}  // namespace
}  // namespace garam
