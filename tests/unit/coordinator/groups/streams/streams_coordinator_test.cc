// Streams groups in the coordinator: when it responds, and how a group changes its type.
#include "common/testing/status_matchers.h"
#include "coordinator/groups/base/group_memory.h"
#include "tests/unit/coordinator/groups/group_fixture.h"
#include "tests/unit/coordinator/groups/streams/streams_fixture.h"

namespace garam {
namespace {

class StreamsCoordinatorTest : public GroupTest {
 protected:
  using PendingResult = std::shared_ptr<std::optional<absl::StatusOr<StreamsHeartbeatResult>>>;

  StreamsCoordinatorTest() {
    limits_.streams.assignment_interval = limits_.streams.initial_rebalance_delay = Duration(0);
    for (const char* const topic : {"lines", "app-words-repartition", "app-counts-changelog"}) {
      topics_.Set(topic, 2);
    }
    Open();
  }

  static StreamsHeartbeat At(const std::string& member, int32_t epoch) {
    StreamsHeartbeat request;
    request.member_id = member;
    request.epoch = epoch;
    return request;
  }
  static StreamsHeartbeat Joining(const std::string& member) {
    StreamsHeartbeat request = At(member, kJoinEpoch);
    request.rebalance_timeout_ms = 60'000;
    request.topology = WordCount();
    request.owned.emplace();
    return request;
  }
  PendingResult Send(const StreamsHeartbeat& request) {
    auto result = std::make_shared<std::optional<absl::StatusOr<StreamsHeartbeatResult>>>();
    coordinator_->Heartbeat("g", request, [result](auto value) { *result = std::move(value); });
    return result;
  }
  std::optional<Errc> ErrorOf(const StreamsHeartbeat& request) {
    const PendingResult result = Send(request);
    Commit();
    return ErrorIn((*result)->status());
  }
  std::string ListedType() const { return coordinator_->List()->at(0).type; }
};

TEST_F(StreamsCoordinatorTest, RespondsOnceTheRecordsAreCommitted) {
  const PendingResult joined = Send(Joining("a"));
  EXPECT_FALSE(joined->has_value());
  Commit();
  ASSERT_TRUE(joined->has_value() && (*joined)->ok());
  EXPECT_EQ((**joined)->tasks->active.size(), 4u);
  EXPECT_EQ(ListedType(), "streams");
  EXPECT_EQ(last_rebalance_, "streams g: join a, 1 members, 4 moved");
  Open();
  EXPECT_EQ(ErrorOf(At("a", (**joined)->epoch)), std::nullopt)
      << "the next coordinator knows the member";
  EXPECT_EQ(coordinator_->DescribeStreams("g")->state, "Stable");
  EXPECT_EQ(ErrcOf(coordinator_->DescribeConsumers("g").status()), Errc::kGroupNotFound);
  EXPECT_EQ(State(), "Dead") << "it is not a classic group";
}

TEST_F(StreamsCoordinatorTest, AFailedAppendIsRolledBack) {
  const PendingResult joined = Send(Joining("a"));
  FailAppends(Errc::kNotEnoughReplicas);
  Commit();
  EXPECT_FALSE((*joined)->ok());
  EXPECT_EQ(ErrorOf(At("a", 2)), Errc::kGroupNotFound);
  EXPECT_EQ(ErrorOf(Joining("a")), std::nullopt);
}

TEST_F(StreamsCoordinatorTest, TasksCountAsMemoryOfGroups) {
  const auto set_partitions = [this](int32_t count) {
    for (const char* const topic : {"lines", "app-words-repartition", "app-counts-changelog"}) {
      topics_.Set(topic, count);
    }
  };
  MemoryBudget memory(1000 * kTaskBytes);
  const auto other_charge = memory.ChargeAnyway(1);  // An unused budget accepts any size.
  memory_ = &memory;
  Open();
  set_partitions(600);
  EXPECT_EQ(ErrorOf(Joining("a")), Errc::kGroupFull);
  set_partitions(300);
  EXPECT_EQ(ErrorOf(Joining("a")), std::nullopt);
  EXPECT_GT(memory.used(), 600 * kTaskBytes);
  EXPECT_EQ(ErrorOf(Joining("b")), std::nullopt) << "it shares the existing tasks";
  coordinator_.reset();  // It must not outlive the budget.
}

TEST_F(StreamsCoordinatorTest, AnEmptyGroupCanChangeItsType) {
  EXPECT_EQ(ErrorOf(At("a", 3)), Errc::kGroupNotFound);
  const std::vector<std::string> members = Form(1);
  EXPECT_EQ(ErrorOf(Joining("a")), Errc::kGroupNotFound) << "it has members";
  EXPECT_TRUE(coordinator_->Leave("g", {{members[0], {}}}).ok());
  Commit();
  EXPECT_EQ(ErrorOf(Joining("a")), std::nullopt);
  EXPECT_EQ(ListedType(), "streams");

  const Joined consumer = Join(Request());
  ASSERT_TRUE(consumer->there());
  EXPECT_EQ(consumer->error(), Errc::kInconsistentGroupProtocol);
  EXPECT_EQ(Beat(members[0], 1), Errc::kUnknownMemberId);
  EXPECT_EQ(Sync(members[0], 1)->error(), Errc::kUnknownMemberId);
  EXPECT_EQ(ErrcOf(coordinator_->Leave("g", {{members[0], {}}})->at(0)), Errc::kUnknownMemberId);

  EXPECT_EQ(ErrorOf(At("a", kLeaveEpoch)), std::nullopt);
  Form(1);
  EXPECT_EQ(ListedType(), "classic");
  Open();
  EXPECT_EQ(ListedType(), "classic") << "no records of the streams group remain";
}

TEST_F(StreamsCoordinatorTest, OnlyMembersCommitOffsetsAndOnlyAnEmptyGroupIsDeleted) {
  EXPECT_EQ(ErrorOf(Joining("a")), std::nullopt);
  const int32_t epoch = coordinator_->DescribeStreams("g")->members.at(0).epoch;
  const auto commit = [&](const std::string& member, int32_t of, bool knows_epochs) {
    GroupCoordinator::OffsetCommit offsets;
    offsets.member.id = member;
    offsets.generation = of;
    offsets.knows_epochs = knows_epochs;
    offsets.offsets.push_back({{"lines", 0}, CommittedOffset{Offset(7)}});
    auto done = std::make_shared<std::optional<absl::Status>>();
    coordinator_->CommitOffsets("g", offsets,
                                [done](const absl::Status& status) { *done = status; });
    Commit();
    return ErrorIn(**done);
  };
  EXPECT_EQ(commit("a", epoch, true), std::nullopt);
  EXPECT_EQ(commit("a", epoch, false), Errc::kUnsupportedVersion);
  EXPECT_EQ(commit("a", epoch + 1, true), Errc::kStaleMemberEpoch);
  EXPECT_EQ(commit("b", epoch, true), Errc::kUnknownMemberId);
  EXPECT_EQ(commit("", -1, true), Errc::kUnknownMemberId) << "the group has members";

  Done deleted = std::make_shared<std::optional<absl::Status>>();
  const auto remove = [&] {
    coordinator_->DeleteGroup("g", [deleted](const absl::Status& status) { *deleted = status; });
    Commit();
    return ErrorIn(**deleted);
  };
  EXPECT_EQ(remove(), Errc::kGroupNotEmpty);
  EXPECT_EQ(ErrorOf(At("a", kLeaveEpoch)), std::nullopt);
  EXPECT_EQ(remove(), std::nullopt);
  EXPECT_EQ(coordinator_->store().Find("g"), nullptr);
}

TEST_F(StreamsCoordinatorTest, AGroupWhoseTopologyWasLostTakesTheNextOne) {
  Send(Joining("a"));
  Appending refused = std::move(waiting_.front());
  waiting_.pop_front();
  Send(Joining("b"));
  std::move(refused.done)(MakeError(Errc::kCoordinatorNotAvailable, "refused"));
  Commit();
  EXPECT_EQ(ErrorOf(Joining("a")), std::nullopt);
  EXPECT_EQ(coordinator_->DescribeStreams("g")->topology->subtopologies.size(), 2u);
}

TEST_F(StreamsCoordinatorTest, AGroupWhoseDeletionTimesOutAndCommitsIsStoredAgainInFull) {
  ASSERT_EQ(ErrorOf(Joining("a")), std::nullopt);
  ASSERT_EQ(ErrorOf(At("a", kLeaveEpoch)), std::nullopt);
  coordinator_->DeleteGroup("g", [](const absl::Status&) {});
  TimeOutFirstAppend();
  Commit();
  ASSERT_EQ(ErrorOf(Joining("a")), std::nullopt);
  Open();
  EXPECT_EQ(coordinator_->DescribeStreams("g")->topology->subtopologies.size(), 2u);
}

}  // namespace
}  // namespace garam
