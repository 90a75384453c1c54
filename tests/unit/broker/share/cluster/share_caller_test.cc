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
    absl::AnyInvocable<void(absl::StatusOr<std::string>) &&> done;
  };

  void CallShare(NodeId node, std::string request, Duration,
                 absl::AnyInvocable<void(absl::StatusOr<std::string>) &&> done) override {
    sent_.push_back({node, *DecodeShareCalls(request), std::move(done)});
  }
  void Call(uint64_t partition, decltype(ShareCall::body) body = StoreStateCall{}) {
    caller_.Call({RaftGroupId(partition), std::move(body)},
                 [this](ShareCallResult result) { results_.push_back(std::move(result)); });
  }
  void Respond(size_t message, const std::vector<ShareCallResult>& results) {
    std::exchange(sent_[message].done, nullptr)(EncodeShareResults(results));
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
  std::vector<Sent> sent_;
  std::vector<ShareCallResult> results_;
  ShareCaller caller_{{executor_, clock_, NodeId(1), *this, memory_,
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
  for (const uint64_t partition : {2, 3}) Call(partition);
  executor_.RunReady();
  std::move(sent_[0].done)(MakeError(Errc::kGroupNotFound, "from the transport"));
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

TEST_F(ShareCallerTest, AMessageHoldsItsMemoryUntilTheTransportHasEnded) {
  const ResumeLettersCall large{std::string(600'000, 'g')};
  Call(2, large);
  executor_.RunFor(Millis(2100));
  Call(2, large);
  executor_.RunReady();
  EXPECT_THAT(results_, ElementsAre(FailsWith(Errc::kTimedOut), FailsWith(Errc::kThrottled)));
  Respond(0, {ShareCallValue()});
  Call(2, large);
  EXPECT_THAT(CallsPerMessage(), ElementsAre(1, 1));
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
