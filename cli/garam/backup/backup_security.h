// The parts of garam restore and garam migrate that concern users and ACLs.
//
// Threads: one.
#pragma once

#include <boost/json/object.hpp>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/garam/session.h"
#include "client/backup/meter.h"
#include "client/requests/users.h"
#include "security/acl.h"

namespace garam::cli {

// Additions to the final report of a command. Both are empty if there are no users and ACLs.
struct SecurityReport {
  std::string text{};  // Sentences, each with a space before it.
  boost::json::object json{};
  bool has_skipped_acls = false;
};

// Connects to the cluster that --from names. Its TLS and SASL settings come only from
// --from-config, so that the source never receives the destination's password.
absl::StatusOr<std::unique_ptr<client::Client>> ConnectToSource(Session& session);

// Warns of the `users` that have no password in the destination, and returns their names.
std::vector<std::string> WarnOfMissingPasswords(client::Client& destination,
                                                const std::vector<client::User>& users,
                                                backup::Meter& meter);

// Whether --acls or --only-acls is given.
bool WantsAcls(const Options& options);

// Calls WarnOfMissingPasswords, and adds `acls` if the command WantsAcls.
absl::StatusOr<SecurityReport> CopySecurity(Session& session, const std::vector<Acl>& acls,
                                            const std::vector<client::User>& users,
                                            backup::Meter& meter);

}  // namespace garam::cli
