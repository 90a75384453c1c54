#include "coordinator/metadata/controller/features.h"

#include "coordinator/metadata/image/cluster_level.h"
#include "tests/unit/coordinator/metadata/cluster_fixture.h"

namespace garam {
namespace {

using enum FeatureUpdateKind;
using ::testing::HasSubstr;

class FeaturesTest : public ClusterFixture {
 protected:
  FeaturesTest() { StartCluster(1); }

  absl::Status Update(const std::string& name, int16_t level, FeatureUpdateKind kind) {
    const auto command = PlanFeatureUpdates(*image_, {{name, level, kind}});
    if (command.ok() && !command->empty()) Apply(command);
    return command.status();
  }
  int16_t Level(std::string_view name) const { return FeatureLevelOf(*image_, name); }
};

TEST_F(FeaturesTest, AClusterThatHasSetNoneHasThoseOfItsFirstBuild) {
  EXPECT_EQ(Level("metadata.version"), 30);
  EXPECT_EQ(Level("group.version"), 1);
  EXPECT_EQ(Level("transaction.version"), 0);
}

TEST_F(FeaturesTest, ALevelGoesDownOnlyWhenThatIsAskedFor) {
  const absl::Status refused = Update("group.version", 0, kUpgrade);
  EXPECT_THAT(refused, HasErrc(Errc::kInvalidUpdateVersion));
  EXPECT_THAT(std::string(refused.message()),
              HasSubstr("Invalid update version 0 for feature group.version. Can't downgrade"));
  EXPECT_EQ(Level("group.version"), 1);
  EXPECT_TRUE(Update("group.version", 0, kSafeDowngrade).ok());
  EXPECT_EQ(Level("group.version"), 0);
}

TEST_F(FeaturesTest, ALevelGoesUpByAnUpgradeOnly) {
  EXPECT_TRUE(Update("group.version", 0, kUnsafeDowngrade).ok());
  EXPECT_THAT(Update("group.version", 1, kSafeDowngrade), HasErrc(Errc::kInvalidUpdateVersion));
  EXPECT_TRUE(Update("group.version", 1, kUpgrade).ok());
  EXPECT_EQ(Level("group.version"), 1);
}

TEST_F(FeaturesTest, LevelsThatThisBuildDoesNotHaveAreRefused) {
  EXPECT_THAT(std::string(Update("metadata.version", 34, kUpgrade).message()),
              HasSubstr("only supports versions 7-33"));
  EXPECT_THAT(std::string(Update("metadata.version", 6, kSafeDowngrade).message()),
              HasSubstr("only supports versions 7-33"));
  EXPECT_THAT(std::string(Update("kraft.version", 1, kUpgrade).message()),
              HasSubstr("does not support this feature"));
  EXPECT_THAT(std::string(Update("group.version", -1, kSafeDowngrade).message()),
              HasSubstr("cannot be less than 0"));
}

TEST_F(FeaturesTest, MetadataIsNotTakenBackBelowWhatChangedIt) {
  const absl::Status refused = Update("metadata.version", 29, kSafeDowngrade);
  EXPECT_THAT(refused, HasErrc(Errc::kInvalidUpdateVersion));
  EXPECT_THAT(std::string(refused.message()), HasSubstr("downgrade from 30 to 29. Refusing"));
  EXPECT_THAT(std::string(Update("metadata.version", 29, kUnsafeDowngrade).message()),
              HasSubstr("Unsafe metadata downgrade is not supported"));
}

TEST_F(FeaturesTest, MetadataGoesUpToKafkasNewestLevelOnceAllBrokersKnowIt) {
  EXPECT_THAT(Update("metadata.version", 33, kUpgrade), HasErrc(Errc::kUnsupportedVersion));
  EXPECT_THAT(Update("transaction.version", 2, kUpgrade), HasErrc(Errc::kUnsupportedVersion));
  BrokerImage upgraded = BrokerOf(1);
  upgraded.format_max = kClusterLevelMax;
  Register(upgraded);
  EXPECT_TRUE(Update("metadata.version", 33, kUpgrade).ok());
  EXPECT_EQ(Level("metadata.version"), 33);
  EXPECT_TRUE(Update("transaction.version", 2, kUpgrade).ok());
  EXPECT_THAT(std::string(Update("metadata.version", 31, kSafeDowngrade).message()),
              HasSubstr("downgrade from 33 to 31. Refusing"));
}

TEST_F(FeaturesTest, ANewClusterHasTheLevelsOfItsBuild) {
  Apply(FirstFeatureLevels());
  EXPECT_EQ(Level("metadata.version"), 33);
  EXPECT_EQ(Level("group.version"), 1);
  EXPECT_EQ(Level("share.version"), 2);
  EXPECT_EQ(Level("transaction.version"), 2);
}

TEST_F(FeaturesTest, AllAreUpdatedOrNone) {
  const auto plan =
      PlanFeatureUpdates(*image_, {{"group.version", 0, kSafeDowngrade}, {"none", 1, kUpgrade}});
  EXPECT_THAT(plan.status(), HasErrc(Errc::kInvalidUpdateVersion));
  const auto twice =
      PlanFeatureUpdates(*image_, {{"group.version", 1, kUpgrade}, {"group.version", 1, kUpgrade}});
  EXPECT_THAT(twice.status(), HasErrc(Errc::kInvalidRequest));
}

TEST_F(FeaturesTest, WhatIsSoAlreadyNeedsNoCommand) {
  const auto command = PlanFeatureUpdates(*image_, {{"metadata.version", 30, kUpgrade}});
  ASSERT_TRUE(command.ok());
  EXPECT_EQ(*command, "");
}

TEST_F(FeaturesTest, LevelsAreInTheSnapshot) {
  EXPECT_TRUE(Update("group.version", 0, kSafeDowngrade).ok());
  const auto copy = MetadataImage::DecodeSnapshot(image_->EncodeSnapshot());
  ASSERT_TRUE(copy.ok());
  EXPECT_EQ(FeatureLevelOf(**copy, "group.version"), 0);
  EXPECT_EQ(FeatureLevelOf(**copy, "metadata.version"), 30);
}

TEST_F(FeaturesTest, AnUpgradePutsTheClusterLevelOfTheFeatureInForce) {
  Register(NewBroker(1));
  ASSERT_THAT(Update("metadata.version", 31, kUpgrade), IsOk());
  EXPECT_EQ(ClusterLevelOf(*image_), 2u);
  const std::shared_ptr<const MetadataImage> before = image_;
  for (const char* const name : {"streams.version", "transaction.version"}) {
    image_ = before;
    ASSERT_THAT(Update(name, 1, kUpgrade), IsOk());
    EXPECT_EQ(ClusterLevelOf(*image_), kTransactionsLevel) << name;
  }
}

TEST_F(FeaturesTest, DisablingAFeatureNeedsNoClusterLevel) {
  Apply(FirstFeatureLevels());
  EXPECT_THAT(Update("streams.version", 0, kSafeDowngrade), IsOk());
  EXPECT_EQ(ClusterLevelOf(*image_), 1u);
}

TEST_F(FeaturesTest, ConfirmingAFeatureOfANewClusterPutsItsClusterLevelInForce) {
  Register(NewBroker(1));
  Apply(FirstFeatureLevels());
  ASSERT_EQ(ClusterLevelOf(*image_), 1u);
  ASSERT_THAT(Update("streams.version", 1, kSafeDowngrade), IsOk());
  EXPECT_EQ(ClusterLevelOf(*image_), kTransactionsLevel);
  EXPECT_EQ(Level("streams.version"), 1);
  EXPECT_EQ(PlanFeatureUpdates(*image_, {{"streams.version", 1, kSafeDowngrade}}).value(), "");
}

TEST_F(FeaturesTest, ShareGroupsAreEnabledOnlyWhenEveryBrokerSupportsThem) {
  EXPECT_EQ(Level("share.version"), 0);
  BrokerImage older = NewBroker(1);
  older.format_max = kShareGroupsLevel - 1;
  Register(older);
  EXPECT_THAT(Update("share.version", 1, kUpgrade), FailsWith(Errc::kUnsupportedVersion));
  Register(NewBroker(1));
  EXPECT_THAT(Update("share.version", 3, kUpgrade), FailsWith(Errc::kInvalidUpdateVersion));
  ASSERT_THAT(Update("share.version", 1, kUpgrade), IsOk());
  EXPECT_EQ(ClusterLevelOf(*image_), kShareUpdatesLevel);
}

TEST_F(FeaturesTest, AnUpgradedClusterStoresShareUpdatesOnlyOnRequest) {
  BrokerImage older = NewBroker(1);
  older.format_max = kShareGroupsLevel;
  Register(older);
  ASSERT_THAT(Update("share.version", 2, kUpgrade), IsOk());
  Register(NewBroker(1));
  ASSERT_THAT(Update("share.version", 2, kSafeDowngrade), IsOk());
  EXPECT_EQ(ClusterLevelOf(*image_), kShareGroupsLevel);
  EXPECT_EQ(WantedLevelOf(*image_), kClusterLevelWanted);
  ASSERT_THAT(Update("share.version", 2, kUpgrade), IsOk());
  EXPECT_EQ(ClusterLevelOf(*image_), kShareUpdatesLevel);
}

}  // namespace
}  // namespace garam
