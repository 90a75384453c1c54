// Decides which ACLs a restore or a migration adds, and which passwords must be set again.
//
// Threads: any. Pure.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "client/backup/manifest.h"
#include "client/requests/users.h"
#include "security/acl.h"

namespace garam::backup {

// The copied resources.
struct AclScope {
  // From the name in the source to the name in the destination.
  std::multimap<std::string, std::string> topics{};
  std::set<std::string> groups{};
  bool is_selective = false;  // Only some of the source's topics were asked for.
  // Topic::removed_denials, by the name in the destination.
  std::map<std::string, std::vector<Acl>> removed_denials{};
};

// Returns the ACLs for the destination, sorted.
//
// A selective copy must not affect other resources, so each of its topics and groups gets a literal
// copy of every ACL that covered it. Otherwise all ACLs are kept: a literal one moves with a
// renamed topic, and a pattern that does not cover the new name gets a literal copy.
std::vector<Acl> PlanAcls(std::vector<Acl> source, const AclScope& scope);

// Replaces the manifest's ACLs. A topic whose records this run has not saved, such as a deleted
// one, keeps the Deny ACLs that are no longer among them. `saved` are indexes of the manifest's
// topics.
void ReplaceAcls(std::vector<Acl> acls, const std::set<size_t>& saved, Manifest& manifest);

// The credentials of `source` that `destination` lacks.
std::vector<client::User> MissingCredentials(const std::vector<client::User>& source,
                                             const std::vector<client::User>& destination);

}  // namespace garam::backup
