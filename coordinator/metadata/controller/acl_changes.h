// The commands that create and delete ACLs, and the limits of a cluster's ACLs.
//
// Threads: any. Pure.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "security/acl.h"

namespace garam {

inline constexpr size_t kAclsMax = 200'000;
// The limit of AclSet::text_bytes. Each snapshot contains all ACLs.
inline constexpr size_t kAclSetTextBytesMax = size_t{24} << 20;

// Each ACL must pass CheckAcl. The command is empty if `acls` is.
std::string CreateAclsCommand(const std::vector<Acl>& acls);
std::string DeleteAclsCommand(const std::vector<Acl>& acls);

}  // namespace garam
