// The complete list of a cluster's groups.
//
// Threads: one.
#pragma once

#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "client/requests/groups.h"

namespace garam::cli {

inline constexpr std::string_view kNoGroups =
    "There are no groups yet. A group is created when its first consumer joins.";

// All groups. Fails while a partition of __consumer_offsets has no leader, because no broker lists
// its groups then.
absl::StatusOr<std::vector<client::GroupListing>> CompleteGroupList(client::Client& client,
                                                                    client::Network& network);

}  // namespace garam::cli
