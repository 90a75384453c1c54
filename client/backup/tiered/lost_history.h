// Compares a snapshot with a partition's start marker. Either can be from a history that an unclean
// election or a recovery has replaced.
//
// Threads: any; pure.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "client/backup/topic.h"
#include "common/types/term_rows.h"
#include "storage/remote/object_keys.h"

namespace garam::backup {

// Lowers the snapshot's offsets to where the log with `epochs` differs from the one they refer to.
// Without these contents of `marker`, an offset from before a loss becomes the log start offset.
// Returns the new offsets of the groups and share groups that it has moved.
std::map<std::string, int64_t> ForgetLostOffsets(const storage::StartMarker& marker,
                                                 const std::optional<TermRows>& epochs,
                                                 Partition& partition);

// Whether the log may have lost records between the marker's epoch and the snapshot.
bool PrecedesLoss(const storage::StartMarker& marker, const Partition& partition);

// Whether the snapshot of `topic` is later than the objects of `directory`, and does not have them.
bool IsFromLostHistory(const Topic& topic, const storage::PartitionDirectory& directory,
                       const std::optional<storage::StartMarker>& marker);

}  // namespace garam::backup
