// Compares the indexed authorizer with a model that looks at every ACL for each question.
#include <gtest/gtest.h>

#include <algorithm>
#include <initializer_list>
#include <iterator>
#include <set>
#include <string>
#include <vector>

#include "common/testing/seeds.h"
#include "coordinator/metadata/controller/acl_changes.h"
#include "coordinator/metadata/image/authorizer.h"
#include "tests/unit/coordinator/metadata/cluster_fixture.h"

namespace garam {
namespace {

class AuthorizerModelTest : public ClusterFixture {
 protected:
  using Op = AclOperation;

  template <class T>
  T OneOf(std::initializer_list<T> choices) {
    return *(choices.begin() + random_.Below(choices.size()));
  }
  // Few letters and short names make patterns overlap often.
  std::string RandomName() {
    std::string name;
    for (uint64_t left = 1 + random_.Below(3); left > 0; --left)
      name += OneOf({'a', 'a', 'b', '*'});
    return name;
  }
  AclResourceType RandomType() { return OneOf({AclResourceType::kTopic, AclResourceType::kGroup}); }
  Op RandomOperation() {
    return OneOf({Op::kRead, Op::kWrite, Op::kCreate, Op::kDelete, Op::kAlter, Op::kDescribe,
                  Op::kDescribeConfigs, Op::kAlterConfigs});
  }
  Acl RandomAcl() {
    return {RandomType(),
            OneOf({AclPatternType::kLiteral, AclPatternType::kPrefixed}),
            RandomName(),
            OneOf<const char*>({"User:al", "User:alice", "User:*", "Group:alice", "User:"}),
            OneOf<const char*>({"*", "*", "10.0.0.1", "10.0.0.11"}),
            random_.Below(4) == 0 ? Op::kAll : RandomOperation(),
            random_.Below(3) == 0 ? AclPermission::kDeny : AclPermission::kAllow};
  }

  static bool IsWildcard(const Acl& acl) {
    return acl.pattern_type == AclPatternType::kLiteral && acl.resource_name == "*";
  }
  static bool Covers(const Acl& acl, const Access& access) {
    if (acl.resource_type != access.resource_type) return false;
    if (acl.pattern_type == AclPatternType::kPrefixed) {
      return access.resource_name.starts_with(acl.resource_name);
    }
    return IsWildcard(acl) || acl.resource_name == access.resource_name;
  }
  static bool IsForClient(const Acl& acl, const Access& access) {
    return (acl.principal == "User:*" || acl.principal == "User:" + std::string(access.user)) &&
           (acl.host == "*" || acl.host == access.host);
  }
  static bool NamesOperation(const Acl& acl, Op operation) {
    return acl.operation == Op::kAll || acl.operation == operation;
  }
  static bool Applies(const Acl& acl, const Access& access) {
    if (!Covers(acl, access) || !IsForClient(acl, access)) return false;
    if (NamesOperation(acl, access.operation)) return true;
    if (acl.permission == AclPermission::kDeny) return false;
    if (access.operation == Op::kDescribeConfigs) return acl.operation == Op::kAlterConfigs;
    const std::set<Op> implying = {Op::kRead, Op::kWrite, Op::kDelete, Op::kAlter};
    return access.operation == Op::kDescribe && implying.contains(acl.operation);
  }

  bool ModelAllows(const Access& access) const {
    bool covered = false;
    bool allowed = false;
    for (const Acl& acl : model_) {
      covered = covered || Covers(acl, access);
      if (!Applies(acl, access)) continue;
      if (acl.permission == AclPermission::kDeny) return false;
      allowed = true;
    }
    return allowed || (settings_.allow_if_no_acl && !covered);
  }

  // Tries one resource for each Allow ACL. No ACL has the letter z.
  bool ModelAllowsAny(Access access) const {
    std::vector<std::string> names = {"z"};
    for (const Acl& acl : model_) {
      if (acl.resource_type != access.resource_type || acl.permission != AclPermission::kAllow ||
          !IsForClient(acl, access) || !NamesOperation(acl, access.operation)) {
        continue;
      }
      names.push_back(acl.resource_name);
      if (acl.pattern_type == AclPatternType::kPrefixed) names.back() += 'z';
    }
    return std::ranges::any_of(names, [&](const std::string& name) {
      access.resource_name = name;
      return ModelAllows(access);
    });
  }

  void ChangeOneAcl() {
    if (!model_.empty() && random_.Below(3) == 0) {
      const auto chosen = std::next(model_.begin(), static_cast<int>(random_.Below(model_.size())));
      Apply(DeleteAclsCommand({*chosen}));
      model_.erase(chosen);
    } else {
      Apply(CreateAclsCommand({*model_.insert(RandomAcl()).first}));
    }
  }

  void CompareOneDecision() {
    settings_.allow_if_no_acl = random_.Below(2) == 0;
    const std::string name = RandomName();
    const Access access{OneOf<const char*>({"al", "alice", "bob", "*", ""}),
                        OneOf<const char*>({"10.0.0.1", "10.0.0.11"}), RandomOperation(),
                        RandomType(), name};
    const AccessDecision decision = Authorize(settings_, *image_, access);
    ASSERT_EQ(decision.allowed, ModelAllows(access)) << AllowingOptions(access);
    if (decision.acl != nullptr) {
      ASSERT_TRUE(model_.contains(*decision.acl) && Applies(*decision.acl, access));
    }
    ASSERT_EQ(AuthorizeOnAny(settings_, *image_, access), ModelAllowsAny(access))
        << AllowingOptions(access);
  }

  void CompareOneSearch() {
    const Acl like = RandomAcl();
    AclFilter filter{
        .resource_type = OneOf({AclResourceType::kAny, like.resource_type}),
        .pattern_type = OneOf({AclPatternType::kAny, AclPatternType::kMatch, like.pattern_type})};
    if (random_.Below(2) == 0) filter.resource_name = like.resource_name;
    if (random_.Below(2) == 0) filter.principal = like.principal;
    std::vector<Acl> found;
    image_->acls().ForEachCandidate(filter, [&](const Acl& acl) {
      if (Matches(filter, acl)) found.push_back(acl);
      return true;
    });
    std::sort(found.begin(), found.end());
    std::vector<Acl> expected;
    for (const Acl& acl : model_) {
      if (Matches(filter, acl)) expected.push_back(acl);
    }
    ASSERT_EQ(found, expected);
  }

  std::set<Acl> model_;
  AuthorizerSettings settings_{.enabled = true};
};

TEST_F(AuthorizerModelTest, DecisionsAndSearchesAgreeWithTheModel) {
  for (uint64_t round = 0; round < SeedsToRun(50); ++round) {
    image_ = MetadataImage::Empty();
    model_.clear();
    for (int step = 0; step < 100; ++step) {
      ChangeOneAcl();
      if (step % 25 == 0) image_ = *MetadataImage::DecodeSnapshot(image_->EncodeSnapshot());
      ASSERT_EQ(image_->acls().size(), model_.size());
      for (int i = 0; i < 10; ++i) CompareOneDecision();
      CompareOneSearch();
      ASSERT_FALSE(HasFailure()) << "round " << round << ", step " << step;
    }
  }
}

}  // namespace
}  // namespace garam
