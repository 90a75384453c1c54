// The lines that handlers write to the audit log.
#include <gmock/gmock.h>

#include "broker/gateway/handlers/admin/config_resources.h"
#include "proto/kafka/elect_leaders.h"
#include "proto/kafka/incremental_alter_configs.h"
#include "proto/kafka/metadata.h"
#include "tests/unit/broker/gateway/handlers/security/access_fixture.h"
#include "tests/unit/broker/gateway/handlers/security/api_samples.h"

namespace garam {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

class HandlerAuditTest : public AccessFixture {
 protected:
  // Sends the API's first sample, in its last version.
  std::string LogOfSample(kafka::ApiKey key) {
    const std::vector<ApiSample> samples = ApiSamples();
    const ApiSample& sample = *std::ranges::find(samples, key, &ApiSample::key);
    const SampleNames names{kRealTopic, kRealGroup, kRealId, partition_->topic_id()};
    return LogWhile([&] { SendBytes(sample.encode(names, sample.max_version)); });
  }
  template <class Message>
  std::string LogOf(const Message& message, int16_t version) {
    return LogWhile([&] { Send(message, version); });
  }
  std::string LogWhile(const std::function<void()>& send) {
    SetLogLevel(LogLevel::kInfo);
    ::testing::internal::CaptureStderr();
    send();
    Settle();
    return ::testing::internal::GetCapturedStderr();
  }

  static kafka::IncrementalAlterConfigsRequest SetConfig(ConfigResource type, std::string_view name,
                                                         std::string_view key,
                                                         std::string_view value) {
    kafka::IncrementalAlterConfigsRequest message;
    auto& resource = message.resources.emplace_back();
    resource.resource_type = static_cast<int8_t>(type);
    resource.resource_name = name;
    resource.configs.push_back({key, static_cast<int8_t>(ConfigOp::kSet), value});
    return message;
  }
};

TEST_F(HandlerAuditTest, ADenialIsLoggedButFilteringIsNot) {
  EXPECT_THAT(LogOfSample(kafka::ApiKey::kFetch),
              AllOf(HasSubstr("(Fetch)"), HasSubstr("--operation Read --topic topic-real")));
  kafka::MetadataRequest all;
  all.topics = std::nullopt;
  EXPECT_THAT(LogOf(all, 12), IsEmpty());
  EXPECT_THAT(LogOfSample(kafka::ApiKey::kListGroups), IsEmpty());
}

TEST_F(HandlerAuditTest, AnAlternativeRightThatIsMissingIsNotLogged) {
  Grant(AclOperation::kCreate, AclResource::Topic(kRealTopic));
  EXPECT_THAT(LogOfSample(kafka::ApiKey::kCreateTopics), Not(HasSubstr("denied")));
}

TEST_F(HandlerAuditTest, EachChangeIsLoggedWithItsUser) {
  const std::pair<kafka::ApiKey, const char*> changes[] = {
      {kafka::ApiKey::kCreateTopics, "created topic topic-real"},
      {kafka::ApiKey::kCreatePartitions, "added partitions to topic topic-real"},
      {kafka::ApiKey::kDeleteRecords, "deleted records of topic topic-real, partitions 0"},
      {kafka::ApiKey::kDeleteTopics, "deleted topic topic-real"},
      {kafka::ApiKey::kAlterConfigs, "replaced all configs of topic topic-real"},
      {kafka::ApiKey::kAlterClientQuotas, "altered quotas of user=: producer_byte_rate"},
      {kafka::ApiKey::kAlterPartitionReassignments, "cancelled the reassignment of topic"},
      {kafka::ApiKey::kUpdateFeatures, "updated features: group.version=0"},
      {kafka::ApiKey::kUnregisterBroker, "unregistered broker 2"},
      {kafka::ApiKey::kWriteTxnMarkers, "ended the transaction of producer 0 in topic topic-real"},
      {kafka::ApiKey::kOffsetDelete, "deleted the offsets of group group-real for topic"},
  };
  LogInAs("admin");
  for (const auto& [key, line] : changes) {
    EXPECT_THAT(LogOfSample(key), AllOf(HasSubstr("\"admin\""), HasSubstr(line)));
  }
}

TEST_F(HandlerAuditTest, AChangeThatTimesOutIsLoggedBecauseItMayTakeEffect) {
  LogInAs("admin");
  broker_.create_error = broker_.delete_error = broker_.move_error = broker_.change_error =
      MakeError(Errc::kTimedOut, "no response from the controller");
  for (const kafka::ApiKey key :
       {kafka::ApiKey::kCreateTopics, kafka::ApiKey::kCreatePartitions,
        kafka::ApiKey::kDeleteTopics, kafka::ApiKey::kAlterPartitionReassignments,
        kafka::ApiKey::kUpdateFeatures}) {
    EXPECT_THAT(LogOfSample(key), HasSubstr("may have")) << static_cast<int>(key);
  }
}

TEST_F(HandlerAuditTest, ADeletionThatLosesItsLeaderIsLoggedBecauseItMayTakeEffect) {
  LogInAs("admin");
  partition_->error = MakeError(Errc::kNotLeader, "the leadership has ended");
  EXPECT_THAT(LogOfSample(kafka::ApiKey::kDeleteRecords), HasSubstr("may have deleted records"));
}

TEST_F(HandlerAuditTest, AnElectionIsLoggedOnlyIfItWasNeeded) {
  LogInAs("admin");
  EXPECT_THAT(LogOfSample(kafka::ApiKey::kElectLeaders), IsEmpty());
  PartitionState& state = broker_.states[{std::string(kRealTopic), 0}];
  state.leader = NodeId(2);
  state.isr = {NodeId(1), NodeId(2)};
  kafka::ElectLeadersRequest message;
  message.topic_partitions->push_back({kRealTopic, {0}});
  const std::string log = LogWhile([&] {
    Send(message, 2);
    state.leader = NodeId(1);
    clock_.Advance(Millis(100));
  });
  EXPECT_THAT(log, HasSubstr("elected the preferred leaders of topic topic-real, partitions 0"));
}

TEST_F(HandlerAuditTest, ADeletedGroupIsLoggedOnlyIfItExisted) {
  LogInAs("admin");
  EXPECT_THAT(LogOfSample(kafka::ApiKey::kDeleteGroups), HasSubstr("deleted group group-real"));
  EXPECT_THAT(LogOfSample(kafka::ApiKey::kDeleteGroups), IsEmpty());
}

TEST_F(HandlerAuditTest, ARestoreIsLoggedOncePerTopic) {
  LogInAs("admin");
  EXPECT_THAT(LogOfSample(kafka::ApiKey::kRestoreRecords),
              HasSubstr("began to restore records of topic topic-real"));
  EXPECT_THAT(LogOfSample(kafka::ApiKey::kRestoreRecords), IsEmpty());
  EXPECT_EQ(partition_->batches().size(), 3U);
}

// CVE-2026-33558.
TEST_F(HandlerAuditTest, AConfigChangeIsLoggedWithoutItsValue) {
  LogInAs("admin");
  auto message = SetConfig(ConfigResource::kBroker, "1", "ssl.key.password", "s3cret");
  EXPECT_THAT(LogOf(message, 1), AllOf(HasSubstr("altered configs of broker 1: ssl.key.password"),
                                       Not(HasSubstr("s3cret"))));
  message.validate_only = true;
  EXPECT_THAT(LogOf(message, 1), IsEmpty());
  message.validate_only = false;
  broker_.change_error = MakeError(Errc::kInvalidConfig, "refused");
  EXPECT_THAT(LogOf(message, 1), IsEmpty());
}

// CVE-2026-112375.
TEST_F(HandlerAuditTest, ADeniedConfigChangeIsNotEvaluated) {
  LogOf(SetConfig(ConfigResource::kBroker, "1", "ssl.keystore.location", "${env:HOME}"), 1);
  EXPECT_EQ(Answer<kafka::IncrementalAlterConfigsResponse>(1).responses.at(0).error_code,
            kClusterDenied);
  EXPECT_EQ(broker_.controller_calls, 0U);
  LogOf(SetConfig(ConfigResource::kBrokerLogger, "1", "root", "DEBUG"), 1);
  EXPECT_FALSE(LogEnabled(LogLevel::kDebug));
}

}  // namespace
}  // namespace garam
