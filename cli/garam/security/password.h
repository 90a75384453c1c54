// Reads or generates a new password. No command takes one as an argument, because other users of
// the machine can see arguments.
//
// Threads: one.
// Errors:  each has a hint (cli/garam/hints.h). A message never contains the password.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "cli/garam/session.h"

namespace garam::cli {

// 128 random bits as hexadecimal digits, which need no quoting anywhere.
std::string GeneratePassword();

// Follows --generate or --password-file. Otherwise prompts twice without echo if standard input is
// a terminal, or else reads its first line.
absl::StatusOr<std::string> ObtainNewPassword(Session& session);

}  // namespace garam::cli
