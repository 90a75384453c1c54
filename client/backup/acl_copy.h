// Reads the ACLs and users of a source, and adds ACLs to a destination
// (docs/backup.md#users-and-acls).
//
// Threads: one.
// Errors:  none. A part that cannot be read or written is skipped with a warning, because the
//          records matter more.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "client/backup/meter.h"
#include "client/core/client.h"
#include "client/requests/users.h"
#include "security/acl.h"

namespace garam::backup {

// These return nothing if the source does not give its ACLs or users. They do not warn if it has no
// authorizer, or lacks the API.
std::optional<std::vector<Acl>> ReadSourceAcls(client::Client& source, Meter& meter);
std::optional<std::vector<client::User>> ReadSourceUsers(client::Client& source, Meter& meter);

// ReadSourceAcls from a broker that has all committed metadata. Fails if no controller confirms
// that, or if the request fails for another reason than a denial or a missing authorizer.
absl::StatusOr<std::optional<std::vector<Acl>>> ReadCurrentSourceAcls(client::Client& source,
                                                                      Meter& meter);

// The credentials of `users` that the destination lacks; all of them if it does not list its users.
std::vector<client::User> FindMissingCredentials(client::Client& destination,
                                                 const std::vector<client::User>& users);

// Returns how many of `acls` the destination has accepted. It never removes an ACL. If a Deny ACL
// is rejected, no Allow ACL is added.
size_t AddAcls(client::Client& destination, const std::vector<Acl>& acls, Meter& meter);

}  // namespace garam::backup
