// Finds out whether a copy has missed a tombstone that the source has removed since
// (docs/design/backup.md#deleted-keys).
//
// Threads and errors are those of Client.
#pragma once

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "client/backup/live_keys.h"
#include "client/backup/meter.h"
#include "client/backup/source.h"
#include "client/backup/topic.h"

namespace garam::backup {

// The positions from which FetchChunks reads only the partitions of `topic` that `keys` covers.
Positions BeginningsOfCovered(const Topic& topic, const LiveKeys& keys);

// Whether the copy has a value for a key of which the source has no record. `topic` has the ends of
// the copy. `read_copy` adds the covered partitions to `keys`, and may be called several times.
absl::StatusOr<bool> KeepsDeletedKeys(Source& source, const Topic& topic, const Meter& meter,
                                      absl::FunctionRef<absl::Status(LiveKeys& keys)> read_copy);

}  // namespace garam::backup
