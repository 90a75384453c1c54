#include "bench/load/acl_load.h"

#include <utility>

#include "absl/strings/str_cat.h"

namespace garam::experiment {

std::vector<Acl> BenchmarkAcls(const std::string& topic, size_t count) {
  std::vector<Acl> acls;
  for (size_t i = 0; i < count; ++i) {
    Acl acl{.resource_type = AclResourceType::kTopic,
            .pattern_type = i % 2 == 0 ? AclPatternType::kLiteral : AclPatternType::kPrefixed,
            .resource_name = topic,
            .principal = absl::StrCat("User:", topic, "-user-", i),
            .operation = AclOperation::kWrite,
            .permission = i % 10 == 9 ? AclPermission::kDeny : AclPermission::kAllow};
    if (i == 0) {
      acl.principal = absl::StrCat("User:", std::string(kAnonymousUser));
      acl.operation = AclOperation::kAll;
    } else if (i % 4 == 1 && !topic.empty()) {
      acl.resource_name.resize(1 + i / 4 % topic.size());
    } else if (i % 4 >= 2) {
      absl::StrAppend(&acl.resource_name, "-", i);
    }
    acls.push_back(std::move(acl));
  }
  return acls;
}

}  // namespace garam::experiment
