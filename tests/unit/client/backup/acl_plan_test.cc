#include "client/backup/acl_plan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "client/backup/acl_copy.h"
#include "proto/kafka/create_acls.h"
#include "tests/unit/client/core/fake_network.h"

namespace garam::backup {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::UnorderedElementsAre;

// A name that ends with '+' is a prefix.
Acl AclOn(std::string name, AclPermission permission = AclPermission::kAllow,
          AclResourceType type = AclResourceType::kTopic) {
  const bool is_prefix = name.ends_with('+');
  const std::string principal = "User:" + name;
  if (is_prefix) name.pop_back();
  return {.resource_type = type,
          .pattern_type = is_prefix ? AclPatternType::kPrefixed : AclPatternType::kLiteral,
          .resource_name = name,
          .principal = principal,
          .operation = AclOperation::kRead,
          .permission = permission};
}

// Each ACL as "resource <- the pattern that it came from".
std::vector<std::string> PlannedAcls(const std::vector<Acl>& source, const AclScope& scope) {
  std::vector<std::string> lines;
  for (const Acl& acl : PlanAcls(source, scope)) {
    lines.push_back(acl.resource_name + (acl.pattern_type == AclPatternType::kPrefixed ? "+" : "") +
                    " <- " + acl.principal.substr(5));
  }
  return lines;
}

AclScope ScopeOf(const std::string& from, const std::string& to, bool is_selective) {
  AclScope scope{.is_selective = is_selective};
  scope.topics.emplace(from, to);
  return scope;
}

TEST(AclPlanTest, AWholeCopyKeepsEveryAcl) {
  const std::vector<Acl> source = {
      AclOn("gone"), AclOn("or+"),
      AclOn("kafka-cluster", AclPermission::kAllow, AclResourceType::kCluster)};
  EXPECT_THAT(PlanAcls(source, ScopeOf("orders", "orders", false)),
              testing::UnorderedElementsAreArray(source));
}

TEST(AclPlanTest, ARenamedTopicKeepsItsAccess) {
  const std::vector<Acl> source = {AclOn("orders"), AclOn("ord+", AclPermission::kDeny),
                                   AclOn("o+"), AclOn("*")};
  EXPECT_THAT(
      PlannedAcls(source, ScopeOf("orders", "old", false)),
      UnorderedElementsAre("old <- orders", "old <- ord+", "ord+ <- ord+", "o+ <- o+", "* <- *"));
}

TEST(AclPlanTest, TopicsThatSwapNamesSwapAcls) {
  AclScope scope = ScopeOf("a", "b", false);
  scope.topics.emplace("b", "a");
  EXPECT_THAT(PlannedAcls({AclOn("a"), AclOn("b")}, scope), ElementsAre("a <- b", "b <- a"));
}

TEST(AclPlanTest, ASelectiveCopyAffectsNoOtherResource) {
  const auto on_group = [](const std::string& name) {
    return AclOn(name, AclPermission::kAllow, AclResourceType::kGroup);
  };
  const std::vector<Acl> source = {
      AclOn("orders"),
      AclOn("orders+"),
      AclOn("*"),
      AclOn("payments"),
      on_group("*"),
      on_group("orders"),
      AclOn("kafka-cluster", AclPermission::kAllow, AclResourceType::kCluster)};
  AclScope scope = ScopeOf("orders", "copy", true);
  scope.groups.insert("billing");
  scope.groups.insert("*");
  EXPECT_THAT(PlannedAcls(source, scope), UnorderedElementsAre("copy <- orders", "copy <- orders+",
                                                               "copy <- *", "billing <- *"));
}

TEST(AclPlanTest, OnlyMissingCredentialsAreListed) {
  using client::User;
  const User both{"alice",
                  {{sasl::Mechanism::kScramSha256, 4096}, {sasl::Mechanism::kScramSha512, 8192}}};
  const User bob{"bob", {{sasl::Mechanism::kScramSha256, 4096}}};
  const User has{"alice", {{sasl::Mechanism::kScramSha256, 5000}}};
  const User lacks{"alice", {{sasl::Mechanism::kScramSha512, 8192}}};
  EXPECT_THAT(MissingCredentials({both, bob}, {has, bob}), ElementsAre(lacks));
}

class AclCopyTest : public testing::Test {
 protected:
  AclCopyTest() {
    network_.handler = [this](const client::FakeNetwork::Request& request) {
      const auto asked = request.As<kafka::CreateAclsRequest>();
      kafka::CreateAclsResponse response;
      for (const auto& creation : asked.creations) {
        sent_.emplace_back(creation.resource_name);
        response.results.emplace_back().error_code = error_;
      }
      return client::FakeNetwork::Reply(request, response);
    };
  }

  size_t Add() {
    Meter meter(network_, 0,
                {[](const Progress&) {}, [this](const std::string& text) { warning_ = text; }});
    return AddAcls(client_,
                   {AclOn("kafka-cluster", AclPermission::kDeny, AclResourceType::kCluster),
                    AclOn("allowed"), AclOn("denied", AclPermission::kDeny)},
                   meter);
  }

  client::FakeNetwork network_{1};
  client::Client client_{{.bootstrap = {{"b1", 9092}}}, network_, [](std::string_view) {}};
  kafka::ErrorCode error_ = kafka::ErrorCode::kNone;
  std::vector<std::string> sent_;
  std::string warning_;
};

TEST_F(AclCopyTest, AddsDenialsFirstAndTheClusterLast) {
  EXPECT_EQ(Add(), 3u);
  EXPECT_THAT(sent_, ElementsAre("denied", "allowed", "kafka-cluster"));
  EXPECT_EQ(warning_, "");
}

TEST_F(AclCopyTest, AllowsNothingAfterARejectedDenial) {
  error_ = kafka::ErrorCode::kClusterAuthorizationFailed;
  EXPECT_EQ(Add(), 0u);
  EXPECT_THAT(sent_, ElementsAre("denied"));
  EXPECT_THAT(warning_, HasSubstr("skipping 3 of 3 ACLs: adding them needs Alter"));
}

TEST(ReplaceAclsTest, ATopicThatIsNotSavedKeepsItsDenialsUntilItIsSavedAgain) {
  const Acl denial = AclOn("sal+", AclPermission::kDeny);
  Manifest manifest{.cluster_id = "c",
                    .topics = {{"salaries@1"}, {"salaries"}, {"sales"}, {"other"}},
                    .acls = {denial, AclOn("sales"), AclOn("*")}};
  for (int run = 0; run < 2; ++run) ReplaceAcls({AclOn("*")}, {1}, manifest);
  EXPECT_THAT(manifest.acls, ElementsAre(AclOn("*")));
  EXPECT_THAT(manifest.topics[0].removed_denials, ElementsAre(denial));
  EXPECT_THAT(manifest.topics[1].removed_denials, ElementsAre());
  EXPECT_THAT(manifest.topics[2].removed_denials, ElementsAre(denial));
  EXPECT_THAT(manifest.topics[3].removed_denials, ElementsAre());
  ReplaceAcls({}, {2}, manifest);
  EXPECT_THAT(manifest.topics[2].removed_denials, ElementsAre());
}

}  // namespace
}  // namespace garam::backup
