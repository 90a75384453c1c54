#include "client/backup/plan.h"

#include <gmock/gmock.h>

#include "client/backup/meter.h"
#include "common/testing/status_matchers.h"
#include "tests/unit/client/core/fake_network.h"

namespace garam::backup {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::Pair;

Topic TopicOf(std::string name, uint8_t id, const std::vector<int64_t>& ends = {0}) {
  Topic topic{std::move(name), Uuid{{id}}};
  for (const int64_t end : ends) topic.partitions.push_back({.end = {end}});
  return topic;
}

TEST(MergeTopicsTest, ContinuesATopicThatHasGainedPartitions) {
  Manifest manifest{"c", {TopicOf("gone", 1), TopicOf("t", 2, {5})}};
  const std::vector<Topic> topics = {TopicOf("new", 3), TopicOf("t", 2, {8, 9})};
  const Merged merged = MergeTopics(topics, {}, manifest);
  EXPECT_THAT(merged.indexes, ElementsAre(2, 1));
  EXPECT_THAT(merged.warnings, IsEmpty());
  EXPECT_EQ(SavedPositions(manifest, topics), (Positions{{{0}}, {{5}, {0}}}));
}

TEST(MergeTopicsTest, KeepsTheEarlierBackupOfARecreatedOrTruncatedTopic) {
  Manifest manifest{"c", {TopicOf("t", 1, {5})}};
  const std::vector<Topic> topics = {TopicOf("t", 2, {8})};
  EXPECT_EQ(SavedPositions(manifest, topics), BeginningsOf(topics));
  EXPECT_THAT(MergeTopics(topics, {}, manifest).indexes, ElementsAre(1));
  manifest.topics[1].partitions[0].end.offset = 8;
  EXPECT_THAT(MergeTopics(topics, {0}, manifest).indexes, ElementsAre(2));
  EXPECT_EQ(manifest.topics[0], TopicOf("t@1", 1, {5}));
  EXPECT_EQ(manifest.topics[1], TopicOf("t@2", 2, {8}));
  EXPECT_EQ(SavedPositions(manifest, topics), BeginningsOf(topics));
  // A restore of one history must not be continued with the other.
  EXPECT_NE(RestoreIdOf(manifest.topics[1], {}), RestoreIdOf(manifest.topics[2], {}));
}

TEST(PlanConfigChangesTest, SetsAnInheritedValueOnlyWhereTheDefaultsDiffer) {
  Topic topic = TopicOf("t", 1);
  KeepPortableConfigs(
      {{"segment.ms", "5"}, {"flush.ms", "6"}, {"leader.replication.throttled.replicas", "0:1"}},
      {{"retention.ms", "-1"}, {"cleanup.policy", "delete"}, {"flush.messages", "9"}}, topic);
  const auto changes = PlanConfigChanges(
      topic, {{"flush.ms", "7"}}, {{"garam.restore.id", "id"}, {"segment.bytes", "1"}},
      {{"retention.ms", "604800000"}, {"cleanup.policy", "delete"}, {"flush.messages", "1"}});
  EXPECT_THAT(changes, ElementsAre(Pair("flush.ms", "7"), Pair("retention.ms", "-1"),
                                   Pair("segment.bytes", std::nullopt), Pair("segment.ms", "5")));
  EXPECT_THAT(
      PlanConfigChanges(topic, {}, {{"flush.ms", "6"}, {"retention.ms", "-1"}, {"segment.ms", "5"}},
                        {{"cleanup.policy", "delete"}}),
      IsEmpty());
}

TEST(PlanConfigChangesTest, ATieredTopicDoesNotInheritCompaction) {
  Topic topic = TopicOf("t", 1);
  const Configs own = {{"remote.storage.enable", "true"}};
  KeepPortableConfigs(own, {{"cleanup.policy", "compact"}}, topic);
  EXPECT_THAT(PlanConfigChanges(topic, {}, own, {{"cleanup.policy", "delete"}}), IsEmpty());
}

TEST(PlanConfigChangesTest, OnlyATieredTopicInheritsTheLocalRetention) {
  const auto changes_of = [](const Configs& own) {
    Topic topic = TopicOf("t", 1);
    KeepPortableConfigs(own, {{"local.retention.ms", "5"}}, topic);
    return PlanConfigChanges(topic, {}, own, {{"local.retention.ms", "-2"}});
  };
  EXPECT_THAT(changes_of({{"remote.storage.enable", "true"}}),
              testing::Contains(Pair("local.retention.ms", "5")));
  EXPECT_THAT(changes_of({}), IsEmpty());
}

TEST(PlanConfigChangesTest, ATopicThatIsRestoredWithoutTieringGetsNoKeyOfTiering) {
  Topic topic = TopicOf("t", 1);
  KeepPortableConfigs({{"remote.storage.enable", "true"}, {"local.retention.bytes", "7"}},
                      {{"local.retention.ms", "5"}}, topic);
  for (const char* const value : {"false", "False "}) {
    EXPECT_THAT(PlanConfigChanges(topic, {{"remote.storage.enable", value}}, {},
                                  {{"cleanup.policy", "delete"}}),
                ElementsAre(Pair("remote.storage.enable", value)));
  }
}

TEST(RenameTopicsTest, CanSwapNamesButNotMergeTopics) {
  const auto rename = [](const std::map<std::string, std::string>& renames) {
    std::vector<Topic> topics = {TopicOf("a", 1), TopicOf("b", 2), TopicOf("a@1", 3)};
    return RenameTopics(renames, topics);
  };
  EXPECT_THAT(rename({{"a", "b"}, {"b", "a"}, {"a@1", "c"}}), IsOk());
  EXPECT_THAT(rename({{"a@1", "a"}}), Not(IsOk()));
  EXPECT_THAT(rename({{"a@1", "c"}, {"missing", "d"}}), Not(IsOk()));
  EXPECT_THAT(rename({}), Not(IsOk()));
}

TEST(CheckUnchangedTest, NoticesNewRecordsCommitsPartitionsAndTopics) {
  const std::vector<Topic> copied = {TopicOf("t", 1, {5})};
  EXPECT_THAT(CheckUnchanged(copied, copied), IsOk());
  std::vector<Topic> committed = copied;
  committed[0].partitions[0].groups["g"] = {3};
  for (const std::vector<Topic>& now : {committed,
                                        {TopicOf("t", 1, {6})},
                                        {TopicOf("t", 1, {5, 0})},
                                        {TopicOf("t", 2, {5})},
                                        {copied[0], TopicOf("u", 2)}}) {
    EXPECT_THAT(CheckUnchanged(copied, now), Not(IsOk()));
  }
}

TEST(MeterTest, PausesToKeepTheRateAndCountsNoDeletedOffsets) {
  client::FakeNetwork network(1);
  Meter meter(network, 1000, {[](const Progress&) {}, [](const std::string&) {}});
  std::vector<Topic> topics = {TopicOf("t", 1, {110})};
  topics[0].partitions[0].start_offset = 100;
  meter.Expect(topics, BeginningsOf(topics));
  const client::Time begin = network.Now();
  meter.Add({.from = 0, .to = 100, .is_deleted = true});
  for (int64_t from = 100; from < 106; ++from) {
    meter.Add({.from = from, .to = from + 1, .records = 1, .batches = std::string(500, 'x')});
  }
  EXPECT_EQ(network.Now() - begin, std::chrono::seconds(3));
  EXPECT_EQ(meter.progress().offsets_left, 4);
}

}  // namespace
}  // namespace garam::backup
