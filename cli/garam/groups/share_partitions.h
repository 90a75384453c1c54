// The partitions of a share group, for `garam group describe`.
//
// Threads: one; SharePartitionsOf is pure.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/garam/table.h"
#include "client/admin/group_lag.h"
#include "client/requests/share_groups.h"

namespace garam::cli {

struct PartitionsReport {
  Table table;
  std::vector<std::string> problems{};  // Sentences, each about one partition.
};

// The numbers of a window are null if `windows` lacks it.
PartitionsReport SharePartitionsOf(std::span<const client::GroupProgress> progress,
                                   const client::ShareWindows& windows,
                                   const admin::UnreadByPosition& unread, int64_t now_ms);

// Reads the windows, and the timestamps of the records at the start offsets.
absl::StatusOr<PartitionsReport> ReadSharePartitions(client::Client& client,
                                                     const std::string& group,
                                                     std::vector<client::GroupProgress> progress);

}  // namespace garam::cli
