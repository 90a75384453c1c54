// kafka-groups and the commands for Kafka Streams.
#include <gmock/gmock.h>

#include "cli/kafka/groups/streams_topics.h"
#include "proto/kafka/consumer_group_describe.h"
#include "proto/kafka/describe_groups.h"
#include "proto/kafka/list_groups.h"
#include "proto/kafka/offset_fetch.h"
#include "tests/unit/cli/kafka/kafka_command_test.h"

namespace garam::cli {
namespace {

using kafka::ApiKey;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

class StreamsCommandsTest : public KafkaCommandTest {
 protected:
  StreamsCommandsTest() {
    AddTopicOnFirstBroker("lines");
    AddTopicOnFirstBroker("app-counts-changelog");
    group_.group_state = "Empty";
    auto& part = group_.topology.emplace().subtopologies.emplace().emplace_back();
    part.source_topics = {"lines"};
    part.state_changelog_topics.emplace_back().name = "app-counts-changelog";
    network_.handler = [this](const FakeNetwork::Request& request) { return Respond(request); };
  }

  template <class Response>
  static FakeNetwork::Result NoSuchGroup(const FakeNetwork::Request& request) {
    Response response;
    response.groups.emplace_back().error_code = kafka::ErrorCode::kGroupIdNotFound;
    return FakeNetwork::Reply(request, response);
  }

  FakeNetwork::Result Respond(const FakeNetwork::Request& request) {
    switch (request.api) {
      case ApiKey::kFindCoordinator:
        return FakeNetwork::ReplyCoordinator(request, 1);
      case ApiKey::kConsumerGroupDescribe:
        return NoSuchGroup<kafka::ConsumerGroupDescribeResponse>(request);
      case ApiKey::kDescribeGroups:
        return NoSuchGroup<kafka::DescribeGroupsResponse>(request);
      case ApiKey::kStreamsGroupDescribe: {
        kafka::StreamsGroupDescribeResponse response;
        if (!omits_group_) response.groups = {group_};
        return FakeNetwork::Reply(request, response);
      }
      case ApiKey::kOffsetFetch: {
        kafka::OffsetFetchResponse response;
        response.groups.emplace_back();
        return FakeNetwork::Reply(request, response);
      }
      case ApiKey::kListGroups: {
        kafka::ListGroupsResponse response;
        response.groups = {{"app", "streams", "Empty", "streams"},
                           {"c\xff", "connect", "Stable", "classic"}};
        return FakeNetwork::Reply(request, response);
      }
      default:
        changes_.push_back(request.api);
        return client::KafkaError(kafka::ErrorCode::kPolicyViolation);
    }
  }

  client::StreamsGroup group_;
  bool omits_group_ = false;
  std::vector<ApiKey> changes_;
};

TEST_F(StreamsCommandsTest, GroupsDeduplicatesGroupsFromTwoBrokers) {
  EXPECT_EQ(Run("kafka-groups --bootstrap-server b1:9092 --list"), 0);
  const std::vector<std::string> words =
      absl::StrSplit(out_.str(), absl::ByAnyChar(" \n"), absl::SkipEmpty());
  EXPECT_THAT(words, testing::ElementsAre("GROUP", "TYPE", "PROTOCOL", "app", "Streams", "streams",
                                          "c\xff", "Classic", "connect"));
}

TEST_F(StreamsCommandsTest, NoListIsPrintedWhileABrokerIsDown) {
  network_.down = {"b2"};
  for (const std::string command : {"kafka-groups", "kafka-streams-groups"}) {
    EXPECT_EQ(Run(command + " --bootstrap-server b1:9092 --list"), 1);
    EXPECT_THAT(out_.str(), testing::AllOf(HasSubstr("Timed out"), Not(HasSubstr("app"))));
  }
}

TEST_F(StreamsCommandsTest, AnEmptyResponseIsAnError) {
  omits_group_ = true;
  EXPECT_EQ(Run("kafka-streams-groups --bootstrap-server b1:9092 --describe --group app"), 1);
  EXPECT_EQ(Run("kafka-streams-application-reset --bootstrap-server b1:9092 --application-id app"),
            1);
  EXPECT_THAT(err_.str(), HasSubstr("leaves out"));
  EXPECT_THAT(changes_, IsEmpty());
}

TEST_F(StreamsCommandsTest, ApplicationResetRefusesARunningStreamsGroup) {
  const std::string line =
      "kafka-streams-application-reset --bootstrap-server b1:9092 --application-id app";
  group_.members.emplace_back().member_id = "m";
  EXPECT_EQ(Run(line), 1);
  EXPECT_THAT(err_.str(), HasSubstr("is still active"));
  EXPECT_EQ(Run(line + " --force --dry-run"), 0);
  EXPECT_THAT(changes_, IsEmpty());
  group_.members.clear();
  EXPECT_EQ(Run(line), 1);
  EXPECT_THAT(changes_, testing::ElementsAre(ApiKey::kDeleteTopics));
}

TEST_F(StreamsCommandsTest, ApplicationResetDeletesNothingIfAnInputHasNoPartitions) {
  network_.topics.front().partitions.clear();
  EXPECT_EQ(Run("kafka-streams-application-reset --bootstrap-server b1:9092 --application-id app "
                "--input-topics lines"),
            1);
  EXPECT_THAT(changes_, IsEmpty());
}

TEST_F(StreamsCommandsTest, InternalTopicsStayIfTheResetIsRefused) {
  Run("kafka-streams-groups --bootstrap-server b1:9092 --reset-offsets --group app --input-topic "
      "lines --to-earliest --execute --delete-all-internal-topics");
  EXPECT_THAT(out_.str(), HasSubstr("not part of the group"));
  EXPECT_THAT(changes_, IsEmpty());
}

TEST_F(StreamsCommandsTest, AGroupStaysIfItsInternalTopicsAreNotKnown) {
  group_.topology->subtopologies.reset();
  Run("kafka-streams-groups --bootstrap-server b1:9092 --delete --group app "
      "--delete-all-internal-topics");
  EXPECT_THAT(out_.str(), HasSubstr("are not known"));
  EXPECT_THAT(changes_, IsEmpty());
}

TEST(StreamsTopicsTest, RecognizesTheNamesOfInternalTopics) {
  for (const char* name :
       {"app-a-changelog", "app-a-repartition", "app-a-subscription-response-topic",
        "app-KTABLE-FK-JOIN-SUBSCRIPTION-REGISTRATION-0006-topic"}) {
    EXPECT_TRUE(IsNamedAsInternal(name, "app")) << name;
  }
  for (const char* name : {"apple-a-changelog", "app-output", "app-1-topic", "",
                           "app-KTABLE-FK-JOIN-SUBSCRIPTION-RESPONSE--topic"}) {
    EXPECT_FALSE(IsNamedAsInternal(name, "app")) << name;
  }
}

}  // namespace
}  // namespace garam::cli
