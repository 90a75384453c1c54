// Parses configuration changes given on the command line.
//
// Threads: any.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "client/requests/configs.h"

namespace garam::cli {

// `set` holds KEY=VALUE arguments; `unset` holds the keys to reset to their defaults.
absl::StatusOr<std::vector<client::ConfigChange>> ParseChanges(
    const std::vector<std::string>& set, const std::vector<std::string>& unset);

}  // namespace garam::cli
