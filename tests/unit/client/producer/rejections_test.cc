#include "client/producer/rejections.h"

#include <gmock/gmock.h>

#include "proto/kafka/describe_configs.h"
#include "tests/unit/client/core/fake_network.h"

namespace garam::producer {
namespace {

// Topic t has min.insync.replicas=2 and three partitions, each with one of three replicas in sync.
class RejectionsTest : public testing::Test {
 protected:
  RejectionsTest() {
    auto& topic = network_.topics.emplace_back();
    topic.name = "t";
    for (int32_t i = 0; i < 3; ++i) {
      auto& partition = topic.partitions.emplace_back();
      partition.partition_index = i;
      partition.leader_id = 1;
      partition.replica_nodes = {1, 2, 3};
      partition.isr_nodes = {1};
    }
    network_.handler = [](const client::FakeNetwork::Request& request) {
      kafka::DescribeConfigsResponse response;
      auto& config = response.results.emplace_back().configs.emplace_back();
      config.name = "min.insync.replicas";
      config.value = "2";
      return client::FakeNetwork::Reply(request, response);
    };
  }

  Rejections Find(bool checks_in_sync) {
    client::ClientSettings settings;
    settings.bootstrap = {{"b1", 9092}};
    client::Client admin(settings, network_, [](std::string_view) {});
    return FindRejections(admin, "t", checks_in_sync).value();
  }

  client::FakeNetwork network_{3};
};

TEST_F(RejectionsTest, AReadOnlyPartitionRejectsWritesOfEveryAcks) {
  network_.read_only.unavailable_brokers = {2, 3};
  network_.read_only.topics.push_back({"t", {1}});
  const Rejections found = Find(/*checks_in_sync=*/false);
  ASSERT_EQ(found.errors.size(), 1U);
  EXPECT_EQ(client::CodeOf(found.errors.at(1)), kafka::ErrorCode::kNotEnoughReplicas);
  EXPECT_EQ(found.errors.at(1).message(),
            "NOT_ENOUGH_REPLICAS: partition t-1 is read-only: brokers 2 and 3 are down");
  EXPECT_FALSE(found.has_leaderless);
}

TEST_F(RejectionsTest, MinInSyncReplicasAppliesToPartitionsThatHaveALeader) {
  network_.topics[0].partitions[0].leader_id = -1;
  network_.topics[0].partitions[1].isr_nodes = {1, 2};
  const Rejections found = Find(/*checks_in_sync=*/true);
  ASSERT_EQ(found.errors.size(), 1U);
  EXPECT_THAT(std::string(found.errors.at(2).message()),
              testing::EndsWith("has 1 of 3 replicas in sync, and min.insync.replicas is 2"));
  EXPECT_TRUE(found.has_leaderless);
}

TEST_F(RejectionsTest, ADeniedConfigurationIsReportedAndHidesNoReadOnlyPartition) {
  network_.read_only.unavailable_brokers = {2, 3};
  network_.read_only.topics.push_back({"t", {1}});
  network_.handler = [](const client::FakeNetwork::Request& request) {
    kafka::DescribeConfigsResponse response;
    response.results.emplace_back().error_code = kafka::ErrorCode::kTopicAuthorizationFailed;
    return client::FakeNetwork::Reply(request, response);
  };
  const Rejections found = Find(/*checks_in_sync=*/true);
  EXPECT_TRUE(found.is_config_denied);
  EXPECT_THAT(found.errors, testing::ElementsAre(testing::Key(1)));
}

TEST_F(RejectionsTest, ASearchSkipsAnAddressAfterAnAuthenticationError) {
  const Settings settings{.topic = "t"};
  RejectionSearch search(settings, network_);
  network_.only_tls = {"b1"};
  EXPECT_TRUE(client::IsAuthenticationError(search.Find({{"b1", 9092}}).status()));
  EXPECT_EQ(search.Find({{"b1", 9092}, {"b2", 9092}}).value().errors.size(), 3U);
  EXPECT_EQ(std::ranges::count(network_.connected, "b1:9092"), 1);
}

}  // namespace
}  // namespace garam::producer
