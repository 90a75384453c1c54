// Decides which ACLs a restore or a migration adds, and which passwords must be set again.
//
// Threads: any. Pure.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "cli/client/users.h"
#include "common/acl.h"

namespace garam::backup {

// The copied resources.
struct AclScope {
  // From the name in the source to the name in the destination.
  std::multimap<std::string, std::string> topics{};
  std::set<std::string> groups{};
  bool is_selective = false;  // Only some of the source's topics were asked for.
};

// Returns the ACLs for the destination, sorted.
//
// A selective copy must not affect other resources, so each of its topics and groups gets a literal
// copy of every ACL that covered it. Otherwise all ACLs are kept: a literal one moves with a
// renamed topic, and a pattern that does not cover the new name gets a literal copy.
std::vector<Acl> PlanAcls(std::vector<Acl> source, const AclScope& scope);

// The credentials of `source` that `destination` lacks.
std::vector<client::User> MissingCredentials(const std::vector<client::User>& source,
                                             const std::vector<client::User>& destination);

}  // namespace garam::backup
