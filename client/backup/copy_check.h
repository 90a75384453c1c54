// Checks that the copies of a migration are prefixes of the source's logs
// (docs/design/backup.md#continuing-a-migration).
//
// Threads and errors are those of Client.
#pragma once

#include <vector>

#include "absl/status/status.h"
#include "client/backup/destination.h"
#include "client/backup/source.h"
#include "client/backup/topic.h"
#include "client/core/client.h"

namespace garam::backup {

// `positions` are the ends of the copies, and `topics` have the source's offsets from after that.
// If a position has no leader epoch, the last records of both logs are compared, and it gets one.
absl::Status CheckCopiesMatch(client::Client& source, Destination& destination,
                              client::Network& network, const std::vector<Topic>& topics,
                              Positions& positions);

// Fails if the copy of a compacted topic keeps a key that the source has deleted. It reads both
// logs.
absl::Status CheckNoDeletedKeys(Source& source, Destination& destination, const Topic& topic,
                                const Meter& meter);

}  // namespace garam::backup
