#include <gmock/gmock.h>

#include "proto/kafka/create_partitions.h"
#include "proto/kafka/create_topics.h"
#include "proto/kafka/delete_topics.h"
#include "proto/kafka/describe_configs.h"
#include "proto/kafka/incremental_alter_configs.h"
#include "proto/kafka/list_offsets.h"
#include "tests/unit/cli/garam/garam_test.h"

namespace garam::cli {
namespace {

using client::FakeNetwork;
using testing::HasSubstr;
using testing::StartsWith;

using GaramTopicTest = GaramTest;

TEST_F(GaramTopicTest, ListsTopics) {
  AddTopic("orders", {1, -1, 2});
  AddTopic("__consumer_offsets", {1});
  AddTopic("events", {2});
  EXPECT_EQ(Run("topic list"), 0) << err_.str();
  EXPECT_EQ(out_.str(),
            "TOPIC   PARTITIONS  REPLICAS  LEADERLESS  UNDER-REPLICATED\n"
            "events           1         3           0                 1\n"
            "orders           3         3           1                 1\n");
  EXPECT_EQ(Run("topic list --internal --json"), 0);
  EXPECT_THAT(out_.str(), HasSubstr(R"({"topic":"__consumer_offsets","partitions":1,)"));
}

TEST_F(GaramTopicTest, WarnsThatAListWithoutAControllerMayBeOutOfDate) {
  EXPECT_EQ(Run("topic list"), 0);
  EXPECT_THAT(err_.str(), StartsWith("There are no topics yet."));
  controller_ = -1;
  EXPECT_EQ(Run("topic list"), 0);
  EXPECT_THAT(err_.str(), testing::MatchesRegex("warning: no controller.*knows no topics.\n"));
  AddTopic("orders", {-1});
  EXPECT_EQ(Run("topic list"), 0);
  EXPECT_THAT(out_.str(), HasSubstr("orders"));
  EXPECT_THAT(err_.str(), StartsWith("warning: no controller responds"));
}

TEST_F(GaramTopicTest, CreatesWithTheGivenOptions) {
  network_.handler = [&](const Request& request) {
    const auto sent = request.As<kafka::CreateTopicsRequest>();
    const auto& topic = sent.topics.at(0);
    EXPECT_EQ(topic.num_partitions, 6);
    EXPECT_EQ(topic.replication_factor, -1);
    EXPECT_EQ(topic.configs.at(0).name, "retention.ms");
    EXPECT_EQ(topic.configs.at(0).value, "1");
    kafka::CreateTopicsResponse response;
    auto& created = response.topics.emplace_back();
    created.num_partitions = 6;
    created.replication_factor = 1;
    return FakeNetwork::Reply(request, response);
  };
  EXPECT_EQ(Run("topic create orders -p 6 -c retention.ms=1"), 0) << err_.str();
  EXPECT_EQ(out_.str(), "Created topic orders: 6 partitions, 1 replica.\n");
  EXPECT_EQ(Run("topic create orders -p6 -c retention.ms=1 --json"), 0);
  EXPECT_EQ(out_.str(), R"({"topic":"orders","created":true,"partitions":6,"replicas":1})"
                        "\n");
}

TEST_F(GaramTopicTest, WarnsAboutTwoReplicasOnTwoBrokers) {
  FakeNetwork two_brokers(2);
  network_.handler = two_brokers.handler = [](const Request& request) {
    kafka::CreateTopicsResponse response;
    auto& created = response.topics.emplace_back();
    created.num_partitions = 1;
    created.replication_factor = 2;
    return FakeNetwork::Reply(request, response);
  };
  EXPECT_EQ(Run("topic create orders -r 2"), 0);
  EXPECT_EQ(err_.str(), "");
  Invocation invocation{"garam", {"topic", "create", "orders"}, in_, out_, err_, two_brokers};
  EXPECT_EQ(RunGaram(invocation, environment_), 0);
  EXPECT_EQ(err_.str(),
            "hint: Topic orders becomes unavailable if either of the two brokers fails. Add a "
            "third broker to tolerate one failure.\n");
}

TEST_F(GaramTopicTest, GivesAHintIfTheTopicExists) {
  network_.handler = [](const Request& request) {
    kafka::CreateTopicsResponse response;
    response.topics.emplace_back().error_code = kafka::ErrorCode::kTopicAlreadyExists;
    response.topics.back().error_message = "Topic 'orders' already exists.";
    return FakeNetwork::Reply(request, response);
  };
  EXPECT_EQ(Run("topic create orders"), 1);
  EXPECT_EQ(err_.str(),
            "error: Topic 'orders' already exists.\n"
            "hint: Choose another name, or inspect the topic with `garam topic describe`.\n");
  EXPECT_EQ(Run("topic create orders --if-not-exists"), 0);
  EXPECT_EQ(out_.str(), "Topic orders already exists.\n");
}

TEST_F(GaramTopicTest, DescribesPartitionsAndOwnSettings) {
  AddTopic("orders", {1, -1});
  network_.handler = [](const Request& request) {
    if (request.api == kafka::ApiKey::kListOffsets) {
      const auto sent = request.As<kafka::ListOffsetsRequest>();
      EXPECT_EQ(sent.topics.at(0).partitions.size(), 1u);  // The one that has a leader.
      kafka::ListOffsetsResponse response;
      response.topics.emplace_back().name = "orders";
      response.topics.back().partitions.emplace_back().offset =
          sent.topics[0].partitions[0].timestamp == -2 ? 10 : 25;
      return FakeNetwork::Reply(request, response);
    }
    kafka::DescribeConfigsResponse response;
    auto& result = response.results.emplace_back();
    result.configs.resize(2);
    result.configs[0].name = "retention.ms";
    result.configs[0].value = "5";
    result.configs[0].config_source = 1;
    result.configs[1].name = "segment.bytes";
    result.configs[1].config_source = 5;
    return FakeNetwork::Reply(request, response);
  };
  EXPECT_EQ(Run("topic describe orders"), 0) << err_.str();
  EXPECT_THAT(out_.str(),
              HasSubstr("\nretention.ms=5\n"
                        "PARTITION  LEADER  REPLICAS  IN-SYNC  START-OFFSET  END-OFFSET\n"
                        "        0       1  1,2,3     1,2,3              10          25\n"
                        "        1       -  1,2,3     2                   -           -\n"));
  EXPECT_EQ(Run("topic describe orders --json"), 0);
  EXPECT_THAT(out_.str(),
              HasSubstr(R"("config":{"retention.ms":"5"},"partitions":[{"partition":0)"));
}

TEST_F(GaramTopicTest, SuggestsASimilarTopic) {
  AddTopic("orders", {1});
  for (const std::string command : {"describe", "delete", "alter -p 2"}) {
    EXPECT_EQ(Run("topic " + command + " ordres"), 1);
    EXPECT_EQ(err_.str(),
              "error: topic 'ordres' does not exist\n"
              "hint: Did you mean 'orders'?\n");
  }
}

TEST_F(GaramTopicTest, ContinuesAfterATopicFails) {
  AddTopic("orders", {1});
  network_.handler = [](const Request& request) {
    if (request.api == kafka::ApiKey::kDeleteTopics) {
      kafka::DeleteTopicsResponse done;
      done.responses.emplace_back();
      return FakeNetwork::Reply(request, done);
    }
    const auto sent = request.As<kafka::CreateTopicsRequest>();
    kafka::CreateTopicsResponse response;
    auto& created = response.topics.emplace_back();
    created.num_partitions = created.replication_factor = 1;
    if (sent.topics.at(0).name == "a") created.error_code = kafka::ErrorCode::kPolicyViolation;
    created.error_message.reset();
    return FakeNetwork::Reply(request, response);
  };
  EXPECT_EQ(Run("topic delete ordres orders"), 1);
  EXPECT_EQ(out_.str(), "Deleted topic orders.\n");
  EXPECT_THAT(err_.str(), StartsWith("error: topic 'ordres' does not exist\n"));
  EXPECT_EQ(Run("topic create a b"), 1);
  EXPECT_EQ(out_.str(), "Created topic b: 1 partition, 1 replica.\n");
  EXPECT_THAT(err_.str(), StartsWith("error: a: "));
}

TEST_F(GaramTopicTest, AltersSettingsAndPartitions) {
  AddTopic("orders", {1});
  std::vector<kafka::ApiKey> sent;
  network_.handler = [&](const Request& request) {
    sent.push_back(request.api);
    if (request.api == kafka::ApiKey::kCreatePartitions) {
      EXPECT_EQ(request.As<kafka::CreatePartitionsRequest>().topics.at(0).count, 9);
      kafka::CreatePartitionsResponse done;
      done.results.emplace_back();
      return FakeNetwork::Reply(request, done);
    }
    const auto alter = request.As<kafka::IncrementalAlterConfigsRequest>();
    EXPECT_EQ(alter.resources.at(0).configs.size(), 2u);
    kafka::IncrementalAlterConfigsResponse done;
    done.responses.emplace_back();
    return FakeNetwork::Reply(request, done);
  };
  EXPECT_EQ(Run("topic alter orders -p 9 --set a=1 --unset b"), 0) << err_.str();
  EXPECT_THAT(sent, testing::ElementsAre(kafka::ApiKey::kIncrementalAlterConfigs,
                                         kafka::ApiKey::kCreatePartitions));
  EXPECT_EQ(Run("topic alter orders"), 1);
  EXPECT_THAT(err_.str(), HasSubstr("hint: Add --partitions, --set or --unset."));
}

TEST_F(GaramTopicTest, FailsImmediatelyWithoutABroker) {
  network_.down = {"b1"};
  EXPECT_EQ(Run("topic list"), 1);
  EXPECT_THAT(err_.str(), HasSubstr("error: cannot connect to a broker at b1:9092 ("));
  EXPECT_EQ(network_.now, client::Time{});
}

TEST_F(GaramTopicTest, ReportsAnUnreachableAdvertisedAddress) {
  AddTopic("orders", {1});
  network_.down = {"b3"};  // The controller.
  EXPECT_EQ(Run("topic delete orders"), 1);
  EXPECT_THAT(err_.str(), HasSubstr("(b3:9092)"));
  EXPECT_THAT(err_.str(), HasSubstr("advertised.listeners"));
}

TEST_F(GaramTopicTest, HelpShowsUsageOptionsAndExamples) {
  EXPECT_EQ(Run("topic create --help"), 0);
  EXPECT_THAT(out_.str(), HasSubstr("Usage: garam topic create TOPIC... [OPTIONS]\n"));
  EXPECT_THAT(out_.str(), HasSubstr("\n  garam topic create orders\n"));
  EXPECT_THAT(out_.str(), HasSubstr("\n  -p, --partitions COUNT "));
  const std::string help = out_.str();
  EXPECT_EQ(Run("help topic create"), 0);
  EXPECT_EQ(out_.str(), help);
}

}  // namespace
}  // namespace garam::cli
