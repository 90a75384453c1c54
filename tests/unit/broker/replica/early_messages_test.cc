#include "broker/replica/early_messages.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace garam {
namespace {

using ::testing::IsEmpty;
using ::testing::SizeIs;

constexpr MonoTime kFirstArrival{};

GroupMessage TimeoutNowOf(uint64_t group, int32_t term) {
  return {RaftGroupId(group), raft::TimeoutNow{Term(term)}};
}

TEST(EarlyMessagesTest, AGroupGetsOnlyItsOwnMessagesOldestFirstAndOnce) {
  EarlyMessages early;
  early.Keep(NodeId(3), TimeoutNowOf(7, 1), kFirstArrival);
  early.Keep(NodeId(3), TimeoutNowOf(8, 1), kFirstArrival);
  early.Keep(NodeId(0), TimeoutNowOf(7, 2), kFirstArrival + Millis(1));
  const auto taken = early.Take(RaftGroupId(7), kFirstArrival + Millis(2));
  ASSERT_THAT(taken, SizeIs(2));
  EXPECT_EQ(taken[0].from, NodeId(3));
  EXPECT_EQ(taken[1].from, NodeId(0));
  EXPECT_THAT(early.Take(RaftGroupId(7), kFirstArrival + Millis(2)), IsEmpty());
  EXPECT_EQ(early.size(), 1u);
}

TEST(EarlyMessagesTest, AMessageReplacesTheSendersOlderOneOfTheSameKind) {
  EarlyMessages early;
  early.Keep(NodeId(1), TimeoutNowOf(7, 1), kFirstArrival);
  early.Keep(NodeId(1), {RaftGroupId(7), raft::VoteRequest{}}, kFirstArrival);
  early.Keep(NodeId(1), TimeoutNowOf(7, 2), kFirstArrival + Millis(1));
  const auto taken = early.Take(RaftGroupId(7), kFirstArrival + Millis(1));
  ASSERT_THAT(taken, SizeIs(2));
  EXPECT_EQ(std::get<raft::TimeoutNow>(taken[1].message.message).term, Term(2));
}

TEST(EarlyMessagesTest, TheCountIsBoundedAndExpiredMessagesMakeRoom) {
  EarlyMessages early;
  for (uint64_t group = 0; group <= EarlyMessages::kCountMax; ++group) {
    early.Keep(NodeId(1), TimeoutNowOf(group, 1), kFirstArrival);
  }
  EXPECT_EQ(early.size(), EarlyMessages::kCountMax);
  const MonoTime expired = kFirstArrival + EarlyMessages::kKeepFor;
  early.Keep(NodeId(1), TimeoutNowOf(1, 2), expired);
  EXPECT_EQ(early.size(), 1u);
  EXPECT_THAT(early.Take(RaftGroupId(1), expired + EarlyMessages::kKeepFor), IsEmpty());
}

}  // namespace
}  // namespace garam
