#include "coordinator/metadata/controller/recovery_watch.h"

#include <cstdint>
#include <limits>
#include <string>
#include <vector>

#include "coordinator/metadata/controller/drain.h"
#include "tests/unit/coordinator/metadata/controller/recovery_fixture.h"

namespace garam {
namespace {

class RecoveryWatchTest : public RecoveryFixture {
 protected:
  size_t ApplyAll(const std::vector<std::string>& commands) {
    for (const std::string& command : commands) EXPECT_THAT(Apply(command).outcome, IsOk());
    return commands.size();
  }
  size_t ApplyAll(const RecoveryWatch::Plan& plan) {
    EXPECT_THAT(plan.error, IsOk());
    return ApplyAll(plan.commands);
  }
  size_t RemoveFenced() { return ApplyAll(watch_.RemoveFenced(*image_, View())); }
  size_t RestoreReplicas() { return ApplyAll(watch_.RestoreReplicas(*image_, live_, random_)); }
  size_t ElectUncleanly() { return ApplyAll(watch_.ElectUncleanly(*image_, {group_}, View())); }

  RecoveryWatch watch_;
};

TEST_F(RecoveryWatchTest, APartitionWithALeaderMovesToItsRemainingReplicasAndGrowsAgain) {
  leaders_[group_] = {NodeId(1), Term(2)};
  EXPECT_EQ(RemoveFenced(), 0U);
  Fence({3});
  EXPECT_EQ(RemoveFenced(), 1U);
  EXPECT_EQ(NodesOf(partition().target), Ids({1, 2}));
  EXPECT_FALSE(partition().recovery.has_value());
  EXPECT_EQ(RemoveFenced(), 0U);
  EXPECT_EQ(RestoreReplicas(), 0U);
  Arrive();
  EXPECT_EQ(RestoreReplicas(), 1U);
  Arrive();
  EXPECT_EQ(partition().replicas.size(), 3U);
  EXPECT_EQ(partition().replicas_wanted, 0U);
  EXPECT_EQ(image_->short_of_replicas().size(), 0U);
}

TEST_F(RecoveryWatchTest, APartitionWithoutALeaderWaitsForEveryRemainingReplica) {
  Fence({3});
  Report(group_, 1, 2, 10);
  EXPECT_EQ(RemoveFenced(), 0U);
  Stop({2});
  EXPECT_EQ(RemoveFenced(), 0U);
  live_.insert(NodeId(2));
  Report(group_, 2, 2, 11);
  EXPECT_EQ(RemoveFenced(), 1U);
  EXPECT_EQ(partition().recovery->leader, NodeId(2));
  EXPECT_EQ(RemoveFenced(), 0U);
}

TEST_F(RecoveryWatchTest, APartitionWithoutSurvivorsStaysOffline) {
  Fence({1, 2, 3});
  EXPECT_EQ(RemoveFenced(), 0U);
}

TEST_F(RecoveryWatchTest, APlanningErrorIsReportedOnceAndThePartitionIsTriedAgain) {
  Fence({1, 2});
  Report(group_, 3, std::numeric_limits<int32_t>::max(), 10);
  const RecoveryWatch::Plan plan = watch_.RemoveFenced(*image_, View());
  EXPECT_THAT(plan.commands, testing::IsEmpty());
  EXPECT_EQ(plan.error.message(),
            "cannot recover partition t-0: the leader epoch is too high for another recovery");
  EXPECT_EQ(RemoveFenced(), 0U);
  Report(group_, 3, 2, 10);
  EXPECT_EQ(RemoveFenced(), 1U);
}

TEST_F(RecoveryWatchTest, EachPartitionsPlanningErrorIsReported) {
  const std::shared_ptr<const TopicImage> other =
      Create({.name = "u", .assignments = {{.partition = 0, .replicas = Ids({1, 2, 3})}}});
  Fence({1, 2});
  Report(group_, 3, std::numeric_limits<int32_t>::max(), 10);
  Report(other->partitions[0].group, 3, std::numeric_limits<int32_t>::max(), 10);
  EXPECT_THAT(watch_.RemoveFenced(*image_, View()).error.ToString(), testing::HasSubstr("t-0"));
  EXPECT_THAT(watch_.RemoveFenced(*image_, View()).error.ToString(), testing::HasSubstr("u-0"));
  EXPECT_THAT(watch_.RemoveFenced(*image_, View()).error, IsOk());
}

TEST_F(RecoveryWatchTest, AnUncleanElectionReportsAPlanningError) {
  Stop({1, 2});
  Report(group_, 3, std::numeric_limits<int32_t>::max(), 10);
  EXPECT_THAT(watch_.ElectUncleanly(*image_, {group_}, View()).error,
              FailsWith(Errc::kInvalidRequest));
}

TEST_F(RecoveryWatchTest, ANewControllerContinuesTheWork) {
  Fence({1, 2});
  EXPECT_EQ(RemoveFenced(), 0U);
  watch_.Reset();
  Report(group_, 3, 2, 10);
  EXPECT_EQ(RemoveFenced(), 1U);
}

TEST_F(RecoveryWatchTest, OneCallReturnsALimitedNumberOfCommands) {
  constexpr size_t kPartitions = RecoveryWatch::kCommandsMax + 20;
  TopicSpec spec{.name = "many"};
  for (size_t i = 0; i < kPartitions; ++i) {
    spec.assignments.push_back({.partition = static_cast<int32_t>(i), .replicas = Ids({1, 2, 4})});
  }
  const std::shared_ptr<const TopicImage> topic = Create(spec);
  for (const PartitionImage& each : topic->partitions) leaders_[each.group] = {NodeId(1), Term(1)};
  Fence({4});
  EXPECT_EQ(RemoveFenced(), RecoveryWatch::kCommandsMax);
  EXPECT_EQ(RemoveFenced(), 20U);
  EXPECT_EQ(RemoveFenced(), 0U);
}

TEST_F(RecoveryWatchTest, ReplicasAreAddedAsBrokersBecomeAvailable) {
  Fence({1, 2});
  Stop({4, 5});
  Report(group_, 3, 2, 10);
  ASSERT_EQ(RemoveFenced(), 1U);
  Arrive();
  EXPECT_EQ(RestoreReplicas(), 0U);
  EXPECT_EQ(CountRestorable(*image_, live_), 0U);
  live_.insert(NodeId(4));
  EXPECT_EQ(CountRestorable(*image_, live_), 1U);
  EXPECT_EQ(RestoreReplicas(), 1U);
  EXPECT_EQ(CountRestorable(*image_, live_), 0U);
  Arrive();
  EXPECT_EQ(NodesOf(partition().replicas), Ids({3, 4}));
  EXPECT_EQ(partition().replicas_wanted, 3U);
  Rejoin(1);
  EXPECT_EQ(RestoreReplicas(), 1U);
  Arrive();
  EXPECT_EQ(NodesOf(partition().replicas), Ids({3, 4, 1}));
  EXPECT_EQ(partition().replicas_wanted, 0U);
}

TEST_F(RecoveryWatchTest, ARunningBrokerIsNotDrainedWhileTheRestorationCouldRefillIt) {
  Fence({1, 2});
  Report(group_, 3, 2, 10);
  ASSERT_EQ(RemoveFenced(), 1U);
  Arrive();
  const auto drain = [this] {
    const ControllerDefaults defaults;
    ControllerTurn turn{
        image_, live_, defaults, random_, [](const std::string&) { return absl::OkStatus(); },
        {},     {}};
    const MoveSpec move{.topic = "t", .replicas = Ids({4}), .keeps_factor = true};
    return MoveReplicas{{move}}.Plan(turn)->front();
  };
  EXPECT_EQ(ErrcOf(drain()), Errc::kInvalidReplicationFactor);
  Stop({3});
  EXPECT_THAT(drain(), IsOk());
}

TEST_F(RecoveryWatchTest, AnEmptyBrokerIsNotDrainedWhileTheRestorationCouldFillIt) {
  Fence({1, 2});
  Report(group_, 3, 2, 10);
  ASSERT_EQ(RemoveFenced(), 1U);
  const auto drain = [this] { return PlanDrain(*image_, live_, NodeId(4), random_).status(); };
  EXPECT_THAT(drain(), FailsWith(Errc::kInvalidReplicationFactor));
  EXPECT_TRUE(absl::IsUnavailable(drain()));
  Stop({4});
  EXPECT_THAT(drain(), IsOk());
  Rejoin(1);
  Arrive();
  ASSERT_EQ(RestoreReplicas(), 1U);
  live_.insert(NodeId(4));
  EXPECT_THAT(drain(), IsOk());
}

TEST_F(RecoveryWatchTest, AMoveToTheInterimFactorIsRejectedUntilItCanEndTheRestoration) {
  Fence({1, 2});
  Report(group_, 3, 2, 10);
  ASSERT_EQ(RemoveFenced(), 1U);
  Arrive();
  const auto reassign = [this] {
    const auto propose = [this](const std::string& command) { return Apply(command).outcome; };
    ControllerTurn turn{image_, live_, defaults_, random_, propose, {}, {}};
    return MoveReplicas{{MoveSpec{.topic = "t", .replicas = Ids({4})}}}.Plan(turn)->front();
  };
  EXPECT_THAT(reassign(), FailsWith(Errc::kInvalidReplicationFactor));
  ASSERT_EQ(RestoreReplicas(), 1U);
  EXPECT_THAT(reassign(), IsOk());
  Arrive();
  EXPECT_EQ(RestoreReplicas(), 0U);
  EXPECT_EQ(NodesOf(partition().replicas), Ids({4}));
}

TEST_F(RecoveryWatchTest, AReassignmentToAnotherSizeEndsTheRestoration) {
  Fence({1, 2});
  Report(group_, 3, 2, 10);
  ASSERT_EQ(RemoveFenced(), 1U);
  Arrive();
  Apply(PlanMove(*image_, {.topic = "t", .partition = 0, .replicas = Ids({3, 4})}, live_));
  Arrive();
  EXPECT_EQ(partition().replicas_wanted, 0U);
  EXPECT_EQ(RestoreReplicas(), 0U);
}

TEST_F(RecoveryWatchTest, AReassignmentThatDropsTheNewReplicasEndsTheRestoration) {
  Fence({1, 2});
  Report(group_, 3, 2, 10);
  ASSERT_EQ(RemoveFenced(), 1U);
  Arrive();
  ASSERT_EQ(RestoreReplicas(), 1U);
  Apply(PlanMove(*image_, {.topic = "t", .partition = 0, .replicas = Ids({3})}, live_));
  Arrive();
  EXPECT_EQ(RestoreReplicas(), 0U);
}

TEST_F(RecoveryWatchTest, AReassignmentOfTheSameSizeContinuesTheRestoration) {
  Fence({1, 2});
  Report(group_, 3, 2, 10);
  ASSERT_EQ(RemoveFenced(), 1U);
  Arrive();
  Stop({5});
  ASSERT_EQ(RestoreReplicas(), 1U);
  std::vector<NodeId> reversed = NodesOf(partition().target);
  std::ranges::reverse(reversed);
  ASSERT_EQ(reversed.size(), 2U);
  Apply(PlanMove(*image_, {.topic = "t", .partition = 0, .replicas = reversed}, live_));
  EXPECT_EQ(partition().replicas_wanted, 3U);
}

TEST_F(RecoveryWatchTest, AnUncleanElectionNeedsAReportAndNoLeader) {
  Stop({1, 2});
  EXPECT_EQ(ElectUncleanly(), 0U);
  Report(group_, 3, 2, 10);
  leaders_[group_] = {NodeId(1), Term(3)};
  EXPECT_EQ(ElectUncleanly(), 0U);
  leaders_[group_].first = kNoNode;
  EXPECT_EQ(ElectUncleanly(), 1U);
  EXPECT_EQ(ElectUncleanly(), 0U) << "the report is that of the earlier member";
}

}  // namespace
}  // namespace garam
