// The options, inputs and outputs of a Log (log.h).
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "common/background/scheduler.h"
#include "common/clock.h"
#include "common/executor.h"
#include "common/ids.h"
#include "common/types/log_entry.h"
#include "storage/files/file_system.h"
#include "storage/kv/kv_store.h"
#include "storage/log/segment.h"

namespace garam::storage {

class AppendJournal;

struct LogEnv {
  FileSystem& fs;
  KvStore& kv;
  BlockingPool& pool;
  Executor& home;
  const Clock& clock;
  AppendJournal* journal = nullptr;  // The shard's. Null: the log always syncs its own segments.
  BackgroundScheduler* background = nullptr;  // The shard's. Null: deletions are not paced.
  // A smaller read is cheaper to copy than to send as a SegmentRange.
  size_t range_bytes_min = 64 << 10;
};

struct LogOptions {
  int64_t segment_bytes = 1 << 30;
  int64_t segment_ms = 604'800'000;
  int64_t segment_jitter_ms = 0;  // Rolls a segment up to this much before segment_ms.
  int32_t index_interval_bytes = 4096;
  // 1: acknowledge after fsync. Larger: acknowledge before fsync, and sync at the latest after this
  // many records or after flush_ms.
  int64_t flush_messages = 1;
  int64_t flush_ms = 1000;
  int64_t file_delete_delay_ms = 60'000;  // How long deleted segments stay on disk.
  // Whether a segment without records may roll. Set for the metadata log, which has no records.
  bool rolls_without_records = false;
  // When acknowledging before fsync: above this many unsynced bytes, writes go through the pool,
  // because the kernel may block a writer until the disk catches up.
  size_t inline_dirty_bytes_max = 16 << 20;
};

// A log's notifications to its owner. They run on the log's executor, never inside a call that the
// owner has made.
class LogObserver {
 public:
  virtual ~LogObserver() = default;
  // Every write up to `seq` is in the files. `seq` ascends. Not called for a `seq` that Write has
  // returned.
  virtual void OnWritten(uint64_t seq) = 0;
  // Every write up to `seq`, including truncations, is on stable storage. `seq` ascends. This says
  // nothing about entries that a later write has truncated.
  virtual void OnDurable(uint64_t seq) = 0;
  // The log has failed permanently. Called once; no OnWritten or OnDurable follows.
  virtual void OnFailed(const absl::Status& status) = 0;
  // The disk is full, or another transient error (IsPassing) occurred. The log keeps pending writes
  // in order and retries about once per second. Until OnWritesResumed, the owner should reject new
  // records and transfer its leadership.
  virtual void OnWritesHeld(const absl::Status& status) = 0;
  // The pending writes have succeeded.
  virtual void OnWritesResumed() = 0;
  // A read found corrupt data (IsDamaged). Called once; the log keeps serving the data that it can
  // read.
  virtual void OnDamaged(const absl::Status& status) = 0;
};

// The log changes of one raft::Ready. `seq` ascends strictly from write to write.
struct LogWrite {
  uint64_t seq = 0;
  // First, remove the entries from this index on. It must be above the commit index.
  std::optional<LogIndex> truncate_from;
  // Then append these, contiguous from last_index() + 1. A kRoll is the last entry of its segment.
  // A kSetLogStart advances start_offset() once it is committed.
  std::vector<LogEntry> entries;
  // This process has checked the CRCs of the batches of this term, because it is their leader.
  std::optional<Term> verified_term{};
};

// The progress of Log::Check.
struct LogCheck {
  LogIndex next;     // The first entry that was not checked.
  size_t bytes = 0;  // Bytes checked; 0 if no entry at or above `next` is durable yet.
};

// A rolled segment whose entries are all committed. Its file stays readable while `file` is held,
// even after the log has deleted the segment.
struct SealedSegment {
  SegmentHeader header;
  SegmentPoint end;  // Just after its last entry; includes its largest timestamp.
  Term last_term;
  int64_t size_bytes = 0;
  bool compacted = false;
  std::shared_ptr<SegmentFile> file;
};

// The compacted replacement for adjacent sealed segments. It spans the same entries, with gaps for
// the removed ones.
struct CleanedSegment {
  std::vector<std::shared_ptr<SegmentFile>> replaces;
  std::string path;            // In the log's directory; has its footer and is synced.
  std::shared_ptr<File> file;  // The open file at `path`.
  SegmentHeader header;        // The header of the first replaced segment.
  SegmentPoint end;
  Term last_term;
  std::shared_ptr<SegmentIndex> index;
};

}  // namespace garam::storage
