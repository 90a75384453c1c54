// Where replicas are to be: Kafka's checks and messages, and what a move leaves behind.
#include "coordinator/metadata/controller/reassignment.h"

#include "coordinator/metadata/image/partition_state.h"
#include "tests/unit/coordinator/metadata/cluster_fixture.h"

namespace garam {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class ReassignmentTest : public ClusterFixture {
 protected:
  ReassignmentTest() {
    StartCluster(5);
    TopicSpec spec{.name = "t"};
    spec.assignments = {{.partition = 0, .replicas = {NodeId(1), NodeId(2), NodeId(3)}}};
    Create(spec);
  }

  static MoveSpec To(std::vector<int> nodes) {
    MoveSpec move{.topic = "t", .partition = 0, .replicas = std::vector<NodeId>()};
    for (int node : nodes) move.replicas->push_back(NodeId(node));
    return move;
  }
  static MoveSpec Undo() { return {.topic = "t", .partition = 0, .replicas = std::nullopt}; }

  void Move(const MoveSpec& spec) { Apply(PlanMove(*image_, spec, live_)); }
  const PartitionImage& partition() const { return image_->FindTopic("t")->partitions[0]; }
  static std::vector<int> Nodes(const std::vector<ReplicaImage>& replicas) {
    std::vector<int> nodes;
    for (const ReplicaImage& replica : replicas) nodes.push_back(replica.node.value());
    return nodes;
  }
  void ReplaceDisk(int node) {
    BrokerImage broker = BrokerOf(node);
    broker.incarnation = Incarnation(7);
    live_.erase(broker.node);
    Register(broker);
  }
  bool IsUnderReplicatedWith(size_t in_sync) const {
    PartitionState state;
    state.isr.resize(in_sync);
    return IsUnderReplicated(partition(), state);
  }
  bool Has(int node) const {
    return partition().Find(NodeId(node), image_->FindBroker(NodeId(node))->incarnation) != nullptr;
  }
};

TEST_F(ReassignmentTest, AMoveSetsTheTargetAndItsEndTheReplicas) {
  Move(To({2, 3, 4}));
  EXPECT_THAT(Nodes(partition().replicas), ElementsAre(1, 2, 3));
  EXPECT_THAT(Nodes(partition().target), ElementsAre(2, 3, 4));
  EXPECT_TRUE(Has(4));
  Apply(PlanMembersReached(*image_, partition().group, partition().wish, live_));
  EXPECT_THAT(Nodes(partition().replicas), ElementsAre(2, 3, 4));
  EXPECT_THAT(partition().target, IsEmpty());
  EXPECT_THAT(Nodes(partition().founders), ElementsAre(1, 2, 3));
  EXPECT_FALSE(Has(1));
}

TEST_F(ReassignmentTest, AMoveThatKeepsTheFactorIsComparedWithTheMoveInProgress) {
  Move(To({1, 2, 3, 4}));
  MoveSpec outdated = To({1, 2, 5});
  outdated.keeps_factor = true;
  EXPECT_EQ(ErrcOf(PlanMove(*image_, outdated, live_).status()), Errc::kInvalidReplicationFactor);
  outdated.replicas->push_back(NodeId(4));
  EXPECT_TRUE(PlanMove(*image_, outdated, live_).ok());
}

TEST_F(ReassignmentTest, WhoComesBackIsNotWhoLeft) {
  EXPECT_EQ(partition().replicas[0].since, LogIndex(0));
  Move(To({2, 3, 4}));
  const LogIndex moved = image_->applied_index();
  EXPECT_EQ(partition().target[0].since, LogIndex(0));
  EXPECT_EQ(partition().target[2].since, moved);
  Apply(PlanMembersReached(*image_, partition().group, partition().wish, live_));
  EXPECT_EQ(partition().replicas[2].since, moved);
  Move(To({1, 2, 3}));
  EXPECT_EQ(partition().target[0].since, image_->applied_index());
  EXPECT_EQ(partition().target[1].since, LogIndex(0));
}

// The word of an earlier wish may be late, and sound like the present one's.
TEST_F(ReassignmentTest, TheEndOfAnEarlierWishEndsNothing) {
  Move(To({2, 3, 4}));
  const LogIndex first = partition().wish;
  Move(To({2, 3, 5}));
  Move(To({2, 3, 4}));
  EXPECT_EQ(PlanMembersReached(*image_, partition().group, first, live_), "");
  EXPECT_EQ(PlanMembersReached(*image_, RaftGroupId(999), partition().wish, live_), "");
  EXPECT_NE(PlanMembersReached(*image_, partition().group, partition().wish, live_), "");
}

TEST_F(ReassignmentTest, AnotherOrderIsAnotherPreferredLeaderAndMovesNothing) {
  Move(To({3, 1, 2}));
  EXPECT_THAT(Nodes(partition().replicas), ElementsAre(3, 1, 2));
  EXPECT_THAT(partition().target, IsEmpty());
}

TEST_F(ReassignmentTest, WhatIsSoAlreadyNeedsNoCommand) {
  EXPECT_EQ(*PlanMove(*image_, To({1, 2, 3}), live_), "");
  Move(To({2, 3, 4}));
  EXPECT_EQ(*PlanMove(*image_, To({2, 3, 4}), live_), "");
}

TEST_F(ReassignmentTest, UndoingAMoveKeepsItsNewcomersUntilTheGroupIsRidOfThem) {
  Move(To({2, 3, 4}));
  Move(Undo());
  EXPECT_THAT(Nodes(partition().target), ElementsAre(1, 2, 3));
  EXPECT_THAT(Nodes(partition().leaving), ElementsAre(4));
  EXPECT_TRUE(Has(4));
  Move(To({3, 4, 5}));
  EXPECT_THAT(partition().leaving, IsEmpty());  // Wanted again.
  Move(To({1, 2, 5}));
  EXPECT_THAT(Nodes(partition().leaving), ElementsAre(4));
  Apply(PlanMembersReached(*image_, partition().group, partition().wish, live_));
  EXPECT_THAT(partition().leaving, IsEmpty());
}

TEST_F(ReassignmentTest, SnapshotsKeepAMove) {
  Move(To({2, 3, 4}));
  Move(To({2, 3, 5}));
  auto decoded = MetadataImage::DecodeSnapshot(image_->EncodeSnapshot());
  ASSERT_TRUE(decoded.ok()) << decoded.status();
  EXPECT_EQ((*decoded)->FindTopic("t")->partitions[0], partition());
}

TEST_F(ReassignmentTest, WhatCannotBeIsRefusedAsKafkaDoes) {
  EXPECT_THAT(PlanMove(*image_, {"other", 0, std::nullopt}, live_).status(),
              HasErrc(Errc::kUnknownTopic));
  EXPECT_THAT(PlanMove(*image_, {"t", 7, std::nullopt}, live_).status(),
              HasErrc(Errc::kUnknownTopic));
  EXPECT_THAT(PlanMove(*image_, Undo(), live_).status(), HasErrc(Errc::kNoReassignment));
  for (const MoveSpec& bad : {To({}), To({1, 1}), To({1, 9})}) {
    EXPECT_THAT(PlanMove(*image_, bad, live_).status(), HasErrc(Errc::kInvalidReplicaAssignment));
  }
  EXPECT_THAT(std::string(PlanMove(*image_, To({1, 9}), live_).status().message()),
              HasSubstr("broker 9"));
}

TEST_F(ReassignmentTest, ARepairIsNotAReassignment) {
  ReplaceDisk(3);
  ASSERT_THAT(Nodes(partition().target), ElementsAre(1, 2, 3));
  EXPECT_FALSE(IsBeingReassigned(partition()));
  EXPECT_TRUE(IsUnderReplicatedWith(2));
  EXPECT_THAT(PlanMove(*image_, Undo(), live_).status(), HasErrc(Errc::kNoReassignment));
}

TEST_F(ReassignmentTest, AnAddedReplicaIsMissingOnlyIfItRestoresTheReplicationFactor) {
  Move(To({1, 2, 3, 4}));
  EXPECT_TRUE(IsBeingReassigned(partition()));
  EXPECT_FALSE(IsUnderReplicatedWith(3));
  Apply(Redirect(partition(), partition().target, /*replicas_wanted=*/4));
  EXPECT_FALSE(IsBeingReassigned(partition()));
  EXPECT_TRUE(IsUnderReplicatedWith(3));
}

TEST_F(ReassignmentTest, CancellingAMoveKeepsARepair) {
  Move(To({2, 3, 4}));
  ReplaceDisk(3);
  const ReplicaImage rebuilt = partition().target[1];
  Move(Undo());
  EXPECT_EQ(partition().target[2], rebuilt);
}

}  // namespace
}  // namespace garam
