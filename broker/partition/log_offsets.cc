#include "broker/partition/log_offsets.h"

#include <algorithm>

#include "common/check.h"
#include "common/mutation.h"
#include "common/records/record_batch.h"

namespace garam {

void LogOffsets::Open(Offset start, LogIndex last, Offset next) {
  high_watermark_ = start;
  Replace(last, next);
}

void LogOffsets::AddBoundary(LogIndex index, Offset next) {
  if (!boundaries_.empty() && index < boundaries_.front().index) {
    boundaries_.push_front({index, next, 0});
  }
}

void LogOffsets::Replace(LogIndex last, Offset next) {
  next_ = appended_ = next;
  // After an unclean election, the leader's log can end below what this replica had committed.
  high_watermark_ = std::min(high_watermark_, next);
  boundaries_.clear();
  boundaries_.push_back({last, next, 0});
}

void LogOffsets::OnAppended(const std::vector<LogEntry>& entries) {
  for (const LogEntry& entry : entries) {
    GARAM_CHECK(boundaries_.empty() || entry.index > boundaries_.back().index,
                "entry {} appended after entry {}", entry.index.value(),
                boundaries_.back().index.value());
    size_t bytes = 0;
    if (entry.kind == EntryKind::kBatch) {
      bytes = entry.bytes.size();
      appended_ = RecordBatchView(entry.bytes.data()).next_offset();
    }
    boundaries_.push_back({entry.index, appended_, bytes});
  }
  if (Mutated(Mutation::kReadUncommitted)) high_watermark_ = appended_;
  next_ = std::max(next_, appended_);
}

void LogOffsets::OnTruncated(LogIndex from, Offset next) {
  while (!boundaries_.empty() && boundaries_.back().index >= from) boundaries_.pop_back();
  // Most entries that the log had when it was opened have no boundary.
  if (boundaries_.empty() || boundaries_.back().index < from - 1) {
    boundaries_.push_back({from - 1, next, 0});
  }
  appended_ = next;
  if (!Mutated(Mutation::kStaleOffsets)) next_ = next;
}

size_t LogOffsets::OnCommitted(LogIndex commit) {
  commit_index_ = commit;
  const Offset before = high_watermark_;
  size_t visible = 0;
  while (!boundaries_.empty() && boundaries_.front().index <= commit) {
    if (boundaries_.front().next >= high_watermark_) {
      high_watermark_ = boundaries_.front().next;
      high_watermark_index_ = boundaries_.front().index;
    }
    visible += boundaries_.front().bytes;
    boundaries_.pop_front();
  }
  return high_watermark_ > before ? std::max<size_t>(visible, 1) : 0;
}

}  // namespace garam
