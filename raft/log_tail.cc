#include "raft/log_tail.h"
#include "common/check.h"

#include <algorithm>
#include <utility>

namespace garam::raft {

void LogTail::Append(LogEntry entry) {
  GARAM_CHECK(entry.index == last() + 1, "entry {} after {}", entry.index.value(), last().value());
  const size_t position = std::exchange(end_, end_ + entry.bytes.size());
  entries_.push_back({std::move(entry), position});
}

void LogTail::TruncateFrom(LogIndex from) {
  while (!entries_.empty() && last() >= from) {
    end_ = entries_.back().position;
    entries_.pop_back();
  }
  if (entries_.empty()) first_ = std::min(first_, from);
}

void LogTail::Trim(size_t bytes_max, LogIndex limit) {
  while (bytes() > bytes_max && first_ <= limit) DropThrough(first_);
}

void LogTail::DropThrough(LogIndex limit) {
  while (!entries_.empty() && first_ <= limit) {
    entries_.pop_front();
    ++first_;
  }
}

std::vector<LogEntry> LogTail::Copy(LogIndex from, size_t bytes_max) const {
  GARAM_CHECK(Has(from), "entry {} is outside [{}, {}]", from.value(), first_.value(),
              last().value());
  std::vector<LogEntry> entries;
  size_t bytes = 0;
  for (LogIndex index = from; index <= last(); ++index) {
    const LogEntry& entry = At(index);
    bytes += entry.bytes.size();
    if (!entries.empty() && bytes > bytes_max) break;
    entries.push_back(entry);
  }
  return entries;
}

}  // namespace garam::raft
