// kafka-share-groups --describe.
#pragma once

#include <set>
#include <string>

#include "absl/status/status.h"
#include "cli/shared/command.h"
#include "client/core/client.h"

namespace garam::cli {

// Prints nothing if one of the groups cannot be described.
absl::Status DescribeShareGroups(client::Client& client, const std::set<std::string>& names,
                                 const Options& options, Invocation& invocation);

}  // namespace garam::cli
