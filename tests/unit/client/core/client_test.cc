#include "client/core/client.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "client/requests/groups.h"
#include "client/requests/offsets.h"
#include "proto/kafka/create_topics.h"
#include "proto/kafka/describe_groups.h"
#include "proto/kafka/find_coordinator.h"
#include "proto/kafka/list_groups.h"
#include "proto/kafka/list_offsets.h"
#include "tests/unit/client/core/fake_network.h"

namespace garam::client {
namespace {

using kafka::ErrorCode;
using testing::ElementsAre;
using testing::HasSubstr;
using Request = FakeNetwork::Request;

class ClientTest : public testing::Test {
 protected:
  ClientTest() {
    ClientSettings settings;
    settings.bootstrap = {{"b1", 9092}, {"b2", 9092}};
    client_ = std::make_unique<Client>(
        settings, network_, [this](std::string_view line) { warnings_.emplace_back(line); });
    network_.handler = [this](const Request& request) {
      hosts_.push_back(request.to.host);
      kafka::CreateTopicsResponse response;
      auto& topic = response.topics.emplace_back();
      topic.name = "a";
      if (!errors_.empty()) {
        topic.error_code = errors_.front();
        errors_.erase(errors_.begin());
      }
      topic.error_message.reset();
      return FakeNetwork::Reply(request, response);
    };
  }

  absl::Status Create(const Target& target = Target::Controller()) {
    kafka::CreateTopicsRequest request;
    request.topics.emplace_back().name = "a";
    return client_
        ->Send<kafka::CreateTopicsResponse>(
            target, request, [](const auto& response) { return FirstError(response.topics); })
        .status();
  }

  FakeNetwork network_{3};
  std::vector<ErrorCode> errors_;  // For the next responses; later ones succeed.
  std::vector<std::string> hosts_;
  std::vector<std::string> warnings_;
  std::unique_ptr<Client> client_;
};

TEST_F(ClientTest, SendsToTheTarget) {
  EXPECT_TRUE(Create(Target::Any()).ok());
  EXPECT_TRUE(Create(Target::Controller()).ok());
  EXPECT_TRUE(Create(Target::Node(2)).ok());
  EXPECT_THAT(hosts_, ElementsAre("b1", "b3", "b2"));
}

TEST_F(ClientTest, KeepsItsConnections) {
  for (int i = 0; i < 3; ++i) EXPECT_TRUE(Create().ok());
  EXPECT_THAT(network_.connected, ElementsAre("b1:9092", "b3:9092"));
}

TEST_F(ClientTest, UsesAnotherBrokerIfTheConnectionBreaksDuringALookup) {
  ASSERT_TRUE(Create(Target::Any()).ok());
  network_.down = {"b1"};
  EXPECT_TRUE(Create(Target::Controller()).ok());
  EXPECT_THAT(hosts_, ElementsAre("b1", "b3"));
}

TEST_F(ClientTest, SoonSkipsAPausedBootstrapBroker) {
  network_.delays["b1"] = std::chrono::hours(1);
  EXPECT_TRUE(Create(Target::Any()).ok());
  EXPECT_EQ(network_.now, Time{} + milliseconds(1'500));
  EXPECT_EQ(client_->settings().bootstrap.front().host, "b2");
}

TEST_F(ClientTest, SkipsAPausedBootstrapBrokerWithinAShortTimeout) {
  network_.delays["b1"] = std::chrono::hours(1);
  client_->SetApiTimeout(std::chrono::seconds(1));
  EXPECT_TRUE(Create(Target::Any()).ok());
  EXPECT_EQ(network_.now, Time{} + kBootstrapSilence);
}

TEST_F(ClientTest, SoonSkipsABootstrapAddressThatDropsPackets) {
  network_.silent = {"b1"};
  EXPECT_TRUE(Create(Target::Any()).ok());
  EXPECT_EQ(network_.now, Time{} + milliseconds(1'500));
}

TEST_F(ClientTest, OneAttemptReachesASlowBootstrapBroker) {
  network_.delays = {{"b1", std::chrono::hours(1)}, {"b2", std::chrono::seconds(3)}};
  EXPECT_TRUE(client_->BrokerOf(Target::Controller()).ok());
}

TEST_F(ClientTest, ManySlowBootstrapBrokersDoNotUseUpTheTimeout) {
  ClientSettings settings;
  settings.request_timeout = std::chrono::seconds(5);
  for (int node = 1; node <= 10; ++node) {
    settings.bootstrap.push_back({"b" + std::to_string(node), 9092});
    network_.delays[settings.bootstrap.back().host] = milliseconds(1'300);
  }
  Client slow(settings, network_, [](std::string_view) {});
  EXPECT_TRUE(slow.Cluster().ok());
  EXPECT_THAT(network_.connected, ElementsAre("b1:9092", "b2:9092"));
}

TEST_F(ClientTest, ListsTheGroupsOfABrokerThatAppearsDuringTheListing) {
  network_.handler = [this](const Request& request) {
    if (request.to.host == "b1") network_.AddBroker();
    kafka::ListGroupsResponse response;
    response.groups.emplace_back().group_id = request.to.host;
    return FakeNetwork::Reply(request, response);
  };
  const auto groups = ListAllGroups(*client_);
  ASSERT_TRUE(groups.ok());
  EXPECT_THAT(*groups, testing::SizeIs(4));
}

TEST_F(ClientTest, SkipsABootstrapBrokerThatIsCutOff) {
  network_.unreachable["b1"] = {2, 3};
  network_.unreachable["b2"] = {1};
  EXPECT_TRUE(Create(Target::Any()).ok());
  EXPECT_THAT(hosts_, ElementsAre("b2"));
}

TEST_F(ClientTest, DoesNotChangeToABrokerOfAnotherCluster) {
  network_.unreachable["b1"] = {2, 3};
  EXPECT_TRUE(Create(Target::Any()).ok());
  EXPECT_THAT(hosts_, ElementsAre("b1"));
}

TEST_F(ClientTest, DoesNotChangeToAnotherClusterThatAlsoMissesABroker) {
  network_.unreachable = {{"b1", {2, 3}}, {"b2", {1}}};
  network_.cluster_ids = {{"b1", "ours"}, {"b2", "theirs"}};
  EXPECT_TRUE(Create(Target::Any()).ok());
  EXPECT_THAT(hosts_, ElementsAre("b1"));
}

TEST_F(ClientTest, StaysWithTheOnlyBrokerThatResponds) {
  network_.unreachable["b1"] = {2, 3};
  network_.silent = {"b2"};
  EXPECT_TRUE(Create(Target::Any()).ok());
  EXPECT_THAT(hosts_, ElementsAre("b1"));
  EXPECT_EQ(network_.now, Time{} + kBootstrapSilence);
  EXPECT_TRUE(warnings_.empty());
}

TEST_F(ClientTest, RetriesRetriableErrors) {
  errors_ = {ErrorCode::kNotController, ErrorCode::kNotController};
  EXPECT_TRUE(Create().ok());
  EXPECT_EQ(hosts_.size(), 3u);
  EXPECT_GT(network_.now, Time{});
}

TEST_F(ClientTest, ReturnsOtherErrorsAtOnce) {
  errors_ = {ErrorCode::kTopicAlreadyExists};
  const absl::Status status = Create();
  EXPECT_EQ(CodeOf(status), ErrorCode::kTopicAlreadyExists) << status;
  EXPECT_EQ(hosts_.size(), 1u);
}

TEST_F(ClientTest, ReturnsTheLastErrorAtTheTimeout) {
  errors_.assign(10'000, ErrorCode::kNotController);
  EXPECT_EQ(CodeOf(Create()), ErrorCode::kNotController);
  EXPECT_GE(network_.now, Time{} + std::chrono::seconds(58));
  EXPECT_LE(network_.now, Time{} + std::chrono::seconds(60));
}

TEST_F(ClientTest, TriesTheNextBootstrapAddress) {
  network_.down = {"b1"};
  EXPECT_TRUE(Create().ok());
  EXPECT_THAT(warnings_,
              ElementsAre("Connection to node -1 (b1:9092) could not be established. Node "
                          "may not be available."));
}

TEST_F(ClientTest, TimesOutWithoutAReachableBroker) {
  network_.down = {"b1"};
  network_.silent = {"b2"};
  const absl::Status status = Create();
  EXPECT_EQ(CodeOf(status), ErrorCode::kRequestTimedOut);
  EXPECT_EQ(status.message(), "Timed out waiting for a node assignment. Call: createTopics");
  EXPECT_EQ(warnings_.size(), 2u);  // Once for each.
}

TEST_F(ClientTest, ReconnectsAfterADisconnect) {
  const auto usual = network_.handler;
  network_.handler = [&](const Request&) {
    network_.handler = usual;
    return KafkaError(ErrorCode::kNetworkException);
  };
  EXPECT_TRUE(Create(Target::Node(1)).ok());
  EXPECT_THAT(network_.connected, ElementsAre("b1:9092", "b1:9092"));
}

TEST_F(ClientTest, FindsTheCoordinator) {
  network_.handler = [this](const Request& request) {
    if (request.api == kafka::ApiKey::kFindCoordinator) {
      const auto decoded = request.As<kafka::FindCoordinatorRequest>();
      return FakeNetwork::ReplyCoordinator(request, decoded.key_type == 0 ? 2 : 3);
    }
    hosts_.push_back(request.to.host);
    return FakeNetwork::Reply(request, kafka::DescribeGroupsResponse{});
  };
  for (const Target& target : {Target::Group("g"), Target::Transaction("t")}) {
    const kafka::DescribeGroupsRequest request;
    EXPECT_TRUE(client_->Send<kafka::DescribeGroupsResponse>(target, request).ok());
  }
  EXPECT_THAT(hosts_, ElementsAre("b2", "b3"));
}

// Broker 1 coordinates every group at first.
class CoordinatorTest : public ClientTest {
 protected:
  CoordinatorTest() {
    network_.handler = [this](const Request& request) -> FakeNetwork::Result {
      if (request.api == kafka::ApiKey::kFindCoordinator) {
        ++lookups_;
        return FakeNetwork::ReplyCoordinator(request, coordinator_);
      }
      hosts_.push_back(request.to.host);
      if (network_.down.contains(request.to.host)) {
        return KafkaError(ErrorCode::kNetworkException);
      }
      kafka::DescribeGroupsResponse response;
      response.groups.emplace_back();
      if (request.to.host != "b" + std::to_string(coordinator_)) {
        response.groups.back().error_code = ErrorCode::kNotCoordinator;
      }
      return FakeNetwork::Reply(request, response);
    };
  }

  absl::Status Describe(const std::string& group) {
    return client_
        ->Send<kafka::DescribeGroupsResponse>(
            Target::Group(group), kafka::DescribeGroupsRequest{},
            [](const auto& response) { return FirstError(response.groups); })
        .status();
  }

  int32_t coordinator_ = 1;
  int lookups_ = 0;
};

TEST_F(CoordinatorTest, IsLookedUpOncePerGroup) {
  for (const std::string group : {"g", "h", "g", "h"}) EXPECT_TRUE(Describe(group).ok());
  EXPECT_EQ(client_->BrokerOf(Target::Group("g"))->host, "b1");
  EXPECT_EQ(lookups_, 2);
  EXPECT_TRUE(client_->BrokerOf(Target::Transaction("g")).ok());  // A separate cache entry.
  EXPECT_EQ(lookups_, 3);
}

TEST_F(CoordinatorTest, IsLookedUpAgainAfterItMoves) {
  EXPECT_TRUE(Describe("g").ok());
  coordinator_ = 2;
  EXPECT_TRUE(Describe("g").ok());
  EXPECT_THAT(hosts_, ElementsAre("b1", "b1", "b2"));
  EXPECT_EQ(lookups_, 2);
}

TEST_F(CoordinatorTest, IsLookedUpAgainAfterADisconnect) {
  coordinator_ = 3;
  EXPECT_TRUE(Describe("g").ok());
  network_.down = {"b3"};
  coordinator_ = 2;
  EXPECT_TRUE(Describe("g").ok());
  EXPECT_THAT(hosts_, ElementsAre("b3", "b3", "b2"));
}

TEST_F(ClientTest, LooksUpAllLeadersInOneRequest) {
  auto& topic = network_.topics.emplace_back();
  topic.name = "a";
  for (const int32_t index : {0, 1, 2}) {
    auto& partition = topic.partitions.emplace_back();
    partition.partition_index = index;
    partition.leader_id = index + 1;
  }
  network_.handler = [this](const Request& request) {
    hosts_.push_back(request.to.host);
    return FakeNetwork::Reply(request, kafka::ListOffsetsResponse{});
  };
  ListOffsets(*client_, {{"a", 0}, {"a", 1}, {"a", 2}}, kLatest);
  EXPECT_THAT(hosts_, ElementsAre("b1", "b2", "b3"));
  EXPECT_EQ(network_.metadata_requests, 2);  // One for the topic, one for the cluster.
}

TEST_F(ClientTest, FollowsLeadersThatMove) {
  std::vector<int32_t> leaders = {1, 2, 1};
  const auto show = [&] {
    network_.topics.assign(1, {});
    auto& topic = network_.topics[0];
    topic.name = "a";
    for (const int32_t leader : leaders) {
      auto& partition = topic.partitions.emplace_back();
      partition.partition_index = static_cast<int32_t>(topic.partitions.size()) - 1;
      partition.leader_id = leader;
    }
  };
  show();
  leaders[2] = 3;  // Metadata shows this after the first response.
  network_.handler = [&](const Request& request) {
    hosts_.push_back(request.to.host);
    const auto decoded = request.As<kafka::ListOffsetsRequest>();
    kafka::ListOffsetsResponse response;
    response.topics.push_back({"a", {}});
    for (const auto& partition : decoded.topics[0].partitions) {
      const int32_t index = partition.partition_index;
      const bool leads = request.to.host == "b" + std::to_string(leaders[index]);
      response.topics[0].partitions.push_back(
          {.partition_index = index,
           .error_code = leads ? ErrorCode::kNone : ErrorCode::kNotLeaderOrFollower,
           .offset = 10 + index});
    }
    show();
    return FakeNetwork::Reply(request, response);
  };
  const OffsetsAt offsets =
      ListOffsets(*client_, {{"a", 0}, {"a", 1}, {"a", 2}, {"b", 0}}, kLatest);
  EXPECT_EQ(*offsets.at({"a", 0}), 10);
  EXPECT_EQ(*offsets.at({"a", 1}), 11);
  EXPECT_EQ(*offsets.at({"a", 2}), 12);
  EXPECT_EQ(CodeOf(offsets.at({"b", 0}).status()), ErrorCode::kUnknownTopicOrPartition);
  EXPECT_EQ(hosts_.back(), "b3");
  EXPECT_LT(network_.now, Time{} + std::chrono::seconds(3));  // The unknown topic fails early.
}

}  // namespace
}  // namespace garam::client
