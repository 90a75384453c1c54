// Users with some rights: producing, fetching, and describing, creating and deleting topics.
#include <gmock/gmock.h>

#include "proto/kafka/create_topics.h"
#include "proto/kafka/delete_topics.h"
#include "proto/kafka/describe_topic_partitions.h"
#include "proto/kafka/fetch.h"
#include "proto/kafka/metadata.h"
#include "proto/kafka/produce.h"
#include "tests/unit/broker/gateway/handlers/security/access_fixture.h"
#include "tests/unit/broker/gateway/handlers/security/api_samples.h"

namespace garam {
namespace {

using kafka::ErrorCode;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::SizeIs;

class TopicAccessTest : public AccessFixture {
 protected:
  static constexpr AclResource kTopic = AclResource::Topic(kRealTopic);

  static void AddBatchTo(kafka::ProduceRequest& message, std::string_view topic,
                         bool transactional) {
    BatchBuilder batch;
    if (transactional) {
      batch.more_attributes = 0x10;
      batch.producer_id = 7;
      batch.producer_epoch = 0;
      batch.base_sequence = 0;
    }
    auto& data = message.topic_data.emplace_back();
    data.name = topic;
    data.partition_data.push_back({0, batch.Build()});
    message.acks = -1;
  }
  std::vector<ErrorCode> Produce(const kafka::ProduceRequest& message) {
    std::vector<ErrorCode> errors;
    for (const auto& topic : Ask<kafka::ProduceResponse>(message, 12).responses) {
      errors.push_back(topic.partition_responses.at(0).error_code);
    }
    return errors;
  }

  kafka::FetchRequest FetchFrom(int64_t offset) const {
    kafka::FetchRequest message;
    message.min_bytes = 1;
    auto& topic = message.topics.emplace_back();
    topic.topic = kRealTopic;
    topic.topic_id = partition_->topic_id();
    auto& partition = topic.partitions.emplace_back();
    partition.fetch_offset = offset;
    partition.partition_max_bytes = 1 << 20;
    return message;
  }
  // Opens a fetch session, and returns the next request in it.
  kafka::FetchRequest OpenSession() {
    kafka::FetchRequest first = FetchFrom(0);
    first.session_epoch = 0;
    kafka::FetchRequest next;
    next.session_id = Ask<kafka::FetchResponse>(first, 12).session_id;
    next.session_epoch = 1;
    return next;
  }
  static ErrorCode ErrorOfFetch(const kafka::FetchResponse& response) {
    const auto& partition = response.responses.at(0).partitions.at(0);
    EXPECT_EQ(partition.records->empty(), partition.error_code != ErrorCode::kNone);
    return partition.error_code;
  }

  kafka::MetadataResponse::MetadataResponseTopic MetadataOf(std::string_view topic) {
    kafka::MetadataRequest message;
    message.topics->emplace_back().name = topic;
    message.include_topic_authorized_operations = true;
    return Ask<kafka::MetadataResponse>(message, 12).topics.at(0);
  }
  kafka::CreateTopicsResponse::CreatableTopicResult CreateTopic(std::string_view topic) {
    kafka::CreateTopicsRequest message;
    message.topics.emplace_back().name = topic;
    return Ask<kafka::CreateTopicsResponse>(message, 7).topics.at(0);
  }
  kafka::DeleteTopicsResponse::DeletableTopicResult Delete(std::optional<std::string_view> name,
                                                           TopicId id = {}) {
    kafka::DeleteTopicsRequest message;
    message.topics.push_back({name, id});
    return Ask<kafka::DeleteTopicsResponse>(message, 6).responses.at(0);
  }
};

// CVE-2018-17196.
TEST_F(TopicAccessTest, ATransactionalBatchAfterAPlainOneNeedsWriteOnTheId) {
  const auto other = AddTopic("other");
  Grant(AclOperation::kWrite, AclResource::Topic("*"));
  kafka::ProduceRequest message;
  AddBatchTo(message, "other", /*transactional=*/false);
  AddBatchTo(message, kRealTopic, /*transactional=*/true);
  EXPECT_THAT(Produce(message), ElementsAre(kIdDenied, kIdDenied));
  message.transactional_id = kRealId;
  EXPECT_THAT(Produce(message), ElementsAre(kIdDenied, kIdDenied));
  EXPECT_THAT(other->batches(), IsEmpty());
  EXPECT_THAT(broker_.joins, IsEmpty());
  Grant(AclOperation::kWrite, AclResource::TransactionalId(kRealId));
  EXPECT_THAT(Produce(message), ElementsAre(ErrorCode::kNone, ErrorCode::kNone));
}

TEST_F(TopicAccessTest, APlainBatchNeedsNoRightOnTheRequestsId) {
  Grant(AclOperation::kWrite, kTopic);
  kafka::ProduceRequest message;
  message.transactional_id = kRealId;
  AddBatchTo(message, kRealTopic, /*transactional=*/false);
  EXPECT_THAT(Produce(message), ElementsAre(ErrorCode::kNone));
}

TEST_F(TopicAccessTest, ADeniedTopicIsNotAddedToTheTransaction) {
  const auto other = AddTopic("other");
  Grant(AclOperation::kWrite, kTopic);
  Grant(AclOperation::kWrite, AclResource::TransactionalId(kRealId));
  kafka::ProduceRequest message;
  message.transactional_id = kRealId;
  AddBatchTo(message, "other", /*transactional=*/true);
  AddBatchTo(message, kRealTopic, /*transactional=*/true);
  EXPECT_THAT(Produce(message), ElementsAre(kTopicDenied, ErrorCode::kNone));
  EXPECT_THAT(broker_.joins.at(0).partitions, ElementsAre(TopicPartition(kRealTopic, 0)));
  EXPECT_THAT(other->batches(), IsEmpty());
}

TEST_F(TopicAccessTest, ADenialWithoutAcksClosesTheConnection) {
  kafka::ProduceRequest message;
  AddBatchTo(message, kRealTopic, /*transactional=*/false);
  message.acks = 0;
  Send(message, 12);
  Settle();
  EXPECT_THAT(sink_->closed.value_or(""), HasSubstr("authorization failed"));
  EXPECT_THAT(partition_->batches(), SizeIs(1));
}

TEST_F(TopicAccessTest, ADenialHasNoLeaderHint) {
  broker_.elsewhere.emplace(kRealTopic, 0);
  const auto denied = Ask<kafka::FetchResponse>(FetchFrom(0), 16);
  EXPECT_EQ(ErrorOfFetch(denied), kTopicDenied);
  EXPECT_THAT(denied.node_endpoints, IsEmpty());
  Grant(AclOperation::kRead, kTopic);
  EXPECT_THAT(Ask<kafka::FetchResponse>(FetchFrom(0), 16).node_endpoints, SizeIs(1));
}

TEST_F(TopicAccessTest, AnUnknownIdIsNotADenial) {
  kafka::FetchRequest message = FetchFrom(0);
  message.topics[0].topic_id.bytes[3] ^= 1;
  EXPECT_EQ(ErrorOfFetch(Ask<kafka::FetchResponse>(message, 13)), ErrorCode::kUnknownTopicId);
}

// CVE-2018-1288.
TEST_F(TopicAccessTest, AFetchAsAReplicaNeedsClusterActionAndReadsOnlyCommittedRecords) {
  partition_->commits_at_once = false;
  partition_->Produce(BatchBuilder{}.Build(), Acks::kAll, MonoTime(), [](const auto&) {});
  Grant(AclOperation::kRead, kTopic);
  kafka::FetchRequest message = FetchFrom(0);
  message.replica_id = 2;
  EXPECT_EQ(ErrorOfFetch(Ask<kafka::FetchResponse>(message, 12)), kTopicDenied);
  Grant(AclOperation::kClusterAction, AclResource::Cluster());
  const auto response = Ask<kafka::FetchResponse>(message, 12);
  EXPECT_EQ(response.responses.at(0).partitions.at(0).records->Joined().view(),
            partition_->batches()[0].view());
}

TEST_F(TopicAccessTest, AChangedAclReachesAnOpenFetchSession) {
  Grant(AclOperation::kRead, kTopic);
  kafka::FetchRequest next = OpenSession();
  Revoke(AclOperation::kRead, kTopic);
  EXPECT_EQ(ErrorOfFetch(Ask<kafka::FetchResponse>(next, 12)), kTopicDenied);
  Grant(AclOperation::kRead, kTopic);
  ++next.session_epoch;
  EXPECT_EQ(ErrorOfFetch(Ask<kafka::FetchResponse>(next, 12)), ErrorCode::kNone);
}

TEST_F(TopicAccessTest, AChangedAclReachesAWaitingFetch) {
  Grant(AclOperation::kRead, kTopic);
  kafka::FetchRequest message = FetchFrom(1);
  message.max_wait_ms = 60'000;
  Send(message, 12);
  Settle();
  ASSERT_FALSE(sink_->finished);
  Revoke(AclOperation::kRead, kTopic);
  partition_->Append(BatchBuilder{}.Build());
  EXPECT_EQ(ErrorOfFetch(Answer<kafka::FetchResponse>(12)), kTopicDenied);
}

TEST_F(TopicAccessTest, AnotherUserCanNeitherUseNorCloseAFetchSession) {
  LogInAs("admin");
  const kafka::FetchRequest next = OpenSession();
  LogInAs("alice");
  EXPECT_EQ(Ask<kafka::FetchResponse>(next, 12).error_code, ErrorCode::kFetchSessionIdNotFound);
  kafka::FetchRequest close = next;
  close.session_epoch = -1;
  Ask<kafka::FetchResponse>(close, 12);
  LogInAs("admin");
  EXPECT_EQ(ErrorOfFetch(Ask<kafka::FetchResponse>(next, 12)), ErrorCode::kNone);
}

TEST_F(TopicAccessTest, MetadataListsVisibleTopicsWithTheCallersOperations) {
  Grant(AclOperation::kRead, kTopic);
  Grant(AclOperation::kCreate, AclResource::Cluster());
  kafka::MetadataRequest message;
  message.topics = std::nullopt;
  message.include_topic_authorized_operations = true;
  message.include_cluster_authorized_operations = true;
  const auto response = Ask<kafka::MetadataResponse>(message, 10);
  ASSERT_THAT(response.topics, SizeIs(1));
  EXPECT_EQ(response.topics[0].name, kRealTopic);
  EXPECT_EQ(response.topics[0].topic_authorized_operations, (1 << 3) | (1 << 8));
  EXPECT_EQ(response.cluster_authorized_operations, 0);
  Grant(AclOperation::kDescribe, AclResource::Cluster());
  EXPECT_EQ(Ask<kafka::MetadataResponse>(message, 10).cluster_authorized_operations,
            (1 << 5) | (1 << 8));
}

TEST_F(TopicAccessTest, AutomaticCreationNeedsDescribeAndCreate) {
  broker_.config_.auto_create_topics = true;
  Grant(AclOperation::kCreate, AclResource::Topic("new"));
  EXPECT_EQ(MetadataOf("new").error_code, kTopicDenied);
  Grant(AclOperation::kDescribe, AclResource::Topic("*"));
  EXPECT_EQ(MetadataOf("other").error_code, kTopicDenied);
  EXPECT_THAT(broker_.created, IsEmpty());
  EXPECT_EQ(MetadataOf("new").error_code, ErrorCode::kLeaderNotAvailable);
  EXPECT_THAT(broker_.created, SizeIs(1));
  broker_.config_.auto_create_topics = false;
  EXPECT_EQ(MetadataOf("other").error_code, ErrorCode::kUnknownTopicOrPartition);
}

TEST_F(TopicAccessTest, TheNextCursorSkipsHiddenTopics) {
  AddTopic("a");
  AddTopic("z");
  Grant(AclOperation::kDescribe, AclResource::Topic("a"));
  Grant(AclOperation::kDescribe, AclResource::Topic("z"));
  kafka::DescribeTopicPartitionsRequest message;
  message.response_partition_limit = 1;
  const auto response = Ask<kafka::DescribeTopicPartitionsResponse>(message, 0);
  ASSERT_TRUE(response.next_cursor.has_value());
  EXPECT_EQ(response.next_cursor->topic_name, "z");
}

TEST_F(TopicAccessTest, TheConfigsOfANewTopicNeedDescribeConfigs) {
  Grant(AclOperation::kCreate, AclResource::Cluster());
  const auto created = CreateTopic("new");
  EXPECT_EQ(created.error_code, ErrorCode::kNone);
  EXPECT_EQ(created.topic_config_error_code, kTopicDenied);
  EXPECT_EQ(created.num_partitions, -1);
  EXPECT_THAT(*created.configs, IsEmpty());
  Grant(AclOperation::kDescribeConfigs, AclResource::Topic("new"));
  EXPECT_THAT(*CreateTopic("new").configs, SizeIs(1));
}

TEST_F(TopicAccessTest, ACollisionDoesNotNameTheHiddenTopic) {
  Grant(AclOperation::kCreate, AclResource::Topic("a.b"));
  broker_.create_error = MakeError(Errc::kInvalidTopicName, "collides with existing topic: a_b");
  const auto refused = CreateTopic("a.b");
  EXPECT_EQ(refused.error_code, ErrorCode::kInvalidTopicException);
  EXPECT_THAT(refused.error_message.value_or(""), Not(HasSubstr("a_b")));
  LogInAs("admin");
  EXPECT_THAT(CreateTopic("a.b").error_message.value_or(""), HasSubstr("a_b"));
}

TEST_F(TopicAccessTest, DescribeShowsWhatADeletionWouldFindButDoesNotAllowIt) {
  const TopicId id = partition_->topic_id();
  EXPECT_EQ(Delete(std::nullopt, id).name, std::nullopt);
  Grant(AclOperation::kDescribe, AclResource::Topic("*"));
  EXPECT_EQ(Delete("missing").error_code, ErrorCode::kUnknownTopicOrPartition);
  EXPECT_EQ(Delete(kRealTopic).error_code, kTopicDenied);
  EXPECT_EQ(Delete(std::nullopt, id).error_code, kTopicDenied);
  EXPECT_EQ(Delete(std::nullopt, id).name, kRealTopic);
  EXPECT_THAT(broker_.deleted, IsEmpty());
}

TEST_F(TopicAccessTest, DeleteOnTheClusterDeletesAnyTopic) {
  Grant(AclOperation::kDelete, AclResource::Cluster());
  EXPECT_EQ(Delete(kRealTopic).error_code, ErrorCode::kNone);
  EXPECT_THAT(broker_.deleted, SizeIs(1));
}

TEST_F(TopicAccessTest, ADeletionDoesNotConfirmThatANameBelongsToAnId) {
  kafka::DeleteTopicsRequest message;
  message.topics.push_back({kRealTopic, {}});
  message.topics.push_back({std::nullopt, partition_->topic_id()});
  const auto response = Ask<kafka::DeleteTopicsResponse>(message, 6);
  EXPECT_THAT(response.responses, SizeIs(2));
  EXPECT_THAT(ErrorsOfResponse(response), ElementsAre(kTopicDenied));
}

TEST_F(TopicAccessTest, AnUnknownIdReachesTheControllerOnlyForAUserWhoMayDeleteSomeTopic) {
  TopicId id;
  id.bytes[0] = 1;
  EXPECT_EQ(Delete(std::nullopt, id).error_code, ErrorCode::kUnknownTopicId);
  EXPECT_EQ(broker_.controller_calls, 0U);
  Grant(AclOperation::kDelete, AclResource::Topic("other"));
  EXPECT_EQ(Delete(std::nullopt, id).error_code, ErrorCode::kUnknownTopicId);
  EXPECT_EQ(broker_.controller_calls, 1U);
}

}  // namespace
}  // namespace garam
