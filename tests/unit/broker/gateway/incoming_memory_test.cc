#include "broker/gateway/incoming_memory.h"

#include <gtest/gtest.h>

#include <optional>
#include <vector>

#include "common/testing/fake_executor.h"

namespace garam {
namespace {

class IncomingMemoryTest : public ::testing::Test {
 protected:
  // A request that arrives in steps of 40 bytes.
  struct Sender {
    IncomingMemory::Share share;
    bool waits = false;
  };
  void Step(Sender& sender) {
    if (sender.waits || memory_.Grow(40, sender.share)) return;
    sender.waits = true;
    memory_.WhenGranted(40, executor_, [&sender](IncomingMemory::Share more) {
      sender.waits = false;
      sender.share.Join(std::move(more));
    });
  }

  FakeClock clock_;
  FakeExecutor executor_{clock_};
  IncomingMemory memory_{100};
};

TEST_F(IncomingMemoryTest, PartlyReceivedRequestsDoNotDeadlock) {
  std::vector<Sender> senders(5);
  size_t most = 0;
  for (int completed = 0; completed < 5;) {
    for (Sender& sender : senders) Step(sender);
    executor_.RunReady();
    most = std::max(most, memory_.used());
    bool one_proceeds = false;
    for (Sender& sender : senders) {
      one_proceeds |= !sender.waits;
      if (sender.share.bytes() < 400) continue;
      sender.share = IncomingMemory::Share();
      ++completed;
    }
    ASSERT_TRUE(one_proceeds);
  }
  EXPECT_LE(most, 100U + 400U) << "the limit and one request";
  // No share may be left in the executor: it outlives the memory.
  do {
    for (Sender& sender : senders) sender.share = IncomingMemory::Share();
  } while (executor_.RunReady() > 0);
}

TEST_F(IncomingMemoryTest, OneRequestAtATimeExceedsTheLimit) {
  Sender first;
  Sender second;
  Sender third;
  for (Sender* sender : {&first, &second, &third}) Step(*sender);
  EXPECT_TRUE(third.share.over_limit());
  Step(first);
  Step(second);
  executor_.RunReady();
  EXPECT_TRUE(first.waits);
  EXPECT_TRUE(second.waits);
  third.share = IncomingMemory::Share();
  executor_.RunReady();
  EXPECT_TRUE(first.share.over_limit());
  EXPECT_TRUE(second.waits) << "waiters are served in order";
  first.share = IncomingMemory::Share();
  executor_.RunReady();
  EXPECT_FALSE(second.waits);
  EXPECT_FALSE(second.share.over_limit()) << "the request fits within the limit";
}

TEST_F(IncomingMemoryTest, ADroppedShareGoesToTheNextWaiter) {
  std::optional<IncomingMemory::Share> over_limit(std::in_place);
  ASSERT_TRUE(memory_.Grow(500, *over_limit));
  memory_.WhenGranted(500, executor_, [](IncomingMemory::Share) {});  // Its connection has closed.
  Sender next;
  Step(next);
  EXPECT_TRUE(next.waits);
  over_limit.reset();
  executor_.RunReady();
  EXPECT_EQ(next.share.bytes(), 40U);
}

}  // namespace
}  // namespace garam
