// The membership of share groups.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "coordinator/groups/share/share_group.h"
#include "tests/unit/coordinator/groups/share/share_fixture.h"

namespace garam {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

class ShareMembershipTest : public ShareGroupFixture {
 protected:
  TopicPartitions Partitions(std::vector<int32_t> partitions) const {
    return {{topics_.IdOf("t"), std::move(partitions)}};
  }
  DescribedShareGroup Described() const { return coordinator_->shares().Describe("g").value(); }

  MemoryBudget budget_{20'000};
};

TEST_F(ShareMembershipTest, AMemberGetsItsAssignmentWithItsFirstHeartbeatOnceItIsCommitted) {
  const auto first = BeginHeartbeat(Joining("a"));
  EXPECT_FALSE(first->has_value());
  EXPECT_EQ(Await(first)->assignment, Partitions({0, 1, 2}));
  const ShareHeartbeatResult second = JoinShare("b").value();
  EXPECT_EQ(second.epoch, 3);
  EXPECT_EQ(second.heartbeat_interval_ms, 5000);
  EXPECT_EQ(second.assignment, Partitions({2}));
  EXPECT_EQ(ShareBeat("a", 2)->assignment, Partitions({0, 1}));
  EXPECT_EQ(last_rebalance_, "share g: join b, 2 members, 1 moved");
}

TEST_F(ShareMembershipTest, AnUnchangedHeartbeatAppendsNothing) {
  ASSERT_THAT(JoinShare("a"), IsOk());
  topics_.Set("unrelated", 1);
  const auto beat = BeginHeartbeat({.member_id = "a", .epoch = 2});
  EXPECT_TRUE(waiting_.empty());
  EXPECT_EQ(beat->value()->assignment, std::nullopt);
}

TEST_F(ShareMembershipTest, ThePreviousEpochGetsTheAssignmentAgainAndOthersAreFenced) {
  ASSERT_THAT(JoinShare("a"), IsOk());
  ASSERT_THAT(JoinShare("b"), IsOk());
  EXPECT_EQ(ShareBeat("a", 2)->epoch, 3);
  EXPECT_EQ(ShareBeat("a", 2)->assignment, Partitions({0, 1}));
  EXPECT_THAT(ShareBeat("a", 1), FailsWith(Errc::kFencedMemberEpoch));
  EXPECT_THAT(ShareBeat("a", 4), FailsWith(Errc::kFencedMemberEpoch));
  EXPECT_THAT(ShareBeat("c", 3), FailsWith(Errc::kUnknownMemberId));
}

TEST_F(ShareMembershipTest, ALeaveIsReassignedAfterTheAssignmentInterval) {
  ASSERT_THAT(JoinShare("a"), IsOk());
  ASSERT_THAT(JoinShare("b"), IsOk());
  EXPECT_EQ(ShareBeat("a", kLeaveEpoch)->epoch, kLeaveEpoch);
  EXPECT_EQ(ShareBeat("b", 3)->assignment, std::nullopt);
  Pass(limits_.shares.assignment_interval);
  EXPECT_EQ(ShareBeat("b", 3)->assignment, Partitions({0, 1, 2}));
}

TEST_F(ShareMembershipTest, MembersExpireButTheGroupDoesNot) {
  ASSERT_THAT(JoinShare("a"), IsOk());
  Pass(limits_.shares.session_timeout - Millis(1));
  EXPECT_EQ(Described().state, "Stable");
  Pass(limits_.offsets_retention * 2);
  Commit();
  coordinator_->Expire();
  Commit();
  EXPECT_EQ(Described().state, "Empty");
  EXPECT_EQ(Described().assignment_epoch, Described().epoch);
  EXPECT_THAT(Starts(), ElementsAre(-1, -1, -1));
}

TEST_F(ShareMembershipTest, AGroupWhoseFirstRecordsAreInFlightDoesNotExpire) {
  const auto reset = BeginReset(0, 5);
  coordinator_->Expire();
  EXPECT_THAT(Await(reset), IsOk());
  EXPECT_THAT(Starts(), ElementsAre(5));
}

TEST_F(ShareMembershipTest, ANewCoordinatorKeepsTheMembersAndRestartsTheirSessions) {
  ASSERT_THAT(JoinShare("a"), IsOk());
  ASSERT_THAT(JoinShare("b"), IsOk());
  Pass(Millis(40'000));
  FailOver();
  Pass(Millis(40'000));
  EXPECT_EQ(ShareBeat("b", 3)->epoch, 3);
  EXPECT_TRUE(waiting_.empty());
  Pass(Millis(5000));
  EXPECT_THAT(ShareBeat("a", 2), FailsWith(Errc::kUnknownMemberId));
}

TEST_F(ShareMembershipTest, AJoinThatWasNotStoredLeavesNoGroup) {
  const auto joined = BeginHeartbeat(Joining("a"));
  FailAppends(Errc::kCoordinatorNotAvailable);
  EXPECT_THAT(Await(joined), FailsWith(Errc::kCoordinatorNotAvailable));
  EXPECT_THAT(coordinator_->List().value(), IsEmpty());
}

TEST_F(ShareMembershipTest, MembersAndGroupsAreLimited) {
  limits_.shares.group_size_max = limits_.groups_max = 1;
  Open();
  ASSERT_THAT(JoinShare("a"), IsOk());
  EXPECT_THAT(JoinShare("b"), FailsWith(Errc::kGroupFull));
  EXPECT_THAT(JoinShare("a"), IsOk());
  EXPECT_THAT(Await(BeginHeartbeat(Joining("a"), "h")), FailsWith(Errc::kGroupFull));
}

TEST_F(ShareMembershipTest, TheStatesOfASubscriptionMustFitInMemory) {
  UseMemory(budget_);
  topics_.Set("wide", 100);
  EXPECT_THAT(JoinShare("a", {"wide"}), FailsWith(Errc::kGroupFull));
  EXPECT_THAT(coordinator_->List().value(), IsEmpty());
  ASSERT_THAT(JoinShare("a"), IsOk());
  topics_.Set("t", 100);
  EXPECT_THAT(ShareBeat("a", 2), IsOk());
  EXPECT_EQ(Starts().size(), 3U);
  EXPECT_THAT(DeleteShareGroup(), FailsWith(Errc::kGroupNotEmpty));
  ASSERT_THAT(ShareBeat("a", kLeaveEpoch), IsOk());
  EXPECT_THAT(DeleteShareGroup(), IsOk());
  EXPECT_EQ(budget_.used(), 0U);
}

TEST_F(ShareMembershipTest, NoOtherGroupBecomesAShareGroup) {
  ASSERT_THAT(Await(CommitOffset(5)), IsOk());
  EXPECT_THAT(JoinShare("a"), FailsWith(Errc::kGroupNotFound));
  EXPECT_THAT(Await(BeginReset(0, 5)), FailsWith(Errc::kGroupNotFound));
  EXPECT_THAT(DeleteStates(), FailsWith(Errc::kGroupNotFound));
  EXPECT_THAT(coordinator_->shares().Describe("g"), FailsWith(Errc::kGroupNotFound));
  EXPECT_EQ(OffsetOf(), 5);
}

TEST_F(ShareMembershipTest, AnEmptyShareGroupKeepsItsType) {
  CreateEmptyGroup();
  std::vector<std::optional<Errc>> errors;
  const auto note = [&errors](const auto& result) { errors.push_back(ErrorIn(result)); };
  coordinator_->Heartbeat("g", ConsumerHeartbeat{.member_id = "m"}, note);
  coordinator_->Heartbeat("g", StreamsHeartbeat{.member_id = "m"}, note);
  coordinator_->DeleteOffsets("g", {TopicPartition{"t", 0}}, note);
  note(coordinator_->DescribeConsumers("g"));
  note(Await(CommitOffset(5)));
  note(Await(CommitOffset(5, "", -1, "g", {}, ProducerIdentity{7, 0})));
  EXPECT_EQ(errors, std::vector<std::optional<Errc>>(6, Errc::kGroupNotFound));
  EXPECT_EQ(Join(Request())->error(), Errc::kInconsistentGroupProtocol);
  EXPECT_EQ(Sync("m", 1)->error(), Errc::kUnknownMemberId);
  EXPECT_EQ(Beat("m", 1), Errc::kUnknownMemberId);
  EXPECT_EQ(State(), "Dead");
  EXPECT_THAT(coordinator_->OffsetsOf("g", {{"m", 1}}), IsOk());
  EXPECT_EQ(coordinator_->List()->at(0).type, "share");
}

TEST(CheckShareHeartbeatTest, RejectsMalformedRequests) {
  const std::vector<std::string> topics = {"t"};
  EXPECT_THAT(CheckHeartbeat("g", ShareHeartbeat{.member_id = "m", .topics = topics}), IsOk());
  for (const ShareHeartbeat& request :
       {ShareHeartbeat{.member_id = " ", .topics = topics}, ShareHeartbeat{.member_id = "m"},
        ShareHeartbeat{.member_id = "m", .topics = std::vector<std::string>()},
        ShareHeartbeat{.member_id = "m", .epoch = kPauseEpoch},
        ShareHeartbeat{.member_id = "m", .epoch = 1, .rack = ""}}) {
    EXPECT_THAT(CheckHeartbeat("g", request), FailsWith(Errc::kInvalidRequest));
  }
}

}  // namespace
}  // namespace garam
