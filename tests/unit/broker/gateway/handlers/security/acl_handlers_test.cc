// CreateAcls, DeleteAcls, DescribeAcls and DescribeAccess.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "broker/gateway/handlers/security/security_requests.h"
#include "proto/kafka/create_acls.h"
#include "proto/kafka/delete_acls.h"
#include "proto/kafka/describe_access.h"
#include "proto/kafka/describe_acls.h"
#include "tests/unit/broker/gateway/handlers/security/security_fixture.h"

namespace garam {
namespace {

class AclHandlersTest : public SecurityHandlerFixture {
 protected:
  using Filter = kafka::DeleteAclsRequest::DeleteAclsFilter;
  static constexpr auto kAnyValue = static_cast<int8_t>(AclPatternType::kAny);
  static constexpr auto kMatchValue = static_cast<int8_t>(AclPatternType::kMatch);

  template <class Message = Filter>
  static Message FilterOn(std::optional<std::string_view> name, int8_t pattern = kAnyValue) {
    return {.resource_type_filter = kAnyValue,
            .resource_name_filter = name,
            .pattern_type_filter = pattern,
            .principal_filter = std::nullopt,
            .host_filter = std::nullopt,
            .operation = kAnyValue,
            .permission_type = kAnyValue};
  }

  kafka::CreateAclsResponse CreateThem(const std::vector<Acl>& acls, int16_t version = 3) {
    kafka::CreateAclsRequest message;
    for (const Acl& acl : acls) {
      message.creations.push_back({static_cast<int8_t>(acl.resource_type), acl.resource_name,
                                   static_cast<int8_t>(acl.pattern_type), acl.principal, acl.host,
                                   static_cast<int8_t>(acl.operation),
                                   static_cast<int8_t>(acl.permission)});
    }
    return Ask<kafka::CreateAclsResponse>(message, version);
  }
  kafka::DeleteAclsResponse Delete(const std::vector<Filter>& filters) {
    return Ask<kafka::DeleteAclsResponse>(kafka::DeleteAclsRequest{filters}, 3);
  }
  kafka::DescribeAclsResponse Describe(std::optional<std::string_view> name,
                                       int8_t pattern = kAnyValue) {
    return Ask<kafka::DescribeAclsResponse>(FilterOn<kafka::DescribeAclsRequest>(name, pattern), 3);
  }
  kafka::DescribeAccessResponse CheckTopic(AclOperation operation,
                                           std::optional<std::string_view> user = std::nullopt,
                                           std::optional<std::string_view> host = std::nullopt) {
    const kafka::DescribeAccessRequest message{
        .operation = static_cast<int8_t>(operation),
        .resource_type = static_cast<int8_t>(AclResourceType::kTopic),
        .resource_name = "orders",
        .user = user,
        .host = host};
    return Ask<kafka::DescribeAccessResponse>(message, 0);
  }
  static std::vector<Acl> ManyAcls(size_t count) {
    std::vector<Acl> acls;
    for (size_t i = 0; i < count; ++i) acls.push_back(SampleAcl(absl::StrCat("topic-", i)));
    return acls;
  }
  size_t stored() { return broker_.image()->acls().size(); }

  const Acl prefixed_ =
      SampleAcl("ord", "bob", AclOperation::kAll, AclPermission::kDeny, AclPatternType::kPrefixed);
};

TEST_F(AclHandlersTest, CreateAclsReportsEachAclAndAuditsTheValidOnes) {
  for (int16_t version = 1; version <= 3; ++version) {
    ::testing::internal::CaptureStderr();
    const auto response = CreateThem({SampleAcl(""), prefixed_}, version);
    const std::string log = ::testing::internal::GetCapturedStderr();
    ASSERT_EQ(response.results.size(), 2U);
    EXPECT_EQ(response.results[0].error_code, Code::kInvalidRequest);
    EXPECT_EQ(response.results[0].error_message, "Invalid empty resource name");
    EXPECT_EQ(response.results[1].error_code, Code::kNone);
    EXPECT_THAT(log, testing::HasSubstr("DENY ALL on PREFIXED TOPIC ord for User:bob from *"));
    EXPECT_THAT(log, testing::Not(testing::HasSubstr("alice")));
  }
  EXPECT_TRUE(broker_.image()->acls().Contains(prefixed_));
  EXPECT_EQ(stored(), 1U);
}

TEST_F(AclHandlersTest, DescribeAclsGroupsTheAclsByPattern) {
  CreateThem({SampleAcl("orders"), prefixed_, SampleAcl("orders", "bob"), SampleAcl("other")});
  const auto covering = Describe("orders", kMatchValue);
  ASSERT_EQ(covering.resources.size(), 2U);
  EXPECT_EQ(covering.resources[0].resource_name, "orders");
  EXPECT_EQ(covering.resources[0].acls.size(), 2U);
  EXPECT_EQ(covering.resources[1].pattern_type, static_cast<int8_t>(AclPatternType::kPrefixed));
  EXPECT_EQ(covering.resources[1].acls[0].principal, "User:bob");
  EXPECT_EQ(Describe("orders").resources.size(), 1U);
  EXPECT_EQ(Describe(std::nullopt).resources.size(), 3U);
  EXPECT_EQ(Describe("orders", /*pattern=*/0).error_code, Code::kInvalidRequest);
}

TEST_F(AclHandlersTest, ALargeDescriptionWaitsForResponseMemory) {
  CreateThem(ManyAcls(2000));
  std::optional<MemoryBudget::Charge> full =
      memory_->answers.ChargeAnyway(memory_->answers.bytes_max());
  Send(FilterOn<kafka::DescribeAclsRequest>(std::nullopt), 3);
  Settle();
  EXPECT_FALSE(sink_->finished);
  full.reset();
  EXPECT_EQ(Answer<kafka::DescribeAclsResponse>(3).resources.size(), 2000U);
}

TEST_F(AclHandlersTest, DeleteAclsListsTheMatchesOfEachFilter) {
  CreateThem({SampleAcl("orders"), prefixed_, SampleAcl("other")});
  const auto response = Delete({FilterOn("orders", kMatchValue), FilterOn("ord"), FilterOn("none"),
                                FilterOn("other", /*pattern=*/77)});
  ASSERT_EQ(response.filter_results.size(), 4U);
  EXPECT_EQ(response.filter_results[0].matching_acls.size(), 2U);
  ASSERT_EQ(response.filter_results[1].matching_acls.size(), 1U);
  EXPECT_EQ(response.filter_results[1].matching_acls[0].principal, "User:bob");
  EXPECT_EQ(response.filter_results[1].matching_acls[0].error_code, Code::kNone);
  EXPECT_EQ(response.filter_results[2].error_code, Code::kNone);
  EXPECT_EQ(response.filter_results[3].error_code, Code::kInvalidRequest);
  EXPECT_EQ(stored(), 1U);
}

TEST_F(AclHandlersTest, DeleteAclsDoesNotReportSuccessWithoutAController) {
  CreateThem({SampleAcl("orders")});
  broker_.change_error = MakeError(Errc::kTimedOut, "late");
  EXPECT_EQ(Delete({FilterOn("orders")}).filter_results.at(0).matching_acls.at(0).error_code,
            Code::kRequestTimedOut);
  broker_.quorum = MakeError(Errc::kTimedOut, "late");
  EXPECT_EQ(Delete({FilterOn("newer")}).filter_results.at(0).error_code, Code::kRequestTimedOut);
}

TEST_F(AclHandlersTest, ARequestWithTooManyChangesChangesNothing) {
  std::vector<Acl> acls = ManyAcls(kSecurityItemsMax + 1);
  EXPECT_EQ(CreateThem(acls).results.back().error_code, Code::kPolicyViolation);
  EXPECT_EQ(stored(), 0U);
  acls.pop_back();
  CreateThem(acls);
  CreateThem({prefixed_});
  const auto response = Delete({FilterOn("ord"), FilterOn(std::nullopt)});
  EXPECT_EQ(response.filter_results.at(0).error_code, Code::kInvalidRequest);
  EXPECT_EQ(stored(), kSecurityItemsMax + 1);
}

TEST_F(AclHandlersTest, ChangesNeedAlterAndDescriptionsDescribeOnTheCluster) {
  CallAs("alice");
  EXPECT_EQ(Describe(std::nullopt).error_code, Code::kClusterAuthorizationFailed);
  broker_.AddAcl(SampleClusterAcl("alice", AclOperation::kDescribe));
  EXPECT_EQ(Describe(std::nullopt).resources.size(), 1U);
  EXPECT_EQ(CreateThem({prefixed_}).results.at(0).error_code, Code::kClusterAuthorizationFailed);
  EXPECT_EQ(Delete({FilterOn(std::nullopt)}).filter_results.at(0).error_code,
            Code::kClusterAuthorizationFailed);
  EXPECT_EQ(stored(), 1U);
  broker_.AddAcl(SampleClusterAcl("alice", AclOperation::kAlter));
  EXPECT_EQ(CreateThem({prefixed_}).results.at(0).error_code, Code::kNone);
}

TEST_F(AclHandlersTest, DescribeAccessIdentifiesACallerWithoutRights) {
  CallAs("alice");
  const auto response = CheckTopic(AclOperation::kUnknown);
  EXPECT_EQ(response.error_code, Code::kNone);
  EXPECT_EQ(response.caller_user, "alice");
  EXPECT_EQ(response.caller_host, "10.0.0.1");
  EXPECT_EQ(response.security_protocol, "SASL_SSL");
  EXPECT_EQ(response.login_method, "PLAIN");
  EXPECT_TRUE(response.authorizer_enabled);
  EXPECT_FALSE(response.caller_is_super_user);
}

TEST_F(AclHandlersTest, DescribeAccessNamesTheDecidingAcl) {
  CreateThem({prefixed_, SampleAcl("orders")});
  const auto denied = CheckTopic(AclOperation::kWrite, "bob");
  EXPECT_FALSE(denied.allowed);
  EXPECT_EQ(denied.reason, static_cast<int8_t>(AccessDecision::Reason::kAcl));
  EXPECT_EQ(denied.acl_resource_name, "ord");
  EXPECT_EQ(CheckTopic(AclOperation::kAny).error_code, Code::kInvalidRequest);
  CallAs("alice");
  EXPECT_TRUE(CheckTopic(AclOperation::kRead).allowed);
  const auto hidden = CheckTopic(AclOperation::kWrite, "bob");
  EXPECT_EQ(hidden.error_code, Code::kClusterAuthorizationFailed);
  EXPECT_EQ(hidden.acl_resource_name, "");
  EXPECT_EQ(CheckTopic(AclOperation::kRead, std::nullopt, "10.0.0.2").error_code,
            Code::kClusterAuthorizationFailed);
}

}  // namespace
}  // namespace garam
