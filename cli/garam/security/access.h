// `garam acl check` and `garam whoami`. Garam's brokers respond to both questions. For other
// brokers, the commands work out what they can from the ACLs and the client's settings.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/garam/session.h"

namespace garam::cli {

// Returns 0 if the access is allowed, and 1 if it is denied.
absl::StatusOr<int> CheckAccess(Session& session);

// The values of --host, as brokers spell those addresses.
absl::StatusOr<std::vector<std::string>> HostOptions(const Options& options);

}  // namespace garam::cli
