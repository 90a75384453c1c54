// Helpers for the commands that reset a group's offsets.
//
// Threads, errors: the same as cli/client/client.h.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/client/groups.h"
#include "cli/admin/offset_reset.h"

namespace garam::cli {

// The time in ms since 1970, rounded up so that no record produced so far is newer.
int64_t CurrentTimeMs();

using OffsetResets = std::map<client::TopicPartition, OffsetReset>;

// Fetches the input of PlanOffset for each partition. Either all resets are to the same time, or
// none is to a time.
absl::StatusOr<std::map<client::TopicPartition, KnownOffsets>> ReadKnownOffsets(
    client::Client& client, const OffsetResets& resets, const client::CommittedOffsets& committed);

}  // namespace garam::cli
