#include "client/backup/share_groups.h"

#include <gmock/gmock.h>

#include "client/backup/manifest.h"
#include "client/backup/plan.h"
#include "common/testing/status_matchers.h"
#include "proto/kafka/describe_configs.h"
#include "tests/unit/client/core/fake_network.h"

namespace garam::backup {
namespace {

Topic SharedTopic(std::string name, int64_t start, Configs configs = {}) {
  Topic topic{std::move(name), Uuid{{1}}};
  topic.partitions.push_back({.end = {10}, .share_starts = {{"w:\xff", start}}});
  topic.share_groups["w:\xff"] = std::move(configs);
  return topic;
}

TEST(BackupShareGroupsTest, TheManifestKeepsThem) {
  const Manifest manifest{"cluster", {SharedTopic("a", 3, {{"key", "value"}})}};
  EXPECT_EQ(DecodeManifest(EncodeManifest(manifest)).value(), manifest);
}

TEST(BackupShareGroupsTest, AManifestWithoutThemHasTheFieldsOfEarlierReleases) {
  Manifest manifest{"cluster", {SharedTopic("a", 3)}};
  EXPECT_THAT(GroupsOf(manifest.topics), testing::ElementsAre("w:\xff"));
  RemoveGroups(manifest.topics);
  EXPECT_THAT(EncodeManifest(manifest), testing::Not(testing::HasSubstr("share")));
  EXPECT_EQ(DecodeManifest(EncodeManifest(manifest)).value(), manifest);
}

TEST(BackupShareGroupsTest, ThePlanLowersStartsAndTakesTheNewestConfiguration) {
  std::vector topics = {SharedTopic("a", 3, {{"key", "new"}}), SharedTopic("b", 9, {{"old", ""}})};
  topics[0].saved_ms = 2;
  topics[1].saved_ms = 1;
  const PlannedShareGroup group = PlanShareGroups(topics, {{{10}}, {{5}}}).at("w:\xff");
  EXPECT_EQ(group.starts, (decltype(group.starts){{{"a", 0}, 3}, {{"b", 0}, 5}}));
  EXPECT_EQ(group.configs, (Configs{{"key", "new"}}));
}

TEST(BackupShareGroupsTest, AMovedStartOffsetPreventsACutOver) {
  EXPECT_THAT(CheckUnchanged({SharedTopic("a", 3)}, {SharedTopic("a", 3)}), IsOk());
  EXPECT_FALSE(CheckUnchanged({SharedTopic("a", 3)}, {SharedTopic("a", 4)}).ok());
}

TEST(BackupShareGroupsTest, ADeniedConfigurationIsKeptWithAWarning) {
  client::FakeNetwork network(1);
  network.handler = [](const client::FakeNetwork::Request& request) {
    kafka::DescribeConfigsResponse response;
    response.results.emplace_back().error_code = kafka::ErrorCode::kGroupAuthorizationFailed;
    return client::FakeNetwork::Reply(request, response);
  };
  client::Client client({.bootstrap = {{"b1", 9092}}}, network, [](std::string_view) {});
  std::string warnings;
  Meter meter(network, 0, {[](const Progress&) {}, [&](const auto& text) { warnings += text; }});
  std::vector topics = {SharedTopic("a", 3, {{"key", "value"}})};
  EXPECT_THAT(ReadShareGroupConfigs(client, topics, meter), IsOk());
  EXPECT_EQ(topics[0], SharedTopic("a", 3, {{"key", "value"}}));
  EXPECT_THAT(warnings, testing::HasSubstr("needs DescribeConfigs"));
}

}  // namespace
}  // namespace garam::backup
