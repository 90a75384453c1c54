#include "coordinator/metadata/image/cluster_level.h"

#include "coordinator/metadata/image/metadata_codec.h"
#include "proto/metadata.pb.h"
#include "tests/unit/coordinator/metadata/cluster_fixture.h"

namespace garam {
namespace {

using ::testing::HasSubstr;

class ClusterLevelTest : public ClusterFixture {
 protected:
  // Applies an arbitrary command of level 2.
  void UseLevelTwo() {
    metadata::Command command = NewCommand(2);
    command.mutable_allocate_producer_ids()->set_count(1);
    Apply(command.SerializeAsString());
  }
};

TEST_F(ClusterLevelTest, ALevelNeedsEveryBroker) {
  StartNewCluster(2);
  Register(BrokerOf(3));
  const absl::Status refused = RequireLevel(*image_, 2, "A new thing");
  EXPECT_THAT(refused, HasErrc(Errc::kUnsupportedVersion));
  EXPECT_THAT(std::string(refused.message()), HasSubstr("A new thing can be used once"));
  EXPECT_THAT(std::string(refused.message()), HasSubstr("broker 3 runs an older one"));
  EXPECT_EQ(PlanLevel(*image_, 2), "");

  Register(NewBroker(3));  // Upgraded.
  EXPECT_TRUE(RequireLevel(*image_, 2, "A new thing").ok());
  Apply(PlanLevel(*image_, 2));
  EXPECT_EQ(ClusterLevelOf(*image_), 2u);
  EXPECT_EQ(PlanLevel(*image_, 2), "");
}

TEST_F(ClusterLevelTest, TransactionsNeedEveryBroker) {
  StartNewCluster(2);
  Register(BrokerOf(2));
  const TopicSpec topic{.name = std::string(kTransactionsTopic), .num_partitions = 1};
  EXPECT_THAT(Plan(topic).status(), HasErrc(Errc::kUnsupportedVersion));
  Register(NewBroker(2));
  Create(topic);
  EXPECT_EQ(ClusterLevelOf(*image_), kTransactionsLevel);
}

TEST_F(ClusterLevelTest, ABrokerCanRollBackUntilANewFeatureIsUsed) {
  StartNewCluster(3);
  Register(BrokerOf(3));
  EXPECT_EQ(ClusterLevelOf(*image_), 1u);
  EXPECT_FALSE(RequireLevel(*image_, 2, "").ok());
}

TEST_F(ClusterLevelTest, AnOldBrokerIsRejectedOnceANewFeatureIsUsed) {
  StartNewCluster(3);
  UseLevelTwo();
  const absl::Status refused =
      PlanRegisterBroker(*image_, live_, image_->cluster_id(), BrokerOf(3)).status();
  EXPECT_THAT(refused, HasErrc(Errc::kUnsupportedVersion));
  EXPECT_EQ(
      refused.message(),
      "broker 3 is too old for this cluster, which is at level 2: its garamd supports levels 1 "
      "to 1; start a newer one");
}

TEST_F(ClusterLevelTest, AnUnsupportedLevelAmongTheFeaturesIsRejected) {
  StartNewCluster(1);
  metadata::Command command = NewCommand(1);
  metadata::FeatureLevel& feature = *command.mutable_set_feature_levels()->add_features();
  feature.set_name(std::string(kClusterLevelFeature));
  feature.set_level(kClusterLevelMax + 1);
  EXPECT_THAT(image_->Apply(image_->applied_index() + 1, command).status(),
              HasErrc(Errc::kUnsupportedVersion));

  metadata::Snapshot snapshot;
  ASSERT_TRUE(snapshot.ParseFromString(image_->EncodeSnapshot()));
  *snapshot.mutable_feature_levels() = command.set_feature_levels();
  EXPECT_THAT(MetadataImage::DecodeSnapshot(snapshot.SerializeAsString()).status(),
              HasErrc(Errc::kUnsupportedVersion));
}

TEST_F(ClusterLevelTest, TheLevelNeverDecreases) {
  StartNewCluster(1);
  EXPECT_EQ(ClusterLevelOf(*image_), 1u);
  UseLevelTwo();
  Apply(PlanProducerIds(5));  // A command of level 1.
  EXPECT_EQ(ClusterLevelOf(*image_), 2u);
  const auto copy = MetadataImage::DecodeSnapshot(image_->EncodeSnapshot());
  ASSERT_TRUE(copy.ok()) << copy.status();
  EXPECT_EQ(ClusterLevelOf(**copy), 2u);
}

TEST_F(ClusterLevelTest, OlderBuildsCanReadMetadataWithoutNewFeatures) {
  StartNewCluster(1);
  metadata::Snapshot snapshot;
  ASSERT_TRUE(snapshot.ParseFromString(image_->EncodeSnapshot()));
  EXPECT_EQ(snapshot.format(), 1u);
  EXPECT_EQ(NewCommand().format(), 1u);
}

}  // namespace
}  // namespace garam
