// Checks the names of new users, and the hosts of ACLs.
//
// Threads: any. Pure.
#pragma once

#include <optional>
#include <string>

#include "absl/status/status.h"

namespace garam::admin {

// The error has a hint.
absl::Status CheckNewUserName(const std::string& name);

// "*" or an IP address, as brokers spell it. Nothing for any other text.
std::optional<std::string> AclHostOf(const std::string& host);

}  // namespace garam::admin
