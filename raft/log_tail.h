// The newest entries of a log, in memory: what followers are sent without touching the disk.
//
// Threads: its owner's. Ownership: shares the entries' buffers; `bytes()` counts payloads only.
#pragma once

#include <cstddef>
#include <deque>
#include <vector>

#include "common/ids.h"
#include "common/types/log_entry.h"

namespace garam::raft {

class LogTail {
 public:
  // Empty; the next entry to be appended has `next`.
  explicit LogTail(LogIndex next) : first_(next) {}

  bool empty() const { return entries_.empty(); }
  LogIndex first() const { return first_; }  // The next index to be appended when empty.
  LogIndex last() const { return first_ + static_cast<int64_t>(entries_.size()) - 1; }
  size_t bytes() const { return BytesFrom(first_); }
  // Of the entries from `from` on, which is first() or later.
  size_t BytesFrom(LogIndex from) const { return Has(from) ? end_ - HeldAt(from).position : 0; }

  bool Has(LogIndex index) const { return index >= first_ && index <= last(); }
  // `index` must be held.
  const LogEntry& At(LogIndex index) const { return HeldAt(index).entry; }

  // `entry.index` must be last() + 1.
  void Append(LogEntry entry);
  void TruncateFrom(LogIndex from);
  // Drops the oldest entries, none above `limit`, until at most `bytes_max` are left.
  void Trim(size_t bytes_max, LogIndex limit);
  // Drops every entry up to `limit`.
  void DropThrough(LogIndex limit);

  // Entries from `from` (held) on: at least one, then up to `bytes_max`.
  std::vector<LogEntry> Copy(LogIndex from, size_t bytes_max) const;

 private:
  struct Held {
    LogEntry entry;
    size_t position;  // The bytes of all entries that were appended before it.
  };

  const Held& HeldAt(LogIndex index) const { return entries_[static_cast<size_t>(index - first_)]; }

  LogIndex first_;
  std::deque<Held> entries_;
  size_t end_ = 0;  // The position of the next entry.
};

}  // namespace garam::raft
