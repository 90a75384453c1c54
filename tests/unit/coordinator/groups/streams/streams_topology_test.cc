#include "coordinator/groups/streams/streams_topology.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/status.h"
#include "common/testing/status_matchers.h"
#include "tests/unit/coordinator/groups/streams/streams_fixture.h"

namespace garam {
namespace {

using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

class StreamsTopologyTest : public ::testing::Test {
 protected:
  TopologyPlan Plan() {
    EXPECT_TRUE(CheckTopology(topology_).ok()) << CheckTopology(topology_);
    absl::StatusOr<TopologyPlan> plan = PlanTopology(topology_, *topics_.Now());
    EXPECT_TRUE(plan.ok()) << plan.status();
    return plan.ok() ? *std::move(plan) : TopologyPlan();
  }
  std::optional<Errc> ErrorOfPlan() {
    const absl::StatusOr<TopologyPlan> plan = PlanTopology(topology_, *topics_.Now());
    return ErrorIn(plan.status());
  }
  void ExpectTopicError(StreamsStatusCode code, const std::string& detail) {
    const TopologyPlan plan = Plan();
    ASSERT_TRUE(plan.topic_error.has_value());
    EXPECT_EQ(plan.topic_error->code, code);
    EXPECT_THAT(plan.topic_error->detail, HasSubstr(detail));
    EXPECT_THAT(plan.subtopologies, IsEmpty()) << "no tasks to assign";
  }

  StreamsTopology topology_ = WordCount();
  FakeTopics topics_;
};

TEST_F(StreamsTopologyTest, InternalTopicsHaveAsManyPartitionsAsTheirInput) {
  topics_.Set("lines", 6);
  ExpectTopicError(StreamsStatusCode::kMissingInternalTopics, "app-counts-changelog, app-words");
  const TopologyPlan plan = Plan();
  ASSERT_THAT(plan.missing, SizeIs(2));
  for (const InternalTopic& topic : plan.missing) {
    EXPECT_EQ(topic.partitions, 6) << topic.name;
    topics_.Set(topic.name, topic.partitions);
  }
  EXPECT_THAT(plan.missing[1].configs,
              testing::ElementsAre(std::pair("cleanup.policy", "compact")));
  const TopologyPlan ready = Plan();
  EXPECT_FALSE(ready.topic_error.has_value());
  EXPECT_EQ(ready.subtopologies.at("0").tasks, 6);
  EXPECT_FALSE(ready.subtopologies.at("0").is_stateful);
  EXPECT_EQ(ready.subtopologies.at("1").tasks, 6);
  EXPECT_TRUE(ready.subtopologies.at("1").is_stateful);
}

TEST_F(StreamsTopologyTest, TheApplicationMaySpecifyThePartitionCount) {
  topics_.Set("lines", 6);
  topology_.subtopologies[1].repartition_source_topics[0].partitions = 2;
  const TopologyPlan plan = Plan();
  for (const InternalTopic& topic : plan.missing) EXPECT_EQ(topic.partitions, 2) << topic.name;
}

TEST_F(StreamsTopologyTest, SourceTopicsMustExist) {
  ExpectTopicError(StreamsStatusCode::kMissingSourceTopics, "lines");
  EXPECT_THAT(Plan().missing, IsEmpty()) << "their partition counts are unknown";
}

TEST_F(StreamsTopologyTest, AnInternalTopicOfAnotherSizeIsNotUsed) {
  topics_.Set("lines", 6);
  topics_.Set("app-words-repartition", 5);
  ExpectTopicError(StreamsStatusCode::kIncorrectlyPartitionedTopics, "expected 6, found 5");
}

TEST_F(StreamsTopologyTest, JoinedTopicsHaveTheSameNumberOfPartitions) {
  topics_.Set("lines", 6);
  topics_.Set("users", 4);
  topology_.subtopologies[0].source_topics.emplace_back("users");
  topology_.subtopologies[0].copartition_groups.push_back({{0, 1}, {}, {}});
  ExpectTopicError(StreamsStatusCode::kIncorrectlyPartitionedTopics, "lines=6, users=4");
  topics_.Set("users", 6);
  EXPECT_EQ(Plan().topic_error->code, StreamsStatusCode::kMissingInternalTopics);
}

TEST_F(StreamsTopologyTest, ARepartitionTopicFollowsTheTopicThatItIsJoinedWith) {
  topics_.Set("lines", 6);
  topics_.Set("users", 8);
  topology_.subtopologies[1].source_topics = {"users"};
  topology_.subtopologies[1].copartition_groups.push_back({{0}, {}, {0}});
  const TopologyPlan plan = Plan();
  ASSERT_THAT(plan.missing, SizeIs(2));
  EXPECT_EQ(plan.missing[0].partitions, 8);
  topology_.subtopologies[1].repartition_source_topics[0].partitions = 6;
  ExpectTopicError(StreamsStatusCode::kIncorrectlyPartitionedTopics, "users=8");
}

// Each of two subtopologies writes what the other reads.
TEST_F(StreamsTopologyTest, ALoopNeedsAnInputFromOutside) {
  topology_.subtopologies[0].source_topics.clear();
  topology_.subtopologies[0].repartition_source_topics.push_back(
      {"app-back-repartition", 0, 0, {}});
  topology_.subtopologies[1].repartition_sink_topics = {"app-back-repartition"};
  EXPECT_EQ(ErrorOfPlan(), Errc::kStreamsInvalidTopology);
  topology_.subtopologies[1].source_topics = {"lines"};
  topics_.Set("lines", 3);
  for (const InternalTopic& topic : Plan().missing) EXPECT_EQ(topic.partitions, 3) << topic.name;
}

TEST_F(StreamsTopologyTest, ARepartitionTopicWithoutAWriterIsInvalid) {
  topics_.Set("lines", 3);
  topology_.subtopologies[0].repartition_sink_topics.clear();
  EXPECT_EQ(ErrorOfPlan(), Errc::kStreamsInvalidTopology);
}

TEST_F(StreamsTopologyTest, TheNumberOfTasksIsLimited) {
  topics_.Set("lines", static_cast<int32_t>(kTasksMax));
  EXPECT_EQ(ErrorOfPlan(), Errc::kStreamsInvalidTopology);
}

TEST_F(StreamsTopologyTest, AMalformedTopologyIsRejected) {
  const auto error_after = [](auto change) {
    StreamsTopology topology = WordCount();
    change(topology);
    const absl::Status status = CheckTopology(topology);
    return ErrorIn(status);
  };
  EXPECT_EQ(error_after([](auto&) {}), std::nullopt);
  EXPECT_EQ(error_after([](auto& it) { it.subtopologies[0].source_topic_regex = {"a.*"}; }),
            Errc::kInvalidRequest);
  const Errc invalid = Errc::kStreamsInvalidTopology;
  EXPECT_EQ(
      error_after([](auto& it) { it.subtopologies[1].state_changelog_topics[0].partitions = 4; }),
      invalid);
  EXPECT_EQ(error_after([](auto& it) { it.subtopologies[1].subtopology_id = "0"; }), invalid);
  EXPECT_EQ(error_after([](auto& it) { it.subtopologies.resize(1001); }), invalid);
  for (const int16_t index : {int16_t{-1}, int16_t{1}}) {
    EXPECT_EQ(error_after([index](auto& it) {
                it.subtopologies[0].copartition_groups.push_back({{index}, {}, {}});
              }),
              invalid);
  }
}

TEST_F(StreamsTopologyTest, AStatusListsTheFirstOfManyMissingTopics) {
  for (int i = 100; i < 400; ++i) {
    topology_.subtopologies[0].source_topics.push_back("t" + std::to_string(i));
  }
  ExpectTopicError(StreamsStatusCode::kMissingSourceTopics, "t117, t118 and 281 more are missing.");
}

}  // namespace
}  // namespace garam
