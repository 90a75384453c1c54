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
  if (std::ranges::count(entry->partitions, partition) > 0) return first;
  if (entry->partitions.size() < kNamesMax) {
    entry->partitions.push_back(std::move(partition));
  } else {
    ++entry->unnamed;
  }
  return first;
}

std::vector<std::string> ChangeLog::TakeLines() {
  MutexLock lock(mutex_);
  std::vector<std::string> lines;
  for (const Entry& entry : std::exchange(entries_, {})) {
    lines.push_back(absl::StrCat(entry.change, ": ", absl::StrJoin(entry.partitions, ", ")));
    if (entry.unnamed > 0)
      absl::StrAppend(&lines.back(), " and ", entry.unnamed, " more partitions");
  }
  return lines;
}

}  // namespace garam
