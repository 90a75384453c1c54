// What a log asks of its disk, as a list of operations that one pool job carries out in order.
//
// Threads:   built on the log's executor, run once on the pool, taken back by the executor.
// Ownership: shares the files and bytes it needs; of the log it refers only to the identity.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "common/bytes.h"
#include "storage/files/file_system.h"
#include "storage/kv/kv_store.h"
#include "storage/log/log_identity.h"
#include "storage/log/log_rows.h"
#include "storage/log/segment.h"
#include "storage/log/term_check.h"

namespace garam::storage {

struct WriteOp {
  enum class Kind {
    kAppend,     // Writes `pieces` at `position` of `file`.
    kClaim,      // ClaimFolder: precedes the first segment of a new log.
    kCreate,     // Makes `file`.
    kTruncate,   // Ends `file` at `position`.
    kRemove,     // Removes `file`'s name; ok when it is gone. What is large is to be freed slowly.
    kGiveUp,     // Gives `file` the name that a FileReaper looks for; ok when it is gone.
    kReplace,    // What is called `from` gets `file`'s name, durably: what follows may rely on it.
                 // `replaced`, which had that name, is as if it were removed.
    kSyncNames,  // Makes durable which names there are.
    kRows,       // Writes `rows`, synced: what follows must not be seen without them.
    kRowsAfterSync,  // Syncs the dirty files and the changed names, and then is a kRows.
    kTermCheck,      // Replaces the log's TermCheck with `term_check`.
  };
  Kind kind;
  std::shared_ptr<SegmentFile> file;
  int64_t position = 0;
  std::vector<Bytes> pieces;
  size_t bytes = 0;  // Of all pieces.
  std::string from;
  std::shared_ptr<SegmentFile> replaced;
  KvBatch rows;
  TermCheck term_check;
};

// The index of a segment that has got its footer.
struct SealedIndex {
  LogIndex base;
  IndexStamp stamp;
  std::shared_ptr<const SegmentIndex> index;
};

class WriteJob {
 public:
  const LogIdentity* identity = nullptr;  // Only for kClaim.
  std::deque<WriteOp> ops;
  // Files that hold unsynced bytes from before; the job adds its own.
  std::vector<std::shared_ptr<SegmentFile>> dirty;
  // Sync all dirty files after the operations, then write `mark` (not synced).
  bool sync = false;
  KvBatch mark;
  // The result of writing `mark`. An error does not fail the job, whose entries are durable.
  absl::Status mark_status;
  // Segments whose footer the operations wrote: their index goes to the key-value store last.
  std::vector<SealedIndex> sealed;
  // What the operations have given up, and who may still read it.
  struct GivenUp {
    std::string path;            // Empty: the name is gone.
    std::shared_ptr<File> file;  // Only then.
    std::weak_ptr<const void> users;
    bool needs_space = false;  // The disk is low, so the file is deleted without a delay.
  };
  std::vector<GivenUp> given_up;

  // Blocks. The status of the first operation that failed; the ones before it are gone from `ops`.
  // Where that IsPassing, `ops` and `dirty` are what is left to do.
  absl::Status Run(FileSystem& fs, LogRows& rows, KvStore& kv, const std::string& dir);

 private:
  absl::Status RunOps(FileSystem& fs, KvStore& kv, const std::string& dir, bool* names_changed);
  absl::Status RunOp(FileSystem& fs, KvStore& kv, const std::string& dir, WriteOp& op,
                     bool* names_changed);
  absl::Status Append(WriteOp& op);
  absl::Status SyncNames(FileSystem& fs, const std::string& dir, absl::Status before);
  absl::Status TakeName(const std::shared_ptr<SegmentFile>& from,
                        absl::FunctionRef<absl::Status()> take);
  absl::Status SyncDirty();
  void NoteDirty(const std::shared_ptr<SegmentFile>& file);
};

}  // namespace garam::storage
