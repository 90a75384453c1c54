#include "broker/cluster/change_log.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace garam {

bool ChangeLog::Add(std::string change, std::string partition) {
  MutexLock lock(mutex_);
  const bool first = entries_.empty();
  auto entry = std::ranges::find(entries_, change, &Entry::change);
  if (entry == entries_.end()) entry = entries_.insert(entry, Entry{std::move(change)});
  if (entry->partitions.insert(partition).second && entry->named.size() < kNamesMax)
    entry->named.push_back(std::move(partition));
  return first;
}

std::vector<std::string> ChangeLog::TakeLines() {
  MutexLock lock(mutex_);
  std::vector<std::string> lines;
  for (const Entry& entry : std::exchange(entries_, {})) {
    lines.push_back(absl::StrCat(entry.change, ": ", absl::StrJoin(entry.named, ", ")));
    if (const size_t unnamed = entry.partitions.size() - entry.named.size(); unnamed > 0)
      absl::StrAppend(&lines.back(), " and ", unnamed, " more partitions");
  }
  return lines;
}

}  // namespace garam
