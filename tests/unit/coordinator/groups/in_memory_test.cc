// A coordinator on a read-only replica. Its host acknowledges appends without storing them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/testing/status_matchers.h"
#include "tests/unit/coordinator/groups/group_fixture.h"

namespace garam {
namespace {

class InMemoryGroupsTest : public GroupTest {
 protected:
  void LoseMajority() {
    coordinator_->Resign();
    coordinator_->LeadInMemory();
  }
  void RegainMajority() {
    coordinator_->Resign();
    coordinator_->Lead();
  }
  void AcknowledgeWithoutStoring() {
    for (Appending& each : std::exchange(waiting_, {})) std::move(each.done)(absl::OkStatus());
  }
};

TEST_F(InMemoryGroupsTest, RunningMembersKeepTheirGenerationAndOffsetsCanBeFetched) {
  const std::vector<std::string> members = Form(2);
  CommitOffset(5, members[0], generation_);
  Commit();
  LoseMajority();
  EXPECT_EQ(Beat(members[1], generation_), std::nullopt);
  EXPECT_EQ(OffsetOf(), 5);
}

TEST_F(InMemoryGroupsTest, CommitsAndDeletionsFailWithoutAnAppend) {
  CommitOffset(5);
  Commit();
  LoseMajority();
  const Done committed = CommitOffset(6);
  ASSERT_TRUE(committed->has_value());
  EXPECT_THAT(**committed, FailsWith(Errc::kCoordinatorNotAvailable));
  std::vector<std::optional<Errc>> errors;
  const auto note = [&errors](const auto& result) { errors.push_back(ErrorIn(result)); };
  coordinator_->DeleteGroup("g", note);
  coordinator_->DeleteOffsets("g", {TopicPartition{"t", 0}}, note);
  EXPECT_EQ(errors, std::vector<std::optional<Errc>>(2, Errc::kCoordinatorNotAvailable));
  EXPECT_TRUE(waiting_.empty());
  EXPECT_EQ(OffsetOf(), 5);

  RegainMajority();
  CommitOffset(6);
  Commit();
  EXPECT_EQ(OffsetOf(), 6);
}

TEST_F(InMemoryGroupsTest, ANewMemberGetsAnAssignmentAndRejoinsOnceThereIsALeader) {
  LoseMajority();
  const Joined joined = Join(Request());
  for (int i = 0; i < 1000 && !joined->there(); ++i) Pass(Millis(100));
  ASSERT_TRUE(joined->there());
  ASSERT_EQ(joined->error(), std::nullopt);
  const std::string member = joined->answer->member_id;
  const int32_t generation = joined->answer->generation;
  const Synced synced = Sync(member, generation, {{member, Bytes::Copy("all")}});
  AcknowledgeWithoutStoring();
  ASSERT_TRUE(synced->there());
  EXPECT_EQ(synced->answer->assignment.view(), "all");
  EXPECT_EQ(Beat(member, generation), std::nullopt);

  RegainMajority();
  EXPECT_EQ(Beat(member, generation), Errc::kUnknownMemberId);
}

TEST_F(InMemoryGroupsTest, StableOffsetsOfAGroupThatCommitsInTransactionsAreUnknown) {
  CommitOffset(3, "", -1, "plain");
  CommitOffset(7, "", -1, "g", {}, ProducerIdentity{1, 0});
  EndTransaction(1, TransactionResult::kCommit);
  EXPECT_THAT(coordinator_->CheckStableOffsetsKnown("g"), IsOk());
  LoseMajority();
  EXPECT_THAT(coordinator_->CheckStableOffsetsKnown("g"),
              FailsWith(Errc::kCoordinatorNotAvailable));
  EXPECT_THAT(coordinator_->CheckStableOffsetsKnown("plain"), IsOk());
}

}  // namespace
}  // namespace garam
