#include "client/requests/groups.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "proto/kafka/consumer_group_describe.h"
#include "proto/kafka/consumer_protocol.h"
#include "proto/kafka/describe_groups.h"
#include "proto/kafka/find_coordinator.h"
#include "proto/kafka/list_groups.h"
#include "proto/kafka/offset_commit.h"
#include "proto/kafka/offset_delete.h"
#include "proto/kafka/offset_fetch.h"
#include "proto/kafka/streams_group_describe.h"
#include "tests/unit/client/core/fake_network.h"

namespace garam::client {
namespace {

using kafka::ApiKey;
using kafka::ErrorCode;
using testing::ElementsAre;
using testing::Pair;
using Request = FakeNetwork::Request;

// Broker 2 of two coordinates every group.
class GroupsTest : public testing::Test {
 protected:
  GroupsTest() {
    network_.handler = [this](const Request& request) {
      if (request.api != ApiKey::kFindCoordinator) return handler_(request);
      ++lookups_;
      return FakeNetwork::ReplyCoordinator(request, 2);
    };
  }

  // The ConsumerGroupDescribe response for a classic group.
  static FakeNetwork::Result ReplyNotAConsumerGroup(const Request& request) {
    kafka::ConsumerGroupDescribeResponse response;
    response.groups.emplace_back().error_code = ErrorCode::kGroupIdNotFound;
    return FakeNetwork::Reply(request, response);
  }

  FakeNetwork network_{2};
  std::function<FakeNetwork::Result(const Request&)> handler_;
  int lookups_ = 0;  // For the coordinator.
  Client client_{{.bootstrap = {{"b1", 9092}}}, network_, [](std::string_view) {}};
};

TEST_F(GroupsTest, ListsConsumerAndStreamsGroupsOfAllBrokers) {
  handler_ = [](const Request& request) {
    kafka::ListGroupsResponse response;
    const std::string host = request.to.host;
    response.groups.push_back({"z-" + host, "consumer", "Stable", "Classic"});
    response.groups.push_back({"a-" + host, "", "Empty", "Classic"});
    response.groups.push_back({"s-" + host, "streams", "Stable", "streams"});
    response.groups.push_back({"workers", "connect", "Stable", "Classic"});
    return FakeNetwork::Reply(request, response);
  };
  const auto groups = ListGroups(client_);
  ASSERT_TRUE(groups.ok()) << groups.status();
  std::vector<std::string> ids;
  for (const GroupListing& group : *groups) ids.push_back(group.id);
  EXPECT_THAT(ids, ElementsAre("a-b1", "a-b2", "s-b1", "s-b2", "z-b1", "z-b2"));
}

TEST_F(GroupsTest, DescribesTheNewProtocol) {
  handler_ = [](const Request& request) {
    kafka::ConsumerGroupDescribeResponse response;
    auto& group = response.groups.emplace_back();
    group.group_state = "Stable";
    group.group_epoch = 3;
    auto& member = group.members.emplace_back();
    member.assignment.topic_partitions = {{{}, "orders", {1, 0}}};
    member.member_type = 0;
    return FakeNetwork::Reply(request, response);
  };
  const auto group = DescribeGroup(client_, "g");
  ASSERT_TRUE(group.ok()) << group.status();
  EXPECT_EQ(group->coordinator, 2);
  EXPECT_EQ(group->address.ToString(), "b2:9092");
  EXPECT_EQ(lookups_, 1);
  EXPECT_EQ(group->epoch, 3);
  EXPECT_THAT(group->members[0].assigned,
              ElementsAre(TopicPartition{"orders", 0}, TopicPartition{"orders", 1}));
  EXPECT_EQ(group->members[0].is_upgraded, false);
}

TEST_F(GroupsTest, DescribesAClassicGroupWithUserData) {
  handler_ = [](const Request& request) -> FakeNetwork::Result {
    if (request.api == ApiKey::kConsumerGroupDescribe) return ReplyNotAConsumerGroup(request);
    kafka::DescribeGroupsResponse response;
    auto& group = response.groups.emplace_back();
    group.group_state = "Stable";
    group.protocol_data = "stream";
    std::string assignment(kafka::EncodeAssignment(0, {{"orders", {2}}}).view());
    assignment.replace(assignment.size() - 4, 4, std::string("\0\0\0\1x", 5));
    group.members.emplace_back().member_assignment = Bytes::Copy(assignment);
    return FakeNetwork::Reply(request, response);
  };
  const auto group = DescribeGroup(client_, "g");
  ASSERT_TRUE(group.ok()) << group.status();
  EXPECT_EQ(group->assignor, "stream");
  EXPECT_EQ(group->epoch, std::nullopt);
  EXPECT_THAT(group->members[0].assigned, ElementsAre(TopicPartition{"orders", 2}));
}

TEST_F(GroupsTest, RejectsAGroupOfAnotherProtocol) {
  handler_ = [](const Request& request) {
    if (request.api == ApiKey::kConsumerGroupDescribe) return ReplyNotAConsumerGroup(request);
    kafka::DescribeGroupsResponse response;
    auto& group = response.groups.emplace_back();
    group.group_id = "workers";
    group.protocol_type = "connect";
    return FakeNetwork::Reply(request, response);
  };
  EXPECT_EQ(DescribeGroup(client_, "workers").status().message(),
            "GroupId workers is not a consumer group (connect).");
}

// Task n reads partition n of each input topic that has such a partition.
TEST_F(GroupsTest, StreamsMembersHaveThePartitionsOfTheirTasks) {
  auto& orders = network_.topics.emplace_back();
  orders.name = "orders";
  orders.partitions.resize(2);
  handler_ = [](const Request& request) -> FakeNetwork::Result {
    if (request.api == ApiKey::kConsumerGroupDescribe) return ReplyNotAConsumerGroup(request);
    if (request.api == ApiKey::kDescribeGroups) {
      kafka::DescribeGroupsResponse response;
      response.groups.emplace_back().error_code = ErrorCode::kGroupIdNotFound;
      return FakeNetwork::Reply(request, response);
    }
    kafka::StreamsGroupDescribeResponse response;
    auto& group = response.groups.emplace_back();
    group.group_state = "Stable";
    auto& subtopology = group.topology.emplace().subtopologies.emplace().emplace_back();
    subtopology.subtopology_id = "0";
    subtopology.source_topics = {"orders"};
    subtopology.repartition_source_topics.push_back({"by-user", 3, 0, {}});
    group.members.emplace_back().assignment.active_tasks = {{"0", {1, 2}}};
    return FakeNetwork::Reply(request, response);
  };
  const auto group = DescribeGroup(client_, "g");
  ASSERT_TRUE(group.ok()) << group.status();
  EXPECT_THAT(group->members[0].assigned,
              ElementsAre(TopicPartition{"by-user", 1}, TopicPartition{"by-user", 2},
                          TopicPartition{"orders", 1}));
}

TEST_F(GroupsTest, OffsetsAreFetchedByTheNamesOfTopics) {
  handler_ = [](const Request& request) {
    kafka::OffsetFetchResponse response;
    auto& topic = response.groups.emplace_back().topics.emplace_back();
    topic.name = "orders";
    for (const int64_t offset : {7, -1}) {
      auto& partition = topic.partitions.emplace_back();
      partition.partition_index = offset < 0 ? 1 : 0;
      partition.committed_offset = offset;
    }
    return FakeNetwork::Reply(request, response);
  };
  const auto offsets = FetchOffsets(client_, "g");
  ASSERT_TRUE(offsets.ok()) << offsets.status();
  ASSERT_EQ(offsets->size(), 1u);
  EXPECT_EQ(offsets->at({"orders", 0}).offset, 7);
}

TEST_F(GroupsTest, ACommitFailsWithTheErrorOfAPartition) {
  handler_ = [](const Request& request) {
    const auto decoded = request.As<kafka::OffsetCommitRequest>();
    kafka::OffsetCommitResponse response;
    for (const auto& topic : decoded.topics) {
      auto& result = response.topics.emplace_back();
      result.name = std::string(topic.name);
      for (const auto& partition : topic.partitions) {
        result.partitions.push_back({partition.partition_index, partition.committed_offset == 8
                                                                    ? ErrorCode::kUnknownMemberId
                                                                    : ErrorCode::kNone});
      }
    }
    return FakeNetwork::Reply(request, response);
  };
  EXPECT_TRUE(CommitOffsets(client_, "g", {{{"a", 0}, 1}, {{"a", 1}, 2}, {{"b", 0}, 3}}).ok());
  EXPECT_EQ(CodeOf(CommitOffsets(client_, "g", {{{"a", 0}, 1}, {{"b", 0}, 8}})),
            ErrorCode::kUnknownMemberId);
}

TEST_F(GroupsTest, DeleteOffsetsReportsEachPartition) {
  handler_ = [](const Request& request) {
    kafka::OffsetDeleteResponse response;
    response.topics.push_back({"a", {{0, ErrorCode::kNone}}});
    response.topics.push_back({"b", {{0, ErrorCode::kGroupSubscribedToTopic}}});
    return FakeNetwork::Reply(request, response);
  };
  const auto outcomes = DeleteOffsets(client_, "g", {{"b", 0}, {"a", 0}});
  ASSERT_TRUE(outcomes.ok()) << outcomes.status();
  EXPECT_TRUE(outcomes->at({"a", 0}).ok());
  EXPECT_EQ(CodeOf(outcomes->at({"b", 0})), ErrorCode::kGroupSubscribedToTopic);
}

}  // namespace
}  // namespace garam::client
