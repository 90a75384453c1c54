// Reads the contents of a snapshot from a running Garam cluster.
//
// Threads and errors are those of Client.
#pragma once

#include "absl/status/statusor.h"
#include "client/backup/manifest.h"
#include "client/core/client.h"

namespace garam::backup {

// The client's user must have the right to describe everything. It fails rather than return topics,
// ACLs, users or offsets of groups that are outdated or incomplete. A restore only reports the
// partitions' log ends, so if those may be too low, it sets Topic::is_stale instead.
absl::StatusOr<Manifest> ReadClusterState(client::Client& client, client::Network& network);

}  // namespace garam::backup
