#include "coordinator/metadata/image/authorizer.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "coordinator/metadata/controller/acl_changes.h"
#include "tests/unit/coordinator/metadata/cluster_fixture.h"
#include "tests/unit/coordinator/metadata/security_samples.h"

namespace garam {
namespace {

class AuthorizerTest : public ClusterFixture {
 protected:
  using Op = AclOperation;
  using Reason = AccessDecision::Reason;
  static constexpr AclPermission kDeny = AclPermission::kDeny;
  static constexpr AclPermission kAllow = AclPermission::kAllow;
  static constexpr AclPatternType kPrefixed = AclPatternType::kPrefixed;

  void Add(const std::vector<Acl>& acls) { Apply(CreateAclsCommand(acls)); }
  static Access OnTopic(std::string_view user, Op operation, std::string_view topic) {
    return {user, "10.0.0.1", operation, AclResourceType::kTopic, topic};
  }
  AccessDecision Decide(std::string_view user, Op operation, std::string_view topic) {
    return Authorize(settings_, *image_, OnTopic(user, operation, topic));
  }
  bool MayWriteAnywhere(std::string_view user) {
    return AuthorizeOnAny(settings_, *image_, OnTopic(user, Op::kWrite, "ignored"));
  }

  AuthorizerSettings settings_{.enabled = true, .super_users = {"admin"}};
};

TEST_F(AuthorizerTest, OnlyASuperUserHasAccessWithoutAnAcl) {
  EXPECT_FALSE(Decide("alice", Op::kRead, "t").allowed);
  EXPECT_EQ(Decide("alice", Op::kRead, "t").reason, Reason::kNoMatchingAcl);
  Add({SampleAcl("*", "*", Op::kAll, kDeny)});
  EXPECT_TRUE(Decide("admin", Op::kRead, "t").allowed);
  EXPECT_EQ(Decide("admin", Op::kRead, "t").reason, Reason::kSuperUser);
  EXPECT_TRUE(MayWriteAnywhere("admin"));
}

TEST_F(AuthorizerTest, AclsHaveNoEffectWithoutAnAuthorizer) {
  Add({SampleAcl("*", "*", Op::kAll, kDeny)});
  settings_.enabled = false;
  EXPECT_TRUE(Decide("alice", Op::kRead, "t").allowed);
  EXPECT_EQ(Decide("alice", Op::kRead, "t").reason, Reason::kNoAuthorizer);
}

TEST_F(AuthorizerTest, ADenyWinsOverAMoreSpecificAllowAndIsNamed) {
  const Acl denying = SampleAcl("ord", "*", Op::kRead, kDeny, kPrefixed);
  Add({SampleAcl("orders"), denying});
  const AccessDecision decision = Decide("alice", Op::kRead, "orders");
  EXPECT_FALSE(decision.allowed);
  ASSERT_NE(decision.acl, nullptr);
  EXPECT_EQ(*decision.acl, denying);
  EXPECT_TRUE(Decide("alice", Op::kDescribe, "orders").allowed) << "only an Allow implies Describe";
}

TEST_F(AuthorizerTest, AnAsteriskIsAWildcardOnlyAsAWholeLiteralName) {
  Add({SampleAcl("a*"), SampleAcl("*", "alice", Op::kRead, kAllow, kPrefixed),
       SampleAcl("t", "al*")});
  EXPECT_FALSE(Decide("alice", Op::kRead, "ab").allowed);
  EXPECT_FALSE(Decide("alice", Op::kRead, "t").allowed);
  EXPECT_TRUE(Decide("alice", Op::kRead, "a*").allowed);
  EXPECT_TRUE(Decide("alice", Op::kRead, "*b").allowed);
}

TEST_F(AuthorizerTest, TheFirstAclOnAResourceClosesItToEverybodyElse) {
  settings_.allow_if_no_acl = true;
  Add({SampleAcl("ord", "bob", Op::kWrite, kDeny, kPrefixed)});
  EXPECT_FALSE(Decide("alice", Op::kRead, "orders").allowed);
  EXPECT_TRUE(Decide("alice", Op::kRead, "or").allowed);
  EXPECT_EQ(Decide("alice", Op::kRead, "or").reason, Reason::kNoAclAtAll);
}

// The index separates the fields of an ACL with the byte 0xFF.
TEST_F(AuthorizerTest, ANameThatIsNotUtf8MatchesOnlyPrefixesAndWildcards) {
  Add({SampleAcl("t", "bob"), SampleAcl("p", "alice", Op::kRead, kAllow, kPrefixed)});
  EXPECT_FALSE(Decide("bob", Op::kRead, "t\xFF").allowed);
  EXPECT_FALSE(Decide("bob\xFF*", Op::kRead, "t").allowed);
  EXPECT_TRUE(Decide("alice", Op::kRead, "p\xFF").allowed);
  settings_.allow_if_no_acl = true;
  EXPECT_EQ(Decide("bob", Op::kRead, "t\xFF\x03User:bob").reason, Reason::kNoAclAtAll);
}

TEST_F(AuthorizerTest, AnyResourceNeedsAnAllowThatNoDenyCovers) {
  Add({SampleAcl("orders", "alice", Op::kWrite), SampleAcl("t", "bob", Op::kRead)});
  EXPECT_TRUE(MayWriteAnywhere("alice"));
  EXPECT_FALSE(MayWriteAnywhere("bob"));
  Add({SampleAcl("ord", "*", Op::kAll, kDeny, kPrefixed)});
  EXPECT_FALSE(MayWriteAnywhere("alice"));
  Add({SampleAcl("o", "alice", Op::kAll, kAllow, kPrefixed)});
  EXPECT_TRUE(MayWriteAnywhere("alice"));
  Add({SampleAcl("*", "alice", Op::kWrite, kDeny)});
  EXPECT_FALSE(MayWriteAnywhere("alice"));
}

TEST_F(AuthorizerTest, AuthorizedOperationsIncludeTheImpliedOnes) {
  Add({SampleAcl("t"), SampleAcl("t", "alice", Op::kAlterConfigs)});
  EXPECT_EQ(AuthorizedOperations(settings_, *image_, OnTopic("alice", Op::kUnknown, "t")),
            (1 << 3) | (1 << 8) | (1 << 10) | (1 << 11));
  const auto of_admin = [this](AclResourceType type) {
    return AuthorizedOperations(settings_, *image_, {.user = "admin", .resource_type = type});
  };
  EXPECT_EQ(of_admin(AclResourceType::kTopic), 3576);
  EXPECT_EQ(of_admin(AclResourceType::kGroup), 3400);
  EXPECT_EQ(of_admin(AclResourceType::kCluster), 8096);
}

TEST_F(AuthorizerTest, Cve2024_27309_RemovingOneAclKeepsTheOthersOfItsResource) {
  Add({SampleAcl("t", "*"), SampleAcl("t", "bob", Op::kRead, kDeny), SampleAcl("t", "carol")});
  const auto before = image_;
  Apply(DeleteAclsCommand({SampleAcl("t", "carol")}));
  EXPECT_EQ(image_->acls().size(), 2U);
  EXPECT_TRUE(Decide("alice", Op::kRead, "t").allowed);
  EXPECT_FALSE(Decide("bob", Op::kRead, "t").allowed);
  EXPECT_TRUE(before->acls().Contains(SampleAcl("t", "carol")));
}

}  // namespace
}  // namespace garam
