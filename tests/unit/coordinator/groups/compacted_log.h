// Simulates the log that a broker reads when it starts after a compaction.
#pragma once

#include <algorithm>
#include <set>
#include <string_view>
#include <vector>

#include "coordinator/groups/base/group_records.h"

namespace garam {

// The last record of each key, in the order of the log.
inline std::vector<GroupRecord> Compacted(const std::vector<GroupRecord>& log) {
  std::set<std::string_view> seen;
  std::vector<GroupRecord> kept;
  for (auto record = log.rbegin(); record != log.rend(); ++record) {
    if (seen.insert(record->key.view()).second) kept.push_back(*record);
  }
  std::reverse(kept.begin(), kept.end());
  return kept;
}

}  // namespace garam
