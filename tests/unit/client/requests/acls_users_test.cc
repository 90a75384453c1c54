#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "client/requests/acls.h"
#include "client/requests/users.h"
#include "common/testing/status_matchers.h"
#include "proto/kafka/alter_user_scram_credentials.h"
#include "proto/kafka/create_acls.h"
#include "proto/kafka/delete_acls.h"
#include "proto/kafka/describe_user_scram_credentials.h"
#include "security/sasl/scram_keys.h"
#include "tests/unit/client/core/fake_network.h"

namespace garam::client {
namespace {

class AclsAndUsersTest : public testing::Test {
 protected:
  FakeNetwork network_{1};
  Client client_{{.bootstrap = {{"b1", 9092}}}, network_, [](std::string_view) {}};
};

TEST_F(AclsAndUsersTest, CreatesManyAclsInPartsAndKeepsTheOrderOfTheResults) {
  std::vector<size_t> sizes;
  network_.handler = [&](const FakeNetwork::Request& request) {
    const auto asked = request.As<kafka::CreateAclsRequest>();
    sizes.push_back(asked.creations.size());
    kafka::CreateAclsResponse response;
    for (const auto& creation : asked.creations) {
      auto& result = response.results.emplace_back();
      if (creation.resource_name == "2100") result.error_code = kafka::ErrorCode::kInvalidRequest;
    }
    return FakeNetwork::Reply(request, response);
  };
  std::vector<Acl> acls(2500);
  for (size_t i = 0; i < acls.size(); ++i) acls[i].resource_name = std::to_string(i);
  const std::vector<absl::Status> results = CreateEachAcl(client_, acls).value();
  EXPECT_THAT(sizes, testing::ElementsAre(1000u, 1000u, 500u));
  ASSERT_EQ(results.size(), acls.size());
  for (size_t i = 0; i < results.size(); ++i) EXPECT_EQ(results[i].ok(), i != 2100) << i;
}

TEST_F(AclsAndUsersTest, AResponseWithoutResultsIsAnError) {
  network_.handler = [](const FakeNetwork::Request& request) {
    if (request.api == kafka::ApiKey::kCreateAcls) {
      return FakeNetwork::Reply(request, kafka::CreateAclsResponse());
    }
    return FakeNetwork::Reply(request, kafka::DescribeUserScramCredentialsResponse());
  };
  EXPECT_FALSE(CreateAcls(client_, {Acl()}).ok());
  EXPECT_FALSE(DescribeUser(client_, "alice").ok());
  EXPECT_THAT(DescribeUsers(client_).status(), IsOk());
}

TEST_F(AclsAndUsersTest, ADeletionThatIsRetriedReturnsTheAclsOfBothAttempts) {
  int attempts = 0;
  network_.handler = [&](const FakeNetwork::Request& request) {
    const auto asked = request.As<kafka::DeleteAclsRequest>();
    EXPECT_FALSE(asked.filters[0].resource_name_filter.has_value());
    kafka::DeleteAclsResponse response;
    response.filter_results.resize(2);
    response.filter_results[0].matching_acls.emplace_back().resource_name =
        std::to_string(++attempts);
    if (attempts == 1) response.filter_results[1].error_code = kafka::ErrorCode::kNotController;
    return FakeNetwork::Reply(request, response);
  };
  const std::vector<Acl> deleted = DeleteAcls(client_, std::vector<AclFilter>(2)).value();
  ASSERT_EQ(deleted.size(), 2u);
  EXPECT_EQ(deleted[0].resource_name + deleted[1].resource_name, "12");
}

TEST_F(AclsAndUsersTest, SendsEachPasswordWithANewSaltAndNeverInClear) {
  std::set<std::string> salts;
  network_.handler = [&](const FakeNetwork::Request& request) {
    EXPECT_EQ(request.frame.view().find("hunter2"), std::string_view::npos);
    const auto asked = request.As<kafka::AlterUserScramCredentialsRequest>();
    EXPECT_EQ(asked.upsertions.size(), 1u);
    const auto& sent = asked.upsertions.front();
    salts.emplace(sent.salt.view());
    EXPECT_EQ(sent.salted_password.view(),
              sasl::SaltPassword(static_cast<sasl::Mechanism>(sent.mechanism), "hunter2",
                                 sent.salt.view(), sent.iterations));
    kafka::AlterUserScramCredentialsResponse response;
    response.results.emplace_back();
    return FakeNetwork::Reply(request, response);
  };
  const std::vector<Password> passwords = {{sasl::Mechanism::kScramSha256, "hunter2"},
                                           {sasl::Mechanism::kScramSha512, "hunter2"}};
  EXPECT_THAT(SetPasswords(client_, "alice", passwords), IsOk());
  EXPECT_EQ(salts.size(), 2u);
}

TEST_F(AclsAndUsersTest, RejectsAnUnacceptablePasswordBeforeItSendsAnything) {
  for (const Password& password : {Password{.text = "a", .iterations = INT32_MAX},
                                   Password{.text = "a", .iterations = 1}, Password{}}) {
    EXPECT_EQ(CodeOf(SetPasswords(client_, "alice", {Password{.text = "good"}, password})),
              kafka::ErrorCode::kUnacceptableCredential);
  }
  EXPECT_TRUE(network_.connected.empty());
}

}  // namespace
}  // namespace garam::client
