// AlterUserScramCredentials, DescribeUserScramCredentials, and quotas by user.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "proto/kafka/alter_user_scram_credentials.h"
#include "proto/kafka/describe_user_scram_credentials.h"
#include "proto/kafka/produce.h"
#include "security/sasl/scram_keys.h"
#include "tests/unit/broker/batch_builder.h"
#include "tests/unit/broker/gateway/handlers/security/security_fixture.h"

namespace garam {
namespace {

class UserHandlersTest : public SecurityHandlerFixture {
 protected:
  using Change = kafka::AlterUserScramCredentialsRequest;
  using Codes = std::map<std::string, Code>;
  static constexpr sasl::Mechanism kSha256 = sasl::Mechanism::kScramSha256;
  static constexpr char kSaltedPassword[] = "thirty-two-bytes-of-secret-value";

  static Change::ScramCredentialUpsertion Upsert(std::string_view user, int8_t mechanism = 1,
                                                 int32_t iterations = 8192) {
    return {user, mechanism, iterations, Bytes::Copy("salt"), Bytes::Copy(kSaltedPassword)};
  }
  Codes Alter(const std::vector<Change::ScramCredentialDeletion>& deletions,
              const std::vector<Change::ScramCredentialUpsertion>& upsertions) {
    const auto response =
        Ask<kafka::AlterUserScramCredentialsResponse>(Change{deletions, upsertions}, 0);
    Codes codes;
    for (const auto& result : response.results) {
      EXPECT_TRUE(codes.emplace(result.user, result.error_code).second);
    }
    return codes;
  }
  // Sends a null list if `users` is empty.
  kafka::DescribeUserScramCredentialsResponse Describe(const std::vector<std::string>& users) {
    kafka::DescribeUserScramCredentialsRequest message;
    message.users = std::nullopt;
    if (!users.empty()) message.users.emplace();
    for (const std::string& user : users) message.users->push_back({user});
    return Ask<kafka::DescribeUserScramCredentialsResponse>(message, 0);
  }
};

TEST_F(UserHandlersTest, Cve2026_33558_TheMetadataAndTheLogLackTheSaltedPassword) {
  ::testing::internal::CaptureStderr();
  const Codes codes = Alter({}, {Upsert("alice")});
  const std::string log = ::testing::internal::GetCapturedStderr();
  EXPECT_EQ(codes, (Codes{{"alice", Code::kNone}}));
  EXPECT_EQ(broker_.image()->FindScramCredential(kSha256, "alice"),
            sasl::CredentialOf(kSha256, kSaltedPassword, "salt", 8192));
  EXPECT_THAT(log, testing::HasSubstr("set the SCRAM-SHA-256 credential of user alice"));
  EXPECT_THAT(log + broker_.image()->EncodeSnapshot(),
              testing::Not(testing::HasSubstr(kSaltedPassword)));
}

TEST_F(UserHandlersTest, EachUserHasOneResultWithKafkasError) {
  Alter({}, {Upsert("gone"), Upsert("twice")});
  const Codes codes =
      Alter({{"gone", 1}, {"missing", 1}, {"twice", 1}},
            {Upsert("twice", 2), Upsert(""), Upsert("plain", 0), Upsert("bearer", 3),
             Upsert("weak", 1, 4095), Upsert("slow", 1, 16385), Upsert("valid", 2)});
  EXPECT_EQ(codes, (Codes{{"gone", Code::kNone},
                          {"missing", Code::kResourceNotFound},
                          {"twice", Code::kDuplicateResource},
                          {"", Code::kUnacceptableCredential},
                          {"plain", Code::kUnsupportedSaslMechanism},
                          {"bearer", Code::kUnsupportedSaslMechanism},
                          {"weak", Code::kUnacceptableCredential},
                          {"slow", Code::kUnacceptableCredential},
                          {"valid", Code::kNone}}));
  const auto all = Describe({});
  ASSERT_EQ(all.results.size(), 2U);
  EXPECT_EQ(all.results[0].user, "twice");
  ASSERT_EQ(all.results[1].credential_infos.size(), 1U);
  EXPECT_EQ(all.results[1].credential_infos[0].mechanism, 2);
  EXPECT_EQ(all.results[1].credential_infos[0].iterations, 8192);
}

TEST_F(UserHandlersTest, ADeletedInitialUserIsNotDescribed) {
  const ScramChange alice{.user = "alice", .upsertions = {{kSha256, SampleCredential("salt")}}};
  Apply(PlanInitialUser(*image_, alice));
  UseImage();
  EXPECT_EQ(Describe({"alice"}).results.at(0).error_code, Code::kNone);
  EXPECT_EQ(Describe({"alice", "alice"}).results.at(0).error_code, Code::kDuplicateResource);
  Alter({{"alice", 1}}, {});
  EXPECT_TRUE(Describe({}).results.empty());
  EXPECT_EQ(Describe({"alice"}).results.at(0).error_code, Code::kResourceNotFound);
}

TEST_F(UserHandlersTest, AUserCannotChangeItsOwnPasswordWithoutAlterOnTheCluster) {
  CallAs("alice");
  EXPECT_EQ(Describe({}).error_code, Code::kClusterAuthorizationFailed);
  EXPECT_EQ(Describe({"bob"}).results.at(0).error_code, Code::kClusterAuthorizationFailed);
  broker_.AddAcl(SampleClusterAcl("alice", AclOperation::kDescribe));
  EXPECT_EQ(Describe({}).error_code, Code::kNone);
  EXPECT_EQ(Alter({{"bob", 1}}, {Upsert("alice")}),
            (Codes{{"alice", Code::kClusterAuthorizationFailed},
                   {"bob", Code::kClusterAuthorizationFailed}}));
  EXPECT_TRUE(broker_.image()->scram_users().empty());
}

TEST_F(UserHandlersTest, AQuotaAppliesToThePrincipalOfTheConnection) {
  broker_.AddPartition("t", 0);
  broker_.AddAcl(SampleAcl("t", "*", AclOperation::kWrite));
  const QuotaEntity alice = {{"user", "CN=alice,O=Lab"}};
  QuotaTable quotas;
  quotas[alice]["producer_byte_rate"] = 10;
  broker_.quota_manager.SetQuotas(quotas);
  const auto throttle_of = [this](const std::string& user) {
    CallAs(user);
    BatchBuilder builder;
    builder.base_timestamp_ms = clock_.WallMs();
    builder.records = {{.value = std::string(1000, 'x')}};
    kafka::ProduceRequest message;
    message.acks = -1;
    message.timeout_ms = 1000;
    auto& data = message.topic_data.emplace_back();
    data.name = "t";
    data.partition_data.push_back({0, builder.Build()});
    return Ask<kafka::ProduceResponse>(message, 9).throttle_time_ms;
  };
  EXPECT_GT(throttle_of("CN=alice,O=Lab"), 0);
  EXPECT_EQ(throttle_of("bob"), 0);
}

}  // namespace
}  // namespace garam
