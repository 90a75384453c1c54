#include "coordinator/groups/group_coordinator.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/coordinator/groups/group_fixture.h"

namespace garam {
namespace {

using ::testing::_;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::Pair;
using ::testing::SizeIs;

class GroupCoordinatorTest : public GroupTest {
 protected:
  Done Delete(const std::string& group = "g") {
    auto done = std::make_shared<std::optional<absl::Status>>();
    coordinator_->DeleteGroup(group, [done](absl::Status status) { *done = std::move(status); });
    return done;
  }
  absl::StatusOr<std::vector<absl::Status>> DeleteOffset(const std::string& topic = "t") {
    auto done = std::make_shared<absl::StatusOr<std::vector<absl::Status>>>();
    coordinator_->DeleteOffsets("g", {{topic, 0}}, [done](auto result) { *done = result; });
    Commit();
    return *done;
  }
};

TEST_F(GroupCoordinatorTest, AnOffsetIsThereOnceItIsCommitted) {
  const Done done = CommitOffset(42);
  EXPECT_FALSE(done->has_value());
  EXPECT_EQ(OffsetOf(), -1);
  Commit();
  EXPECT_TRUE((*done)->ok());
  EXPECT_EQ(OffsetOf(), 42);
  Open();
  EXPECT_EQ(OffsetOf(), 42);
}

TEST_F(GroupCoordinatorTest, CommitsFollowEachOtherWithoutWaiting) {
  CommitOffset(1);
  CommitOffset(2);
  const Done last = CommitOffset(3);
  EXPECT_THAT(waiting_, SizeIs(3));
  Commit();
  EXPECT_TRUE((*last)->ok());
  EXPECT_EQ(OffsetOf(), 3);
}

TEST_F(GroupCoordinatorTest, OnlyMembersCommitWhereThereAreMembers) {
  const auto members = Form(1);
  EXPECT_EQ(ErrcOf(**CommitOffset(1)), Errc::kUnknownMemberId);
  EXPECT_EQ(ErrcOf(**CommitOffset(1, "who", generation_)), Errc::kUnknownMemberId);
  const Done done = CommitOffset(1, members[0], generation_);
  Commit();
  EXPECT_TRUE((*done)->ok());
  EXPECT_EQ(ErrcOf(**CommitOffset(1, "m", 4, "gone")), Errc::kIllegalGeneration);
}

TEST_F(GroupCoordinatorTest, AMemberMayNotCommitBeforeItKnowsWhatItReads) {
  const Joined one = Join(Request());
  Pass(Millis(3000));
  EXPECT_EQ(ErrcOf(**CommitOffset(1, one->answer->member_id, 1)), Errc::kRebalanceInProgress);
}

TEST_F(GroupCoordinatorTest, CommitsOfTheOldGenerationCountWhileTheNextOneGathers) {
  const auto members = Form(1);
  Join(Request());
  const Done done = CommitOffset(9, members[0], generation_);
  Commit();
  EXPECT_TRUE((*done)->ok());
}

TEST_F(GroupCoordinatorTest, WhatALostLeaderAppendedIsNobodys) {
  const Done done = CommitOffset(1);
  coordinator_->Resign();
  Commit();
  EXPECT_EQ(ErrcOf(**done), Errc::kNotCoordinator);
  coordinator_->Lead();
  EXPECT_EQ(OffsetOf(), 1);
}

TEST_F(GroupCoordinatorTest, AnEmptyGroupIsDeletedWithItsOffsets) {
  CommitOffset(1);
  Commit();
  const Done done = Delete();
  EXPECT_EQ(ErrcOf(**CommitOffset(2)), Errc::kCoordinatorLoading);
  Commit();
  EXPECT_TRUE((*done)->ok());
  EXPECT_EQ(State(), "Dead");
  EXPECT_EQ(OffsetOf(), -1);
  EXPECT_TRUE(coordinator_->store().groups().empty());
  EXPECT_EQ(ErrcOf(**Delete()), Errc::kGroupNotFound);
}

TEST_F(GroupCoordinatorTest, AGroupWithMembersIsNotDeleted) {
  Form(1);
  EXPECT_EQ(ErrcOf(**Delete()), Errc::kGroupNotEmpty);
}

TEST_F(GroupCoordinatorTest, AGroupWhoseDeletionFailsGoesOn) {
  CommitOffset(1);
  Commit();
  const Done done = Delete();
  FailAppends(Errc::kTimedOut);
  EXPECT_EQ(ErrcOf(**done), Errc::kTimedOut);
  Commit();  // The group is loaded again once the outcome of the append is known.
  EXPECT_EQ(State(), "Empty");
  EXPECT_EQ(OffsetOf(), 1);
}

TEST_F(GroupCoordinatorTest, TakesSoManyGroupsAndNoMore) {
  limits_.groups_max = 2;
  Open();
  CommitOffset(1, "", -1, "one");
  CommitOffset(1, "", -1, "two");
  Commit();
  EXPECT_EQ(ErrcOf(**CommitOffset(1, "", -1, "three")), Errc::kGroupFull);
  EXPECT_EQ(Join(Request())->error(), Errc::kGroupFull);
  CommitOffset(2, "", -1, "two");
  Commit();
  EXPECT_EQ(OffsetOf("two"), 2) << "those that are there go on";
  Delete("one");
  Commit();
  EXPECT_FALSE(Join(Request())->there()) << "there is room again";
}

TEST_F(GroupCoordinatorTest, OffsetsOfASubscribedTopicStay) {
  const auto members = Form(1);
  CommitOffset(1, members[0], generation_);
  Commit();
  EXPECT_EQ(ErrcOf((*DeleteOffset())[0]), Errc::kGroupSubscribed);
  EXPECT_TRUE((*DeleteOffset("another"))[0].ok());
  EXPECT_TRUE(coordinator_->Leave("g", {{members[0], {}}}).ok());
  EXPECT_TRUE((*DeleteOffset())[0].ok());
  EXPECT_EQ(OffsetOf(), -1);
}

TEST_F(GroupCoordinatorTest, OffsetsOfADeletedTopicGo) {
  CommitOffset(1);
  CommitOffset(1, "", -1, "h");
  Commit();
  coordinator_->DropTopic("another", TopicId());
  coordinator_->DropTopic("t", TopicId());
  Commit();
  EXPECT_EQ(OffsetOf(), -1);
  EXPECT_EQ(OffsetOf("h"), -1);
  coordinator_->Expire();
  EXPECT_THAT(*coordinator_->List(), IsEmpty()) << "nothing is left of the groups";
}

TEST_F(GroupCoordinatorTest, OffsetsOfATopicStayWhenAnotherOneOfItsNameGoes) {
  topics_.Set("t", 1);
  CommitOffset(1, "", -1, "g", topics_.IdOf("t"));
  Commit();
  coordinator_->DropTopic("t", Uuid::Generate(random_));
  Commit();
  EXPECT_EQ(OffsetOf(), 1);
  coordinator_->DropTopic("t", topics_.IdOf("t"));
  Commit();
  EXPECT_EQ(OffsetOf(), -1);
}

TEST_F(GroupCoordinatorTest, OffsetsOfATopicThatWentUnseenExpireThoughItsNameIsRead) {
  topics_.Set("t", 1);
  const auto members = Form(1);
  CommitOffset(1, members[0], generation_, "g", topics_.IdOf("t"));
  Commit();
  const auto expire = [&] {
    now_.wall_ms += std::chrono::milliseconds(std::chrono::hours(24 * 8)).count();
    coordinator_->Expire();
    Commit();
  };
  expire();
  EXPECT_EQ(OffsetOf(), 1);
  topics_.Delete("t");
  expire();
  EXPECT_EQ(OffsetOf(), -1);
}

TEST_F(GroupCoordinatorTest, AGroupThatNobodyComesToIsNone) {
  EXPECT_EQ(Join(Request("who"))->error(), Errc::kUnknownMemberId);
  JoinRequest strange = Request();
  strange.protocols.clear();
  EXPECT_EQ(Join(strange)->error(), Errc::kInconsistentGroupProtocol);
  EXPECT_THAT(*coordinator_->List(), IsEmpty());
  JoinRequest told = Request();
  told.needs_known_id = true;
  EXPECT_EQ(Join(told)->error(), Errc::kMemberIdRequired);
  EXPECT_THAT(*coordinator_->List(), SizeIs(1)) << "it is awaited";
  Pass(Millis(11'000));
  EXPECT_THAT(*coordinator_->List(), IsEmpty());
  const Done lost = CommitOffset(1);
  FailAppends(Errc::kTimedOut);
  EXPECT_FALSE((*lost)->ok());
  EXPECT_THAT(*coordinator_->List(), IsEmpty());
}

TEST_F(GroupCoordinatorTest, MembersTellEachOtherSoMuchAndNoMore) {
  limits_.group_bytes_max = 10'000;
  Open();
  JoinRequest request = Request();
  request.protocols[0].metadata = Bytes::Copy(std::string(20'000, 'x'));
  EXPECT_EQ(Join(request)->error(), Errc::kGroupFull);
  const auto members = Form(2);
  request.member.id = members[1];
  EXPECT_EQ(Join(request)->error(), Errc::kGroupFull) << "it had less";
  EXPECT_EQ(Beat(members[1], generation_), std::nullopt) << "and goes on as it was";

  Join(Request(members[0]));
  Join(Request(members[1]));
  const Synced late = Sync(members[1], generation_ + 1);
  const Synced sync =
      Sync(members[0], generation_ + 1, {{members[0], Bytes::Copy(std::string(20'000, 'x'))}});
  EXPECT_EQ(sync->error(), Errc::kGroupFull);
  EXPECT_EQ(late->error(), Errc::kGroupFull) << "nobody waits for what does not come";
}

TEST_F(GroupCoordinatorTest, ACommitHasSoMuchAndNoMore) {
  limits_.group_bytes_max = 10'000;
  Open();
  EXPECT_EQ(ErrcOf(**CommitOffset(1, "", -1, std::string(20'000, 'x'))),
            Errc::kOffsetMetadataTooLarge);
}

TEST_F(GroupCoordinatorTest, AllGroupsTogetherKeepSoMuchAndNoMore) {
  MemoryBudget memory(20'000);
  memory_ = &memory;
  Open();
  const auto members = Form(1);
  JoinRequest large = Request();
  large.protocols[0].metadata = Bytes::Copy(std::string(15'000, 'x'));
  const Joined first = Join(large, "large");
  EXPECT_GT(memory.used(), 15'000U);
  EXPECT_EQ(Join(large, "another")->error(), Errc::kGroupFull);
  int taken = 0;
  while (taken < 100 && !CommitOffset(1, "", -1, std::to_string(taken))->has_value()) {
    Commit();
    ++taken;
  }
  EXPECT_GT(taken, 0);
  EXPECT_LT(taken, 25);
  const Done goes_on = CommitOffset(1, members[0], generation_);
  Commit();
  EXPECT_TRUE((*goes_on)->ok()) << "some is left for those that were there";
  Pass(std::chrono::minutes(10));  // The large one is given up.
  Commit();
  EXPECT_FALSE(Join(Request(), "another")->there()) << "there is room again";
  coordinator_.reset();
  EXPECT_EQ(memory.used(), 0U);
}

TEST_F(GroupCoordinatorTest, OffsetsThatNobodyUsesExpireAndTheGroupWithThem) {
  const auto members = Form(1);
  CommitOffset(1, members[0], generation_);
  CommitOffset(1, "", -1, "simple");
  Commit();
  Pass(std::chrono::hours(24 * 3));  // The member's session ends, and the group is empty.
  Commit();
  Pass(std::chrono::hours(24 * 4));
  coordinator_->Expire();
  Commit();
  EXPECT_EQ(OffsetOf("simple"), -1);  // Seven days after its last commit …
  EXPECT_EQ(OffsetOf(), 1);           // … and this one seven days after its last member.
  Pass(std::chrono::hours(24 * 3));
  coordinator_->Expire();
  Commit();
  EXPECT_EQ(State(), "Dead");
  EXPECT_TRUE(coordinator_->store().groups().empty());
}

TEST_F(GroupCoordinatorTest, ListsWhatItCoordinates) {
  Form(1);
  CommitOffset(1, "", -1, "simple");
  Commit();
  const auto listed = coordinator_->List();
  ASSERT_TRUE(listed.ok());
  EXPECT_THAT(*listed, SizeIs(2));
}

TEST_F(GroupCoordinatorTest, RecordsOfAKindThatItDoesNotKnowAreLeftAlone) {
  kafka::Writer writer;
  writer.Int<int16_t>(99);
  EXPECT_TRUE(coordinator_->Apply({writer.FinishContiguous(), Bytes::Copy("x")}).ok());
  EXPECT_EQ(ErrcOf(coordinator_->Apply({Bytes::Copy(std::string("\0\1\0", 3)), Bytes()})),
            Errc::kCorruptRecord);
}

TEST_F(GroupCoordinatorTest, ARebalanceLastsUntilEveryMemberHasItsPartitions) {
  const std::vector<std::string> members = Form(2);
  EXPECT_THAT(rebalances_, ElementsAre(Pair("join", _)));
  const auto rejoin = [&](Duration after) {
    Pass(after);
    Join(Request(members[0]));
    Sync(members[0], ++generation_);
    Commit();
  };
  ASSERT_TRUE(coordinator_->Leave("g", {{members[1], {}}}).ok());
  EXPECT_THAT(rebalances_, SizeIs(1));
  rejoin(Millis(500));
  EXPECT_THAT(rebalances_, ElementsAre(_, Pair("leave", Duration(Millis(500)))));
  rejoin(Millis(100));
  EXPECT_THAT(rebalances_, ElementsAre(_, _, Pair("metadata", Duration(0))))
      << "a leader that joins again wants other partitions";
}

TEST_F(GroupCoordinatorTest, AMemberIdFitsAStringOfTheProtocol) {
  JoinRequest request = Request();
  request.client_id.assign(32'767, 'c');
  request.needs_known_id = true;
  const Joined joined = Join(request);
  EXPECT_EQ(joined->error(), Errc::kMemberIdRequired);
  EXPECT_LE(joined->answer->member_id.size(), 32'767U);
}

TEST_F(GroupCoordinatorTest, AFirstCommitThatTimesOutAndCommitsCreatesTheGroup) {
  CommitOffset(1);
  TimeOutFirstAppend();
  Commit();
  EXPECT_EQ(OffsetOf(), 1);
  EXPECT_THAT(*coordinator_->List(), SizeIs(1));
}

TEST_F(GroupCoordinatorTest, AGroupWhoseAppendsAllFailedExpires) {
  const Joined joined = Join(Request());
  Pass(Millis(3000));
  ASSERT_THAT(coordinator_->Leave("g", {{joined->answer->member_id, {}}}), IsOk());
  FailAppends(Errc::kCoordinatorNotAvailable);
  coordinator_->Expire();
  Commit();
  EXPECT_THAT(*coordinator_->List(), IsEmpty());
}

}  // namespace
}  // namespace garam
