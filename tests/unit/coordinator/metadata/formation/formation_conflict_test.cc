#include "coordinator/metadata/formation/formation_conflict.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "coordinator/metadata/image/metadata_image.h"
#include "proto/metadata.pb.h"

namespace garam {
namespace {

// Node 1 has formed `first_`, lost its disk, and formed `second_`.
class FormationConflictTest : public testing::Test {
 protected:
  static FormationStatus Member(int node, uint64_t incarnation, const FormationProposal& cluster,
                                ClusterUse use) {
    return {{NodeId(node), Incarnation(incarnation)}, false, cluster, use};
  }

  const FormationProposal first_{"id", {{NodeId(1), Incarnation(100), "one:9093"}}};
  const FormationProposal second_{"id", {{NodeId(1), Incarnation(101), "one:9093"}}};
  FormationStatus emptied_ = Member(1, 101, second_, ClusterUse::kUnused);
  FormationStatus survivor_ = Member(2, 200, first_, ClusterUse::kUsed);
};

TEST_F(FormationConflictTest, EqualIdsAndAddressesDoNotMakeOneCluster) {
  EXPECT_TRUE(IsSameCluster(first_, first_));
  EXPECT_FALSE(IsSameCluster(first_, second_));
}

TEST_F(FormationConflictTest, TheFormationIdIsTheSameInEveryRelease) {
  EXPECT_EQ(FormationIdOf({"id", {{NodeId(1), Incarnation(3)}, {NodeId(2), Incarnation(5)}}}),
            0x3000000051eU);
}

TEST_F(FormationConflictTest, OnlyTheFounderOfTheSecondClusterLeaves) {
  for (const ClusterUse use : {ClusterUse::kUnknown, ClusterUse::kUnused, ClusterUse::kUsed}) {
    survivor_.use = use;
    EXPECT_TRUE(ShouldLeave(emptied_, survivor_));
    EXPECT_FALSE(ShouldLeave(survivor_, emptied_));
  }
}

TEST_F(FormationConflictTest, AClusterThatMayBeInUseIsKept) {
  for (const ClusterUse use : {ClusterUse::kUnknown, ClusterUse::kUsed}) {
    emptied_.use = use;
    EXPECT_FALSE(ShouldLeave(emptied_, survivor_));
  }
}

TEST_F(FormationConflictTest, BothSidesNameAFounderThatCannotLeaveByItself) {
  const auto names_step = testing::HasSubstr("start node 1 with a new data directory");
  emptied_.use = ClusterUse::kUnknown;
  EXPECT_THAT(DescribeConflict(emptied_, survivor_), names_step);
  EXPECT_THAT(DescribeConflict(survivor_, emptied_), names_step);
  emptied_.use = ClusterUse::kUsed;
  EXPECT_THAT(DescribeConflict(survivor_, emptied_), testing::Not(names_step));
}

TEST_F(FormationConflictTest, WithRandomIdsTheFoundersAddressDecides) {
  emptied_.proposal.cluster_id = "random";
  EXPECT_TRUE(ShouldLeave(emptied_, survivor_));
  emptied_.proposal.voters[0].control_address = "elsewhere:9093";
  EXPECT_FALSE(ShouldLeave(emptied_, survivor_));
}

TEST_F(FormationConflictTest, NoNodeLeavesForAFounder) {
  const FormationProposal alone{"id", {{NodeId(2), Incarnation(200)}}};
  EXPECT_FALSE(ShouldLeave(emptied_, Member(2, 200, alone, ClusterUse::kUsed)));
}

TEST_F(FormationConflictTest, ABrokerFollowsItsFounderOnceThatHasTheMetadata) {
  const FormationStatus broker = Member(3, 300, second_, ClusterUse::kUnused);
  EXPECT_FALSE(ShouldLeave(broker, Member(1, 102, first_, ClusterUse::kUnused)));
  EXPECT_TRUE(ShouldLeave(broker, Member(1, 102, first_, ClusterUse::kUsed)));
}

bool IsInUseAfter(metadata::Command command) {
  command.set_format(1);
  const auto applied = MetadataImage::Empty()->Apply(LogIndex(1), command);
  return applied.ok() && IsInUse(*applied->image);
}

TEST(ClusterUseTest, QuotasAndConfigsCount) {
  EXPECT_FALSE(IsInUse(*MetadataImage::Empty()));
  metadata::Command command;
  command.mutable_set_client_quotas()->add_entity()->set_type("user");
  command.mutable_set_client_quotas()->add_values()->set_key("producer_byte_rate");
  EXPECT_TRUE(IsInUseAfter(command));
  command.mutable_set_broker_configs()->set_node(kNoNode.value());
  command.mutable_set_broker_configs()->add_configs();
  EXPECT_TRUE(IsInUseAfter(command));
  command.mutable_set_resource_configs()->set_kind(static_cast<int32_t>(ConfiguredKind::kGroup));
  command.mutable_set_resource_configs()->add_configs();
  EXPECT_TRUE(IsInUseAfter(command));
}

}  // namespace
}  // namespace garam
