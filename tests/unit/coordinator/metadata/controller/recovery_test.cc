// The decisions of a recovery, and its two metadata commands.
#include "coordinator/metadata/controller/recovery.h"

#include <algorithm>
#include <limits>
#include <string>

#include "coordinator/metadata/image/metadata_codec.h"
#include "proto/metadata.pb.h"
#include "raft/limits.h"
#include "tests/unit/coordinator/metadata/controller/recovery_fixture.h"

namespace garam {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class RecoveryTest : public RecoveryFixture {
 protected:
  Survivors Find() { return FindSurvivors(*image_, partition(), View()); }

  absl::StatusOr<FenceBrokers> PlanLoss(const std::vector<int32_t>& lost) {
    const std::vector<NodeId> nodes = Ids(lost);
    return PlanFencing(*image_, {nodes.begin(), nodes.end()}, View());
  }

  // Plans the request as the controller does, and applies its commands.
  template <class Request>
  absl::StatusOr<typename Request::Reply> Handle(const Request& request) {
    ControllerTurn turn{image_,
                        live_,
                        defaults_,
                        random_,
                        [this](const std::string& command) {
                          return command.empty() ? absl::OkStatus() : Apply(command).outcome;
                        },
                        [](NodeId) { return Incarnation(0); },
                        [] { return QuorumState(); }};
    turn.replicas = View();
    return request.Plan(turn);
  }
  absl::Status Recover(bool ignore_down = false, bool allow_empty = false) {
    const auto results = Handle(RecoverPartitions{{group_}, ignore_down, allow_empty});
    return results.ok() ? results->front() : results.status();
  }
};

TEST_F(RecoveryTest, TheBestSurvivorHasTheLatestTermAndThenTheLongestLog) {
  Report(group_, 1, /*last_term=*/3, /*last_index=*/90).term = Term(9);
  Report(group_, 2, 4, 50);
  Report(group_, 3, 4, 40);
  const Survivors survivors = Find();
  EXPECT_EQ(survivors.best, NodeId(2));
  EXPECT_EQ(survivors.log.last_index, LogIndex(50));
  EXPECT_EQ(survivors.term, Term(9));
  EXPECT_FALSE(survivors.unreported);
  EXPECT_FALSE(survivors.some_down);
}

TEST_F(RecoveryTest, TheLastReportOfABrokerThatIsDownDoesNotCount) {
  Report(group_, 1, 3, 10);
  Report(group_, 2, 3, 20);
  Stop({2, 3});
  leaders_[group_] = {kNoNode, Term(7)};
  EXPECT_EQ(Find().best, NodeId(1));
  EXPECT_EQ(Find().term, Term(7));
  EXPECT_TRUE(Find().some_down);
  Fence({2, 3});
  EXPECT_FALSE(Find().some_down);
}

TEST_F(RecoveryTest, ALiveReplicaMustReportUnlessItHasFailed) {
  Report(group_, 1, 3, 10);
  Report(group_, 2, 3, 10);
  EXPECT_TRUE(Find().unreported);
  EXPECT_THAT(Recover(), FailsWith(Errc::kNoController));
  EXPECT_THAT(std::string(Recover().message()),
              HasSubstr("broker 3 has not reported its replica of t-0"));
  failed_.insert(NodeId(3));
  EXPECT_THAT(Recover(), IsOk());
}

TEST_F(RecoveryTest, ThePlanWaitsForAStartingBrokerEvenWithAController) {
  leaders_[kMetadataGroup] = {NodeId(1), Term(1)};
  ReplicaView view = View();
  view.is_settled = false;
  EXPECT_THAT(PlanFencing(*image_, {}, view).status(), FailsWith(Errc::kLeaderNotReady));
  view.is_settled = true;
  view.running = view.available;
  view.available.erase(NodeId(3));
  EXPECT_THAT(PlanFencing(*image_, {}, view).status(), FailsWith(Errc::kLeaderNotReady));
}

TEST_F(RecoveryTest, AReplicaOnAnEmptyDiskIsNoSurvivor) {
  Fence({1, 2, 3});
  Rejoin(1);
  Report(group_, 1, 0, 0).since = image_->applied_index();
  EXPECT_FALSE(Find().unreported);
  EXPECT_EQ(Find().best, kNoNode);
}

TEST_F(RecoveryTest, ARecoveryDropsFencedReplicasAndMakesNewMembers) {
  Fence({1, 2});
  Report(group_, 3, 4, 50);
  ASSERT_THAT(Recover(), IsOk());
  const LogIndex index = image_->applied_index();
  const ReplicaImage survivor{NodeId(3), DiskOf(3).second, index};
  EXPECT_THAT(partition().replicas, ElementsAre(survivor));
  EXPECT_THAT(partition().target, ElementsAre(survivor));
  EXPECT_EQ(partition().recovery,
            (PartitionRecovery{index, Term(4 + raft::kRecoveryTermStep), NodeId(3)}));
  EXPECT_EQ(partition().replicas_wanted, 3U);
  EXPECT_EQ(image_->short_of_replicas().size(), 1U);
  Arrive();
  EXPECT_EQ(partition().recovery->leader, kNoNode);
  EXPECT_EQ(partition().replicas_wanted, 3U);
}

TEST_F(RecoveryTest, AnUncleanElectionKeepsTheReplicasThatAreDown) {
  Stop({1, 2});
  Report(group_, 3, 4, 50);
  EXPECT_THAT(Recover(), FailsWith(Errc::kNotEnoughReplicas));
  ASSERT_THAT(Recover(/*ignore_down=*/true), IsOk());
  EXPECT_EQ(NodesOf(partition().replicas), Ids({1, 2, 3}));
  EXPECT_EQ(partition().recovery->leader, NodeId(3));
  EXPECT_EQ(partition().replicas_wanted, 0U);
}

TEST_F(RecoveryTest, ARepeatedRequestDoesNotRecoverAPartitionAgain) {
  Fence({1, 2});
  Report(group_, 3, 4, 50);
  ASSERT_THAT(Recover(), IsOk());
  const LogIndex index = image_->applied_index();
  EXPECT_THAT(Recover(), FailsWith(Errc::kNoController));
  leaders_[group_] = {NodeId(3), partition().recovery->term};
  EXPECT_THAT(Recover(), IsOk());
  EXPECT_EQ(image_->applied_index(), index);
}

TEST_F(RecoveryTest, ASecondRecoveryPassesTheTermOfTheFirstAlthoughNoSurvivorHasSeenIt) {
  Stop({1, 2});
  Report(group_, 3, 4, 50);
  ASSERT_THAT(Recover(/*ignore_down=*/true), IsOk());
  const PartitionRecovery first = *partition().recovery;
  Stop({3});
  live_.insert(NodeId(1));
  Report(group_, 1, 4, 60).since = first.index;
  ASSERT_THAT(Recover(/*ignore_down=*/true), IsOk());
  EXPECT_EQ(partition().recovery->leader, NodeId(1));
  EXPECT_TRUE(raft::RecoveredBetween(first.term, partition().recovery->term));
}

TEST_F(RecoveryTest, APartitionWithoutSurvivorsStartsEmptyOnlyOnRequest) {
  Fence({1, 2, 3});
  Stop({4});
  EXPECT_THAT(Recover(), FailsWith(Errc::kNotEnoughReplicas));
  ASSERT_THAT(Recover(/*ignore_down=*/false, /*allow_empty=*/true), IsOk());
  EXPECT_TRUE(partition().recovery->empty);
  EXPECT_EQ(NodesOf(partition().replicas), Ids({5}));
}

TEST_F(RecoveryTest, ARecoveryOfADeletedPartitionOrFromAnotherBrokerIsRejected) {
  Stop({1, 2});
  Report(group_, 3, 4, 50);
  metadata::Command command;
  ASSERT_TRUE(command.ParseFromString(*PlanRecoverPartition(*image_, partition(), Find(), live_)));
  command.mutable_recover_partition()->mutable_recovery()->set_leader(5);
  EXPECT_THAT(Apply(command.SerializeAsString()).outcome,
              FailsWith(Errc::kInvalidReplicaAssignment));
  EXPECT_FALSE(partition().recovery.has_value());
  command.mutable_recover_partition()->set_group(group_.value() + 1);
  EXPECT_THAT(Apply(command.SerializeAsString()).outcome, FailsWith(Errc::kUnknownTopic));
}

TEST_F(RecoveryTest, FencingNeedsEveryNodeToBeAvailableOrLost) {
  leaders_[kMetadataGroup] = {NodeId(1), Term(2)};
  Stop({2, 3});
  EXPECT_THAT(std::string(PlanLoss({2}).status().message()), HasSubstr("--lost 2,3"));
  EXPECT_THAT(std::string(PlanLoss({1, 2, 3}).status().message()), HasSubstr("1 is running"));
  EXPECT_THAT(std::string(PlanLoss({2, 3, 9}).status().message()), HasSubstr("9 is not a member"));
  const absl::StatusOr<FenceBrokers> request = PlanLoss({2, 3});
  ASSERT_THAT(request, IsOk());
  EXPECT_THAT(request->brokers, ElementsAre(DiskOf(2), DiskOf(3)));
  EXPECT_EQ(request->successor, kNoNode);
}

TEST_F(RecoveryTest, WithoutAControllerTheBestMetadataLogSucceeds) {
  Stop({1, 2, 3});
  Report(kMetadataGroup, 4, 2, 30).term = Term(8);
  EXPECT_THAT(PlanLoss({1, 2, 3}), FailsWith(Errc::kLeaderNotReady));
  Report(kMetadataGroup, 5, 2, 31);
  const absl::StatusOr<FenceBrokers> request = PlanLoss({1, 2, 3});
  ASSERT_THAT(request, IsOk());
  EXPECT_EQ(request->successor, NodeId(5));
  EXPECT_EQ(request->term, Term(8));
}

TEST_F(RecoveryTest, NoPlanIgnoresARunningNodeThatTheMetadataLacks) {
  Stop({1, 2, 3, 4});
  Report(kMetadataGroup, 5, 2, 30);
  live_.insert(NodeId(6));
  Report(kMetadataGroup, 6, 2, 90).high_watermark = Offset(90);
  EXPECT_THAT(PlanLoss({1, 2, 3, 4}), FailsWith(Errc::kLeaderNotReady));
  Report(kMetadataGroup, 6, 2, 90);  // An older release does not say what it has applied.
  EXPECT_THAT(PlanLoss({1, 2, 3, 4}), FailsWith(Errc::kInvalidRequest));
  Stop({6});
  EXPECT_THAT(PlanLoss({1, 2, 3, 4}), IsOk());
}

TEST_F(RecoveryTest, TheMetadataOfAnAbandonedHistoryIsNotNewer) {
  Report(kMetadataGroup, 4, 2, 90).high_watermark = Offset(90);
  EXPECT_EQ(NodeWithNewerMetadata(LogIndex(30), View()), NodeId(4));
  Report(kMetadataGroup, 5, 2 + raft::kRecoveryTermStep, 30);
  EXPECT_EQ(NodeWithNewerMetadata(LogIndex(30), View()), kNoNode);
}

TEST_F(RecoveryTest, ADamagedLastReplicaStartsEmptyOnlyOnRequest) {
  Fence({1, 2});
  Report(group_, 3, 0, kLogIsLost.value());
  EXPECT_THAT(Recover(/*ignore_down=*/true), FailsWith(Errc::kNotEnoughReplicas));
  EXPECT_THAT(Recover(/*ignore_down=*/false, /*allow_empty=*/true), IsOk());
}

TEST_F(RecoveryTest, TheTermShowsThatARecoveryFromALeaderLostNothing) {
  const Survivors leader{.best = NodeId(1), .term = Term(4), .is_lossless = true};
  ASSERT_THAT(Apply(*PlanRecoverPartition(*image_, partition(), leader, live_)).outcome, IsOk());
  EXPECT_TRUE(raft::RecoveredBetween(Term(4), partition().recovery->term));
  EXPECT_FALSE(raft::LossBetween(Term(4), partition().recovery->term));
}

TEST_F(RecoveryTest, RepeatedFencingSparesABrokerThatHasJoinedAgain) {
  leaders_[kMetadataGroup] = {NodeId(1), Term(2)};
  Fence({2, 3});
  Rejoin(2);
  const LogIndex index = image_->applied_index();
  const absl::StatusOr<FenceBrokers> request = PlanLoss({2, 3});
  ASSERT_THAT(request, IsOk());
  EXPECT_THAT(request->brokers, IsEmpty());
  EXPECT_THAT(Handle(FenceBrokers{{DiskOf(2), DiskOf(3)}}), IsOk());
  EXPECT_EQ(image_->applied_index(), index);
}

TEST_F(RecoveryTest, TheControllerDoesNotFenceABrokerThatItCanReach) {
  EXPECT_THAT(Handle(FenceBrokers{{DiskOf(2)}}), FailsWith(Errc::kInvalidRequest));
  EXPECT_THAT(image_->fenced(), IsEmpty());
}

TEST_F(RecoveryTest, OnlyTheBrokersThatStayMustSupportRecovery) {
  Register(BrokerOf(6));
  Stop({2, 6});
  EXPECT_THAT(Handle(FenceBrokers{{DiskOf(2)}}), FailsWith(Errc::kUnsupportedVersion));
  EXPECT_THAT(Handle(FenceBrokers{{DiskOf(2), DiskOf(6)}}), IsOk());
}

TEST_F(RecoveryTest, FencingUnregistersTheDisksAndSkipsTheIdsThatTheyMayHaveAssigned) {
  const std::shared_ptr<const MetadataImage> before = image_;
  Fence({1, 2});
  EXPECT_EQ(image_->FindNode(NodeId(1)), nullptr);
  EXPECT_EQ(std::ranges::count(image_->voters(), NodeId(1), &FormationVoter::node), 0);
  EXPECT_GE(image_->next_producer_id(), before->next_producer_id() + 1'000'000'000);
  EXPECT_GE(image_->next_group(), before->next_group() + 1'000'000);
  EXPECT_THAT(PlanRegisterBroker(*image_, live_, image_->cluster_id(), NewBroker(1)),
              FailsWith(Errc::kBrokerIdNotRegistered));
  Rejoin(1);
  EXPECT_NE(image_->FindBroker(NodeId(1)), nullptr);
}

TEST_F(RecoveryTest, ASnapshotKeepsTheFencesAndTheRecovery) {
  Fence({1, 2});
  Report(group_, 3, 4, 50);
  ASSERT_THAT(Recover(), IsOk());
  const auto copy = MetadataImage::DecodeSnapshot(image_->EncodeSnapshot());
  ASSERT_THAT(copy, IsOk());
  EXPECT_THAT((*copy)->fenced(), ElementsAre(DiskOf(1), DiskOf(2)));
  EXPECT_EQ((*copy)->FindGroup(group_)->image(), partition());
  EXPECT_EQ((*copy)->short_of_replicas().size(), 1U);
  EXPECT_EQ((*copy)->next_group(), image_->next_group());
}

TEST_F(RecoveryTest, ATermThatWouldOverflowIsRejected) {
  EXPECT_EQ(*TermAfterRecovery(Term(3)), Term(3 + raft::kRecoveryTermStep));
  EXPECT_THAT(TermAfterRecovery(Term(std::numeric_limits<int32_t>::max() - 10)),
              FailsWith(Errc::kInvalidRequest));
}

TEST_F(RecoveryTest, MessagesListTheBrokersThatAreDown) {
  EXPECT_EQ(BrokersAreDown({NodeId(2)}), "broker 2 is down");
  EXPECT_EQ(BrokersAreDown({NodeId(2), NodeId(3), NodeId(5)}), "brokers 2, 3 and 5 are down");
}

TEST_F(RecoveryTest, ARecoveryWaitsForAnEmptiedBrokerThatHasJustRegistered) {
  Fence({1, 2});
  Report(group_, 3, 4, 50);
  Rejoin(1);
  std::vector<ReplicaImage> target = partition().replicas;
  target.front().incarnation = image_->FindBroker(NodeId(1))->incarnation;
  metadata::Command repair = NewCommand();
  metadata::ChangeReplicas& change = *repair.mutable_change_replicas();
  change.set_group(group_.value());
  *change.mutable_replicas() = ToProto(partition().replicas);
  *change.mutable_target() = ToProto(target);
  ASSERT_THAT(Apply(repair.SerializeAsString()).outcome, IsOk());
  Stop({1});
  EXPECT_THAT(Recover(), FailsWith(Errc::kNoController));
  live_.insert(NodeId(1));
  Report(group_, 1, 0, 0).since = partition().target.front().since;
  ASSERT_THAT(Recover(), IsOk());
  EXPECT_EQ(partition().recovery->leader, NodeId(3));
}

TEST_F(RecoveryTest, ThePlanWaitsForAHungDisk) {
  leaders_[kMetadataGroup] = {NodeId(1), Term(1)};
  Stop({3});
  ReplicaView view = View();
  view.hung = {NodeId(2)};
  EXPECT_THAT(std::string(PlanFencing(*image_, {NodeId(3)}, view).status().message()),
              HasSubstr("the disk of node 2 hangs"));
}

TEST_F(RecoveryTest, TheTermOfALostSuccessorIsNotUsedAgain) {
  Stop({1, 3});
  for (const NodeId node : live_) Report(kMetadataGroup, node.value(), 2, 10);
  leaders_[kMetadataGroup] = {kNoNode, Term(2 + raft::kRecoveryTermStep)};
  const absl::StatusOr<FenceBrokers> plan = PlanLoss({1, 3});
  ASSERT_THAT(plan, IsOk());
  EXPECT_EQ(plan->term, Term(2 + raft::kRecoveryTermStep));
}

}  // namespace
}  // namespace garam
