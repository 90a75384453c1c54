// kafka-streams-groups --describe.
#pragma once

#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "cli/shared/command.h"

namespace garam::cli {

// Returns the exit code.
absl::StatusOr<int> DescribeStreamsGroups(client::Client& client,
                                          const std::set<std::string>& groups,
                                          const Options& options, std::ostream& out);

}  // namespace garam::cli
