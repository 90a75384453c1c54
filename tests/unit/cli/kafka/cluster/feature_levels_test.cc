#include "cli/kafka/cluster/feature_levels.h"

#include <gtest/gtest.h>

namespace garam::cli {
namespace {

TEST(FeatureLevels, AReleaseMapsToItsLastMetadataVersion) {
  EXPECT_EQ(*MetadataVersionLevel("3.7-IV2"), 17);
  EXPECT_EQ(*MetadataVersionLevel("3.7"), 19);
  EXPECT_EQ(*MetadataVersionLevel("4.0.1"), 25);
  EXPECT_EQ(*MetadataVersionLevel("4.5-IV0"), 34);
  for (const std::string release : {"4.5", "3", "", "4.", "9.9"}) {
    EXPECT_FALSE(MetadataVersionLevel(release).ok()) << release;
  }
}

TEST(FeatureLevels, HaveNames) {
  EXPECT_EQ(MetadataVersionName(7), "3.3-IV3");
  EXPECT_EQ(MetadataVersionName(34), "4.5-IV0");
  EXPECT_EQ(MetadataVersionName(6), "UNKNOWN 6");
  EXPECT_EQ(MetadataVersionName(35), "UNKNOWN 35");
}

TEST(FeatureLevels, DefaultsDependOnTheMetadataVersion) {
  const auto level = [](int16_t metadata_version, std::string_view feature) {
    for (const FeatureLevel& each : LevelsOf(metadata_version)) {
      if (each.feature == feature) return each.level;
    }
    return int16_t{-1};
  };
  EXPECT_EQ(level(27, "share.version"), 0);
  EXPECT_EQ(level(28, "share.version"), 1);
  EXPECT_EQ(level(33, "share.version"), 2);
  EXPECT_EQ(LevelsOf(33).size(), 6u);
}

TEST(FeatureLevels, HaveDependencies) {
  EXPECT_EQ(FeatureDependencies("eligible.leader.replicas.version", 1)->at(0).level, 23);
  EXPECT_TRUE(FeatureDependencies("share.version", 2)->empty());
  EXPECT_FALSE(FeatureDependencies("share.version", 3).ok());
  EXPECT_FALSE(FeatureDependencies("metadata.version", 99).ok());
}

}  // namespace
}  // namespace garam::cli
