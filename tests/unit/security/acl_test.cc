#include "security/acl.h"

#include <gtest/gtest.h>

#include <string>

namespace garam {
namespace {

Acl AliceReads(AclPatternType pattern, const std::string& name) {
  return {.resource_type = AclResourceType::kTopic,
          .pattern_type = pattern,
          .resource_name = name,
          .principal = "User:alice",
          .operation = AclOperation::kRead};
}

TEST(AclTest, MatchFindsEveryPatternThatCoversTheName) {
  const AclFilter filter{.pattern_type = AclPatternType::kMatch, .resource_name = "orders"};
  EXPECT_TRUE(Matches(filter, AliceReads(AclPatternType::kLiteral, "orders")));
  EXPECT_TRUE(Matches(filter, AliceReads(AclPatternType::kLiteral, "*")));
  EXPECT_TRUE(Matches(filter, AliceReads(AclPatternType::kPrefixed, "ord")));
  EXPECT_FALSE(Matches(filter, AliceReads(AclPatternType::kLiteral, "ord")));
  EXPECT_FALSE(Matches(filter, AliceReads(AclPatternType::kPrefixed, "*")));
  EXPECT_FALSE(Matches(filter, AliceReads(AclPatternType::kPrefixed, "orders2")));
}

TEST(AclTest, OtherFiltersCompareEachFieldExactly) {
  const Acl acl = AliceReads(AclPatternType::kPrefixed, "ord");
  EXPECT_TRUE(Matches({}, acl));
  EXPECT_TRUE(Matches({.resource_name = "ord", .principal = "User:alice", .host = "*"}, acl));
  EXPECT_FALSE(Matches({.resource_name = "orders"}, acl));
  EXPECT_FALSE(Matches({.resource_type = AclResourceType::kGroup}, acl));
  EXPECT_FALSE(Matches({.pattern_type = AclPatternType::kLiteral}, acl));
  EXPECT_FALSE(Matches({.principal = "User:*"}, acl));
  EXPECT_FALSE(Matches({.host = "10.0.0.1"}, acl));
  EXPECT_FALSE(Matches({.operation = AclOperation::kAll}, acl));
  EXPECT_FALSE(Matches({.permission = AclPermission::kDeny}, acl));
}

TEST(AclTest, NamesIgnoreCaseAndSeparators) {
  EXPECT_EQ(NameOf(AclResourceType::kTransactionalId), "TRANSACTIONAL_ID");
  EXPECT_EQ(NameOf(AclOperation::kTwoPhaseCommit), "TWO_PHASE_COMMIT");
  EXPECT_EQ(NameOf(static_cast<AclPermission>(-3)), "UNKNOWN");
  EXPECT_EQ(AclResourceTypeNamed("transactional-id"), AclResourceType::kTransactionalId);
  EXPECT_EQ(AclOperationNamed("DescribeConfigs"), AclOperation::kDescribeConfigs);
  EXPECT_EQ(AclPatternTypeNamed("prefixed"), AclPatternType::kPrefixed);
  EXPECT_EQ(AclOperationNamed("eat"), AclOperation::kUnknown);
}

TEST(AclTest, AllowingOptionsAreThoseOfKafkaAcls) {
  EXPECT_EQ(AllowingOptions({"alice", "::1", AclOperation::kRead, AclResourceType::kTopic, "t"}),
            "--add --allow-principal User:alice --operation Read --topic t");
  EXPECT_EQ(AllowingOptions({"CN=Bob Kim,C=KR", "::1", AclOperation::kAlterConfigs,
                             AclResourceType::kCluster, kAclClusterName}),
            "--add --allow-principal 'User:CN=Bob Kim,C=KR' --operation AlterConfigs --cluster");
}

TEST(AclTest, AllowingOptionsKeepAClientsTextInOneShellWord) {
  const auto word_for = [](std::string_view group) {
    const std::string options =
        AllowingOptions({"a", "::1", AclOperation::kRead, AclResourceType::kGroup, group});
    return options.substr(options.find("--group ") + 8);
  };
  EXPECT_EQ(word_for(""), "''");
  EXPECT_EQ(word_for("$(id)"), "'$(id)'");
  EXPECT_EQ(word_for("it's"), R"('it'\''s')");
  EXPECT_EQ(word_for("a\n\\'b"), R"($'a\n\\\'b')");
}

}  // namespace
}  // namespace garam
